#include "python/native/lane_type.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <vector>

#include <structmember.h>

#include "python/native/conflation.hpp"
#include "python/native/inbox.hpp"
#include "python/native/lane.hpp"
#include "python/native/sending.hpp"

namespace bowline::python {
namespace {

std::size_t as_limit(PyObject* limit) {
    const Py_ssize_t value = converted(PyNumber_AsSsize_t(limit, nullptr));
    if (value < 1) {
        PyErr_Format(PyExc_ValueError, "limit must be at least 1, not %S", limit);
        throw Raised{};
    }
    return static_cast<std::size_t>(value);
}

void append_description(const Ref& list, const Record& record) {
    const bowline_batch_entry& entry = record.entry;
    const Ref fields =
        tuple(number(record.serial), address(entry.peer), signed_number(entry.kind), number(entry.first),
              number(entry.last), record.topic, number(entry.epoch), boolean(record.has(BOWLINE_BATCH_INITIAL_VALUE)));
    checked(PyList_Append(list.get(), fields.get()));
}

Ref come_back(Lane& lane, Arguments /*given*/) {
    lane.come_back();
    return none();
}

Ref fill_list(Lane& lane, Arguments given) { return boolean(lane.fill_list(as_limit(given[0]))); }

Ref collect(Lane& lane, Arguments given) { return number(lane.collect(as_number(given[0]), as_bool(given[1]))); }

Ref confirm(Lane& lane, Arguments /*given*/) {
    lane.confirm();
    return none();
}

Ref put_back(Lane& lane, Arguments /*given*/) { return number(lane.put_back()); }

Ref wait_for_work(Lane& lane, Arguments given) { return boolean(lane.wait(as_signed_number(given[0]))); }

Ref stop(Lane& lane, Arguments given) {
    lane.stop(as_bool(given[0]), as_signed_number(given[1]));
    return none();
}

Ref settle(Lane& lane, Arguments /*given*/) {
    lane.settle();
    return none();
}

Ref forget(Lane& lane, Arguments /*given*/) {
    lane.forget();
    return none();
}

Ref leave_list(Lane& lane, Arguments /*given*/) {
    lane.inbox()->leave_list();
    return none();
}

Ref take_unfinished(Lane& lane, Arguments /*given*/) {
    const NoCollection no_collection;
    Ref list = Ref::own(PyList_New(0));
    for (const Record& record : lane.inbox()->unfinished()) {
        append_description(list, record);
    }
    lane.inbox()->forget_unfinished();
    return list;
}

Ref describe_unread(Lane& lane, Arguments /*given*/) {
    const NoCollection no_collection;
    Ref list = Ref::own(PyList_New(0));
    for (const Record* const record : lane.inbox()->all_unread()) {
        append_description(list, *record);
    }
    return list;
}

Ref first_unread(Lane& lane, Arguments given) {
    const auto* const peer = as_pointer<bowline_peer>(given[0]);
    std::uint64_t message = 0;
    std::uint64_t reported = 0;
    for (const Record& record : lane.inbox()->unread(Inbox::kMain)) {
        const std::uint64_t first = record.entry.first;
        if (record.entry.peer == peer && record.is_message() && !record.topic) {
            message = message != 0 ? std::min(message, first) : first;
            if (!lane.inbox()->has_unread_reports()) {
                break;
            }
        } else if (record.entry.peer == peer && record.entry.kind == BOWLINE_EVENT_UNDELIVERED) {
            reported = reported != 0 ? std::min(reported, first) : first;
        }
    }
    return tuple(number(message), number(reported));
}

Ref has_unread(Lane& lane, Arguments given) { return boolean(!lane.inbox()->unread(as_number(given[0])).empty()); }

Ref conflate_unread(Lane& lane, Arguments given) {
    return number(
        conflate(lane.library(), *lane.inbox(), as_number(given[0]), text_of(given[1]).data(), as_number(given[2])));
}

Ref has_queue(Lane& lane, Arguments given) { return boolean(lane.inbox()->has_queue(as_number(given[0]))); }

Ref is_unread(Lane& lane, Arguments given) { return boolean(lane.inbox()->is_unread(as_number(given[0]))); }

Ref is_in_list(Lane& lane, Arguments given) {
    const std::uint64_t serial = as_number(given[0]);
    return boolean(std::ranges::binary_search(lane.inbox()->last_list(), serial, {}, &Record::serial) ||
                   std::ranges::binary_search(lane.inbox()->unfinished(), serial, {}, &Record::serial));
}

std::vector<PyMethodDef> lane_methods() {
    std::vector<PyMethodDef> methods = sending_methods();
    methods.insert(methods.end(),
                   {method<Lane, 0, come_back>("come_back"), method<Lane, 1, fill_list>("fill_list"),
                    method<Lane, 2, collect>("collect"), method<Lane, 0, confirm>("confirm"),
                    method<Lane, 0, put_back>("put_back"), method<Lane, 1, wait_for_work>("wait"),
                    method<Lane, 2, stop>("stop"), method<Lane, 0, settle>("settle"), method<Lane, 0, forget>("forget"),
                    method<Lane, 0, leave_list>("leave_list"), method<Lane, 0, take_unfinished>("take_unfinished"),
                    method<Lane, 0, describe_unread>("describe_unread"), method<Lane, 1, first_unread>("first_unread"),
                    method<Lane, 1, has_unread>("has_unread"), method<Lane, 3, conflate_unread>("conflate"),
                    method<Lane, 1, has_queue>("has_queue"), method<Lane, 1, is_unread>("is_unread"),
                    method<Lane, 1, is_in_list>("is_in_list"), PyMethodDef{}});
    return methods;
}

/// Describes a read-only attribute. `Read` is a lambda that takes the Inbox.
template <typename Read>
PyGetSetDef of_inbox(const char* name, Read /*read*/) {
    const getter get = [](PyObject* self, void* /*context*/) {
        return guarded([&] { return Read{}(*Lane::of(self).inbox()); });
    };
    return {name, get, nullptr, nullptr, nullptr};
}

PyObject* get_handle(PyObject* self, void* /*context*/) {
    return Ref::share(Lane::of(self).handle().or_none()).release();
}

int set_handle(PyObject* self, PyObject* handle, void* /*context*/) {
    try {
        Lane::of(self).set_handle(handle != nullptr ? handle : Py_None);
        return 0;
    } catch (const Raised&) {
        return -1;
    }
}

PyMemberDef flag(const char* name, std::size_t offset, int type = T_BOOL) {
    return {name, type, static_cast<Py_ssize_t>(offsetof(LaneObject, flags) + offset), 0, nullptr};
}

PyObject* new_lane(PyTypeObject* type, PyObject* arguments, PyObject* /*keywords*/) {
    return guarded([&] {
        const Ref package = Ref::own(PySequence_GetItem(arguments, 0));
        Ref self = Ref::own(PyType_GenericAlloc(type, 0));
        auto& object = *reinterpret_cast<LaneObject*>(self.get());
        object.lane = new Lane(object.flags, package.get());
        return self;
    });
}

void free_lane(PyObject* self) {
    delete reinterpret_cast<LaneObject*>(self)->lane;
    free_object(self);
}

}  // namespace

Ref make_lane_type() {
    static auto* const methods = new std::vector<PyMethodDef>(lane_methods());  // a daemon thread may outlive statics
    static std::array members = {flag("owner", offsetof(LaneFlags, owner), T_ULONG),
                                 flag("holds_back", offsetof(LaneFlags, holds_back)),
                                 flag("holds_topics", offsetof(LaneFlags, holds_topics)),
                                 flag("is_listing", offsetof(LaneFlags, is_listing)),
                                 flag("is_asked_to_close", offsetof(LaneFlags, is_asked_to_close)),
                                 flag("is_driven", offsetof(LaneFlags, is_driven)),
                                 flag("takes_replies", offsetof(LaneFlags, takes_replies)),
                                 flag("has_lent_memory", offsetof(LaneFlags, has_lent_memory)),
                                 flag("has_stopped", offsetof(LaneFlags, has_stopped)),
                                 PyMemberDef{}};
    static std::array attributes = {
        PyGetSetDef{"handle", get_handle, set_handle, nullptr, nullptr},
        of_inbox("is_empty", [](const Inbox& it) { return boolean(it.is_empty()); }),
        of_inbox("is_split", [](const Inbox& it) { return boolean(it.is_split()); }),
        of_inbox("has_unread_messages", [](const Inbox& it) { return boolean(it.has_unread_messages()); }),
        of_inbox("weight", [](const Inbox& it) { return number(it.weight()); }),
        of_inbox("list_length", [](const Inbox& it) { return number(it.last_list().size()); }),
        of_inbox("newest", [](const Inbox& it) { return number(it.newest().first); }),
        of_inbox("newest_count", [](const Inbox& it) { return number(it.newest().count); }),
        of_inbox("newest_has_events", [](const Inbox& it) { return boolean(it.newest().has_events); }),
        of_inbox("newest_has_topic_items", [](const Inbox& it) { return boolean(it.newest().has_topic_items); }),
        PyGetSetDef{}};
    static std::array<PyType_Slot, 6> slots = {{slot(Py_tp_new, new_lane),
                                                slot(Py_tp_dealloc, free_lane),
                                                {Py_tp_methods, methods->data()},
                                                {Py_tp_members, members.data()},
                                                {Py_tp_getset, attributes.data()},
                                                {}}};
    static PyType_Spec spec = {"bowline._native.Lane", sizeof(LaneObject), 0, Py_TPFLAGS_DEFAULT, slots.data()};
    return Ref::own(PyType_FromSpec(&spec));
}

}  // namespace bowline::python
