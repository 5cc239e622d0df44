#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "dataplane/doorbells.hpp"
#include "dataplane/host/mesh.hpp"
#include "os/descriptor.hpp"
#include "topics/subscribe/neighbours.hpp"

namespace bowline::engine {

/// Maps the logs of publishers on this machine, which their meshes hand out. The owner asks for a log, and the
/// PageThread makes the system calls. Whatever fails leaves the topic to the stream.
class BorrowedLogs final : public topics::Neighbours {
public:
    using OwnLog = std::function<std::optional<topics::SharedLog>(protocol::topics::TopicId, std::uint64_t epoch)>;
    struct Progress {
        bool has_worked = false;
        bool is_waiting = false;  ///< for a publisher's answer
    };

    /// The publishers' alarms are added to `epoll`, which outlives every log. `own_log` answers for the peer `self`.
    BorrowedLogs(int epoll, dataplane::PeerIndex self, OwnLog own_log)
        : epoll_(epoll), self_(self), own_log_(std::move(own_log)), asked_(self) {}

    // — the owner —

    /// Without this call there are no neighbours. `wake` makes the other thread call serve() soon.
    void borrow_from(dataplane::host::Mesh& mesh, std::function<void()> wake);
    Answer share(dataplane::PeerIndex peer, protocol::topics::TopicId topic, std::uint64_t epoch) override;
    void give_up(dataplane::PeerIndex peer, protocol::topics::TopicId topic) override;
    void forget(dataplane::PeerIndex peer) override;
    /// Has the publishers ring at their next messages. Look at the logs afterwards.
    void prepare_to_sleep();

    /// Drops all requests. The PageThread has ended.
    void end();

    // — the PageThread —

    /// Calls `on_mapped` for each new log before the owner gets it. Never blocks.
    Progress serve(const std::function<void(const topics::SharedLog&)>& on_mapped);

private:
    struct Lender;
    /// The state says which thread may use the other fields.
    struct Request {
        enum class State : std::uint8_t { free, asked, answered, given_up };

        std::atomic<State> state{State::free};
        protocol::topics::TopicId topic = 0;
        std::uint64_t epoch = 0;
        std::shared_ptr<const topics::SharedLog> answer;  ///< nullptr: the publisher has to send
    };
    /// A request that the publisher has been sent.
    struct Call {
        dataplane::PeerIndex peer = 0;
        os::Descriptor socket;
        std::vector<os::Descriptor> memories;  ///< as far as they have come
    };

    [[nodiscard]] std::span<Request> requests_to(dataplane::PeerIndex peer) {
        return std::span(requests_).subspan(peer * kRequestsMax, kRequestsMax);
    }
    [[nodiscard]] Request* find(dataplane::PeerIndex peer, protocol::topics::TopicId topic);
    void ring(dataplane::PeerIndex peer);
    /// Returns whether the publisher has sent all that it will.
    [[nodiscard]] static bool receive(Call& call);
    [[nodiscard]] std::shared_ptr<const topics::SharedLog> map(Call& call, std::uint64_t epoch);
    [[nodiscard]] std::shared_ptr<Lender> lender_for(Call& call);

    int epoll_;
    dataplane::PeerIndex self_;
    OwnLog own_log_;
    dataplane::host::Mesh* mesh_ = nullptr;
    std::function<void()> wake_;
    std::vector<Request> requests_;
    dataplane::Doorbells asked_;
    std::map<Request*, Call> calls_;  ///< owner: the PageThread
    std::mutex mutex_;                ///< for `lenders_`
    std::map<dataplane::PeerIndex, std::weak_ptr<Lender>> lenders_;
};

}  // namespace bowline::engine
