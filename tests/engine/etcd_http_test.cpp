// Each test runs on the installed libcurl, and with the options hidden that came with 7.87.
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdarg>
#include <mutex>
#include <string>
#include <string_view>
#include <thread>

#include <arpa/inet.h>
#include <curl/curl.h>
#include <dlfcn.h>
#include <gtest/gtest.h>
#include <netdb.h>
#include <poll.h>
#include <unistd.h>

#include "engine/etcd/http.hpp"

namespace bowline::engine::etcd {
namespace {

constexpr std::string_view kSlowName = "slow.invalid";
constexpr std::chrono::seconds kPatience{20};

std::atomic<bool> is_old_curl{false};

/// Holds lookups of kSlowName until it is told to answer, or has run out of patience.
struct SlowResolver {
    std::mutex mutex;
    std::condition_variable changed;
    bool answers = false;
    int waiting = 0;

    void hold() {
        std::unique_lock lock(mutex);
        ++waiting;
        changed.notify_all();
        changed.wait_for(lock, kPatience, [this] { return answers; });
        --waiting;
        changed.notify_all();
    }
    void set_answers(bool on) {
        const std::lock_guard lock(mutex);
        answers = on;
        changed.notify_all();
    }
    bool comes_to_hold(int lookups) {
        std::unique_lock lock(mutex);
        return changed.wait_for(lock, kPatience, [&] { return waiting == lookups; });
    }
};

SlowResolver& slow_resolver() {
    static auto* resolver = new SlowResolver;  // libcurl's threads may outlive the tests
    return *resolver;
}

struct EtcdHttp : testing::TestWithParam<bool> {
    EtcdHttp() {
        is_old_curl = GetParam();
        slow_resolver().set_answers(false);
        sockaddr_in address{.sin_family = AF_INET, .sin_port = 0, .sin_addr = {htonl(INADDR_LOOPBACK)}, .sin_zero = {}};
        socklen_t bytes = sizeof address;
        EXPECT_EQ(bind(listener, reinterpret_cast<sockaddr*>(&address), bytes), 0);
        EXPECT_EQ(listen(listener, 8), 0);
        getsockname(listener, reinterpret_cast<sockaddr*>(&address), &bytes);
        port = ntohs(address.sin_port);
        config.etcd_timeout_ns = std::chrono::nanoseconds(kPatience).count();
    }
    ~EtcdHttp() override {
        slow_resolver().set_answers(true);
        EXPECT_TRUE(slow_resolver().comes_to_hold(0));
        close(listener);
    }

    [[nodiscard]] Http::Request request(std::string_view host, const std::string& body = "{}") const {
        return {"http://" + std::string(host) + ":" + std::to_string(port) + "/", body, ""};
    }

    [[nodiscard]] bool is_called(std::chrono::milliseconds within) const {
        pollfd polled{.fd = listener, .events = POLLIN, .revents = 0};
        return poll(&polled, 1, static_cast<int>(within.count())) == 1;
    }

    /// Posts to a server that answers one connection with these headers.
    Result<Http::Response> exchange(Http& http, const std::string& headers) const {
        const std::jthread server([&] {
            ASSERT_TRUE(is_called(kPatience));
            const int connection = accept(listener, nullptr, nullptr);
            char byte = 0;
            while (byte != '}' && read(connection, &byte, 1) == 1) {
            }
            const std::string answer = "HTTP/1.1 200 OK\r\n" + headers + "Connection: close\r\n\r\nfine";
            EXPECT_EQ(write(connection, answer.data(), answer.size()), std::ssize(answer));
            close(connection);
        });
        return http.post(request("127.0.0.1"));
    }

    int listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    std::uint16_t port = 0;
    Config config;
};

TEST_P(EtcdHttp, AnAnswerHasItsBodyAndTheServersDate) {
    Http http(config);
    const Result<Http::Response> dated = exchange(http, "date: Sun, 06 Nov 1994 08:49:37 GMT\r\n");
    ASSERT_TRUE(dated) << dated.error().message;
    EXPECT_EQ(dated->status, 200);
    EXPECT_EQ(dated->body, "fine");
    EXPECT_EQ(dated->date_s, 784'111'777);
    const Result<Http::Response> undated = exchange(http, "Dated: Sun, 06 Nov 1994 08:49:37 GMT\r\n");
    ASSERT_TRUE(undated) << undated.error().message;
    EXPECT_EQ(undated->date_s, std::nullopt);
}

TEST_P(EtcdHttp, NothingWaitsForANameLookupThatHangs) {
    config.etcd_timeout_ns = 20'000'000;
    {
        Http http(config);
        EXPECT_FALSE(http.post(request(kSlowName)));
        EXPECT_TRUE(http.timed_out());
        ASSERT_TRUE(slow_resolver().comes_to_hold(1));
        http.hang_up();
        ASSERT_TRUE(http.open_stream(request(kSlowName)));
        EXPECT_TRUE(http.read_lines(protocol::Duration::ms(20)));
    }
    EXPECT_TRUE(slow_resolver().comes_to_hold(2)) << "both outlive their client";
}

TEST_P(EtcdHttp, ARequestThatWasGivenUpIsNotSentWhenItsLookupEnds) {
    Http http(config);
    ASSERT_TRUE(http.open_stream(request(kSlowName)));
    EXPECT_TRUE(http.read_lines(protocol::Duration::ms(20)));
    ASSERT_TRUE(slow_resolver().comes_to_hold(1));
    http.close_stream();
    slow_resolver().set_answers(true);
    ASSERT_TRUE(slow_resolver().comes_to_hold(0));
    http.pause(protocol::Duration::ms(300));
    EXPECT_FALSE(is_called({}));
    EXPECT_TRUE(exchange(http, ""));
}

INSTANTIATE_TEST_SUITE_P(Curl, EtcdHttp, testing::Bool(),
                         [](const testing::TestParamInfo<bool>& old) { return old.param ? "Before787" : "Installed"; });

}  // namespace

extern "C" {

CURLcode __real_curl_easy_setopt(CURL* easy, int option, ...);

/// The option is a CURLoption, but va_start must not follow an enumeration.
CURLcode __wrap_curl_easy_setopt(CURL* easy, int option, ...) {
    constexpr int kLastOptionOf776 = 308;
    va_list rest;
    va_start(rest, option);
    void* const value = va_arg(rest, void*);  // on x86-64 a long is passed in the same way
    va_end(rest);
    return is_old_curl && option % 10'000 > kLastOptionOf776 ? CURLE_UNKNOWN_OPTION
                                                             : __real_curl_easy_setopt(easy, option, value);
}

/// libcurl finds this before the C library's. Every name is the loopback address.
int getaddrinfo(const char* name, const char* service, const addrinfo* hints, addrinfo** found) {
    if (name == kSlowName) {
        slow_resolver().hold();
    }
    return reinterpret_cast<decltype(&getaddrinfo)>(dlsym(RTLD_NEXT, "getaddrinfo"))("127.0.0.1", service, hints,
                                                                                     found);
}

}  // extern "C"

}  // namespace bowline::engine::etcd
