// Part of Replica: reading the record, creating it, and taking over (R35).
#include <algorithm>
#include <tuple>
#include <utility>

#include <fmt/format.h>

#include "protocol/mutant.hpp"
#include "topics/replicas/replica.hpp"

namespace bowline::topics::replicas {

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
    lacks_record_ = !answer.record || answer.record->epoch < epoch_when_asked_ ||
                    (record_ && answer.record->is_before(*record_)) || is_outdated(*answer.record);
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
        log(protocol::LogLevel::warning,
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
        if (record_->leader == name_ && record_->process == process_ && is_in_sync && is_permitted_) {
            leading_.emplace(
                Leading{.since = now, .reached_at = now, .advanced_at = now, .damages = repair_.damages()});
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
    if (may_ask_store() && is_listed() && !is_stopping_ && !log_.has_failed() && is_permitted_) {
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

/// Whether another replica has read a later one, and has then found that the store has gone back.
bool Replica::is_outdated(const Record& record) const {
    return std::ranges::any_of(others_, [&](const Other& other) {
        if (!is_heard(other) || !other.status->has(Status::kLacksRecord)) {
            return false;
        }
        const Status& status = *other.status;
        return status.log_epoch == record.epoch
                   ? status.epoch == record.epoch && status.version > record.version
                   : status.log_epoch > record.epoch && history_of(status.log_epoch) == history_of(record.epoch);
    });
}

const Replica::Other* Replica::ahead_in_commits() const {
    const auto found = std::ranges::find_if(others_, [this](const Other& other) {
        return other.is_permitted && other.committed.history == history_of(epoch_) &&
               !contains(log_.epochs(), log_.next(), other.committed);
    });
    return found != others_.end() && !protocol::mutated(protocol::Mutant::r41_lacking_claims) ? &*found : nullptr;
}

const Member* Replica::missing_witness() const {
    const auto found = std::ranges::find_if(record_->in_sync, [this](const Member& member) {
        const Other* const other = other_named(member.name);
        return other != nullptr && (!is_heard(*other) || other->status->copy != member.copy);
    });
    return log_.is_touched() && found != record_->in_sync.end() ? &*found : nullptr;
}

const Replica::Other* Replica::better_copy() const {
    const Other* best = nullptr;
    auto rank = std::pair(log_.epoch(), log_.last_seen() + 1);
    for (const Other& other : others_) {
        if (is_heard(other) && other.is_permitted && !other.status->has(Status::kIsStopping) &&
            other.status->rank() > rank) {
            best = &other;
            rank = other.status->rank();
        }
    }
    return best;
}

void Replica::try_claim() {
    const bool is_in_sync = record_->is_in_sync(self()) || protocol::mutated(protocol::Mutant::r35_anybody_claims);
    const Time due = leader_heard_at_ + settings_.failover_after;
    if (!is_asked_to_lead_ && now_ < due) {
        outranked_since_ = Time::never();
        return node_.serve_by(due);
    }
    if (!is_in_sync || record_->epoch < epoch_ || is_outdated(*record_) ||
        (!protocol::mutated(protocol::Mutant::r35_anybody_claims) &&
         (ahead_in_commits() != nullptr || missing_witness() != nullptr))) {
        return;
    }
    const auto rank = std::pair(log_.epoch(), log_.next());
    std::size_t heard = 1;
    std::int64_t turn = 0;  // so that the replicas seldom try at once
    bool has_leader = false;
    bool is_outranked = false;
    for (const Other& other : others_) {
        if (is_heard(other) && other.status->epoch > record_->epoch) {
            return;
        }
        if (is_heard(other) && other.is_permitted) {
            ++heard;
            has_leader = has_leader || other.status->has(Status::kLeads | Status::kHearsLeader);
            if (!other.status->has(Status::kIsStopping) && record_->is_in_sync({other.name, other.status->copy})) {
                turn += other.name < name_ && other.status->rank() == rank ? 1 : 0;
                is_outranked = is_outranked || other.status->rank() > rank;
            }
        }
    }
    if (!is_asked_to_lead_) {
        // What that one has more may be committed, if this one's disk has gone back in time unnoticed (R41).
        outranked_since_ = is_outranked ? earlier(outranked_since_, now_) : Time::never();
        const bool defers = is_outranked && !has_caught_up_ && !protocol::mutated(protocol::Mutant::r41_shorter_claims);
        if (const Time own =
                (defers ? outranked_since_ + settings_.failover_after * kPatienceFactor : due) + interval() * turn;
            now_ < own) {
            return node_.serve_by(own);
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
            const bool is_there = is_heard(*other) && other->status->copy == member.copy &&
                                  !other->status->has(Status::kIsStopping) && other->is_permitted;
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
        log(protocol::LogLevel::warning,
            "its record was lost; all replicas are here and intact, so this one creates it again");
    }
    ask_store(std::move(wanted));
}

}  // namespace bowline::topics::replicas
