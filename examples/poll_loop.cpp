// A Bowline node inside an existing epoll loop: run `poll_loop a /tmp/a.sock` and `poll_loop b /tmp/b.sock`. Lines
// written to one node's Unix socket reach all clients of the other's:
//
//     socat - UNIX-CONNECT:/tmp/a.sock
//
// The engine's descriptor is one more in the epoll set, so the loop sleeps until either side has work.
#include <array>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstring>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "bowline/bowline.hpp"

namespace {

volatile std::sig_atomic_t interrupted = 0;

// The application's existing loop: clients of a Unix socket, each with a buffer of unconsumed input.
class Clients {
public:
    bool listen(const std::string& path) {
        sockaddr_un address{};
        address.sun_family = AF_UNIX;
        if (path.size() >= sizeof address.sun_path) {
            errno = ENAMETOOLONG;
            return false;
        }
        std::memcpy(address.sun_path, path.data(), path.size());
        ::unlink(path.c_str());
        epoll_ = ::epoll_create1(EPOLL_CLOEXEC);
        listener_ = ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
        return ::bind(listener_, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0 &&
               ::listen(listener_, 16) == 0 && watch(listener_);
    }

    bool watch(int fd) {
        epoll_event event{.events = EPOLLIN, .data = {.fd = fd}};
        return ::epoll_ctl(epoll_, EPOLL_CTL_ADD, fd, &event) == 0;
    }

    // Sleeps until a descriptor is ready, and serves it if it is ours.
    void turn() {
        epoll_event ready{};
        const int fd = ::epoll_wait(epoll_, &ready, 1, -1) == 1 ? ready.data.fd : -1;
        if (fd == listener_) {
            accept();
        } else if (inputs_.contains(fd)) {
            read(fd);
        }
    }

    // Passes complete lines to `take`. A client whose line is refused is not read until a later call has passed it on,
    // so that back-pressure reaches the client.
    template <typename Take>
    void take_lines(Take&& take) {
        for (auto& [fd, input] : inputs_) {
            std::size_t end = input.find('\n');
            for (; end != std::string::npos && take(std::string_view(input).substr(0, end + 1));
                 end = input.find('\n')) {
                input.erase(0, end + 1);
            }
            if (end != std::string::npos && paused_.insert(fd).second) {
                ::epoll_ctl(epoll_, EPOLL_CTL_DEL, fd, nullptr);
            } else if (end == std::string::npos && paused_.erase(fd) != 0) {
                watch(fd);
            }
        }
    }

    // A client that does not read loses lines rather than blocking the others. One that had room for only a part of a
    // line is disconnected.
    void write_all(std::string_view text) {
        for (const auto& [fd, input] : inputs_) {
            const ssize_t written = ::send(fd, text.data(), text.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
            if (written > 0 && static_cast<std::size_t>(written) < text.size()) {
                ::shutdown(fd, SHUT_RDWR);
            }
        }
    }

private:
    static constexpr std::size_t kLineMax = std::size_t{64} << 10U;

    void accept() {
        const int fd = ::accept4(listener_, nullptr, nullptr, SOCK_CLOEXEC);
        if (fd >= 0 && watch(fd)) {
            inputs_[fd];
        }
    }
    void read(int fd) {
        std::string& input = inputs_[fd];
        std::array<char, 4096> bytes;  // NOLINT(cppcoreguidelines-pro-type-member-init): read() fills it
        const ssize_t count = ::read(fd, bytes.data(), bytes.size());
        if (count > 0 && input.size() < kLineMax) {
            input.append(bytes.data(), static_cast<std::size_t>(count));
        } else {
            inputs_.erase(fd);
            ::close(fd);
        }
    }

    int epoll_ = -1;
    int listener_ = -1;
    std::map<int, std::string> inputs_;
    std::set<int> paused_;
};

void run(bowline::Engine& engine, bowline::Peer peer, Clients& clients) {
    const auto on_message = [&](const bowline::Message& message) {
        if (message.peer() == peer) {
            clients.write_all(message.text());
        }
    };
    const auto on_event = [](const bowline::Event& event) { std::fprintf(stderr, "%s\n", event.name()); };
    while (interrupted == 0 && !engine.stop_requested()) {
        clients.turn();
        engine.poll(on_message, on_event);
        clients.take_lines([&](std::string_view line) { return peer.send(line).accepted(); });
    }
    engine.stop(on_message, on_event);
}

}  // namespace

int main(int argc, char** argv) {
    const std::string name = argc > 2 ? argv[1] : "";
    if (name != "a" && name != "b") {
        std::fprintf(stderr, "usage: poll_loop a|b SOCKET [host:GROUP]\n");
        return 2;
    }
    std::signal(SIGINT, [](int) { interrupted = 1; });
    std::signal(SIGTERM, [](int) { interrupted = 1; });

    Clients clients;
    if (!clients.listen(argv[2])) {
        std::fprintf(stderr, "poll_loop: %s: %s\n", argv[2], std::strerror(errno));
        return 1;
    }
    auto engine = bowline::Engine::start({.name = name, .device = argc > 3 ? argv[3] : "host"});
    const auto peer = engine ? engine->peer(name == "a" ? "b" : "a") : engine.error();
    const auto descriptor = peer ? engine->descriptor() : peer.error();
    if (!descriptor || !clients.watch(*descriptor)) {
        std::fprintf(stderr, "poll_loop: %s\n", descriptor ? std::strerror(errno) : descriptor.error().message.c_str());
        return 1;
    }
    run(*engine, *peer, clients);
    ::unlink(argv[2]);
}
