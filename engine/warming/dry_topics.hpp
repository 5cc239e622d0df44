#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "dataplane/block_pool.hpp"
#include "dataplane/topics/scheduler.hpp"
#include "engine/topics/own_logs.hpp"
#include "engine/topics/publishers.hpp"
#include "engine/topics/topics_poller.hpp"
#include "engine/warming/dry_datagram.hpp"
#include "engine/warming/dry_run.hpp"
#include "topics/poll/manager.hpp"

namespace bowline::engine {

/// The topics of a DryRun's worker: a TopicManager of their own, which nothing of the engine can see. It publishes one
/// topic to a peer that is itself, and may have an ingest. So a message runs the instructions of a real one, from the
/// send or the device to the handler. The real topics' data is only read afterwards.
///
/// Thread: the owner.
class DryTopics final : private topics::Neighbours {
public:
    struct Parts {
        Topics& real;
        detail::Owner& owner;  ///< of the DryRun, like the rest
        const WorkerSetup& setup;
        DryRun::Worker& worker;
        dataplane::PeerIndex peer;    ///< that takes topics
        dataplane::PacketLoop* loop;  ///< nullptr if the worker has no device, and reads only links
    };
    /// Makes the first runs of a path, and returns whether they have worked.
    using FirstRuns = std::function<bool()>;

    /// nullptr if there is no memory.
    static std::unique_ptr<DryTopics> open(const Parts& parts);
    DryTopics(const Parts& parts, std::unique_ptr<OwnLogs> logs);
    ~DryTopics() override;

    void add_topic(const FirstRuns& first_runs);
    void add_ingest(const dataplane::ingest::Format& real_format, const FirstRuns& first_runs);

    /// Whether it has the path, and the real node uses it.
    [[nodiscard]] bool has(WarmPath path) const;
    [[nodiscard]] bool has_real_published() const;
    [[nodiscard]] bool take_had_real_datagrams();
    /// Polls of the DryRun come between these two.
    void send(WarmPath path);
    void finish(WarmPath path);

private:
    /// The input of its ingest.
    struct Line {
        dataplane::ingest::Inbox* inbox = nullptr;
        protocol::wire::HeaderTemplate headers;
        DryDatagram datagram;
        bool is_open = false;
        std::uint64_t real_datagrams = 0;  ///< at the last take_had_real_datagrams()
    };

    Answer share(dataplane::PeerIndex peer, topics::TopicId topic, std::uint64_t epoch) override;
    /// Publishes a topic, and subscribes to it as `from` offers it. nullptr if there is no memory.
    topics::Topic* publish(const char* name, bool has_timestamps, dataplane::PeerIndex from);

    const Parts parts_;
    const std::unique_ptr<OwnLogs> logs_;
    std::vector<OwnLogs::Memory> memories_;
    dataplane::LargeBuffer records_;  ///< as in Topics
    dataplane::BlockPool record_pool_{records_.bytes()};
    dataplane::topics::SharedState shared_state_;
    dataplane::topics::TopicScheduler scheduler_;
    topics::TopicManager manager_;
    TopicsPoller poll_;
    std::unique_ptr<detail::PublisherState> publisher_;
    bool is_topic_open_ = false;
    Line line_;
    std::size_t topic_turns_ = 0;
    std::size_t ingest_turns_ = 0;
};

}  // namespace bowline::engine
