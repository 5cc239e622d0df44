#include "topic_checks.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "../topics/every_frame.hpp"
#include "../topics/lone_manager.hpp"
#include "dataplane/multicast/setup.hpp"
#include "dataplane/topics/log_writer.hpp"
#include "protocol/check.hpp"
#include "protocol/multicast/packets.hpp"
#include "protocol/printable.hpp"
#include "topics/list/list_asking.hpp"
#include "topics/poll/figures.hpp"

namespace bowline::fuzz {
namespace {

using protocol::topics::FrameKind;
using protocol::topics::RecordWord;
using topics::CastFrame;
using topics::HelloFrame;
using topics::OfferFrame;
using topics::OpenFrame;
using topics::SourceFrame;
using topics::StartFrame;
using topics::UncastFrame;
using topics::test::LoneManager;

enum class TopicStep : std::uint8_t {
    frame,
    frames,
    packet,
    join,
    subscribe,
    cancel,
    publish,
    write_log,
    scribble_log,
    share_log,
    associate,
    liveness,
    wait,
    request_list,
    list_frame,
    count
};

enum class CastStep : std::uint8_t { data, repair, report, datagram, cast, uncast, listen, wait, other, count };

constexpr std::uint64_t kOwnSource = 5;
constexpr std::uint64_t kPeersSource = 6;

dataplane::multicast::Setup two_lines() {
    const auto line = [](const char* groups) {
        return dataplane::multicast::Setup::Line{*protocol::multicast::Prefix::parse(groups),
                                                 protocol::wire::Ipv4Address{0x0A00'0001}};
    };
    const auto nothing = [](const protocol::wire::Group& /*group*/) {};
    return {.lines = {line("239.9.0.0/24"), line("239.10.0.0/24")},
            .cluster = "fuzz",
            .source = kOwnSource,
            .rate = 10'000'000,
            .packet_bytes = LoneManager::kPacketBytes,
            .join = nothing,
            .leave = nothing};
}

/// Encoding drops only what decoding ignores, so a second round changes nothing.
void check_codec(const protocol::topics::Frame& frame) {
    if (const auto once = topics::test::recode(frame)) {
        const auto twice = topics::test::recode(once->again.frame());
        BOWLINE_CHECK(twice && twice->again.bytes() == once->again.bytes());
        BOWLINE_CHECK(twice->is_valid || !once->is_valid);
    }
}

class TopicScript {
public:
    explicit TopicScript(std::optional<dataplane::multicast::Setup> groups = std::nullopt) : node_(std::move(groups)) {
        node_.manager.subscribing().opener.ask_for_epochs();
        node_.poll();
    }

    /// Both nodes are put on each other's channel, which chance would not do.
    void join_multicast() {
        node_.manager.subscribe(node_.now, {.pattern = "md", .positions = {}});
        node_.receive(HelloFrame{});
        join(1);
        node_.receive(SourceFrame{.source = kPeersSource, .history_bytes = LoneManager::kShape.history_bytes});
        poll();
        node_.receive(CastFrame{.packet = 1});
        listen();
        node_.now = node_.now + protocol::Duration::ms(30);
        poll();
        const topics::Figures figures = topics::figures_of(node_.manager);
        BOWLINE_CHECK(figures.feeds.at(0).way == "multicast");
        BOWLINE_CHECK(figures.published.at(0).subscribers.at(0).way == "multicast");
    }

    void cast_step(Input& input) {
        using protocol::wire::Type;
        switch (input.choice<CastStep>()) {
            case CastStep::data:
                return receive_cast(Type::cast_data, input);
            case CastStep::repair:
                return receive_cast(Type::cast_repair, input);
            case CastStep::report:
                return receive_cast(Type::cast_report, input);
            case CastStep::datagram:
                return node_.scheduler.receive_from_group(node_.now, input.bytes(input.u8()));
            case CastStep::cast:
                return node_.receive(CastFrame{.topic = topic(input), .packet = number(input)});
            case CastStep::uncast:
                return node_.receive(UncastFrame{.topic = topic(input)});
            case CastStep::listen:
                return listen();
            case CastStep::wait:
                node_.now = node_.now + protocol::Duration::us(input.u16());
                return;
            default:
                return step(input);
        }
    }

    void step(Input& input) {
        switch (input.choice<TopicStep>()) {
            case TopicStep::frame:
                return receive_any_frame(input);
            case TopicStep::frames:
                return node_.receive_bytes(input.bytes(input.u8()));
            case TopicStep::packet: {
                const ByteView packet = input.bytes(input.u8());
                if (const auto segment = protocol::wire::decode(packet);
                    segment && segment->header.type >= protocol::wire::Type::topic_data) {
                    node_.worker.receive(node_.now, 0, packet);
                }
                return;
            }
            case TopicStep::join:
                return join(input.u8());
            case TopicStep::subscribe:
                node_.manager.subscribe(node_.now,
                                        {.pattern = "md", .wants_latest = input.u8() % 2 != 0, .positions = {}});
                return;
            case TopicStep::cancel:
                return cancel_or_permit(input.u8());
            case TopicStep::publish:
                return publish(input);
            case TopicStep::write_log:
                return write_log(input);
            case TopicStep::scribble_log:
                return scribble(input);
            case TopicStep::share_log:
                node_.shared = topics::SharedLog{writer_.view(), &activity_ring_, nullptr};
                return;
            case TopicStep::associate:
                return node_.associate(input.u8() % 2 + 1U);
            case TopicStep::liveness:
                return node_.worker.toggle_liveness(0);
            case TopicStep::request_list:
                node_.receive(HelloFrame{.features = protocol::topics::kHelloLists});
                ++list_serial_;
                return node_.manager.list_asking().request(input.u8() % 2 != 0 ? ">" : "md");
            case TopicStep::list_frame:
                return receive_list_frame(input);
            default:
                node_.now = node_.now + protocol::Duration::ms(input.u16());
        }
    }

    void poll() {
        for (int turn = 0; turn < 3; ++turn) {
            const std::span<const topics::Item> items = node_.manager.collect(node_.now, SIZE_MAX);
            std::ranges::for_each(items, [this](const topics::Item& item) { check(item); });
            node_.manager.confirm(node_.now, items.size());
            node_.send();
        }
    }

private:
    /// Mostly small, as real ones are.
    static std::uint64_t number(Input& input) {
        const std::uint64_t low = input.u8();
        return low < 250 ? low : low < 255 ? std::uint64_t{input.u16()} << 32U | input.u8() : UINT64_MAX - input.u8();
    }

    /// Mostly the one that there is.
    static protocol::topics::TopicId topic(Input& input) { return input.u8() < 240 ? std::uint16_t{0} : input.u16(); }
    /// Mostly near those that are due.
    static std::uint32_t seqno(Input& input) {
        const std::uint32_t low = input.u8();
        return low < 200 ? low % 12 : low < 240 ? input.u16() % 4200U : input.u32();
    }

    /// No script makes as many as 128 subscriptions, so the higher numbers choose rules instead.
    void cancel_or_permit(std::uint8_t choice) {
        const auto nodes = [choice](unsigned bit) {
            return std::vector<std::string>{(choice & bit) != 0 ? "*" : "self"};
        };
        if (choice < 128) {
            node_.manager.cancel(choice);
        } else {
            node_.manager.set_permissions(
                protocol::topics::Permissions({{"md", nodes(1), nodes(2)}, {">", nodes(4), nodes(8)}}));
        }
    }

    void listen() {
        node_.receive(OpenFrame{.serial = 1, .can_multicast = true});
        poll();
        deliver(protocol::multicast::make_header(protocol::wire::Type::cast_report, kOwnSource, 0, 0), {});
        poll();
    }

    void receive_cast(protocol::wire::Type type, Input& input) {
        const bool is_report = type == protocol::wire::Type::cast_report;
        const std::uint64_t source = input.u8() >= 240 ? input.u8() : is_report ? kOwnSource : kPeersSource;
        const protocol::topics::TopicId id = topic(input);
        protocol::wire::Header header = protocol::multicast::make_header(type, source, id, seqno(input));
        header.cum_ack = is_report ? seqno(input) : input.u8() % 3U;
        const unsigned reception_and_serial = input.u8();
        header.echo = reception_and_serial % 4U;
        header.timestamp = reception_and_serial / 4U;
        Bytes content;
        for (unsigned ranges = is_report ? input.u8() % 18U : 0; ranges > 0; --ranges) {
            content.resize(content.size() + protocol::multicast::kRangeBytes);
            protocol::multicast::encode_range({seqno(input), seqno(input)},
                                              &content[content.size() - protocol::multicast::kRangeBytes]);
        }
        if (!is_report && input.u8() % 4 != 0) {
            const protocol::topics::FrameHeader frame{.kind = static_cast<FrameKind>(4 + input.u8() % 4),
                                                      .topic = topic(input),
                                                      .a = number(input),
                                                      .b = number(input)};
            const ByteView bytes = input.bytes(input.u8());
            content.resize(protocol::topics::kFrameHeaderBytes);
            protocol::topics::encode_frame_header(frame, bytes.size(), content.data());
            content.insert(content.end(), bytes.begin(), bytes.end());
        }
        content.resize(content.size() + (input.u8() >= 240 ? input.u16() % 2000U : 0));
        deliver(header, content);
    }

    void deliver(const protocol::wire::Header& header, ByteView content) {
        Bytes packet(protocol::wire::kHeaderBytes);
        protocol::wire::encode(header, packet.data());
        packet.insert(packet.end(), content.begin(), content.end());
        if (header.type == protocol::wire::Type::cast_data) {
            node_.scheduler.receive_from_group(node_.now, packet);
        } else {
            node_.worker.receive(node_.now, 0, packet);
        }
    }

    /// What an honest publisher says first, since chance would not find it.
    void join(std::uint8_t first) {
        node_.receive(OfferFrame{.epoch = 7, .name = "md"});
        poll();
        if (const auto& feeds = node_.manager.subscribing().feeds.all(); !feeds.empty()) {
            node_.receive(StartFrame{.serial = feeds.front().position.serial(), .first = first});
        }
    }

    /// Half of them are of the kinds that any feed needs, and the others of any kind.
    void receive_any_frame(Input& input) {
        const unsigned choice = input.u8();
        const protocol::topics::Frame frame{{.kind = static_cast<FrameKind>(choice < 128 ? choice % 13 : choice - 128),
                                             .flags = input.u8(),
                                             .topic = static_cast<protocol::topics::TopicId>(input.u8() % 2),
                                             .a = number(input),
                                             .b = number(input)},
                                            input.bytes(input.u8())};
        check_codec(frame);
        node_.receive(frame);
    }

    /// Mostly with bytes that suit its kind.
    void receive_list_frame(Input& input) {
        const auto kind = static_cast<FrameKind>(static_cast<int>(FrameKind::list) + input.u8() % 5);
        Bytes bytes(kind == FrameKind::list_figures ? 32 : kind == FrameKind::list_subscriber ? 8 : 0);
        bytes.resize(input.u8() < 240 ? bytes.size() : 0);
        const ByteView rest =
            input.u8() < 160 ? std::as_bytes(std::span(std::string_view(kind == FrameKind::list_figures ? "\1" : "md")))
                             : input.bytes(input.u8());
        bytes.insert(bytes.end(), rest.begin(), rest.end());
        node_.receive(protocol::topics::Frame{{.kind = kind,
                                               .flags = input.u8(),
                                               .topic = static_cast<protocol::topics::TopicId>(input.u8() % 2),
                                               .a = input.u8() < 200 ? list_serial_ : number(input),
                                               .b = number(input)},
                                              bytes});
        poll();
        for (const topics::ListAsking::Entry& entry : node_.manager.list_asking().topics_of(0)) {
            BOWLINE_CHECK(protocol::is_printable(entry.name) && entry.figures.synced <= entry.figures.sent);
            for (const protocol::topics::SubscriberFigures& subscriber : entry.subscribers) {
                BOWLINE_CHECK(protocol::is_printable(subscriber.name));
            }
        }
    }

    void publish(Input& input) {
        const std::size_t size = input.u8() * 4U;
        const std::optional<std::uint64_t> key = size % 8 != 0 ? std::optional(input.u8()) : std::nullopt;
        for (unsigned count = input.u8();
             count > 0 && node_.manager.publishing().writer.make_room(own_, size, key) == topics::Refusal::none;
             --count) {
            node_.manager.publishing().writer.commit(own_, size, key);
        }
    }

    /// The writer trusts its own memory, so it ends at the first stray write.
    void write_log(Input& input) {
        const RecordWord word = RecordWord::of(input.u8() * 3U, input.u8() % 2 != 0);
        for (unsigned count = input.u8(); count > 0 && !is_scribbled_; --count) {
            if (!writer_.has_room(word)) {
                writer_.begin_segment();
            }
            word.is_keyed() ? writer_.commit_keyed(word, count % LoneManager::kShape.keys_max) : writer_.commit(word);
        }
        writer_.activate(activity_ring_, 0);
    }

    void scribble(Input& input) {
        constexpr auto kShape = LoneManager::kShape;
        const std::array places = {std::size_t{128}, kShape.kHeaderBytes, kShape.numbers_at(), kShape.slots_at()};
        const std::size_t place = places[input.u8() % places.size()];
        const std::size_t at = (place + input.u16() * 4U) % (kShape.bytes() - 8);
        std::ranges::copy(input.bytes(8), &log_.bytes()[at]);
        is_scribbled_ = true;
        activity_ring_.announce(0);
    }

    void check(const topics::Item& item) {
        using Kind = topics::Item::Kind;
        if (item.kind == Kind::started) {
            next_[item.label] = item.number;
        } else if (item.is_message() || item.kind == Kind::gap) {
            BOWLINE_CHECK(item.number != 0 && item.number == next_[item.label]);
            BOWLINE_CHECK(item.is_message() || item.second >= item.number);
            next_[item.label] = (item.is_message() ? item.number : item.second) + 1;
            message_.assign(item.bytes, item.bytes + item.size);  // for the sanitizer
        }
    }

    dataplane::LargeBuffer log_{LoneManager::kShape.bytes()};
    dataplane::topics::TopicWriter writer_{log_.bytes(), LoneManager::kShape, 7};
    dataplane::topics::ActivityRing activity_ring_{};
    bool is_scribbled_ = false;
    LoneManager node_;
    topics::Topic& own_ = node_.publish(true);
    std::map<topics::Label, std::uint64_t> next_;
    Bytes message_;
    std::uint64_t list_serial_ = 0;
};

}  // namespace

void use_topics(Input& input) {
    TopicScript script;
    for (int steps = 0; steps < 64 && !input.done(); ++steps) {
        script.step(input);
        script.poll();
    }
}

void use_multicast(Input& input) {
    TopicScript script(two_lines());
    script.join_multicast();
    for (int steps = 0; steps < 64 && !input.done(); ++steps) {
        script.cast_step(input);
        script.poll();
    }
}

}  // namespace bowline::fuzz
