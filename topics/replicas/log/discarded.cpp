#include "topics/replicas/log/discarded.hpp"

#include <algorithm>
#include <vector>

#include <fmt/format.h>

#include "journal/folder.hpp"
#include "journal/paths.hpp"
#include "journal/reader.hpp"

namespace bowline::topics::replicas {

std::string discarded_journal(const std::string& log, std::uint64_t history) {
    return fmt::format("{}/{:016x}", journal::discarded_path(journal::parent_of(log)), history);
}

journal::Outcome<void> keep_discarded(journal::Disk& disk, const journal::Writer& log, std::uint64_t first,
                                      std::uint64_t history) {
    if (first >= log.end()) {
        return {};
    }
    const auto reader = journal::Reader::open(disk, log.path());
    BOWLINE_TRY(reader);
    const auto folder = journal::Folder::open(disk, discarded_journal(log.path(), history));
    BOWLINE_TRY(folder);
    const auto copy = journal::Writer::open(**folder, {.name = {(*reader)->name().topic, "discarded"},
                                                       .id = log.id(),
                                                       .first = first,
                                                       .is_recorder = true,
                                                       .seed = log.id() ^ history,
                                                       .now_ns = log.figures().last_time_ns});
    BOWLINE_TRY(copy);
    std::vector<std::byte> buffer;
    for ((*reader)->seek(std::max(first, (*copy)->end())); (*reader)->position() < log.end();) {
        const journal::Outcome<journal::Item> item = (*reader)->next_growing(buffer);
        BOWLINE_TRY(item);
        if (item->kind == journal::Item::Kind::end) {
            break;
        }
        if (item->kind == journal::Item::Kind::batch) {
            (*copy)->append(item->first, item->count, item->records, item->time_ns);
            BOWLINE_TRY((*copy)->write());
        }
    }
    return (*copy)->close();
}

}  // namespace bowline::topics::replicas
