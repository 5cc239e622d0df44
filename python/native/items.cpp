#include "python/native/items.hpp"

#include <cstdint>
#include <optional>

namespace bowline::python {
namespace {

constexpr std::int64_t kUnknownKind = -1;

void set(const Ref& item, const Ref& name, const Ref& value) {
    checked(PyObject_SetAttr(item.get(), name.get(), value.get()));
}

/// The member of an enumeration that has `value`, or else `otherwise`, since the library may be newer than the package.
Ref member_of(const Ref& members, std::int64_t value, std::int64_t otherwise) {
    PyObject* const member = PyDict_GetItem(members.get(), signed_number(value).get());
    return member != nullptr ? Ref::share(member)
                             : Ref::own(PyObject_GetItem(members.get(), signed_number(otherwise).get()));
}

}  // namespace

ItemMaker::ItemMaker(PyObject* classes)
    : classes_{attribute(classes, "Message"),  attribute(classes, "TimedMessage"),
               attribute(classes, "Fragment"), attribute(classes, "TopicMessage"),
               attribute(classes, "Request"),  attribute(classes, "TimedRequest"),
               attribute(classes, "Event"),    attribute(classes, "TopicEvent")},
      names_{interned("topic"),        interned("epoch"),           interned("key"),
             interned("send_time_ns"), interned("arrival_time_ns"), interned("is_initial_value"),
             interned("retires_key"),  interned("submitter"),       interned("submission_number"),
             interned("is_first"),     interned("remaining"),       interned("submission_time_ns")},
      kinds_(attribute(classes, "KINDS")),
      downs_(attribute(classes, "DOWNS")),
      new_tuple_(reinterpret_cast<newfunc>(PyType_GetSlot(&PyTuple_Type, Py_tp_new))) {}

Ref ItemMaker::make(const Record& record, const Ref& peer, bool finds_requests) const {
    if (!record.is_message()) {
        return make_event(record, peer);
    }
    Ref message = record.topic ? make_published(record, peer) : make_unicast(record, peer, finds_requests);
    if (record.entry.arrival_time_ns != 0) {
        set(message, names_.arrival_time_ns, signed_number(record.entry.arrival_time_ns));
    }
    return message;
}

Ref ItemMaker::make_unicast(const Record& record, const Ref& peer, bool finds_requests) const {
    const bool is_timed = record.entry.arrival_time_ns != 0;
    if (const std::optional<std::uint64_t> id = finds_requests ? record.call_id(kRequestMark) : std::nullopt) {
        return instance(is_timed ? classes_.timed_request : classes_.request,
                        tuple(peer, number(*id), record.call_body()));
    }
    const Ref elements = tuple(peer, number(record.entry.first), record.data);
    if (!record.is_fragment()) {
        return instance(is_timed ? classes_.timed_message : classes_.message, elements);
    }
    Ref fragment = instance(classes_.fragment, elements);
    set(fragment, names_.is_first, boolean(!record.has(BOWLINE_BATCH_LATER_FRAGMENT)));
    set(fragment, names_.remaining, number(record.entry.remaining));
    return fragment;
}

Ref ItemMaker::make_published(const Record& record, const Ref& peer) const {
    const bowline_batch_entry& entry = record.entry;
    Ref message = instance(classes_.topic_message, tuple(peer, number(entry.first), record.data));
    set(message, names_.topic, record.topic);
    set(message, names_.epoch, number(entry.epoch));
    if (record.has(BOWLINE_BATCH_KEYED)) {
        set(message, names_.key, number(entry.key));
    }
    if (entry.send_time_ns != 0) {
        set(message, names_.send_time_ns, signed_number(entry.send_time_ns));
    }
    if (record.has(BOWLINE_BATCH_INITIAL_VALUE)) {
        set(message, names_.is_initial_value, boolean(true));
    }
    if (record.has(BOWLINE_BATCH_RETIRES_KEY)) {
        set(message, names_.retires_key, boolean(true));
    }
    if (record.submitter) {
        set(message, names_.submitter, record.submitter);
        set(message, names_.submission_number, number(entry.submission_number));
        if (record.submission_time_ns != 0) {
            set(message, names_.submission_time_ns, signed_number(record.submission_time_ns));
        }
    }
    return message;
}

Ref ItemMaker::make_event(const Record& record, const Ref& peer) const {
    const bowline_batch_entry& entry = record.entry;
    const bool is_of_topic = entry.kind >= BOWLINE_EVENT_TOPIC_STARTED;
    Ref event = instance(is_of_topic ? classes_.topic_event : classes_.event,
                         tuple(peer, member_of(kinds_, entry.kind, kUnknownKind), number(entry.first),
                               number(entry.last), boolean(entry.certainty != 0), member_of(downs_, entry.down, 0)));
    if (is_of_topic && record.topic) {
        set(event, names_.topic, record.topic);
    }
    return event;
}

/// Only tuple's own constructor sets up all that a tuple has in each version of Python.
Ref ItemMaker::instance(const Ref& type, const Ref& elements) const {
    return Ref::own(new_tuple_(as_type(type), tuple(elements).get(), nullptr));
}

}  // namespace bowline::python
