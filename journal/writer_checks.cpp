// How a Writer notices that another program has changed its files. Linux itself reports no error for a write to a file
// that was removed, replaced or truncated.
#include <array>
#include <cstddef>
#include <cstdint>
#include <string>

#include "journal/disk.hpp"
#include "journal/fault.hpp"
#include "journal/format.hpp"
#include "journal/head_file.hpp"
#include "journal/paths.hpp"
#include "journal/writer.hpp"
#include "protocol/mutant.hpp"

namespace bowline::journal {
namespace {

/// So many wrong bytes in a batch header are damage, which costs only that batch. More mean that it was overwritten.
constexpr std::size_t kDamagedBytesMax = 8;

Fault changed_under_writer(const std::string& path, const char* how) {
    return fault_at(Fault::Kind::foreign, path,
                    std::string("was ") + how +
                        " while the journal was being written: stop the node, run `bowline journal verify`, and start "
                        "the node again");
}

Outcome<FileStatus> examine_own_file(Disk& disk, const std::string& path, std::uint64_t least_bytes = 0) {
    auto status = disk.examine(path);
    if (status.is(Fault::Kind::absent)) {
        return changed_under_writer(path, "removed or renamed");
    }
    if (status && status->bytes < least_bytes) {
        return changed_under_writer(path, "truncated");
    }
    return status;
}

Outcome<void> check_same_file(const std::string& path, const Outcome<FileStatus>& named,
                              const Outcome<FileStatus>& open) {
    BOWLINE_TRY(named);
    BOWLINE_TRY(open);
    return named->is_same_file(*open) ? Outcome<void>() : changed_under_writer(path, "replaced");
}

}  // namespace

Outcome<void> Writer::check_newest() {
    if (head_.is_sealed || protocol::mutated("r20_removed_file_synced")) {
        return {};
    }
    const std::string name = segment_path(path(), head_.newest);
    const auto named = examine_own_file(folder_.disk(), name, head_.newest_bytes);
    BOWLINE_TRY(named);
    BOWLINE_TRY(open_files());
    BOWLINE_TRY(check_same_file(name, named, segment_->examine()));
    if (!last_header_) {
        return check_ownership();
    }
    // A backup that is copied over the file leaves its inode and its size as they were.
    std::array<std::byte, kBatchHeaderBytes> found = {};
    const auto got = segment_->read(last_header_->offset, found, {});
    if (got.is(Fault::Kind::unreadable)) {
        unfinished_.seal = true;  // the next batch could fall into the same block
        return {};
    }
    BOWLINE_TRY(got);
    std::size_t wrong = 0;
    for (std::size_t i = 0; i < found.size(); ++i) {
        wrong += found[i] != last_header_->bytes[i] ? 1U : 0U;
    }
    return wrong <= kDamagedBytesMax ? Outcome<void>() : changed_under_writer(name, "overwritten");
}

Outcome<void> Writer::check_ownership() {
    Disk& disk = folder_.disk();
    const std::string lock = lock_path(folder_.path());
    BOWLINE_TRY(check_same_file(lock, examine_own_file(disk, lock), folder_.lock().examine()));
    const auto mark = examine_own_file(disk, mark_path(path()));
    BOWLINE_TRY(check_same_file(mark_path(path()), mark, mark_ ? mark_->examine() : mark));
    for (const unsigned copy : {0U, 1U}) {
        BOWLINE_TRY(examine_own_file(disk, head_path(path(), copy)));
    }
    const auto stored = HeadFile(disk, path()).load();
    BOWLINE_TRY(stored);
    const bool is_ours = stored->id == head_.id && stored->serial >= stored_serial_ && stored->serial <= head_.serial;
    return is_ours ? Outcome<void>() : changed_under_writer(path(), "overwritten");
}

Outcome<void> Writer::check_written_segments() {
    for (auto segment = written_bytes_.lower_bound(head_.oldest); segment != written_bytes_.end(); ++segment) {
        BOWLINE_TRY(examine_own_file(folder_.disk(), segment_path(path(), segment->first), segment->second));
    }
    return {};
}

}  // namespace bowline::journal
