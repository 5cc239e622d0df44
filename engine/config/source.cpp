#include "engine/config/source.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <optional>

#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include "engine/config/peer.hpp"
#include "engine/config/permissions.hpp"
#include "os/descriptor.hpp"
#include "protocol/letter_case.hpp"
#include "protocol/printable.hpp"
#include "protocol/settings_text.hpp"

namespace bowline::engine {

namespace {

constexpr std::size_t kBytesMax = std::size_t{16} << 20U;
// Outside strings, only the few keys that take a fraction have a dot.
constexpr std::size_t kDotsMax = 256;
// A named pipe's writer may have been started together with us.
constexpr int kWriterWaitMs = 250;
constexpr int kSilenceSeconds = 30;

Error unreadable(const std::string& path, const std::string& why) {
    return {Error::Kind::configuration, path + ": cannot read the configuration: " + why};
}

bool stays_silent(int fd, int timeout_ms) {
    pollfd polled = {.fd = fd, .events = POLLIN, .revents = 0};
    return ::poll(&polled, 1, timeout_ms) == 0;
}

Result<std::string> read_all(int fd, const std::string& path) {
    static_cast<void>(stays_silent(fd, kWriterWaitMs));
    std::string text;
    std::array<char, 16384> chunk{};
    while (text.size() <= kBytesMax) {
        const ssize_t got = ::read(fd, chunk.data(), chunk.size());
        if (got == 0) {
            break;
        }
        if (got > 0) {
            text.append(chunk.data(), static_cast<std::size_t>(got));
        } else if (errno != EAGAIN && errno != EINTR) {
            return unreadable(path, std::strerror(errno));
        } else if (stays_silent(fd, kSilenceSeconds * 1000)) {
            return unreadable(path, "the pipe has been silent for " + std::to_string(kSilenceSeconds) + " s");
        }
    }
    return text;
}

// The length of the TOML string that `text` starts with, quotes included.
std::size_t string_length(std::string_view text) {
    const char quote = text.front();
    const std::string closing(text.starts_with(std::string(3, quote)) ? 3 : 1, quote);
    for (std::size_t at = closing.size(); at < text.size(); ++at) {
        if (quote == '"' && text[at] == '\\') {
            ++at;
        } else if (text.substr(at).starts_with(closing)) {
            return text.find_first_not_of(quote, at);  // a multi-line string may end in quotes of its own
        } else if (text[at] == '\n' && closing.size() == 1) {
            break;  // the parser stops here too
        }
    }
    return text.size();
}

/// Counts a file's tables, so that the parser never gets far more than can be valid.
class TableCount {
public:
    /// Takes the text from a character on that is neither in a comment nor after the first of a string.
    std::optional<std::string> step(std::string_view rest) {
        const char next = rest.front();
        if (starts_line_ && depth_ == 0 && next != ' ' && next != '\t') {
            const std::string_view start = rest.substr(0, 64);
            key_ = start.substr(std::min(start.find_first_not_of("[ \t\"'\xEF\xBB\xBF"), start.size()));
            key_ = key_.substr(0, key_.find_first_of("] \t\"'=\r\n"));
            starts_line_ = false;
        }
        starts_line_ = starts_line_ || (next == '\n' && depth_ == 0);
        depth_ += next == '[' ? 1 : next == ']' ? -1 : 0;
        return rest.starts_with("[[") || next == '{' ? add_table() : std::nullopt;
    }

private:
    std::optional<std::string> add_table() {
        if (protocol::same_word(key_, "peer") || protocol::same_word(key_, "node")) {
            return ++peers_ > kPeersMax ? std::optional(too_many_peers()) : std::nullopt;
        }
        if (++others_ <= kPeersMax) {
            return std::nullopt;
        }
        return "too many '" + protocol::excerpt(key_) + "' tables: " +
               (protocol::same_word(key_, "permission")
                    ? too_many_rules()
                    : "a file can have " + std::to_string(kPeersMax) + " tables besides its peers");
    }

    std::string_view key_;  ///< of the present setting or table header
    bool starts_line_ = true;
    int depth_ = 0;
    std::size_t peers_ = 0;
    std::size_t others_ = 0;
};

}  // namespace

Result<std::string> read_config_text(const std::string& path) {
    struct stat status {};
    if (::stat(path.c_str(), &status) != 0) {
        return unreadable(path, std::strerror(errno));
    }
    const bool is_pipe = S_ISFIFO(status.st_mode);
    if (!is_pipe && !S_ISREG(status.st_mode) && !S_ISDIR(status.st_mode)) {
        return unreadable(path, "not a regular file or a pipe");
    }
    const os::Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
    if (!file) {
        return unreadable(path, std::strerror(errno));
    }
    Result<std::string> text = read_all(file.get(), path);
    // A reload must not mistake a drained pipe for a configuration without peers.
    if (is_pipe && text && text->empty()) {
        return unreadable(path, "the pipe is empty; it needs a writer, and can be read only once");
    }
    return text;
}

Result<void> check_config_text(std::string_view text, const std::string& source) {
    if (text.size() > kBytesMax) {
        return Error{Error::Kind::configuration, source + ": the configuration is larger than " +
                                                     protocol::format_size(kBytesMax) + ": is it the right file?"};
    }
    std::string_view rest = text;
    const auto refused = [&](const std::string& why) {
        const std::ptrdiff_t line = 1 + std::count(text.data(), rest.data(), '\n');
        return Error{Error::Kind::configuration, source + ':' + std::to_string(line) + ": " + why};
    };
    if (protocol::looks_like_utf16(text)) {
        return refused("the file looks like UTF-16; save it as UTF-8");
    }
    if (text.contains('\r') && !text.contains('\n')) {
        return refused("lines end in CR alone; TOML needs LF or CR LF");
    }
    std::size_t dots = 0;
    TableCount tables;
    while (!rest.empty()) {
        if (const std::optional<std::string> why = tables.step(rest)) {
            return refused(*why);
        }
        std::size_t length = 1;
        if (rest.front() == '#') {
            length = rest.find('\n');
        } else if (rest.front() == '"' || rest.front() == '\'') {
            length = string_length(rest);
        } else if (rest.front() == '.' && ++dots > kDotsMax) {
            return refused("too many dots outside strings: keys have none, and addresses go in quotes");
        }
        rest.remove_prefix(std::min(length, rest.size()));
    }
    return {};
}

}  // namespace bowline::engine
