#pragma once

#include <cstdint>

#include "protocol/mutant.hpp"
#include "protocol/time.hpp"

namespace bowline::protocol {

/// When a receiver tells a sender how far its application has got (R12, §5.3 of docs/PROTOCOL.md).
///
/// Every ack says whether the application lags. While it keeps up, nothing more is needed. Once an ack has said that it
/// lags, the receiver owes the sender word of its progress, which takes a packet of its own unless a later ack says
/// that it has caught up.
///
/// Owner: the worker. Pure.
class HandledReport {
public:
    /// Long enough that a busy stream's own acks nearly always make the packet unnecessary.
    static constexpr Duration kDelay = Duration::ms(1);

    /// Whether the next ack must look at the application's progress, even if the worker has nothing for it to read.
    [[nodiscard]] bool is_watched() const { return is_watched_; }
    /// The application reads at times of its own.
    void watch() { is_watched_ = true; }
    [[nodiscard]] bool is_owed() const { return is_owed_; }
    [[nodiscard]] Time deadline() const { return deadline_; }

    /// An ack has left. `reads_apart`: as for watch().
    void on_ack_sent(bool lags, bool reads_apart) {
        is_owed_ = lags;
        is_watched_ = lags || reads_apart;
        if (!lags) {
            deadline_ = Time::never();
        }
    }
    /// The number of the last handled message has left, or cannot.
    void on_number_sent() { deadline_ = Time::never(); }
    /// The application has handled more. Returns whether that sets the deadline.
    bool on_progress(Time now) {
        if (!is_owed_ || !deadline_.is_never() || mutated("r12_progress_untold")) {
            return false;
        }
        deadline_ = now + kDelay;
        return true;
    }

    /// The peer has restarted, and the application may still be reading the messages of its predecessor.
    void on_new_stream() { ++stream_; }
    /// Counts the peer's streams, modulo 256.
    [[nodiscard]] std::uint8_t stream() const { return stream_; }

private:
    Time deadline_ = Time::never();
    bool is_watched_ = false;
    bool is_owed_ = false;
    std::uint8_t stream_ = 0;
};

}  // namespace bowline::protocol
