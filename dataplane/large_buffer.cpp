#include "dataplane/large_buffer.hpp"

#include <utility>

#include <sys/mman.h>

#include "os/prefault.hpp"
#include "os/reserve.hpp"

namespace bowline::dataplane {

LargeBuffer::LargeBuffer(std::size_t bytes) {
    void* at = os::reserve(bytes);
    if (at != MAP_FAILED) {
        bytes_ = {static_cast<std::byte*>(at), bytes};
        os::PrefaultScope::touch(bytes_);
    }
}

LargeBuffer::LargeBuffer(LargeBuffer&& other) noexcept : bytes_(std::exchange(other.bytes_, {})) {}

LargeBuffer& LargeBuffer::operator=(LargeBuffer&& other) noexcept {
    std::swap(bytes_, other.bytes_);
    return *this;
}

LargeBuffer::~LargeBuffer() {
    if (!bytes_.empty()) {
        munmap(bytes_.data(), bytes_.size());
    }
}

}  // namespace bowline::dataplane
