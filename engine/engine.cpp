#include "bowline/engine.hpp"

#include <cstring>
#include <new>

#include "engine/admin.hpp"
#include "engine/state.hpp"

namespace bowline {

using detail::EngineState;
using detail::PeerState;

namespace {

SendStatus status_of(dataplane::Offer offer) {
    switch (offer) {
        case dataplane::Offer::accepted:
            return SendStatus::accepted;
        case dataplane::Offer::back_pressured:
            return SendStatus::back_pressured;
        case dataplane::Offer::excluded:
            return SendStatus::excluded;
        case dataplane::Offer::closed:
            return SendStatus::closed;
        case dataplane::Offer::too_large:
            return SendStatus::too_large;
    }
    return SendStatus::closed;
}

}  // namespace

const char* to_string(SendStatus status) {
    switch (status) {
        case SendStatus::accepted:
            return "accepted";
        case SendStatus::back_pressured:
            return "back-pressured";
        case SendStatus::excluded:
            return "excluded";
        case SendStatus::closed:
            return "closed";
        case SendStatus::too_large:
            return "too large";
        case SendStatus::wrong_thread:
            return "wrong thread";
        case SendStatus::wrong_process:
            return "wrong process";
    }
    return "unknown";
}

const char* to_string(Event::Kind kind) {
    switch (kind) {
        case Event::Kind::peer_up:
            return "PeerUp";
        case Event::Kind::peer_down:
            return "PeerDown";
        case Event::Kind::undelivered:
            return "Undelivered";
        case Event::Kind::gap:
            return "Gap";
        case Event::Kind::view_changed:
            return "ViewChanged";
    }
    return "unknown";
}

const char* to_string(Event::Down down) {
    switch (down) {
        case Event::Down::none:
            return "none";
        case Event::Down::stopped:
            return "stopped";
        case Event::Down::silent:
            return "silent";
        case Event::Down::restarted:
            return "restarted";
        case Event::Down::gave_up:
            return "gave up";
        case Event::Down::excluded:
            return "excluded";
    }
    return "unknown";
}

const char* to_string(Certainty certainty) { return certainty == Certainty::undelivered ? "undelivered" : "uncertain"; }

// — Peer —

SendResult Peer::send(std::span<const std::byte> bytes) {
    EngineState& engine = *state_->engine;
    if (!state_->on_its_thread()) [[unlikely]] {
        return {.status = detail::not_owner_status(), .number = 0};
    }
    if (engine.stop != EngineState::Stop::running) [[unlikely]] {
        return {.status = SendStatus::closed, .number = 0};
    }
    std::uint64_t number = 0;
    const dataplane::Offer offer =
        state_->conversation != nullptr
            ? state_->conversation->application.offer(state_->index, bytes.data(), bytes.size(), number)
            : engine.worker->offer(state_->index, engine.now, bytes.data(), bytes.size(), number);
    if (offer != dataplane::Offer::accepted) [[unlikely]] {
        count_refusal(*state_, offer);
        return {.status = status_of(offer), .number = 0};
    }
    state_->accepted = number;
    return {.status = SendStatus::accepted, .number = number};
}

std::optional<Claim> Peer::try_claim(std::size_t size, SendStatus* why) {
    EngineState& engine = *state_->engine;
    SendStatus status = SendStatus::closed;
    if (state_->on_its_thread()) [[likely]] {
        std::byte* at = nullptr;
        dataplane::Offer offer = dataplane::Offer::closed;
        if (engine.stop == EngineState::Stop::running) [[likely]] {
            offer = state_->conversation != nullptr
                        ? state_->conversation->application.try_claim(state_->index, size, at)
                        : engine.worker->try_claim(state_->index, engine.now, size, at);
        }
        if (offer == dataplane::Offer::accepted) [[likely]] {
            return Claim(state_, {at, size});
        }
        count_refusal(*state_, offer);
        status = status_of(offer);
    } else {
        status = detail::not_owner_status();
    }
    if (why != nullptr) {
        *why = status;
    }
    return std::nullopt;
}

std::size_t Peer::claim_max() const {
    const EngineState& engine = *state_->engine;
    if (!state_->on_its_thread() || engine.stop != EngineState::Stop::running) {
        return 0;
    }
    return state_->conversation != nullptr ? state_->conversation->application.claim_max(state_->index)
                                           : engine.worker->claim_max(state_->index);
}

Result<void> Peer::deliver_fragments(bool on) {
    EngineState& engine = *state_->engine;
    if (!state_->on_its_thread()) {
        return detail::not_owner_error("peer");
    }
    if (engine.stop != EngineState::Stop::running) {
        return Error{Error::Kind::misuse, "the engine is stopping or has stopped"};
    }
    dataplane::MessageReader& reader = state_->conversation != nullptr
                                           ? state_->conversation->application.reader(state_->index)
                                           : engine.worker->peer(state_->index).reader;
    reader.deliver_fragments(on);
    return {};
}

std::string_view Peer::name() const {
    return state_ != nullptr ? std::string_view(state_->engine->name_of(state_->index)) : std::string_view();
}

PeerStatus Peer::status() const {
    const EngineState& engine = *state_->engine;
    if (!state_->on_its_thread() || engine.stop == EngineState::Stop::done) {
        return {};
    }
    PeerStatus status = engine.status_of(state_->index);
    status.up = state_->up;
    status.sent = state_->accepted;
    status.delivered = state_->delivered;
    return status;
}

namespace {

Result<void> ask_of_peer(PeerState& peer, engine::ControlRequest::Kind kind) {
    if (peer.index == peer.engine->roster.capacity()) {
        return Error{Error::Kind::misuse,
                     "'" + peer.engine->name_of(peer.index) + "' is this node itself: there is no connection to it"};
    }
    if (!peer.on_its_thread()) {
        return detail::not_owner_error("peer");
    }
    engine::ControlRequest request;
    request.kind = kind;
    request.peer = peer.index;
    return peer.engine->post(std::move(request));
}

}  // namespace

Result<void> Peer::close() { return ask_of_peer(*state_, engine::ControlRequest::Kind::close); }
Result<void> Peer::rotate() { return ask_of_peer(*state_, engine::ControlRequest::Kind::rotate); }
Result<void> Peer::forget() { return ask_of_peer(*state_, engine::ControlRequest::Kind::forget); }

// — Claim —

Claim::~Claim() = default;  // nothing to undo: an uncommitted claim was never published

SendResult Claim::commit() {
    PeerState* const peer = std::exchange(peer_, nullptr);
    if (peer == nullptr || !peer->on_its_thread()) {
        return {.status = detail::not_owner_status(), .number = 0};
    }
    EngineState& engine = *peer->engine;
    if (engine.stop != EngineState::Stop::running) [[unlikely]] {
        return {.status = SendStatus::closed, .number = 0};  // the claimed space may be gone
    }
    peer->accepted = peer->conversation != nullptr
                         ? peer->conversation->application.commit_claim(peer->index, bytes_.size())
                         : engine.worker->commit_claim(peer->index, bytes_.size());
    return {.status = SendStatus::accepted, .number = peer->accepted};
}

// — Message —

std::optional<HeldMessage> Message::hold() const {
    EngineState& engine = *peer_.state_->engine;
    if (!peer_.state_->on_its_thread() || !engine.take_hold()) {
        return std::nullopt;
    }
    if (buffer_ != nullptr) {
        engine.port->ref(static_cast<protocol::Packet*>(static_cast<void*>(buffer_)));
        return HeldMessage(peer_, number_, {data_, size_}, buffer_);
    }
    // The message is in the reassembly buffer, which the next fragmented message needs, so copy it out.
    auto* copy = new (std::nothrow) std::byte[size_];
    if (copy == nullptr) {
        engine.give_up_hold();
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
    engine.give_up_hold();
    if (buffer_ == nullptr) {
        delete[] bytes_.data();
    } else if (engine.port != nullptr) {  // otherwise the engine has stopped and freed the pool
        engine.port->free(static_cast<protocol::Packet*>(static_cast<void*>(buffer_)));
    }
    peer_ = Peer();
}

// — Engine —

Engine::Engine(std::shared_ptr<EngineState> state) : state_(std::move(state)) {}
Engine::Engine(Engine&& other) noexcept = default;

Engine::~Engine() {
    if (state_ != nullptr && state_->stop != EngineState::Stop::done && state_->on_owner_thread()) {
        struct Ignore {
            void on_message(const Message& /*message*/) {}
            void on_event(const Event& /*event*/) {}
        };
        stop(Ignore());
    }
}

Result<Peer> Engine::peer(std::string_view name) const {
    if (detail::is_inherited()) {
        return detail::not_owner_error("engine");
    }
    if (name == state_->config.name) {
        return Peer(state_->peers.back().get());
    }
    const Result<dataplane::PeerIndex> number = state_->roster.find_or_expect(name);
    return number ? Result<Peer>(Peer(state_->peers[*number].get())) : number.error();
}

std::vector<Peer> Engine::peers() const {
    std::vector<Peer> peers;
    for (std::size_t i = 0; i < state_->roster.size(); ++i) {
        if (state_->roster.is_configured(i)) {
            peers.push_back(Peer(state_->peers[i].get()));
        }
    }
    return peers;
}

std::span<const detail::Item> Engine::begin_poll(std::size_t limit) {
    if (!state_->on_owner_thread()) [[unlikely]] {
        return {};
    }
    return state_->begin_poll(limit);
}

void Engine::end_poll() {
    if (state_->on_owner_thread()) [[likely]] {
        state_->end_poll();
    }
}

bool Engine::begin_stop(std::chrono::nanoseconds linger) {
    if (!state_->on_owner_thread() || state_->stop != EngineState::Stop::running) {
        return false;
    }
    state_->stop = EngineState::Stop::draining;
    state_->stop_deadline = state_->clock.now() + protocol::Duration::ns(linger.count());
    if (state_->is_dedicated()) {
        state_->conversation->application.begin_stop();
    }
    return true;
}

bool Engine::stop_done() {
    if (detail::is_inherited()) {
        return true;  // the handler has forked during stop()
    }
    state_->step_stop();
    return state_->stop == EngineState::Stop::done;
}

void Engine::finish_stop() {
    if (!detail::is_inherited()) {
        state_->tear_down();
    }
}

std::vector<Counter> Engine::counters() const {
    if (state_->stop == EngineState::Stop::done || !state_->on_owner_thread()) {
        return {};
    }
    dataplane::WorkerSnapshot figures(state_->peers.size());
    state_->copy_figures(figures);
    return state_->counters_with(figures);
}

Result<void> Engine::install_view(std::span<const std::string_view> names) {
    if (!state_->on_owner_thread()) {
        return detail::not_owner_error("engine");
    }
    Result<std::vector<dataplane::PeerIndex>> peers = state_->roster.find_view(names);
    if (!peers) {
        return peers.error();
    }
    engine::ControlRequest request;
    request.kind = engine::ControlRequest::Kind::install_view;
    request.peers = *std::move(peers);
    return state_->post(std::move(request));
}

View Engine::view() const {
    View view;
    view.self = state_->config.name;
    if (!state_->on_owner_thread()) {
        return view;
    }
    const control::View known = state_->control->view();
    view.id = known.id;
    for (const dataplane::PeerIndex index : known.peers) {
        const PeerState& peer = *state_->peers[index];
        view.members.push_back({.name = state_->name_of(index),
                                .address = state_->roster.ip(index).to_string(),
                                .incarnation = peer.incarnation,
                                .up = peer.up});
    }
    return view;
}

Result<std::vector<MemberStatus>> Engine::members() const {
    if (detail::is_inherited()) {
        return detail::not_owner_error("engine");
    }
    Result<engine::Report> report = state_->admin->view();
    return report ? Result<std::vector<MemberStatus>>(std::move(report->members)) : report.error();
}

std::string Engine::describe() const { return state_->description; }

engine::Admin& engine::admin_of(Engine& engine) { return *engine.state_->admin; }

}  // namespace bowline
