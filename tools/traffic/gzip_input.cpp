#include "tools/traffic/gzip_input.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>
#include <span>
#include <utility>

#include <fcntl.h>
#include <unistd.h>
#include <zlib.h>

#include "tools/session/disk_thread.hpp"

namespace bowline::tools {

namespace {

constexpr int kGzipFirstByte = 0x1f;

// gzread() would be shorter, but it waits for a full buffer even on plain input, which delays a live capture in a pipe.
struct Inflater {
    UniqueFile file;
    z_stream stream{};
    int status = Z_OK;
    std::array<Bytef, 16384> input{};
};

ssize_t read_inflated(void* cookie, char* out, std::size_t size) {
    Inflater& self = *static_cast<Inflater*>(cookie);
    z_stream& stream = self.stream;
    const auto room = static_cast<uInt>(std::min<std::size_t>(size, INT_MAX));
    stream.next_out = reinterpret_cast<Bytef*>(out);
    stream.avail_out = room;
    while (stream.avail_out == room) {
        if (stream.avail_in == 0) {
            stream.next_in = self.input.data();
            stream.avail_in = static_cast<uInt>(std::fread(self.input.data(), 1, self.input.size(), self.file.get()));
            if (std::ferror(self.file.get()) != 0) {
                return -1;
            }
        }
        if (self.status == Z_STREAM_END) {
            if (stream.avail_in == 0) {
                return 0;
            }
            self.status = inflateReset(&stream);  // a file may have several members (RFC 1952 §2.2)
        }
        if (self.status != Z_OK) {
            errno = EBADMSG;
            return -1;
        }
        self.status = inflate(&stream, Z_NO_FLUSH);
    }
    return room - stream.avail_out;
}

int close_inflater(void* cookie) {
    const std::unique_ptr<Inflater> self(static_cast<Inflater*>(cookie));
    inflateEnd(&self->stream);
    return 0;
}

struct DiskInput {
    UniqueFile file;
    std::array<char, 65536> buffer{};
};

/// Returns a stream that reads `file` through read_from_disk(), or null if there is no memory.
UniqueFile as_disk_input(UniqueFile file) {
    const auto read_input = [](void* cookie, char* out, std::size_t size) {
        return read_from_disk(::fileno(static_cast<DiskInput*>(cookie)->file.get()),
                              std::as_writable_bytes(std::span(out, size)));
    };
    const auto close_input = [](void* cookie) {
        delete static_cast<DiskInput*>(cookie);
        return 0;
    };
    auto* const input = new DiskInput{.file = std::move(file)};
    UniqueFile stream(::fopencookie(input, "r", {read_input, nullptr, nullptr, close_input}));
    if (stream == nullptr) {
        close_input(input);
    } else {
        std::setvbuf(stream.get(), input->buffer.data(), _IOFBF, input->buffer.size());
    }
    return stream;
}

}  // namespace

UniqueFile open_decompressed(const std::string& path) {
    UniqueFile file(path == "-" ? ::fdopen(::fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0), "rb")
                                : std::fopen(path.c_str(), "rbe"));
    if (file != nullptr && is_on_disk(::fileno(file.get()))) {
        file = as_disk_input(std::move(file));
    }
    if (file == nullptr || peek(file.get()) != kGzipFirstByte) {
        return file;
    }
    constexpr int kGzipHeader = 16;
    auto* const inflater = new Inflater{.file = std::move(file)};
    UniqueFile inflated;
    if (inflateInit2(&inflater->stream, MAX_WBITS + kGzipHeader) == Z_OK) {
        inflated.reset(::fopencookie(inflater, "r", {read_inflated, nullptr, nullptr, close_inflater}));
    }
    if (inflated == nullptr) {
        close_inflater(inflater);
        errno = ENOMEM;
    }
    return inflated;
}

}  // namespace bowline::tools
