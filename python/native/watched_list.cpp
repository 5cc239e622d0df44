#include "python/native/watched_list.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <unordered_map>
#include <vector>

namespace bowline::python {
namespace {

struct Watch {
    std::weak_ptr<Inbox> inbox;
    Inbox::Mark before;
    std::vector<Record> records;
    const PyObject* frame;  ///< that is to store the list. A reference would keep its engine alive
    std::int64_t instruction;
};

/// By list, since the stable ABI of 3.10 cannot add fields to one. It is never destroyed: that would need the GIL.
std::unordered_map<PyObject*, Watch>& watches() {
    static auto* const all = new std::unordered_map<PyObject*, Watch>;
    return *all;
}

/// Whether the newest entry of the traceback is the call that has returned the list.
bool was_raised_at_call(const Watch& watch, PyObject* traceback) {
    return traceback != nullptr && attribute(traceback, "tb_frame").get() == watch.frame &&
           reinterpret_cast<PyObject*>(PyEval_GetFrame()) == watch.frame &&
           as_signed_number(attribute(traceback, "tb_lasti").get()) == watch.instruction;
}

void undo_if_raised(const Watch& watch) {
    PyObject* type = nullptr;
    PyObject* value = nullptr;
    PyObject* traceback = nullptr;
    PyErr_Fetch(&type, &value, &traceback);
    Py_XDECREF(guarded([&] {
        if (const std::shared_ptr<Inbox> inbox = watch.inbox.lock(); inbox && was_raised_at_call(watch, traceback)) {
            inbox->undo(watch.before, watch.records);
        }
        return none();
    }));
    PyErr_Restore(type, value, traceback);
}

void free_watched_list(PyObject* self) {
    PyObject_GC_UnTrack(self);
    if (const auto watch = watches().extract(self); watch && PyErr_Occurred() != nullptr) {
        undo_if_raised(watch.mapped());
    }
    auto* const type = reinterpret_cast<PyObject*>(Py_TYPE(self));
    reinterpret_cast<destructor>(PyType_GetSlot(&PyList_Type, Py_tp_dealloc))(self);
    Py_DECREF(type);
}

PyObject* reduce_to_list(PyObject* self, PyObject* /*unused*/) {
    return guarded([&] {
        return tuple(Ref::share(reinterpret_cast<PyObject*>(&PyList_Type)), tuple(Ref::own(PySequence_List(self))));
    });
}

PyTypeObject* watched_type() {
    static std::array<PyMethodDef, 2> methods = {{{"__reduce__", reduce_to_list, METH_NOARGS, nullptr}, {}}};
    static std::array<PyType_Slot, 4> slots = {
        {{Py_tp_base, &PyList_Type}, slot(Py_tp_dealloc, free_watched_list), {Py_tp_methods, methods.data()}, {}}};
    static PyType_Spec spec = {"bowline._native.WatchedList", 0, 0, Py_TPFLAGS_DEFAULT, slots.data()};
    static PyObject* const type = Ref::own(PyType_FromSpec(&spec)).release();
    return reinterpret_cast<PyTypeObject*>(type);
}

}  // namespace

Ref take_watched(const std::shared_ptr<Inbox>& inbox, const Ref& items) {
    const Py_ssize_t count = PyList_Size(items.get());
    static PyObject* const back = interned("f_back").release();
    static PyObject* const instruction = interned("f_lasti").release();
    Ref list = Ref::own(PyType_GenericAlloc(watched_type(), 0));
    checked(PyList_SetSlice(list.get(), 0, 0, items.get()));
    auto* const running = reinterpret_cast<PyObject*>(PyEval_GetFrame());
    const Ref caller = running != nullptr ? Ref::own(PyObject_GetAttr(running, back)) : none();
    if (caller.get() != Py_None) {  // otherwise the call comes straight from C, as from atexit
        const auto first = inbox->unread(Inbox::kMain).begin();
        const std::int64_t index = as_signed_number(Ref::own(PyObject_GetAttr(caller.get(), instruction)).get());
        watches().emplace(list.get(), Watch{inbox, inbox->mark(), {first, first + count}, caller.get(), index});
    }
    inbox->take_list(static_cast<std::size_t>(count));
    return list;
}

}  // namespace bowline::python
