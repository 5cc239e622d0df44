#include "topics/replicas/record/record_keeper.hpp"

#include <algorithm>
#include <utility>

namespace bowline::topics::replicas {

bool RecordKeeper::names_other_leader(const Record& record) const {
    return record.epoch == self_.epoch() && self_.knows_other_leader(record.leader) &&
           !protocol::mutated("r35_second_winner");
}

bool RecordKeeper::is_outdated(const Record& record) const {
    const auto tells_of_later = [&](const Other& other) {
        if (!set_.says(other, Status::kLacksRecord)) {
            return false;
        }
        const Status& status = *other.status;
        const std::uint64_t history = history_of(record.epoch);  // another may be that of another deployment
        return std::pair(status.epoch, status.version) > std::pair(record.epoch, record.version) &&
               (history_of(status.epoch) == history || history_of(status.log_epoch) == history);
    };
    return names_other_leader(record) || std::ranges::any_of(set_.others(), tells_of_later);
}

bool RecordKeeper::knows_later(const Record& record) const {
    return record.epoch < epoch_when_asked_ || (record_ && record.is_before(*record_)) || is_outdated(record);
}

void RecordKeeper::begin_asking() {
    is_asking_ = true;
    group_.each([](RecordKeeper& it) { it.epoch_when_asked_ = it.self_.epoch(); });
}

Record RecordKeeper::make_own(std::uint64_t epoch) const {
    return {epoch, record_ ? record_->version + 1 : 1, self_.name(), process_, set_.names(), {self_.member()}};
}

void RecordKeeper::ask(Record wanted) {
    if (protocol::mutated("r34_evicts_before_swap") && self_.leads() && wanted.epoch == record_->epoch &&
        wanted.replicas == record_->replicas) {
        record_->in_sync = wanted.in_sync;
    }
    begin_asking();
    is_swapping_ = true;
    self_.node().host.ask_store({.topic = self_.record_name(), .wanted = std::move(wanted), .revision = revision_});
}

RecordKeeper::News RecordKeeper::on_answer(Time now, const StoreAnswer& answer) {
    // A takeover then needs only the swap, and finds an endpoint that works.
    constexpr Duration kReadEvery = Duration::s(1);
    is_asking_ = is_swapping_ = false;
    error_ = answer.error;
    if (!error_.empty()) {
        read_at_ = retry_at_ = now + std::min(self_.interval(), kReadEvery);
        return News::no_record;
    }
    ++answers_;
    retry_at_ = now;
    // A node's replicas read at the same times, so that one request to the store serves them all.
    const bool is_alone = self_.node().common->replicas.size() <= 1;
    read_at_ = is_alone ? now + kReadEvery : Time() + kReadEvery * (now.ns() / kReadEvery.ns() + 1);
    revision_ = answer.revision;
    if (answer.record && names_other_leader(*answer.record)) {
        epoch_won_twice_ = answer.record->epoch;
    }
    lacks_record_ =
        !answer.record || group_.any([&](const RecordKeeper& it) { return it.knows_later(*answer.record); });
    if (lacks_record_) {
        return News::no_record;
    }
    // A node that only the setting lists is advised to have itself added, which would end the difference.
    const auto lists_self = [this](const std::vector<std::string>& names) {
        return std::ranges::count(names, self_.name()) != 0;
    };
    if (!record_ && !std::ranges::is_permutation(answer.record->replicas, self_.settings().replicas) &&
        (lists_self(answer.record->replicas) || !lists_self(self_.settings().replicas))) {
        self_.warn(
            "the setting 'replicas' differs from the topic's record, which counts; `bowline ctl replicas` "
            "shows that list, so copy it into the setting");
    }
    const News news = !record_ || record_->is_before(*answer.record) ? News::later_record : News::same_record;
    if (record_ != answer.record) {
        record_ = answer.record;
    }
    return news;
}

void RecordKeeper::on_status(const Status& status) {
    if (!status.has(Status::kLacksRecord) &&
        (!record_ || std::pair(status.epoch, status.version) > std::pair(record_->epoch, record_->version))) {
        read_at_ = earlier(read_at_, retry_at_ + std::min(self_.interval(), Duration::ms(5)));
    }
}

void RecordKeeper::read_if_due() {
    // An answer can come before the other thread has noted that it has asked.
    if (may_ask() && read_at_ <= self_.now() && !reading_.is_pending()) {
        begin_asking();
        reading_.start(self_.node().host.defers_work);
    }
    if (!is_asking_ && self_.settings().group.decides) {
        self_.node().serve_by(read_at_);
    }
}

}  // namespace bowline::topics::replicas
