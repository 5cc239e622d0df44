#include "bench/command/ends.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <filesystem>
#include <utility>
#include <vector>

#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <unistd.h>

#include "tools/cli/errors.hpp"
#include "tools/process/stop_flag.hpp"

namespace bowline::tools {

namespace {

using Json = nlohmann::ordered_json;

constexpr std::chrono::seconds kStartAndStop(45);
constexpr std::size_t kQuotedBytesMost = 200;

/// The end for reading, and that for writing. Both are empty on failure.
std::array<os::Descriptor, 2> make_pipe() {
    std::array ends = {-1, -1};
    if (pipe2(ends.data(), O_CLOEXEC) != 0) {
        return {};
    }
    return {os::Descriptor(ends[0], os::InChild::kept), os::Descriptor(ends[1], os::InChild::kept)};
}

os::Descriptor open_for_child(const std::string& path, int flags) {
    return os::Descriptor(::open(path.c_str(), flags | O_CLOEXEC, 0600), os::InChild::kept);
}

/// Also returns if the server ends or takes too long. The client then fails, and the error has the words of both.
void await_socket(const std::string& path, ChildProcess& server) {
    const auto latest = std::chrono::steady_clock::now() + kStartAndStop;
    std::error_code absent;
    while (!std::filesystem::exists(path, absent) && !stop_requested() && std::chrono::steady_clock::now() < latest &&
           !server.wait(std::chrono::milliseconds(2))) {
    }
}

/// A product that is killed cannot remove its own files.
void remove_shared_memory_named(const std::string& name) {
    std::error_code ignored;
    for (const auto& entry : std::filesystem::directory_iterator("/dev/shm", ignored)) {
        if (entry.path().filename().string().contains(name)) {
            std::filesystem::remove_all(entry.path(), ignored);
        }
    }
}

}  // namespace

Ends::Ends(BenchSetup setup) : setup_(std::move(setup)), folder_("bowline", setup_.folder) {
    setup_.folder = folder_.path();
}

Ends::~Ends() {
    stop();
    if (!folder_.path().empty()) {
        remove_shared_memory_named(std::filesystem::path(folder_.path()).filename());
    }
}

Result<Json> Ends::start(const MakeCommands& make, bool offers_turns) {
    if (folder_.path().empty()) {
        return system_error("cannot create a temporary directory (check TMPDIR)");
    }
    const Result<void> launched = launch(make(setup_), offers_turns);
    const Result<Answer> answer = launched ? await(offers_turns ? Answer::ready : Answer::exited) : launched.error();
    if (!answer) {
        return answer.error();
    }
    if (*answer == Answer::ready) {
        signal(SIGSTOP);
        printed_ = nullptr;
        return Json();
    }
    stop();
    return printed_.is_object() ? Result<Json>(printed_)
                                : system_error(fmt::format("expected results, got '{}'", other_output_));
}

Result<void> Ends::take(Turn turn) {
    return ask(fmt::format("turn {:.0f} {:.0f}\n", turn.lead_seconds * 1e6, turn.seconds * 1e6), Answer::ready);
}

Result<Json> Ends::figures() {
    const Result<void> asked = ask("report\n", Answer::figures);
    return asked ? Result<Json>(std::exchange(printed_, nullptr)) : asked.error();
}

Result<Json> Ends::finish() {
    signal(SIGCONT);
    to_client_.reset();
    const Result<Answer> answer = await(Answer::exited);
    return answer ? Result<Json>(printed_) : answer.error();
}

Result<void> Ends::launch(const BenchCommands& commands, bool offers_turns) {
    constexpr int kWrite = O_WRONLY | O_CREAT | O_TRUNC;
    const os::Descriptor nothing = open_for_child("/dev/null", O_RDWR);
    const os::Descriptor server_errors = open_for_child(folder_.path() + "/server.err", kWrite);
    const os::Descriptor client_errors = open_for_child(folder_.path() + "/client.err", kWrite);
    std::array input = make_pipe();
    std::array output = make_pipe();
    if (!nothing || !server_errors || !client_errors || !input[0] || !output[0]) {
        return system_error("cannot open the files of a contestant: " + os::explain_errno(errno));
    }
    std::vector<std::string> environment = {"XDG_RUNTIME_DIR=" + folder_.path()};
    if (!commands.server.empty()) {
        Result<ChildProcess> server =
            ChildProcess::start_group(commands.server, nothing.get(), nothing.get(), server_errors.get(), environment);
        if (!server) {
            return server.error();
        }
        server_.emplace(std::move(*server));
        if (!commands.socket.empty()) {
            await_socket(commands.socket, *server_);
        }
    }
    if (offers_turns) {
        environment.push_back(fmt::format("{}=1", kTurnsVariable));
    }
    Result<ChildProcess> client = ChildProcess::start_group(commands.client, (offers_turns ? input[0] : nothing).get(),
                                                            output[1].get(), client_errors.get(), environment);
    if (!client) {
        return client.error();
    }
    client_.emplace(std::move(*client));
    to_client_ = std::move(input[1]);
    from_client_ = std::move(output[0]);
    return {};
}

Result<void> Ends::ask(const std::string& line, Answer expected) {
    // If the client is gone, await() says why.
    [[maybe_unused]] const ssize_t written = ::write(to_client_.get(), line.data(), line.size());
    signal(SIGCONT);
    const Result<Answer> answer = await(expected);
    if (!answer || *answer != expected) {
        return answer ? failure("it has exited before its last turn") : answer.error();
    }
    signal(SIGSTOP);
    return {};
}

Result<Ends::Answer> Ends::await(Answer expected) {
    constexpr int kSliceMs = 200;  // a signal may arrive between checking the flag and blocking
    const std::chrono::milliseconds patience = std::chrono::milliseconds(setup_.time_ms) * 4 + kStartAndStop;
    const auto latest = std::chrono::steady_clock::now() + patience;
    while (!take_lines_until(expected)) {
        if (stop_requested()) {
            return failure("interrupted");
        }
        if (std::chrono::steady_clock::now() > latest) {
            return failure(fmt::format("it did not answer within {} ms", patience.count()));
        }
        std::array<pollfd, 2> events = {{{from_client_.get(), POLLIN, 0}, {client_->end_descriptor(), POLLIN, 0}}};
        poll(events.data(), events.size(), kSliceMs);
        if (events[0].revents != 0) {
            std::array<char, 4096> bytes{};
            if (const ssize_t count = ::read(from_client_.get(), bytes.data(), bytes.size()); count > 0) {
                unread_.append(bytes.data(), static_cast<std::size_t>(count));
            } else {
                from_client_.reset();
            }
        } else if (events[1].revents != 0) {
            unread_ += '\n';
            take_lines_until(Answer::exited);
            const Result<int> status = client_->wait({});
            if (status && *status == 0) {
                return Answer::exited;
            }
            const std::string said = status ? read_file(folder_.path() + "/client.err") : status.error().message;
            return failure(said.empty() && status ? fmt::format("exit status {}", *status) : said);
        }
    }
    return expected;
}

/// Passes over other lines, since some libraries print output of their own.
bool Ends::take_lines_until(Answer expected) {
    for (std::size_t end = unread_.find('\n'); end != std::string::npos; end = unread_.find('\n')) {
        const std::string line = unread_.substr(0, end);
        unread_.erase(0, end + 1);
        if (line == "ready" && expected == Answer::ready) {
            return true;
        }
        if (Json object = Json::parse(line, nullptr, false); object.is_object()) {
            printed_ = std::move(object);
            if (expected == Answer::figures) {
                return true;
            }
        } else {
            other_output_ += line.substr(0, kQuotedBytesMost - other_output_.size());
        }
    }
    return false;
}

void Ends::signal(int number) const {
    for (const std::optional<ChildProcess>* end : {&server_, &client_}) {
        if (*end) {
            (*end)->signal(number);
        }
    }
}

void Ends::stop() {
    const std::chrono::seconds patience(stop_requested() ? 1 : 10);
    to_client_.reset();
    signal(SIGCONT);
    for (std::optional<ChildProcess>* end : {&client_, &server_}) {
        if (*end) {
            (*end)->stop(patience);
        }
    }
}

Error Ends::failure(std::string message) {
    stop();
    if (const std::string other = read_file(folder_.path() + "/server.err"); !other.empty()) {
        message += "; its other end: " + other;
    }
    std::replace(message.begin(), message.end(), '\n', ' ');
    return system_error(message);
}

}  // namespace bowline::tools
