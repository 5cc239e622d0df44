#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "control/topics/feed.hpp"
#include "dataplane/host/mesh.hpp"
#include "os/descriptor.hpp"

namespace bowline::engine {

/// Maps the logs of publishers on this machine, which their meshes hand out. Whatever fails leaves the topic to the
/// stream. Thread: the owner.
class BorrowedLogs final : public control::topics::Neighbours {
public:
    using OwnLog = std::function<control::topics::SharedLog(protocol::topics::TopicId)>;

    /// `mesh`: nullptr if there are no neighbours. The publishers' alarms are added to `epoll`, which outlives every
    /// log. `own_log` answers for the peer `self`.
    BorrowedLogs(dataplane::host::Mesh* mesh, int epoll, dataplane::PeerIndex self, OwnLog own_log)
        : mesh_(mesh), epoll_(epoll), self_(self), own_log_(std::move(own_log)) {}

    Answer share(dataplane::PeerIndex peer, protocol::topics::TopicId topic, std::uint64_t epoch) override;
    /// Has the publishers ring at their next messages. Look at the logs afterwards.
    void prepare_to_sleep();

private:
    struct Lender;
    struct Call {
        std::uint64_t epoch = 0;
        os::Descriptor socket;
        std::vector<os::Descriptor> memories;  ///< as far as they have come
        std::chrono::steady_clock::time_point wanted_at;
    };

    [[nodiscard]] std::optional<control::topics::SharedLog> map(dataplane::PeerIndex peer, Call& call);
    [[nodiscard]] std::shared_ptr<Lender> lender_for(dataplane::PeerIndex peer, Call& call);

    dataplane::host::Mesh* mesh_;
    int epoll_;
    dataplane::PeerIndex self_;
    OwnLog own_log_;
    std::map<dataplane::PeerIndex, std::map<protocol::topics::TopicId, Call>> calls_;
    std::map<dataplane::PeerIndex, std::weak_ptr<Lender>> lenders_;
};

}  // namespace bowline::engine
