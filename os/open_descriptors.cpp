#include "os/open_descriptors.hpp"

#include <cstdlib>
#include <cstring>
#include <filesystem>

#include <sys/socket.h>
#include <sys/un.h>

namespace bowline::os {
namespace {

std::string path_of(int fd, int (*get_name)(int, sockaddr*, socklen_t*)) {
    sockaddr_un address{};
    socklen_t size = sizeof address;
    if (get_name(fd, reinterpret_cast<sockaddr*>(&address), &size) != 0 || address.sun_family != AF_UNIX) {
        return {};
    }
    return {address.sun_path, strnlen(address.sun_path, sizeof address.sun_path)};
}

}  // namespace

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

std::string local_path(int fd) { return path_of(fd, getsockname); }
std::string remote_path(int fd) { return path_of(fd, getpeername); }

}  // namespace bowline::os
