#include "journal/log_remover.hpp"

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

#include "journal/paths.hpp"

namespace bowline::journal {
namespace {

/// Every release ignores a name that ends in ".new".
constexpr std::string_view kHiddenSuffix = "~removed.new";

std::array<std::string, 4> files_of_bare_log(const std::string& log) {
    return {head_path(log, 0), head_path(log, 1), mark_path(log), draft_path(log)};
}

}  // namespace

Outcome<bool> LogRemover::is_bare(const std::string& path) const {
    const auto names = folder_.disk().list(path);
    BOWLINE_TRY(names);
    const auto own = files_of_bare_log("");
    return std::ranges::all_of(*names, [&](const std::string& it) { return std::ranges::count(own, '/' + it) != 0; });
}

void LogRemover::adopt(const std::string& name) {
    if (name.ends_with(kHiddenSuffix)) {
        hidden_.push_back(folder_.path() + '/' + name);
    }
}

Outcome<void> LogRemover::begin(std::set<std::string> paths) {
    BOWLINE_TRY(folder_.note_removal(paths));
    chosen_ = std::move(paths);
    return {};
}

Outcome<bool> LogRemover::hide(const std::string& path) {
    const std::string hidden = path + std::string(kHiddenSuffix);
    Outcome<bool> is_hidden = false;
    folder_.run_if_unclaimed(path, [&] {
        if (is_hidden = is_bare(path); is_hidden && *is_hidden) {
            const Outcome<void> renamed = folder_.disk().rename(path, hidden);
            is_hidden = renamed ? Outcome<bool>(true) : renamed.fault();
        }
    });
    if (is_hidden.is(Fault::Kind::absent)) {
        return true;  // an operator has removed it
    }
    if (is_hidden && *is_hidden) {
        hidden_.push_back(hidden);
        are_names_durable_ = false;
    } else {
        folder_.note_created(path);
    }
    return is_hidden;
}

Outcome<void> LogRemover::delete_one() {
    Disk& disk = folder_.disk();
    const std::string path = std::move(hidden_.back());
    hidden_.pop_back();
    if (!are_names_durable_) {  // or a power cut could leave a log without a head
        BOWLINE_TRY(disk.sync_folder(folder_.path()));
        are_names_durable_ = true;
    }
    for (const std::string& file : files_of_bare_log(path)) {
        if (const Outcome<void> removed = disk.remove(file); !removed.is(Fault::Kind::absent)) {
            BOWLINE_TRY(removed);
        }
    }
    return disk.remove(path);
}

Outcome<void> LogRemover::serve(const TimeSlice& slice, const std::function<void(const std::string&)>& on_gone) {
    for (bool has_time = true; has_time && !is_idle(); has_time = !slice.is_over()) {
        if (chosen_.empty()) {
            BOWLINE_TRY(delete_one());
            continue;
        }
        const std::string path = std::move(chosen_.extract(chosen_.begin()).value());
        const Outcome<bool> is_gone = hide(path);
        BOWLINE_TRY(is_gone);
        if (*is_gone) {
            on_gone(path);
        }
    }
    return {};
}

}  // namespace bowline::journal
