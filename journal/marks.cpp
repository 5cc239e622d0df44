#include "journal/marks.hpp"

#include <string>
#include <utility>

#include "journal/disk.hpp"
#include "journal/fault.hpp"
#include "journal/format.hpp"
#include "journal/head_file.hpp"
#include "journal/paths.hpp"
#include "journal/tail.hpp"
#include "journal/writer.hpp"

namespace bowline::journal {
namespace {

Outcome<void> restore_mark(Disk& disk, const std::string& log) {
    const auto head = HeadFile(disk, log).load();
    BOWLINE_TRY(head);
    if (!head->publishing.delivers_synced || !head->is_growing()) {
        return {};
    }
    BOWLINE_TRY(make_durable(disk, log, head->newest));
    const auto tail = find_tail(disk, log, *head);
    BOWLINE_TRY(tail);
    if (tail->gap) {
        return {};  // recovery has to find and report it
    }
    const auto file = disk.open(mark_path(log), Disk::Mode::write);
    BOWLINE_TRY(file);
    const auto mark = encode(Mark{head->id, head->newest, tail->end});
    const Bytes piece = mark;
    return (*file)->write(0, {&piece, 1});
}

}  // namespace

MarkRestorer::MarkRestorer(Folder& folder) : folder_(folder) {
    if (auto names = folder.disk().list(folder.path())) {
        names_ = *std::move(names);
        std::erase_if(names_, [](const std::string& name) { return !id_in_name(name); });
    }
}

void MarkRestorer::restore(std::size_t count) {
    for (; count != 0 && !names_.empty(); --count, names_.pop_back()) {
        const std::string log = folder_.path() + '/' + names_.back();
        folder_.run_if_unclaimed(log, [&] { static_cast<void>(restore_mark(folder_.disk(), log)); });
    }
}

}  // namespace bowline::journal
