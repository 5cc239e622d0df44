#include "topics/replicas/submit/submitter.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "protocol/mutant.hpp"
#include "protocol/printable.hpp"

namespace bowline::topics::replicas {

using topics::Item;
using topics::word_in;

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

/// Only a leader's `resume` tells which messages it lacks, so the submitter joins again (R42).
std::string Submitter::withdraw(std::uint64_t first, std::uint64_t last) {
    if (terms_.is_service()) {
        return "another instance of the service would send the same results";
    }
    if (first_ == 0 || first < first_ || last < first || last >= log_.writer.next_number()) {
        return fmt::format("this process has not sent messages {} to {}; give numbers that send() has returned", first,
                           last);
    }
    if (source_ && !node_.outbox.knows_order_flow(*source_)) {
        return fmt::format("its leader '{}' runs Bowline 0.4.0; upgrade that node", node_.name_of(*source_));
    }
    if (protocol::mutated(protocol::Mutant::r42_drops_at_once) && last > committed_) {
        node_.tell(Item::Kind::dropped, log_.label, std::max(first, committed_ + 1), last);
    } else if (last > committed_ && backlog_.withdraw(first, last) && source_) {
        node_.outbox.halt(*source_, log_.id);
        local_.expect(1);
        on_hello(*source_);
    }
    return {};
}

std::string Submitter::set_cause(std::uint64_t cause) {
    const std::uint64_t before = last_result_ / kNumbersPerCause;
    if (!terms_.is_service()) {
        return "only a service's results have causes; set the option service";
    }
    if (cause < before || cause > kCauseMax) {
        return fmt::format("the cause is {}, but must be from {} to {}: causes never decrease", cause, before,
                           kCauseMax);
    }
    if (cause != before || last_result_ == 0) {
        last_result_ = cause * kNumbersPerCause;
        log_.replica.is_withheld = false;
    }
    return {};
}

std::int64_t Submitter::number_result() {
    if (++last_result_ <= logged_.last) {
        node_.serve_by(Time());  // no leader is going to tell of it again
    }
    if (last_result_ % kNumbersPerCause == kNumbersPerCause - 1) [[unlikely]] {
        log_.replica.is_withheld = true;
        log_.writer.end_segment();
    }
    return static_cast<std::int64_t>(last_result_);
}

void Submitter::pass_results() {
    if (!has_given_up_ && !is_drained()) {
        advance(backlog_.first_above(committed_ + 1, logged_.last) - 1);
    }
}

void Submitter::serve(Time now) {
    if (terms_.is_service()) [[unlikely]] {
        pass_results();
    }
    if (!is_denied_ && !has_given_up_) {  // otherwise it has been told why nothing is committed
        watch_.update(now, leader(), {log_.name, log_.label, node_.self(), node_.items, node_.host.log, node_.name_of});
        node_.serve_by(watch_.deadline());
    }
}

/// It does not know the replicas, so it tells every peer.
void Submitter::on_hello(PeerIndex peer) const {
    if (!node_.outbox.knows_replicas(peer) || has_given_up_) {
        return;
    }
    if (!terms_.is_service()) {
        return node_.send(peer, FrameKind::submitter_join, key_, 0,
                          {run_, static_cast<std::uint64_t>(terms_.expire_after.ns())});
    }
    std::vector<std::uint64_t> words{run_, 0};
    add_name(words, terms_.service);
    node_.send(peer, FrameKind::submitter_join, key_, 0, words);
}

void Submitter::on_new_stream(PeerIndex peer) {
    if (source_ == peer) {
        set_source(std::nullopt);
    }
}

bool Submitter::may_use(PeerIndex peer) const {
    const protocol::topics::Permissions& rules = node_.guard.rules();
    return rules.may_replicate(node_.name_of(peer), log_.name) &&
           rules.may_submit(node_.name_of(node_.self()), log_.name);
}

void Submitter::on_rules() {
    if (source_ && !may_use(*source_)) {
        node_.outbox.set_barred(*source_, log_.id, true);
        set_source(std::nullopt);
    }
    if (!node_.guard.rules().may_submit(node_.name_of(node_.self()), log_.name) && !has_given_up_ &&
        !std::exchange(is_denied_, true)) {
        node_.guard.report({.label = log_.label, .peer = node_.self(), .kind = Item::Kind::publication_denied},
                           log_.name, node_.self(), false, "submit");
    }
    for (PeerIndex peer = 0; peer <= node_.self(); ++peer) {
        if (peer != source_ && may_use(peer)) {  // it may have ignored that one's answer
            on_hello(peer);
        }
    }
}

void Submitter::on_liveness(PeerIndex peer, bool is_up) {
    if (source_ == peer) {
        shown_source_ = is_up ? std::int32_t{peer} : -1;
        node_.serve_by(Time());
    }
}

void Submitter::set_source(std::optional<PeerIndex> peer) {
    if (source_) {
        node_.outbox.halt(*source_, log_.id);
    }
    local_.expect(1);
    source_ = peer;
    shown_source_ = peer ? std::int32_t{*peer} : -1;
    node_.serve_by(Time());
}

bool Submitter::on_frame(PeerIndex peer, const Frame& frame) {
    if (word_in(frame.bytes, 0) != run_ || frame.b < epoch_ || has_given_up_ ||
        (frame.kind != FrameKind::committed && !may_use(peer))) {
        return true;
    }
    if (frame.kind == FrameKind::resume) {
        return on_resume(peer, frame);
    }
    if (frame.kind == FrameKind::resigned) {
        if (source_ == peer) {
            set_source(std::nullopt);
        }
        return true;
    }
    if (frame.kind == FrameKind::submitter_denied) {
        if (const std::string_view old = name_in(frame, 1); !old.empty()) {
            refuse_old_replica(old);
        }
        set_source(std::nullopt);
        if (!std::exchange(is_denied_, true)) {
            node_.guard.report({.label = log_.label, .peer = peer, .kind = Item::Kind::publication_denied}, log_.name,
                               peer, false, "submit");
        }
        return true;
    }
    const std::uint64_t number = word_in(frame.bytes, 1);
    if (terms_.is_service()) [[unlikely]] {
        logged_.last = source_ == peer ? std::max(logged_.last, number) : logged_.last;
        pass_results();
        return true;
    }
    if (source_ == peer && number < log_.writer.next_number()) {
        logged_.last = std::max(logged_.last, number);
        advance(number);
    }
    return number < log_.writer.next_number();
}

void Submitter::refuse_old_replica(std::string_view replica) {
    set_source(std::nullopt);
    if (!std::exchange(is_denied_, true)) {
        node_.tell(Item::Kind::publication_denied, log_.label, 0, 0);
        node_.host.log(
            protocol::LogLevel::error,
            fmt::format("topic '{}': the option {} cannot be used, because replica '{}' runs Bowline 0.4.0; "
                        "upgrade that node, or leave the option out",
                        log_.name, terms_.is_service() ? "service" : "expire_after", protocol::printable(replica)));
    }
}

bool Submitter::on_resume(PeerIndex peer, const Frame& frame) {
    if (!terms_.is_plain() && !node_.outbox.knows_order_flow(peer)) {
        refuse_old_replica(node_.name_of(peer));
        return true;
    }
    const std::uint64_t run = word_in(frame.bytes, 2);
    const std::uint64_t last = word_in(frame.bytes, 3);
    if (last >= protocol::topics::kNumberLimit / 2 ||
        (run == run_ && !terms_.is_service() && last >= log_.writer.next_number())) {
        return false;
    }
    const bool may_be_forgotten = run == 0 && word_in(frame.bytes, 4) != 0;
    if (terms_.is_service()) {
        resume_service(last, may_be_forgotten);
    } else if (first_ == 0) {
        if (log_.phase != topics::Topic::Phase::open) {
            return true;
        }
        begin(last, may_be_forgotten && !protocol::mutated(protocol::Mutant::r38_forgets_silently));
    } else if (const bool is_forced = history_of(frame.b) != history_of(epoch_);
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
    epoch_ = frame.b;
    is_denied_ = false;
    set_source(peer);
    start(peer, frame);
    return true;
}

void Submitter::resume_service(std::uint64_t last, bool may_be_forgotten) {
    if (may_be_forgotten) {
        node_.warn(log_.name,
                   fmt::format("the leader may have forgotten the service '{}', so its results may be repeated",
                               terms_.service));
    } else if (last < logged_.last) {
        report(1, committed_, "a leader was forced that lacks results");
    }
    logged_.last = may_be_forgotten ? logged_.last : last;
    if (first_ == 0) {
        is_first_uncertain_ = may_be_forgotten;
        first_ = 1;
        log_.gate.time_next_send();
        node_.publishing.subscribers.note_room();
        node_.tell(Item::Kind::submitter_ready, log_.label, 1, may_be_forgotten ? 1 : 0);
    }
    pass_results();
}

/// A `resume` is final: what the leader lacks now is in no log that can still be committed (R42).
void Submitter::start(PeerIndex peer, const Frame& resume) {
    const std::uint64_t from = committed_ + 1;
    const Backlog::Wanted wanted = backlog_.wanted(from, terms_.expires() ? word_in(resume.bytes, 5) : 0);
    if (wanted.first != from) {
        reports_.add({from, wanted.first - 1, true});
        log_.gate.time_next_send();
        node_.tell(Item::Kind::dropped, log_.label, from, wanted.first - 1);
        advance(wanted.first - 1);
    }
    if (wanted.has_expired && reports_.may_warn(node_.clock.now())) {
        node_.warn(log_.name,
                   fmt::format("this node's submissions {} to {} have expired before a leader could take them; if the "
                               "topic has had a leader meanwhile, compare the two machines' clocks",
                               from, wanted.first - 1));
    }
    const dataplane::topics::Reading reading{.first = wanted.first};
    node_.send(peer, FrameKind::submitter_start, key_, epoch_, {word_in(resume.bytes, 1), wanted.first, wanted.end},
               log_.id);
    if (peer == node_.self()) {
        local_.read(log_.writer.view(), reading);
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
        if (!is_forced || protocol::mutated(protocol::Mutant::r38_forced_loss_untold)) {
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
    logged_.last = last;
    logged_.before = std::min(logged_.before, last);
    advance(last);
    return true;
}

void Submitter::advance(std::uint64_t number) {
    if (number > committed_) {
        committed_ = number;
        if (log_.gate.timed_number() != 0 && log_.gate.timed_number() <= number) {
            const Duration taken = node_.clock.now() - log_.gate.timed_at();
            commit_times_.record(static_cast<std::uint64_t>(std::max<std::int64_t>(taken.ns(), 0)));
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

void Submitter::leave() {
    if (std::exchange(has_given_up_, true)) {
        return;
    }
    set_source(std::nullopt);
    for (PeerIndex peer = 0; peer <= node_.self(); ++peer) {
        if (node_.outbox.knows_replicas(peer)) {
            node_.send(peer, FrameKind::submitter_leave, key_, 0, {run_});
        }
    }
}

}  // namespace bowline::topics::replicas
