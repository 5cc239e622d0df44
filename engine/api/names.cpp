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

namespace {

struct KindNames {
    const char* title;
    const char* identifier;
};

KindNames names_of_kind(Event::Kind kind) {
    switch (kind) {
        case Event::Kind::peer_up:
            return {"PeerUp", "peer_up"};
        case Event::Kind::peer_down:
            return {"PeerDown", "peer_down"};
        case Event::Kind::undelivered:
            return {"Undelivered", "undelivered"};
        case Event::Kind::gap:
            return {"Gap", "gap"};
        case Event::Kind::view_changed:
            return {"ViewChanged", "view_changed"};
        case Event::Kind::topic_started:
            return {"TopicStarted", "topic_started"};
        case Event::Kind::topic_gap:
            return {"TopicGap", "topic_gap"};
        case Event::Kind::topic_refused:
            return {"TopicRefused", "topic_refused"};
        case Event::Kind::subscriber_joined:
            return {"SubscriberJoined", "subscriber_joined"};
        case Event::Kind::subscriber_left:
            return {"SubscriberLeft", "subscriber_left"};
        case Event::Kind::hold_expired:
            return {"HoldExpired", "hold_expired"};
        case Event::Kind::topic_rewound:
            return {"TopicRewound", "topic_rewound"};
        case Event::Kind::topic_deferred:
            return {"TopicDeferred", "topic_deferred"};
        case Event::Kind::journal_full:
            return {"JournalFull", "journal_full"};
        case Event::Kind::journal_gap:
            return {"JournalGap", "journal_gap"};
        case Event::Kind::journal_failed:
            return {"JournalFailed", "journal_failed"};
        case Event::Kind::subscription_denied:
            return {"SubscriptionDenied", "subscription_denied"};
        case Event::Kind::publisher_denied:
            return {"PublisherDenied", "publisher_denied"};
        case Event::Kind::subscriber_denied:
            return {"SubscriberDenied", "subscriber_denied"};
        case Event::Kind::publication_denied:
            return {"PublicationDenied", "publication_denied"};
        case Event::Kind::topic_ended:
            return {"TopicEnded", "topic_ended"};
        case Event::Kind::topic_closed:
            return {"TopicClosed", "topic_closed"};
        case Event::Kind::topic_keys_added:
            return {"TopicKeysAdded", "topic_keys_added"};
        case Event::Kind::leadership_gained:
            return {"LeadershipGained", "leadership_gained"};
        case Event::Kind::leadership_lost:
            return {"LeadershipLost", "leadership_lost"};
        case Event::Kind::submitter_ready:
            return {"SubmitterReady", "submitter_ready"};
        case Event::Kind::submissions_uncertain:
            return {"SubmissionsUncertain", "submissions_uncertain"};
        case Event::Kind::leader_down:
            return {"LeaderDown", "leader_down"};
        case Event::Kind::leader_up:
            return {"LeaderUp", "leader_up"};
        case Event::Kind::initial_values_complete:
            return {"InitialValuesComplete", "initial_values_complete"};
        case Event::Kind::ingest_gap:
            return {"IngestGap", "ingest_gap"};
        case Event::Kind::ingest_restarted:
            return {"IngestRestarted", "ingest_restarted"};
        case Event::Kind::submissions_dropped:
            return {"SubmissionsDropped", "submissions_dropped"};
        case Event::Kind::results_missing:
            return {"ResultsMissing", "results_missing"};
        case Event::Kind::results_differ:
            return {"ResultsDiffer", "results_differ"};
        case Event::Kind::ingest_failed:
            return {"IngestFailed", "ingest_failed"};
    }
    return {"unknown", "unknown"};
}

}  // namespace

const char* to_string(Event::Kind kind) { return names_of_kind(kind).title; }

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

const char* Event::name_of(Kind value) { return names_of_kind(value).identifier; }

const char* Event::name_of(Down value) { return value == Down::gave_up ? "gave_up" : to_string(value); }

}  // namespace bowline
