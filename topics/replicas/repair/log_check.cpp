#include "topics/replicas/repair/log_check.hpp"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "journal/listing.hpp"
#include "journal/reader.hpp"

namespace bowline::topics::replicas {

struct LogCheck::Progress {
    /// The page cache would hide damage on the disk. Freeing it takes time too, so each call does only a few files.
    /// Returns whether all are done.
    journal::Outcome<bool> drop_caches(journal::Disk& disk, const std::string& log) {
        constexpr std::uint64_t kDroppedPerStep = std::uint64_t{4} << 20U;
        constexpr std::uint64_t kFilesPerStep = 64;
        if (!cached) {
            auto files = journal::list_log_files(disk, log);
            BOWLINE_TRY(files);
            cached = *std::move(files);
        }
        for (std::uint64_t bytes = 0; bytes < kDroppedPerStep && !cached->empty(); cached->pop_back()) {
            const auto size = journal::drop_cache_of(disk, cached->back());
            BOWLINE_TRY(size);
            bytes += std::max(*size, kDroppedPerStep / kFilesPerStep);
        }
        return cached->empty();
    }

    /// Commits wait meanwhile, so it reads little.
    journal::Outcome<bool> read(journal::Disk& disk, const std::string& log) {
        constexpr std::size_t kBytesPerStep = std::size_t{256} << 10U;
        if (reader == nullptr) {
            if (auto is_dropped = drop_caches(disk, log); !is_dropped || !*is_dropped) {
                return is_dropped;
            }
            auto opened = journal::Reader::open(disk, log);
            BOWLINE_TRY(opened);
            reader = *std::move(opened);
        }
        for (std::size_t bytes = 0; bytes < kBytesPerStep && reader->position() < end;) {
            const journal::Outcome<journal::Item> item = reader->next_growing(buffer);
            BOWLINE_TRY(item);
            if (item->kind == journal::Item::Kind::end) {
                return true;
            }
            if (item->kind == journal::Item::Kind::gap && item->cause != journal::GapCause::retired) {
                found.push_back({item->first, std::min(item->first + item->count, end), journal::is_harm(item->cause)});
            }
            bytes += item->records.size() + journal::kBatchHeaderBytes;
        }
        reader->close_file();
        return reader->position() >= end;
    }

    std::uint64_t end = 0;
    std::optional<std::vector<std::string>> cached;  ///< the files that drop_caches() has yet to do
    std::unique_ptr<journal::Reader> reader;
    std::vector<std::byte> buffer;
    std::vector<topics::Holes::Found> found;
};

void LogCheck::begin(std::uint64_t end) {
    progress_ = std::make_shared<Progress>();
    progress_->end = end;
    step_ = {};
    failure_.clear();
}

void LogCheck::serve(const ReplicaFiles& files, topics::Holes& holes) {
    if (const std::optional<journal::Outcome<bool>> is_done = step_.take()) {
        for (const topics::Holes::Found& hole : std::exchange(progress_->found, {})) {
            static_cast<void>(holes.meet(hole));
        }
        if (!*is_done || **is_done) {
            failure_ = *is_done ? "" : is_done->fault().message;
            progress_.reset();
        }
    }
    if (is_running() && !step_.is_running()) {
        step_.start(files, [progress = progress_](journal::Disk& disk, journal::Writer& writer) {
            return progress->read(disk, writer.path());
        });
    }
}

}  // namespace bowline::topics::replicas
