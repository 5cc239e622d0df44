#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

#include "dataplane/control_messages.hpp"
#include "protocol/check.hpp"
#include "protocol/event_kinds.hpp"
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
/// messages. If a Conflator or KeptPackets has kept a run, its `second` says for how many nanoseconds, and is not 0.
///
/// In an event, `number` and `second` are the `first` and `last` of the public `Event`, with these additions:
/// - `refused`: if the limit is this node's, `second` is 1, and `size` is the NameId in place of a label.
/// - `incomplete`: `size` is the NameId in place of a label.
/// - `submitter_ready`: `second` is 1 if the submitter may have been forgotten.
/// - `values_complete`: `size` is 1 if some values may be missing.
/// - `snapshot_discarded`: `size` is 1 if it may be stored after all.
/// - `feed_incomplete`: `size` is 1 if it comes from the ingest's stop, and so belongs to no message.
struct Item {
#define BOWLINE_NO_ITEM(name, title)
#define BOWLINE_ITEM_KIND(name, title, item) item,
#define BOWLINE_EVENT_KIND(name, title, item) protocol::EventKind::name,
    enum class Kind : std::uint8_t {
        message,
        keyed_message,  ///< `second` is its key
        initial_value,  ///< one record like a run, which does not move the position
        BOWLINE_EVENT_KINDS(BOWLINE_NO_ITEM, BOWLINE_ITEM_KIND)
    };
    /// The event of each kind after `initial_value`.
    static constexpr std::array kEventKinds = {BOWLINE_EVENT_KINDS(BOWLINE_NO_ITEM, BOWLINE_EVENT_KIND)};
#undef BOWLINE_EVENT_KIND
#undef BOWLINE_ITEM_KIND
#undef BOWLINE_NO_ITEM

    [[nodiscard]] static Kind kind_of(const protocol::topics::Notice& notice) {
        constexpr std::array kKinds = {Kind::ingest_gap, Kind::ingest_restarted, Kind::feed_started, Kind::feed_overlap,
                                       Kind::feed_incomplete};
        return kKinds[static_cast<std::size_t>(notice.kind) - 1];
    }
    /// Its numbers are an exchange's.
    [[nodiscard]] bool is_notice() const {
        return kind == Kind::ingest_gap || kind == Kind::ingest_restarted ||
               (kind >= Kind::feed_started && kind <= Kind::feed_silent);
    }
    [[nodiscard]] bool is_message() const { return kind <= Kind::keyed_message; }
    [[nodiscard]] bool has_records() const { return kind <= Kind::initial_value; }
    [[nodiscard]] protocol::EventKind event_kind() const {
        BOWLINE_DCHECK(!has_records());
        return kEventKinds[static_cast<std::size_t>(kind) - static_cast<std::size_t>(Kind::initial_value) - 1];
    }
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
