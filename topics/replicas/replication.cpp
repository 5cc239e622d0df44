#include "topics/replicas/replication.hpp"

#include <algorithm>
#include <iterator>
#include <span>

#include <fmt/format.h>

namespace bowline::topics::replicas {

void Replication::add_replica(Time now, ReplicaSettings settings, journaling::Journal& journal, OpenedCopy opened) {
    if (!opened.loss.empty()) {
        node_.host.log(protocol::LogLevel::warning,
                       fmt::format("topic '{}': this replica may have lost messages, because {}; it counts "
                                   "as in sync again once it has caught up with a leader",
                                   settings.topic, opened.loss));
    }
    const auto own = [this, key = hash_of(settings.topic)] { return submitter_with(key); };
    replicas_.push_back(std::make_unique<Replica>(node_, std::move(settings), journal, std::move(opened), own, now));
    node_.replicas.push_back(&replicas_.back()->local());
    node_.serve_by(Time());
}

/// The last topic decides, because it is served after the others.
void Replication::add_group(Time now, const std::string& name,
                            std::vector<std::pair<ReplicaSettings, OpenedCopy>> topics, journaling::Journal& journal) {
    std::ranges::sort(topics, {}, [](const auto& it) { return it.first.topic; });
    std::string names;
    std::string copies;
    for (const auto& [settings, opened] : topics) {
        names += settings.topic + ' ';
        copies = fmt::format("{}{:x} ", protocol::mutated(protocol::Mutant::r45_copy_of_one_topic) ? "" : copies,
                             opened.state.copy);
    }
    Group group{name, fmt::format("group {} {:016x}", name, hash_of(names)), node_.host.entropy(),
                hash_of(copies) | 1U};
    const std::size_t first = replicas_.size();
    for (auto& [settings, opened] : topics) {
        group.decides = replicas_.size() + 1 == first + topics.size();
        settings.group = group;
        add_replica(now, std::move(settings), journal, std::move(opened));
        for (std::size_t earlier = first; earlier + 1 != replicas_.size(); ++earlier) {
            replicas_[earlier]->join(*replicas_.back());
            replicas_.back()->join(*replicas_[earlier]);
        }
    }
}

Submitter& Replication::add_submitter(topics::Topic& log, Terms terms) {
    return *submitters_.emplace_back(&all_submitters_.emplace_back(node_, log, std::move(terms)));
}

std::vector<const Submitter*> Replication::services() const {
    std::vector<const Submitter*> found;
    std::ranges::copy_if(submitters_, std::back_inserter(found),
                         [](const Submitter* it) { return it->terms().is_service(); });
    return found;
}

Replica* Replication::addressee_of(const Order& order) const {
    Replica* const named = replica_of(order.topic);
    if (order.kind == Order::Kind::repair || (named != nullptr && named->group().decides)) {
        return named;
    }
    const std::string& group = named != nullptr ? named->group().name : order.topic;
    const auto found = std::ranges::find_if(
        replicas_, [&](const auto& it) { return it->group().name == group && it->group().decides; });
    return found != replicas_.end() ? found->get() : nullptr;
}

Replica* Replication::replica_of(std::string_view topic) const {
    const auto found = std::ranges::find_if(replicas_, [topic](const auto& it) { return it->topic() == topic; });
    return found != replicas_.end() ? found->get() : nullptr;
}

Submitter* Replication::submitter_with(std::uint64_t key) const {
    const auto found = std::ranges::find(submitters_, key, &Submitter::key);
    return found != submitters_.end() ? *found : nullptr;
}

Figures Replication::figures() const {
    Figures figures;
    for (const std::unique_ptr<Replica>& replica : replicas_) {
        figures.replicas.push_back(replica->figures());
    }
    for (const Submitter* const submitter : submitters_) {
        const std::optional<PeerIndex> leader = submitter->leader();
        const std::uint64_t committed = submitter->committed();
        figures.submitters.push_back({submitter->log().name, std::string(leader ? node_.name_of(*leader) : ""),
                                      submitter->log().writer.view().next_number() - 1, committed,
                                      submitter->commit_times(), submitter->reports().dropped()});
        if (const Service* const service = submitter->service()) {
            figures.submitters.back().results_missing = service->times_missing();
            figures.submitters.back().results_differ = service->times_differing();
        }
    }
    return figures;
}

// — other threads —

void Replication::answer(StoreAnswer answer) {
    const std::lock_guard lock(mail_mutex_);
    answers_.erase(answers_.begin(), answers_.begin() + std::exchange(answers_taken_, 0));
    answers_.push_back(std::move(answer));
    has_mail_ = true;
    node_.agenda.raise(News::replication);
}

void Replication::order(std::shared_ptr<Order> order) {
    const std::lock_guard lock(mail_mutex_);
    orders_.push_back(std::move(order));
    has_mail_ = true;
    node_.agenda.raise(News::replication);
}

void Replication::finish_deferred_work() const { std::ranges::for_each(replicas_, &Replica::finish_deferred_work); }

void Replication::take_mail(Time now) {
    const std::unique_lock lock(mail_mutex_, std::try_to_lock);
    if (!lock) {
        return node_.serve_by(Time());
    }
    has_mail_ = false;
    for (const std::unique_ptr<Replica>& replica : replicas_) {
        for (const StoreAnswer& answer : std::span(answers_.begin() + answers_taken_, answers_.end())) {
            if (answer.topic == replica->record_name()) {
                replica->on_answer(now, answer);
            }
        }
        for (std::shared_ptr<Order>& order : orders_) {
            if (order != nullptr && addressee_of(*order) == replica.get()) {
                replica->on_order(now, std::exchange(order, nullptr));
            }
        }
    }
    for (const std::shared_ptr<Order>& order : orders_) {
        if (order != nullptr) {
            order->finish("this node is not one of its replicas; `bowline ctl replicas` lists those that it is");
        }
    }
    answers_taken_ = std::ssize(answers_);
    orders_.clear();
}

// — polls —

void Replication::drop_closed_submitters() {
    std::erase_if(submitters_, [](Submitter* submitter) {
        const bool is_closed = submitter->log().phase == topics::Topic::Phase::closed;
        if (is_closed) {
            submitter->leave();
        }
        return is_closed;
    });
}

void Replication::serve(Time polled) {
    const Time now = node_.clock.now(polled);
    if (has_mail_) {
        take_mail(now);
    }
    for (const std::unique_ptr<Replica>& replica : replicas_) {
        replica->serve(now);
    }
    for (Submitter* const submitter : submitters_) {
        submitter->serve(now);
    }
}

void Replication::on_hello(PeerIndex peer) {
    std::ranges::for_each(replicas_, [peer](const auto& replica) { replica->on_hello(peer); });
    std::ranges::for_each(submitters_, [peer](const Submitter* submitter) { submitter->on_hello(peer); });
    node_.serve_by(Time());
}

void Replication::on_new_stream(PeerIndex peer) {
    std::ranges::for_each(replicas_, [peer](const auto& replica) { replica->on_new_stream(peer); });
    std::ranges::for_each(submitters_, [peer](Submitter* submitter) { submitter->on_new_stream(peer); });
    node_.serve_by(Time());
}

void Replication::on_rules() {
    std::ranges::for_each(replicas_, [](const auto& replica) { replica->on_rules(); });
    std::ranges::for_each(submitters_, [](Submitter* submitter) { submitter->on_rules(); });
    node_.serve_by(Time());
}

void Replication::on_liveness(PeerIndex peer, bool is_up) {
    node_.is_up[peer] = is_up;
    std::ranges::for_each(submitters_, [&](Submitter* submitter) { submitter->on_liveness(peer, is_up); });
    node_.serve_by(Time());
}

bool Replication::on_frame(Time polled, PeerIndex peer, const Frame& frame) {
    if (!node_.outbox.knows_replicas(peer)) {
        return true;
    }
    if (frame.kind == FrameKind::resume || frame.kind == FrameKind::committed ||
        frame.kind == FrameKind::submitter_denied || frame.kind == FrameKind::resigned ||
        frame.kind == FrameKind::results_differ) {
        Submitter* const submitter = submitter_with(frame.a);
        return submitter == nullptr || submitter->on_frame(peer, frame);
    }
    if (frame.kind == FrameKind::recalled) [[unlikely]] {  // it names only the sender's private topic
        node_.serve_by(Time());
        return std::ranges::all_of(replicas_, [&](const auto& it) { return it->on_frame(polled, peer, frame); });
    }
    const auto found = std::ranges::find_if(replicas_, [&](const auto& it) { return it->key() == frame.a; });
    if (found == replicas_.end()) {
        return true;
    }
    node_.serve_by(Time());
    return (*found)->on_frame(node_.clock.now(polled), peer, frame);
}

bool Replication::on_data(PeerIndex peer, const Frame& frame) {
    for (const std::unique_ptr<Replica>& replica : replicas_) {
        if (const std::optional<bool> is_sound = replica->on_data(peer, frame)) {
            return *is_sound;
        }
    }
    return true;
}

// — the stop —

void Replication::begin_stop() {
    std::ranges::for_each(replicas_, [](const auto& replica) { replica->begin_stop(); });
    node_.serve_by(Time());
}

bool Replication::is_drained() const {
    return std::ranges::all_of(replicas_, [](const auto& replica) { return replica->is_drained(); }) &&
           std::ranges::all_of(submitters_, &Submitter::is_drained);
}

void Replication::give_up() {
    for (Submitter* const submitter : submitters_) {
        submitter->is_drained() ? submitter->leave() : submitter->give_up();
    }
}

void Replication::end() {
    std::ranges::for_each(replicas_, [](const auto& replica) { replica->end(); });
}

void Replication::check_invariants() const {
    std::ranges::for_each(replicas_, &Replica::check_invariants);
    std::ranges::for_each(submitters_, &Submitter::check_invariants);
}

}  // namespace bowline::topics::replicas
