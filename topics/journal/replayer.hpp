#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "dataplane/topics/layout.hpp"
#include "journal/reader.hpp"
#include "protocol/log_sink.hpp"
#include "protocol/time.hpp"
#include "topics/common/journal_link.hpp"

namespace bowline::topics::journaling {

/// What all replays of a node share: a rate for the bytes that they read beyond what their topics gain meanwhile, and a
/// limit on their descriptors and memory.
class ReplayBudget {
public:
    /// The right to keep a file open and to read far ahead. A replay without one opens its file for each turn.
    using Permit = std::shared_ptr<const void>;
    static constexpr long kPermits = 32;

    /// 0: no limit.
    explicit ReplayBudget(std::int64_t bytes_per_second) : rate_(bytes_per_second) {}

    /// From when on there is something to spend.
    [[nodiscard]] protocol::Time opens_at() const { return opens_at_; }
    void spend(protocol::Time now, std::size_t bytes);
    void set_short_of_descriptors(bool is_short) { is_short_of_descriptors_ = is_short; }
    /// Grants the permit if one is free. Withdraws it while the process is short of descriptors.
    void renew(Permit& permit) const;

private:
    std::int64_t rate_;
    protocol::Time opens_at_;
    Permit permits_ = std::make_shared<char>();  ///< each granted permit is a copy
    bool is_short_of_descriptors_ = false;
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
             const protocol::LogSink& report)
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
        unsigned faults = 0;            ///< in a row, without the temporary errors
        unsigned waits = 0;             ///< temporary errors in a row
        std::uint64_t read_errors = 0;  ///< the disk's count when `reader` was opened
        std::uint64_t truncations = 0;  ///< likewise the link's
        ReplayBudget::Permit permit;
    };
    struct Client {
        topics::JournalLink::Reader* shared = nullptr;
        std::unique_ptr<Session> session;
    };

    /// Returns false if it has to be repeated later.
    bool find_time(topics::JournalLink::Reader& shared);
    /// Reads what the session may read now. Returns whether it has queued something.
    bool take_turn(protocol::Time now, Queue& queue, Session& session, ReplayBudget& budget, Progress& progress);
    /// Returns whether a later read may give more than `item`. If so, the session rests until then.
    bool postpone(protocol::Time now, Session& session, const journal::Outcome<journal::Item>& item);
    [[nodiscard]] static bool has_room(const Queue& queue, const Session& session);
    /// Returns whether it has queued something.
    bool read(protocol::Time now, Queue& queue, Session& session, ReplayBudget& budget);
    /// For a replica's files. Cuts off what the log does not have yet, which a later leader may replace. Returns false
    /// if nothing is to be queued now.
    bool admit(protocol::Time now, Session& session, journal::Outcome<journal::Item>& item, std::uint64_t end);
    journal::Outcome<journal::Item> next_item(Session& session, std::vector<std::byte>& buffer);

    journal::Disk& disk_;
    const std::string path_;
    topics::JournalLink& link_;
    const dataplane::topics::LogView log_;
    const protocol::LogSink& report_;
    std::vector<Client> clients_;
    const topics::JournalLink::Reader* newest_seen_ = nullptr;  ///< it and all before it have a client
    bool has_bad_blocks_ = false;                               ///< a block has stayed unreadable through all tries
    std::size_t turn_ = 0;                                      ///< of the client after the last that was served
};

}  // namespace bowline::topics::journaling
