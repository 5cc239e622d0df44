#include "topics/replicas/submit/submitter.hpp"

#include <algorithm>
#include <array>
#include <span>
#include <utility>

#include <fmt/format.h>

#include "protocol/mutant.hpp"

namespace bowline::topics::replicas {

using topics::Item;

namespace {

/// Whether it proves the topic to have none of this node's messages behind `resumed_at`, although it lacks this name.
bool has_nothing_new(const ResumeFrame& resume, std::uint64_t resumed_at) {
    const std::uint64_t known_from = resume.known_from;  // 0 from a leader up to 0.5.0
    return (known_from != 0 && known_from - 1 <= resumed_at && !protocol::mutated("r38_newcomer_doubts")) ||
           protocol::mutated("r38_forgotten_resends");
}

}  // namespace

Submitter::Submitter(Context& node, topics::Topic& log, Terms terms)
    : node_(node), log_(log), key_(hash_of(log.name)), run_(node.host.entropy() | 1U), terms_(std::move(terms)) {
    log_.taken = &committed_;
    log_.writer.end_segment();  // so that a send finds it withheld
    for (PeerIndex peer = 0; peer <= node_.self(); ++peer) {
        on_hello(peer);
    }
    node_.serve_by(Time());
}

std::optional<PeerIndex> Submitter::leader() const {
    const std::int32_t peer = shown_source_;
    return peer >= 0 ? std::optional(static_cast<PeerIndex>(peer)) : std::nullopt;
}

bool Submitter::is_committed(std::uint64_t number) const {
    return first_ != 0 && first_ <= number && number <= committed_ && !reports_.may_include(number);
}

/// Only a leader's `resume` tells which messages it lacks, so the leader has to stop before these (R42).
std::string Submitter::withdraw(std::uint64_t first, std::uint64_t last) {
    if (terms_.is_service()) {
        return "another instance of the service would send the same results";
    }
    const std::uint64_t sent = is_closed() ? committed_.load() : log_.writer.next_number() - 1;
    if (first_ == 0 || first < first_ || last < first || last > sent) {
        return fmt::format("this process has not sent messages {} to {}; give numbers that send() has returned", first,
                           last);
    }
    if (source_ && !node_.outbox.knows_order_flow(source_->peer)) {
        return fmt::format("its leader '{}' runs Bowline 0.4.0; upgrade that node", node_.name_of(source_->peer));
    }
    if (protocol::mutated("r42_drops_at_once") && last > committed_) {
        node_.tell(Item::Kind::dropped, log_.label, std::max(first, committed_ + 1), last);
    } else if (last > committed_) {
        backlog_.withdraw(first, last);
        if (!source_ || (source_->end != 0 && source_->end <= first)) {
            return {};
        }
        const PeerIndex peer = source_->peer;
        const bool can_stop = peer != node_.self() && node_.knows_cause_epochs(peer);
        if (can_stop) {  // so the earlier messages go on
            source_->end = first;
            node_.outbox.send(
                peer, SubmitterStopFrame{.key = key_, .epoch = epoch_, .serial = source_->serial, .end = first});
        }
        if (!can_stop || node_.outbox.backlog(peer) != 0) {
            join_again();
        } else {
            node_.outbox.recall(peer, log_.id);
        }
    }
    return {};
}

void Submitter::join_again() {
    source_->end = 1;
    node_.outbox.set_barred(source_->peer, log_.id, true);
    node_.outbox.halt(source_->peer, log_.id);
    node_.outbox.recall(source_->peer, log_.id);
    local_->expect(1);
    on_hello(source_->peer);
}

std::string Submitter::set_input(std::string_view topic) {
    if (service_ == nullptr) {
        return "only a service has an input; set the option service";
    }
    std::string refusal = service_->set_input(topic);
    join_for_input();
    return refusal;
}

void Submitter::join_for_input() {
    if (has_given_up_ || !service_->take_new_input()) [[likely]] {
        return;
    }
    run_ += 2;
    set_source(std::nullopt);
    for (PeerIndex peer = 0; peer <= node_.self(); ++peer) {
        on_hello(peer);
    }
}

std::string Submitter::set_cause(std::uint64_t cause) {
    if (service_ == nullptr) {
        return "only a service's results have causes; set the option service";
    }
    std::string refusal = is_closed() ? service_->check_cause(cause) : service_->set_cause(cause);
    join_for_input();
    return refusal;
}

/// A frame could be overtaken by the record, since the worker may be reading the log. So the record itself stops the
/// leader where the epoch changes.
std::int64_t Submitter::number_result() {
    const bool has_started = source_ && source_->has_started;
    if (service_->may_have_taken()) {  // those must not fill the log, and no leader is going to tell of them again
        advance(last_with(Verdict::taken));
    }
    std::uint64_t stamp = service_->number_result();
    if (has_started && source_->end == 0 && node_.knows_cause_epochs(source_->peer) &&
        service_->epoch_of(stamp) != source_->epoch) [[unlikely]] {
        source_->end = log_.writer.next_number();
        stamp = backlog_.mark(stamp);
    }
    if (!has_started || service_->may_have_taken()) {
        node_.serve_by(Time());
    }
    return static_cast<std::int64_t>(stamp);
}

std::uint64_t Submitter::last_with(Verdict verdict) {
    const auto has_it = [&](std::uint64_t result) { return service_->decide(result) == verdict; };
    return is_drained() ? committed_.load() : backlog_.pass_while(committed_ + 1, has_it) - 1;
}

[[gnu::noinline]] void Submitter::serve_service() {
    if (has_given_up_) {
        return;
    }
    service_->follow_input();
    join_for_input();
    if (service_->find_missing()) {
        report(1, committed_, nullptr);
    }
    if (service_->input().is_rewound()) {
        node_.warn(log_.name,
                   fmt::format("'{}' has been rewound, so this instance of the service '{}' ends; start it again",
                               service_->input().name(), terms_.service));
        return give_up();
    }
    Verdict next = Verdict::taken;
    while (next == Verdict::taken || next == Verdict::doubtful) {
        const std::uint64_t last = last_with(next);
        if (next == Verdict::doubtful) {
            report(committed_ + 1, last, nullptr);
            service_->report_doubtful();
        }
        advance(last);
        next = is_drained() ? Verdict::unknown : service_->decide(backlog_.stamp());
    }
    if (next == Verdict::wanted && source_ && !source_->has_started) {
        source_->epoch = *service_->epoch_of(backlog_.stamp());
        const std::uint64_t end = backlog_.pass_while(committed_ + 1, [this](std::uint64_t result) {
            return service_->epoch_of(result) == source_->epoch || !node_.knows_cause_epochs(source_->peer);
        });
        backlog_.unmark();
        start(end != log_.writer.next_number() ? end : 0);
    }
}

[[gnu::noinline]] void Submitter::serve(Time now) {
    if (service_ != nullptr) [[unlikely]] {
        serve_service();
    }
    if (!access_.is_denied() && !has_given_up_) {  // otherwise it has been told why nothing is committed
        watch_.update(now, leader(), access_.audience());
        node_.serve_by(watch_.deadline());
    }
}

/// It does not know the replicas, so it tells every peer.
void Submitter::on_hello(PeerIndex peer) const {
    if (!node_.outbox.knows_replicas(peer) || has_given_up_) {
        return;
    }
    node_.outbox.send(peer, SubmitterJoinFrame{.key = key_,
                                               .run = run_,
                                               .expire_after_ns = terms_.is_service() ? 0 : terms_.expire_after.ns(),
                                               .service = terms_.service,
                                               .input = service_ != nullptr ? service_->input().id() : 0});
}

void Submitter::on_new_stream(PeerIndex peer) {
    if (is_source(peer)) {
        set_source(std::nullopt);
    }
}

void Submitter::on_rules() {
    if (source_ && !access_.may_use(source_->peer)) {
        access_.warn_if_excluded(source_->peer, watch_);
        node_.outbox.set_barred(source_->peer, log_.id, true);
        set_source(std::nullopt);
    }
    if (!terms_.are_permitted(node_.guard.rules(), node_.name_of(node_.self()), log_.name) && !has_given_up_) {
        access_.deny(node_.self());
    }
    for (PeerIndex peer = 0; peer <= node_.self(); ++peer) {
        const bool has_greeted = node_.outbox.knows_replicas(peer) || protocol::mutated("engine_names_unused_slot");
        if (has_greeted && !is_source(peer) && access_.may_use(peer)) {
            on_hello(peer);  // it may have ignored that one's answer
        }
    }
}

void Submitter::on_liveness(PeerIndex peer, bool is_up) {
    if (is_source(peer)) {
        if (!is_up && terms_.expires()) {  // the stream would send expired messages when the leader is back
            join_again();
        }
        shown_source_ = is_up ? std::int32_t{peer} : -1;
        node_.serve_by(Time());
    }
}

void Submitter::set_source(std::optional<Source> source) {
    if (source_) {
        node_.outbox.halt(source_->peer, log_.id);
    }
    if (source_ && (!source || source->peer != source_->peer) && node_.knows_cause_epochs(source_->peer)) {
        node_.outbox.recall(source_->peer, log_.id);
    }
    local_->expect(1);
    source_ = source;
    shown_source_ = source ? std::int32_t{source->peer} : -1;
    node_.serve_by(Time());
}

bool Submitter::on_frame(PeerIndex peer, const ResignedFrame& frame) {
    if (is_current(frame) && access_.may_use(peer) && is_source(peer)) {
        set_source(std::nullopt);
    }
    return true;
}

bool Submitter::on_frame(PeerIndex peer, const SubmitterDeniedFrame& frame) {
    if (!is_current(frame)) {
        return true;
    }
    if (!access_.may_use(peer)) {
        access_.warn_if_excluded(peer, watch_);
        return true;
    }
    set_source(std::nullopt);
    frame.old_replica.empty() ? access_.deny(peer) : access_.deny_for_old_replica(frame.old_replica);
    return true;
}

bool Submitter::on_frame(PeerIndex peer, const ResultsDifferFrame& frame) {
    if (!is_current(frame) || !access_.may_use(peer)) {
        return true;
    }
    if (service_ != nullptr) {
        service_->on_differing(frame.number);
    }
    return service_ != nullptr;
}

bool Submitter::on_frame(PeerIndex peer, const CommittedFrame& frame) {
    if (!is_current(frame)) {
        return true;
    }
    if (service_ != nullptr) [[unlikely]] {
        if (is_source(peer)) {
            service_->on_results(frame.epoch, frame.number, frame.results);
            serve_service();
        }
        return true;
    }
    if (frame.number >= log_.writer.next_number()) {
        return false;
    }
    if (is_source(peer)) {
        logged_.last = std::max(logged_.last, frame.number);
        advance(frame.number);
    }
    return true;
}

bool Submitter::on_frame(PeerIndex peer, const ResumeFrame& frame) {
    if (!is_current(frame)) {
        return true;
    }
    if (!access_.may_use(peer)) {
        access_.warn_if_excluded(peer, watch_);
        return true;
    }
    if (!terms_.is_plain() && !node_.outbox.knows_order_flow(peer)) {
        set_source(std::nullopt);
        access_.deny_for_old_replica(node_.name_of(peer));
        return true;
    }
    const std::uint64_t run = frame.latest_run;
    const std::uint64_t last = frame.latest_number;
    if (!frame.is_valid() || (run == run_ && !terms_.is_service() && last >= log_.writer.next_number())) {
        return false;
    }
    const bool may_be_forgotten = run == 0 && frame.has_forgotten;
    if (terms_.is_service()) {
        resume_service(frame, may_be_forgotten);
    } else if (first_ == 0) {
        if (log_.phase != topics::Topic::Phase::open) {
            return true;
        }
        begin(last, may_be_forgotten && !protocol::mutated("r38_forgets_silently"));
    } else if (const bool is_forced = history_of(frame.epoch) != history_of(epoch_);
               !(may_be_forgotten && !is_forced && has_nothing_new(frame, logged_.resumed_at)) &&
               !reconcile(run, last, may_be_forgotten, is_forced)) {
        node_.host.log(
            protocol::LogLevel::error,
            fmt::format("topic '{}': another process has submitted under this node's name, so this one stops "
                        "submitting; {}",
                        log_.name,
                        is_forced ? "the forced leader has messages of an earlier one, so restart this one"
                                  : "give each submitter a name of its own"));
        give_up();
        return true;
    }
    epoch_ = frame.epoch;
    logged_.resumed_at = terms_.is_service() ? 0 : frame.commit;
    access_.on_resumed();
    watch_.forget_excluded();
    set_source(Source{.peer = peer, .serial = frame.serial});
    service_ != nullptr ? serve_service() : start_messages(frame.expired_ns);
    return true;
}

void Submitter::resume_service(const ResumeFrame& resume, bool may_be_forgotten) {
    if (!may_be_forgotten || history_of(resume.epoch) != service_->history()) {
        service_->on_results(resume.epoch, resume.latest_number, resume.results);
    }
    may_be_forgotten = may_be_forgotten && !service_->has_upper_bound();
    if (may_be_forgotten) {
        node_.warn(log_.name,
                   fmt::format("the leader may have forgotten the service '{}', so its results may be repeated",
                               terms_.service));
    }
    if (first_ == 0) {
        is_first_uncertain_ = may_be_forgotten;
        first_ = 1;
        log_.gate.time_next_send();
        node_.publishing.subscribers.note_room();
        node_.tell(Item::Kind::submitter_ready, log_.label, 1, may_be_forgotten ? 1 : 0);
    }
}

/// A `resume` is final: what the leader lacks now is in no log that can still be committed (R42).
void Submitter::start_messages(std::uint64_t expired_ns) {
    const std::uint64_t from = committed_ + 1;
    const bool can_skip = node_.knows_cause_epochs(source_->peer) && !protocol::mutated("r42_round_for_each_range");
    const std::int64_t expired_here_ns = std::max<std::int64_t>(node_.host.wall_ns() - terms_.expire_after.ns(), 0);
    const Backlog::Wanted wanted =
        backlog_.wanted(from, terms_.expires() ? std::max(expired_ns, static_cast<std::uint64_t>(expired_here_ns)) : 0,
                        can_skip ? kSkippedRangesMax : 0);
    if (wanted.first != from) {
        report_dropped(from, wanted.first - 1);
        advance(wanted.first - 1);
    }
    if (wanted.has_expired && reports_.may_warn(node_.clock.now())) {
        node_.warn(log_.name,
                   fmt::format("this node's submissions {} to {} have expired before a leader could take them; if the "
                               "topic has had a leader meanwhile, compare the two machines' clocks",
                               from, wanted.first - 1));
    }
    for (auto next = backlog_.skipped().begin(); next != backlog_.skipped().end();) {
        std::array<std::uint64_t, 2 * SubmitterSkipFrame::kRangesMax> words{};
        std::size_t count = 0;
        for (; count < words.size() && next != backlog_.skipped().end(); ++next) {
            words[count++] = next->first;
            words[count++] = next->second;
        }
        node_.outbox.send(
            source_->peer,
            SubmitterSkipFrame{
                .key = key_, .epoch = epoch_, .serial = source_->serial, .ranges = Words(words).first(count)});
    }
    // While these frames wait, withdrawing a new message would have it join again, and it might never get further.
    const bool is_waiting = !backlog_.skipped().empty() && node_.outbox.backlog(source_->peer) != 0;
    start(wanted.end == 0 && is_waiting ? log_.writer.next_number() : wanted.end);
}

void Submitter::start(std::uint64_t end) {
    const PeerIndex peer = source_->peer;
    const dataplane::topics::Reading reading{.first = committed_ + 1, .is_urgent = true};
    source_->has_started = true;
    source_->end = end;
    node_.outbox.send(peer, SubmitterStartFrame{.key = key_,
                                                .epoch = epoch_,
                                                .serial = source_->serial,
                                                .first = reading.first,
                                                .end = end,
                                                .cause_epoch = source_->epoch,
                                                .log = log_.id});
    if (peer == node_.self()) {
        local_->read(log_.writer.view(), reading);
    } else {
        node_.outbox.set_barred(peer, log_.id, false);
        node_.outbox.run(peer, log_.id, log_.serial(), log_.writer.view(), reading);
    }
}

void Submitter::begin(std::uint64_t last, bool may_be_forgotten) {
    log_.writer.begin_at(last + 1);
    log_.replica.is_withheld = false;
    logged_.was_forgotten = may_be_forgotten;
    logged_.last = logged_.before = last;
    advance(last);
    is_first_uncertain_ = may_be_forgotten;
    first_ = last + 1;
    log_.gate.time_next_send();
    node_.publishing.subscribers.note_room();
    node_.tell(Item::Kind::submitter_ready, log_.label, last + 1, may_be_forgotten ? 1 : 0);
    if (may_be_forgotten) {
        node_.warn(log_.name,
                   "the leader may have forgotten this node's earlier submissions, so its "
                   "numbers begin at 1; read the topic before you submit a message again");
    }
}

bool Submitter::reconcile(std::uint64_t run, std::uint64_t last, bool may_be_forgotten, bool is_forced) {
    const std::uint64_t sent = log_.writer.next_number() - 1;
    if (may_be_forgotten) {
        report(is_forced ? first_.load() : committed_ + 1, sent,
               "the leader no longer knows how far this node had got");
        advance(sent);
        return true;
    }
    if (run != run_ && logged_.was_forgotten &&
        (logged_.last == 0 || is_forced)) {  // this leader remembers an earlier process
        report(first_, logged_.last, "a leader was forced that lacks them");
        logged_.last = 0;
        return true;
    }
    if (run != run_ && last > logged_.before) {
        if (!is_forced || protocol::mutated("r38_forced_loss_untold")) {
            return false;
        }
        // The forced leader has given this process's numbers to messages of an earlier one, which were not committed.
        const std::uint64_t lost = std::min(std::max(logged_.last, last), sent);
        report(first_, lost, "a leader was forced that lacks them");
        advance(lost);
        logged_.last = logged_.before = last;
        return last <= sent;
    }
    if (last < logged_.last) {
        report(std::max(last + 1, first_.load()), logged_.last, "a leader was forced that lacks them");
    }
    while (const auto range = backlog_.take_skipped(is_forced ? last : 0)) {
        report(range->first, std::min(range->second, last),
               "a leader was forced that may have had them before they were withdrawn");
        backlog_.withdraw(range->first, range->second);
    }
    logged_.last = last;
    logged_.before = std::min(logged_.before, last);
    advance(last);
    return true;
}

void Submitter::report_dropped(std::uint64_t first, std::uint64_t last) {
    reports_.add({first, last, true});
    log_.gate.time_next_send();
    node_.tell(Item::Kind::dropped, log_.label, first, last);
}

[[gnu::noinline]] std::uint64_t Submitter::pass_skipped(std::uint64_t number) {
    while (const auto range = backlog_.take_skipped(number + 1)) {
        if (!reports_.may_include(range->first)) {
            report_dropped(range->first, range->second);
            number = std::max(number, range->second);
        } else {  // as uncertain, but perhaps not all of it
            backlog_.withdraw(range->first, range->second);
        }
    }
    return number;
}

void Submitter::advance(std::uint64_t number) {
    number = backlog_.skipped().empty() ? number : pass_skipped(number);
    if (number > committed_) {
        committed_ = number;
        if (log_.gate.timed_number() != 0 && log_.gate.timed_number() <= number) {
            timer_->on_commit(node_, log_, source_ ? std::optional(source_->peer) : std::nullopt);
            log_.gate.time_next_send();
        }
        node_.publishing.subscribers.note_room();
        node_.publishing.table.look_at_closing();
    }
}

void Submitter::report(std::uint64_t first, std::uint64_t last, const char* why) {
    if (first <= last) {
        reports_.add({first, last});
        log_.gate.time_next_send();  // the message that is being timed may never be committed
        node_.tell(Item::Kind::unsubmitted, log_.label, first, last);
    }
    if (first <= last && why != nullptr) {
        node_.warn(log_.name,
                   fmt::format("this node's submissions {} to {} may be missing, because {}", first, last, why));
    }
}

void Submitter::give_up() {
    if (!has_given_up_) {
        report(committed_ + 1, log_.writer.next_number() - 1, "it has stopped submitting before they were committed");
        advance(log_.writer.next_number() - 1);
        node_.publishing.table.close(log_);
        leave();
    }
}

void Submitter::on_closed() {
    leave();
    local_.reset();
    timer_.reset();
    backlog_.release();
}

void Submitter::leave() {
    if (std::exchange(has_given_up_, true)) {
        return;
    }
    set_source(std::nullopt);
    for (PeerIndex peer = 0; peer <= node_.self(); ++peer) {
        if (node_.outbox.knows_replicas(peer)) {
            node_.outbox.send(peer, SubmitterLeaveFrame{.key = key_, .run = run_});
        }
    }
}

}  // namespace bowline::topics::replicas
