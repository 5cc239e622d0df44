// A node for driver.py: it sends and publishes, misbehaves as it is told on standard input, and keeps a record. It
// knows only the public headers, and judges nothing but the content of a message.

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <csignal>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <deque>
#include <exception>
#include <functional>
#include <optional>
#include <sstream>
#include <stop_token>
#include <string>
#include <string_view>
#include <thread>
#include <tuple>
#include <utility>
#include <vector>

#include <fcntl.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "bowline/bowline.hpp"
#include "lane.hpp"
#include "payload.hpp"
#include "record.hpp"
#include "topics.hpp"

namespace chaos {
namespace {

using std::chrono::milliseconds;

constexpr milliseconds kTick(5);

/// The result of a call that has no reason to fail.
template <typename T>
bowline::Result<T> must(const Process& process, bowline::Result<T> result) {
    if (!result) {
        std::string message = result.error().message;
        std::ranges::replace(message, '\n', ' ');
        process.record.note("error", message);
        std::_Exit(1);
    }
    return result;
}

/// Tells the driver, which waits for it.
void announce(const Process& process, const char* word) {
    process.record.note(word);
    std::puts(word);
    std::fflush(stdout);
}

/// All that belongs to one peer, and so to the thread that polls for it.
struct Link {
    Link(Process& process, bowline::Peer its_peer, std::uint32_t seed)
        : peer(its_peer), name(peer.name()), lane(process, name, 0, seed) {}

    bowline::Peer peer;
    std::string name;
    Lane lane;
    std::vector<std::byte> arriving;
};

struct Thrown : std::exception {};

/// The application. An item is in the record before the handler can be slow or throw.
class Handler {
public:
    /// `topics`: for the owner's handler only.
    Handler(Process& process, std::deque<Link>& links, std::uint32_t seed, Topics* topics = nullptr)
        : process_(process), links_(links), topics_(topics), dice_(seed) {}

    void on_message(const bowline::Message& message) {
        if (topics_ != nullptr && topics_->on_message(message)) {
            return misbehave();
        }
        Link& link = link_of(message.peer());
        if (message.is_first()) {
            link.arriving.clear();
        }
        link.arriving.insert(link.arriving.end(), message.bytes().begin(), message.bytes().end());
        if (message.remaining() == 0) {
            const Label label = label_of(link.arriving);
            process_.record.note("got", link.name, message.number(), label.life, label.lane, label.serial,
                                 is_intact(link.arriving, link.name, process_.name) ? "intact" : "damaged");
        }
        misbehave(link);
    }

    void on_event(const bowline::Event& event) {
        using Kind = bowline::Event::Kind;
        if (event.kind == Kind::view_changed) {
            return;
        }
        if (topics_ != nullptr && topics_->on_event(event)) {
            return misbehave();
        }
        Link& link = link_of(event.peer);
        if (event.kind == Kind::undelivered) {
            link.lane.on_report(event.first, event.last, event.certainty);
        } else if (event.kind == Kind::gap) {
            process_.record.note("gap", link.name, event.first, event.last);
        } else if (event.kind == Kind::peer_up) {
            process_.record.note("up", link.name, event.first);
        } else {
            process_.record.note("down", link.name, bowline::Event::name_of(event.down));
        }
        misbehave(link);
    }

    /// Calls `call`, which may hand items to this handler, and tells whether it returned without an exception.
    template <typename Call>
    static bool survives(const Call& call) {
        try {
            call();
            return true;
        } catch (const Thrown&) {
            return false;
        }
    }
    template <typename Source>
    bool poll(Source& source) {
        return survives([&] { source.poll(*this, dice_.one_in(4) ? 1 + dice_.below(8) : 256); });
    }

    /// If set, it runs once, in the handler of an item to come.
    std::function<void()> errand;

private:
    Link& link_of(bowline::Peer peer) { return *std::ranges::find(links_, peer, &Link::peer); }

    void misbehave(Link& link) {
        if (dice_.one_in(16)) {
            link.lane.watch(link.peer);  // in the middle of a batch, later reports of which are still to come
        }
        misbehave();
    }

    void misbehave() {
        if (errand && dice_.one_in(4)) {
            std::exchange(errand, nullptr)();
        }
        if (process_.slow.lasts()) {
            process_.record.note("did", "slow");
            std::this_thread::sleep_for(std::chrono::microseconds(dice_.below(8'000)));
        }
        if (process_.throwing.lasts() && dice_.one_in(6)) {
            process_.record.note("did", "throw");
            throw Thrown();
        }
    }

    Process& process_;
    std::deque<Link>& links_;
    Topics* topics_;
    Dice dice_;
};

/// Lines from standard input, without waiting for them.
class Orders {
public:
    Orders() { ::fcntl(STDIN_FILENO, F_SETFL, O_NONBLOCK); }

    std::optional<std::string> next() {
        std::array<char, 256> buffer{};
        if (const ssize_t size = ::read(STDIN_FILENO, buffer.data(), buffer.size()); size > 0) {
            unread_.append(buffer.data(), static_cast<std::size_t>(size));
        }
        const std::size_t end = unread_.find('\n');
        if (end == std::string::npos) {
            return std::nullopt;
        }
        std::string line = unread_.substr(0, end);
        unread_.erase(0, end + 1);
        return line;
    }

private:
    std::string unread_;
};

class Node {
public:
    /// The first peer gets `senders` Senders, each on a thread. With `grouped`, the last peer is in a PeerGroup.
    Node(Process& process, std::string config_path, const bowline::Config& config, std::uint32_t senders, bool grouped)
        : process_(process),
          config_path_(std::move(config_path)),
          dice_(process.seed),
          topics_(process, process.seed + 1),
          handler_(process, links_, dice_.below(1U << 30U), &topics_),
          engine_(*must(process, bowline::Engine::start(config))) {
        for (bowline::Peer peer : engine_.peers()) {
            links_.emplace_back(process, peer, dice_.below(1U << 30U));
            std::ignore = must(process, peer.deliver_fragments(dice_.one_in(3)));
        }
        std::ignore = must(process, topics_.open(engine_));
        for (std::uint32_t id = 1; id <= senders; ++id) {
            open_sender(id);
        }
        if (grouped) {
            open_group();
        }
    }

    /// Returns with the engine stopped, or, on the order `return`, still running.
    void run() {
        announce(process_, "ready");
        while (ending_.empty()) {
            for (Link& link : links_) {
                if (!is_in_group(link)) {
                    link.lane.step(link.peer);
                }
            }
            topics_.step();
            if (!has_drained_ && topics_.is_drained() && std::ranges::all_of(sender_lanes_, &Lane::is_drained) &&
                std::ranges::all_of(links_, &Lane::is_drained, &Link::lane)) {
                has_drained_ = true;
                announce(process_, "drained");
            }
            std::ignore = must(process_, engine_.wait(kTick));
            while (!handler_.poll(engine_) && !ending_.empty()) {
                // A handler has stopped the engine, and one has thrown. The next poll resumes the stop.
            }
            if (const std::optional<std::string> order = ending_.empty() ? orders_.next() : std::nullopt) {
                obey(*order);
            }
            if (ending_.empty() && handler_.errand && !awaiting_item_.lasts()) {
                stop(milliseconds(0));  // nobody sends to this node, so there is no handler to stop in
            }
        }
        if (ending_ == "return") {
            group_thread_ = {};
        } else if (group_thread_.joinable()) {
            group_thread_.join();
        }
    }

    [[nodiscard]] const std::string& ending() const { return ending_; }

private:
    [[nodiscard]] bool is_in_group(const Link& link) const {
        return group_thread_.joinable() && &link == &links_.back();
    }

    void open_sender(std::uint32_t id) {
        const Link& link = links_.front();
        Lane& lane = sender_lanes_.emplace_back(process_, link.name, id, dice_.below(1U << 30U));
        bowline::Sender opened = *must(process_, engine_.open_sender(link.peer, std::size_t{1} << 17U));
        sender_threads_.emplace_back([&lane, sender = std::move(opened)](const std::stop_token& token) mutable {
            while (!token.stop_requested()) {
                lane.step(sender);
                std::this_thread::sleep_for(kTick);
            }
            lane.watch(sender);  // the engine is gone, and has left its last reports
            lane.watch(sender);
        });
    }

    void open_group() {
        Link& link = links_.back();
        bowline::PeerGroup opened = *must(process_, engine_.open_group(std::array{std::string_view(link.name)}));
        group_thread_ = std::jthread([this, &link, seed = dice_.below(1U << 30U),
                                      moved = std::move(opened)](const std::stop_token& token) mutable {
            bowline::PeerGroup group = std::move(moved);
            Handler handler(process_, links_, seed);
            handler.poll(group);  // makes the peer this thread's
            while (!token.stop_requested() && !group.is_over()) {
                link.lane.step(link.peer);
                std::ignore = group.wait(kTick);  // fails while the engine stops
                handler.poll(group);
            }
        });
    }

    void stop(milliseconds linger) {
        ending_ = "stop";
        process_.stopping = true;
        handler_.errand = nullptr;
        while (!Handler::survives([&] { engine_.stop(handler_, linger); })) {
        }
    }

    void obey(const std::string& order) {
        std::istringstream words(order);
        std::string verb;
        std::uint32_t argument = 0;
        words >> verb >> argument;
        const milliseconds length(argument);
        if (verb == "slow") {
            process_.slow.cast(length);
        } else if (verb == "throw") {
            process_.throwing.cast(length);
        } else if (verb == "withdraw") {
            process_.withdrawing.cast(length);
        } else if (verb == "nap") {
            process_.record.note("did", verb);
            std::this_thread::sleep_for(length);
        } else if (verb == "reload") {
            std::ignore = must(process_, engine_.reload(*must(process_, bowline::Config::load(config_path_))));
            process_.record.note("did", verb);
        } else if (verb == "regroup") {
            regroup();
        } else if (verb == "close" || verb == "rotate" || verb == "forget") {
            disturb(verb, links_.at(argument));
        } else if (verb == "drain") {
            process_.slow.cast({});
            process_.throwing.cast({});
            process_.withdrawing.cast({});
            process_.record.note("draining");
            process_.draining = true;
        } else if (verb == "stop") {
            stop(length);
        } else if (verb == "stop_in_handler") {
            awaiting_item_.cast(milliseconds(1000));
            handler_.errand = [this, length] {
                process_.record.note("did", "stop_in_handler");
                ending_ = "stop";
                process_.stopping = true;
                engine_.stop(handler_, length);
            };
        } else if (verb == "return") {
            ending_ = verb;
        } else {
            process_.record.note("error", "unknown order:", order);
        }
    }

    /// The last peer changes threads, with whatever it has not yet handed over.
    void regroup() {
        if (group_thread_.joinable()) {
            group_thread_ = {};
        } else if (engine_.peer(links_.back().name)) {
            open_group();
        } else {
            return;  // a reload has removed it
        }
        process_.record.note("did", "regroup");
    }

    void disturb(const std::string& verb, Link& link) {
        if (!is_in_group(link)) {
            process_.record.note("did", verb, link.name);
            bowline::Peer& peer = link.peer;
            std::ignore = must(process_, verb == "close"    ? peer.close()
                                         : verb == "rotate" ? peer.rotate()
                                                            : peer.forget());
        }
    }

    Process& process_;
    std::string config_path_;
    Dice dice_;
    Orders orders_;
    std::string ending_;  ///< empty while it runs
    Spell awaiting_item_;
    bool has_drained_ = false;
    std::deque<Link> links_;
    Topics topics_;
    Handler handler_;
    std::deque<Lane> sender_lanes_;
    std::vector<std::jthread> sender_threads_;  ///< they outlive the engine, and send while it stops
    bowline::Engine engine_;
    std::jthread group_thread_;
};

std::uint32_t number_of(const std::string& word) { return static_cast<std::uint32_t>(std::stoul(word)); }

}  // namespace
}  // namespace chaos

int main(int argc, char** argv) {
    const std::vector<std::string> words(argv + 1, argv + argc);
    if (words == std::vector<std::string>{"--offers"}) {
        std::puts(chaos::Withdraws<bowline::Peer> ? "withdraw expire_after" : "");
        std::puts(chaos::Topics::kAreOffered ? "topics" : "");
        return 0;
    }
    if (words.size() != 6) {
        std::fputs("usage: chaos-node CONFIG RECORD LIFE SEED SENDERS GROUPS (driver.py runs it)\n", stderr);
        return 2;
    }
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);  // even a paused node must not outlive the driver
    chaos::Process process{chaos::Record(words[1]), "", chaos::number_of(words[2]), chaos::number_of(words[3])};
    const bowline::Config config = *chaos::must(process, bowline::Config::load(words[0]));
    process.name = config.name;
    std::string ending;
    {
        chaos::Node node(process, words[0], config, chaos::number_of(words[4]), chaos::number_of(words[5]) != 0);
        node.run();
        ending = node.ending();
    }
    process.record.note("ended", ending);
    return 0;
}
