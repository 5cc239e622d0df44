#include "dataplane/capture/merged_source.hpp"

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "dataplane/capture/interleaved_source.hpp"
#include "protocol/check.hpp"

namespace bowline::dataplane {

namespace {

Result<std::unique_ptr<PacketSource>> open_by_time(std::unique_ptr<CaptureInput> input, const CaptureFile& file,
                                                   bool may_be_empty = false) {
    Result<std::unique_ptr<PacketSource>> source = open_packets(std::move(input), may_be_empty);
    if (!source || *source == nullptr) {
        return source;
    }
    return interleave(*std::move(source), file.is_pipe);
}

class MergedSource final : public PacketSource {
public:
    MergedSource(const PipeWait& wait, bool has_several) : wait_(wait), has_several_(has_several) {}

    Result<void> add(const CaptureFile& file) {
        Result<std::unique_ptr<CaptureInput>> input = open_capture_file(file, wait_);
        BOWLINE_TRY(input);
        if (file.is_pipe) {
            waiting_.emplace(kAtOnce, Waiting{file, *std::move(input)});
            return {};
        }
        const Result<std::unique_ptr<PacketSource>> source = open_by_time(*std::move(input), file, has_several_);
        BOWLINE_TRY(source);
        if (*source == nullptr) {
            return {};
        }
        if (const Result<std::optional<CapturedPacket>> first = (*source)->next(); !first) {
            last_error_ = first.error();
        } else if (first->has_value()) {
            waiting_.emplace((*first)->time_ns, Waiting{file, nullptr});
        }
        return {};
    }

    Result<std::optional<CapturedPacket>> next() override {
        if (!playing_.empty()) {
            std::pop_heap(playing_.begin(), playing_.end(), is_later);
            BOWLINE_TRY(advance_last());
        }
        while (!waiting_.empty() && (playing_.empty() || waiting_.begin()->first < playing_.front().packet.time_ns)) {
            const auto first = waiting_.extract(waiting_.begin());
            BOWLINE_TRY(begin(first.key(), std::move(first.mapped())));
        }
        if (playing_.empty() && last_error_) {
            return *last_error_;
        }
        return playing_.empty() ? std::nullopt : std::optional(playing_.front().packet);
    }

private:
    static constexpr std::int64_t kAtOnce = -1;

    struct Waiting {
        CaptureFile file;
        std::unique_ptr<CaptureInput> pipe;
    };
    struct Playing {
        std::unique_ptr<PacketSource> source;
        std::size_t rank = 0;
        CapturedPacket packet = {};
    };

    static bool is_later(const Playing& a, const Playing& b) {
        return std::pair(a.packet.time_ns, a.rank) > std::pair(b.packet.time_ns, b.rank);
    }

    /// Moves the last of `playing_` on to its next packet and into the heap, or closes it. Returns that packet's time.
    Result<std::optional<std::int64_t>> advance_last() {
        const Result<std::optional<CapturedPacket>> read = playing_.back().source->next();
        BOWLINE_TRY(read);
        if (!read->has_value()) {
            playing_.pop_back();
            return std::optional<std::int64_t>();
        }
        playing_.back().packet = **read;
        std::push_heap(playing_.begin(), playing_.end(), is_later);
        return std::optional((*read)->time_ns);
    }

    Result<void> begin(std::int64_t first_ns, Waiting waiting) {
        using Opened = Result<std::unique_ptr<CaptureInput>>;
        const CaptureFile& file = waiting.file;
        Opened input = file.is_pipe ? Opened(std::move(waiting.pipe)) : open_capture_file(file, wait_);
        BOWLINE_TRY(input);
        Result<std::unique_ptr<PacketSource>> source = open_by_time(*std::move(input), file);
        BOWLINE_TRY(source);
        playing_.push_back({*std::move(source), begun_++});
        const Result<std::optional<std::int64_t>> time_ns = advance_last();
        BOWLINE_TRY(time_ns);
        if (!file.is_pipe && *time_ns != first_ns) {
            return capture_error(file.name, "the file has been overwritten since the start: play a copy of the files");
        }
        return {};
    }

    const PipeWait& wait_;
    const bool has_several_;
    std::multimap<std::int64_t, Waiting> waiting_;  ///< by the time of their first packet
    std::vector<Playing> playing_;                  ///< a heap, whose front has the packet that next() has returned
    std::size_t begun_ = 0;
    std::optional<Error> last_error_;  ///< of a file that is cut off in its first packet, and so has no time
};

}  // namespace

Result<std::unique_ptr<PacketSource>> open_merged(std::span<const CaptureFile> files, const PipeWait& wait) {
    if (files.size() == 1 && !files.front().is_pipe) {  // it stays open, so a program may delete it after the start
        Result<std::unique_ptr<CaptureInput>> input = open_capture_file(files.front(), wait);
        BOWLINE_TRY(input);
        return open_by_time(*std::move(input), files.front());
    }
    auto source = std::make_unique<MergedSource>(wait, files.size() > 1);
    for (const CaptureFile& file : files) {
        BOWLINE_TRY(source->add(file));
    }
    return std::unique_ptr<PacketSource>(std::move(source));
}

Result<void> check_capture_files(std::span<const CaptureFile> files) {
    const PipeWait wait;
    MergedSource source(wait, files.size() > 1);
    for (const CaptureFile& file : files) {
        BOWLINE_TRY(file.is_pipe ? Result<void>() : source.add(file));
    }
    return {};
}

}  // namespace bowline::dataplane
