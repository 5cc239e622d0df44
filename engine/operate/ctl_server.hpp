#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <functional>
#include <list>
#include <string>
#include <string_view>
#include <thread>

#include "engine/operate/ctl_socket.hpp"
#include "os/descriptor.hpp"

namespace bowline::engine {

/// A line-based request/reply server on a Unix socket, with its own thread. Client count, request length and client
/// time are bounded. A client that exceeds a limit is notified if possible, and dropped.
///
/// Thread: one thread creates, starts and destroys it; `answer` runs on the server's thread.
class CtlServer {
public:
    struct Limits {
        std::size_t clients = 16;
        std::size_t line_bytes = std::size_t{64} << 10U;
        /// Timeout for a client to complete a request, read a reply, or idle in between.
        std::chrono::milliseconds patience{10'000};
    };
    /// Maps a request to its reply, both without a newline. May block: requests are served one at a time.
    using Answer = std::function<std::string(std::string_view)>;
    /// Formats the reply when the server itself rejects a client.
    using Refuse = std::function<std::string(std::string_view reason)>;
    /// Takes a line for the log.
    using Warn = std::function<void(const std::string&)>;

    explicit CtlServer(ListeningSocket socket) : CtlServer(std::move(socket), Limits()) {}
    CtlServer(ListeningSocket socket, const Limits& limits);
    ~CtlServer();
    CtlServer(const CtlServer&) = delete;
    CtlServer& operator=(const CtlServer&) = delete;

    /// Starts the thread, which also serves clients that have already connected, and puts the socket back if it is
    /// removed. Throws as os::start_thread() does.
    void serve(Answer answer, Refuse refuse, Warn warn = {});
    [[nodiscard]] const std::string& path() const { return socket_.path(); }

private:
    using Clock = std::chrono::steady_clock;
    struct Client {
        os::Descriptor fd;
        std::string in;
        std::string out;
        std::size_t written = 0;
        Clock::time_point deadline;
        bool last = false;  ///< close once `out` is flushed
        bool dead = false;
    };

    void run();
    void keep_socket();
    void accept();
    void turn(Client& client);
    void read(Client& client);
    void answer_lines(Client& client);
    void write(Client& client);
    [[nodiscard]] int timeout_ms() const;

    ListeningSocket socket_;
    Limits limits_;
    os::Descriptor end_;  ///< an eventfd
    Answer answer_;
    Refuse refuse_;
    Warn warn_;
    std::string trouble_;  ///< with the socket's file, as last logged
    Clock::time_point look_at_;
    std::atomic<bool> ending_{false};
    std::list<Client> clients_;
    Clock::time_point accept_at_;
    std::thread thread_;
};

}  // namespace bowline::engine
