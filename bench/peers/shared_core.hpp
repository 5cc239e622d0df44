#pragma once

#include <cerrno>
#include <cstdint>
#include <string>
#include <utility>

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "bench/peers/options.hpp"
#include "os/descriptor.hpp"

namespace bowline::bench {

/// Lets the polling threads of both ends use one core, so that the other is free for a dedicated worker. Only one of
/// them runs at a time. The other sleeps until it gets a byte over a Unix socket.
///
/// Create it when this end no longer needs the other to connect. Until both have one, and once the other end has gone,
/// nobody sleeps.
class SharedCore {
public:
    explicit SharedCore(const PeerOptions& options) {
        const std::string path = options.folder + "/core.sock";
        if (options.folder.empty() || path.size() >= sizeof(address_.sun_path)) {
            throw PeerError("--share-core needs a --folder, whose path has at most 97 bytes");
        }
        address_.sun_family = AF_UNIX;
        path.copy(address_.sun_path, path.size());
        if (options.role != PeerOptions::Role::serve) {
            return;
        }
        listener_ = os::Descriptor(socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
        if (::bind(listener_.get(), address(), sizeof(address_)) != 0 || listen(listener_.get(), 1) != 0) {
            throw PeerError("--share-core: cannot listen at '" + path + "': " + os::explain_errno(errno));
        }
    }
    SharedCore(const SharedCore&) = delete;
    SharedCore& operator=(const SharedCore&) = delete;
    ~SharedCore() {
        if (listener_) {
            unlink(address_.sun_path);
        }
    }

    /// `work`: the messages that this end has sent or received since the last call. It keeps the core while it has
    /// work, but not so long that the other end's acknowledgements become overdue.
    void after_poll(std::uint64_t work) {
        work_ += work;
        if (work == 0 || work_ >= kWorkMax) {
            work_ = 0;
            link_ ? hand_over() : meet();
        }
    }

private:
    static constexpr std::uint64_t kWorkMax = 2048;

    [[nodiscard]] const sockaddr* address() const { return reinterpret_cast<const sockaddr*>(&address_); }

    /// The client has the core first.
    void meet() {
        if (listener_) {
            link_ = os::Descriptor(accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC));
            if (link_) {
                await();
            }
        } else if (os::Descriptor trial(socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
                   ::connect(trial.get(), address(), sizeof(address_)) == 0) {
            link_ = std::move(trial);
        }
    }

    void hand_over() {
        const char token = 0;
        if (::send(link_.get(), &token, 1, MSG_NOSIGNAL) == 1) {
            await();
        }
    }

    /// Also ends with a signal, or with the other end.
    void await() {
        char token = 0;
        static_cast<void>(::recv(link_.get(), &token, 1, 0));
    }

    sockaddr_un address_{};
    os::Descriptor listener_;  ///< the server's
    os::Descriptor link_;
    std::uint64_t work_ = 0;  ///< since this end has got the core
};

}  // namespace bowline::bench
