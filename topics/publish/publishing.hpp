#pragma once

#include <bitset>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <memory_resource>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "protocol/check.hpp"
#include "protocol/time.hpp"
#include "topics/common/exact_clock.hpp"
#include "topics/common/item.hpp"
#include "topics/common/outbox.hpp"
#include "topics/common/permission_guard.hpp"
#include "topics/common/work_budget.hpp"
#include "topics/publish/topic.hpp"

namespace bowline::topics {

/// Why a topic takes no message.
enum class Refusal : std::uint8_t { none, held, too_large, too_many_keys, journal_failed, closed };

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

    /// What closing a topic needs from outside.
    struct Hooks {
        std::function<void()> wake_journal = [] {};
        /// Calls TopicScheduler::drop_topic() on each worker, and may then free the topic's memory.
        std::function<void(const Topic&)> release = [](const Topic& /*topic*/) {};
    };

    /// Those that subscribers can read, oldest first.
    [[nodiscard]] const std::pmr::vector<Topic*>& topics() const { return topics_; }
    /// One of those, or nullptr.
    [[nodiscard]] Topic* at(std::size_t id) const { return id < slots_.size() ? slots_[id] : nullptr; }
    /// No topic has had this id or a higher one.
    [[nodiscard]] std::size_t ids_used() const { return slots_.size(); }
    /// Any topic that the node has ever had, or nullptr.
    [[nodiscard]] const Topic* labelled(Label label) const {
        return label - kOwnLabel < made_.size() ? &made_[label - kOwnLabel] : nullptr;
    }
    /// Also one that is still being closed. Only of Role::plain.
    [[nodiscard]] const Topic* find(std::string_view name) const;
    /// That add() is going to give; nothing if all are taken. A release up to 0.3.0 cannot read a topic whose id it has
    /// seen before, so once there has been such a peer, ids are reused as late as possible.
    [[nodiscard]] std::optional<protocol::topics::TopicId> next_id() const;
    /// The caller has checked name, settings and limit. `memory`: see TopicWriter.
    Topic& add(protocol::Time now, std::string name, TopicSettings settings, std::span<std::byte> memory,
               std::uint64_t epoch, const Journaling& journaling = {});
    /// The topic takes no more messages. Polls do the rest, and end with a `closed` item.
    void close(Topic& topic);

    void set_clock(const ExactClock& clock) { clock_ = clock; }
    /// In ns since 1970. A replicated topic needs it.
    void set_wall_clock(std::function<std::int64_t()> read) { wall_ns_ = std::move(read); }

    Hooks hooks;

    // — a message: make_room(), write it at writer.message_of(), commit() —

    [[nodiscard]] Refusal make_room(Topic& topic, std::size_t size, std::optional<std::uint64_t> key) {
        if (size < topic.unstamped_below && topic.writer.has_room(RecordWord::of(size, key.has_value())) &&
            (!key || (size <= topic.keyed_message_max && topic.writer.has_room_for_key(*key)))) [[likely]] {
            return Refusal::none;
        }
        return make_any_room(topic, size, key);
    }
    /// Only for a topic without timestamps.
    std::uint64_t commit(Topic& topic, std::size_t size, std::optional<std::uint64_t> key) {
        BOWLINE_DCHECK(!topic.is_stamped);
        return commit_record(topic, RecordWord::of(size, key.has_value()), key);
    }
    /// `stamp` counts only if the topic has timestamps.
    std::uint64_t commit(Topic& topic, std::size_t size, std::optional<std::uint64_t> key, std::int64_t stamp) {
        if (!topic.is_stamped) [[likely]] {
            return commit(topic, size, key);
        }
        const RecordWord word = RecordWord::of(size, key.has_value(), true);
        protocol::wire::store_le64(topic.writer.message_of(word) + size, static_cast<std::uint64_t>(stamp));
        return commit_record(topic, word, key);
    }
    /// Whether a send that was held is worth another try. Asking clears it.
    [[nodiscard]] bool take_room() { return has_room_ && std::exchange(has_room_, false); }
    /// Whether a send may be waiting for somebody's progress.
    [[nodiscard]] bool may_be_held() const { return !held_.empty(); }

    // — replicated topics: publishing_replicas.cpp —

    /// Where a whole record goes, to be followed by commit_record(). nullptr while the topic is held.
    [[nodiscard]] std::byte* reserve(Topic& topic, protocol::topics::RecordWord word) {
        return topic.writer.has_room(word) || begin_segment(topic)
                   ? topic.writer.message_of(word) - word.message_offset()
                   : nullptr;
    }
    /// With `key`, the record also becomes the newest of that.
    std::uint64_t commit_record(Topic& topic, protocol::topics::RecordWord word, std::optional<std::uint64_t> key) {
        const std::uint64_t number = key ? topic.writer.commit_keyed(word, *key) : topic.writer.commit(word);
        if (!topic.skips_activation) [[unlikely]] {
            activate(topic);
        }
        return number;
    }
    /// Offers a withheld topic. `leader_epoch`: 0 unless this node leads it.
    void announce(protocol::Time now, Topic& topic, std::uint64_t leader_epoch);
    /// Until its next message, its readers need not poll it.
    void retire(Topic& topic);
    /// A send that was held is worth another try.
    void note_room();
    /// Has a poll look at the topics that are being closed.
    void look_at_closing() { deadline_ = closing_.empty() ? deadline_ : protocol::Time(); }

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
    /// These three return false likewise. See publishing_keys.cpp and publishing_closing.cpp.
    bool on_keys(PeerIndex peer, const protocol::topics::Frame& frame);
    bool on_value_request(PeerIndex peer, const protocol::topics::Frame& frame);
    bool on_end_ack(PeerIndex peer, const protocol::topics::Frame& frame);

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
    /// Whether every subscriber that is up or holds has handled everything or has another replica, and every journal
    /// that can has synced it.
    [[nodiscard]] bool is_drained() const;

private:
    using RecordWord = protocol::topics::RecordWord;
    /// An opening from a time, until the journal has found the number. Without a reader, one that is ahead of the
    /// topic, or with kToBeRepeated one that the subscriber has been asked to repeat.
    struct Search {
        protocol::topics::Frame open;
        JournalLink::Reader* reader;
        std::uint64_t key_set;
        std::uint64_t truncations = 0;  ///< of the files, when the reader was asked
        std::uint64_t now_from = 0;     ///< not 0: it is from now, which is this number or a later one
    };
    static constexpr std::uint64_t kToBeRepeated = UINT64_MAX;
    /// A peer whose present stream has said hello.
    struct Greeting {
        std::size_t offered = 0;  ///< it has been told of the topics below this id
        /// Ids that it knows from closed topics, if it is of a release that cannot forget them.
        std::bitset<protocol::topics::kTopicsMax> spent;
    };
    /// That a topic is gone.
    struct LastEnd {
        protocol::topics::Frame frame;
        std::uint64_t first = 1;  ///< the first number since it was published
    };
    struct SubscriberKeys {
        std::shared_ptr<dataplane::topics::KeySet> keys;
        std::uint64_t version = 0;
    };
    using PeerKeys = std::pmr::map<std::uint64_t, SubscriberKeys>;

    /// A peer's subscription. It is known only to a node that has rules, and serves only to report refusals.
    struct Pattern {
        std::pmr::string text;
        bool is_denied = false;
    };

    /// Returns false if the topic is held.
    static bool begin_segment(Topic& topic);
    [[nodiscard]] bool may_offer(const Topic& topic, PeerIndex peer) const;
    /// Tells a peer that this node is stopping, if it reads the topic, or might yet move here from another replica.
    void ask(Topic& topic, PeerIndex peer);
    /// Keeps an open until a replicated topic has reached its number. Returns false if it can be answered now.
    bool defer(const Topic& topic, PeerIndex peer, const protocol::topics::Frame& open, std::uint64_t key_set);
    [[gnu::noinline]] Refusal make_any_room(Topic& topic, std::size_t size, std::optional<std::uint64_t> key);
    [[gnu::noinline]] void activate(Topic& topic);
    bool send_offers(protocol::Time now, PeerIndex peer, WorkBudget& budget);
    void offer(protocol::Time now, Topic& topic, PeerIndex peer);
    [[nodiscard]] static dataplane::topics::Reading reading_for(const Topic& topic, const protocol::topics::Frame& open,
                                                                std::uint64_t now_at);
    /// Turns what an opening asks of a journal into a number. Returns the flags that this adds to the start.
    static std::uint8_t place_in_journal(const Topic& topic, protocol::topics::Frame& open);
    Search& search(Topic& topic, PeerIndex peer, const protocol::topics::Frame& open, std::uint64_t key_set,
                   std::int64_t since_ns);
    /// Answers an open that has been checked. `now_at`: the number that kFromNow stands for, if that is not the next.
    void open(protocol::Time now, Topic& topic, PeerIndex peer, protocol::topics::Frame frame, std::uint64_t key_set,
              std::uint64_t now_at = UINT64_MAX);
    /// For an open that says when its subscription was made. See publishing_from_now.cpp.
    void open_from_now(protocol::Time now, Topic& topic, PeerIndex peer, protocol::topics::Frame frame,
                       std::uint64_t key_set);
    /// Whether the open of a peer that is up will soon be answered.
    [[nodiscard]] bool is_being_opened(const Topic& topic) const;
    void run_cursor(const Topic& topic, PeerIndex peer, dataplane::topics::Reading reading, const SubscriberKeys* keys);
    [[nodiscard]] const SubscriberKeys* key_set_of(PeerIndex peer, std::uint64_t id) const;
    void pass_journal_events(Topic& topic);
    void send_epochs(const Topic& topic, PeerIndex peer, std::uint64_t serial);
    void release_synced(Topic& topic);
    void tell(Item::Kind kind, const Topic& topic, PeerIndex peer, const Subscriber& subscriber);
    void list(Topic& topic, PeerIndex peer, Subscriber& subscriber);
    void unlist(protocol::Time now, Topic& topic, PeerIndex peer, Subscriber& subscriber);
    void take_progress(const Topic& topic, Subscriber& subscriber, std::uint64_t handled);
    /// Returns whether the subscriber may get to use the channel.
    bool open_channel(const Topic& topic, PeerIndex peer);
    void offer_channel(const Topic& topic, PeerIndex peer, Subscriber& subscriber);
    void set_hold(const Topic& topic, Subscriber& subscriber, bool holds);
    void end_hold(const Topic& topic, Subscriber& subscriber);
    bool tend_holds(protocol::Time now, Topic& topic);
    void tend_soon(Topic& topic);
    void remove_subscriber(protocol::Time now, Topic& topic, PeerIndex peer);

    bool continue_closing(protocol::Time now, Topic& topic);
    void tell_end(Topic& topic, PeerIndex peer);
    void tell_gone(protocol::Time now, Topic& topic);
    void send_gone(PeerIndex peer, const LastEnd& end);
    void repeat_ends(PeerIndex peer);
    /// Until then, a subscriber that was there before the topic may not have said hello.
    [[nodiscard]] protocol::Time hellos_due(const Topic& topic) const;
    [[nodiscard]] bool is_read_to_end(const Topic& topic) const;
    void warn_of_old_peer(const Topic& topic, PeerIndex peer, const char* what) const;

    /// The first word about a topic on the peer's present stream: an offer, a withdrawal, or nothing.
    void introduce(protocol::Time now, Topic& topic, PeerIndex peer);
    [[nodiscard]] bool is_introduced(const Topic& topic, PeerIndex peer) const;
    void follow_rules(protocol::Time now, Topic& topic, const protocol::topics::Permissions& before);
    void revoke(protocol::Time now, Topic& topic, PeerIndex peer);
    void tell_withdrawn(protocol::Time now, Topic& topic, PeerIndex peer, bool was_reading);
    void judge_pattern(PeerIndex peer, std::uint64_t subscription, Pattern& pattern);
    /// Reports the peers whose denied patterns match a new topic.
    void report_denied_patterns(Topic& topic);
    void report_denied(Topic& topic, PeerIndex peer);

    Outbox& outbox_;
    PermissionGuard& guard_;
    dataplane::topics::ActivityRing& activity_ring_;
    std::vector<Item>& items_;
    NameOf name_of_;
    ExactClock clock_;
    std::function<std::int64_t()> wall_ns_;
    std::pmr::memory_resource* memory_;
    std::deque<Topic> made_;  ///< by label. A closed one stays, because the application has its name and its handle
    std::pmr::vector<Topic*> topics_{memory_};
    std::pmr::vector<Topic*> slots_{memory_};  ///< by id
    std::pmr::list<protocol::topics::TopicId> free_ids_{memory_};
    std::pmr::vector<Topic*> closing_{memory_};
    std::pmr::map<PeerIndex, Greeting> greeted_{memory_};
    std::pmr::set<PeerIndex> down_{memory_};
    std::pmr::map<PeerIndex, PeerKeys> key_sets_{memory_};  ///< on the present streams
    /// The last `end` frames that subscribers have not acknowledged, which each new stream repeats.
    std::pmr::map<std::pair<PeerIndex, protocol::topics::TopicId>, LastEnd> unheard_ends_{memory_};
    std::size_t peers_owed_offers_ = 0;
    std::pmr::set<PeerIndex> openers_{memory_};  ///< they have asked for some topic; no other peer is in a Topic
    std::pmr::vector<Topic*> active_{memory_};   ///< with room for all
    std::pmr::vector<Topic*> timed_{memory_};    ///< their first message after the next poll gets a mark
    std::pmr::set<protocol::topics::TopicId> held_{memory_};  ///< a hold may have to be timed
    protocol::Time look_at_ = protocol::Time::never();        ///< whether the active ones still are
    protocol::Time deadline_ = protocol::Time::never();
    bool has_room_ = false;
    bool is_stopping_ = false;
    bool has_met_old_peer_ = false;
    std::vector<Topic*> journaled_;
    std::pmr::map<std::pair<PeerIndex, protocol::topics::TopicId>, Search> searches_{memory_};
    /// On the present streams, by subscription.
    std::pmr::map<PeerIndex, std::pmr::map<std::uint64_t, Pattern>> patterns_{memory_};
    alignas(dataplane::kCacheLine) JournalBells bells_;
};

}  // namespace bowline::topics
