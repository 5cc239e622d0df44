// The names of the public enumerations.

#include "bowline/engine.hpp"

namespace bowline {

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
        case SendStatus::too_many_keys:
            return "too many keys";
        case SendStatus::journal_failed:
            return "journal failed";
    }
    return "unknown";
}

const char* to_string(WaitStatus status) {
    switch (status) {
        case WaitStatus::ready:
            return "ready";
        case WaitStatus::timed_out:
            return "timed out";
        case WaitStatus::interrupted:
            return "interrupted";
        case WaitStatus::closed:
            return "closed";
        case WaitStatus::failed:
            return "failed";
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
        case Event::Kind::topic_started:
            return "TopicStarted";
        case Event::Kind::topic_gap:
            return "TopicGap";
        case Event::Kind::topic_refused:
            return "TopicRefused";
        case Event::Kind::subscriber_joined:
            return "SubscriberJoined";
        case Event::Kind::subscriber_left:
            return "SubscriberLeft";
        case Event::Kind::hold_expired:
            return "HoldExpired";
        case Event::Kind::topic_rewound:
            return "TopicRewound";
        case Event::Kind::topic_deferred:
            return "TopicDeferred";
        case Event::Kind::journal_full:
            return "JournalFull";
        case Event::Kind::journal_gap:
            return "JournalGap";
        case Event::Kind::journal_failed:
            return "JournalFailed";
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

const char* Event::name_of(Kind value) {
    switch (value) {
        case Kind::peer_up:
            return "peer_up";
        case Kind::peer_down:
            return "peer_down";
        case Kind::undelivered:
            return "undelivered";
        case Kind::gap:
            return "gap";
        case Kind::view_changed:
            return "view_changed";
        case Kind::topic_started:
            return "topic_started";
        case Kind::topic_gap:
            return "topic_gap";
        case Kind::topic_refused:
            return "topic_refused";
        case Kind::subscriber_joined:
            return "subscriber_joined";
        case Kind::subscriber_left:
            return "subscriber_left";
        case Kind::hold_expired:
            return "hold_expired";
        case Kind::topic_rewound:
            return "topic_rewound";
        case Kind::topic_deferred:
            return "topic_deferred";
        case Kind::journal_full:
            return "journal_full";
        case Kind::journal_gap:
            return "journal_gap";
        case Kind::journal_failed:
            return "journal_failed";
    }
    return "unknown";
}

const char* Event::name_of(Down value) { return value == Down::gave_up ? "gave_up" : to_string(value); }

}  // namespace bowline
