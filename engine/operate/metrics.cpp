#include "engine/operate/metrics.hpp"

#include <cerrno>
#include <chrono>
#include <condition_variable>
#include <csignal>
#include <exception>
#include <memory>
#include <mutex>
#include <new>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include <arpa/inet.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <prometheus/exposer.h>
#include <sys/socket.h>
#include <unistd.h>

// prometheus-cpp either contains its HTTP server, or uses the system's.
#if __has_include(<prometheus/civetweb.h>)
#include <prometheus/civetweb.h>
#else
#include <civetweb.h>
#endif

#include "engine/errors.hpp"
#include "engine/operate/metric_families.hpp"
#include "engine/operate/metrics_socket.hpp"
#include "engine/operate/topic_metrics.hpp"
#include "os/cpus.hpp"
#include "os/descriptor.hpp"
#include "os/limits.hpp"
#include "os/memory_limit.hpp"
#include "os/open_descriptors.hpp"
#include "os/threads.hpp"

namespace bowline::engine {

namespace {

/// Called by the Prometheus library on each scrape.
class Collector final : public prometheus::Collectable {
public:
    Collector(const Config& config, Admin& admin) : admin_(admin), topic_metrics_(config.metrics_topics) {}
    [[nodiscard]] std::vector<prometheus::MetricFamily> Collect() const override {
        // A stalled worker gives no statistics, but its flight recorder is still readable.
        try {
            std::vector<prometheus::MetricFamily> families = metric_families(admin_.peers(), admin_.records());
            const std::lock_guard lock(mutex_);
            const TopicsReport topics = admin_.topics();
            topic_metrics_.add_to(families, topics, std::chrono::steady_clock::now());
            return families;
        } catch (const std::bad_alloc&) {
            return {};  // the server is written in C
        }
    }

private:
    Admin& admin_;
    /// Only scrapes take it. They read the topics one at a time, so that no older report follows a newer one.
    mutable std::mutex mutex_;
    mutable TopicMetrics topic_metrics_;
};

/// The HTTP server does not tell its descriptor. -1: not found.
int find_tcp_listener(const std::string& host, int port) {
    const std::vector<int> found = os::find_descriptors([&](int fd) {
        sockaddr_in bound{};
        socklen_t size = sizeof bound;
        return os::socket_option(fd, SO_ACCEPTCONN) == 1 &&
               getsockname(fd, reinterpret_cast<sockaddr*>(&bound), &size) == 0 && bound.sin_family == AF_INET &&
               bound.sin_addr.s_addr == inet_addr(host.c_str()) && ntohs(bound.sin_port) == port;
    });
    return found.empty() ? -1 : found.front();
}

/// Puts a socket that listens at `address`, such as "[::1]:9464", in the place of `listener`. Throws as the server
/// does.
void move_to_ipv6(int listener, const std::string& address) {
    const Result<os::Descriptor> fd = listen_for_metrics(address);
    if (!fd || dup3(fd->get(), listener, O_CLOEXEC) < 0) {
        throw std::system_error(errno, std::generic_category());
    }
}

/// Starts the HTTP server on threads that block signals. Each of them makes the whole process ignore SIGPIPE when it
/// starts, so its first callback restores the application's action. Throws as the server does.
std::unique_ptr<prometheus::Exposer> start_server(const std::string& address) {
    static std::mutex one_at_a_time;  // the callback takes no argument of ours
    static std::mutex mutex;
    static std::condition_variable changed;
    static struct sigaction action;
    static unsigned restored;
    static std::vector<int> cpus;
    const std::lock_guard starting(one_at_a_time);
    sigaction(SIGPIPE, nullptr, &action);
    restored = 0;
    cpus = os::ThreadCpusScope::cpus();
    mg_callbacks callbacks{};
    callbacks.init_thread = [](const mg_context* /*server*/, int thread_type) -> void* {
        const std::lock_guard lock(mutex);
        sigaction(SIGPIPE, &action, nullptr);
        if (!cpus.empty()) {
            os::confine_this_thread(cpus);
        }
        restored += thread_type <= 1 ? 1U : 0U;  // the accepting thread or an answering one
        changed.notify_one();
        return nullptr;
    };
    // The libraries do not catch std::bad_alloc. Any result but 0 makes the server close the connection instead.
    callbacks.begin_request = [](mg_connection* /*connection*/) { return os::has_spare_memory() ? 0 : 503; };
    // A silent client holds one of the two answering threads for at most three seconds.
    const std::vector<std::string> options{"listening_ports",    address, "num_threads", "2",
                                           "request_timeout_ms", "3000"};
    std::unique_ptr<prometheus::Exposer> server;
    os::create_without_signals([&] {
        // CivetCallbacks adds only a constructor, for which programs would have to link one more library.
        server = std::make_unique<prometheus::Exposer>(options, reinterpret_cast<const CivetCallbacks*>(&callbacks));
        return 0;
    });
    // The wait has a limit because the server does not report a thread that it could not start.
    std::unique_lock lock(mutex);
    changed.wait_for(lock, std::chrono::seconds(5), [] { return restored >= kMetricsThreads; });
    return server;
}

// Debian builds the server without IPv6, but it serves whatever its socket accepts: so for IPv6 it starts on any port
// of the loopback, and gets another socket.
class Endpoint final : public MetricsEndpoint {
public:
    Endpoint(const std::string& address, std::shared_ptr<Collector> collector)
        : collector_(std::move(collector)),
          first_address_(address.starts_with('[') ? "127.0.0.1:0" : address),
          exposer_(start_server(first_address_)),
          listener_(find_tcp_listener(first_address_.substr(0, first_address_.find(':')),
                                      exposer_->GetListeningPorts().at(0))) {
        if (first_address_ != address) {
            move_to_ipv6(listener_, address);
        }
        exposer_->RegisterCollectable(collector_);
    }

    [[nodiscard]] int listener() const override { return listener_; }

private:
    std::shared_ptr<Collector> collector_;
    std::string first_address_;
    std::unique_ptr<prometheus::Exposer> exposer_;
    int listener_;
};

}  // namespace

Result<std::unique_ptr<MetricsEndpoint>> MetricsEndpoint::open(const Config& config, Admin& admin) {
    const std::string& address = config.metrics;
    if (const std::string shortage = os::descriptor_shortage(kMetricsDescriptors); !shortage.empty()) {
        return Error{Error::Kind::system, fmt::format("metrics = '{}': {}", address, shortage)};
    }
    // The server overlooks it if its accepting thread is refused, and then never stops.
    os::require_threads(kMetricsThreads);
    try {
        return std::unique_ptr<MetricsEndpoint>(
            std::make_unique<Endpoint>(address, std::make_shared<Collector>(config, admin)));
    } catch (const std::exception& error) {
        // The server does not say why it failed, so ask the kernel.
        BOWLINE_TRY(listen_for_metrics(address));
        return Error{
            Error::Kind::system,
            fmt::format("metrics = '{}': cannot listen there ({}): is the address this machine's, and the port "
                        "free (`ss -ltn`)?",
                        address, error.what())};
    }
}

}  // namespace bowline::engine
