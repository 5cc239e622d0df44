#include "journal/patch.hpp"

#include <algorithm>
#include <span>
#include <utility>

#include "journal/paths.hpp"
#include "journal/whole_file.hpp"
#include "protocol/wire/bytes.hpp"

namespace bowline::journal {
namespace {

constexpr std::uint64_t kPatchMagic = 0x4843'5450'4A4C'5742;  // "BWLJPTCH"
constexpr std::uint64_t kPatchVersion = 1;
constexpr std::size_t kPatchCheckedFrom = 16;
constexpr std::size_t kPatchHeaderBytes = 64;

/// Nothing if the file is missing, damaged, or another log's.
Outcome<std::optional<Patch>> load_patch(Disk& disk, const std::string& log, std::uint64_t id, std::uint64_t first) {
    const auto bytes = read_whole(disk, patch_path(log, first), kPatchHeaderBytes + kBatchBytesMax);
    BOWLINE_TRY(bytes);
    const auto word = [&](std::size_t index) { return protocol::wire::load_le64(&(*bytes)[8 * index]); };
    const Bytes all = *bytes;
    if (all.size() <= kPatchHeaderBytes || word(0) != kPatchMagic ||
        word(1) != crc32c(all.subspan(kPatchCheckedFrom)) || word(2) != kPatchVersion || word(3) != id ||
        word(5) != first ||
        bytes_of_records(all.subspan(kPatchHeaderBytes), word(6)) != all.size() - kPatchHeaderBytes) {
        return std::optional<Patch>();
    }
    return std::optional(Patch{word(4), first, word(6), word(7), {all.begin() + kPatchHeaderBytes, all.end()}});
}

/// Where the epoch to which `number` belongs ends.
std::uint64_t end_of_epoch_at(const Head& head, std::uint64_t number) {
    std::uint64_t end = UINT64_MAX;
    for (auto epoch = head.epochs.rbegin(); epoch != head.epochs.rend() && epoch->first > number; ++epoch) {
        end = std::min(end, epoch->first);
    }
    return end;
}

}  // namespace

Outcome<void> store_patch(Disk& disk, const std::string& log, std::uint64_t id, const Patch& patch) {
    std::vector<std::byte> bytes(kPatchHeaderBytes);
    std::size_t at = 0;
    for (const std::uint64_t word :
         {kPatchMagic, std::uint64_t{0}, kPatchVersion, id, patch.epoch, patch.first, patch.count, patch.time_ns}) {
        protocol::wire::store_le64(&bytes[std::exchange(at, at + 8)], word);
    }
    bytes.insert(bytes.end(), patch.records.begin(), patch.records.end());
    protocol::wire::store_le64(&bytes[8], crc32c(std::span(bytes).subspan(kPatchCheckedFrom)));
    return replace_file(disk, patch_path(log, patch.first), bytes);
}

Outcome<Patched> find_patch(Disk& disk, const std::string& log, const Head& head, std::uint64_t first,
                            std::uint64_t end) {
    const auto names = disk.list(log);
    BOWLINE_TRY(names);
    std::optional<std::uint64_t> last_before;
    Patched found{.patch = std::nullopt, .gap_end = end};
    for (const std::string& name : *names) {
        if (const std::optional<std::uint64_t> begins = patch_in_name(name); begins && *begins <= first) {
            last_before = begins;
        } else if (begins) {
            found.gap_end = std::min(found.gap_end, *begins);
        }
    }
    auto loaded = last_before ? load_patch(disk, log, head.id, *last_before) : std::optional<Patch>();
    BOWLINE_TRY(loaded);
    // A forced leader may have given its numbers to other messages since.
    if (std::optional<Patch>& patch = *loaded;
        patch && patch->first + patch->count > first && patch->epoch == epoch_of(head.epochs, first).id) {
        const std::uint64_t count = std::min({patch->first + patch->count, end, end_of_epoch_at(head, first)}) - first;
        const Bytes rest = Bytes(patch->records).subspan(*bytes_of_records(patch->records, first - patch->first));
        const Bytes wanted = rest.first(*bytes_of_records(rest, count));
        found.patch = Patch{patch->epoch, first, count, patch->time_ns, {wanted.begin(), wanted.end()}};
    }
    return found;
}

Outcome<void> remove_patch_if_retired(Disk& disk, const std::string& log, const Head& head, std::uint64_t first) {
    if (first >= head.first) {
        return {};
    }
    const auto patch = load_patch(disk, log, head.id, first);
    BOWLINE_TRY(patch);
    return *patch && first + (*patch)->count > head.first ? Outcome<void>() : disk.remove(patch_path(log, first));
}

}  // namespace bowline::journal
