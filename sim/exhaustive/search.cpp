#include "sim/exhaustive/search.hpp"

#include <algorithm>
#include <bit>

#include <fmt/format.h>

#include "protocol/joined.hpp"
#include "sim/abort_note.hpp"

namespace bowline::sim {

namespace {

constexpr std::uint64_t kProgressEvery = 1U << 17U;

constexpr std::uint32_t bit(Choice choice) { return 1U << static_cast<unsigned>(choice); }

constexpr std::uint32_t free_choices() {
    std::uint32_t choices = 0;
    for (unsigned i = 0; i < kChoices; ++i) {
        choices |= Allowance::is_free(static_cast<Choice>(i)) ? 1U << i : 0U;
    }
    return choices;
}

/// Tries free choices first, so that most states are first reached with the largest remaining budget.
Choice first_of(std::uint32_t choices) {
    const std::uint32_t free = choices & free_choices();
    return static_cast<Choice>(std::countr_zero(free != 0 ? free : choices));
}

std::string text(const std::vector<Choice>& path) {
    return protocol::joined(path, ",", [](Choice choice) { return static_cast<unsigned>(choice); });
}

}  // namespace

void ExhaustiveSearch::run(ExhaustiveResult& result) {
    lane_.reset();
    const Allowance left(options_.budget);
    const StateGraph::Index first = arrive();
    if (first != 0 && graph_.meet(first, left)) {
        enter(first, left);
        present_ = 1;
    }
    while (depth_ > 0 && !stop_) {
        step();
    }
    result.states = graph_.size();
    result.transitions = transitions_;
    result.ends = ends_.size();
    result.depth = longest_;
    result.outcomes.assign(outcomes_.begin(), outcomes_.end());
    std::sort(result.outcomes.begin(), result.outcomes.end());
    result.complete = !stop_;
    result.violation = violation_;
    for (const Choice choice : violating_path_) {
        result.path.push_back(static_cast<unsigned>(choice));
    }
}

void ExhaustiveSearch::step() {
    Level& level = levels_[depth_ - 1];
    if (level.choices == 0) {
        return leave();
    }
    const Choice choice = first_of(level.choices);
    level.choices &= ~bit(choice);
    level.taken = choice;
    const StateGraph::Index known = graph_.successor(level.state, choice);
    const StateGraph::Index next = known != 0 ? known : take(choice);
    const Allowance left = level.left.after(choice);
    if (next != 0 && graph_.meet(next, left)) {
        enter(next, left);
        present_ = known != 0 ? present_ : depth_;
    }
}

void ExhaustiveSearch::enter(StateGraph::Index state, Allowance left) {
    if (depth_ == levels_.size()) {
        levels_.emplace_back();
    }
    Level& level = levels_[depth_++];
    level.state = state;
    level.left = left;
    level.saved = false;
    level.choices = 0;
    for (std::uint32_t steps = graph_.steps(state); steps != 0; steps &= steps - 1) {
        const auto choice = static_cast<Choice>(std::countr_zero(steps));
        level.choices |= left.permits(choice) ? bit(choice) : 0U;
    }
    longest_ = std::max(longest_, depth_ - 1);
}

void ExhaustiveSearch::leave() {
    present_ = present_ == depth_ ? 0 : present_;
    --depth_;
}

/// Brings the world to a level's state, starting from the nearest earlier snapshot or from the beginning.
void ExhaustiveSearch::stand_at(std::size_t depth) {
    if (present_ != depth) {
        std::size_t from = depth;
        while (from > 1 && !levels_[from - 1].saved) {
            --from;
        }
        if (levels_[from - 1].saved) {
            lane_.restore(levels_[from - 1].snapshot);
        } else {
            lane_.reset();
        }
        lane_.with([&](ExhaustiveWorld& world) {
            for (; from < depth; ++from) {
                world.take(levels_[from - 1].taken);
            }
        });
        if (lane_.world().key().hash() != graph_.key(levels_[depth - 1].state).hash()) {
            return stop_with("two paths to the same state hash diverge: something stale has an effect");
        }
        present_ = depth;
    }
    Level& level = levels_[depth - 1];
    if (!level.saved && level.choices != 0) {
        lane_.save(level.snapshot);
        level.saved = true;
    }
}

/// Takes an unexplored step from the current state. Returns 0 on a contract violation.
StateGraph::Index ExhaustiveSearch::take(Choice choice) {
    stand_at(depth_);
    if (stop_) {
        return 0;
    }
    present_ = 0;
    ++transitions_;
    write_note();
    const AbortNote note(note_);
    lane_.with([choice](ExhaustiveWorld& world) { world.take(choice); });
    const StateGraph::Index next = arrive();
    if (choice == Choice::wait && next == levels_[depth_ - 1].state) {
        judge_end();
    }
    graph_.successor(levels_[depth_ - 1].state, choice) = next;
    return next;
}

/// Returns the world's current state.
StateGraph::Index ExhaustiveSearch::arrive() {
    if (lane_.world().failed()) {
        stop_with(lane_.failure());
        return 0;
    }
    const StateKey key = lane_.world().key();
    const std::uint32_t choices = lane_.world().choices(options_.reduces());
    const StateGraph::Added added = graph_.add(key, choices);
    if (options_.check_alike && !is_alike(key)) {
        return 0;
    }
    if (!added.is_new) {
        return added.state;
    }
    if (graph_.size() >= options_.states_max || (options_.stop && options_.stop())) {
        stop_ = true;
    }
    if (graph_.size() % kProgressEvery == 0 && options_.progress) {
        options_.progress(graph_.size());
    }
    return added.state;
}

void ExhaustiveSearch::judge_end() {
    ends_.insert(lane_.world().key().core);
    outcomes_.insert(lane_.with([](ExhaustiveWorld& world) {
        world.judge_end();
        return world.outcome();
    }));
    if (lane_.world().failed()) {
        stop_with(lane_.failure());
    }
}

/// True if the current state has the same successors as on its first visit.
bool ExhaustiveSearch::is_alike(const StateKey& key) {
    Successors successors = look_ahead();
    const std::vector<Choice> now = path();
    const auto [at, is_new] = known_.try_emplace(key.hash(), Known{successors, now});
    if (is_new || at->second.successors == successors) {
        return true;
    }
    const auto differs =
        std::mismatch(successors.begin(), successors.end(), at->second.successors.begin()).first - successors.begin();
    stop_with(fmt::format("two paths to one state diverge where {}: {} and {}", describe(static_cast<Choice>(differs)),
                          text(at->second.path), text(now)));
    return false;
}

ExhaustiveSearch::Successors ExhaustiveSearch::look_ahead() {
    lane_.save(ahead_);
    Successors successors(kChoices, 0);
    for (std::uint32_t choices = lane_.world().choices(false); choices != 0; choices &= choices - 1) {
        const auto choice = static_cast<Choice>(std::countr_zero(choices));
        successors[static_cast<std::size_t>(choice)] = lane_.with([&](ExhaustiveWorld& world) {
            world.take(choice);
            return world.failed() ? 1 : world.key().hash();
        });
        lane_.restore(ahead_);
    }
    return successors;
}

void ExhaustiveSearch::stop_with(const std::string& violation) {
    stop_ = true;
    if (violation_.empty()) {
        violation_ = violation;
        violating_path_ = path();
    }
}

std::vector<Choice> ExhaustiveSearch::path() const {
    std::vector<Choice> choices;
    for (std::size_t i = 0; i < depth_; ++i) {
        choices.push_back(levels_[i].taken);
    }
    return choices;
}

void ExhaustiveSearch::write_note() {
    note_ = "the exploration failed an assertion; path: ";
    for (std::size_t i = 0; i < depth_; ++i) {
        const unsigned number = static_cast<unsigned>(levels_[i].taken);
        note_ += static_cast<char>('0' + number / 10);
        note_ += static_cast<char>('0' + number % 10);
        note_ += ',';
    }
    note_ += '\n';
}

}  // namespace bowline::sim
