#include "python/native/reader.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <vector>

#include <structmember.h>

#include "python/native/inbox.hpp"
#include "python/native/intake.hpp"
#include "python/native/items.hpp"
#include "python/native/lane.hpp"
#include "python/native/watched_list.hpp"

namespace bowline::python {
namespace {

constexpr std::size_t kItemsBetweenClocksMax = 16;

struct Reader {
    static Reader& of(PyObject* object) { return *reinterpret_cast<Reader*>(object); }
    [[nodiscard]] Lane& lane() const { return Lane::of(lane_object); }
    [[nodiscard]] Inbox& inbox() const { return *lane().inbox(); }

    PyObject base;
    PyObject* lane_object;
    PyObject* peers;  ///< a dict by handle, whose __missing__ makes a Peer
    PyObject* now;    ///< gives seconds
    const ItemMaker* item_maker;
    bool watches_lists;
    unsigned long long queue;
    // The present slice of a loop.
    std::uint64_t end_serial;
    double end_time;
    std::size_t given;
};

/// Empty if the Peer has yet to be made.
Ref known_peer(const Reader& reader, bowline_peer* handle) {
    return Ref::share(PyDict_GetItem(reader.peers, address(handle).get()));
}

/// It runs bytecode, so the caller must look at the inbox again.
void make_peer(const Reader& reader, bowline_peer* handle) {
    const Ref key = address(handle);
    Ref::own(taking_gil([&] { return PyObject_GetItem(reader.peers, key.get()); }));
}

double seconds_now(const Reader& reader) { return converted(PyFloat_AsDouble(call(Ref::share(reader.now)).get())); }

/// Takes nothing, and returns nothing, if an item has a peer that is not known yet. That is then in `handle`.
Ref try_take_list(const Reader& reader, std::size_t limit, bowline_peer*& handle) {
    const NoCollection no_collection;
    const std::deque<Record>& records = reader.inbox().unread(Inbox::kMain);
    const std::size_t count = std::min(limit, records.size());
    Ref list = Ref::own(PyList_New(static_cast<Py_ssize_t>(count)));
    Ref peer;
    auto record = records.begin();
    for (std::size_t index = 0; index < count; ++index, ++record) {
        if (!peer || record->entry.peer != handle) {
            handle = record->entry.peer;
            peer = known_peer(reader, handle);
            if (!peer) {
                return {};
            }
        }
        PyList_SetItem(list.get(), static_cast<Py_ssize_t>(index),
                       reader.item_maker->make(*record, peer, false).release());
    }
    if (reader.watches_lists && count != 0) {
        return take_watched(reader.lane().inbox(), list);
    }
    reader.inbox().take_list(count);
    return list;
}

PyObject* take_list(PyObject* self, PyObject* limit) {
    return guarded([&] {
        const auto at_most = static_cast<std::size_t>(converted(PyNumber_AsSsize_t(limit, nullptr)));
        for (bowline_peer* handle = nullptr;; make_peer(Reader::of(self), handle)) {
            if (Ref list = try_take_list(Reader::of(self), at_most, handle)) {
                return list;
            }
        }
    });
}

/// The first item of a slice comes whatever the time is. Then the clock is read ever more rarely.
bool is_slice_over(const Reader& reader) {
    const std::size_t given = reader.given;
    return given != 0 && (std::has_single_bit(given) || given % kItemsBetweenClocksMax == 0) &&
           seconds_now(reader) >= reader.end_time;
}

const Record* next_of_slice(const Reader& reader) {
    const std::deque<Record>& records = reader.inbox().unread(reader.queue);
    return !records.empty() && records.front().serial < reader.end_serial ? &records.front() : nullptr;
}

PyObject* take_next(PyObject* self) {
    Reader& reader = Reader::of(self);
    return guarded([&] {
        if (next_of_slice(reader) != nullptr && is_slice_over(reader)) {
            reader.end_serial = 0;
        }
        while (const Record* const record = next_of_slice(reader)) {
            if (const Ref peer = known_peer(reader, record->entry.peer)) {
                const NoCollection no_collection;
                Ref item = reader.item_maker->make(*record, peer, true);
                reader.inbox().take_one(reader.queue);
                ++reader.given;
                return item;
            }
            make_peer(reader, record->entry.peer);
        }
        return Ref();
    });
}

Ref begin_slice(Reader& reader, Arguments given) {
    const double seconds = converted(PyFloat_AsDouble(given[0]));
    reader.end_time = seconds_now(reader) + seconds;
    reader.end_serial = reader.inbox().next_serial();
    reader.given = 0;
    return Ref::share(&reader.base);
}

bool is_matched(const Reader& reader, const char* pattern, const Record& record) {
    return reader.lane().library().topic_matches(pattern, text_of(record.topic.get()).data()) != 0;
}

Ref open_queue(Reader& reader, Arguments given) {
    const std::string pattern(text_of(given[0]));
    if (reader.queue == Inbox::kMain) {
        reader.queue = reader.inbox().split(pattern, [&](const Record& record) {
            return is_for_subscriber(record) && is_matched(reader, pattern.c_str(), record);
        });
    }
    return none();
}

Ref close_queue(Reader& reader, Arguments given) {
    std::vector<std::string> patterns;
    for (Py_ssize_t index = 0, count = converted(PyList_Size(given[0])); index < count; ++index) {
        patterns.emplace_back(text_of(PyList_GetItem(given[0], index)));
    }
    if (reader.queue != Inbox::kMain) {
        reader.inbox().join(reader.queue, [&](const Record& record) {
            return std::ranges::any_of(
                patterns, [&](const std::string& pattern) { return is_matched(reader, pattern.c_str(), record); });
        });
    }
    return none();
}

PyObject* new_reader(PyTypeObject* type, PyObject* arguments, PyObject* /*keywords*/) {
    return guarded([&] {
        PyObject* lane = nullptr;
        PyObject* peers = nullptr;
        PyObject* now = nullptr;
        PyObject* classes = nullptr;
        int watches_lists = 0;
        if (PyArg_ParseTuple(arguments, "OO!OOp", &lane, &PyDict_Type, &peers, &now, &classes, &watches_lists) == 0) {
            throw Raised{};
        }
        Ref self = Ref::own(PyType_GenericAlloc(type, 0));
        Reader& reader = Reader::of(self.get());
        reader.lane_object = Ref::share(lane).release();
        reader.peers = Ref::share(peers).release();
        reader.now = Ref::share(now).release();
        reader.item_maker = new ItemMaker(classes);
        reader.watches_lists = watches_lists != 0;
        return self;
    });
}

int visit_reader(PyObject* self, visitproc visit, void* context) {
    const Reader& reader = Reader::of(self);
    for (PyObject* const object : {reader.peers, reader.now, reinterpret_cast<PyObject*>(Py_TYPE(self))}) {
        if (const int result = object != nullptr ? visit(object, context) : 0; result != 0) {
            return result;
        }
    }
    return 0;
}

/// Nothing can read its queue any more, so the engine's loop gets those items again.
void free_reader(PyObject* self) {
    PyObject_GC_UnTrack(self);
    const Reader& reader = Reader::of(self);
    try {
        if (reader.queue != Inbox::kMain) {
            reader.inbox().join(reader.queue, [](const Record&) { return true; });
        }
    } catch (const std::bad_alloc&) {  // the stop hands them out
    }
    delete reader.item_maker;
    Py_XDECREF(reader.now);
    Py_XDECREF(reader.peers);
    Py_XDECREF(reader.lane_object);
    free_object(self);
}

}  // namespace

Ref make_reader_type() {
    static std::array<PyMethodDef, 4> methods = {method<Reader, 1, begin_slice>("begin_slice"),
                                                 method<Reader, 1, open_queue>("open_queue"),
                                                 method<Reader, 1, close_queue>("close_queue"), PyMethodDef{}};
    static std::array<PyMemberDef, 2> members = {
        {{"queue", T_ULONGLONG, offsetof(Reader, queue), READONLY, nullptr}, {}}};
    static std::array<PyType_Slot, 9> slots = {{slot(Py_tp_new, new_reader),
                                                slot(Py_tp_dealloc, free_reader),
                                                slot(Py_tp_traverse, visit_reader),
                                                slot(Py_mp_subscript, take_list),
                                                slot(Py_tp_iter, PyObject_SelfIter),
                                                slot(Py_tp_iternext, take_next),
                                                {Py_tp_methods, methods.data()},
                                                {Py_tp_members, members.data()},
                                                {}}};
    static PyType_Spec spec = {"bowline._native.Reader", sizeof(Reader), 0, Py_TPFLAGS_DEFAULT | Py_TPFLAGS_HAVE_GC,
                               slots.data()};
    return Ref::own(PyType_FromSpec(&spec));
}

}  // namespace bowline::python
