#include "topic_checks.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string_view>

#include "../control/topics/lone_desk.hpp"
#include "dataplane/topics/log_writer.hpp"
#include "protocol/check.hpp"

namespace bowline::fuzz {
namespace {

namespace topics = control::topics;
using protocol::topics::FrameKind;
using protocol::topics::RecordWord;
using topics::test::LoneDesk;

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
    count
};

class TopicScript {
public:
    TopicScript() { node_.poll(); }

    void step(Input& input) {
        switch (input.choice<TopicStep>()) {
            case TopicStep::frame:
                return node_.receive({.kind = static_cast<FrameKind>(input.u8() % 12),
                                      .flags = input.u8(),
                                      .topic = static_cast<protocol::topics::TopicId>(input.u8() % 2),
                                      .a = number(input),
                                      .b = number(input),
                                      .bytes = input.bytes(input.u8())});
            case TopicStep::frames:
                return node_.receive(input.bytes(input.u8()));
            case TopicStep::packet:
                if (const auto segment = protocol::wire::decode(input.bytes(input.u8()));
                    segment && segment->header.type >= protocol::wire::Type::topic_data) {
                    node_.pump.receive(node_.now, 0, node_.carrier, *segment);
                }
                return;
            case TopicStep::join:
                return join(input.u8());
            case TopicStep::subscribe:
                node_.desk.subscribe(node_.now,
                                     {.pattern = "md", .wants_latest = input.u8() % 2 != 0, .positions = {}});
                return;
            case TopicStep::cancel:
                return node_.desk.cancel(input.u8());
            case TopicStep::publish:
                return publish(input);
            case TopicStep::write_log:
                return write_log(input);
            case TopicStep::scribble_log:
                return scribble(input);
            case TopicStep::share_log:
                node_.shared = topics::SharedLog{writer_.view(), &board_, nullptr};
                return;
            case TopicStep::associate:
                return node_.associate(input.u8() % 2 + 1U);
            case TopicStep::liveness:
                node_.carrier.is_up = !node_.carrier.is_up;
                return node_.pump.set_carrier(node_.now, 0, node_.carrier);
            default:
                node_.now = node_.now + protocol::Duration::ms(input.u16());
        }
    }

    void poll() {
        for (int turn = 0; turn < 3; ++turn) {
            const std::span<const topics::Item> items = node_.desk.collect(node_.now, SIZE_MAX);
            std::ranges::for_each(items, [this](const topics::Item& item) { check(item); });
            node_.desk.confirm(node_.now, items.size());
            node_.send();
        }
    }

private:
    /// Mostly small, as real ones are.
    static std::uint64_t number(Input& input) {
        const std::uint64_t low = input.u8();
        return low < 250 ? low : low < 255 ? std::uint64_t{input.u16()} << 32U | input.u8() : UINT64_MAX - input.u8();
    }

    /// What an honest publisher says first, since chance would not find it.
    void join(std::uint8_t first) {
        node_.receive({.kind = FrameKind::offer, .a = 7, .bytes = std::as_bytes(std::span(std::string_view("md")))});
        poll();
        if (const auto& feeds = node_.desk.subscribing().feeds(); !feeds.empty()) {
            node_.receive({.kind = FrameKind::start, .a = feeds.front().serial, .b = first});
        }
    }

    void publish(Input& input) {
        const std::size_t size = input.u8() * 4U;
        const std::optional<std::uint64_t> key = size % 8 != 0 ? std::optional(input.u8()) : std::nullopt;
        for (unsigned count = input.u8();
             count > 0 && node_.desk.publishing().make_room(own_, size, key) == topics::Refusal::none; --count) {
            node_.desk.publishing().commit(own_, size, key);
        }
    }

    /// The writer trusts its own memory, so it ends at the first stray write.
    void write_log(Input& input) {
        const RecordWord word = RecordWord::of(input.u8() * 3U, input.u8() % 2 != 0);
        for (unsigned count = input.u8(); count > 0 && !is_scribbled_; --count) {
            if (!writer_.has_room(word)) {
                writer_.begin_segment();
            }
            word.is_keyed() ? writer_.commit_keyed(word, count % LoneDesk::kShape.keys_max) : writer_.commit(word);
        }
        writer_.activate(board_, 0);
    }

    void scribble(Input& input) {
        constexpr auto kShape = LoneDesk::kShape;
        const std::array places = {std::size_t{128}, kShape.kHeaderBytes, kShape.numbers_at(), kShape.slots_at()};
        const std::size_t place = places[input.u8() % places.size()];
        const std::size_t at = (place + input.u16() * 4U) % (kShape.bytes() - 8);
        std::ranges::copy(input.bytes(8), &log_.bytes()[at]);
        is_scribbled_ = true;
        board_.announce(0);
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

    dataplane::LargeBuffer log_{LoneDesk::kShape.bytes()};
    dataplane::topics::TopicWriter writer_{log_.bytes(), LoneDesk::kShape, 7};
    dataplane::topics::Board board_{};
    bool is_scribbled_ = false;
    LoneDesk node_;
    topics::Topic& own_ = node_.publish(true);
    std::map<topics::Label, std::uint64_t> next_;
    Bytes message_;
};

}  // namespace

void use_topics(Input& input) {
    TopicScript script;
    for (int steps = 0; steps < 64 && !input.done(); ++steps) {
        script.step(input);
        script.poll();
    }
}

}  // namespace bowline::fuzz
