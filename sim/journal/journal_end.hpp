#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "control/log.hpp"
#include "dataplane/large_buffer.hpp"
#include "dataplane/topics/shared_state.hpp"
#include "sim/clock.hpp"
#include "sim/journal/machine.hpp"
#include "sim/topics/deed.hpp"
#include "sim/topics/topic_oracle.hpp"
#include "topics/ingest/feed_tail.hpp"
#include "topics/journal/journal.hpp"
#include "topics/poll/manager.hpp"

namespace bowline::sim {

/// The journal of a simulated process: the shipping one, on its machine's disk. Its two threads take steps between the
/// process's turns, each as long as the disk says. The reading one wakes only when it is rung, so a lost ring is a
/// wedge.
class JournalEnd {
public:
    struct Parts {
        NodeId node;
        const std::string& name;
        const Clock& clock;
        Machine& machine;
        TopicOracle& oracle;
        topics::TopicManager& manager;
        dataplane::topics::SharedState& shared_state;
        control::LogSink log;
    };

    /// All parts outlive this.
    explicit JournalEnd(Parts parts) : parts_(std::move(parts)) {}

    /// Recovers the topic's log, has the oracle read it back, and publishes it. nullptr if the disk does not allow
    /// that. With `tail`, the topic is an ingest's.
    topics::Topic* publish(Time local, const TopicDeed& deed, topics::TopicSettings settings,
                           std::span<std::byte> memory, topics::FeedTail* tail = nullptr);
    /// nullptr if the disk does not allow it.
    topics::journaling::Journal* for_replicas(Time local, const std::string& name);
    /// The topic has been closed and freed.
    void forget(const topics::JournalLink& link);
    /// Takes the steps that are due.
    void turn(Time local);
    void begin_stop();
    /// As at the end of a stop.
    void close();
    /// Call after anything that may have given it work.
    [[nodiscard]] Time deadline(Time local);
    /// A step is under way or waits for its round, as of the last deadline().
    [[nodiscard]] bool is_busy() const { return writer_ != Writer::idle || awaits_round_ || !read_at_.is_never(); }
    /// A crash has fallen into a call of the disk. Nothing that the process has done since may be seen.
    [[nodiscard]] bool has_died() const { return parts_.machine.disk().is_down(); }

private:
    enum class Writer : std::uint8_t { idle, writing, syncing };
    struct Kept {
        LogId id;
        std::string path;
        const topics::JournalLink* link;
        std::string newest_file = {};  ///< even if it has been taken away, since the writer may have it open
    };

    [[nodiscard]] bool open_folder(const std::string& name);
    void read_back(const Kept& log);
    /// Has each Appender take `step`, and shows the oracle what it has done.
    template <typename Step>
    void for_each_log(bool may_write, const Step& step);
    void find_newest_file(Kept& log) const;
    void close_ended();
    void tend(Time local);
    void replay(Time local);
    [[nodiscard]] std::uint64_t wall_ns() const { return parts_.machine.wall_ns(parts_.clock.now()); }

    const Parts parts_;
    std::vector<dataplane::LargeBuffer> stages_;
    std::unique_ptr<topics::journaling::Journal> journal_;
    std::vector<Kept> kept_;
    Writer writer_ = Writer::idle;
    bool has_replicas_ = false;
    bool is_closing_ = false;
    bool awaits_round_ = false;
    Time write_at_ = Time::never();
    Time tend_at_ = Time::never();
    Time read_at_ = Time::never();
    Time reader_wakes_at_ = Time::never();
};

}  // namespace bowline::sim
