#pragma once

// References to Python's objects, and the crossing between its errors and C++ exceptions. All of it needs the GIL.

#include <cstdint>
#include <new>
#include <string_view>
#include <utility>

#include <Python.h>
#include <unistd.h>

namespace bowline::python {

/// Thrown once Python's error indicator is set.
struct Raised {};

/// Owns a reference, or is empty.
class Ref {
public:
    Ref() = default;
    Ref(const Ref& other) : object_(other.object_) { Py_XINCREF(object_); }
    Ref(Ref&& other) noexcept : object_(other.release()) {}
    Ref& operator=(Ref other) noexcept {
        std::swap(object_, other.object_);
        return *this;
    }
    ~Ref() { Py_XDECREF(object_); }

    /// Takes the result of a function that returns a new reference, or NULL for an error.
    static Ref own(PyObject* result) {
        if (result == nullptr) {
            throw Raised{};
        }
        return Ref(result);
    }
    static Ref share(PyObject* object) {
        Py_XINCREF(object);
        return Ref(object);
    }

    [[nodiscard]] PyObject* get() const { return object_; }
    [[nodiscard]] PyObject* or_none() const { return object_ != nullptr ? object_ : Py_None; }
    [[nodiscard]] PyObject* release() { return std::exchange(object_, nullptr); }
    explicit operator bool() const { return object_ != nullptr; }

private:
    explicit Ref(PyObject* object) : object_(object) {}

    PyObject* object_ = nullptr;
};

/// For the result of a function that is negative after an error.
inline int checked(int result) {
    if (result < 0) {
        throw Raised{};
    }
    return result;
}

/// For the result of a conversion, which is -1 after an error, but not only then.
template <typename Number>
Number converted(Number result) {
    if (result == static_cast<Number>(-1) && PyErr_Occurred() != nullptr) {
        throw Raised{};
    }
    return result;
}

inline Ref none() { return Ref::share(Py_None); }
inline Ref boolean(bool value) { return Ref::share(value ? Py_True : Py_False); }
inline Ref number(std::uint64_t value) { return Ref::own(PyLong_FromUnsignedLongLong(value)); }
inline Ref signed_number(std::int64_t value) { return Ref::own(PyLong_FromLongLong(value)); }
inline Ref address(void* pointer) { return Ref::own(PyLong_FromVoidPtr(pointer)); }
inline Ref bytes(std::string_view content) {
    return Ref::own(PyBytes_FromStringAndSize(content.data(), static_cast<Py_ssize_t>(content.size())));
}
template <typename... Refs>
Ref tuple(const Refs&... elements) {
    return Ref::own(PyTuple_Pack(sizeof...(Refs), elements.or_none()...));
}
inline Ref interned(const char* name) { return Ref::own(PyUnicode_InternFromString(name)); }
inline Ref attribute(PyObject* object, const char* name) { return Ref::own(PyObject_GetAttrString(object, name)); }

inline bool as_bool(PyObject* object) { return checked(PyObject_IsTrue(object)) != 0; }
inline std::uint64_t as_number(PyObject* object) { return converted(PyLong_AsUnsignedLongLong(object)); }
inline std::int64_t as_signed_number(PyObject* object) { return converted(PyLong_AsLongLong(object)); }
template <typename Target>
Target* as_pointer(PyObject* object) {
    return reinterpret_cast<Target*>(converted(PyLong_AsSize_t(object)));
}
/// Of a `bytes`. It is valid as long as that is.
inline std::string_view content_of(PyObject* object) {
    char* content = nullptr;
    Py_ssize_t length = 0;
    checked(PyBytes_AsStringAndSize(object, &content, &length));
    return {content, static_cast<std::size_t>(length)};
}
/// Of a `str`, with a NUL behind it. It is valid as long as that is.
inline std::string_view text_of(PyObject* object) {
    Py_ssize_t length = 0;
    const char* const text = PyUnicode_AsUTF8AndSize(object, &length);
    if (text == nullptr) {
        throw Raised{};
    }
    return {text, static_cast<std::size_t>(length)};
}

/// Runs what may have to take the GIL. At the interpreter's end, Python before 3.14 makes a daemon thread exit there,
/// and our destructors would then run without the GIL. So the thread sleeps for ever instead, as it does in 3.14.
template <typename Step>
auto taking_gil(Step step) {
    struct Exit {
        bool is_forced = true;
        ~Exit() {
            for (; is_forced; pause()) {
            }
        }
    } exit;
    const auto result = step();
    exit.is_forced = false;
    return result;
}

/// Lets other threads run during `step`, which must neither throw nor touch an object.
template <typename Step>
auto without_gil(Step step) {
    PyThreadState* const thread = PyEval_SaveThread();
    const auto result = step();
    return taking_gil([&] {
        PyEval_RestoreThread(thread);
        return result;
    });
}

/// Bytecode may run in it, and so may a signal handler that polls, stops the engine or raises.
template <typename... Objects>
Ref call(const Ref& function, Objects*... arguments) {
    return Ref::own(taking_gil([&] { return PyObject_CallFunctionObjArgs(function.get(), arguments..., nullptr); }));
}

/// While it lives, making an object starts no garbage collection, whose finalizers could run a signal handler.
class NoCollection {
public:
    NoCollection() : was_enabled_(PyGC_Disable() != 0) {}
    NoCollection(const NoCollection&) = delete;
    NoCollection& operator=(const NoCollection&) = delete;
    ~NoCollection() {
        if (was_enabled_) {
            PyGC_Enable();
        }
    }

private:
    bool was_enabled_;
};

/// The body of a function that Python calls. `body` returns a Ref.
template <typename Body>
PyObject* guarded(Body body) {
    try {
        return body().release();
    } catch (const Raised&) {
        return nullptr;
    } catch (const std::bad_alloc&) {
        return PyErr_NoMemory();
    }
}

using Arguments = PyObject* const*;

/// Describes a method with `kCount` positional arguments. `Self::of` finds the C++ object in Python's.
template <typename Self, Py_ssize_t kCount, Ref (*kBody)(Self&, Arguments)>
PyMethodDef method(const char* name) {
    const auto entry = +[](PyObject* self, Arguments arguments, Py_ssize_t count) {
        return count == kCount ? guarded([&] { return kBody(Self::of(self), arguments); })
                               : PyErr_Format(PyExc_TypeError, "expected %zd arguments, not %zd", kCount, count);
    };
    return {name, reinterpret_cast<PyCFunction>(reinterpret_cast<void (*)()>(entry)), METH_FASTCALL, nullptr};
}

template <typename Function>
PyType_Slot slot(int id, Function* function) {
    return {id, reinterpret_cast<void*>(function)};
}

inline PyTypeObject* as_type(const Ref& type) { return reinterpret_cast<PyTypeObject*>(type.get()); }

/// The last step of the tp_dealloc of a type that is made from a PyType_Spec.
inline void free_object(PyObject* self) {
    PyTypeObject* const type = Py_TYPE(self);
    reinterpret_cast<freefunc>(PyType_GetSlot(type, Py_tp_free))(self);
    Py_DECREF(reinterpret_cast<PyObject*>(type));
}

}  // namespace bowline::python
