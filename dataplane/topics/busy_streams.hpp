#pragma once

#include <cstdint>
#include <utility>

namespace bowline::dataplane::topics {

/// The streams that may have something to send, in the order in which they send their next packets. A Stream has the
/// members `dirty`, which says that it is here or is being served, and `next_busy`.
///
/// A stream with a backlog may keep its turn for several packets, but not while one waits that has not had a turn yet.
/// So a message on an idle stream waits for at most one packet of each other stream. One on a stream that has a backlog
/// may wait for a whole turn of each. Thread: the worker's. Pure.
template <typename Stream>
class BusyStreams {
public:
    /// The next to be served, or nullptr.
    [[nodiscard]] const Stream* first() const { return first_; }

    /// Does nothing if the stream is here already.
    void add(Stream& stream) {
        if (!stream.dirty) {
            append(stream);
            newcomer_ = &stream;
        }
    }
    /// The caller then clears `dirty`, or calls put_back(). nullptr if there is none.
    [[nodiscard]] Stream* take() { return first_ != nullptr ? std::exchange(first_, first_->next_busy) : nullptr; }
    /// For a stream that has been taken, and has more. A turn lasts for up to `turn_packets` calls.
    void put_back(Stream& stream, std::uint32_t turn_packets) {
        if (newcomer_ != nullptr && (newcomer_ == &stream || !newcomer_->dirty)) {
            newcomer_ = nullptr;
        }
        const bool goes_on = std::exchange(in_turn_, nullptr) == &stream;
        packets_in_turn_ = goes_on ? packets_in_turn_ + 1 : 1;
        if (newcomer_ != nullptr) {
            interrupted_ = goes_on ? &stream : interrupted_;
        } else if (interrupted_ == &stream) {
            interrupted_ = nullptr;
        } else if (first_ != nullptr && packets_in_turn_ < turn_packets) {
            in_turn_ = &stream;
            stream.dirty = true;
            stream.next_busy = std::exchange(first_, &stream);
            return;
        }
        append(stream);
    }

private:
    void append(Stream& stream) {
        stream.dirty = true;
        stream.next_busy = nullptr;
        (first_ == nullptr ? first_ : last_->next_busy) = &stream;
        last_ = &stream;
    }

    Stream* first_ = nullptr;
    Stream* last_ = nullptr;
    const Stream* newcomer_ = nullptr;  ///< the latest of add(); once it has had a turn, all earlier ones have
    const Stream* in_turn_ = nullptr;
    /// It comes right behind the newcomer that has ended its turn, and must leave the next long turn to another.
    const Stream* interrupted_ = nullptr;
    std::uint32_t packets_in_turn_ = 0;
};

}  // namespace bowline::dataplane::topics
