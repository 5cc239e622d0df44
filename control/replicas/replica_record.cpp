// Part of Replica: reading the record, creating it, and taking over (R35).
#include <algorithm>
#include <tuple>
#include <utility>

#include <fmt/format.h>

#include "control/replicas/replica.hpp"
#include "protocol/mutant.hpp"

namespace bowline::control::replicas {

void Replica::ask_store(std::optional<Record> wanted) {
    is_asking_ = true;
    epoch_when_asked_ = epoch_;
    node_.host.ask_store({.topic = settings_.topic, .wanted = std::move(wanted), .revision = revision_});
}

void Replica::on_answer(Time now, StoreAnswer answer) {
    // A takeover then needs only the swap, and finds an endpoint that works.
    constexpr Duration kReadEvery = Duration::s(1);
    is_asking_ = false;
    store_error_ = std::move(answer.error);
    if (!store_error_.empty()) {
        read_at_ = retry_at_ = now + std::min(interval(), kReadEvery);
        return;
    }
    retry_at_ = now;
    read_at_ = now + kReadEvery;
    revision_ = answer.revision;
    lacks_record_ =
        !answer.record || answer.record->epoch < epoch_when_asked_ || (record_ && answer.record->is_before(*record_));
    if (!lacks_record_) {
        take_record(now, *std::move(answer.record));
    }
}

void Replica::take_record(Time now, Record record) {
    if (leading_ && record_->is_before(record)) {
        leading_->asked.clear();  // each of those swaps has taken effect, or never will (R34)
    }
    const bool has_other_replicas = record.replicas != replicas();
    if (!record_ && !std::ranges::is_permutation(record.replicas, settings_.replicas)) {
        log(LogLevel::warning,
            "the setting 'replicas' differs from the topic's record, which counts; `bowline ctl replicas` "
            "shows that list, so copy it into the setting");
    }
    record_ = std::move(record);
    if (has_other_replicas) {
        list_others();
    }
    const bool is_in_sync = record_->is_in_sync(self());
    if (record_->epoch > epoch_) {
        enter_epoch(now, record_->epoch);
        if (record_->leader == name_ && record_->process == process_ && is_in_sync) {
            leading_.emplace(Leading{.since = now, .reached_at = now, .advanced_at = now});
            std::ranges::for_each(others_, [now](Other& other) { other.advanced_at = now; });
        }
    }
    if (is_in_sync) {
        log_.set_in_sync_among(replicas_hash_);
    }
    if (!is_listed()) {
        following_.reset();
        log_.hide();
    }
}

void Replica::tend_record() {
    if (may_ask_store() && is_listed() && !is_stopping_ && !log_.has_failed()) {
        if (lacks_record_) {
            try_create();
        } else if (record_ && !leading_) {
            try_claim();
        }
    }
    if (may_ask_store() && read_at_ <= now_) {
        ask_store(std::nullopt);
    }
    if (!is_asking_) {
        node_.serve_by(std::max(read_at_, retry_at_));
    }
}

Record Replica::successor_record(std::uint64_t epoch) const {
    return {.epoch = epoch,
            .version = record_ ? record_->version + 1 : 1,
            .leader = name_,
            .process = process_,
            .replicas = replicas(),
            .in_sync = {self()}};
}

void Replica::try_claim() {
    const bool is_in_sync = record_->is_in_sync(self()) || protocol::mutated(protocol::Mutant::r35_anybody_claims);
    if (!is_in_sync || record_->epoch < epoch_) {
        return;
    }
    std::size_t heard = 1;
    std::int64_t turn = 0;  // so that the replicas seldom try at once
    bool has_leader = false;
    for (const Other& other : others_) {
        if (is_heard(other)) {
            ++heard;
            turn += other.name < name_ && !other.status->has(Status::kIsStopping) &&
                            record_->is_in_sync({other.name, other.status->copy})
                        ? 1
                        : 0;
            has_leader = has_leader || other.status->has(Status::kLeads | Status::kHearsLeader);
            if (other.status->epoch > record_->epoch) {
                return;
            }
        }
    }
    if (!is_asked_to_lead_) {
        if (const Time due = leader_heard_at_ + settings_.failover_after; now_ < due + interval() * turn) {
            return node_.serve_by(now_ < due ? due : due + interval() * turn);
        }
        // Otherwise it is more likely that this replica is cut off, than that the leader is dead (R40).
        if ((has_leader || heard < in_sync_min()) && !protocol::mutated(protocol::Mutant::r40_deaf_claims)) {
            return;
        }
    }
    Record wanted = successor_record(record_->epoch + 1);
    std::vector<Member> absent;
    for (const Member& member : record_->in_sync) {
        if (const Other* const other = other_named(member.name)) {
            const bool is_there =
                is_heard(*other) && other->status->copy == member.copy && !other->status->has(Status::kIsStopping);
            (is_there ? wanted.in_sync : absent).push_back(member);
        }
    }
    for (; wanted.in_sync.size() < in_sync_min() && !absent.empty(); absent.pop_back()) {
        wanted.in_sync.push_back(absent.back());
    }
    ask_store(std::move(wanted));
}

/// Without a record, only all replicas together know which of them has every committed message. That is a leader, or
/// else the one whose log is furthest, provided that none has lost anything.
void Replica::try_create() {
    const Status own = status();
    const auto rank_of = [](const Status& it) { return std::tuple(it.log_epoch, it.has(Status::kLeads), it.log_end); };
    bool are_new = own.log_epoch == 0;
    bool are_whole = own.has(Status::kWasInSync);
    std::uint64_t epoch = epoch_;
    for (const Other& other : others_) {
        if (!is_heard(other) || !other.status->has(Status::kLacksRecord) || other.status->settings != own.settings) {
            return;
        }
        const Status& status = *other.status;
        if (rank_of(status) > rank_of(own) || (rank_of(status) == rank_of(own) && other.name < name_) ||
            (status.has(Status::kLeads) && status.epoch >= epoch_)) {
            return;
        }
        are_new = are_new && status.log_epoch == 0;
        are_whole = are_whole && status.has(Status::kWasInSync);
        epoch = std::max(epoch, status.epoch);
    }
    if (!log_.is_ready() || (!are_new && !are_whole)) {
        return;
    }
    Record wanted = successor_record(are_new ? begin_history(epoch, node_.host.wall_ns()) : epoch + 1);
    for (const Other& other : others_) {
        if (are_new) {
            wanted.in_sync.push_back({other.name, other.status->copy});
        }
    }
    if (!are_new) {
        log(LogLevel::warning, "its record was lost; all replicas are here and intact, so this one creates it again");
    }
    ask_store(std::move(wanted));
}

}  // namespace bowline::control::replicas
