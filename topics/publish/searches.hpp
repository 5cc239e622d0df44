#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "topics/common/context.hpp"
#include "topics/publish/offers.hpp"
#include "topics/publish/topic_table.hpp"

namespace bowline::topics {

/// The opens that cannot be answered yet: the journal has to find a time, a replicated topic has to reach a number,
/// the topic has to restore its keys, or the subscriber has been asked to repeat its open.
class Searches {
public:
    /// An open that can be answered now.
    struct Found {
        PeerIndex peer;
        OpenFrame open;
        std::uint64_t number;
    };

    Searches(TopicContext& node, TopicTable& table, Offers& offers) : node_(node), table_(table), offers_(offers) {}

    /// `now_from`: not 0 if the open is from now, which is that number or a later one.
    void find_time(Topic& topic, PeerIndex peer, OpenFrame open, std::int64_t since_ns, std::uint64_t now_from = 0);
    /// Keeps an open until a replicated topic has reached its number. Returns false if it can be answered now.
    bool defer(const Topic& topic, PeerIndex peer, OpenFrame open);
    /// Keeps an open until the topic has restored its keys. `now_at`: the number that kFromNow stands for.
    void await_keys(PeerIndex peer, const OpenFrame& open, std::uint64_t now_at);
    void await_repeat(const Topic& topic, PeerIndex peer) {
        all_[{peer, topic.id}] = {{.from = kToBeRepeated}, nullptr};
    }
    /// Removes each that can be answered, and calls `answer(found)`.
    template <typename Answer>
    void take_answered(Answer&& answer) {
        for (auto next = all_.begin(); next != all_.end();) {
            const auto search = next++;
            if (const std::optional<Found> found = result_of(search->first, search->second)) {
                all_.erase(search);
                answer(*found);
            }
        }
    }
    void erase(const Topic& topic, PeerIndex peer) { all_.erase({peer, topic.id}); }
    void erase(const Topic& topic) {
        std::erase_if(all_, [&](const auto& entry) { return entry.first.second == topic.id; });
    }
    void on_new_stream(PeerIndex peer) {
        std::erase_if(all_, [peer](const auto& entry) { return entry.first.first == peer; });
    }

    [[nodiscard]] bool empty() const { return all_.empty(); }
    [[nodiscard]] bool contains(const Topic& topic, PeerIndex peer) const { return all_.contains({peer, topic.id}); }
    /// Whether a peer that is up waits for the answer to an open.
    [[nodiscard]] bool is_awaited(const Topic& topic) const;
    /// Whether such an open will soon be answered.
    [[nodiscard]] bool is_being_opened(const Topic& topic) const;
    void check_invariants() const;

private:
    using Key = std::pair<PeerIndex, TopicId>;
    /// Without a reader, it is ahead of the topic, awaits its keys, or is to be repeated.
    struct Search {
        OpenFrame open;
        JournalLink::Reader* reader;
        std::uint64_t truncations = 0;  ///< of the files, when the reader was asked
        std::uint64_t now_from = 0;
        bool awaits_keys = false;
    };
    static constexpr std::uint64_t kToBeRepeated = UINT64_MAX;

    [[nodiscard]] std::optional<Found> result_of(Key key, Search& search);

    TopicContext& node_;
    TopicTable& table_;
    Offers& offers_;
    std::pmr::map<Key, Search> all_{node_.memory};
};

}  // namespace bowline::topics
