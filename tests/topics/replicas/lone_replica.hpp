#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "dataplane/large_buffer.hpp"
#include "journal/folder.hpp"
#include "sim/journal/sim_disk.hpp"
#include "topics/poll/manager.hpp"
#include "topics/replicas/replication.hpp"

namespace bowline::topics::replicas::test {

/// What the parts of a replica are built on: the node "a" with a disk, and the peers "b", "c" and "gateway", for which
/// the test speaks. The first three are the replicas of "orders".
class LoneReplica final : public Neighbours {
public:
    static constexpr PeerIndex kB = 0;
    static constexpr PeerIndex kC = 1;
    static constexpr PeerIndex kGateway = 2;
    static constexpr std::uint64_t kEpoch = kEpochsPerHistory + 1;
    static constexpr std::uint64_t kCopy = 7;  ///< of "b" and "c"
    using Words = std::vector<std::uint64_t>;

    /// A frame of the node's.
    struct Sent {
        PeerIndex peer;
        FrameKind kind;
        Words words;
    };

    Answer share(PeerIndex /*peer*/, protocol::topics::TopicId /*topic*/, std::uint64_t /*epoch*/) override {
        return {};
    }

    /// Lets the journal's threads and the node finish what they have to do.
    void settle() {
        for (int turn = 0; turn < 6; ++turn) {
            self.log().serve(now);
            manager_.confirm(now, manager_.collect(now, SIZE_MAX).size());
            journal_.for_each_appender([this](journaling::Appender& appender, const JournalLink& /*link*/) {
                appender.write(now, 1);
                appender.sync_if_due();
            });
            journal_.close_ended(1);
            journal_.run_jobs();
            journal_.replay(now, [](auto&&...) {});
        }
        self.check_invariants();
    }
    void pass(Duration time) { self.advance_time(now = now + time); }
    /// Makes an empty log in kEpoch.
    void begin_epoch() {
        settle();
        self.enter_epoch(kEpoch);
        self.on_caught_up();
        self.log().begin_history(kEpoch);
        self.log().change({{kEpoch, 1}});
        settle();
    }
    void append(std::size_t messages) {
        const auto word = protocol::topics::RecordWord::of(8, false, true);
        for (; messages != 0; --messages) {
            BOWLINE_CHECK(node.publishing.writer.reserve(self.log().stage(), word) != nullptr);
            node.publishing.writer.commit_record(self.log().stage(), word, std::nullopt);
        }
    }

    /// In which this process leads, and all are in sync.
    [[nodiscard]] static Record record_of(const RecordKeeper& keeper) {
        Record record = keeper.make_own(kEpoch);
        record.in_sync.insert(record.in_sync.end(), {{"b", kCopy}, {"c", kCopy}});
        return record;
    }
    void store(RecordKeeper& keeper, Record record) const {
        keeper.on_answer(now, {.topic = "orders", .record = std::move(record), .revision = 1});
    }
    /// Of a follower that has stored so many messages in kEpoch.
    [[nodiscard]] static Status ack(std::uint64_t number, std::uint64_t flags = Status::kIsInEpoch) {
        return {.epoch = kEpoch,
                .flags = flags,
                .copy = kCopy,
                .number = number,
                .log_epoch = kEpoch,
                .log_end = number + 1};
    }
    void hear(ReplicaSet& set, PeerIndex peer, const Status& status) const { set.on_status(now, peer, status, {}); }
    /// Its bytes last as long as this.
    Frame frame(FrameKind kind, Words words, protocol::topics::TopicId log = 0) {
        return {.kind = kind,
                .topic = log,
                .a = self.key(),
                .b = kEpoch,
                .bytes = std::as_bytes(std::span(words_.emplace_back(std::move(words))))};
    }
    /// Since the last call.
    std::vector<Sent> take_sent() {
        std::vector<Sent> all;
        for (const PeerIndex peer : {kB, kC, kGateway}) {
            for (auto& commands = shared_state_.mailbox(peer)->commands; const auto* const it = commands.front();
                 commands.pop()) {
                if (it->kind == Outbox::TopicCommand::Kind::send) {
                    Sent& sent = all.emplace_back(Sent{peer, it->frame.kind, Words(it->name_bytes / 8U)});
                    std::ranges::copy_n(it->name.begin(), static_cast<std::ptrdiff_t>(8 * sent.words.size()),
                                        static_cast<char*>(static_cast<void*>(sent.words.data())));
                }
            }
        }
        return all;
    }
    /// A log of Role::submissions.
    Topic& add_submissions() {
        const TopicSettings settings{.shape = {.history_bytes = 64U << 10U}, .hold_for = {}, .role = Role::submissions};
        return manager_.publish(now, "orders", settings, memories_.emplace_back(settings.shape.bytes()).bytes(), 0);
    }

private:
    Context& begin_replication() {
        manager_.begin_replication(
            {.allocate =
                 [this](const std::string& /*name*/, const TopicSettings& settings) {
                     return memories_.emplace_back(settings.shape.bytes()).bytes();
                 },
             .adopt = [](Topic& /*topic*/) {},
             .wake = [] {},
             .ask_store = [this](StoreRequest request) { requests.push_back(std::move(request)); },
             .entropy = [] { return std::uint64_t{41}; },
             .wall_ns = [] { return std::int64_t{1'700'000'000'000'000'000}; },
             .log = [this](protocol::LogLevel /*level*/, std::string_view text) { logged.append(text) += '\n'; }});
        Context& context = manager_.replication()->context();
        for (const PeerIndex peer : {kB, kC, kGateway}) {
            BOWLINE_CHECK(shared_state_.open_mailbox(peer) != nullptr);
            context.outbox.set_hello(peer, protocol::topics::kHelloReplicas | protocol::topics::kHelloOrderFlow);
            context.is_up[peer] = true;
        }
        return context;
    }

    std::deque<Words> words_;
    std::deque<dataplane::LargeBuffer> memories_;
    sim::SimDisk disk_{1};
    dataplane::topics::ActivityRing activity_ring_{};
    dataplane::topics::SharedState shared_state_{dataplane::Spread(1, 3), 1400, activity_ring_};
    topics::TopicManager manager_{shared_state_, *this, [](PeerIndex peer) {
                                      return std::array<std::string_view, 4>{"b", "c", "gateway", "a"}[peer];
                                  }};
    journaling::Journal journal_{
        *journal::Folder::open(disk_, "/journal"), {.publisher = "a", .patterns = {}}, [](auto&&...) {}};

public:
    Time now = Time() + Duration::s(10);
    std::vector<StoreRequest> requests;
    std::string logged;
    Context& node = begin_replication();
    LocalReplica self{node,
                      {.topic = "orders",
                       .replicas = {"a", "b", "c"},
                       .is_synced = false,
                       .keys_max = 8,
                       .history_bytes = 64U << 10U},
                      journal_,
                      *open_copy(journal_, "orders", false, 5, 1),
                      now};
};

}  // namespace bowline::topics::replicas::test
