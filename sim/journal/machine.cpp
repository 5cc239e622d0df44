#include "sim/journal/machine.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdlib>
#include <optional>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "journal/clock_steps.hpp"

namespace bowline::sim {

Machine::Machine(NodeId node, const JournalConfig& config, TopicOracle& oracle, std::uint64_t seed)
    : node_(node), config_(config), oracle_(oracle), random_(seed), disk_(random_.next()) {
    oracle_.disk(node_).config = config_;
}

bool Machine::suffer(const DiskDeed& deed, bool is_running) {
    using Kind = DiskDeed::Kind;
    DiskRecord& record = oracle_.disk(node_);
    switch (deed.kind) {
        case Kind::power_cut:
        case Kind::kill: {
            const SimDisk::Crash how = deed.kind == Kind::kill ? SimDisk::Crash::kill : SimDisk::Crash::power_cut;
            if (!deed.after) {
                disk_.crash(how);
                record.power_cuts += deed.kind == Kind::power_cut ? 1 : 0;
            } else if (is_running && !disk_.is_down()) {
                disk_.crash_after(*deed.after, armed_ = how);
            }
            return !deed.after;
        }
        case Kind::fail_write:
            ++record.errors_left;
            disk_.fail_write_after(deed.after.value_or(0));
            break;
        case Kind::fail_sync:
            ++record.errors_left;
            disk_.fail_sync_after(deed.after.value_or(0));
            break;
        case Kind::busy:
            record.is_busy = true;
            disk_.refuse_after(deed.after.value_or(0), journal::Fault::Kind::busy);
            break;
        case Kind::ready:
            record.is_busy = false;
            disk_.stop_refusing();
            break;
        case Kind::flip:
        case Kind::bad_block:
        case Kind::lose:
            deed.topic.empty() ? harm_anywhere(deed.kind) : harm_message(deed);
            break;
        case Kind::full:
        case Kind::free:
            record.is_full = deed.kind == Kind::full;
            disk_.set_capacity(record.is_full ? disk_.used() + deed.room : UINT64_MAX);
            break;
        case Kind::backup:
            backup_ = disk_.backup();
            backup_births_ = disk_.births();
            oracle_.on_backup(node_);
            break;
        case Kind::restore:
        case Kind::restore_in_place:
        case Kind::revert:
            restore(deed.kind);
            return true;
        case Kind::chown:
            disk_.touch_all();
            break;
        case Kind::clock:
            if (const std::int64_t step_ns = std::abs((deed.clock_error - record.clock.error).ns());
                step_ns != 0 && std::cmp_less_equal(step_ns, 2 * journal::kClockToleranceNs)) {
                record.clock.had_small_step = true;
            }
            record.clock.error = deed.clock_error;
            record.clock.lowest_error = std::min(record.clock.lowest_error, deed.clock_error);
            break;
        case Kind::takes:
            times_ = deed.times;
    }
    return false;
}

void Machine::restore(DiskDeed::Kind how) {
    if (how == DiskDeed::Kind::restore) {
        disk_.restore(backup_);
    } else if (how == DiskDeed::Kind::revert) {
        disk_.restore_keeping(backup_, backup_births_);
    } else {
        SimDisk::Births unchanged = disk_.births();
        std::erase_if(unchanged, [this](const auto& file) {
            const auto saved = backup_.find(file.first);
            return saved == backup_.end() || saved->second != disk_.content(file.first);
        });
        disk_.restore_keeping(backup_, unchanged);
    }
    was_restored_ = true;
    unnoticed_restores_ += how != DiskDeed::Kind::restore ? 1 : 0;
    oracle_.on_restore(node_);
}

std::uint64_t Machine::wall_ns(Time now) {
    WallClockRecord& clock = oracle_.disk(node_).clock;
    clock.was_read_wrong = clock.was_read_wrong || clock.error != Duration();
    return time_of_day(now + clock.error);
}

void Machine::on_process_end() {
    WallClockRecord& clock = oracle_.disk(node_).clock;
    clock.misled_earlier_process = clock.was_read_wrong;
    if (!disk_.is_down()) {
        disk_.crash(SimDisk::Crash::kill);
    } else if (armed_ == SimDisk::Crash::power_cut) {
        ++oracle_.disk(node_).power_cuts;
    }
    armed_ = SimDisk::Crash::kill;
    disk_.restart();
}

void Machine::harm_anywhere(DiskDeed::Kind how) {
    if (how == DiskDeed::Kind::flip) {
        if (const std::optional<std::string> path = disk_.flip_random_bit()) {
            oracle_.disk(node_).harmed_files.insert(*path);
        }
        return;
    }
    std::vector<std::string> segments = disk_.files();
    std::erase_if(segments, [](const std::string& path) { return !path.ends_with(".seg"); });
    if (segments.empty()) {
        return;
    }
    const std::string& path = segments[random_.below(segments.size())];
    if (how == DiskDeed::Kind::lose) {
        lose(path);
    } else if (const std::size_t bytes = disk_.content(path).size(); bytes != 0) {
        oracle_.disk(node_).harmed_files.insert(path);
        disk_.break_block(path, random_.below(1 + random_.below(bytes)));  // more often in the part that is written
    }
}

/// A message is found by its bytes, so that the simulation needs to know nothing of the format.
void Machine::harm_message(const DiskDeed& deed) {
    constexpr std::size_t kUniqueBytes = 8;
    const MessageRecord* const message = oracle_.message(node_, deed.topic, deed.number);
    const std::vector<std::byte> bytes = message != nullptr ? message->content(deed.number) : std::vector<std::byte>();
    for (const std::string& path : bytes.size() >= kUniqueBytes ? disk_.files() : std::vector<std::string>()) {
        const std::vector<std::byte>& file = disk_.content(path);
        const auto found = std::search(file.begin(), file.end(), bytes.begin(), bytes.end());
        if (found == file.end()) {
            continue;
        }
        if (deed.kind == DiskDeed::Kind::lose) {
            return lose(path);
        }
        if (deed.kind == DiskDeed::Kind::bad_block) {
            oracle_.disk(node_).harmed_files.insert(path);
            return disk_.break_block(path, static_cast<std::uint64_t>(found - file.begin()));
        }
        oracle_.disk(node_).harmed_writes.insert(message->write);
        return disk_.flip_bit(path, 8 * static_cast<std::uint64_t>(found - file.begin()));
    }
    oracle_.fail(node_,
                 fmt::format("message {} of {} is in no file, or has less than 8 bytes", deed.number, deed.topic));
}

void Machine::lose(const std::string& path) {
    oracle_.disk(node_).harmed_files.insert(path);
    // A crash or an error that is armed may strike here. The file is then gone or not, and either is allowed for.
    if (disk_.remove(path)) {
        oracle_.disk(node_).removed_files.insert(path);
        static_cast<void>(disk_.sync_folder(path.substr(0, path.rfind('/'))));
    }
}

}  // namespace bowline::sim
