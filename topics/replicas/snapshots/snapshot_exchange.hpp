#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "topics/replicas/replica_set.hpp"
#include "topics/replicas/snapshots/fetched_file.hpp"
#include "topics/replicas/snapshots/snapshot_file.hpp"
#include "topics/replicas/snapshots/snapshot_frames.hpp"

namespace bowline::topics::replicas {

/// Tells the other replicas which snapshots this one has, sends them the files, and fetches theirs (R44).
class SnapshotExchange {
public:
    /// A snapshot that another replica has.
    struct Offer {
        PeerIndex peer = 0;
        SnapshotId id = {};
    };
    /// A snapshot that is sound, and synced at fetched_snapshot_path().
    struct Fetched {
        Offer offer;
        std::vector<SentResult> results = {};
    };

    SnapshotExchange(LocalReplica& self, const ReplicaSet& set) : self_(self), set_(set) {}

    /// Whether every replica that can be asked has told what it has.
    [[nodiscard]] bool has_heard_all() const;
    /// The number of that replica's newest; 0 if it has none, and nothing if it has not told.
    [[nodiscard]] std::optional<std::uint64_t> newest_of(const Other& other) const;
    /// Whether that replica has yet to tell what it has, or to tell it again after outdate() or a gap in this replica's
    /// log. A follower takes a gap only after a round trip, so a list that arrives later was also made later.
    [[nodiscard]] bool awaits_list(const Other& other) const;
    /// Whether a replica that can be asked has a wanted one that is not known to be damaged.
    [[nodiscard]] bool may_get(const std::function<bool(SnapshotId)>& is_wanted) const;
    /// The newest that is wanted. Its number is 0 if there is none.
    [[nodiscard]] Offer newest(const std::function<bool(SnapshotId)>& is_wanted) const;
    /// A replica that may have a wanted snapshot, but is silent or has not sent it. nullptr if there is none.
    [[nodiscard]] const Other* unanswering(const std::function<bool(SnapshotId)>& is_wanted) const;
    /// Whether another replica is fetching it.
    [[nodiscard]] bool is_sending(SnapshotId id) const;
    /// Until take_fetched() has returned it, or the fetch has failed.
    [[nodiscard]] bool is_fetching() const { return fetch_.has_value(); }
    [[nodiscard]] bool is_busy() const { return is_fetching() || !requests_.empty(); }

    void tell(std::span<const SnapshotId> kept) const;
    void fetch(Offer offer);
    /// The one that take_fetched() would return.
    [[nodiscard]] std::optional<SnapshotId> fetched() const {
        return fetch_ && fetch_->stage == Fetch::Stage::stored ? std::optional(fetch_->snapshot.offer.id)
                                                               : std::nullopt;
    }
    /// The caller renames or removes the file, in a bulk job that it starts before the next fetch().
    [[nodiscard]] std::optional<Fetched> take_fetched();
    /// Removes its file. Needs is_fetching().
    void drop_fetch();
    /// Why this replica's disk has ended a fetch since the last call, or an empty string.
    [[nodiscard]] std::string take_fault() { return std::exchange(fault_, {}); }
    /// That replica's file is damaged, or it does not send it. It is not asked for again soon.
    void distrust(Offer offer, bool is_damaged);
    /// False if it is malformed.
    bool on_frame(PeerIndex peer, const SnapshotListFrame& frame);
    bool on_frame(PeerIndex peer, const SnapshotRequestFrame& frame);
    bool on_frame(PeerIndex peer, const SnapshotPieceFrame& frame);
    /// That replica's lists have not arrived for a while.
    void outdate(PeerIndex peer);
    void forget(PeerIndex peer);
    /// Returns whether a file that another replica wants could not be read.
    bool serve();

private:
    struct Distrust {
        Time until;
        bool is_damaged = false;
    };
    /// What another replica has told and asked.
    struct Holder {
        std::array<SnapshotId, kSnapshotsKept> kept = {};
        std::uint64_t gaps = 0;  ///< ReplicaLog::gaps() when it told that
        bool is_outdated = false;
        std::map<SnapshotId, Distrust> distrusted = {};
        SnapshotId requested = {};
        Time requested_at = {};
    };
    struct Fetch {
        enum class Stage : std::uint8_t {
            asked,     ///< for a piece
            paused,    ///< until the disk has taken the earlier pieces, or the source has a new stream
            received,  ///< all pieces
            stored,
        };

        Fetched snapshot;
        FetchedFile file;
        std::string source;
        Time begun_at;
        Time silent_since = Time::never();
        Stage stage = Stage::asked;
        std::uint64_t serial = 0;
        std::uint64_t next_serial = 0;  ///< of the request for the piece after that one; 0: none
        Time answer_by = {};
        Pieces answer = {};
    };
    /// Another replica's.
    struct Request {
        std::uint64_t serial = 0;
        FileJob<std::vector<std::byte>> answer;
    };

    [[nodiscard]] bool can_ask(const Other& other) const;
    [[nodiscard]] Duration answer_wait() const { return self_.settings().repair_wait / 4; }
    void ask_for_piece();
    void ask_ahead(std::span<const std::byte> beginning);
    [[nodiscard]] bool has_room_for_piece() const;
    void give_up_fetch();
    void await_source();
    void continue_fetch();
    void send_answer(PeerIndex peer, std::uint64_t serial, std::vector<std::byte> bytes);

    LocalReplica& self_;
    const ReplicaSet& set_;
    std::map<PeerIndex, Holder> holders_;
    std::optional<Fetch> fetch_;
    std::string fault_;
    std::map<PeerIndex, Request> requests_;
    /// The last answer but one, for which the next one waits, and the last.
    std::map<PeerIndex, std::array<std::weak_ptr<dataplane::topics::Bulk>, 2>> sending_;
};

}  // namespace bowline::topics::replicas
