#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>

#include "dataplane/control_messages.hpp"

namespace bowline::dataplane {

/// The few inboxes that a dedicated worker polls in every turn. Their applications send without ringing a bell, which
/// would be a locked instruction for each message.
///
/// A peer is watched from its first bell, for as long as no other needs its place. A quiet one is then asked for the
/// bell again. On x86 a send can miss that request (see processor::load_request()), so the inbox is polled for one more
/// review, as a LinkPoller does with a link.
///
/// `Inboxes` has `on_doorbell(peer)`, `ask_for_bell(peer, asks)`, and `committed(peer)`, which each send changes. So
/// messages that only wait for room are no news. Thread: the worker's.
class WatchedInboxes {
public:
    static constexpr std::size_t kMost = 4;
    static constexpr std::uint32_t kTurnsPerReview = 1024;

    /// The peer has rung, or has had news.
    template <typename Inboxes>
    void on_active(Inboxes& inboxes, PeerIndex peer) {
        for (Watch& watch : watches()) {
            if (watch.peer == peer) {
                return note_activity(inboxes, watch);
            }
        }
        if (count_ != kMost) {
            watches_[count_++] = {peer, State::active};
            inboxes.ask_for_bell(peer, false);
        } else if (turns_to_review_ == 0) {
            turns_to_review_ = kTurnsPerReview;
        }
    }

    /// `polled`: a peer that the caller polls itself.
    template <typename Inboxes>
    void turn(Inboxes& inboxes, PeerIndex polled) {
        for (Watch& watch : watches()) {
            if (watch.peer != polled) {
                poll(inboxes, watch);
            }
        }
        if (turns_to_review_ != 0 && --turns_to_review_ == 0) [[unlikely]] {
            review(inboxes);
        }
    }

private:
    enum class State : std::uint8_t {
        active,  ///< since the last review
        quiet,
        asked,  ///< for the bell
    };
    struct Watch {
        PeerIndex peer = kNoPeer;
        State state = State::active;
        std::uint64_t committed = 0;  ///< at the last poll
    };

    [[nodiscard]] std::span<Watch> watches() { return {watches_.data(), count_}; }

    template <typename Inboxes>
    static void note_activity(Inboxes& inboxes, Watch& watch) {
        if (watch.state == State::asked) [[unlikely]] {
            inboxes.ask_for_bell(watch.peer, false);
        }
        watch.state = State::active;
    }
    template <typename Inboxes>
    static void poll(Inboxes& inboxes, Watch& watch) {
        if (const std::uint64_t committed = inboxes.committed(watch.peer); committed != watch.committed) {
            watch.committed = committed;
            note_activity(inboxes, watch);
            inboxes.on_doorbell(watch.peer);
        }
    }
    template <typename Inboxes>
    [[gnu::noinline]] void review(Inboxes& inboxes) {
        for (std::size_t at = count_; at-- != 0;) {
            Watch& watch = watches_[at];
            poll(inboxes, watch);
            if (watch.state == State::active) {
                watch.state = State::quiet;
            } else if (watch.state == State::quiet) {
                watch.state = State::asked;
                inboxes.ask_for_bell(watch.peer, true);
                turns_to_review_ = kTurnsPerReview;
            } else {
                watch = watches_[--count_];
            }
        }
    }

    std::array<Watch, kMost> watches_{};
    std::size_t count_ = 0;
    std::uint32_t turns_to_review_ = 0;  ///< 0: no peer needs a place
};

}  // namespace bowline::dataplane
