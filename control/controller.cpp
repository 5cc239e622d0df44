#include "control/controller.hpp"

#include <algorithm>
#include <type_traits>
#include <utility>

#include <fmt/format.h>

#include "control/control_frame.hpp"
#include "control/link/ethernet_link.hpp"
#include "control/link/kernel_link.hpp"
#include "protocol/check.hpp"
#include "protocol/mutant.hpp"
#include "protocol/wire/host_mac.hpp"

namespace bowline::control {

namespace wire = protocol::wire;
using dataplane::Command;
using dataplane::DownReason;
using dataplane::Notice;
using dataplane::PeerIndex;
using protocol::Duration;
using protocol::Handshake;
using protocol::HandshakeRefusal;
using protocol::Time;

namespace {

constexpr Duration kUnreachedInterval = Duration::s(3'600);  // per peer

const char* words_of(DownReason reason) {
    switch (reason) {
        case DownReason::stopped:
            return "it is stopping";
        case DownReason::silent:
            return "it is silent";
        case DownReason::restarted:
            return "it has restarted";
        case DownReason::gave_up:
            return "it has acknowledged nothing for the give-up time";
        case DownReason::excluded:
            return "it is not in the view";
        case DownReason::none:
            break;
    }
    return "no reason given";
}

}  // namespace

Controller::Controller(const protocol::Settings& settings, const LocalNode& local, std::span<const PeerSpec> peers,
                       protocol::Random random, std::span<const dataplane::PeerActivity> activity, LogSink log)
    : settings_(settings),
      local_(local),
      own_terms_{.name = local.name,
                 .incarnation = local.incarnation,
                 .max_packet = local.max_packet,
                 .ack_delay_us = static_cast<std::uint32_t>(settings.ack_delay.ns() / 1'000),
                 .message_max = settings.message_max,
                 .advertises = local.advertised.has_value(),
                 .takes_padding = local.takes_padding},
      random_(random),
      log_(std::move(log)),
      addresses_(activity.size()),
      link_(make_link(activity.size())),
      liveness_(settings, activity, counters_),
      due_(activity.size()),
      command_storage_(std::make_unique_for_overwrite<std::byte[]>(kCommandsMax * sizeof(Command))),
      idle_(activity.size()),
      activity_(activity) {
    constexpr std::size_t peers_max = 0x7FFF;  // 16-bit slot numbers, two per peer
    BOWLINE_CHECK(peers.size() <= activity.size() && activity.size() <= peers_max);
    static_assert(std::is_trivially_copyable_v<Command> && alignof(Command) <= __STDCPP_DEFAULT_NEW_ALIGNMENT__);
    commands_.attach({static_cast<Command*>(static_cast<void*>(command_storage_.get())), kCommandsMax});
    peers_.reserve(activity.size());
    for (const PeerSpec& spec : peers) {
        const auto index = static_cast<PeerIndex>(peers_.size());
        reserve_peer(index, spec.name);
        set_address(index, spec);
        peers_.back().static_mac = spec.static_mac;
        peers_.back().configured = true;
        peers_.back().in_view = peers_.back().worker_has_in_view = is_static();
        if (is_static()) view_.peers.push_back(index);
        choose_way(index);
    }
    view_.id = view_said_ = is_static() ? 1 : 0;
    index_addresses();
}

// — start and stop —

void Controller::start(Time now) {
    link_->claim_addresses(now);
    if (link_->is_probing()) return;
    for (std::size_t i = 0; i < peers_.size(); ++i) {
        if (!peers_[i].configured) continue;
        look_for_way(static_cast<PeerIndex>(i));
        if (peers_[i].in_view || discovers_) {
            // The peer may have completed a handshake already, even before set_own_mac().
            if (!peers_[i].handshake.in_use()) peers_[i].handshake.greet(now);
            peers_[i].endpoints_due = true;
            due_.set(static_cast<DeadlineQueue::Index>(i), now);
        }
        if (settings_.conn_expiry.ns() > 0) {
            idle_.set(static_cast<DeadlineQueue::Index>(i), now + settings_.conn_expiry);
        }
    }
}

void Controller::set_own_mac(wire::MacAddress mac) {
    local_.address.mac = mac;
    link_->set_own_mac(mac);
}

void Controller::on_link_back(Time now) {
    link_->claim_addresses(now);
    if (link_->is_probing()) return;
    link_->doubt_routes(now);
    for (std::size_t i = 0; i < peers_.size(); ++i) {
        if (!peers_[i].configured) continue;
        peers_[i].endpoints_due = true;
        due_.set(static_cast<DeadlineQueue::Index>(i), now);
    }
}

void Controller::begin_stop(Time now) {
    if (stopping_) return;
    stopping_ = true;
    link_->begin_stop(now);
    for (std::size_t i = 0; i < peers_.size(); ++i) {
        Peer& peer = peers_[i];
        peer.handshake.stop();
        peer.close_due = peer.handshake.in_use();
        closes_left_ += peer.close_due ? 1 : 0;
        due_.set(static_cast<DeadlineQueue::Index>(i), now);
    }
}

// — time —

Time Controller::next_deadline() const {
    if (is_view_due()) return Time();
    return earlier(earlier(due_.next(), idle_.next()), earlier(link_->next_deadline(), liveness_.next_deadline()));
}

void Controller::on_deadline(Time now) {
    // Work that does not fit in the command queue stays due.
    link_->tend_addresses(now);

    Liveness::Due verdict;
    while (has_room_for_deadline() && liveness_.poll(now, verdict)) on_liveness(now, verdict);

    DeadlineQueue::Index index = 0;
    while (has_room_for_deadline() && due_.pop_due(now, index)) service(now, static_cast<PeerIndex>(index));

    while (has_room_for_deadline() && idle_.pop_due(now, index)) look_for_idle(now, static_cast<PeerIndex>(index));

    if (has_room_for_deadline()) say_view_changed();

    link_->tend_routes(now);
}

void Controller::on_liveness(Time now, const Liveness::Due& due) {
    if (due.verdict != Liveness::Verdict::silent) {
        Command command;
        command.kind = due.verdict == Liveness::Verdict::probe ? Command::Kind::probe : Command::Kind::heartbeat;
        command.peer = due.peer;
        const Handshake& handshake = peers_[due.peer].handshake;
        command.is_deaf =
            due.is_deaf && handshake.in_use() && (handshake.agreement().peer.features & wire::kFeatureDeaf) != 0;
        return push(command);
    }
    const dataplane::PeerActivity& activity = activity_[due.peer];
    if (is_static() && peers_[due.peer].in_view && !due.is_deaf &&
        activity.last_deaf_ns.load(std::memory_order_relaxed) >
            activity.last_heard_ns.load(std::memory_order_relaxed)) {
        log(LogLevel::warning, fmt::format("{} is heard, but does not hear this node; check the firewalls and routes "
                                           "from here to there",
                                           who(due.peer)));
    }
    leave(now, due.peer, DownReason::silent);
}

// — notices —

void Controller::on_notice(Time now, const Notice& notice) {
    BOWLINE_CHECK(takes_notice());
    ReplyBytes reply_bytes = 0;
    switch (notice.kind) {
        case Notice::Kind::frame:
            reply_bytes = on_frame(now, notice);
            break;
        case Notice::Kind::unknown_tag:
            on_unknown_tag(now, notice);
            break;
        case Notice::Kind::reset:
            on_reset(now, notice);
            break;
        case Notice::Kind::associated:
            on_confirmed(now, notice);
            break;
        case Notice::Kind::close:
            on_close(now, notice);
            break;
        case Notice::Kind::wanted:
            BOWLINE_CHECK(notice.peer < peers_.size());
            if (Handshake& handshake = peers_[notice.peer].handshake;
                peers_[notice.peer].configured &&
                (!handshake.in_use() || handshake.agreement().local_tag == notice.number)) {
                handshake.greet(now);
                service(now, notice.peer);
            }
            break;
        case Notice::Kind::gave_up:
            BOWLINE_CHECK(notice.peer < peers_.size());
            counters_.add(Counter::peers_gave_up);
            leave(now, notice.peer, DownReason::gave_up);
            break;
        case Notice::Kind::unreached:
            on_unreached(now, notice);
            break;
        case Notice::Kind::heard:
            BOWLINE_CHECK(notice.peer < peers_.size());
            on_heard(now, notice.peer);
            break;
        case Notice::Kind::unproven:
            on_unproven(now, notice);
            break;
        case Notice::Kind::key_used:
        case Notice::Kind::key_worn:
            on_key_notice(now, notice);
            break;
        case Notice::Kind::need_first:
            BOWLINE_CHECK(notice.peer < peers_.size());
            counters_.add(Counter::rotations_asked);
            say(Command::Kind::rotate, notice.peer, notice.number);
            log(LogLevel::debug, fmt::format("peer '{}' has no window for conn-id {}: rotating the connection",
                                             peers_[notice.peer].name(), notice.number));
            break;
    }
    // The only place that returns packets to the worker.
    if (notice.packet == nullptr) return;
    Command command;
    command.kind = reply_bytes > 0 ? Command::Kind::transmit_packet : Command::Kind::release_packet;
    command.packet = notice.packet;
    command.packet_bytes = reply_bytes;
    push(command);
}

void Controller::on_confirmed(Time now, const Notice& notice) {
    BOWLINE_CHECK(notice.peer < peers_.size());
    Peer& peer = peers_[notice.peer];
    const HandshakeRefusal refusal = peer.handshake.on_confirmed(now, notice.number);
    // A HELLO_DONE has already confirmed the association.
    if (refusal == HandshakeRefusal::duplicate) return;
    if (refusal != HandshakeRefusal::none) return counters_.add(refusal);
    // Use of the tag proves that the peer received our answer by that route.
    if (const std::optional<Route> back = link_->route_of_answer(notice.peer))
        link_->on_proved(now, notice.peer, *back);
    on_associated(now, notice.peer);
}

// — peers —

void Controller::on_associated(Time now, PeerIndex index) {
    Peer& peer = peers_[index];
    const wire::HelloTerms& terms = peer.handshake.agreement().peer;
    const std::uint64_t incarnation = terms.incarnation;
    const bool was_known = peer.incarnation.has_value();
    const bool has_restarted = was_known && *peer.incarnation != incarnation;
    if (has_restarted) counters_.add(Counter::peers_restarted);
    const bool was_up = liveness_.watches(index) && !has_restarted;
    peer.incarnation = incarnation;
    peer.advertises = (terms.features & wire::kAdvertises) != 0;
    peer.greetings_from_elsewhere = 0;
    if (!was_up) peer.changed_at = now;
    peer.restart_due = has_restarted && !protocol::mutated("r8_dead_comes_up");
    link_->end_greeting(index);
    counters_.add(Counter::associations);
    if (is_static() && !peer.in_view) {
        set_in_view(now, index, true, DownReason::none);
        change_view(index);
    }
    liveness_.watch(now, index);
    log(was_up ? LogLevel::debug : LogLevel::info, fmt::format("{} is {}", who(index),
                                                               was_up          ? "reassociated"
                                                               : has_restarted ? "up; it has restarted"
                                                                               : "up"));
    if (has_restarted && peer.handshake.has_returned()) {
        log(LogLevel::warning, fmt::format("{} is an earlier process again, which another had replaced", who(index)));
    }
    if (was_known && !has_restarted && (terms.features & wire::kGreetsReturned) != 0 &&
        terms.memory_incarnation != local_.incarnation) {
        log(LogLevel::warning, fmt::format("{} had switched to another process named '{}', and now accepts this one "
                                           "again. Messages that it sent to the other process are not repeated",
                                           who(index), local_.name.view()));
    }
    service(now, index);
}

void Controller::dissociate(Time now, PeerIndex index, DownReason reason, Duration greet_after) {
    Peer& peer = peers_[index];
    if (!peer.handshake.in_use()) return;
    if (is_static() && peer.in_view) {
        set_in_view(now, index, false, reason);
        change_view(index);
        say_view(now, index);
    }
    Command command;
    command.kind = Command::Kind::dissociate;
    command.peer = index;
    command.down_reason = reason;
    command.association = make_association(peer.handshake.agreement(), local_);
    peer.handshake.on_dissociated();
    peer.changed_at = now;
    // Cancel the expected association first, so that neither side keeps any state, even if the worker has just
    // confirmed it.
    say_actions(index);
    push(command);
    liveness_.unwatch(index);
    link_->set_down(now, index, true);
    log(LogLevel::info, fmt::format("{} is down: {}", who(index), words_of(reason)));
    if (is_static() || peer.in_view) peer.handshake.greet_after(now, greet_after);
    service(now, index);
}

/// Issues the commands and frames due for the peer, and schedules its next deadline.
void Controller::service(Time now, PeerIndex index) {
    Peer& peer = peers_[index];
    peer.handshake.on_deadline(now);
    say_configuration(index);
    say_endpoints(index);
    say_operators_word(now, index);
    // Admitted before it has the new association, the peer would come up as the dead incarnation.
    if (peer.restart_due && peer.in_view) say_actions(index);
    peer.restart_due = false;
    say_view(now, index);
    say_actions(index);
    // While a handshake is half open, we cannot know which tag the peer accepts.
    if (peer.close_due && !peer.handshake.half_open()) {
        peer.close_due = false;
        --closes_left_;
        liveness_.unwatch(index);
        if (peer.handshake.in_use()) say(Command::Kind::send_close, index);
    }
    if (is_secured()) say_keys(now, index);
    if (!is_secured() || exchange_of(index).has_session()) transmit_handshake(now, index);
    if (!peer.handshake.half_open()) link_->end_greeting(index);
    due_.set(index, earlier(peer.handshake.next_deadline(),
                            is_secured() ? exchange_of(index).next_deadline() : Time::never()));
}

/// Endpoints must reach the worker before the association that uses them.
void Controller::say_endpoints(PeerIndex index) {
    Peer& peer = peers_[index];
    const std::optional<Route> route = peer.endpoints_due ? route_to(index) : std::nullopt;
    if (!route) return;
    peer.endpoints_due = false;
    Command command;
    command.kind = Command::Kind::set_endpoints;
    command.peer = index;
    command.endpoints = endpoints_to(addresses_.of(index), *route);
    push(command);
}

void Controller::say_actions(PeerIndex index) {
    Handshake::Action action;
    while (peers_[index].handshake.poll_action(action)) {
        Command command;
        command.peer = index;
        switch (action.kind) {
            case Handshake::Action::Kind::cancel:
                command.kind = Command::Kind::cancel_expected;
                break;
            case Handshake::Action::Kind::associate:
                command.kind = Command::Kind::associate;
                command.association = association_of(index, action.agreement);
                break;
            case Handshake::Action::Kind::expect:
                command.kind = Command::Kind::expect;
                command.association = association_of(index, action.agreement);
                break;
        }
        push(command);
    }
}

void Controller::transmit_handshake(Time now, PeerIndex index) {
    Peer& peer = peers_[index];
    if (link_->is_probing() || !peer.handshake.has_transmit()) return;
    const std::optional<Route> route = route_to(index);
    // The packet waits in the handshake, which keeps only the newest and starts timing when it is sent.
    if (!route) return link_->want_route(now, index);
    Handshake::Outgoing out;
    while (peer.handshake.poll_transmit(now, out)) {
        const bool is_answer = out.type == wire::Type::hello_ack;
        // Reply the way that the peer's HELLO came: unverified, but good enough for packets that prove nothing.
        const std::optional<Route> back =
            out.type != wire::Type::hello_done ? link_->route_of_answer(index) : std::nullopt;
        const wire::Endpoints endpoints = endpoints_to(addresses_.of(index), back.value_or(*route));
        transmit(make_handshake_frame(out, endpoints, index, wire::trailer_bytes(security())));
        counters_.add(is_answer                       ? Counter::hello_ack_sent
                      : out.type == wire::Type::hello ? Counter::hello_sent
                                                      : Counter::hello_done_sent);
    }
}

void Controller::on_unreached(Time now, const Notice& notice) {
    BOWLINE_CHECK(notice.peer < peers_.size());
    Peer& peer = peers_[notice.peer];
    const bool is_said = peer.unreached_said != Time() && now - peer.unreached_said < kUnreachedInterval;
    if (is_said || notice.number <= wire::least_mtu(addresses_.of(notice.peer).ip.is_v6())) return;
    peer.unreached_said = now;
    warn(now, fmt::format("peer '{}' answers, but packets of {} bytes do not reach it, despite retransmissions: the "
                          "path MTU may be too small. Lower `mtu` on one of the two nodes",
                          peer.name(), notice.number + wire::trailer_bytes(security())));
}

dataplane::Association Controller::association_of(PeerIndex index, const protocol::Agreement& agreement) const {
    dataplane::Association association = make_association(agreement, local_);
    if (is_on_host(index)) {
        association.packet_bytes_max =
            std::max(Handshake::kPacketBytesMin,
                     static_cast<std::uint16_t>(host_links_.at(index).max_packet - wire::trailer_bytes(security())));
    }
    // A peer that answers rejoins a static view. Admitting it now saves the first message an extra exchange.
    association.admit = is_static() || peers_[index].in_view;
    return association;
}

// — the link layer —

std::unique_ptr<LinkLayer> Controller::make_link(std::size_t peers) {
    LinkOwner& owner = *this;
    if (local_.routing == dataplane::Routing::kernel) {
        return std::make_unique<KernelLink>(local_.address, peers, owner, counters_);
    }
    const EthernetLink::Options options{.peers = peers, .learns_from_handshakes = !is_secured()};
    return std::make_unique<EthernetLink>(local_, options, addresses_, owner, random_, counters_);
}

void Controller::on_route_changed(Time now, PeerIndex index) {
    peers_[index].endpoints_due = true;
    due_.hasten(index, now);
}

void Controller::on_address_free(Time now) {
    if (!stopping_) start(now);
}

std::optional<Route> Controller::route_to(PeerIndex index) const {
    if (!is_on_host(index)) return link_->route_to(index);
    return Route{wire::host_mac(index), local_.address.source_for(addresses_.of(index).ip)};
}

wire::Endpoints Controller::endpoints_to(const wire::UdpAddress& to, const Route& route) const {
    return {.src_mac = local_.address.mac,
            .dst_mac = route.next_hop,
            .src_ip = route.source,
            .dst_ip = to.ip,
            .src_port = local_.udp_port,
            .dst_port = to.port,
            .vlan = local_.vlan,
            .dscp = 0};
}

// — output —

bool Controller::poll_command(Command& command) {
    if (commands_.empty()) return false;
    command = commands_.front();
    if (command.kind == Command::Kind::put_keys) protocol::wipe(commands_.front().keys);
    commands_.pop();
    if (commands_.empty()) commands_.clear();
    return true;
}

void Controller::say(Command::Kind kind, PeerIndex index, std::uint64_t number) {
    Command command;
    command.kind = kind;
    command.peer = index;
    command.number = number;
    push(command);
}

void Controller::transmit(const dataplane::ControlFrame& frame) {
    Command command;
    command.kind = Command::Kind::transmit;
    command.frame = frame;
    push(command);
}

void Controller::warn(Time now, const std::string& text) {
    if (!warnings_.passes(now, text)) return counters_.add(Counter::warnings_suppressed);
    log(LogLevel::warning, text);
}

void Controller::log(LogLevel level, const std::string& text) const {
    if (log_) log_(level, text);
}

std::string Controller::where(PeerIndex index) const {
    const wire::UdpAddress& address = addresses_.of(index);
    return address.ip.is_unspecified() ? "an unknown address" : address.to_string(local_.udp_port);
}

std::string Controller::who(PeerIndex index) const {
    const std::string named = fmt::format("peer '{}'", peers_[index].name());
    return local_.is_found_by_name ? named : named + " at " + where(index);
}

void Controller::check_invariants() const {
    due_.check_invariants();
    std::size_t closes = 0;
    for (std::size_t i = 0; i < peers_.size(); ++i) {
        const Peer& peer = peers_[i];
        peer.handshake.check_invariants();
        const auto index = static_cast<PeerIndex>(i);
        BOWLINE_CHECK(stopping_ || liveness_.watches(index) == peer.handshake.in_use());
        BOWLINE_CHECK(due_.deadline_of(index) <= peer.handshake.next_deadline());
        if (const KeyExchange* const exchange = key_exchange(index)) {
            exchange->check_invariants();
            BOWLINE_CHECK(due_.deadline_of(index) <= exchange->next_deadline());
        }
        closes += peer.close_due ? 1 : 0;
    }
    BOWLINE_CHECK(closes == closes_left_);
}

}  // namespace bowline::control
