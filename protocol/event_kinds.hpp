#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

namespace bowline::protocol {

/// Every kind of event that an application can get. `Event::Kind` in include/bowline/message.hpp says what each means.
/// A row has the kind's name and its title. For an event of a topic, it also has its name in `topics::Item::Kind`.
///
/// The position of a row is the kind's number in the ABI, so a new kind goes at the end. The public headers and the
/// bindings spell the kinds out for their readers, and tests/bindings/event_kinds_test.py compares them with this list.
#define BOWLINE_EVENT_KINDS(NODE_EVENT, TOPIC_EVENT)                               \
    NODE_EVENT(peer_up, "PeerUp")                                                  \
    NODE_EVENT(peer_down, "PeerDown")                                              \
    NODE_EVENT(undelivered, "Undelivered")                                         \
    NODE_EVENT(gap, "Gap")                                                         \
    NODE_EVENT(view_changed, "ViewChanged")                                        \
    TOPIC_EVENT(topic_started, "TopicStarted", started)                            \
    TOPIC_EVENT(topic_gap, "TopicGap", gap)                                        \
    TOPIC_EVENT(topic_refused, "TopicRefused", refused)                            \
    TOPIC_EVENT(subscriber_joined, "SubscriberJoined", joined)                     \
    TOPIC_EVENT(subscriber_left, "SubscriberLeft", left)                           \
    TOPIC_EVENT(hold_expired, "HoldExpired", hold_expired)                         \
    TOPIC_EVENT(topic_rewound, "TopicRewound", rewound)                            \
    TOPIC_EVENT(topic_deferred, "TopicDeferred", deferred)                         \
    TOPIC_EVENT(journal_full, "JournalFull", journal_full)                         \
    TOPIC_EVENT(journal_gap, "JournalGap", journal_gap)                            \
    TOPIC_EVENT(journal_failed, "JournalFailed", journal_failed)                   \
    TOPIC_EVENT(subscription_denied, "SubscriptionDenied", subscription_denied)    \
    TOPIC_EVENT(publisher_denied, "PublisherDenied", publisher_denied)             \
    TOPIC_EVENT(subscriber_denied, "SubscriberDenied", subscriber_denied)          \
    TOPIC_EVENT(publication_denied, "PublicationDenied", publication_denied)       \
    TOPIC_EVENT(topic_ended, "TopicEnded", ended)                                  \
    TOPIC_EVENT(topic_closed, "TopicClosed", closed)                               \
    TOPIC_EVENT(topic_keys_added, "TopicKeysAdded", keys_added)                    \
    TOPIC_EVENT(leadership_gained, "LeadershipGained", leading)                    \
    TOPIC_EVENT(leadership_lost, "LeadershipLost", deposed)                        \
    TOPIC_EVENT(submitter_ready, "SubmitterReady", submitter_ready)                \
    TOPIC_EVENT(submissions_uncertain, "SubmissionsUncertain", unsubmitted)        \
    TOPIC_EVENT(leader_down, "LeaderDown", leader_down)                            \
    TOPIC_EVENT(leader_up, "LeaderUp", leader_up)                                  \
    TOPIC_EVENT(initial_values_complete, "InitialValuesComplete", values_complete) \
    TOPIC_EVENT(ingest_gap, "IngestGap", ingest_gap)                               \
    TOPIC_EVENT(ingest_restarted, "IngestRestarted", ingest_restarted)             \
    TOPIC_EVENT(submissions_dropped, "SubmissionsDropped", dropped)                \
    TOPIC_EVENT(results_missing, "ResultsMissing", results_missing)                \
    TOPIC_EVENT(results_differ, "ResultsDiffer", results_differ)                   \
    TOPIC_EVENT(ingest_failed, "IngestFailed", ingest_failed)                      \
    TOPIC_EVENT(topic_incomplete, "TopicIncomplete", incomplete)                   \
    TOPIC_EVENT(snapshot_stored, "SnapshotStored", snapshot_stored)                \
    TOPIC_EVENT(snapshot_discarded, "SnapshotDiscarded", snapshot_discarded)       \
    TOPIC_EVENT(feed_started, "FeedStarted", feed_started)                         \
    TOPIC_EVENT(feed_overlap, "FeedOverlap", feed_overlap)                         \
    TOPIC_EVENT(feed_incomplete, "FeedIncomplete", feed_incomplete)                \
    TOPIC_EVENT(feed_silent, "FeedSilent", feed_silent)

/// The public `Event::Kind`, for the layers that cannot include it.
#define BOWLINE_ENUMERATOR(name, ...) name,
enum class EventKind : std::uint8_t { BOWLINE_EVENT_KINDS(BOWLINE_ENUMERATOR, BOWLINE_ENUMERATOR) };
#undef BOWLINE_ENUMERATOR

struct EventNames {
    const char* identifier;  ///< such as "peer_up"
    const char* title;       ///< such as "PeerUp"
};

#define BOWLINE_NAMES(name, title) EventNames{#name, title},
#define BOWLINE_TOPIC_NAMES(name, title, item) BOWLINE_NAMES(name, title)
inline constexpr std::array kEventNames = {BOWLINE_EVENT_KINDS(BOWLINE_NAMES, BOWLINE_TOPIC_NAMES)};
#undef BOWLINE_TOPIC_NAMES
#undef BOWLINE_NAMES

/// An application may ask for any number. Both names are "unknown" if no kind has it.
[[nodiscard]] constexpr EventNames event_names(std::size_t number) {
    return number < kEventNames.size() ? kEventNames[number] : EventNames{"unknown", "unknown"};
}

[[nodiscard]] constexpr const char* title_of(EventKind kind) {
    return event_names(static_cast<std::size_t>(kind)).title;
}

}  // namespace bowline::protocol
