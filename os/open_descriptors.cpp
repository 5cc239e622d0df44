#include "os/open_descriptors.hpp"

#include <cstdlib>
#include <filesystem>

#include <sys/socket.h>

namespace bowline::os {

std::vector<int> open_descriptors() {
    std::vector<int> descriptors;
    std::error_code ignored;
    for (const std::filesystem::directory_entry& entry :
         std::filesystem::directory_iterator("/proc/self/fd", ignored)) {
        descriptors.push_back(std::atoi(entry.path().filename().c_str()));
    }
    return descriptors;
}

std::vector<int> find_descriptors(const std::function<bool(int fd)>& matches) {
    std::vector<int> descriptors = open_descriptors();
    std::erase_if(descriptors, std::not_fn(matches));
    return descriptors;
}

int socket_option(int fd, int option) {
    int value = -1;
    socklen_t size = sizeof value;
    return getsockopt(fd, SOL_SOCKET, option, &value, &size) == 0 ? value : -1;
}

}  // namespace bowline::os
