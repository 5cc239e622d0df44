#include "engine/etcd/http.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <exception>
#include <string_view>
#include <utility>

#include <curl/curl.h>
#include <fcntl.h>
#include <strings.h>
#include <sys/socket.h>

#include "os/memory_limit.hpp"
#include "os/open_descriptors.hpp"
#include "os/threads.hpp"
#include "protocol/check.hpp"
#include "protocol/printable.hpp"
#include "protocol/settings_text.hpp"

namespace bowline::engine::etcd {

using protocol::Duration;

/// How far a transfer's name lookup is.
enum class Lookup : std::uint8_t { none, running, unwanted };

namespace {

constexpr std::size_t kBodyMax = 32U << 20U;  // twice the listing of the largest cluster
constexpr const char* kHttpPort = "; if etcd runs with --listen-client-http-urls, set `etcd` to those URLs";

// New in libcurl 7.87. By their numbers, since the library that runs may be newer than the headers were.
constexpr auto kCaCacheTimeout = static_cast<CURLoption>(321);
constexpr auto kQuickExit = static_cast<CURLoption>(322);

int begin_lookup(void* /*resolver*/, void* /*reserved*/, void* lookup) {
    if (Lookup& state = *static_cast<Lookup*>(lookup); state == Lookup::none) {
        state = Lookup::running;
    }
    return 0;
}

std::size_t collect(const char* bytes, std::size_t /*one*/, std::size_t count, void* to) {
    std::string& body = *static_cast<std::string*>(to);
    if (body.size() + count > kBodyMax) {
        return 0;
    }
    return os::try_allocating([&] { body.append(bytes, count); }) ? count : 0;  // libcurl is written in C
}

/// libcurl's own sockets would leak into the application's child processes.
curl_socket_t open_socket(void* lookup, curlsocktype /*purpose*/, curl_sockaddr* address) {
    Lookup& state = *static_cast<Lookup*>(lookup);
    if (state == Lookup::unwanted) {
        return CURL_SOCKET_BAD;  // a request that has been given up must not be sent after all
    }
    state = Lookup::none;
    return socket(address->family, address->socktype | SOCK_CLOEXEC, address->protocol);
}

/// curl_multi_init(). An old libcurl opens a socket pair there without close-on-exec, and has no callback for it.
CURLM* new_multi() {
    if (curl_version_info(CURLVERSION_NOW)->version_num >= CURL_VERSION_BITS(8, 5, 0)) {
        return curl_multi_init();
    }
    const auto is_candidate = [](int fd) {
        return fcntl(fd, F_GETFD) == 0 && (fcntl(fd, F_GETFL) & O_NONBLOCK) != 0 &&
               os::socket_option(fd, SO_DOMAIN) == AF_UNIX;
    };
    const std::vector<int> before = os::find_descriptors(is_candidate);
    CURLM* const multi = curl_multi_init();
    const std::vector<int> added =
        os::find_descriptors([&](int fd) { return is_candidate(fd) && std::ranges::count(before, fd) == 0; });
    if (added.size() == 2) {  // otherwise some are the application's
        fcntl(added[0], F_SETFD, FD_CLOEXEC);
        fcntl(added[1], F_SETFD, FD_CLOEXEC);
    }
    return multi;
}

std::optional<std::int64_t> parse_date(const char* text) {
    const std::int64_t seconds = curl_getdate(text, nullptr);
    return seconds < 0 ? std::nullopt : std::optional(seconds);
}

std::size_t note_date(const char* line, std::size_t /*one*/, std::size_t count, void* date_s) {
    constexpr std::string_view label = "Date:";
    if (count > label.size() && strncasecmp(line, label.data(), label.size()) == 0) {
        os::try_allocating([&] {
            const std::string value(line + label.size(), count - label.size());
            *static_cast<std::optional<std::int64_t>*>(date_s) = parse_date(value.c_str());
        });
    }
    return count;
}

std::optional<std::int64_t> date_in_certificate(CURL* easy, std::string_view label) {
    curl_certinfo* chain = nullptr;
    if (curl_easy_getinfo(easy, CURLINFO_CERTINFO, &chain) != CURLE_OK || chain->num_of_certs == 0) {
        return std::nullopt;
    }
    for (const curl_slist* field = chain->certinfo[0]; field != nullptr; field = field->next) {
        if (std::string_view(field->data).starts_with(label)) {
            return parse_date(field->data + label.size());
        }
    }
    return std::nullopt;
}

}  // namespace

struct Http::Transfer {
    explicit Transfer(CURLM* owner) : multi(owner) {}
    Transfer(const Transfer&) = delete;
    Transfer& operator=(const Transfer&) = delete;
    ~Transfer() {
        curl_multi_remove_handle(multi, easy);
        curl_easy_cleanup(easy);
        curl_slist_free_all(headers);
    }

    [[nodiscard]] Error error() const {
        const std::string text = protocol::excerpt(detail[0] != '\0' ? detail.data() : curl_easy_strerror(*outcome));
        if (outcome == CURLE_PEER_FAILED_VERIFICATION || outcome == CURLE_SSL_CACERT_BADFILE) {
            return {Error::Kind::configuration, text + "; check `etcd_ca_file`, the endpoint's name and the clock"};
        }
        // In TLS 1.3 the server rejects a client after the handshake, which libcurl reports as any other read error.
        const bool rejected = text.contains("alert") && text.contains("certificate");
        if (outcome == CURLE_SSL_CERTPROBLEM || rejected) {
            return {Error::Kind::configuration, text + "; check `etcd_cert_file` and `etcd_key_file`"};
        }
        // A gRPC server greets in HTTP/2, which libcurl takes for HTTP/0.9.
        if (outcome == CURLE_UNSUPPORTED_PROTOCOL || outcome == CURLE_WEIRD_SERVER_REPLY) {
            return {Error::Kind::system,
                    std::string(kAboutGateway) + " is not on this port (" + text + ")" + kHttpPort};
        }
        return {Error::Kind::system, outcome == CURLE_WRITE_ERROR
                                         ? "the answer is larger than 32 MiB, or memory has run out"
                                     : outcome == CURLE_OK ? "the server ended the watch"
                                                           : text};
    }

    [[nodiscard]] std::int64_t status() const {
        std::int64_t code = 0;
        curl_easy_getinfo(easy, CURLINFO_RESPONSE_CODE, &code);
        return code;
    }

    CURLM* multi;
    std::string url;
    CURL* easy = curl_easy_init();
    curl_slist* headers = nullptr;
    std::string body;
    std::optional<std::int64_t> date_s;
    std::optional<CURLcode> outcome;
    Lookup lookup = Lookup::none;
    bool can_leave_lookup = false;  ///< otherwise the destructor waits for it
    std::array<char, CURL_ERROR_SIZE> detail{};
};

Result<void> Http::check_built() { return {}; }

Http::Http(const Config& config)
    : ca_file_(config.etcd_ca_file),
      cert_file_(config.etcd_cert_file),
      key_file_(config.etcd_key_file),
      timeout_(Duration::ns(config.etcd_timeout_ns)) {
    static const CURLcode initialized = curl_global_init(CURL_GLOBAL_DEFAULT);
    multi_ = initialized == CURLE_OK ? new_multi() : nullptr;
}

Http::~Http() {
    close_stream();
    dispose(multi_);
}

void Http::drop(std::unique_ptr<Transfer> transfer) {
    if (transfer != nullptr && !transfer->can_leave_lookup && !transfer->outcome &&
        transfer->lookup == Lookup::running) {
        transfer->lookup = Lookup::unwanted;
        dropped_.push_back(std::move(transfer));
    }
}

void Http::dispose(void* multi) {
    if (dropped_.empty()) {
        curl_multi_cleanup(multi);
        return;
    }
    const auto clean_up = [multi, transfers = std::make_shared<decltype(dropped_)>(std::exchange(dropped_, {}))] {
        transfers->clear();
        curl_multi_cleanup(multi);
    };
    try {
        os::start_thread(clean_up).detach();
    } catch (const std::exception&) {
        clean_up();  // without a thread we wait after all
    }
}

Result<std::unique_ptr<Http::Transfer>> Http::begin(const Request& request) {
    std::unique_ptr<Transfer> transfer = std::make_unique<Transfer>(multi_);
    transfer->url = request.url;
    // Without `hasleader`, a watch on a member that is cut off from its cluster would just stay quiet.
    for (const char* header : {"Content-Type: application/json", "Grpc-Metadata-hasleader: true"}) {
        transfer->headers = curl_slist_append(transfer->headers, header);
    }
    if (!request.token.empty()) {
        transfer->headers = curl_slist_append(transfer->headers, ("Authorization: " + request.token).c_str());
    }
    bool ready = true;
    const auto set = [&](CURLoption option, auto value) {
        ready = ready && curl_easy_setopt(transfer->easy, option, value) == CURLE_OK;
    };
    set(CURLOPT_URL, request.url.c_str());
    set(CURLOPT_PROXY, "");
    set(CURLOPT_HTTP_VERSION, long{CURL_HTTP_VERSION_1_1});
    set(CURLOPT_HTTPHEADER, transfer->headers);
    set(CURLOPT_COPYPOSTFIELDS, request.body.c_str());
    set(CURLOPT_WRITEFUNCTION, collect);
    set(CURLOPT_WRITEDATA, &transfer->body);
    set(CURLOPT_HEADERFUNCTION, note_date);
    set(CURLOPT_HEADERDATA, &transfer->date_s);
    set(CURLOPT_RESOLVER_START_FUNCTION, begin_lookup);
    set(CURLOPT_RESOLVER_START_DATA, &transfer->lookup);
    set(CURLOPT_OPENSOCKETFUNCTION, open_socket);
    set(CURLOPT_OPENSOCKETDATA, &transfer->lookup);
    set(CURLOPT_ERRORBUFFER, transfer->detail.data());
    set(CURLOPT_PRIVATE, transfer.get());
    set(CURLOPT_NOSIGNAL, 1L);
    transfer->can_leave_lookup = curl_easy_setopt(transfer->easy, kQuickExit, 1L) == CURLE_OK;
    set(CURLOPT_CERTINFO, 1L);
    // With either cache, a new connection would go by certificates that have been replaced.
    curl_easy_setopt(transfer->easy, kCaCacheTimeout, 0L);  // a library that refuses this has no such cache
    set(CURLOPT_SSL_SESSIONID_CACHE, 0L);
    // A quiet watch must outlast the memory of a firewall, and end if its server is gone.
    set(CURLOPT_TCP_KEEPALIVE, 1L);
    set(CURLOPT_TCP_KEEPIDLE, 30L);
    set(CURLOPT_TCP_KEEPINTVL, 3L);
    if (!ca_file_.empty()) {
        set(CURLOPT_CAINFO, ca_file_.c_str());
        set(CURLOPT_CAPATH, static_cast<const char*>(nullptr));
    }
    if (!cert_file_.empty()) {
        set(CURLOPT_SSLCERT, cert_file_.c_str());
        set(CURLOPT_SSLKEY, key_file_.c_str());
        set(CURLOPT_KEYPASSWD, "");  // or OpenSSL would prompt on the terminal
    }
    if (!ready || curl_multi_add_handle(multi_, transfer->easy) != CURLM_OK) {
        return Error{Error::Kind::system, "libcurl cannot set up a request: it is out of memory, or lacks TLS"};
    }
    return transfer;
}

template <typename Condition>
void Http::run_until(Duration patience, Condition condition) {
    using Steady = std::chrono::steady_clock;
    const Steady::time_point end = Steady::now() + std::chrono::nanoseconds(patience.ns());
    while (!interrupted_) {
        int count = 0;
        curl_multi_perform(multi_, &count);
        while (const CURLMsg* message = curl_multi_info_read(multi_, &count)) {
            void* transfer = nullptr;
            curl_easy_getinfo(message->easy_handle, CURLINFO_PRIVATE, &transfer);
            static_cast<Transfer*>(transfer)->outcome = message->data.result;
        }
        std::erase_if(dropped_, [](const std::unique_ptr<Transfer>& dropped) { return dropped->outcome.has_value(); });
        const std::int64_t left_ms = std::chrono::ceil<std::chrono::milliseconds>(end - Steady::now()).count();
        if (condition() || left_ms <= 0) {
            return;
        }
        curl_multi_poll(multi_, nullptr, 0, static_cast<int>(left_ms), nullptr);
    }
}

std::unique_ptr<Http::Transfer> Http::await_answer(const Request& request, std::unique_ptr<Transfer> first) {
    constexpr Duration kRepeatEvery = Duration::ms(200);
    constexpr std::size_t kRepeatsMax = 8;  // that wait at one time
    std::vector<std::unique_ptr<Transfer>> repeats;
    // A repeat that fails, as at a member that has no leader, says nothing about the others. But an expired token
    // is refused everywhere.
    const auto is_answered = [](const std::unique_ptr<Transfer>& repeat) {
        return repeat->outcome == CURLE_OK && (repeat->status() == 200 || repeat->status() == 401);
    };
    const auto is_over = [&] { return first->outcome.has_value() || std::ranges::any_of(repeats, is_answered); };
    Duration left = timeout_;
    for (std::size_t turn = 0; !request.repeat_at.empty() && left > kRepeatEvery; ++turn) {
        run_until(kRepeatEvery, is_over);
        if (is_over() || interrupted_) {
            break;
        }
        left = left - kRepeatEvery;
        if (repeats.size() == kRepeatsMax) {
            drop(std::move(repeats.front()));
            repeats.erase(repeats.begin());
        }
        if (auto repeat = begin({request.repeat_at[turn % request.repeat_at.size()], request.body, request.token})) {
            repeats.push_back(*std::move(repeat));
        }
    }
    run_until(left, is_over);
    if (const auto answered = std::ranges::find_if(repeats, is_answered); answered != repeats.end()) {
        first.swap(*answered);
    }
    for (std::unique_ptr<Transfer>& repeat : repeats) {
        drop(std::move(repeat));
    }
    return first;
}

Result<Http::Response> Http::post(const Request& request) {
    timed_out_ = false;
    Result<std::unique_ptr<Transfer>> begun = begin(request);
    BOWLINE_TRY(begun);
    return finish(await_answer(request, *std::move(begun)));
}

std::vector<Result<Http::Response>> Http::post_all(const std::vector<Request>& requests,
                                                   const std::function<Duration(const std::string&)>& on_answer) {
    using Steady = std::chrono::steady_clock;
    std::vector<Result<std::unique_ptr<Transfer>>> transfers;
    std::vector<const Transfer*> open;
    for (const Request& request : requests) {
        if (const auto& begun = transfers.emplace_back(begin(request))) {
            open.push_back(begun->get());
        }
    }
    const auto has_ended = [](const Transfer* it) { return it->outcome.has_value(); };
    Steady::time_point end = Steady::now() + std::chrono::nanoseconds(timeout_.ns());
    while (!open.empty() && !interrupted_ && Steady::now() < end) {
        run_until(Duration::ns(std::chrono::nanoseconds(end - Steady::now()).count()),
                  [&] { return std::ranges::any_of(open, has_ended); });
        for (const Transfer* const it : open) {
            if (it->outcome == CURLE_OK && it->status() == 200) {
                end = std::min(end, Steady::now() + std::chrono::nanoseconds(on_answer(it->body).ns()));
            }
        }
        std::erase_if(open, has_ended);
    }
    std::vector<Result<Response>> responses;
    for (Result<std::unique_ptr<Transfer>>& it : transfers) {
        responses.push_back(it ? finish(*std::move(it)) : it.error());
    }
    return responses;
}

Result<Http::Response> Http::finish(std::unique_ptr<Transfer> awaited) {
    Transfer& transfer = *awaited;
    if (!transfer.outcome) {
        drop(std::move(awaited));
        timed_out_ = true;
        return Error{Error::Kind::system, "no answer within " + protocol::format_duration(timeout_)};
    }
    if (transfer.outcome != CURLE_OK) {
        Error error = transfer.error();
        // The greeting of a gRPC server can be lost in the reset that follows it.
        const CURLcode code = *transfer.outcome;
        const bool is_cut = code == CURLE_GOT_NOTHING || code == CURLE_RECV_ERROR || code == CURLE_SEND_ERROR;
        if (is_cut && !was_answered_ && error.kind == Error::Kind::system) {
            error.message += transfer.url.starts_with("http:") ? "; if etcd has TLS, write https://" : "";
            error.message += kHttpPort;
        }
        return error;
    }
    was_answered_ = true;
    Response response;
    response.status = transfer.status();
    response.url = transfer.url;
    response.body = std::move(transfer.body);
    response.date_s = transfer.date_s;
    if (const std::optional<std::int64_t> end = date_in_certificate(transfer.easy, "Expire date:")) {
        response.certificate = {date_in_certificate(transfer.easy, "Start date:").value_or(0), *end};
    }
    return response;
}

Result<void> Http::open_stream(const Request& request) {
    close_stream();
    Result<std::unique_ptr<Transfer>> begun = begin(request);
    BOWLINE_TRY(begun);
    stream_ = *std::move(begun);
    return {};
}

void Http::close_stream() { drop(std::move(stream_)); }

// libcurl keeps its idle connections in the multi handle, and has no call that closes them.
void Http::hang_up() {
    close_stream();
    if (CURLM* const fresh = new_multi()) {
        const std::lock_guard lock(multi_mutex_);
        dispose(std::exchange(multi_, fresh));
    }
}

Result<std::string> Http::read_lines(Duration patience) {
    std::string& body = stream_->body;
    std::size_t searched = 0;
    run_until(patience, [&] {
        return stream_->outcome || body.find('\n', std::exchange(searched, body.size())) != std::string::npos;
    });
    const std::size_t last = body.rfind('\n');
    if (last == std::string::npos) {
        return stream_->outcome ? Result<std::string>(stream_->error()) : std::string();
    }
    std::string lines = body.substr(0, last + 1);
    body.erase(0, last + 1);
    return lines;
}

void Http::pause(Duration duration) {
    run_until(duration, [] { return false; });
}

void Http::interrupt() {
    interrupted_ = true;
    const std::lock_guard lock(multi_mutex_);
    curl_multi_wakeup(multi_);
}

void Http::resume(Duration timeout) {
    timeout_ = std::min(timeout_, timeout);
    interrupted_ = false;
}

}  // namespace bowline::engine::etcd
