#include "engine/topics/borrowed_logs.hpp"

#include <algorithm>
#include <iterator>

#include <sys/epoll.h>
#include <sys/stat.h>

#include "os/memory_limit.hpp"
#include "os/prefault.hpp"

namespace bowline::engine {

using dataplane::host::Mapping;
using topics::SharedLog;

namespace {

/// The log, the ActivityRing, the Sleepers and the alarm.
constexpr std::size_t kMemories = 4;

}  // namespace

/// What all logs of one publishing process have in common.
struct BorrowedLogs::Lender {
    Lender(ino_t activity_file, Mapping activity_memory, Mapping sleepers_memory, os::Descriptor pipe, int watcher)
        : file(activity_file),
          activity_ring(std::move(activity_memory)),
          sleepers(std::move(sleepers_memory)),
          alarm(std::move(pipe)),
          epoll(watcher) {}
    /// Closing would not do it, since other processes have the same open file.
    ~Lender() { ::epoll_ctl(epoll, EPOLL_CTL_DEL, alarm.get(), nullptr); }
    Lender(const Lender&) = delete;
    Lender& operator=(const Lender&) = delete;

    ino_t file;
    Mapping activity_ring;
    Mapping sleepers;
    os::Descriptor alarm;
    int epoll;
};

// — the owner —

void BorrowedLogs::borrow_from(dataplane::host::Mesh& mesh, std::function<void()> wake) {
    requests_ = std::vector<Request>(self_ * kRequestsMax);
    wake_ = std::move(wake);
    mesh_ = &mesh;
}

BorrowedLogs::Request* BorrowedLogs::find(dataplane::PeerIndex peer, protocol::topics::TopicId topic) {
    for (Request& request : mesh_ != nullptr && peer != self_ ? requests_to(peer) : std::span<Request>()) {
        const Request::State state = request.state.load(std::memory_order_acquire);
        if ((state == Request::State::asked || state == Request::State::answered) && request.topic == topic) {
            return &request;
        }
    }
    return nullptr;
}

void BorrowedLogs::ring(dataplane::PeerIndex peer) {
    asked_.ring(peer);
    wake_();
}

BorrowedLogs::Answer BorrowedLogs::share(dataplane::PeerIndex peer, protocol::topics::TopicId topic,
                                         std::uint64_t epoch) {
    if (peer == self_) {
        return {.shared = own_log_(topic, epoch)};
    }
    if (mesh_ == nullptr) {
        return {};
    }
    if (Request* const request = find(peer, topic); request != nullptr && request->epoch == epoch) {
        if (request->state.load(std::memory_order_acquire) == Request::State::asked) {
            return {.shared = {}, .is_pending = true};
        }
        Answer answer{.shared = request->answer != nullptr ? std::optional(*request->answer) : std::nullopt};
        give_up(peer, topic);
        return answer;
    }
    give_up(peer, topic);  // for another epoch
    for (Request& request : requests_to(peer)) {
        if (request.state.load(std::memory_order_acquire) == Request::State::free) {
            request.topic = topic;
            request.epoch = epoch;
            request.state.store(Request::State::asked, std::memory_order_release);
            ring(peer);
            break;
        }
    }
    return {.shared = {}, .is_pending = true};
}

/// The other thread frees the answer, so that this one does not call the heap.
void BorrowedLogs::give_up(dataplane::PeerIndex peer, protocol::topics::TopicId topic) {
    if (Request* const request = find(peer, topic); request != nullptr) {
        request->state.exchange(Request::State::given_up, std::memory_order_acq_rel);
        ring(peer);
    }
}

void BorrowedLogs::forget(dataplane::PeerIndex peer) {
    if (mesh_ != nullptr) {
        mesh_->forget_borrower(peer);
    }
}

void BorrowedLogs::prepare_to_sleep() {
    const std::lock_guard lock(mutex_);
    std::erase_if(lenders_, [](const auto& entry) {
        const std::shared_ptr<Lender> lender = entry.second.lock();
        if (lender != nullptr) {
            lender->sleepers.as<dataplane::host::Sleepers>().any.exchange(1, std::memory_order_seq_cst);
        }
        return lender == nullptr;
    });
}

void BorrowedLogs::end() {
    mesh_ = nullptr;
    calls_.clear();
    requests_.clear();
}

// — the PageThread —

BorrowedLogs::Progress BorrowedLogs::serve(const std::function<void(const SharedLog&)>& on_mapped) {
    Progress progress;
    const auto take_requests = [&](dataplane::PeerIndex peer) {
        for (Request& request : requests_to(peer)) {
            const Request::State state = request.state.load(std::memory_order_acquire);
            if (state == Request::State::given_up) {
                calls_.erase(&request);
                request.answer = nullptr;
                request.state.store(Request::State::free, std::memory_order_release);
            } else if (state == Request::State::asked && !calls_.contains(&request)) {
                calls_.emplace(&request, Call{peer, mesh_->ask_for_topic(peer, request.topic), {}});
            }
        }
    };
    progress.has_worked = asked_.answer([&](dataplane::PeerIndex peer) {
        if (!os::try_allocating([&] { take_requests(peer); })) {
            asked_.ring(peer);
        }
    }) != 0;
    for (auto next = calls_.begin(); next != calls_.end();) {
        auto& [request, call] = *next;
        if (!receive(call)) {
            ++next;
            continue;
        }
        if (request->answer = map(call, request->epoch); request->answer != nullptr) {
            on_mapped(*request->answer);
        }
        Request::State asked = Request::State::asked;
        request->state.compare_exchange_strong(asked, Request::State::answered, std::memory_order_acq_rel);
        next = calls_.erase(next);
        progress.has_worked = true;
    }
    progress.is_waiting = !calls_.empty();
    return progress;
}

bool BorrowedLogs::receive(Call& call) {
    using dataplane::host::ReceivedGreeting;
    while (call.socket && call.memories.size() < kMemories) {
        ReceivedGreeting answer = dataplane::host::receive_greeting(call.socket);
        if (answer.outcome == ReceivedGreeting::Outcome::not_yet) {
            return false;
        }
        if (answer.outcome != ReceivedGreeting::Outcome::valid ||
            answer.greeting.kind != dataplane::host::Greeting::Kind::topic_memory) {
            break;
        }
        std::ranges::move(answer.memories, std::back_inserter(call.memories));
    }
    return true;
}

std::shared_ptr<const SharedLog> BorrowedLogs::map(Call& call, std::uint64_t epoch) {
    struct stat file {};
    if (call.memories.size() != kMemories || ::fstat(call.memories[0].get(), &file) != 0) {
        return nullptr;
    }
    const auto bytes = static_cast<std::size_t>(file.st_size);
    Result<Mapping> log = Mapping::map(call.memories[0], bytes, Mapping::Access::read);
    const std::optional<dataplane::topics::LogView> view =
        log ? dataplane::topics::LogView::of({&log->as<const std::byte>(), bytes}, epoch) : std::nullopt;
    std::shared_ptr<Lender> lender = view ? lender_for(call) : nullptr;
    if (!view || lender == nullptr) {
        return nullptr;
    }
    const auto* const activity_ring = &lender->activity_ring.as<const dataplane::topics::ActivityRing>();
    return std::make_shared<const SharedLog>(
        SharedLog{*view, activity_ring,
                  std::make_shared<std::pair<Mapping, std::shared_ptr<Lender>>>(*std::move(log), std::move(lender))});
}

std::shared_ptr<BorrowedLogs::Lender> BorrowedLogs::lender_for(Call& call) {
    struct stat file {};
    if (::fstat(call.memories[1].get(), &file) != 0) {
        return nullptr;
    }
    const std::lock_guard lock(mutex_);
    if (std::shared_ptr<Lender> known = lenders_[call.peer].lock(); known != nullptr && known->file == file.st_ino) {
        return known;
    }
    const os::PrefaultScope touched(true);  // they are only a few pages
    Result<Mapping> activity_ring =
        Mapping::map(call.memories[1], sizeof(dataplane::topics::ActivityRing), Mapping::Access::read);
    Result<Mapping> sleepers = Mapping::map(call.memories[2], sizeof(dataplane::host::Sleepers));
    epoll_event edges{.events = EPOLLIN | EPOLLET, .data = {}};
    if (!activity_ring || !sleepers || ::epoll_ctl(epoll_, EPOLL_CTL_ADD, call.memories[3].get(), &edges) != 0) {
        return nullptr;
    }
    auto lender = std::make_shared<Lender>(file.st_ino, *std::move(activity_ring), *std::move(sleepers),
                                           std::move(call.memories[3]), epoll_);
    lenders_[call.peer] = lender;
    return lender;
}

}  // namespace bowline::engine
