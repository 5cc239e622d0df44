#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <span>

#include "dataplane/flight_recorder.hpp"
#include "dataplane/message_buffer.hpp"
#include "dataplane/send_progress.hpp"
#include "dataplane/send_ring.hpp"
#include "processor/processor.hpp"
#include "protocol/packet.hpp"

namespace bowline::dataplane {

/// Dedicated mode: the messages for one peer on their way from an application thread to the worker.
///
/// Every message has a record in the ring, which keeps the order. Its bytes are in one of three places: in the ring; in
/// a blank packet that the worker has lent, which saves a copy; or, if too large for the ring, in a buffer that holds
/// one message at a time.
class Inbox {
public:
    /// `blank_bytes`: the longest message that a blank packet holds. `defers_large`: see MessageBuffer.
    Inbox(std::size_t ring_bytes, std::size_t message_max, std::size_t blank_bytes, bool defers_large)
        : ring_(ring_bytes), large_(static_cast<std::uint32_t>(message_max), defers_large), blank_bytes_(blank_bytes) {}
    /// False if the address space for the ring was refused.
    [[nodiscard]] bool is_usable() const { return ring_.is_usable(); }
    /// For the thread that reserves, trims or prefaults it.
    [[nodiscard]] MessageBuffer& long_message_buffer() { return large_; }

    /// What has become of the messages.
    [[nodiscard]] SharedSendProgress& progress() { return progress_; }

    // — application —

    /// Room in the blank packet; nullptr if none is lent or the message does not fit.
    [[nodiscard]] std::byte* try_claim_blank(std::size_t size) {
        return size <= blank_bytes_ && ring_.try_claim(0) != nullptr ? blank_room_.load(std::memory_order_acquire)
                                                                     : nullptr;
    }
    void commit_blank(std::size_t size) {
        blank_room_.store(nullptr, std::memory_order_relaxed);  // published with the record
        static_cast<void>(ring_.try_claim(0));
        ring_.commit_in_packet(size);
    }
    /// Room in the ring or in the large buffer; nullptr while there is none.
    [[nodiscard]] std::byte* try_claim(std::size_t size) {
        if (size <= ring_.message_max()) [[likely]] {
            return ring_.try_claim(size);
        }
        const bool is_free = !large_busy_.load(std::memory_order_acquire) && ring_.try_claim(0) != nullptr;
        return is_free ? large_.take() : nullptr;
    }
    void commit(std::size_t size) {
        if (size <= ring_.message_max()) [[likely]] {
            return ring_.commit(size);
        }
        large_bytes_ = static_cast<std::uint32_t>(size);
        large_busy_.store(true, std::memory_order_relaxed);
        static_cast<void>(ring_.try_claim(0));
        ring_.commit_large();
    }
    /// Call after a commit: whether the worker has to be told of it.
    [[nodiscard]] bool wants_bell() const { return processor::load_request(wants_bell_) != 0; }

    // — worker —

    [[nodiscard]] SendRing& ring() { return ring_; }
    /// See WatchedInboxes.
    void ask_for_bell(bool asks) { processor::exchange_request(wants_bell_, asks ? 1 : 0); }
    /// The message of a `large` record, until release_large().
    [[nodiscard]] std::span<const std::byte> large_message() { return {large_.take(), large_bytes_}; }
    void release_large() {
        large_.put_back();
        large_busy_.store(false, std::memory_order_release);
    }

    /// nullptr until the first is lent.
    [[nodiscard]] protocol::Packet* blank() const { return blank_; }
    /// The application owns `room`, which is inside `packet`, until it publishes an `in_packet` record.
    void lend_blank(protocol::Packet* packet, std::byte* room) {
        blank_ = packet;
        lent_room_ = room;
        blank_room_.store(room, std::memory_order_release);
    }

    /// Drops the first `most` messages that wait, and returns how many there were.
    std::uint64_t discard(std::uint64_t most = UINT64_MAX) {
        std::uint64_t count = 0;
        for (SendRing::Record record; count < most && ring_.front(record); ring_.pop(record), ++count) {
            if (record.large) {
                release_large();
            } else if (record.in_packet) {
                lend_blank(blank_, lent_room_);
            }
        }
        return count;
    }

    /// Records how long messages wait here; called after taking some. They carry no timestamp, so one at a time is
    /// followed from the turn that first sees it to the turn that takes it.
    void sample_wait(protocol::Time now, std::uint64_t taken_before, FlightRecorder& recorder) {
        const std::uint64_t taken = ring_.taken();
        if (sampled_end_ != 0 && taken >= sampled_end_) {
            recorder.on_taken(now, sampled_at_);
            sampled_end_ = 0;
        } else if (sampled_end_ == 0 && taken != taken_before) {
            recorder.on_taken(now, now);
        }
        if (sampled_end_ == 0 && taken != ring_.seen()) {
            sampled_end_ = ring_.seen();
            sampled_at_ = now;
        }
    }

private:
    SendRing ring_;
    SharedSendProgress progress_;

    // — shared —
    MessageBuffer large_;
    std::size_t blank_bytes_;
    std::atomic<std::byte*> blank_room_{nullptr};  ///< nullptr: the worker has the packet
    std::uint32_t large_bytes_ = 0;
    std::atomic<std::uint32_t> wants_bell_{1};
    std::atomic<bool> large_busy_{false};

    // — owner: worker —
    alignas(kCacheLine) protocol::Packet* blank_ = nullptr;
    std::byte* lent_room_ = nullptr;
    std::uint64_t sampled_end_ = 0;  ///< ring position behind the followed message; 0: none
    protocol::Time sampled_at_;
};

}  // namespace bowline::dataplane
