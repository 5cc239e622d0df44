#include "python/native/intake.hpp"

#include <cstring>
#include <new>
#include <optional>
#include <utility>

namespace bowline::python {
namespace {

/// More than can be alive, and far fewer than the batch meets before it uses a number again.
constexpr std::size_t kNamesMax = std::size_t{1} << 17U;

bool is_notice(std::int32_t kind) {
    return kind == BOWLINE_EVENT_PEER_UP || kind == BOWLINE_EVENT_PEER_DOWN || kind == BOWLINE_EVENT_VIEW_CHANGED ||
           kind == BOWLINE_EVENT_SUBSCRIBER_JOINED || kind == BOWLINE_EVENT_SUBSCRIBER_LEFT ||
           kind == BOWLINE_EVENT_TOPIC_CLOSED;
}

bool is_noted(std::int32_t kind) {
    return kind == BOWLINE_EVENT_UNDELIVERED || kind == BOWLINE_EVENT_PEER_DOWN || kind == BOWLINE_EVENT_TOPIC_STARTED;
}

}  // namespace

bool is_for_subscriber(const Record& record) {
    switch (record.entry.kind) {
        case BOWLINE_EVENT_SUBSCRIBER_JOINED:
        case BOWLINE_EVENT_SUBSCRIBER_LEFT:
        case BOWLINE_EVENT_SUBSCRIBER_DENIED:
        case BOWLINE_EVENT_HOLD_EXPIRED:
        case BOWLINE_EVENT_JOURNAL_FULL:
        case BOWLINE_EVENT_JOURNAL_GAP:
        case BOWLINE_EVENT_JOURNAL_FAILED:
        case BOWLINE_EVENT_PUBLICATION_DENIED:
        case BOWLINE_EVENT_TOPIC_CLOSED:
        case BOWLINE_EVENT_LEADERSHIP_GAINED:
        case BOWLINE_EVENT_LEADERSHIP_LOST:
        case BOWLINE_EVENT_SUBMITTER_READY:
        case BOWLINE_EVENT_SUBMISSIONS_UNCERTAIN:
        case BOWLINE_EVENT_SUBMISSIONS_DROPPED:
        case BOWLINE_EVENT_RESULTS_MISSING:
        case BOWLINE_EVENT_RESULTS_DIFFER:
        case BOWLINE_EVENT_SNAPSHOT_STORED:
        case BOWLINE_EVENT_SNAPSHOT_DISCARDED:
            return false;
        default:
            return static_cast<bool>(record.topic);
    }
}

Intake::Intake(const Library& library, Inbox& inbox, Ref notes)
    : library_(library), inbox_(inbox), notes_(std::move(notes)) {
    if (library_.batch_create(&batch_) != BOWLINE_OK) {
        throw std::bad_alloc();
    }
    library_.batch_enable_entries(batch_);
}

void Intake::forget() {
    is_filled_ = false;
    moved_ = content_.count;
    PyDict_Clear(notes_.get());
}

void Intake::move_rest(bool takes_replies) {
    if (is_filled_) {
        content_.size = sizeof content_;
        if (library_.batch_take(batch_, &content_) != BOWLINE_OK) {
            throw std::bad_alloc();
        }
        is_filled_ = false;
        moved_ = 0;
        if (content_.count != 0) {
            inbox_.begin_batch().count = content_.count;
        }
    }
    const auto* const entries = reinterpret_cast<const std::byte*>(content_.entries);
    for (; moved_ < content_.count; ++moved_) {
        move_item(
            *static_cast<const bowline_batch_entry*>(static_cast<const void*>(entries + moved_ * content_.entry_size)),
            takes_replies);
    }
}

void Intake::move_item(const bowline_batch_entry& entry, bool takes_replies) {
    Record record{entry, inbox_.next_serial(), {}, {}, {}};
    Inbox::QueueId queue = Inbox::kMain;
    if (record.is_message()) {
        record.data = bytes({static_cast<const char*>(content_.payloads) + entry.offset, entry.length});
    }
    if (entry.submitter != 0) {
        record.submitter = name_of(entry.submitter).text;
        record.submission_time_ns = moved_ < content_.submission_time_count ? content_.submission_times_ns[moved_] : 0;
    }
    if (entry.topic != 0) {
        Name& topic = name_of(entry.topic);
        record.topic = topic.text;
        queue = inbox_.is_split() && is_for_subscriber(record) ? queue_of(topic) : Inbox::kMain;
    }
    Inbox::Newest& newest = inbox_.newest();
    newest.has_events = newest.has_events || !record.is_message();
    newest.has_topic_items = newest.has_topic_items || entry.topic != 0;
    newest.has_only_notices = newest.has_only_notices && is_notice(entry.kind);
    if (const std::optional<std::uint64_t> id = takes_replies ? record.call_id(kReplyMark) : std::nullopt) {
        note(record, *id, record.call_body());
        return inbox_.skip();
    }
    if (is_noted(entry.kind)) {
        note(record, entry.first, {});
    }
    inbox_.add(queue, std::move(record));
}

void Intake::note(const Record& record, std::uint64_t first, const Ref& body) {
    const NoCollection no_collection;
    const bowline_batch_entry& entry = record.entry;
    const Ref fields = tuple(address(entry.peer), signed_number(entry.kind), number(first), number(entry.last),
                             boolean(entry.certainty != 0), record.topic, body);
    checked(PyDict_SetItem(notes_.get(), number(record.serial).get(), fields.get()));
}

Intake::Name& Intake::name_of(std::uint32_t number) {
    if (const auto found = names_.find(number); found != names_.end()) {
        return found->second;
    }
    if (names_.size() >= kNamesMax) {
        names_.clear();
    }
    const char* const text = library_.batch_topic(batch_, number);
    Ref decoded = Ref::own(PyUnicode_DecodeUTF8(text, static_cast<Py_ssize_t>(std::strlen(text)), "replace"));
    return names_.emplace(number, Name{.text = std::move(decoded)}).first->second;
}

Inbox::QueueId Intake::queue_of(Name& topic) {
    if (topic.layout != inbox_.layout()) {
        const char* const name = text_of(topic.text.get()).data();
        topic.queue =
            inbox_.find_queue([&](const char* pattern) { return library_.topic_matches(pattern, name) != 0; });
        topic.layout = inbox_.layout();
    }
    return topic.queue;
}

}  // namespace bowline::python
