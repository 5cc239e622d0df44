#include "engine/api/answers.hpp"

#include <algorithm>
#include <iterator>
#include <new>
#include <utility>

#include <fmt/format.h>
#include <spdlog/logger.h>

#include "engine/api/peer_slots.hpp"
#include "engine/state.hpp"
#include "protocol/printable.hpp"

namespace bowline::detail {

namespace {

/// They have no numbers to be reported by. The client learns of it as its request ends.
void log_dropped(const PeerState& peer, std::size_t count, spdlog::level::level_enum level, const char* why) {
    peer.engine->logger->log(level, fmt::format("{} answers for '{}' were dropped before there was room for them: {}",
                                                count, protocol::printable(peer.engine->name_of(peer.index)), why));
}

}  // namespace

SendResult send_or_keep(Peer peer, std::span<const Piece> pieces) {
    PeerState* const state = Access::pointer(peer);
    if (state == nullptr || !enter_slot(*state) || state->engine->stop.has_begun()) {
        return peer.send_pieces(pieces);  // which says why not
    }
    return state->engine->answers.send(*state, pieces);
}

SendResult Answers::send(PeerState& peer, std::span<const Piece> pieces) {
    if (!are_kept() || !has_queue(peer)) {
        if (const SendResult sent = Access::handle(peer).send_pieces(pieces);
            sent.status != SendStatus::back_pressured) {
            return sent;
        }
    }
    const SendStatus status = keep(peer, pieces);
    peer.poller->batch.reasons.set(polling::Reason::answers);
    return {.status = status};
}

/// That of the peer's previous process does not count.
bool Answers::has_queue(PeerState& peer) {
    const std::lock_guard lock(mutex_);
    const auto queue = queues_.find(&peer);
    if (queue != queues_.end() && queue->second.incarnation != peer.incarnation && !feed_queue(peer, queue->second)) {
        queues_.erase(queue);
        return false;
    }
    return queue != queues_.end();
}

SendStatus Answers::keep(PeerState& peer, std::span<const Piece> pieces) try {
    Answer answer{.bytes = {}, .made = peer.engine->clock.now()};
    for (const Piece& piece : pieces) {
        if (piece.bytes.size() > peer.engine->config.message_max - answer.bytes.size()) {
            return SendStatus::too_large;
        }
        answer.bytes.insert(answer.bytes.end(), piece.bytes.begin(), piece.bytes.end());
    }
    const std::size_t cost = answer.cost();
    const std::lock_guard lock(mutex_);
    if (const auto queue = queues_.find(&peer); queue == queues_.end()) {
        AnswerQueue first{.incarnation = peer.incarnation, .bytes = cost, .answers = {}};
        first.answers.push_back(std::move(answer));
        queues_.emplace(&peer, std::move(first));
        are_kept_.store(true, std::memory_order_relaxed);
    } else if (queue->second.bytes + cost <= kBytesMost) {
        queue->second.answers.push_back(std::move(answer));
        queue->second.bytes += cost;
    } else {
        return SendStatus::back_pressured;
    }
    return SendStatus::accepted;
} catch (const std::bad_alloc&) {
    return SendStatus::back_pressured;
}

[[gnu::noinline]] bool Answers::feed_queues(const engine::Poller& poller) {
    const std::lock_guard lock(mutex_);
    bool any_left = false;
    for (auto queue = queues_.begin(); queue != queues_.end();) {
        const bool is_ours = queue->first->on_its_thread() && queue->first->poller == &poller;
        const bool is_left = !is_ours || feed_queue(*queue->first, queue->second);
        any_left = any_left || (is_ours && is_left);
        queue = is_left ? std::next(queue) : queues_.erase(queue);
    }
    are_kept_.store(!queues_.empty(), std::memory_order_relaxed);
    return any_left;
}

bool Answers::feed_queue(PeerState& peer, AnswerQueue& queue) {
    if (const std::uint64_t before = std::exchange(queue.incarnation, peer.incarnation);
        before != 0 && before != queue.incarnation) {
        log_dropped(peer, queue.answers.size(), spdlog::level::info, "it has restarted");
        return false;
    }
    const Config& config = peer.engine->config;
    const protocol::Time now = peer.engine->clock.now();
    SendStatus status = SendStatus::accepted;
    std::size_t expired = 0;
    for (; !queue.answers.empty(); queue.answers.pop_front()) {
        const Answer& answer = queue.answers.front();
        if (config.expire_after_ns > 0 && (now - answer.made).ns() >= config.expire_after_ns) {
            ++expired;
        } else {
            stamp(peer, answer.made);
            status = offer_in_order(peer, answer.bytes).status;
        }
        if (status != SendStatus::accepted) {
            break;
        }
        queue.bytes -= answer.cost();
    }
    if (expired != 0) {
        log_dropped(peer, expired, spdlog::level::info, "they are older than expire_after");
    }
    // A client that is too busy to read may also be too busy to answer heartbeats, and still waits for its replies.
    queue.down_since = status == SendStatus::excluded ? std::min(queue.down_since, now) : protocol::Time::never();
    if (status == SendStatus::excluded && (now - queue.down_since).ns() >= config.retain_time_ns) {
        log_dropped(peer, queue.answers.size(), spdlog::level::warn, "it has been down for retain_time");
        return false;
    }
    return !queue.answers.empty();
}

bool Answers::drained() {
    const std::lock_guard lock(mutex_);
    return std::ranges::all_of(queues_, [](const auto& queue) { return !queue.second.down_since.is_never(); });
}

void Answers::end() {
    const std::lock_guard lock(mutex_);
    for (const auto& [peer, queue] : queues_) {
        log_dropped(*peer, queue.answers.size(), spdlog::level::warn, "the engine has stopped");
    }
    queues_.clear();
    are_kept_.store(false, std::memory_order_relaxed);
}

}  // namespace bowline::detail
