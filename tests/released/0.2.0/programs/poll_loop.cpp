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

    // Passes complete lines to `take` until it refuses one, which is kept for the next call.
    template <typename Take>
    void take_lines(Take&& take) {
        for (auto& [fd, input] : inputs_) {
            for (std::size_t end = input.find('\n'); end != std::string::npos; end = input.find('\n')) {
                if (!take(std::string_view(input).substr(0, end + 1))) {
                    return;
                }
                input.erase(0, end + 1);
            }
        }
    }

    // A client that does not read loses lines rather than blocking the others.
    void write_all(std::string_view text) {
        for (const auto& [fd, input] : inputs_) {
            [[maybe_unused]] const ssize_t written = ::send(fd, text.data(), text.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
        }
    }

private:
    static constexpr std::size_t kInputMax = std::size_t{64} << 10U;

    void accept() {
        const int fd = ::accept4(listener_, nullptr, nullptr, SOCK_CLOEXEC);
        if (fd >= 0 && watch(fd)) {
            inputs_[fd];
        }
    }
    void read(int fd) {
        std::string& input = inputs_[fd];
        const bool has_line = input.find('\n') != std::string::npos;
        if (input.size() >= kInputMax && has_line) {
            return;  // propagate Bowline's back-pressure
        }
        std::array<char, 4096> bytes;  // NOLINT(cppcoreguidelines-pro-type-member-init): read() fills it
        const ssize_t count = ::read(fd, bytes.data(), bytes.size());
        if (count > 0 && input.size() < kInputMax) {
            input.append(bytes.data(), static_cast<std::size_t>(count));
        } else if (!has_line) {  // otherwise drain its last lines first
            inputs_.erase(fd);
            ::close(fd);
        }
    }

    int epoll_ = -1;
    int listener_ = -1;
    std::map<int, std::string> inputs_;
};

void run(bowline::Engine& engine, Clients& clients) {
    bowline::Peer peer = engine.peers().front();
    while (interrupted == 0 && !engine.stop_requested()) {
        clients.turn();
        engine.poll([&](const bowline::Message& message) { clients.write_all(message.text()); },
                    [](const bowline::Event& event) { std::fprintf(stderr, "%s\n", event.name()); });
        clients.take_lines([&](std::string_view line) { return peer.send(line).accepted(); });
    }
}

}  // namespace

int main(int argc, char** argv) {
    const std::string name = argc > 2 ? argv[1] : "";
    if (name != "a" && name != "b") {
        std::fprintf(stderr, "usage: poll_loop a|b SOCKET [DEVICE]\n");
        return 2;
    }
    std::signal(SIGINT, [](int) { interrupted = 1; });
    std::signal(SIGTERM, [](int) { interrupted = 1; });

    Clients clients;
    if (!clients.listen(argv[2])) {
        std::fprintf(stderr, "poll_loop: %s: %s\n", argv[2], std::strerror(errno));
        return 1;
    }
    bowline::Config config;
    config.name = name;
    config.address = name == "a" ? "10.0.0.1/24" : "10.0.0.2/24";
    config.peers = {name == "a" ? bowline::PeerConfig{"b", "10.0.0.2"} : bowline::PeerConfig{"a", "10.0.0.1"}};
    config.device = argc > 3 ? argv[3] : "host:loop";
    auto engine = bowline::Engine::start(config);
    const bowline::Result<int> descriptor = engine ? engine->descriptor() : engine.error();
    if (!descriptor || !clients.watch(*descriptor)) {
        std::fprintf(stderr, "poll_loop: %s\n", descriptor ? std::strerror(errno) : descriptor.error().message.c_str());
        return 1;
    }
    run(*engine, clients);
    ::unlink(argv[2]);
}
