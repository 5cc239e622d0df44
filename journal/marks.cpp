#include "journal/marks.hpp"

#include <string>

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

bool restore_marks(Folder& folder) {
    bool has_logs = false;
    if (const auto names = folder.disk().list(folder.path())) {
        for (const std::string& name : *names) {
            if (id_in_name(name)) {
                static_cast<void>(restore_mark(folder.disk(), folder.path() + '/' + name));
                has_logs = true;
            }
        }
    }
    return has_logs;
}

}  // namespace bowline::journal
