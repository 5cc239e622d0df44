#include "engine/operate/services.hpp"

#include <atomic>
#include <mutex>

#include <pthread.h>
#include <unistd.h>

#include "engine/observe/log.hpp"
#include "engine/operate/ctl_call.hpp"
#include "engine/operate/ctl_desk.hpp"
#include "engine/state.hpp"

namespace bowline::engine {

namespace {

std::atomic<int> control_listener{-1};
std::atomic<int> metrics_listener{-1};

void close_listeners_in_child() {
    for (std::atomic<int>* const listener : {&control_listener, &metrics_listener}) {
        if (const int fd = listener->exchange(-1); fd >= 0) {
            ::close(fd);
        }
    }
}

}  // namespace

Services::~Services() {
    control_listener = -1;
    metrics_listener = -1;
}

Result<void> Services::do_without(const char* what, const Error& error) const {
    if (serving_.must_listen) {
        return error;
    }
    make_log_sink(state_.logger)(control::LogLevel::warning,
                                 std::string("running without ") + what + ": " + error.message);
    return {};
}

Result<void> Services::listen() {
    static std::once_flag once;
    std::call_once(once, pthread_atfork, nullptr, nullptr, close_listeners_in_child);
    const Config& config = state_.config;
    const bool is_auto = config.control_socket == "auto";
    if (config.control_socket == "none" || (is_auto && !serving_.auto_listens)) {
        return {};
    }
    const Result<std::string> path =
        is_auto ? choose_socket_path(config.name, control_folders()) : Result<std::string>(config.control_socket);
    Result<ListeningSocket> socket = path ? ListeningSocket::at(*path) : path.error();
    if (!socket) {
        return do_without("a control socket", socket.error());
    }
    control_listener = socket->fd();
    control_ = std::make_unique<CtlServer>(*std::move(socket));
    return {};
}

Result<void> Services::serve() {
    if (control_ != nullptr) {
        const RequestStop stop = [this] { return request_stop(); };
        control_->serve(
            [this, stop](std::string_view line) { return answer_call(*state_.admin, stop, line); },
            [](std::string_view reason) {
                return write_refusal({Error::Kind::system, std::string(reason)});
            },
            [log = make_log_sink(state_.logger)](const std::string& line) { log(control::LogLevel::warning, line); });
    }
    if (state_.config.metrics == "none") {
        return {};
    }
    Result<std::unique_ptr<MetricsEndpoint>> metrics = MetricsEndpoint::open(state_.config.metrics, *state_.admin);
    if (!metrics) {
        return do_without("metrics", metrics.error());
    }
    metrics_ = *std::move(metrics);
    metrics_listener = metrics_->listener();
    return {};
}

Result<void> Services::request_stop() {
    if (serving_.on_stop != nullptr) {
        serving_.on_stop();
        return {};
    }
    if (!state_.heeds_stop) {
        return Error{Error::Kind::misuse,
                     "this program does not check Engine::stop_requested(): stop it as its own documentation says"};
    }
    state_.stop_asked = true;
    state_.alarm->ring();
    return {};
}

std::string control_socket_of(const Engine& engine) { return detail::Access::state(engine).services->socket_path(); }

}  // namespace bowline::engine
