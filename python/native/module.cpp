// The extension module bowline._native. bowline/_native.pyi describes what it offers.

#include <array>

#include "python/native/lane_type.hpp"
#include "python/native/object.hpp"
#include "python/native/reader.hpp"

namespace bowline::python {
namespace {

/// Raise it, here and in bowline/_extension.py, with each change that the package and the module must both know of.
constexpr long kInterface = 1;

int fill_module(PyObject* module) {
    const auto add = [&](const char* name, const Ref& value) {
        checked(PyModule_AddObjectRef(module, name, value.get()));
    };
    PyObject* const result = guarded([&] {
        add("INTERFACE", signed_number(kInterface));
        add("Lane", make_lane_type());
        add("Reader", make_reader_type());
        return none();
    });
    Py_XDECREF(result);
    return result != nullptr ? 0 : -1;
}

}  // namespace
}  // namespace bowline::python

// NOLINTNEXTLINE(readability-identifier-naming): Python chooses the name
PyMODINIT_FUNC PyInit__native() {
    static std::array<PyModuleDef_Slot, 2> slots = {
        {{Py_mod_exec, reinterpret_cast<void*>(bowline::python::fill_module)}, {}}};
    static PyModuleDef module = {PyModuleDef_HEAD_INIT, "bowline._native", nullptr, 0,      nullptr,
                                 slots.data(),          nullptr,           nullptr, nullptr};
    return PyModuleDef_Init(&module);
}
