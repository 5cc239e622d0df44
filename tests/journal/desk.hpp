#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <stdexcept>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "journal/disk.hpp"
#include "journal/fault.hpp"
#include "journal/folder.hpp"
#include "journal/log.hpp"
#include "journal/paths.hpp"
#include "journal/reader.hpp"
#include "journal/writer.hpp"
#include "records.hpp"

namespace bowline::journal::test {

/// The value; a fault fails the test.
template <typename T>
T sure(Outcome<T> outcome) {
    if (!outcome) {
        throw std::runtime_error(outcome.fault().message);
    }
    if constexpr (!std::is_void_v<T>) {
        return std::move(*outcome);
    }
}

/// What a reader finds up to the end, as "1-4 damaged:5-6 7-9". Each batch is compared with records_of().
inline std::string story_of(Reader& reader) {
    std::string story;
    std::string label;
    std::uint64_t from = reader.position();
    std::vector<std::byte> buffer;
    for (;;) {
        const Item item = sure(reader.next_growing(buffer));
        const bool is_batch = item.kind == Item::Kind::batch;
        const bool is_gap = item.kind == Item::Kind::gap;
        const std::string kind = is_batch ? "" : is_gap ? std::string(name_of(item.cause)) + ':' : "end";
        if (kind != label && item.first > from) {
            story += (story.empty() ? "" : " ") + label + std::to_string(from) + '-' + std::to_string(item.first - 1);
            from = item.first;
        }
        label = kind;
        if (is_batch && !are_equal(item.records, records_of(item.epoch, item.first, item.count))) {
            return story + " wrong bytes at " + std::to_string(item.first);
        }
        if (!is_batch && !is_gap) {
            return item.kind == Item::Kind::end ? story : story + " rewound to " + std::to_string(item.first);
        }
    }
}

/// A node with one log.
struct Desk {
    Desk(Disk& its_disk, std::string its_folder) : disk(its_disk), folder_path(std::move(its_folder)) {
        options.name = {"orders", "gateway"};
    }

    Outcome<void> try_start() {
        abandon();
        ++options.epoch;
        ++options.seed;
        auto locked = Folder::open(disk, folder_path);
        BOWLINE_TRY(locked);
        folder = std::move(*locked);
        auto opened = Writer::open(*folder, options);
        BOWLINE_TRY(opened);
        writer = std::move(*opened);
        path = writer->path();
        return {};
    }
    void start() { sure(try_start()); }
    void abandon() {
        writer.reset();
        folder.reset();
    }
    void close() {
        sure(writer->close());
        abandon();
    }

    /// One batch, whose time is ten times its first number.
    [[nodiscard]] Outcome<void> try_write(std::uint64_t count) const {
        const std::vector<std::byte> records = records_of(writer->epoch(), writer->end(), count);
        writer->append(writer->end(), count, records, writer->end() * 10);
        return writer->write();
    }
    /// And syncs them.
    void put(std::uint64_t batches, std::uint64_t count) const {
        for (; batches > 0; --batches) {
            sure(try_write(count));
        }
        sure(writer->sync());
    }

    [[nodiscard]] std::unique_ptr<Reader> reader() const { return sure(Reader::open(disk, path)); }
    [[nodiscard]] std::string story(std::uint64_t from = 1) const {
        const auto opened = reader();
        opened->seek(from);
        return story_of(*opened);
    }
    [[nodiscard]] std::string segment(std::uint64_t number) const { return segment_path(path, number); }

    Disk& disk;
    std::string folder_path;
    WriterOptions options;
    std::unique_ptr<Folder> folder;
    std::unique_ptr<Writer> writer;
    std::string path;
};

}  // namespace bowline::journal::test
