#include "tests/mixed/oracle/flow.hpp"

#include <algorithm>
#include <utility>

#include "tests/mixed/frame/feature.hpp"

namespace bowline::mixed {

Flow::Flow(Feature& feature, Path path)
    : feature_(feature),
      path_(std::move(path)),
      timed_(feature.run.counter("rule 3: messages that were timed")),
      beside_fault_(feature.run.counter("rule 2: messages between healthy nodes during a fault")),
      told_(feature.run.counter("rule 2: checks of a node that was cut off and told")) {}

void Flow::on_refused() { refused_since_ = std::min(refused_since_, feature_.run.now()); }

void Flow::on_sent(std::uint64_t id) {
    waiting_.emplace(id, std::min(std::exchange(refused_since_, kNever), feature_.run.now()));
}

void Flow::on_delivered(std::uint64_t id) {
    if (const auto entry = waiting_.extract(id)) {
        check_latency(entry.mapped());
        if (healthy_since() != kNever && !feature_.run.faults().lasting().empty()) {
            ++beside_fault_;
        }
    }
}

void Flow::on_lost(std::uint64_t id) {
    const auto entry = waiting_.extract(id);
    if (entry && entry.mapped() >= recovered_at(healthy_since())) {
        fail(Rule::progress, "lost",
             text("the message of ", entry.mapped(), " is reported, but both ends are healthy"));
    }
}

void Flow::forget(std::uint64_t first, std::uint64_t last) {
    if (first <= last) {
        waiting_.erase(waiting_.lower_bound(first), waiting_.upper_bound(last));
    }
}

void Flow::check() {
    const Run& run = feature_.run;
    const Duration unchanged = run.now() - run.faults().last_change();
    if (unchanged <= kGoOnWithin) {
        return;
    }
    const std::vector<Fault> lasting = run.faults().lasting();
    const Time oldest = waiting_.empty() ? refused_since_ : waiting_.begin()->second;
    const Time overdue = run.now() - kGoOnWithin - path_.delay;
    if (lasting.size() <= 1 && oldest < overdue && healthy_since() < overdue) {
        fail(Rule::progress, "stalled",
             text(waiting_.empty() ? "sends are refused" : "a message waits", " since ", oldest));
    }
    if (lasting.size() == 1 && unchanged > kToldWithin) {
        check_told(lasting.front());
    }
}

bool Flow::is_excused_by(const Fault& fault) const {
    if (path_.is_excused_by && path_.is_excused_by(fault)) {
        return true;
    }
    return !(path_.is_replicated && fault.kind == Fault::Kind::one_way_cut) &&
           feature_.run.separates(fault, path_.from, path_.to);
}

Time Flow::healthy_since() const {
    return feature_.run.faults().last_end([this](const Fault& fault) { return is_excused_by(fault); });
}

void Flow::check_latency(Time since) {
    const Run& run = feature_.run;
    const Duration path = path_.links * (run.plan().link_delay + kWakeUp) + path_.disk_works * kDiskWork;
    const auto check_from = [&](Time settled, Rule rule) {
        if (run.now() - std::max(since, settled) > longest_wait(path) + path_.delay) {
            fail(rule, "late", text("a message has taken ", run.now() - since, " on a path of ", path));
        }
    };
    const Time calm = recovered_at(run.faults().last_end(
        [this](const Fault& fault) { return fault.kind != Fault::Kind::absence || is_excused_by(fault); }));
    if (run.now() >= calm) {
        ++timed_;
        check_from(calm, Rule::latency);
    } else if (!path_.is_replicated && !path_.waits_for_others && run.faults().lasting().size() == 1) {
        check_from(std::max(healthy_since(), run.faults().last_change()) + kGoOnWithin, Rule::progress);
    }
}

void Flow::check_told(const Fault& fault) {
    if (path_.is_untold) {
        if (can_be_told(fault, path_.to) && path_.is_untold(fault)) {
            fail(Rule::progress, "not told", text(path_.to, " has no event about the ", fault.describe()));
        }
    } else if (!path_.is_replicated && path_.from != path_.to) {
        check_peer_down(fault, path_.to, path_.from);
        check_peer_down(fault, path_.from, path_.to);
    }
}

void Flow::check_peer_down(const Fault& fault, const std::string& node, const std::string& peer) {
    if ((!fault.blocks(peer, node) && !fault.blocks(node, peer)) || !can_be_told(fault, node)) {
        return;
    }
    if (!feature_.run.node(node).process->sees_up(peer)) {
        ++told_;
        return;
    }
    fail(Rule::progress, "not told", text(node, " has no event about the ", fault.describe()));
}

bool Flow::can_be_told(const Fault& fault, const std::string& node) const {
    const Node& known = feature_.run.node(node);
    return known.process != nullptr && feature_.run.now() - known.started > kToldWithin &&
           !(fault.node == node && fault.hinders_program());
}

void Flow::fail(Rule rule, const std::string& symptom, const std::string& details) {
    feature_.fail(rule, symptom, text(path_.name, " from ", path_.from, " to ", path_.to, ": ", details));
}

}  // namespace bowline::mixed
