#include "engine/operate/services.hpp"

#include "engine/operate/ctl_call.hpp"
#include "engine/operate/ctl_desk.hpp"
#include "os/descriptor.hpp"

namespace bowline::engine {

Services::~Services() {
    if (metrics_ != nullptr) {
        os::leave_to_children(metrics_->listener());
    }
}

Result<void> Services::do_without(const char* what, const Error& error) const {
    if (options_.require_operator_sockets) {
        return error;
    }
    log_(control::LogLevel::warning, std::string("running without ") + what + ": " + error.message);
    return {};
}

Result<void> Services::listen() {
    const bool is_auto = config_.control_socket == "auto";
    if (config_.control_socket == "none") {
        return {};
    }
    const Result<std::string> path =
        is_auto ? choose_socket_path(config_.name, control_folders()) : Result<std::string>(config_.control_socket);
    Result<ListeningSocket> socket = path ? ListeningSocket::at(*path) : path.error();
    if (!socket) {
        return do_without("a control socket", socket.error());
    }
    control_ = std::make_unique<CtlServer>(*std::move(socket));
    return {};
}

Result<void> Services::serve(Admin& admin, const Reload& reload) {
    if (control_ != nullptr) {
        const RequestStop stop = [this] { return request_stop(); };
        control_->serve(
            [&admin, stop, reload](std::string_view line) { return answer_call(admin, stop, reload, line); },
            [](std::string_view reason) {
                return write_refusal({Error::Kind::system, std::string(reason)});
            },
            [log = log_](const std::string& line) { log(control::LogLevel::warning, line); });
    }
    if (config_.metrics == "none") {
        return {};
    }
    Result<std::unique_ptr<MetricsEndpoint>> metrics = MetricsEndpoint::open(config_, admin);
    if (!metrics) {
        return do_without("metrics", metrics.error());
    }
    metrics_ = *std::move(metrics);
    os::close_in_children(metrics_->listener());
    return {};
}

Result<void> Services::request_stop() {
    if (options_.on_stop_request) {
        options_.on_stop_request();
        return {};
    }
    if (!stop_request_.is_heeded) {
        return Error{Error::Kind::misuse,
                     "this program does not check Engine::stop_requested(): stop it as its own documentation says"};
    }
    stop_request_.is_made = true;
    alarm_.ring();
    return {};
}

}  // namespace bowline::engine
