#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "topics/closed/disk_job.hpp"
#include "topics/closed/ends.hpp"
#include "topics/closed/log_search.hpp"
#include "topics/closed/serving.hpp"
#include "topics/common/work_budget.hpp"

namespace bowline::topics {

/// Answers the subscribers that ask about closed topics (R56).
class Answers {
public:
    /// In one inquiry.
    static constexpr std::size_t kPositionsMax = std::size_t{1} << 20U;

    Answers(TopicContext& node, const ClosedTopicsHost& host, TopicTable& table, const Ends& ends, Offers& offers,
            Serving& serving)
        : node_(node), host_(host), table_(table), ends_(ends), offers_(offers), serving_(serving) {}

    /// No earlier topic is among the Ends.
    void begin(Time now) { began_at_ = now; }
    /// These three return false for a frame that no subscriber sends.
    bool on_clock_request(PeerIndex peer, const protocol::topics::ClockRequestFrame& frame);
    bool on_position(PeerIndex peer, const protocol::topics::PositionFrame& frame);
    bool on_inquiry(PeerIndex peer, const protocol::topics::InquiryFrame& frame);
    void on_new_stream(PeerIndex peer);
    void serve(Time now);
    /// Whether a subscriber that is up may yet ask for a topic in the journal.
    [[nodiscard]] bool are_awaited() const;

private:
    struct Inquiry {
        LogSearch::Question question;
        bool is_whole = false;       ///< all its frames have come
        std::vector<Label> closing;  ///< topics whose journals it waits for
        std::optional<DiskJob<LogSearch>> search;
        std::size_t sent = 0;  ///< of its entries
    };

    /// These two return whether they are done.
    bool send_clock(Time now, PeerIndex peer);
    bool advance(Time now, PeerIndex peer, Inquiry& inquiry);
    void begin_search(Time now, PeerIndex peer, Inquiry& inquiry);
    void send_entry(PeerIndex peer, const LogSearch::Entry& entry);
    void wait_for_room(Time now, PeerIndex peer);
    [[nodiscard]] bool may_read(PeerIndex peer, std::string_view name) const {
        return node_.guard.judge(node_.self(), peer, name, false) == Denial::none;
    }
    [[nodiscard]] bool has_logs() const { return host_.folder.had_logs || ends_.has_had_journal(); }
    /// A time of this node's clock, in the terms of an inquiry.
    [[nodiscard]] std::int64_t wall_ns_at(Time time) const;

    TopicContext& node_;
    const ClosedTopicsHost& host_;
    TopicTable& table_;
    const Ends& ends_;
    Offers& offers_;
    Serving& serving_;
    Time began_at_;
    std::pmr::set<PeerIndex> owed_clock_{node_.memory};
    std::pmr::set<PeerIndex> may_inquire_{node_.memory};
    std::map<PeerIndex, Inquiry> inquiries_;
    WorkBudget budget_;
};

}  // namespace bowline::topics
