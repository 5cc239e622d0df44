// The names of the public enumerations.

#include "bowline/engine.hpp"
#include "protocol/event_kinds.hpp"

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
        case SendStatus::no_cause:
            return "no cause";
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

// The engine converts between the two enumerations by their numbers.
#define BOWLINE_SAME_NUMBER(name, ...)                                                                \
    static_assert(static_cast<int>(Event::Kind::name) == static_cast<int>(protocol::EventKind::name), \
                  "include/bowline/message.hpp and protocol/event_kinds.hpp disagree on the number of " #name);
BOWLINE_EVENT_KINDS(BOWLINE_SAME_NUMBER, BOWLINE_SAME_NUMBER)
#undef BOWLINE_SAME_NUMBER

const char* to_string(Event::Kind kind) { return protocol::event_names(static_cast<std::size_t>(kind)).title; }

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

const char* Event::name_of(Kind value) { return protocol::event_names(static_cast<std::size_t>(value)).identifier; }

const char* Event::name_of(Down value) { return value == Down::gave_up ? "gave_up" : to_string(value); }

}  // namespace bowline
