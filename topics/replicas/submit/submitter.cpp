#include "topics/replicas/submit/submitter.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "protocol/mutant.hpp"

namespace bowline::topics::replicas {

using topics::Item;
using topics::word_in;

Submitter::Submitter(Context& node, topics::Topic& log)
    : node_(node), log_(log), key_(hash_of(log.name)), run_(node.host.entropy() | 1U) {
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

void Submitter::watch_leader(Time now) {
    if (!is_denied_ && !has_given_up_) {  // otherwise it has been told why nothing is committed
        watch_.update(now, leader(), {log_.name, log_.label, node_.self(), node_.items, node_.host.log, node_.name_of});
        node_.serve_by(watch_.deadline());
    }
}

/// It does not know the replicas, so it tells every peer.
void Submitter::on_hello(PeerIndex peer) const {
    if (node_.outbox.knows_replicas(peer) && !has_given_up_) {
        node_.send(peer, FrameKind::submitter_join, key_, 0, {run_});
    }
}

void Submitter::on_new_stream(PeerIndex peer) {
    if (source_ == peer) {
        set_source(std::nullopt);
    }
}

bool Submitter::may_use(PeerIndex peer) const {
    const protocol::topics::Permissions& rules = node_.guard.rules();
    return rules.may_publish(node_.name_of(peer), log_.name) &&
           rules.may_publish(node_.name_of(node_.self()), log_.name);
}

void Submitter::on_rules() {
    if (source_ && !may_use(*source_)) {
        node_.outbox.set_barred(*source_, log_.id, true);
        set_source(std::nullopt);
    }
    if (!may_use(node_.self()) && !has_given_up_ && !std::exchange(is_denied_, true)) {
        node_.guard.report({.label = log_.label, .peer = node_.self(), .kind = Item::Kind::publication_denied},
                           log_.name, node_.self());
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
        set_source(std::nullopt);
        if (!std::exchange(is_denied_, true)) {
            node_.guard.report({.label = log_.label, .peer = peer, .kind = Item::Kind::publication_denied}, log_.name,
                               peer);
        }
        return true;
    }
    const std::uint64_t number = word_in(frame.bytes, 1);
    if (source_ == peer && number < log_.writer.next_number()) {
        logged_ = std::max(logged_, number);
        advance(number);
    }
    return number < log_.writer.next_number();
}

bool Submitter::on_resume(PeerIndex peer, const Frame& frame) {
    const std::uint64_t run = word_in(frame.bytes, 2);
    const std::uint64_t last = word_in(frame.bytes, 3);
    if (last >= protocol::topics::kNumberLimit / 2 || (run == run_ && last >= log_.writer.next_number())) {
        return false;
    }
    const bool may_be_forgotten = run == 0 && word_in(frame.bytes, 4) != 0;
    if (first_ == 0) {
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
    const dataplane::topics::Reading reading{.first = committed_ + 1};
    node_.send(peer, FrameKind::submitter_start, key_, epoch_, {word_in(frame.bytes, 1), reading.first}, log_.id);
    if (peer == node_.self()) {
        local_.read(log_.writer.view(), reading);
    } else {
        node_.outbox.set_barred(peer, log_.id, false);
        node_.outbox.run(peer, log_.id, log_.serial(), log_.writer.view(), reading);
    }
    return true;
}

void Submitter::begin(std::uint64_t last, bool may_be_forgotten) {
    log_.writer.begin_at(last + 1);
    log_.replica.is_withheld = false;
    was_forgotten_ = may_be_forgotten;
    logged_ = before_ = last;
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
    if (run != run_ && was_forgotten_ && (logged_ == 0 || is_forced)) {  // this leader remembers an earlier process
        report(first_, logged_, "a leader was forced that lacks them");
        logged_ = 0;
        return true;
    }
    if (run != run_ && last > before_) {
        if (!is_forced || protocol::mutated(protocol::Mutant::r38_forced_loss_untold)) {
            return false;
        }
        // The forced leader has given this process's numbers to messages of an earlier one, which were not committed.
        const std::uint64_t lost = std::min(std::max(logged_, last), sent);
        report(first_, lost, "a leader was forced that lacks them");
        advance(lost);
        logged_ = before_ = last;
        return last <= sent;
    }
    if (last < logged_) {
        report(std::max(last + 1, first_.load()), logged_, "a leader was forced that lacks them");
    }
    logged_ = last;
    before_ = std::min(before_, last);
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
        reports_.emplace_back(first, last);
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
