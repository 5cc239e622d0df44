#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <functional>
#include <memory_resource>
#include <optional>
#include <vector>

#include "engine/c/handles.hpp"
#include "engine/state.hpp"
#include "protocol/check.hpp"

using bowline::PeerStatus;
using bowline::Result;
using bowline::SendResult;
using bowline::SendStatus;
using bowline::c_abi::check_owner;
using bowline::c_abi::check_running;
using bowline::c_abi::fail;
using bowline::c_abi::fail_null;
using bowline::c_abi::guarded;
using bowline::c_abi::set_number;
using bowline::c_abi::status_of;

namespace {

template <typename Request>
bowline_status ask(bowline_peer* peer, Request request) {
    BOWLINE_RETURN_IF_NULL(peer);
    return guarded([&] {
        BOWLINE_RETURN_UNLESS_OK(check_running(*peer));
        return status_of(std::invoke(request, peer->peer));
    });
}

template <bool kRetiresKey = false>
bowline_status queue_message(bowline_sender* sender, std::optional<uint64_t> key, const void* data, size_t length,
                             int64_t timeout_ns, uint64_t* number) {
    if (sender == nullptr || (data == nullptr && length > 0)) {
        set_number(number, 0);
        return fail_null(sender == nullptr ? "sender" : "data");
    }
    const std::chrono::nanoseconds timeout(timeout_ns);
    const SendResult sent = kRetiresKey && key ? sender->sender.retire_key(*key, {data, length}, timeout)
                            : key              ? sender->sender.send_keyed_within(*key, {data, length}, timeout)
                                               : sender->sender.send_within({data, length}, timeout);
    set_number(number, sent.number);
    return status_of(sender->sender, sent.status, length);
}

/// Apart from bowline_peer_send(), so that it saves fewer registers.
[[gnu::noinline]] bowline_status end_unusual_send(bowline_peer& peer, SendResult sent, size_t length,
                                                  uint64_t* number) {
    if (sent.status != SendStatus::wrong_thread) {  // otherwise the claim belongs to another thread
        peer.claim.reset();
    }
    set_number(number, sent.number);
    return status_of(peer.peer, sent.status, length);
}

}  // namespace

extern "C" {

const char* bowline_peer_name(const bowline_peer* peer) {
    return peer == nullptr ? nullptr : peer->peer.name().data();  // a whole std::string: NUL-terminated
}

[[gnu::hot]] bowline_status bowline_peer_send(bowline_peer* peer, const void* data, size_t length, uint64_t* number) {
    if (peer == nullptr || (data == nullptr && length > 0)) {
        set_number(number, 0);
        return fail_null(peer == nullptr ? "peer" : "data");
    }
    return guarded([&] {
        const SendResult sent = peer->peer.send({static_cast<const std::byte*>(data), length});
        if (sent.status != SendStatus::accepted || peer->claim) [[unlikely]] {
            return end_unusual_send(*peer, sent, length, number);
        }
        set_number(number, sent.number);
        return BOWLINE_OK;
    });
}

bowline_status bowline_peer_send_now(bowline_peer* peer, const void* data, size_t length, uint64_t* number) {
    const bowline_status status = bowline_peer_send(peer, data, length, number);
    if (status == BOWLINE_OK) {
        peer->peer.transmit();
    }
    return status;
}

bowline_status bowline_peer_transmit(bowline_peer* peer) {
    return ask(peer, [&](bowline::Peer& to) {
        peer->claim.reset();
        to.transmit();
        return Result<void>();
    });
}

bowline_status bowline_peer_warm(bowline_peer* peer, const void* data, size_t length) {
    if (data == nullptr && length > 0) {
        return fail_null("data");
    }
    return ask(peer, [&](bowline::Peer& to) {
        to.warm(std::span(static_cast<const std::byte*>(data), length));
        return Result<void>();
    });
}

bowline_status bowline_peer_send_pieces(bowline_peer* peer, const bowline_piece* pieces, size_t count,
                                        uint64_t* number) {
    set_number(number, 0);
    if (peer == nullptr || (pieces == nullptr && count > 0)) {
        return fail_null(peer == nullptr ? "peer" : "pieces");
    }
    const std::span<const bowline_piece> given(pieces, count);
    if (std::ranges::any_of(given,
                            [](const bowline_piece& piece) { return piece.data == nullptr && piece.length > 0; })) {
        return fail_null("a piece's data");
    }
    const auto size = [given] {
        size_t sum = 0;
        for (const bowline_piece& piece : given) {
            sum += std::min(piece.length, SIZE_MAX - sum);
        }
        return sum;
    };
    return bowline::c_abi::send_through(*peer, number, size, [&] {
        alignas(bowline::Piece) std::array<std::byte, 16 * sizeof(bowline::Piece)> stack;  // more go on the heap
        std::pmr::monotonic_buffer_resource memory(stack.data(), stack.size());
        std::pmr::vector<bowline::Piece> views(&memory);
        views.reserve(count);
        for (const bowline_piece& piece : given) {
            views.emplace_back(piece.data, piece.length);
        }
        return peer->peer.send_pieces(views);
    });
}

bowline_status bowline_peer_open_sender(bowline_peer* peer, size_t queue_bytes, bowline_sender** sender) {
    BOWLINE_RETURN_IF_NULL(sender);
    *sender = nullptr;
    return ask(peer, [&](bowline::Peer& to) -> Result<void> {
        bowline::Engine& engine = peer->engine->engine;
        Result<bowline::Sender> opened =
            queue_bytes == 0 ? engine.open_sender(to) : engine.open_sender(to, queue_bytes);
        BOWLINE_TRY(opened);
        *sender = new bowline_sender{*std::move(opened)};
        return {};
    });
}

bowline_status bowline_sender_send(bowline_sender* sender, const void* data, size_t length, uint64_t* number) {
    return bowline_sender_send_within(sender, data, length, 0, number);
}

[[gnu::flatten]] bowline_status bowline_sender_send_within(bowline_sender* sender, const void* data, size_t length,
                                                           int64_t timeout_ns, uint64_t* number) {
    return queue_message(sender, std::nullopt, data, length, timeout_ns, number);
}

bowline_status bowline_sender_send_keyed(bowline_sender* sender, uint64_t key, const void* data, size_t length,
                                         uint64_t* number) {
    return queue_message(sender, key, data, length, 0, number);
}

bowline_status bowline_sender_send_keyed_within(bowline_sender* sender, uint64_t key, const void* data, size_t length,
                                                int64_t timeout_ns, uint64_t* number) {
    return queue_message(sender, key, data, length, timeout_ns, number);
}

bowline_status bowline_sender_retire_key(bowline_sender* sender, uint64_t key, const void* data, size_t length,
                                         int64_t timeout_ns, uint64_t* number) {
    return queue_message<true>(sender, key, data, length, timeout_ns, number);
}

bowline_status bowline_sender_take_report(bowline_sender* sender, uint64_t* first, uint64_t* last,
                                          bowline_certainty* certainty) {
    if (sender == nullptr || first == nullptr || last == nullptr || certainty == nullptr) {
        return fail_null(sender == nullptr ? "sender" : "first, last or certainty");
    }
    return guarded([&] {
        const bowline::Sender::Report report = sender->sender.take_report().value_or(bowline::Sender::Report());
        *first = report.first;
        *last = report.last;
        *certainty = static_cast<bowline_certainty>(report.certainty);
        return BOWLINE_OK;
    });
}

uint64_t bowline_sender_acknowledged(const bowline_sender* sender) {
    return sender != nullptr ? sender->sender.acknowledged() : 0;
}

uint64_t bowline_sender_handled(const bowline_sender* sender) {
    return sender != nullptr ? sender->sender.handled() : 0;
}

void bowline_sender_close(bowline_sender* sender) { delete sender; }

bowline_status bowline_peer_try_claim(bowline_peer* peer, size_t length, void** data) {
    BOWLINE_RETURN_IF_NULL(data);
    *data = nullptr;
    BOWLINE_RETURN_IF_NULL(peer);
    return guarded([&] {
        BOWLINE_RETURN_UNLESS_OK(check_owner(*peer));
        peer->claim.reset();
        SendStatus why = SendStatus::closed;
        std::optional<bowline::Claim> claim = peer->peer.try_claim(length, &why);
        if (!claim) {
            return status_of(peer->peer, why, length);
        }
        peer->claim.emplace(*std::move(claim));
        peer->claim_turn = peer->poller->turn;
        *data = peer->claim->bytes().data();
        return BOWLINE_OK;
    });
}

bowline_status bowline_peer_commit(bowline_peer* peer, uint64_t* number) {
    set_number(number, 0);
    BOWLINE_RETURN_IF_NULL(peer);
    return guarded([&] {
        BOWLINE_RETURN_UNLESS_OK(check_running(*peer));
        if (!peer->claim || peer->claim_turn != peer->poller->turn) {
            peer->claim.reset();
            return fail(
                BOWLINE_WRONG_STATE,
                "there is no claim: none was granted, or it has ended with a send or a transmit to this peer or "
                "with a poll; claim again");
        }
        const SendResult sent = peer->claim->commit();
        peer->claim.reset();
        set_number(number, sent.number);
        return status_of(peer->peer, sent.status);
    });
}

bowline_status bowline_peer_abandon(bowline_peer* peer) {
    BOWLINE_RETURN_IF_NULL(peer);
    BOWLINE_RETURN_UNLESS_OK(check_owner(*peer));
    peer->claim.reset();
    return BOWLINE_OK;
}

size_t bowline_peer_claim_max(const bowline_peer* peer) { return peer == nullptr ? 0 : peer->peer.claim_max(); }

bowline_status bowline_peer_close(bowline_peer* peer) { return ask(peer, &bowline::Peer::close); }
bowline_status bowline_peer_rotate(bowline_peer* peer) { return ask(peer, &bowline::Peer::rotate); }
bowline_status bowline_peer_forget(bowline_peer* peer) { return ask(peer, &bowline::Peer::forget); }

bowline_status bowline_peer_deliver_fragments(bowline_peer* peer, int on) {
    return ask(peer, [on](bowline::Peer& asked) { return asked.deliver_fragments(on != 0); });
}

bowline_status bowline_peer_withdraw(bowline_peer* peer, uint64_t number, int* withdrawn) {
    BOWLINE_RETURN_IF_NULL(peer);
    BOWLINE_RETURN_IF_NULL(withdrawn);
    return guarded([&] {
        const bowline_status status = check_running(*peer);
        *withdrawn = status == BOWLINE_OK && peer->peer.withdraw(number) ? 1 : 0;
        return status;
    });
}

bowline_status bowline_peer_get_status(const bowline_peer* peer, bowline_peer_status* status) {
    BOWLINE_RETURN_IF_NULL(peer);
    BOWLINE_RETURN_IF_NULL(status);
    return guarded([&] {
        BOWLINE_RETURN_UNLESS_OK(check_running(*peer));
        // Released programs pass one word more than they know, and count on it being left alone. So the fields that
        // came later are filled together or not at all.
        if (status->size < sizeof *status) {
            status->size = std::min(status->size, offsetof(bowline_peer_status, handled));
        }
        const PeerStatus known = peer->peer.status();
        return bowline::c_abi::fill(*status, bowline_peer_status{.size = 0,
                                                                 .up = known.up ? 1U : 0U,
                                                                 .sent = known.sent,
                                                                 .acknowledged = known.acknowledged,
                                                                 .delivered = known.delivered,
                                                                 .queued_packets = known.queued_packets,
                                                                 .in_flight_packets = known.in_flight_packets,
                                                                 .packets_sent = known.packets_sent,
                                                                 .retransmits = known.retransmits,
                                                                 .acks_received = known.acks_received,
                                                                 .srtt_ns = known.srtt_ns,
                                                                 .handled = known.handled,
                                                                 .reserved = 0});
    });
}

}  // extern "C"
