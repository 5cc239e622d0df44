#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "control/log.hpp"
#include "control/topics/journal_link.hpp"
#include "dataplane/topics/layout.hpp"
#include "journal/reader.hpp"
#include "protocol/time.hpp"

namespace bowline::control::journaling {

/// What all who replay may read beyond what their topics gain meanwhile: a bucket of tokens.
class ReplayBudget {
public:
    /// 0: no limit.
    explicit ReplayBudget(std::int64_t bytes_per_second) : rate_(bytes_per_second) {}

    /// From when on there is something to spend.
    [[nodiscard]] protocol::Time opens_at() const { return opens_at_; }
    void spend(protocol::Time now, std::size_t bytes);

private:
    std::int64_t rate_;
    protocol::Time opens_at_;
};

/// Serves the cursors of one topic that have fallen out of its log, from the files. Thread: the journal's reading one.
/// Pure.
class Replayer {
public:
    /// Tells the thread of that peer's cursor that its queue has more.
    using Ring = std::function<void(topics::PeerIndex)>;
    struct Progress {
        bool has_read = false;
        protocol::Time deadline = protocol::Time::never();  ///< unless the bell `is_awaited` rings before
    };

    /// `log`: the one that subscribers read. All references outlive this.
    Replayer(journal::Disk& disk, std::string path, topics::JournalLink& link, const dataplane::topics::LogView& log,
             const LogSink& report)
        : disk_(disk), path_(std::move(path)), link_(link), log_(log), report_(report) {}

    /// Gives each cursor that wants one a batch.
    void serve(protocol::Time now, ReplayBudget& budget, const Ring& ring, Progress& progress);

private:
    using Queue = dataplane::topics::ReplayQueue;

    /// What is kept while a cursor replays.
    struct Session {
        std::uint64_t serial = 0;
        std::uint64_t next = 0;
        std::uint64_t paid_to = 0;  ///< the topic's `appended_bytes`, as far as this has read for free
        std::unique_ptr<journal::Reader> reader;
        std::array<std::vector<std::byte>, Queue::kRuns> buffers;
        std::array<std::size_t, Queue::kRuns> bytes{};  ///< of the runs in those
        protocol::Time rests_until;
        unsigned faults = 0;  ///< in a row
    };
    struct Client {
        topics::JournalLink::Reader* shared = nullptr;
        std::unique_ptr<Session> session;
    };

    void find_time(topics::JournalLink::Reader& shared);
    [[nodiscard]] static bool has_room(const Queue& queue, const Session& session);
    /// Returns whether it has queued something.
    bool read(protocol::Time now, Queue& queue, Session& session, ReplayBudget& budget);
    journal::Outcome<journal::Item> next_item(Session& session, std::vector<std::byte>& buffer);

    journal::Disk& disk_;
    const std::string path_;
    topics::JournalLink& link_;
    const dataplane::topics::LogView log_;
    const LogSink& report_;
    std::vector<Client> clients_;
    std::size_t turn_ = 0;  ///< of the client after the last that was served
};

}  // namespace bowline::control::journaling
