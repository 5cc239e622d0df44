#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "bowline/config.hpp"
#include "engine/etcd/certificates.hpp"
#include "protocol/time.hpp"

namespace bowline::engine::etcd {

/// In each error that says how etcd must be set up for its JSON gateway to work.
inline constexpr std::string_view kAboutGateway = "etcd's JSON gateway";

/// HTTP and TLS through libcurl: one request at a time, and one streamed response on a connection of its own. Uses no
/// proxy and follows no redirect. An error is of kind `configuration` if a certificate is at fault.
///
/// Thread: one, except for interrupt().
class Http {
public:
    struct Request {
        std::string url;
        std::string body;
        std::string token;  ///< empty: none
        /// Only for a request that is safe to repeat. While post() has no answer, it also sends the request to these
        /// URLs in turn, five times a second, and takes the first answer. It goes on waiting for the earlier ones, so
        /// a server that is only slow is still heard.
        std::vector<std::string> repeat_at = {};
    };
    struct Response {
        std::int64_t status = 0;
        std::string body;
        std::optional<std::int64_t> date_s;   ///< the server's clock, since the Unix epoch
        std::optional<Validity> certificate;  ///< only on a new TLS connection
        std::string url;                      ///< that has answered
    };

    /// Fails in a build without etcd, as every request then does.
    static Result<void> check_built();

    explicit Http(const Config& config);
    ~Http();
    Http(const Http&) = delete;
    Http& operator=(const Http&) = delete;

    Result<Response> post(const Request& request);
    /// Sends all at once. `on_answer` gets the body of each answer with the status 200, and returns how much longer
    /// the others may take at most.
    std::vector<Result<Response>> post_all(const std::vector<Request>& requests,
                                           const std::function<protocol::Duration(const std::string&)>& on_answer);
    /// Whether the last post() failed for lack of an answer in time.
    [[nodiscard]] bool timed_out() const { return timed_out_; }
    /// Closes all connections. The next one reads the files of the certificates again.
    void hang_up();

    /// Replaces the stream.
    Result<void> open_stream(const Request& request);
    void close_stream();
    /// The whole lines that have arrived, if any do within `patience`. Error: the stream has ended.
    Result<std::string> read_lines(protocol::Duration patience);
    void pause(protocol::Duration duration);

    /// Any thread: makes the current call and later ones return at once.
    void interrupt();
    [[nodiscard]] bool interrupted() const { return interrupted_; }
    /// Allows calls again, each for at most `timeout`.
    void resume(protocol::Duration timeout);

private:
    struct Transfer;

    Result<std::unique_ptr<Transfer>> begin(const Request& request);
    /// Waits for `first`, and repeats its request meanwhile. Returns the transfer that counts, which may be unfinished.
    std::unique_ptr<Transfer> await_answer(const Request& request, std::unique_ptr<Transfer> first);
    Result<Response> finish(std::unique_ptr<Transfer> awaited);
    /// Ends a transfer without waiting for its name lookup.
    void drop(std::unique_ptr<Transfer> transfer);
    /// Closes the connections of a CURLM that is no longer in use, and frees it.
    void dispose(void* multi);
    template <typename Condition>
    void run_until(protocol::Duration patience, Condition condition);

    std::string ca_file_;
    std::string cert_file_;
    std::string key_file_;
    protocol::Duration timeout_;
    std::mutex multi_mutex_;  ///< between hang_up() and interrupt()
    void* multi_ = nullptr;   ///< a CURLM
    bool timed_out_ = false;
    bool was_answered_ = false;  ///< ever, by any endpoint
    std::unique_ptr<Transfer> stream_;
    std::vector<std::unique_ptr<Transfer>> dropped_;  ///< until their name lookups end
    std::atomic<bool> interrupted_{false};
};

}  // namespace bowline::engine::etcd
