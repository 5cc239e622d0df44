#include "tools/session/peer_watch.hpp"

#include <fmt/format.h>

namespace bowline::tools {

namespace {

const char* reason(Event::Down down) {
    switch (down) {
        case Event::Down::stopped:
            return "it shut down cleanly";
        case Event::Down::silent:
            return "it has gone silent";
        case Event::Down::restarted:
            return "it has restarted";
        case Event::Down::gave_up:
            return "messages to it were not acknowledged within give_up";
        case Event::Down::excluded:
            return "it is not in the view";
        case Event::Down::none:
            break;
    }
    return "no reason given";
}

}  // namespace

namespace {

std::string describe_refusal(const Event& event) {
    const std::string log = fmt::format("'{}' of '{}'", event.topic(), event.peer.name());
    if (event.last != 0) {
        return fmt::format(
            "{} is not read, because this node reads {} topics, which is the limit: use narrower patterns", log,
            event.first);
    }
    return log + " has no room for another subscriber" +
           (event.first != 0 ? fmt::format(" (its subscribers_max is {})", event.first) : "");
}

}  // namespace

std::string describe(const Event& event) {
    const std::string_view name = event.peer.name();
    const std::string_view topic = event.topic();
    switch (event.kind) {
        case Event::Kind::peer_up:
            return fmt::format("peer '{}' is up", name);
        case Event::Kind::peer_down:
            return fmt::format("peer '{}' is down: {}", name, reason(event.down));
        case Event::Kind::undelivered:
            return fmt::format(
                "messages {}..{} to '{}' were not delivered ({})", event.first, event.last, name,
                event.certainty == Certainty::undelivered ? "certainly not" : "sent, but never confirmed");
        case Event::Kind::gap:
            return fmt::format("messages {}..{} from '{}' were abandoned by the sender", event.first, event.last, name);
        case Event::Kind::view_changed:
            return fmt::format("view {} is installed", event.first);
        case Event::Kind::topic_started:
            return fmt::format("reading '{}' of '{}' from message {}", topic, name, event.first);
        case Event::Kind::topic_gap:
            return fmt::format("messages {}..{} of '{}' from '{}' are skipped", event.first, event.last, topic, name);
        case Event::Kind::topic_refused:
            return describe_refusal(event);
        case Event::Kind::subscriber_joined:
            return fmt::format("'{}' reads '{}' from message {}", name, topic, event.first);
        case Event::Kind::subscriber_left:
            return fmt::format("'{}' has left '{}' after message {}", name, topic, event.last);
        case Event::Kind::hold_expired:
            return fmt::format("'{}' has blocked '{}' for too long after message {}, and holds it no more", name, topic,
                               event.last);
        case Event::Kind::topic_rewound:
            return fmt::format("messages {}..{} of '{}' were lost when '{}' crashed: their numbers come again",
                               event.first, event.last, topic, name);
        case Event::Kind::topic_deferred:
            return fmt::format("messages {}..{} of '{}' come when '{}' is back", event.first, event.last, topic, name);
        case Event::Kind::journal_full:
            return fmt::format("the journal has no room for message {} of '{}'", event.first, topic);
        case Event::Kind::journal_gap:
            return fmt::format("messages {}..{} of '{}' are left out of the journal", event.first, event.last, topic);
        case Event::Kind::journal_failed:
            return fmt::format("the journal has failed: no message of '{}' from {} on is synced", topic, event.first);
        case Event::Kind::subscription_denied:
            return fmt::format("permission denied: this node may not subscribe to '{}'", topic);
        case Event::Kind::publisher_denied:
            return fmt::format("permission denied: '{}' may not publish '{}'", name, topic);
        case Event::Kind::subscriber_denied:
            return fmt::format("permission denied: '{}' may not subscribe to '{}'", name, topic);
        case Event::Kind::publication_denied:
            return fmt::format("permission denied: the rules of '{}' do not let this node publish '{}'", name, topic);
        case Event::Kind::topic_ended:
            return fmt::format("'{}' of '{}' has ended with message {}", topic, name, event.last);
        case Event::Kind::topic_closed:
            return fmt::format("'{}' is closed after message {}", topic, event.last);
        case Event::Kind::topic_keys_added:
            return fmt::format("more keys of '{}' from '{}' are read from message {}", topic, name, event.first);
        case Event::Kind::leadership_gained:
            return fmt::format("this node leads '{}' from message {}", topic, event.first);
        case Event::Kind::leadership_lost:
            return fmt::format("this node has stopped leading '{}'", topic);
        case Event::Kind::submitter_ready:
            return fmt::format("submitting to '{}' from number {}", topic, event.first);
        case Event::Kind::submissions_uncertain:
            return fmt::format("submissions {}..{} may be missing from '{}'", event.first, event.last, topic);
        case Event::Kind::submissions_dropped:
            return fmt::format("submissions {}..{} to '{}' have expired or were withdrawn", event.first, event.last,
                               topic);
        case Event::Kind::results_missing:
            return fmt::format("'{}' may lack the results of causes {}..{}", topic, event.first, event.last);
        case Event::Kind::results_differ:
            return fmt::format("two instances have sent different results of cause {} to '{}'", event.first, topic);
        case Event::Kind::topic_incomplete:
            return event.last != 0
                       ? fmt::format("gap: messages {}..{} of '{}' from '{}'", event.first, event.last, topic, name)
                   : event.first != 0
                       ? fmt::format("'{}' does not know how '{}' has ended: messages from {} on may be missing", name,
                                     topic, event.first)
                       : fmt::format("whole topics of '{}' that match '{}' may be missing", name, topic);
        case Event::Kind::snapshot_stored:
            return fmt::format("the snapshot of '{}' before message {} is stored", topic, event.first);
        case Event::Kind::snapshot_discarded:
            return fmt::format("the snapshot of '{}' before message {} is discarded", topic, event.first);
        case Event::Kind::ingest_failed:
            return fmt::format("the capture that was played on '{}' is incomplete", topic);
        case Event::Kind::leader_down:
            return fmt::format("'{}' has no leader", topic);
        case Event::Kind::leader_up:
            return fmt::format("'{}' leads '{}'", name, topic);
        case Event::Kind::initial_values_complete:
            return fmt::format("the initial values of '{}' from '{}' have come", topic, name);
        case Event::Kind::ingest_gap:
            return fmt::format("the exchange's numbers {}..{} are missing from '{}'", event.first, event.last, topic);
        case Event::Kind::feed_started:
            return fmt::format("'{}' begins with the exchange's number {}", topic, event.first);
        case Event::Kind::feed_overlap:
            return fmt::format("the next message of '{}' repeats the exchange's numbers {}..{}", topic, event.first,
                               event.last);
        case Event::Kind::feed_incomplete:
            return event.first != 0
                       ? fmt::format("the exchange's numbers from {} on may be missing from '{}'", event.first, topic)
                       : fmt::format("'{}' has dropped {} datagrams that may be missing from '{}'", name, event.last,
                                     topic);
        case Event::Kind::feed_silent:
            return fmt::format("the feed of '{}' is silent", topic);
        case Event::Kind::ingest_restarted:
            return fmt::format("the exchange's numbers in '{}' begin anew with {}, after {}", topic, event.first,
                               event.last);
    }
    return fmt::format("event {} of '{}'", static_cast<int>(event.kind), name);
}

void PeerWatch::on_event(const Event& event) {
    if (!(event.peer == peer_) || event.kind == Event::Kind::view_changed) {
        return;
    }
    if (event.kind == Event::Kind::peer_up) {
        silent_since_.reset();
        return;
    }
    // A peer that leaves the view may rejoin and resume.
    if (event.kind == Event::Kind::peer_down &&
        (event.down == Event::Down::silent || event.down == Event::Down::excluded)) {
        silent_since_ = Clock::now();
        return;
    }
    // The first event is the cause. Append later ones for their message numbers; another "down" adds nothing.
    if (!failure_) {
        failure_ = describe(event);
    } else if (event.kind != Event::Kind::peer_down) {
        *failure_ += "; " + describe(event);
    }
}

std::chrono::nanoseconds PeerWatch::silent_for() const {
    return silent_since_ ? Clock::now() - *silent_since_ : std::chrono::nanoseconds::zero();
}

void PeerWatch::reset() {
    failure_.reset();
    silent_since_.reset();
}

}  // namespace bowline::tools
