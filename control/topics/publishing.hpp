#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory_resource>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "control/topics/item.hpp"
#include "control/topics/outbox.hpp"
#include "control/topics/permission_guard.hpp"
#include "control/topics/topic.hpp"
#include "control/topics/work_budget.hpp"
#include "protocol/time.hpp"

namespace bowline::control::topics {

/// Why a topic takes no message.
enum class Refusal : std::uint8_t { none, held, too_large, too_many_keys, journal_failed };

/// The publisher's side: this node's topics, who reads them, and who holds them back. It alone states where a
/// subscriber begins. Thread: the application's. Pure.
class Publishing {
public:
    using NameOf = std::function<std::string_view(PeerIndex)>;

    /// Events are added to `items`. Whatever a peer makes it keep is allocated from `memory`.
    Publishing(Outbox& outbox, PermissionGuard& guard, dataplane::topics::ActivityRing& activity_ring,
               std::vector<Item>& items, NameOf name_of, std::pmr::memory_resource* memory)
        : outbox_(outbox),
          guard_(guard),
          activity_ring_(activity_ring),
          items_(items),
          name_of_(std::move(name_of)),
          memory_(memory) {}

    [[nodiscard]] const std::deque<Topic>& topics() const { return topics_; }
    [[nodiscard]] const Topic* find(std::string_view name) const;
    /// The caller has checked name, settings and limit. `memory`: see TopicWriter.
    Topic& add(protocol::Time now, std::string name, TopicSettings settings, std::span<std::byte> memory,
               std::uint64_t epoch, const Journaling& journaling = {});

    // — a message: make_room(), write it at writer.message_of(), commit() —

    [[nodiscard]] Refusal make_room(Topic& topic, std::size_t size, std::optional<std::uint64_t> key) {
        if (!key && size <= topic.message_max && topic.writer.has_room(RecordWord::of(size, false))) [[likely]] {
            return Refusal::none;
        }
        return make_any_room(topic, size, key);
    }
    std::uint64_t commit(Topic& topic, std::size_t size, std::optional<std::uint64_t> key) {
        const RecordWord word = RecordWord::of(size, key.has_value());
        const std::uint64_t number = key ? topic.writer.commit_keyed(word, *key) : topic.writer.commit(word);
        if (!topic.is_active) [[unlikely]] {
            activate(topic);
        }
        return number;
    }
    /// Whether a send that was held is worth another try. Asking clears it.
    [[nodiscard]] bool take_room() { return has_room_ && std::exchange(has_room_, false); }
    /// Whether a send may be waiting for somebody's progress.
    [[nodiscard]] bool may_be_held() const { return !held_.empty(); }

    // — peers —

    void on_hello(PeerIndex peer);
    /// Offers the next topics to a peer that has said hello, while its mailbox has room. Returns whether it has stopped
    /// for lack of budget.
    bool continue_offers(protocol::Time now, PeerIndex peer, WorkBudget& budget) {
        return peers_owed_offers_ != 0 && send_offers(now, peer, budget);
    }
    [[nodiscard]] bool owes_offers(PeerIndex peer) const;
    /// Offers one more topic, if any is owed.
    void offer_next(protocol::Time now, PeerIndex peer);
    /// The peer's stream has been replaced: by that of another process if `has_restarted`.
    void on_new_stream(protocol::Time now, PeerIndex peer, bool has_restarted);
    void on_liveness(protocol::Time now, PeerIndex peer, bool is_up);
    /// These three return false for a frame that no subscriber sends.
    bool on_open(protocol::Time now, PeerIndex peer, const protocol::topics::Frame& frame);
    bool on_progress(PeerIndex peer, const protocol::topics::Frame& frame);
    bool on_close(protocol::Time now, PeerIndex peer, const protocol::topics::Frame& frame);

    // — permissions: publishing_permissions.cpp —

    /// Whether the peer may read this node's topic of that name, and so may learn the name.
    [[nodiscard]] bool may_subscribe(PeerIndex peer, std::string_view topic) const;
    [[nodiscard]] bool may_multicast(const protocol::topics::Permissions& rules, const Topic& topic) const;
    /// The guard has new rules in place of `before`.
    void on_rules(protocol::Time now, const protocol::topics::Permissions& before);
    /// `pattern` and `declined`. False for a frame that no subscriber sends.
    bool on_permission(protocol::Time now, PeerIndex peer, const protocol::topics::Frame& frame);

    // — the journal: publishing_journal.cpp —

    /// For every JournalLink of this node.
    [[nodiscard]] JournalBells& journal_bells() { return bells_; }
    [[nodiscard]] bool has_journal_news() const { return bells_.has_news.load(std::memory_order_relaxed); }
    /// Changes nothing that operators read, unlike answer_searches(), which must follow if there are any.
    void on_journal_news();
    [[nodiscard]] bool has_searches() const { return !searches_.empty(); }
    void answer_searches(protocol::Time now);

    [[nodiscard]] protocol::Time deadline() const { return deadline_; }
    void on_deadline(protocol::Time now);
    /// Lets other work share deadline() until the next on_deadline(), so that a poll has no further time to compare.
    void advance_deadline(protocol::Time time) { deadline_ = earlier(deadline_, time); }

    /// Asks every subscriber to tell its progress promptly.
    void begin_stop();
    /// Whether every subscriber that is up has handled everything, and every journal that can has synced it.
    [[nodiscard]] bool is_drained() const;

private:
    using RecordWord = protocol::topics::RecordWord;
    /// An opening from a time, until the journal has found the number.
    struct Search {
        protocol::topics::Frame open;
        const JournalLink::Reader* reader;
    };

    /// A peer's subscription. It is known only to a node that has rules, and serves only to report refusals.
    struct Pattern {
        std::pmr::string text;
        bool is_denied = false;
    };

    [[gnu::noinline]] Refusal make_any_room(Topic& topic, std::size_t size, std::optional<std::uint64_t> key);
    [[gnu::noinline]] void activate(Topic& topic);
    bool send_offers(protocol::Time now, PeerIndex peer, WorkBudget& budget);
    void offer(protocol::Time now, const Topic& topic, PeerIndex peer);
    [[nodiscard]] static dataplane::topics::Reading reading_for(const Topic& topic,
                                                                const protocol::topics::Frame& open);
    /// Turns what an opening asks of a journal into a number. Returns the flags that this adds to the start.
    static std::uint8_t place_in_journal(const Topic& topic, protocol::topics::Frame& open);
    void search(Topic& topic, PeerIndex peer, const protocol::topics::Frame& open);
    void send_epochs(const Topic& topic, PeerIndex peer, std::uint64_t serial);
    void release_synced(Topic& topic);
    void note_room();
    void tell(Item::Kind kind, const Topic& topic, PeerIndex peer, const Subscriber& subscriber);
    void list(Topic& topic, PeerIndex peer, Subscriber& subscriber);
    void unlist(protocol::Time now, Topic& topic, PeerIndex peer, Subscriber& subscriber);
    void take_progress(const Topic& topic, Subscriber& subscriber, std::uint64_t handled);
    void offer_channel(const Topic& topic, PeerIndex peer, Subscriber& subscriber);
    void set_hold(const Topic& topic, Subscriber& subscriber, bool holds);
    void end_hold(const Topic& topic, Subscriber& subscriber);
    bool tend_holds(protocol::Time now, Topic& topic);
    void tend_soon(Topic& topic);
    void remove_subscriber(protocol::Time now, Topic& topic, PeerIndex peer);

    /// The first word about a topic on the peer's present stream: an offer, a withdrawal, or nothing.
    void introduce(protocol::Time now, const Topic& topic, PeerIndex peer);
    [[nodiscard]] bool is_introduced(const Topic& topic, PeerIndex peer) const;
    void follow_rules(protocol::Time now, Topic& topic, const protocol::topics::Permissions& before);
    void revoke(protocol::Time now, Topic& topic, PeerIndex peer);
    void tell_withdrawn(protocol::Time now, const Topic& topic, PeerIndex peer, bool was_reading);
    void judge_pattern(PeerIndex peer, std::uint64_t subscription, Pattern& pattern);
    /// Reports the peers whose denied patterns match a new topic.
    void report_denied_patterns(Topic& topic);
    void report_denied(Topic& topic, PeerIndex peer);

    Outbox& outbox_;
    PermissionGuard& guard_;
    dataplane::topics::ActivityRing& activity_ring_;
    std::vector<Item>& items_;
    NameOf name_of_;
    std::pmr::memory_resource* memory_;
    std::deque<Topic> topics_;
    /// The peers whose present streams have said hello, each with the number of topics that it has been offered.
    std::pmr::map<PeerIndex, std::size_t> greeted_{memory_};
    std::size_t peers_owed_offers_ = 0;
    std::pmr::set<PeerIndex> openers_{memory_};  ///< they have asked for some topic; no other peer is in a Topic
    std::pmr::vector<Topic*> active_{memory_};   ///< with room for all
    std::pmr::set<protocol::topics::TopicId> held_{memory_};  ///< a hold may have to be timed
    protocol::Time look_at_ = protocol::Time::never();        ///< whether the active ones still are
    protocol::Time deadline_ = protocol::Time::never();
    bool has_room_ = false;
    bool is_stopping_ = false;
    std::vector<Topic*> journaled_;
    std::pmr::map<std::pair<PeerIndex, protocol::topics::TopicId>, Search> searches_{memory_};
    /// On the present streams, by subscription.
    std::pmr::map<PeerIndex, std::pmr::map<std::uint64_t, Pattern>> patterns_{memory_};
    alignas(dataplane::kCacheLine) JournalBells bells_;
};

}  // namespace bowline::control::topics
