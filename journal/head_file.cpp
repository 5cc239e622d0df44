#include "journal/head_file.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <memory>
#include <vector>

#include "journal/log.hpp"
#include "journal/paths.hpp"
#include "protocol/mutant.hpp"

namespace bowline::journal {
namespace {

constexpr std::size_t kHeadBlockBytes = 4096;
/// Beyond so many, an epoch is forgotten once no number of the log depends on it.
constexpr std::size_t kEpochsKept = 1024;
/// A reader may find each copy in the midst of being overwritten.
constexpr int kHeadLoadsMax = 4;

std::uint64_t room_for_head(std::size_t bytes) {
    return (bytes + kHeadBlockBytes * 3 / 2 - 1) / kHeadBlockBytes * kHeadBlockBytes;
}

bool forget_an_epoch(Head& head) {
    std::vector<Epoch>& epochs = head.epochs;
    for (std::size_t i = 0; i + 1 < epochs.size(); ++i) {
        const Epoch& next = epochs[i + 1];
        const bool is_retired = i == 0 && next.segment <= head.oldest && next.first <= head.first;
        const bool is_empty = next.segment == epochs[i].segment && next.first == epochs[i].first;
        if (is_retired || is_empty) {
            epochs.erase(epochs.begin() + static_cast<std::ptrdiff_t>(i));
            return true;
        }
    }
    return false;
}

Outcome<void> make_file(Disk& disk, const std::string& path, Bytes content, std::uint64_t room,
                        Syncing syncing = Syncing::alone) {
    const auto file = disk.open(path, Disk::Mode::create);
    BOWLINE_TRY(file);
    BOWLINE_TRY((*file)->allocate(room));
    BOWLINE_TRY((*file)->write(0, {&content, 1}));
    return syncing == Syncing::alone ? (*file)->sync() : Outcome<void>();
}

std::string draft_log_path(const std::string& folder, const Head& head) {
    return folder + '/' + log_stem(head.name) + "new";
}

/// Overwriting cannot repair such a file, because the kernel reads a block before it changes a part of it.
Outcome<bool> has_unreadable_block(File& file) {
    std::array<std::byte, kBlockBytes> block;
    for (std::uint64_t offset = 0; offset < kHeadBytesMax; offset += block.size()) {
        const auto got = file.read(offset, block, {});
        if (got.is(Fault::Kind::unreadable)) {
            return true;
        }
        BOWLINE_TRY(got);
        if (*got < block.size()) {
            break;
        }
    }
    return false;
}

}  // namespace

Outcome<Head> HeadFile::load_copy(unsigned copy) const {
    const std::string path = head_path(path_, copy);
    const auto file = disk_->open(path, Disk::Mode::read);
    BOWLINE_TRY(file);
    const auto size = (*file)->size();
    BOWLINE_TRY(size);
    std::vector<std::byte> bytes(std::min<std::uint64_t>(*size, kHeadBytesMax));
    const auto got = (*file)->read(0, bytes, {});
    BOWLINE_TRY(got);
    auto head = decode_head(Bytes(bytes).first(*got));
    if (!head) {
        return fault_at(head.fault().kind, path, head.fault().message);
    }
    return head;
}

Outcome<Head> HeadFile::load() {
    for (int loads = 1;; ++loads) {
        std::array copies = {load_copy(0), load_copy(1)};
        for (const auto& copy : copies) {
            if (copy.is(Fault::Kind::later_version) || copy.may_pass()) {
                return copy.fault();
            }
        }
        if (copies[0] && copies[1] && copies[0]->id != copies[1]->id) {
            return fault_at(Fault::Kind::foreign, path_,
                            "has head.0 and head.1 of different logs: move the one away that does not belong");
        }
        if (copies[0] || copies[1]) {
            worse_ = !copies[1] || (copies[0] && copies[0]->serial > copies[1]->serial) ? 1 : 0;
            return std::move(copies[1 - worse_]);
        }
        for (const auto& copy : copies) {
            if (copy.is(Fault::Kind::io) || copy.is(Fault::Kind::refused)) {
                return copy.fault();
            }
        }
        if (loads == kHeadLoadsMax) {
            BOWLINE_TRY(disk_->list(path_));
            return fault_at(Fault::Kind::damaged, path_,
                            "has no whole head.0 or head.1: restore one, or move that folder away to begin a new log");
        }
    }
}

bool HeadFile::is_still(std::uint64_t serial) const {
    const auto file = disk_->open(head_path(path_, 0), Disk::Mode::read);
    std::array<std::byte, kHeadSerialEnd> bytes = {};
    return file && (*file)->read(0, bytes, {}) && peek_head_serial(bytes) == serial;
}

Outcome<void> HeadFile::prepare() const {
    for (const std::string& path : {head_path(path_, 0), head_path(path_, 1), mark_path(path_)}) {
        const auto file = disk_->open(path, Disk::Mode::write);
        if (file.is(Fault::Kind::absent)) {
            BOWLINE_TRY(make_file(*disk_, path, {}, kMarkBytes));
            BOWLINE_TRY(disk_->sync_folder(path_));
            continue;
        }
        BOWLINE_TRY(file);
        if (path != mark_path(path_)) {
            BOWLINE_TRY((*file)->sync());
            (*file)->drop_cache();
        }
        const auto is_unreadable = has_unreadable_block(**file);
        BOWLINE_TRY(is_unreadable);
        if (*is_unreadable) {
            // A read error may end, so the last copy of the head is never given up.
            if (path != mark_path(path_)) {
                BOWLINE_TRY(load_copy(path == head_path(path_, 0) ? 1 : 0));
            }
            BOWLINE_TRY(make_file(*disk_, path, {}, kMarkBytes));
        }
    }
    return {};
}

Outcome<void> HeadFile::store(Head& head, Syncing syncing) {
    ++head.serial;
    while (head.epochs.size() > kEpochsKept && forget_an_epoch(head)) {
    }
    std::vector<std::byte> bytes = encode(head);
    std::array<std::unique_ptr<File>, 2> files;
    for (const unsigned copy : {0U, 1U}) {
        auto file = disk_->open(head_path(path_, copy), Disk::Mode::write);
        BOWLINE_TRY(file);
        files[copy] = std::move(*file);
        const auto size = files[copy]->size();
        BOWLINE_TRY(size);
        while (bytes.size() > *size) {
            const auto grown = files[copy]->allocate(room_for_head(bytes.size()));
            if (grown) {
                break;
            }
            if (!grown.is(Fault::Kind::full) || !forget_an_epoch(head)) {
                return grown.fault();
            }
            bytes = encode(head);
        }
    }
    if (bytes.size() > kHeadBytesMax) {
        return fault_at(Fault::Kind::io, path_, "has too many epochs: set a retention, or move that folder away");
    }
    const Bytes content = bytes;
    if (syncing == Syncing::in_group) {
        return files[worse_]->write(0, {&content, 1});
    }
    for (const unsigned copy : {worse_, 1 - worse_}) {
        const unsigned first = std::exchange(worse_, copy);  // after a fault, this copy may be torn
        BOWLINE_TRY(files[copy]->write(0, {&content, 1}));
        BOWLINE_TRY(files[copy]->sync());
        worse_ = first;
        if (protocol::mutated("store_one_head")) {
            break;
        }
    }
    return {};
}

Outcome<void> HeadFile::store_second(const Head& head) {
    worse_ = 1 - worse_;
    const auto file = disk_->open(head_path(path_, worse_), Disk::Mode::write);
    BOWLINE_TRY(file);
    const std::vector<std::byte> bytes = encode(head);
    const Bytes content = bytes;
    return (*file)->write(0, {&content, 1});
}

Outcome<void> HeadFile::reserve(const Head& head) const {
    const std::uint64_t room = room_for_head(encode(head).size());
    for (const unsigned copy : {0U, 1U}) {
        const auto file = disk_->open(head_path(path_, copy), Disk::Mode::write);
        BOWLINE_TRY(file);
        const auto size = (*file)->size();
        BOWLINE_TRY(size);
        if (*size < room) {
            if (const auto grown = (*file)->allocate(room); !grown.is(Fault::Kind::full)) {
                BOWLINE_TRY(grown);
            }
        }
    }
    return {};
}

Outcome<void> HeadFile::draft_log(Disk& disk, const std::string& folder, const Head& head, Syncing syncing) {
    const std::string draft = draft_log_path(folder, head);
    const std::vector<std::byte> bytes = encode(head);
    BOWLINE_TRY(disk.make_folder(draft));
    for (const unsigned copy : {0U, 1U}) {
        BOWLINE_TRY(make_file(disk, head_path(draft, copy), bytes, room_for_head(bytes.size()), syncing));
    }
    const auto mark = encode(Mark{.id = head.id, .segment = 0, .synced = {}});
    BOWLINE_TRY(make_file(disk, mark_path(draft), mark, kMarkBytes, syncing));
    return syncing == Syncing::alone ? disk.sync_folder(draft) : Outcome<void>();
}

Outcome<void> HeadFile::name_log(Disk& disk, const std::string& folder, const Head& head) {
    return disk.rename(draft_log_path(folder, head), log_path(folder, head.name, head.id));
}

Outcome<HeadFile> HeadFile::create(Disk& disk, const std::string& folder, const Head& head) {
    BOWLINE_TRY(draft_log(disk, folder, head, Syncing::alone));
    BOWLINE_TRY(name_log(disk, folder, head));
    BOWLINE_TRY(disk.sync_folder(folder));
    return HeadFile(disk, log_path(folder, head.name, head.id));
}

Outcome<Point> read_synced_point(Disk& disk, const std::string& log, const Head& head) {
    if (!head.is_growing() || protocol::mutated("store_marks_ignored")) {
        return head.end;
    }
    // The mark only adds to what is known, so a lost one is no fault.
    const auto file = disk.open(mark_path(log), Disk::Mode::read);
    std::array<std::byte, kMarkBytes> bytes = {};
    if (const auto got = file ? (*file)->read(0, bytes, {}) : file.fault(); !got) {
        return got.may_pass() ? Outcome<Point>(got.fault()) : head.end;
    }
    const auto mark = decode_mark(bytes);
    const bool is_further = mark && mark->id == head.id && mark->segment == head.newest &&
                            mark->synced.offset > head.end.offset && mark->synced.number > head.end.number;
    return is_further ? mark->synced : head.end;
}

}  // namespace bowline::journal
