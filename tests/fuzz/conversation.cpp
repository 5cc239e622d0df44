#include "conversation.hpp"

#include <array>
#include <cstdio>
#include <cstdlib>
#include <optional>
#include <string>
#include <vector>

#include "draft.hpp"
#include "insider.hpp"
#include "protocol/check.hpp"
#include "protocol/printable.hpp"
#include "protocol/wire/control_body.hpp"
#include "protocol/wire/ethernet.hpp"
#include "sim/simulation.hpp"
#include "wire_checks.hpp"

namespace bowline::fuzz {

namespace wire = protocol::wire;
using protocol::Duration;
using protocol::Security;
using sim::NodeId;

namespace {

/// A script is a byte of Option bits and then steps, each a byte and its arguments. The corpus depends on these
/// numbers, so new ones go at the end.
enum class Step : std::uint8_t {
    run,            ///< u8: for 2^n us
    take,           ///< u8: the peer's next frame of this wire::Type (0: none, 11: any) is lost, and becomes the draft
    deliver,        ///< u8: the draft, to the victim. 1: with its checksums as they are; 2: without using keys
    add,            ///< u8 offset, u8 shift, i8 difference: Draft::add()
    write,          ///< u8 offset, u8 length, bytes: Draft::write()
    write_headers,  ///< likewise
    resize,         ///< u16
    make,           ///< u16 length, bytes: a frame from nothing becomes the draft
    act,            ///< u8: the victim (0) or the peer (1); an Act
    count,
};

enum class Act : std::uint8_t {
    send,  ///< u8 messages, u8 size: its square, in quarters of bytes
    close,
    forget,
    rotate,
    rekey,
    stall,    ///< or go on
    exclude,  ///< or admit; with Option::external_views
    stop,
    restart,
    withdraw,  ///< u8: this many messages before the latest
    count,
};

enum class Option : std::uint8_t {
    without_short_cuts = 1,
    ipv6 = 2,
    swift = 4,
    external_views = 8,
    resend = 16,
    discard = 32,
    seqnos_wrap = 64,
    idle_expiry = 128,
};

/// Bounds the time of an input, also where a lie makes the nodes talk without end.
constexpr std::size_t kScriptEventsMax = 1000;
constexpr std::size_t kRecoveryEventsMax = 100'000;
/// Behind the types that these nodes send. Topics have a script of their own.
constexpr std::size_t kAnyType = static_cast<std::size_t>(wire::Type::topic_data);
constexpr Duration kRecoveryTime = Duration::s(30);

bool has(std::uint8_t options, Option option) { return (options & static_cast<std::uint8_t>(option)) != 0; }

/// Windows, pools and times are small, so that a short script reaches their limits.
std::array<sim::NodeConfig, 2> configs_of(Security level, std::uint8_t options) {
    sim::NodeConfig config;
    config.ipv6 = has(options, Option::ipv6);
    config.full_windows = 2;
    config.pool_packets = 256;
    config.data_packets_max = 96;
    config.port = {.rx_ring = 64, .tx_ring = 64};
    // A handler that throws makes the worker read a packet's frames again.
    config.application.throw_ppm = config.application.collect_ppm = sim::kAlways / 8;
    protocol::Settings& settings = config.settings;
    settings.security = level;
    settings.window_pkts = settings.send_queue_pkts = 16;
    settings.message_max = 1U << 16U;
    settings.give_up = settings.retain_time = Duration::s(2);
    settings.congestion = protocol::CongestionAlgorithm{has(options, Option::swift)};
    settings.views = protocol::ViewSource{has(options, Option::external_views)};
    settings.on_uncertain = protocol::OnUncertain{has(options, Option::resend)};
    settings.exclusion = protocol::Exclusion{has(options, Option::discard)};
    settings.initial_seqno = has(options, Option::seqnos_wrap) ? UINT32_MAX - 3 : 1;
    settings.conn_expiry = has(options, Option::idle_expiry) ? Duration::ms(100) : Duration();
    std::array configs = {config, config};
    configs[0].name = "A";
    configs[1].name = "B";
    return configs;
}

void check_sent(ByteView frame) {
    const wire::ParsedFrame parsed = wire::parse_frame(frame, {.demand_udp_checksum = true});
    // Echo replies and listener reports are nothing that a node takes.
    BOWLINE_CHECK(parsed.stray == wire::Stray::none || parsed.stray == wire::Stray::other_protocol);
    if (parsed.kind == wire::FrameClass::udp) {
        BOWLINE_CHECK(wire::decode(parsed.payload) || wire::is_envelope(parsed.payload) ||
                      protocol::KeyMessage::decode(parsed.payload));
    }
}

class Conversation {
public:
    Conversation(Security level, Author author, std::uint8_t options, sim::Arena& arena);

    void step(Input& input);
    [[nodiscard]] bool has_events_left() const { return events_left_ > 0; }
    void check_recovery();

private:
    sim::FilterVerdict on_sent(const sim::FrameInfo& frame);
    template <typename Condition>
    bool run_until(Duration most, Condition condition);
    void run_for(Duration time) {
        run_until(time, [] { return false; });
    }
    void take(std::size_t type);
    void deliver(std::uint8_t how);
    void act(NodeId id, Input& input);
    void set_view(NodeId id, bool has_other);
    void require(bool holds, const char* otherwise);

    [[nodiscard]] static NodeId other(NodeId id) { return id == 0 ? 1 : 0; }

    Author author_;
    bool has_external_views_;
    NodeId victim_;  ///< the simulator gives short cuts to node 0 only
    std::optional<Insider> insider_;
    std::optional<std::size_t> awaited_;
    Draft draft_;
    std::array<bool, 2> excludes_{};
    std::array<bool, 2> stops_{};
    std::size_t events_left_ = kScriptEventsMax;
    sim::Simulation sim_;
};

Conversation::Conversation(Security level, Author author, std::uint8_t options, sim::Arena& arena)
    : author_(author),
      has_external_views_(has(options, Option::external_views)),
      victim_(has(options, Option::without_short_cuts) ? 1 : 0),
      sim_(1, configs_of(level, options), arena) {
    if (level != Security::none && author == Author::peer) {
        insider_.emplace(level, sim_.name(other(victim_)), sim_.name(victim_));
        sim_.node(other(victim_)).set_key_log([this](const protocol::SessionKeys& keys) { insider_->learn(keys); });
    }
    sim_.network().set_filter([this](const sim::FrameInfo& frame) { return on_sent(frame); });
    sim_.node(victim_).set_log(
        [](control::LogLevel /*level*/, const std::string& line) { BOWLINE_CHECK(protocol::is_printable(line)); });
    if (std::getenv("BOWLINE_FUZZ_TRACE") != nullptr) {
        sim_.set_trace([](const std::string& line) { std::fprintf(stderr, "%s\n", line.c_str()); });
    }
    sim_.run_until(sim_.clock().now());  // starts the nodes
}

sim::FilterVerdict Conversation::on_sent(const sim::FrameInfo& frame) {
    if (frame.from == victim_) {
        check_sent(frame.bytes);
    } else if (awaited_ == kAnyType || awaited_ == sim::bowline_type(frame.bytes)) {
        awaited_.reset();
        draft_ = Draft(frame.bytes);
        if (insider_) {
            insider_->open(draft_.payload());
        }
        return {.kind = sim::FilterVerdict::Kind::hold, .by = {}};
    }
    return {};
}

/// Simulation::run_while_not() would stop where the oracle objects, which it rightly does to most lies.
template <typename Condition>
bool Conversation::run_until(Duration most, Condition condition) {
    sim::Clock& clock = sim_.clock();
    const protocol::Time end = clock.now() + most;
    for (; !condition(); --events_left_) {
        if (events_left_ == 0) {
            return false;
        }
        if (clock.next() > end) {
            clock.advance_to(end);
            return false;
        }
        const sim::Event event = clock.pop();
        event.kind == sim::Event::Kind::frame ? sim_.network().arrive(event.subject)
                                              : sim_.node(static_cast<NodeId>(event.subject)).on_wake(event.at);
    }
    return true;
}

void Conversation::step(Input& input) {
    switch (const auto step = input.choice<Step>()) {
        case Step::run:
            return run_for(Duration::us(std::int64_t{1} << (input.u8() % 23U)));
        case Step::take:
            return take(input.u8() % (kAnyType + 1));
        case Step::deliver:
            return deliver(input.u8());
        case Step::add: {
            const std::size_t at = input.u8();
            const unsigned shift = input.u8() % 64U;
            return draft_.add(at, static_cast<std::uint64_t>(static_cast<std::int8_t>(input.u8())) << shift);
        }
        case Step::write:
        case Step::write_headers: {
            const std::size_t at = input.u8();
            const ByteView bytes = input.bytes(input.u8());
            return step == Step::write ? draft_.write(at, bytes) : draft_.write_headers(at, bytes);
        }
        case Step::resize:
            return draft_.resize(input.u16());
        case Step::make:
            draft_ = Draft(input.bytes(input.u16()));
            return;
        case Step::act:
            return act(input.u8() % 2 == 0 ? victim_ : other(victim_), input);
        case Step::count:
            break;
    }
}

void Conversation::take(std::size_t type) {
    awaited_ = type;
    run_until(Duration::ms(300), [this] { return !awaited_; });
    awaited_.reset();
}

/// Frames that are delivered without a run between them arrive as one burst.
void Conversation::deliver(std::uint8_t how) {
    Draft sent = draft_;
    if (insider_ && (how & 2U) == 0) {
        insider_->protect(sent.payload());
        if (wire::is_envelope(draft_.payload())) {
            // The next delivery of the draft is to be no replay.
            draft_.add(draft_.payload().size() - wire::kTrailerBytes + 2, 1);
        }
    }
    if ((how & 1U) == 0) {
        sent.mend_checksums();
    }
    check_frame(sent.frame());
    if (sim::EnvelopeAudit* const audit = sim_.network().audit()) {
        audit->on_arrived(victim_, sent.frame());
    }
    if (!sent.frame().empty()) {
        sim_.node(victim_).on_frame(sent.frame());
    }
}

void Conversation::set_view(NodeId id, bool has_other) {
    if (has_external_views_) {
        excludes_[id] = !has_other;
        sim_.node(id).install_view(std::array{has_other ? other(id) : id});
    }
}

void Conversation::act(NodeId id, Input& input) {
    const auto what = input.choice<Act>();
    sim::Node& node = sim_.node(id);
    if (what == Act::restart) {
        if (node.alive()) {
            node.crash();
        }
        excludes_[id] = stops_[id] = false;
        return node.start();
    }
    if (stops_[id]) {
        return;
    }
    switch (what) {
        case Act::send: {
            const std::uint32_t messages = input.u8();
            const std::uint32_t root = input.u8();
            const std::uint32_t size = root * root / 4;
            return node.send({.to = other(id),
                              .count = 1 + messages % 32,
                              .size_min = size,
                              .size_max = size,
                              .packed = messages >= 128});
        }
        case Act::close:
            return node.close(other(id));
        case Act::forget:
            return node.forget(other(id));
        case Act::rotate:
            return node.rotate(other(id));
        case Act::rekey:
            return node.rekey(other(id));
        case Act::stall:
            return node.set_stalled(!node.application().stalled());
        case Act::exclude:
            return set_view(id, excludes_[id]);
        case Act::stop:
            stops_[id] = true;
            return node.begin_stop(Duration::ms(10), true);
        case Act::withdraw:
            return node.withdraw(other(id), sim_.oracle().last_accepted(id, other(id)) - input.u8() % 8U);
        case Act::restart:
        case Act::count:
            break;
    }
}

void Conversation::require(bool holds, const char* otherwise) {
    if (!holds) {
        std::fprintf(stderr, "%s. BOWLINE_FUZZ_TRACE=1 shows the packets. The oracle says: %s\n", otherwise,
                     sim_.failed() ? sim_.failure().c_str() : "nothing");
        std::abort();
    }
}

void Conversation::check_recovery() {
    run_for(Duration::us(100));  // the victim reads what has been delivered last
    events_left_ = kRecoveryEventsMax;
    for (const NodeId id : {victim_, other(victim_)}) {
        sim::Node& node = sim_.node(id);
        if (stops_[id] || (id != victim_ && author_ == Author::peer)) {
            if (node.alive()) {
                node.crash();
            }
            node.start();
        } else {
            node.set_stalled(false);
            set_view(id, true);
        }
    }
    // Nodes that have forgotten each other have no association until one has something to say.
    const auto is_quiet = [this] { return !sim_.node(0).owes() && !sim_.node(1).owes(); };
    run_until(kRecoveryTime, [&] { return is_quiet() && sim_.all_associated(); });
    const auto last_accepted = [this](NodeId id) { return sim_.oracle().last_accepted(id, other(id)); };
    const auto is_acknowledged = [&](NodeId id) {
        const sim::SenderView view = sim_.node(id).sender_view(other(id));
        return view.acknowledged_message == last_accepted(id) && view.given_up_last != last_accepted(id);
    };
    // The first messages may be the ones by which a node learns that its association is over.
    bool talks = false;
    for (int tries = 0; tries < 3 && !talks; ++tries) {
        require(run_until(kRecoveryTime, is_quiet), "the nodes do not come to rest");
        const std::array before = {last_accepted(0), last_accepted(1)};
        sim_.node(0).send({.to = 1});
        sim_.node(1).send({.to = 0});
        talks = run_until(kRecoveryTime, is_quiet) && last_accepted(0) > before[0] && last_accepted(1) > before[1] &&
                is_acknowledged(0) && is_acknowledged(1);
    }
    require(talks, "the nodes do not exchange messages again");
    if (author_ == Author::stranger) {
        sim_.finish();
        require(!sim_.failed(), "a stranger has done harm");
    }
}

}  // namespace

void converse(Security level, Author author, Input& input) {
    static sim::Arena arena;
    Conversation conversation(level, author, input.u8(), arena);
    while (!input.done() && conversation.has_events_left()) {
        conversation.step(input);
    }
    conversation.check_recovery();
}

}  // namespace bowline::fuzz
