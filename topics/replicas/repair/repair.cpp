#include "topics/replicas/repair/repair.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include <fmt/format.h>

#include "journal/reader.hpp"
#include "protocol/mutant.hpp"

namespace bowline::topics::replicas {

namespace {

/// A replay may report a hole again just before its patch is there.
journal::Outcome<void> store_unless_readable(journal::Disk& disk, const journal::Writer& writer,
                                             const journal::Patch& patch) {
    const auto reader = journal::Reader::open(disk, writer.path());
    BOWLINE_TRY(reader);
    const auto found =
        journal::find_patch(disk, writer.path(), (*reader)->head(), patch.first, patch.first + patch.count);
    BOWLINE_TRY(found);
    return found->patch && found->patch->count == patch.count
               ? journal::Outcome<void>()
               : journal::store_patch(disk, writer.path(), writer.id(), patch);
}

}  // namespace

void Repair::serve(Time now, const std::vector<Source>& sources) {
    if (!log_.is_ready()) {
        return;
    }
    drop_outdated();
    if (is_checking_) {
        continue_check();
    }
    take_found(now);
    take_stored(now);
    if (!round_) {
        begin_round(now);
    }
    if (round_ && !storing_.is_running()) {
        continue_round(now, sources);
    }
}

void Repair::check() {
    check_.begin(log_.next());
    is_checking_ = true;
    damages_before_check_ = damages_;
    try_again();
    node_.serve_by(Time());
}

void Repair::continue_check() {
    check_.serve(log_.files(), *log_.files().holes);
    const auto is_open = [](const auto& entry) { return !entry.second.is_given_up; };
    if (check_.is_running() || log_.files().holes->has_found() || std::ranges::any_of(holes_, is_open)) {
        return;
    }
    is_checking_ = false;
    const auto left = std::ranges::count_if(holes_, [](const auto& entry) { return entry.second.is_damage; });
    if (!check_.failure().empty()) {
        node_.warn(settings_.topic,
                   "the check of this replica's journal has failed; run it again: " + check_.failure());
    } else if (left != 0) {
        node_.warn(settings_.topic, "this replica has checked its journal, and cannot repair all damage");
    } else if (damages_ != damages_before_check_) {
        node_.warn(settings_.topic, "this replica has checked its journal, and has repaired all damage");
    } else {
        node_.inform(settings_.topic, "this replica has checked its journal, and has found no damage");
    }
}

void Repair::drop_outdated() {
    const std::uint64_t oldest = log_.stage().journal->oldest;
    const bool is_truncated = std::exchange(truncations_, log_.truncations()) != truncations_;
    if (std::erase_if(holes_, [&](const auto& entry) { return is_truncated || entry.second.end <= oldest; }) != 0) {
        publish_given_up();
        round_.reset();
        storing_ = {};
    }
}

void Repair::take_found(Time now) {
    if (!log_.files().holes->has_found()) {
        return;
    }
    for (const auto& [first, found] : log_.files().holes->take_found()) {
        const auto later = holes_.upper_bound(first);
        const std::uint64_t end = std::min({found.end, log_.next(), later != holes_.end() ? later->first : UINT64_MAX});
        if (end <= first || (later != holes_.begin() && std::prev(later)->second.end > first)) {
            continue;
        }
        holes_.emplace(first, Hole{.end = end, .is_damage = found.is_damage, .found_at = now});
        if (found.is_damage) {
            ++damages_;
            node_.warn(
                settings_.topic,
                fmt::format("messages {} to {} are damaged in this replica's journal, so it fetches them from another",
                            first, end - 1));
        }
        if (found.is_damage && protocol::mutated("r41_repair_truncates") && log_.is_ready()) {
            log_.change({{epoch_at(log_.epochs(), first).epoch, first}});
        }
    }
}

void Repair::begin_round(Time now) {
    const auto is_due = [now](const auto& entry) { return entry.second.due <= now; };
    if (const auto hole = std::ranges::find_if(holes_, is_due); hole != holes_.end()) {
        const Epochs& epochs = log_.epochs();
        const auto later = std::ranges::upper_bound(epochs, hole->first, {}, &Epoch::first);
        round_.emplace(Round{.first = hole->first,
                             .end = std::min(hole->second.end, later != epochs.end() ? later->first : UINT64_MAX),
                             .epoch = epochs.empty() ? 0 : epoch_at(epochs, hole->first).epoch});
    }
}

void Repair::continue_round(Time now, const std::vector<Source>& sources) {
    Round& round = *round_;
    const Hole& hole = holes_.at(round.first);
    const auto await = [&](const std::string& name, Time since) {
        round.awaited = name;
        round.must_wait = round.must_wait || now < since + settings_.repair_wait;
    };
    if (round.peer) {
        if (now < round.answer_by && std::ranges::count(sources, round.peer, &Source::peer) != 0) {
            return;
        }
        round.peer.reset();
        await(round.asked.back(), hole.found_at);
    }
    for (const Source& source : sources) {
        // What retention has removed before this replica could get it is not worth fetching.
        if (std::ranges::count(round.asked, source.name) != 0 || (round.is_retired && !hole.is_damage)) {
            continue;
        }
        round.asked.push_back(source.name);
        if (!source.peer) {
            await(source.name, earlier(source.last_heard, hole.found_at));
            continue;
        }
        round.peer = source.peer;
        round.answer_by = now + settings_.repair_wait / 4;
        round.answer = {};
        return node_.outbox.send(*source.peer, RepairRequestFrame{.key = hash_of(settings_.topic),
                                                                  .epoch = round.epoch,
                                                                  .serial = ++serial_,
                                                                  .first = round.first,
                                                                  .end = round.end});
    }
    end_round(now);
}

bool Repair::on_answer(Time now, PeerIndex peer, const RepairFrame& frame) {
    if (!round_ || round_->peer != peer || frame.serial != serial_) {
        return true;
    }
    Round& round = *round_;
    round.answer_by = now + settings_.repair_wait / 4;
    const std::optional<std::vector<std::byte>> bytes = round.answer.take(frame);
    if (!bytes) {
        return true;
    }
    std::optional<RepairAnswer> answer = RepairAnswer::decode(*bytes, round.epoch, round.first);
    if (!answer || answer->patch.count > round.end - round.first) {
        return false;
    }
    round.peer.reset();
    round.end = round.first + answer->patch.count;
    round.is_retired = round.is_retired || answer->kind == RepairAnswer::Kind::retired;
    if (answer->kind == RepairAnswer::Kind::damaged) {
        split(round.first, round.end).is_damage = true;
    } else if (answer->kind == RepairAnswer::Kind::messages) {
        storing_.start(log_.files(), [patch = std::move(answer->patch)](journal::Disk& disk, journal::Writer& writer) {
            return store_unless_readable(disk, writer, patch);
        });
    }
    return true;
}

void Repair::take_stored(Time now) {
    const std::optional<journal::Outcome<void>> stored = storing_.take();
    if (!stored) {
        return;
    }
    const Round round = *std::exchange(round_, std::nullopt);
    storing_fault_ = *stored ? "" : stored->fault().message;
    if (!*stored) {
        holes_.at(round.first).due = now + settings_.failover_after;
        return;
    }
    if (const Hole& hole = holes_.at(round.first); hole.is_damage && hole.end == round.end) {
        node_.warn(settings_.topic, fmt::format("the messages up to {} are repaired", round.end - 1));
    }
    split(round.first, round.end);
    holes_.erase(round.first);
    publish_given_up();
}

void Repair::end_round(Time now) {
    const Round round = *std::exchange(round_, std::nullopt);
    const bool gives_up = round.is_retired || !round.must_wait;
    Hole& hole = split(round.first, round.end);
    hole.awaited = round.is_retired ? "" : round.awaited;
    hole.is_damage = hole.is_damage && !round.is_retired;
    hole.due = round.is_retired ? Time::never() : now + (gives_up ? settings_.repair_wait : settings_.failover_after);
    if (std::exchange(hole.is_given_up, gives_up) != gives_up) {
        publish_given_up();
    }
    node_.serve_by(Time());  // for the next hole
}

Repair::Hole& Repair::split(std::uint64_t first, std::uint64_t end) {
    Hole& hole = holes_.at(first);
    if (end < hole.end) {
        holes_.emplace(end, hole);
        hole.end = end;
    }
    return hole;
}

void Repair::publish_given_up() const {
    std::map<std::uint64_t, std::uint64_t> ends;
    for (const auto& [first, hole] : holes_) {
        if (hole.is_given_up) {
            ends.emplace(first, hole.end);
        }
    }
    log_.files().holes->set_given_up(std::move(ends));
}

void Repair::on_new_stream(PeerIndex peer) {
    if (round_ && round_->peer == peer) {
        round_.reset();
    }
}

void Repair::try_again() {
    for (auto& [first, hole] : holes_) {
        hole.due = hole.due.is_never() ? hole.due : Time();
    }
}

bool Repair::is_waiting() const {
    return std::ranges::any_of(holes_,
                               [](const auto& it) { return !it.second.is_given_up && !it.second.awaited.empty(); });
}

std::string Repair::trouble() const {
    const auto matters = [](const auto& entry) {
        const Hole& hole = entry.second;
        return hole.is_given_up ? hole.is_damage : !hole.awaited.empty();
    };
    if (!storing_fault_.empty() && !holes_.empty()) {
        return "this replica cannot store the messages that repair its journal: " + storing_fault_;
    }
    const auto found = std::ranges::find_if(holes_, matters);
    if (found == holes_.end()) {
        return {};
    }
    const Hole& hole = found->second;
    const std::string which = fmt::format("messages {} to {}{}", found->first, hole.end - 1,
                                          std::ranges::count_if(holes_, matters) > 1 ? " and others" : "");
    if (hole.awaited.empty()) {
        return which + " are damaged or missing on every replica, so subscribers get a gap for them";
    }
    return fmt::format("{} are damaged or missing here, so subscribers {}; start or upgrade '{}', which may have them",
                       which, hole.is_given_up ? "get a gap for them" : "wait", hole.awaited);
}

void Repair::check_invariants() const {
    std::uint64_t end = 0;
    for (const auto& [first, hole] : holes_) {
        BOWLINE_CHECK(end <= first && first < hole.end);
        end = hole.end;
    }
}

}  // namespace bowline::topics::replicas
