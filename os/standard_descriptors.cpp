#include "os/standard_descriptors.hpp"

#include <array>
#include <atomic>
#include <cerrno>
#include <cstring>
#include <string>

#include <fcntl.h>
#include <unistd.h>

#include "os/descriptor.hpp"

namespace bowline::os {

namespace {
std::array<std::atomic<bool>, 3> found_closed;
}  // namespace

Result<void> open_standard_descriptors() {
    for (const int descriptor : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) {
        if (fcntl(descriptor, F_GETFD) >= 0) {
            continue;
        }
        found_closed.at(static_cast<std::size_t>(descriptor)) = true;
        // open() takes the lowest free number, and unlike dup2() cannot replace what another thread has just opened.
        const int opened = open("/dev/null", O_RDWR);
        if (opened < 0) {
            const std::string why = std::strerror(errno);
            return Error{Error::Kind::system, "descriptor " + std::to_string(descriptor) +
                                                  " is closed and /dev/null cannot take its place (" + why +
                                                  "): start the program with standard input, output and error open"};
        }
        if (opened > STDERR_FILENO) {
            Descriptor(opened, InChild::kept).reset();
        }
    }
    return {};
}

bool was_closed(int descriptor) { return found_closed.at(static_cast<std::size_t>(descriptor)); }

}  // namespace bowline::os
