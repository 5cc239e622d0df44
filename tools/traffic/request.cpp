// `bowline request`: sends one request, and prints the reply.
#include "bowline/request.hpp"

#include <cerrno>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <optional>
#include <string>
#include <string_view>

#include <fmt/format.h>
#include <unistd.h>

#include "tools/cli/command.hpp"
#include "tools/output/standard_output.hpp"
#include "tools/session/nap.hpp"
#include "tools/session/session.hpp"
#include "tools/support/system.hpp"

namespace bowline::tools {

namespace {

struct RequestOptions {
    CommonOptions common;
    std::string peer;
    std::optional<std::string> body;  ///< nothing: standard input
    bool lines = false;
    Duration timeout = Duration::s(10);
};

class Requester {
public:
    Requester(Session& session, Duration timeout) : session_(session), timeout_(timeout) {}

    /// Returns the reply's body.
    Result<std::string> ask(const std::string& body) {
        const Peer peer = session_.peer;
        const Result<int> descriptor = session_.engine.descriptor();
        const Result<void> up = descriptor ? wait_for_peer(session_, peer, *this, timeout_) : descriptor.error();
        if (!up) {
            return up.error();
        }
        const SendResult sent = requests_.send(peer, std::string_view(body), std::chrono::nanoseconds(timeout_.ns()),
                                               [this](const Reply& reply) { on_reply(reply); });
        if (!sent) {
            return system_error(fmt::format("the request to '{}' was refused: {}", peer.name(),
                                            peer.explain(sent.status, body.size())));
        }
        id_ = sent.number;
        while (!answer_) {
            if (session_.engine.poll(*this) == 0) {
                nap(*descriptor, kNoDescriptor);
            }
            stop_requested() ? void(requests_.cancel(id_)) : requests_.expire();
        }
        return *answer_;
    }

    void on_message(const Message& message) {
        // `bowline echo` returns the request itself.
        if (const std::optional<Request> echoed = Request::from(message);
            echoed && echoed->id == id_ && echoed->peer == session_.peer) {
            on_reply({.id = id_, .bytes = echoed->bytes});
        }
        requests_.on_message(message);
    }
    void on_event(const Event& event) { requests_.on_event(event); }

private:
    void on_reply(const Reply& reply) {
        if (answer_) {
            return;
        }
        if (reply) {
            answer_.emplace(std::string(static_cast<const char*>(static_cast<const void*>(reply.bytes.data())),
                                        reply.bytes.size()));
            return;
        }
        const std::string why = reply.outcome == Reply::Outcome::timed_out
                                    ? "within --timeout " + format_duration(timeout_)
                                : reply.outcome == Reply::Outcome::cancelled ? "before the interruption"
                                : reply.outcome == Reply::Outcome::peer_down ? "before it went down"
                                                                             : "because the request was not delivered";
        answer_.emplace(system_error(fmt::format("no reply from '{}' {}; {}", session_.peer.name(), why,
                                                 reply.certainty == Certainty::undelivered
                                                     ? "it has not had the request, so it is safe to send it again"
                                                     : "it may have acted on the request")));
    }

    Session& session_;
    Duration timeout_;
    Requests requests_;
    std::uint64_t id_ = 0;
    std::optional<Result<std::string>> answer_;
};

Result<std::string> read_request_body(const CommonOptions& common) {
    const Result<Config> config = common.config();
    if (!config) {
        return config.error();
    }
    std::string body(std::size_t{config->message_max} + 1, '\0');
    body.resize(std::fread(body.data(), 1, body.size(), stdin));
    if (std::ferror(stdin) != 0) {
        return stop_requested() ? interrupted_error("while reading standard input")
                                : system_error("cannot read standard input: " + explain_file_errno(errno));
    }
    if (body.size() > config->message_max) {
        return system_error(fmt::format(
            "standard input is longer than message_max, which is {}; raise it with -o message_max=SIZE, on both nodes",
            config->message_max));
    }
    return body;
}

Result<void> run_request(const RequestOptions& options) {
    if (options.timeout.ns() == 0) {
        return usage_error("--timeout 0s: must be above 0");
    }
    const Result<std::string> body = options.body ? *options.body : read_request_body(options.common);
    if (!body) {
        return body.error();
    }
    Result<Session> session = start_session(options.common, options.peer);
    if (!session) {
        return session.error();
    }
    Result<std::string> reply = Requester(*session, options.timeout).ask(*body);
    session->engine.stop();
    if (!reply) {
        return reply.error();
    }
    if (options.lines || (::isatty(STDOUT_FILENO) != 0 && !reply->ends_with('\n'))) {
        *reply += '\n';
    }
    return std::fwrite(reply->data(), 1, reply->size(), stdout) == reply->size() ? Result<void>() : output_error(errno);
}

void bind_request(Command& command, RequestOptions& options) {
    command.add_option("PEER", options.peer, "the node that answers").required();
    const auto take_body = [&options](const std::string& text) {
        options.body = text;
        return std::string();
    };
    command.add_option_function("MESSAGE", take_body, "the request's body; by default, all of standard input");
    bind_common_with_defaults(command, options.common);
    command.add_flag("--lines", options.lines, "write a newline after the reply, as on a terminal");
    add_duration(command, "--timeout", options.timeout, "how long to wait for the peer, and then for its reply");
    command.footer(
        "The peer is a program that answers requests, or `bowline echo`. Exits with 1 if there was no reply, and\n"
        "then says whether the peer may have acted on the request. The request is never sent twice.");
}

}  // namespace

void add_request(Command& root, Run& chosen) {
    add_command<RequestOptions>(root, chosen, "request", "send a request to a peer, and print its reply", bind_request,
                                run_request);
}

}  // namespace bowline::tools
