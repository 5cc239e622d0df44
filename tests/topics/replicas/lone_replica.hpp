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

    /// With limits for retention. Until retire(), that removes nothing which the summary does not cover.
    explicit LoneReplica(std::uint64_t retain_bytes = 0, Duration retain_age = {})
        : journal_(*journal::Folder::open(disk, "/journal"),
                   {.publisher = "a",
                    .patterns = {},
                    .retain_bytes = retain_bytes,
                    .retain_age_ns = static_cast<std::uint64_t>(retain_age.ns())},
                   [](auto&&...) {}) {}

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
    /// `length`: at least 8.
    void append(std::size_t messages, std::size_t length = 8, std::optional<std::uint64_t> key = {}) {
        const auto word = protocol::topics::RecordWord::of(length, key.has_value(), true);
        for (; messages != 0; --messages) {
            std::byte* const record = node.publishing.writer.reserve(self.log().stage(), word);
            BOWLINE_CHECK(record != nullptr);
            protocol::wire::store_le64(record + protocol::topics::RecordWord::kBytes, key.value_or(0));
            protocol::wire::store_le64(record + word.message_offset(), kMark + self.log().next());
            node.publishing.writer.commit_record(self.log().stage(), word, std::nullopt);
        }
    }
    /// Begins kEpoch with the messages 1 to 9, in three batches of three.
    void write_three_batches() {
        begin_epoch();
        for (int batch = 0; batch != 3; ++batch) {
            append(3);
            settle();
        }
    }
    /// Appends 300 messages without keys, after which the earlier ones are only in the files.
    void flood() {
        for (int round = 0; round != 6; ++round) {
            append(50, 1000);
            settle();
        }
        BOWLINE_CHECK(self.log().stage().writer.view().oldest_number() > self.log().next() - 300);
    }
    /// Has retention remove what it can. Returns the oldest number that is left.
    std::uint64_t retire() {
        BOWLINE_CHECK(static_cast<bool>(files().writer.lock()->retain(1)));
        settle();
        return self.log().stage().journal->oldest;
    }
    /// Flips a bit of that message in the files, which costs its whole batch.
    void damage(std::uint64_t number) {
        std::array<std::byte, 8> mark{};
        protocol::wire::store_le64(mark.data(), kMark + number);
        for (const std::string& file : disk.files()) {
            const std::vector<std::byte>& bytes = disk.content(file);
            if (const auto at = std::search(bytes.begin(), bytes.end(), mark.begin(), mark.end()); at != bytes.end()) {
                return disk.flip_bit(file, 8 * static_cast<std::uint64_t>(at - bytes.begin()));
            }
        }
        BOWLINE_CHECK(false);
    }
    [[nodiscard]] const ReplicaFiles& files() const { return self.log().files(); }
    /// Of the log's folder.
    [[nodiscard]] std::string path() const { return files().writer.lock()->path(); }
    /// Of settle(), only the jobs. Returns whether there were any.
    bool run_jobs() { return journal_.run_jobs(); }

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
    /// With the key of "orders" and kEpoch.
    template <typename Typed>
    [[nodiscard]] Typed frame(Typed typed) const {
        typed.key = self.key();
        typed.epoch = kEpoch;
        return typed;
    }
    /// A piece of which those are the serial, the size and the bytes. They last as long as this.
    template <typename Piece>
    Piece piece(Words words) {
        return frame(Piece::decode({{}, std::as_bytes(std::span(words_.emplace_back(std::move(words))))}));
    }
    /// What Context::send_in_pieces() sends, as one piece.
    template <typename Piece>
    Piece whole(std::uint64_t serial, std::vector<std::byte> bytes) {
        bytes.resize((bytes.size() + 7) / 8 * 8);
        return piece<Piece>(words_of(bytes, {serial, bytes.size()}));
    }
    /// What the node has sent in pieces since the last take_sent(). All must be for that peer, and have that serial.
    std::vector<std::byte> take_whole(PeerIndex peer, FrameKind kind, std::uint64_t serial) {
        Pieces pieces;
        std::optional<std::vector<std::byte>> bytes;
        for (const Sent& sent : take_sent()) {
            BOWLINE_CHECK(!bytes && sent.peer == peer && sent.kind == kind && sent.words.at(0) == serial);
            bytes = pieces.take(piece<RepairFrame>(sent.words));
        }
        return bytes.value_or(std::vector<std::byte>());
    }
    /// Since the last call.
    std::vector<Sent> take_sent() {
        std::vector<Sent> all;
        for (const PeerIndex peer : {kB, kC, kGateway}) {
            for (auto& commands = shared_state_.mailbox(peer)->commands; const auto* const it = commands.front();
                 commands.pop()) {
                if (it->kind == Outbox::TopicCommand::Kind::send) {
                    all.push_back({peer, it->header.kind, words_of(it->frame().bytes)});
                } else if (it->kind == Outbox::TopicCommand::Kind::send_bulk) {
                    dataplane::topics::Bulk& bulk = *it->argument.bulk;
                    all.push_back({peer, bulk.header.kind, words_of(bulk.bytes, words_of(bulk.prefix))});
                    bulk.is_sent = true;
                }
            }
        }
        return all;
    }
    [[nodiscard]] TopicManager& manager() { return manager_; }
    [[nodiscard]] Replication& replication() { return *manager_.replication(); }
    /// A whole replica besides `self`, which the node serves.
    void add_replica(const std::string& topic) {
        ReplicaSettings settings = self.settings();
        settings.topic = topic;
        replication().add_replica(now, std::move(settings), journal_, *open_copy(journal_, topic, false, 5, 1));
    }
    /// A log of Role::submissions.
    Topic& add_submissions() {
        const TopicSettings settings{.shape = {.history_bytes = 64U << 10U}, .hold_for = {}, .role = Role::submissions};
        return manager_.publish(now, "orders", settings, memories_.emplace_back(settings.shape.bytes()).bytes(), 0);
    }

    sim::SimDisk disk{1};

private:
    /// A message begins with this plus its number.
    static constexpr std::uint64_t kMark = 0x4B52'414D'0000'0000;

    static Words words_of(std::span<const std::byte> bytes, Words before = {}) {
        for (std::size_t at = 0; at + 8 <= bytes.size(); at += 8) {
            before.push_back(protocol::wire::load_le64(&bytes[at]));
        }
        return before;
    }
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
            context.common->is_up[peer] = true;
        }
        return context;
    }

    std::deque<Words> words_;
    std::deque<dataplane::LargeBuffer> memories_;
    dataplane::topics::ActivityRing activity_ring_{};
    dataplane::topics::SharedState shared_state_{dataplane::Spread(1, 3), 1400, activity_ring_};
    topics::TopicManager manager_{shared_state_, *this, [](PeerIndex peer) {
                                      return std::array<std::string_view, 4>{"b", "c", "gateway", "a"}[peer];
                                  }};
    journaling::Journal journal_;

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
