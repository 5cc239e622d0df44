#include "topics/replicas/snapshots/snapshot_exchange.hpp"

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "protocol/mutant.hpp"
#include "topics/replicas/words.hpp"

namespace bowline::topics::replicas {
namespace {

constexpr std::size_t kPieceHeaderBytes = 16;
/// So many pieces may wait for the disk. They get one sync, which commits may have to wait for.
constexpr std::uint64_t kWaitingPiecesMax = 4;

/// About a window of packets. The simulator's logs are small, and its snapshots should have several pieces too.
std::uint32_t snapshot_piece_bytes(const ReplicaSettings& settings) {
    constexpr std::uint32_t kMost = 1U << 20U;
    return settings.history_bytes > kMost ? kMost : settings.history_bytes / 64U;
}

/// The file's size, the piece's size, and the piece. The note follows the last one.
journal::Outcome<std::vector<std::byte>> read_snapshot_piece(journal::Disk& disk, const std::string& log, SnapshotId id,
                                                             std::uint64_t offset, std::uint64_t bytes_max) {
    const auto file = disk.open(snapshot_path(log, id), journal::Disk::Mode::read);
    BOWLINE_TRY(file);
    const journal::Outcome<std::uint64_t> size = (*file)->size();
    BOWLINE_TRY(size);
    const std::uint64_t length = std::min(bytes_max, *size - std::min(*size, offset));
    WordWriter out;
    out.add(*size);
    out.add(length);
    out.bytes.resize(kPieceHeaderBytes + length);
    if (length != 0) {
        BOWLINE_TRY((*file)->read(offset, std::span(out.bytes).subspan(kPieceHeaderBytes), {}));
    }
    if (length != 0 && offset + length == *size) {
        const journal::Outcome<SnapshotNote> note = load_snapshot_note(disk, log, id);
        BOWLINE_TRY(note);
        if (note->epoch != 0) {
            note->write(out);
        }
    }
    return std::move(out.bytes);
}

}  // namespace

bool SnapshotExchange::can_ask(const Other& other) const {
    return keeps_copy(set_) && set_.is_partner(other) && self_.node().outbox.knows_order_flow(*other.peer);
}

bool SnapshotExchange::has_heard_all() const {
    return set_.find([this](const Other& it) { return can_ask(it) && !holders_.contains(*it.peer); }) == nullptr;
}

std::optional<std::uint64_t> SnapshotExchange::newest_of(const Other& other) const {
    if (const auto holder = holders_.find(*other.peer); holder != holders_.end()) {
        return holder->second.kept.front().number;
    }
    const bool has_none = self_.node().knows_cause_epochs(*other.peer)
                              ? !other.status->has(Status::kUsesSnapshots)
                              : !self_.node().outbox.knows_order_flow(*other.peer);
    return has_none ? std::optional<std::uint64_t>(0) : std::nullopt;
}

bool SnapshotExchange::awaits_list(const Other& other) const {
    const auto holder = holders_.find(*other.peer);
    if (holder == holders_.end()) {
        return !newest_of(other);
    }
    return holder->second.is_outdated ||
           (holder->second.gaps != self_.log().gaps() && !protocol::mutated("r44_trusts_old_list"));
}

void SnapshotExchange::outdate(PeerIndex peer) {
    if (const auto holder = holders_.find(peer);
        holder != holders_.end() && !protocol::mutated("r44_list_outlasts_pause")) {
        holder->second.is_outdated = true;
    }
}

bool SnapshotExchange::may_get(const std::function<bool(SnapshotId)>& is_wanted) const {
    for (const auto& [peer, holder] : holders_) {
        const Other* const other = set_.at(peer);
        for (const SnapshotId id : holder.kept) {
            const auto distrust = holder.distrusted.find(id);
            if (other != nullptr && can_ask(*other) && id.number != 0 && is_wanted(id) &&
                (distrust == holder.distrusted.end() || !distrust->second.is_damaged)) {
                return true;
            }
        }
    }
    return false;
}

SnapshotExchange::Offer SnapshotExchange::newest(const std::function<bool(SnapshotId)>& is_wanted) const {
    Offer newest;
    for (const auto& [peer, holder] : holders_) {
        const Other* const other = set_.at(peer);
        for (const SnapshotId id : holder.kept) {
            if (other != nullptr && can_ask(*other) && id > newest.id && !holder.distrusted.contains(id) &&
                is_wanted(id)) {
                newest = {peer, id};
            }
        }
    }
    return newest;
}

const Other* SnapshotExchange::unanswering(const std::function<bool(SnapshotId)>& is_wanted) const {
    return set_.find([&](const Other& other) {
        const auto holder = set_.is_heard(other) ? holders_.find(*other.peer) : holders_.end();
        if (holder == holders_.end()) {
            return !set_.is_heard(other) || can_ask(other);
        }
        return std::ranges::any_of(holder->second.distrusted, [&](const auto& it) {
            return !it.second.is_damaged && is_wanted(it.first) &&
                   std::ranges::count(holder->second.kept, it.first) != 0;
        });
    });
}

bool SnapshotExchange::is_sending(SnapshotId id) const {
    return std::ranges::any_of(holders_, [&](const auto& it) {
        return it.second.requested == id && self_.now() < it.second.requested_at + answer_wait();
    });
}

void SnapshotExchange::tell(std::span<const SnapshotId> kept) const {
    const SnapshotListFrame list{.newer = kept.empty() ? SnapshotId() : kept[0],
                                 .older = kept.size() < 2 ? SnapshotId() : kept[1]};
    const auto send = [&](const Other& other) {
        if (can_ask(other) && self_.node().outbox.backlog(*other.peer) == 0) {  // each heartbeat repeats it
            self_.send(*other.peer, list);
        }
    };
    std::ranges::for_each(set_.others(), send);
    if (!protocol::mutated("r55_observer_gets_no_list")) {
        std::ranges::for_each(set_.observers().all(), send);
    }
}

void SnapshotExchange::fetch(Offer offer) {
    self_.inform(fmt::format("this replica fetches the snapshot after message {} from '{}'", offer.id.number,
                             self_.node().name_of(offer.peer)));
    fetch_.emplace(Fetch{.snapshot = {offer},
                         .file = FetchedFile(self_.log().files()),
                         .source = set_.at(offer.peer)->name,
                         .begun_at = self_.now()});
    ask_for_piece();
}

void SnapshotExchange::ask_for_piece() {
    const Offer offer = fetch_->snapshot.offer;
    fetch_->stage = Fetch::Stage::asked;
    fetch_->serial = self_.next_serial();
    fetch_->next_serial = 0;
    fetch_->answer_by = self_.now() + answer_wait();
    self_.send(offer.peer,
               SnapshotRequestFrame{.serial = fetch_->serial, .id = offer.id, .offset = fetch_->file.size()});
}

bool SnapshotExchange::has_room_for_piece() const {
    return fetch_->file.waiting_bytes() < kWaitingPiecesMax * snapshot_piece_bytes(self_.settings());
}

/// Asks for the next piece as soon as an answer begins, so that the link is not idle between the two. A source of 0.6.0
/// or earlier would notice only at its next heartbeat that it may send that piece.
void SnapshotExchange::ask_ahead(std::span<const std::byte> beginning) {
    WordReader header(beginning);
    const std::uint64_t size = header.word();
    const std::uint64_t end = fetch_->file.size() + header.word();
    const Offer offer = fetch_->snapshot.offer;
    if (end > fetch_->file.size() && end < size && has_room_for_piece() &&
        self_.node().outbox.has_said(offer.peer, protocol::topics::kHelloInquiries)) {
        fetch_->next_serial = self_.next_serial();
        self_.send(offer.peer, SnapshotRequestFrame{.serial = fetch_->next_serial, .id = offer.id, .offset = end});
    }
}

std::optional<SnapshotExchange::Fetched> SnapshotExchange::take_fetched() {
    if (!fetched()) {
        return std::nullopt;
    }
    Fetched snapshot = std::move(fetch_->snapshot);
    fetch_.reset();
    return snapshot;
}

void SnapshotExchange::distrust(Offer offer, bool is_damaged) {
    if (const auto holder = holders_.find(offer.peer); holder != holders_.end()) {
        holder->second.distrusted[offer.id] = {
            self_.now() + (is_damaged ? self_.settings().repair_wait : answer_wait()), is_damaged};
    }
}

void SnapshotExchange::drop_fetch() {
    fetch_->file.remove();
    fetch_.reset();
}

void SnapshotExchange::give_up_fetch() {
    const Offer offer = fetch_->snapshot.offer;
    drop_fetch();
    self_.warn(fmt::format("'{}' has not sent the snapshot after message {}, so this replica asks again later",
                           self_.node().name_of(offer.peer), offer.id.number));
    distrust(offer, false);
}

bool SnapshotExchange::on_frame(PeerIndex peer, const SnapshotListFrame& frame) {
    if (!frame.is_valid()) {
        return false;
    }
    Holder& holder = holders_[peer];
    holder.kept = {frame.newer, frame.older};
    holder.gaps = self_.log().gaps();
    holder.is_outdated = false;
    return true;
}

bool SnapshotExchange::on_frame(PeerIndex peer, const SnapshotRequestFrame& frame) {
    if (const auto holder = holders_.find(peer); holder != holders_.end()) {
        holder->second.requested = frame.id;
        holder->second.requested_at = self_.now();
    }
    Request& request = requests_[peer];
    request.serial = frame.serial;
    request.answer.start_bulk(
        self_.log().files(),
        [id = frame.id, offset = frame.offset, bytes = snapshot_piece_bytes(self_.settings())](
            journal::Disk& disk, const std::string& log) { return read_snapshot_piece(disk, log, id, offset, bytes); });
    return true;
}

bool SnapshotExchange::on_frame(PeerIndex peer, const SnapshotPieceFrame& frame) {
    if (!fetch_ || fetch_->stage != Fetch::Stage::asked || fetch_->snapshot.offer.peer != peer ||
        frame.serial != fetch_->serial) {
        return true;
    }
    if (fetch_->answer.is_empty() && frame.bytes.size() >= kPieceHeaderBytes) {
        ask_ahead(frame.bytes);
    }
    std::optional<std::vector<std::byte>> answer = fetch_->answer.take(frame);
    if (!answer) {
        fetch_->answer_by = self_.now() + answer_wait();
        return true;
    }
    WordReader header(*answer);
    const std::uint64_t size = header.word();
    const std::uint64_t length = header.word();
    const bool is_sound = answer->size() >= kPieceHeaderBytes && length <= answer->size() - kPieceHeaderBytes;
    if (!is_sound || length == 0 || size > kSnapshotHeaderBytes + kSnapshotStateMax) {
        give_up_fetch();
        return is_sound;
    }
    const bool is_last = fetch_->file.size() + length >= size;
    if (is_last) {
        const journal::Bytes rest = std::span(*answer).subspan(kPieceHeaderBytes + length);
        WordReader note(rest);
        fetch_->snapshot.results = SnapshotNote::read(note).results;
    }
    fetch_->file.add(*std::move(answer), kPieceHeaderBytes, length);
    fetch_->serial = std::exchange(fetch_->next_serial, 0);
    fetch_->answer_by = self_.now() + answer_wait();
    fetch_->stage = is_last ? Fetch::Stage::received : fetch_->serial != 0 ? Fetch::Stage::asked : Fetch::Stage::paused;
    continue_fetch();
    return true;
}

/// Another replica's file of the same snapshot may have other bytes, so only the source can go on. Beginning again
/// elsewhere is better once the wait has cost as much time as the fetch so far.
void SnapshotExchange::await_source() {
    Fetch& fetch = *fetch_;
    fetch.silent_since = earlier(fetch.silent_since, self_.now());
    fetch.answer_by = self_.now() + answer_wait();
    const bool has_other =
        newest([&](SnapshotId id) { return id.number >= fetch.snapshot.offer.id.number; }).id.number != 0;
    const Duration patience =
        has_other ? std::min(fetch.silent_since - fetch.begun_at, answer_wait()) : self_.settings().repair_wait * 10;
    if (self_.now() >= fetch.silent_since + patience || !set_.has(fetch.source) || !self_.is_permitted() ||
        protocol::mutated("r44_fetch_begins_again")) {
        drop_fetch();
    }
}

void SnapshotExchange::continue_fetch() {
    const Offer offer = fetch_->snapshot.offer;
    FetchedFile& file = fetch_->file;
    file.serve();
    if (file.fault()) {
        fault_ = file.fault()->message;
        drop_fetch();
    } else if (fetch_->stage < Fetch::Stage::received) {
        const Other* const other = set_.named(fetch_->source);
        if (other == nullptr || !can_ask(*other)) {
            await_source();
            return;
        }
        fetch_->silent_since = Time::never();
        if (fetch_->stage == Fetch::Stage::asked && fetch_->answer_by <= self_.now()) {
            give_up_fetch();
        } else if (fetch_->stage == Fetch::Stage::paused && has_room_for_piece()) {
            ask_for_piece();
        }
    } else if (file.is_synced() && file.is_sound(offer.id)) {
        fetch_->stage = Fetch::Stage::stored;
    } else if (file.is_synced()) {
        drop_fetch();
        self_.warn(fmt::format("the snapshot after message {} is damaged on '{}', so it is not used", offer.id.number,
                               self_.node().name_of(offer.peer)));
        distrust(offer, true);
    }
}

void SnapshotExchange::forget(PeerIndex peer) {
    holders_.erase(peer);
    requests_.erase(peer);
    sending_.erase(peer);
    if (fetch_ && fetch_->snapshot.offer.peer == peer && fetch_->stage == Fetch::Stage::asked) {
        fetch_->stage = Fetch::Stage::paused;
        fetch_->answer = {};
    }
}

/// The frames are those of Context::send_in_pieces(), but longer.
void SnapshotExchange::send_answer(PeerIndex peer, std::uint64_t serial, std::vector<std::byte> bytes) {
    bytes.resize((bytes.size() + 7) / 8 * 8);
    auto bulk = std::make_shared<dataplane::topics::Bulk>();
    bulk->set_start(
        SnapshotPieceFrame{.key = self_.key(), .epoch = self_.epoch(), .serial = serial, .size = bytes.size()});
    bulk->bytes = std::move(bytes);
    sending_[peer] = {sending_[peer][1], bulk};
    self_.node().outbox.send_bulk(peer, std::move(bulk));
}

bool SnapshotExchange::serve() {
    self_.node().outbox.free_sent_bulk();
    bool has_met_error = false;
    for (auto next = requests_.begin(); next != requests_.end();) {
        std::optional<journal::Outcome<std::vector<std::byte>>> answer =
            sending_[next->first][0].expired() ? next->second.answer.take() : std::nullopt;
        if (answer) {
            has_met_error = has_met_error || answer->is(journal::Fault::Kind::unreadable);
            send_answer(next->first, next->second.serial,
                        *answer ? *std::move(*answer) : std::vector<std::byte>(kPieceHeaderBytes));
        }
        next = answer ? requests_.erase(next) : std::next(next);
    }
    for (auto& [peer, holder] : holders_) {
        std::erase_if(holder.distrusted, [this](const auto& entry) { return entry.second.until <= self_.now(); });
    }
    if (fetch_) {
        continue_fetch();
    }
    return has_met_error;
}

}  // namespace bowline::topics::replicas
