#include "python/native/library.hpp"

#include <dlfcn.h>

#include "python/native/object.hpp"

namespace bowline::python {
namespace {

template <typename Function>
void find_function(void* handle, const char* name, Function*& function) {
    function = reinterpret_cast<Function*>(dlsym(handle, name));
    if (function == nullptr) {
        PyErr_Format(PyExc_ImportError, "libbowline lacks %s: install a libbowline1 as new as this package", name);
        throw Raised{};
    }
}

}  // namespace

Library find_functions(void* handle) {
    Library library;
#define BOWLINE_PYTHON_FIND(name) find_function(handle, "bowline_" #name, library.name);
    BOWLINE_PYTHON_FUNCTIONS(BOWLINE_PYTHON_FIND)
#undef BOWLINE_PYTHON_FIND
    return library;
}

}  // namespace bowline::python
