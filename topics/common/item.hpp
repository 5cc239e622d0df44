#pragma once

#include <cstddef>
#include <cstdint>

#include "dataplane/control_messages.hpp"
#include "protocol/topics/frames.hpp"
#include "protocol/topics/notices.hpp"
#include "protocol/wire/bytes.hpp"

namespace bowline::topics {

using dataplane::PeerIndex;

/// Names one of the node's own topics for as long as it runs, or a feed for as long as an item refers to it. 0: none.
using Label = std::uint32_t;
inline constexpr Label kOwnLabel = 1U << 31U;  ///< plus a count of its topics from 0; the others count feeds from 1

/// A message or an event for the application. In the TopicManager's queue, one item of kind `message` is a *run*:
/// `count` well-formed records of one feed, which `bytes` and `size` cover. TopicManager::collect() divides it into
/// messages. If a Conflator has kept a run, its `second` says for how many nanoseconds, and is not 0.
struct Item {
    enum class Kind : std::uint8_t {
        message,
        keyed_message,  ///< `second` is its key
        started,        ///< `second` is the epoch
        gap,            ///< up to `second`
        refused,  ///< `number`: the limit. If that is this node's, `second` is 1, and `size` is the NameId in place of
                  ///< a label
        joined,
        left,          ///< `second`: handled
        hold_expired,  ///< the same
        rewound,       ///< up to `second`
        deferred,      ///< the same
        journal_full,
        journal_gap,  ///< up to `second`
        journal_failed,
        subscription_denied,  ///< `number`: the first message that is not delivered; 0 if reading had not started
        publisher_denied,     ///< the same
        subscriber_denied,
        publication_denied,
        ended,            ///< `second`: the last number
        closed,           ///< the same
        keys_added,       ///< `second`: the version of the key set
        leading,          ///< `number`: the first of its epoch. `second`: that epoch
        deposed,          ///< `second`: the epoch that it has led
        submitter_ready,  ///< `number`: the first that it is going to submit; `second`: 1 if it may be forgotten
        unsubmitted,      ///< up to `second`
        leader_down,
        leader_up,         ///< `peer` is the leader
        values_complete,   ///< `second`: the version of the key set. `size`: 1 if some may be missing
        initial_value,     ///< one record like a run, which does not move the position
        ingest_gap,        ///< the exchange's numbers, up to `second`
        ingest_restarted,  ///< `number`: the first of the new run. `second`: the last of the old
        ingest_failed,
        dropped,          ///< submissions up to `second`
        results_missing,  ///< of the causes up to `second`
        results_differ,   ///< `number` and `second`: the cause
    };

    [[nodiscard]] static Kind kind_of(const protocol::topics::Notice& notice) {
        return notice.kind == protocol::topics::Notice::Kind::gap ? Kind::ingest_gap : Kind::ingest_restarted;
    }
    /// Its numbers are an exchange's.
    [[nodiscard]] bool is_notice() const { return kind == Kind::ingest_gap || kind == Kind::ingest_restarted; }
    [[nodiscard]] bool is_message() const { return kind <= Kind::keyed_message; }
    [[nodiscard]] bool has_records() const { return is_message() || kind == Kind::initial_value; }
    /// The message in one record of this run. `word` is the record's.
    [[nodiscard]] Item message_at(const std::byte* record, protocol::topics::RecordWord word,
                                  std::uint64_t its_number) const {
        return {
            .bytes = record + word.message_offset(),
            .number = its_number,
            .second = word.is_keyed() ? protocol::wire::load_le64(record + protocol::topics::RecordWord::kBytes) : 0,
            .size = word.length(),
            .label = label,
            .peer = peer,
            .kind = word.is_keyed() ? Kind::keyed_message : Kind::message};
    }
    [[nodiscard]] Item first_message() const { return message_at(bytes, {protocol::wire::load_le32(bytes)}, number); }

    const std::byte* bytes = nullptr;
    std::uint64_t number = 0;  ///< the message's, or the first
    std::uint64_t second = 0;
    std::uint32_t size = 0;
    Label label = 0;
    PeerIndex peer = 0;
    Kind kind = Kind::message;
    bool is_selected = false;  ///< see Selector::select_items()
    std::uint32_t count = 1;
};

}  // namespace bowline::topics
