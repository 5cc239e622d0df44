#include "bowline/engine.hpp"

#include <algorithm>
#include <cstring>
#include <new>

#include "dataplane/log/layout.hpp"
#include "dataplane/message_ages.hpp"
#include "engine/api/peer_slots.hpp"
#include "engine/errors.hpp"
#include "engine/observe/admin.hpp"
#include "engine/simulation/simulated_machine.hpp"
#include "engine/state.hpp"
#include "engine/topics/topics.hpp"
#include "os/memory_limit.hpp"
#include "processor/processor.hpp"

namespace bowline {

using detail::EngineState;
using detail::PeerState;

namespace {

/// What a send does first when the SendDetour is on. False if the engine is stopping.
[[gnu::noinline]] bool prepare_detour(PeerState& peer) {
    EngineState& engine = *peer.engine;
    if (engine.stop.has_begun()) {
        return false;
    }
    engine::crash_point(engine.machine(), "send");
    const protocol::Time now = engine.clock.now();
    detail::stamp(peer, now);
    peer.poller->now = now;  // the last poll may have been long ago
    return true;
}

/// `accepted`, unless a report holds the peer's messages back (R12).
[[gnu::noinline]] dataplane::Offer check_hold(const PeerState& peer) {
    dataplane::Peer& stream = peer.poller->stream_of(peer.index);
    if (stream.try_end_hold()) {
        return dataplane::Offer::accepted;
    }
    return stream.shared.in_view.load(std::memory_order_relaxed) ? dataplane::Offer::back_pressured
                                                                 : dataplane::Offer::excluded;
}

/// What a claim does first with `on_undelivered = hold`, or in a simulation.
[[gnu::noinline]] dataplane::Offer prepare_claim(const PeerState& peer) {
    if (engine::SimulatedMachine* const machine = peer.engine->machine()) [[unlikely]] {
        machine->claimed[peer.index] = peer.accepted + 1;
    }
    return peer.engine->owner.holds_after_report ? check_hold(peer) : dataplane::Offer::accepted;
}

/// The inline worker has got work between polls.
void wake_for_work(EngineState& engine) {
    if (engine.owner.sends.wakes()) {
        engine.owner.waiter->on_accepted();
    }
}

[[gnu::noinline]] SendResult send_by_detour(PeerState& peer, std::span<const std::byte> bytes) {
    if (!prepare_detour(peer)) {
        return {.status = SendStatus::closed, .number = 0};
    }
    const SendResult sent = detail::offer_in_order(peer, bytes);
    if (sent) {
        wake_for_work(*peer.engine);
    }
    return sent;
}

[[gnu::noinline, gnu::cold]] SendResult send_after_attaching(PeerState& peer, std::span<const std::byte> bytes) {
    return detail::try_attach(peer) ? send_by_detour(peer, bytes)
                                    : SendResult{.status = detail::status_without_slot(peer), .number = 0};
}

void transmit_accepted(PeerState& peer) {
    peer.poller->choose([&](auto path) { decltype(path)::transmit(peer); });
}

Error no_peer_error() { return {Error::Kind::misuse, "this handle names no peer: get one from Engine::peer()"}; }

void copy_pieces(std::span<const Piece> pieces, std::byte* to) {
    for (const Piece& piece : pieces) {
        to = std::copy_n(piece.bytes.data(), piece.bytes.size(), to);
    }
}

}  // namespace

// Not inlined, so that Peer::send() makes only tail calls and needs no stack frame.
[[gnu::noinline, gnu::hot]] SendResult detail::offer_message(PeerState& peer, std::span<const std::byte> bytes) {
    return peer.poller->choose([&](auto path) { return decltype(path)::offer(peer, bytes); });
}

[[gnu::noinline]] SendResult detail::offer_unless_held(PeerState& peer, std::span<const std::byte> bytes) {
    if (const dataplane::Offer offer = check_hold(peer); offer != dataplane::Offer::accepted) {
        return {.status = engine::note_refusal(peer, offer), .number = 0};
    }
    return offer_message(peer, bytes);
}

void detail::stamp(const PeerState& peer, protocol::Time time) {
    if (dataplane::MessageAges* const ages = peer.engine->owner.expires ? peer.poller->ages[peer.index] : nullptr) {
        ages->stamp(time, peer.accepted + 1, protocol::Duration::ns(peer.engine->config.expire_after_ns));
    }
}

dataplane::SendProgress detail::progress_of(const PeerState& peer) {
    dataplane::SendProgress progress = peer.poller->progress_of(peer);
    peer.poller->stream_of(peer.index).show(progress, peer.poller->batch.phase == Batch::Phase::collected);
    if (peer.index == peer.engine->roster.capacity()) {
        progress.handled = std::min(progress.handled, peer.delivered);
    }
    return progress;
}

// — Peer —

[[gnu::flatten, gnu::noinline, gnu::hot]] SendResult Peer::send(std::span<const std::byte> bytes) {
    if (state_ == nullptr) [[unlikely]] {
        return {.status = SendStatus::closed, .number = 0};
    }
    PeerState& peer = *state_;
    EngineState& engine = *peer.engine;
    if (!peer.on_its_thread()) [[unlikely]] {
        return send_after_attaching(peer, bytes);
    }
    if (engine.owner.sends.is_on()) [[unlikely]] {
        return send_by_detour(peer, bytes);
    }
    dataplane::Peer* const streams = peer.poller->inline_streams;
    if (std::uint64_t number = 0;
        streams != nullptr && streams[peer.index].try_append<true>(bytes.data(), bytes.size(), number)) {
        peer.accepted = number;
        return {.status = SendStatus::accepted, .number = number};
    }
    return detail::offer_message(peer, bytes);
}

[[gnu::noinline, gnu::hot]] SendResult Peer::send_now(std::span<const std::byte> bytes) {
    const SendResult sent = send(bytes);
    if (sent) [[likely]] {
        transmit_accepted(*state_);
    }
    return sent;
}

void Peer::transmit() {
    if (state_ != nullptr && state_->on_its_thread() && !state_->engine->stop.has_begun()) [[likely]] {
        transmit_accepted(*state_);
    }
}

void Peer::warm(std::span<const std::byte> bytes) {
    if (state_ != nullptr && state_->on_its_thread() && !state_->engine->stop.has_begun() &&
        state_->index != state_->engine->roster.capacity()) {
        state_->poller->warm(state_->index, bytes);
    }
}

void detail::send_dry(PeerState& peer, std::span<const std::byte> bytes, bool at_once) {
    if (!peer.engine->owner.sends.is_on()) [[likely]] {
        Peer handle = Access::handle(peer);
        at_once ? handle.send_now(bytes) : handle.send(bytes);
        return;
    }
    // The detour would wake the owner.
    stamp(peer, peer.poller->now = peer.engine->clock.now());
    if (offer_message(peer, bytes) && at_once) {
        transmit_accepted(peer);
    }
}

SendResult Peer::send_pieces(std::span<const Piece> pieces) {
    if (state_ == nullptr) {
        return {.status = SendStatus::closed, .number = 0};
    }
    std::size_t size = 0;
    for (const Piece& piece : pieces) {
        if (piece.bytes.size() > state_->engine->config.message_max - size) {
            return {.status = SendStatus::too_large, .number = 0};
        }
        size += piece.bytes.size();
    }
    if (size <= claim_max()) {
        SendStatus why = SendStatus::closed;
        std::optional<Claim> claim = try_claim(size, &why);
        if (!claim) {
            return {.status = why, .number = 0};
        }
        copy_pieces(pieces, claim->bytes().data());
        return claim->commit();
    }
    const std::unique_ptr<std::byte[]> whole(new (std::nothrow) std::byte[size]);
    if (whole == nullptr) {
        return {.status = SendStatus::too_large, .number = 0};
    }
    copy_pieces(pieces, whole.get());
    return send(std::span(whole.get(), size));
}

std::optional<Claim> Peer::try_claim(std::size_t size, SendStatus* why) {
    SendStatus status = SendStatus::closed;
    if (state_ != nullptr && detail::enter_slot(*state_)) [[likely]] {
        EngineState& engine = *state_->engine;
        std::byte* at = nullptr;
        dataplane::Offer offer = dataplane::Offer::accepted;
        if (engine.owner.sends.is_on()) [[unlikely]] {
            if (engine.stop.has_begun()) {
                offer = dataplane::Offer::closed;
            } else if (engine.owner.holds_after_report || engine.machine() != nullptr) {
                offer = prepare_claim(*state_);
            }
        }
        if (offer == dataplane::Offer::accepted) [[likely]] {
            offer = state_->poller->choose([&](auto path) { return decltype(path)::try_claim(*state_, size, at); });
        }
        if (offer == dataplane::Offer::accepted) [[likely]] {
            return Claim(state_, {at, size});
        }
        status = engine::note_refusal(*state_, offer);
    } else if (state_ != nullptr) {
        status = detail::status_without_slot(*state_);
    }
    if (why != nullptr) {
        *why = status;
    }
    return std::nullopt;
}

std::size_t Peer::claim_max() const {
    if (state_ == nullptr || !detail::enter_slot(*state_) || state_->engine->stop.has_begun()) {
        return 0;
    }
    return state_->poller->choose([this](auto path) { return decltype(path)::claim_max(*state_); });
}

bool Peer::withdraw(std::uint64_t number) {
    if (state_ == nullptr || !state_->on_its_thread() || state_->engine->stop.is_done()) {
        return false;
    }
    const bool withdrawn = state_->engine->runtime->workers->withdraw(state_->index, number);
    if (withdrawn) {
        wake_for_work(*state_->engine);
    }
    return withdrawn;
}

std::weak_ptr<const void> detail::lifetime_of(Peer peer) {
    const PeerState* const state = Access::pointer(peer);
    return state != nullptr ? state->engine->weak_from_this() : std::weak_ptr<EngineState>();
}

Result<void> Peer::deliver_fragments(bool on) {
    if (state_ == nullptr) {
        return no_peer_error();
    }
    EngineState& engine = *state_->engine;
    BOWLINE_TRY(detail::ensure_slot(*state_));
    if (!state_->on_its_thread()) {
        return detail::not_owner_error("peer");
    }
    if (engine.stop.has_begun()) {
        return Error{Error::Kind::misuse, detail::kStoppedEngine};
    }
    state_->poller->stream_of(state_->index).reader.deliver_fragments(on);
    return {};
}

std::string_view Peer::name() const { return state_ != nullptr ? std::string_view(*state_->name) : std::string_view(); }

PeerStatus Peer::status() const {
    if (state_ != nullptr && detail::is_detached_for_caller(*state_) && !state_->engine->stop.is_done()) {
        const std::uint64_t sent = state_->accepted;
        return {.sent = sent, .acknowledged = sent, .delivered = state_->delivered, .handled = sent};
    }
    if (state_ == nullptr || !state_->on_its_thread() || state_->engine->stop.is_done()) {
        return {};
    }
    const dataplane::SendProgress progress = detail::progress_of(*state_);
    return {.up = state_->up,
            .sent = state_->accepted,
            .acknowledged = progress.acknowledged,
            .delivered = state_->delivered,
            .queued_packets = progress.queued_pkts,
            .in_flight_packets = progress.unacked_pkts,
            .packets_sent = progress.packets,
            .retransmits = progress.retransmits,
            .acks_received = progress.acks,
            .srtt_ns = progress.srtt_ns,
            .handled = progress.handled};
}

namespace {

Result<void> ask_of_peer(PeerState* state, engine::ControlRequest::Kind kind) try {
    if (state == nullptr) {
        return no_peer_error();
    }
    PeerState& peer = *state;
    if (&peer == &peer.engine->peers.own()) {
        return Error{Error::Kind::misuse,
                     "'" + peer.engine->name_of(peer.index) + "' is this node itself: there is no connection to it"};
    }
    if (!detail::enter_slot(peer)) {
        // A peer without a slot has no connection either.
        return detail::is_detached_for_caller(peer) ? peer.engine->check_running() : detail::not_owner_error("peer");
    }
    return peer.engine->post({.kind = kind, .peer = peer.index});
} catch (const std::bad_alloc&) {
    return os::no_memory();
}

}  // namespace

Result<void> Peer::close() { return ask_of_peer(state_, engine::ControlRequest::Kind::close); }
Result<void> Peer::rotate() { return ask_of_peer(state_, engine::ControlRequest::Kind::rotate); }
Result<void> Peer::forget() { return ask_of_peer(state_, engine::ControlRequest::Kind::forget); }

// — Claim —

Claim::~Claim() = default;  // nothing to undo: an uncommitted claim was never published

SendResult Claim::commit() {
    PeerState* const peer = std::exchange(peer_, nullptr);
    if (peer == nullptr || !peer->on_its_thread()) {
        return {.status = detail::not_owner_status(), .number = 0};
    }
    EngineState& engine = *peer->engine;
    if (engine.owner.sends.is_on()) [[unlikely]] {
        if (!prepare_detour(*peer)) {
            return {.status = SendStatus::closed, .number = 0};  // the claimed space may be gone
        }
        wake_for_work(engine);
    }
    peer->accepted =
        peer->poller->choose([&](auto path) { return decltype(path)::commit_claim(*peer, bytes_.size()); });
    return {.status = SendStatus::accepted, .number = peer->accepted};
}

// — Message —

std::optional<HeldMessage> Message::hold() const {
    EngineState& engine = *peer_.state_->engine;
    const bool has_topic = !topic().empty();
    if (!(has_topic ? engine.owner.is_caller() : peer_.state_->on_its_thread()) || !engine.holds.take()) {
        return std::nullopt;
    }
    if (auto* const packet = static_cast<protocol::Packet*>(static_cast<void*>(buffer_));
        packet != nullptr && !has_topic && !dataplane::is_record(packet) && !engine.stop.has_begun()) {
        engine.holds.ref(packet);
        return HeldMessage(peer_, number_, {data_, size_}, buffer_);
    }
    // Later messages need the reassembly buffer and the sender's log, and a stop frees the packets, so copy it out.
    auto* copy = new (std::nothrow) std::byte[size_];
    if (copy == nullptr) {
        engine.holds.give_up();
        return std::nullopt;
    }
    std::memcpy(copy, data_, size_);
    return HeldMessage(peer_, number_, {copy, size_}, nullptr);
}

HeldMessage::HeldMessage(HeldMessage&& other) noexcept
    : peer_(std::exchange(other.peer_, Peer())),
      number_(other.number_),
      bytes_(other.bytes_),
      buffer_(std::exchange(other.buffer_, nullptr)) {}

HeldMessage& HeldMessage::operator=(HeldMessage&& other) noexcept {
    std::swap(peer_, other.peer_);
    std::swap(number_, other.number_);
    std::swap(bytes_, other.bytes_);
    std::swap(buffer_, other.buffer_);
    return *this;
}

HeldMessage::~HeldMessage() { release(); }

void HeldMessage::release() {
    if (peer_.state_ == nullptr || detail::is_inherited()) {
        return;
    }
    EngineState& engine = *peer_.state_->engine;
    engine.holds.give_up();
    if (buffer_ == nullptr) {
        delete[] bytes_.data();
    } else {
        engine.holds.release(static_cast<protocol::Packet*>(static_cast<void*>(buffer_)));
    }
    peer_ = Peer();
}

// — Engine —

Result<void> detail::make_waiter(EngineState& state) try {
    detail::Owner& owner = state.owner;
    if (Result<void> usable = state.check_running(); !usable || owner.waiter != nullptr) {
        return usable;
    }
    const auto must_poll = [&state, has_seen_request = false]() mutable {  // `ctl stop` wakes once
        return state.stop.has_begun() || (state.stop_request.is_made && !std::exchange(has_seen_request, true)) ||
               state.owner.senders.can_feed() || state.owner.batch.reasons.has(polling::Reason::slots);
    };
    auto made = owner.poller->make_waiter({owner.batch, owner.alarm, must_poll, owner.sends, state.machine()});
    BOWLINE_TRY(made->open(state.peers));
    if (state.topics.get() != nullptr) {
        BOWLINE_TRY(made->watch(state.topics.get()->waiter));
    }
    owner.waiter = std::move(made);
    owner.poller->waiter = owner.waiter.get();
    return {};
} catch (const std::bad_alloc&) {
    return os::no_memory();
}

Engine::Engine(std::shared_ptr<EngineState> state) : state_(std::move(state)) {}
Engine::Engine(Engine&& other) noexcept = default;

Engine& Engine::operator=(Engine&& other) noexcept {
    Engine taken(std::move(other));
    state_.swap(taken.state_);
    return *this;
}

Engine::~Engine() {
    EngineState* const state = state_.get();
    detail::notice_throw(state, BOWLINE_CALL_FRAME());
    if (state != nullptr && state->owner.is_caller() && state->owner.batch.is_in_handler()) {
        state->stop.orphan = std::move(state_);
    }
    detail::stop_unread(state);
}

void Engine::stop() { detail::stop_unread(state_.get()); }

Result<Peer> Engine::peer(std::string_view name) const try {
    BOWLINE_TRY(detail::check_handle(state_.get()));
    if (name == state_->config.name) {
        return Peer(&state_->peers.own());
    }
    for (;;) {
        const Result<dataplane::PeerIndex> number = state_->roster.find_or_expect(name);
        if (!number) {
            const engine::PeerName* const former =
                state_->roster.discovers() ? state_->roster.slots().find_former(name) : nullptr;
            return former != nullptr ? Result<Peer>(Peer(former->handle)) : number.error();
        }
        if (state_->machine() != nullptr && state_->owner.is_caller() && !state_->stop.is_done()) {
            BOWLINE_TRY(state_->machine()->expect_peer(std::string(name)));
        }
        // Otherwise other threads have given the slot to another name meanwhile.
        if (PeerState& found = state_->peers.latest(*number); *found.name == name) {
            return Peer(&found);
        }
    }
} catch (const std::bad_alloc&) {
    return os::no_memory();
}

std::vector<Peer> Engine::peers() const try {
    if (state_ == nullptr) {
        return {};
    }
    std::vector<Peer> peers;
    for (std::size_t i = 0; i < state_->roster.size(); ++i) {
        if (state_->roster.is_configured(i)) {
            peers.push_back(Peer(&state_->peers.latest(i)));
        }
    }
    return peers;
} catch (const std::bad_alloc&) {
    return {};
}

Result<int> Engine::descriptor() {
    BOWLINE_TRY(detail::check_running_handle(state_.get()));
    if (state_->machine() != nullptr) {
        return Error{Error::Kind::misuse, "a simulated engine has no descriptor: call its wait() instead"};
    }
    BOWLINE_TRY(make_waiter(*state_));
    return state_->owner.waiter->descriptor();
}

Result<bool> Engine::wait(std::chrono::nanoseconds timeout) {
    if (state_ == nullptr) {
        return detail::moved_from_error();
    }
    const Result<void> made = make_waiter(*state_);
    return made ? engine::readiness_of(state_->owner.waiter->wait(timeout, BOWLINE_CALL_FRAME())) : made.error();
}

WaitResult Engine::wait_for(std::chrono::nanoseconds timeout) {
    if (state_ == nullptr) {
        return {WaitStatus::failed, detail::moved_from_error()};
    }
    if (const Result<void> made = make_waiter(*state_); !made) {
        const bool is_closed = state_->owner.is_caller() && state_->stop.has_begun();
        return {is_closed ? WaitStatus::closed : WaitStatus::failed, made.error()};
    }
    return state_->owner.waiter->wait(timeout, BOWLINE_CALL_FRAME());
}

bool Engine::break_poll() { return state_ != nullptr && state_->owner.is_caller() && state_->owner.batch.break_off(); }

bool Engine::stop_requested() const {
    if (state_ == nullptr) {
        return false;
    }
    if (!state_->stop_request.is_heeded.load(std::memory_order_relaxed)) {
        state_->stop_request.is_heeded = true;
    }
    return state_->stop_request.is_made || *state_->stop_request.is_made_by_waker;
}

std::vector<Counter> Engine::counters() const try {
    if (state_ == nullptr || state_->stop.is_done() || !state_->owner.is_caller()) {
        return {};
    }
    return state_->runtime->reporter->counters();
} catch (const std::bad_alloc&) {
    return {};
}

Result<void> Engine::install_view(std::span<const std::string_view> names) try {
    BOWLINE_TRY(detail::check_owned_handle(state_.get()));
    Result<std::vector<dataplane::PeerIndex>> peers = state_->roster.find_view(names);
    BOWLINE_TRY(peers);
    return state_->post({.kind = engine::ControlRequest::Kind::install_view, .peers = *std::move(peers)});
} catch (const std::bad_alloc&) {
    return os::no_memory();
}

View Engine::view() const try {
    if (state_ == nullptr) {
        return {};
    }
    View view;
    view.self = state_->config.name;
    if (!state_->owner.is_caller()) {
        return view;
    }
    const control::View known = state_->control->view();
    view.id = known.id;
    for (const dataplane::PeerIndex index : known.peers) {
        const PeerState& peer = state_->peers[index];
        view.members.push_back({.name = state_->name_of(index),
                                .address = state_->roster.address(index),
                                .incarnation = peer.incarnation,
                                .up = peer.up});
    }
    return view;
} catch (const std::bad_alloc&) {
    return {};
}

Result<std::vector<MemberStatus>> Engine::members() const try {
    BOWLINE_TRY(detail::check_handle(state_.get()));
    Result<engine::Report> report = state_->admin->view();
    return report ? Result<std::vector<MemberStatus>>(std::move(report->members)) : report.error();
} catch (const std::bad_alloc&) {
    return os::no_memory();
}

std::string Engine::describe() const { return state_ != nullptr ? state_->description : std::string(); }

engine::Admin& engine::admin_of(Engine& engine) { return *engine.state_->admin; }

}  // namespace bowline
