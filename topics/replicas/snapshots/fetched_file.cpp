#include "topics/replicas/snapshots/fetched_file.hpp"

#include <string>
#include <utility>

namespace bowline::topics::replicas {

void FetchedFile::add(std::vector<std::byte> buffer, std::size_t offset, std::size_t length) {
    waiting_.push_back({std::move(buffer), offset, length});
    size_ += length;
    serve();
}

void FetchedFile::serve() {
    if (std::optional<journal::Outcome<SnapshotCheck>> written = job_.take(); written && *written) {
        check_ = *std::move(*written);
    } else if (written) {
        fault_ = written->fault();
    }
    if (fault_ || job_.is_running() || waiting_.empty()) {
        return;
    }
    auto write = [pieces = std::exchange(waiting_, {}), before = check_](
                     journal::Disk& disk, const std::string& log) -> journal::Outcome<SnapshotCheck> {
        SnapshotCheck check = before;
        std::vector<journal::Bytes> bytes;
        for (const Piece& piece : pieces) {
            check.add(bytes.emplace_back(journal::Bytes(piece.buffer).subspan(piece.offset, piece.length)));
        }
        const auto file = disk.open(fetched_snapshot_path(log),
                                    before.size() == 0 ? journal::Disk::Mode::create : journal::Disk::Mode::write);
        BOWLINE_TRY(file);
        BOWLINE_TRY((*file)->write(before.size(), bytes));
        BOWLINE_TRY((*file)->sync());
        return check;
    };
    job_.start_bulk(files_, std::move(write));
    taken_ = size_;
}

/// Bulk jobs keep their order, so this follows the last write, and precedes the first one of the next fetch.
void FetchedFile::remove() {
    if (taken_ != 0) {
        FileJob<void>().start_bulk(files_, [](journal::Disk& disk, const std::string& log) {
            return disk.remove(fetched_snapshot_path(log));
        });
    }
}

}  // namespace bowline::topics::replicas
