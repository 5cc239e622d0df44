#include "topics/closed/answers.hpp"

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>

#include <fmt/core.h>

#include "protocol/topics/names.hpp"

namespace bowline::topics {

bool Answers::on_clock_request(PeerIndex peer, const protocol::topics::ClockRequestFrame& frame) {
    owed_clock_.insert(peer);
    if (frame.may_inquire) {
        may_inquire_.insert(peer);
    } else {
        may_inquire_.erase(peer);
        serving_.forget_allowed(peer);
    }
    table_.look_soon();
    return true;
}

bool Answers::on_position(PeerIndex peer, const protocol::topics::PositionFrame& frame) {
    Inquiry& inquiry = inquiries_[peer];
    if (!frame.is_valid() || inquiry.is_whole || inquiry.question.names.size() == kPositionsMax) {
        return false;
    }
    inquiry.question.names[std::string(frame.name)].position = AskedPosition{frame.epoch, frame.next, frame.wants_end};
    return true;
}

bool Answers::on_inquiry(PeerIndex peer, const protocol::topics::InquiryFrame& frame) {
    Inquiry& inquiry = inquiries_[peer];
    if (!frame.is_valid() || std::exchange(inquiry.is_whole, true)) {
        return false;
    }
    inquiry.question.pattern = frame.pattern;
    inquiry.question.terms = frame;
    inquiry.question.terms.pattern = {};
    // The peer may not have heard of these, and their files are not complete yet.
    for (const Topic* const topic : table_.closing()) {
        if (topic->phase == Topic::Phase::gone && protocol::topics::matches(frame.pattern, topic->name)) {
            inquiry.closing.push_back(topic->label);
        }
    }
    table_.look_soon();
    return true;
}

void Answers::on_new_stream(PeerIndex peer) {
    owed_clock_.erase(peer);
    may_inquire_.erase(peer);
    inquiries_.erase(peer);
}

bool Answers::are_awaited() const {
    return has_logs() && std::ranges::any_of(may_inquire_, [this](PeerIndex peer) { return offers_.is_up(peer); });
}

void Answers::serve(Time now) {
    budget_.refill(now);
    std::erase_if(owed_clock_, [&](PeerIndex peer) { return send_clock(now, peer); });
    for (auto next = inquiries_.begin(); next != inquiries_.end();) {
        const bool is_done = next->second.is_whole && advance(now, next->first, next->second);
        next = is_done ? inquiries_.erase(next) : std::next(next);
    }
}

std::int64_t Answers::wall_ns_at(Time time) const {
    const Time now = table_.now();
    return std::clamp<std::int64_t>(host_.wall_ns() - (now - time).ns(), 1, protocol::topics::kInquiryTimeMax - 1);
}

/// No news tells of room in a mailbox.
void Answers::wait_for_room(Time now, PeerIndex peer) {
    table_.look_by(now + (offers_.is_up(peer) ? Duration::us(200) : Duration::ms(100)));
}

bool Answers::send_clock(Time now, PeerIndex peer) {
    if (offers_.owes_offers(peer)) {
        wait_for_room(now, peer);
        return false;
    }
    const std::int64_t closed_ns = !ends_.all().empty()    ? wall_ns_at(ends_.all().back().closed_at)
                                   : host_.folder.had_logs ? wall_ns_at(began_at_)
                                                           : 0;
    node_.outbox.send(peer, protocol::topics::ClockFrame{.now_ns = wall_ns_at(table_.now()), .closed_ns = closed_ns});
    return true;
}

void Answers::begin_search(Time now, PeerIndex peer, Inquiry& inquiry) {
    LogSearch::Question& question = inquiry.question;
    const std::int64_t offset_ns = wall_ns_at(now) - now.ns();
    for (const Ends::End& it : ends_.all()) {
        if (const std::string_view name = node_.names.text(it.name);
            protocol::topics::matches(question.pattern, name)) {
            question.names[std::string(name)].end = LogSearch::End{
                it.has_journal, it.epoch, it.end, it.opened_at.ns() + offset_ns, it.closed_at.ns() + offset_ns};
        }
    }
    for (const std::pmr::vector<Topic*>* const topics : {&table_.topics(), &table_.closing()}) {
        for (const Topic* const topic : *topics) {
            if (topic->settings.role == Role::plain && !topic->is_served() &&
                protocol::topics::matches(question.pattern, topic->name)) {
                question.names[topic->name].open_epoch = topic->epoch;
            }
        }
    }
    for (auto& [name, known] : question.names) {
        if (!may_read(peer, name)) {  // the answer must not depend on whether it exists
            known = {.position = known.position, .is_hidden = true};
        }
    }
    const Time remembered_at =
        std::max({began_at_, ends_.forgotten_at(true).value_or(Time()), ends_.forgotten_at(false).value_or(Time())});
    question.remembered_ns = remembered_at.ns() + offset_ns;
    inquiry.search.emplace(std::move(question), has_logs() ? &host_.folder : nullptr);
    if (!has_logs()) {
        static_cast<void>(inquiry.search->work().step());  // which needs no disk, and so finishes
    }
}

/// A name that has been published since the search has had its offer.
void Answers::send_entry(PeerIndex peer, const LogSearch::Entry& entry) {
    using protocol::topics::Remains;
    if (entry.remains != Remains::unknown && (!may_read(peer, entry.name) || table_.find(entry.name) != nullptr)) {
        return;
    }
    if (entry.remains == Remains::journal) {
        serving_.allow(peer, entry.name, entry.path);
    }
    node_.outbox.send(peer, protocol::topics::ClosedFrame{entry.remains, entry.epoch, entry.number, entry.name});
}

bool Answers::advance(Time now, PeerIndex peer, Inquiry& inquiry) {
    std::erase_if(inquiry.closing, [this](Label label) {
        return table_.labelled(label) == nullptr || table_.labelled(label)->phase == Topic::Phase::closed;
    });
    if (!inquiry.closing.empty()) {
        return false;
    }
    if (!inquiry.search) {
        begin_search(now, peer, inquiry);
    }
    if (!inquiry.search->serve(now, node_, host_)) {
        return false;
    }
    const LogSearch& search = inquiry.search->work();
    for (; inquiry.sent != search.entries().size(); ++inquiry.sent) {
        if (node_.outbox.backlog(peer) >= kInquiryBacklogMax) {
            wait_for_room(now, peer);
            return false;
        }
        if (!budget_.spend(WorkBudget::kOffer)) {
            table_.look_soon();
            return false;
        }
        send_entry(peer, search.entries()[inquiry.sent]);
    }
    const std::optional<Time> forgotten_at = ends_.forgotten_at(false);
    const bool has_forgotten = forgotten_at && wall_ns_at(*forgotten_at) >= search.owed_since_ns();
    if (!search.fault().empty()) {
        node_.warn(fmt::format("'{}' may lack closed topics, because the journal cannot be read in full: {}",
                               node_.name_of(peer), search.fault()));
    }
    node_.outbox.send(peer, protocol::topics::AnsweredFrame{has_forgotten || !search.fault().empty()
                                                                ? protocol::topics::Answered::in_part
                                                                : protocol::topics::Answered::fully});
    return true;
}

}  // namespace bowline::topics
