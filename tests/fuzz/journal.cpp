// The journal's reader and its recovery, on files that a script writes and then alters. The script damages the files,
// or forges them with correct checksums.
//
// Reading terminates, and yields each sequence number once, as a whole record or in a gap. Unless the files were
// forged, every message is the one that was written, and recovery removes no segment. Error messages are printable.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "../journal/desk.hpp"
#include "../journal/records.hpp"
#include "input.hpp"
#include "journal/format.hpp"
#include "journal/head_file.hpp"
#include "journal/listing.hpp"
#include "journal/paths.hpp"
#include "journal/reader.hpp"
#include "protocol/check.hpp"
#include "protocol/printable.hpp"
#include "protocol/wire/bytes.hpp"
#include "sim/journal/sim_disk.hpp"
#include "target.hpp"

namespace bowline::fuzz {
namespace {

using journal::Item;
using journal::test::sure;
using protocol::wire::load_le32;
using protocol::wire::store_le32;

enum class Deed : std::uint8_t { stop, put, write, skip, rewind, restart, close, retain, count };
/// The last two make the checksum right again, which random bytes never would.
enum class Edit : std::uint8_t { flip, overwrite, zero, truncate, remove, copy, forge_sheet, forge_batch, count };

void live(journal::test::Desk& desk, Input& input) {
    for (int deeds = 0; deeds < 24; ++deeds) {
        const auto deed = input.choice<Deed>();
        const std::uint64_t amount = input.u8();
        const std::uint64_t end = desk.writer->end();
        if (deed == Deed::stop) {
            break;
        }
        if (deed == Deed::put) {
            desk.put(1 + amount % 4, 1 + amount / 32);
        } else if (deed == Deed::write) {
            sure(desk.try_write(1 + amount % 8));
        } else if (deed == Deed::skip) {
            desk.writer->skip_to(end + amount);
            sure(desk.writer->write());
        } else if (deed == Deed::rewind) {
            sure(desk.writer->begin_epoch(++desk.options.epoch, end - std::min(end - 1, amount)));
        } else if (deed == Deed::retain) {
            sure(desk.writer->retain(amount * 20));
        } else {
            deed == Deed::close ? desk.close() : desk.abandon();
            desk.start();
        }
    }
    input.u8() % 2 == 0 ? desk.close() : desk.abandon();
}

void overwrite(std::span<std::byte> to, std::size_t at, ByteView with) {
    if (at < to.size()) {
        std::copy_n(with.begin(), std::min(with.size(), to.size() - at), to.subspan(at).begin());
    }
}

void forge_sheet(Bytes& bytes, std::size_t at, ByteView with) {
    if (bytes.size() >= journal::kMarkBytes) {
        const std::size_t length = std::clamp<std::size_t>(load_le32(&bytes[12]), 16, bytes.size());
        overwrite(bytes, at % length, with);
        store_le32(&bytes[8], journal::crc32c(ByteView(bytes).subspan(12, length - 12)));
    }
}

void forge_batch(Bytes& bytes, journal::Place place, std::size_t from, Input& input) {
    for (place.offset = from - from % 4; place.offset + journal::kBatchHeaderBytes <= bytes.size(); place.offset += 4) {
        const auto rest = std::span(bytes).subspan(place.offset);
        if (auto header = journal::decode_batch_header(rest.first<journal::kBatchHeaderBytes>(), place)) {
            const std::size_t at = input.u8();
            const ByteView with = input.bytes(1 + input.u8() % 8U);
            overwrite(std::as_writable_bytes(std::span(&*header, 1)), at, with);
            overwrite(rest, std::max(at, journal::kBatchHeaderBytes),
                      at < journal::kBatchHeaderBytes ? ByteView() : with);
            const ByteView records = rest.subspan(journal::kBatchHeaderBytes);
            header->records_crc = journal::crc32c(records.first(std::min<std::size_t>(header->length, records.size())));
            overwrite(rest, 0, journal::encode(*header, place));
            return;
        }
    }
}

/// Returns whether it has forged anything.
bool alter(sim::SimDisk& disk, const journal::Head& head, Input& input) {
    bool is_forged = false;
    for (int edits = 0; edits < 16 && !input.done(); ++edits) {
        const std::vector<std::string> paths = disk.files();
        if (paths.empty()) {
            break;
        }
        const auto edit = input.choice<Edit>();
        const std::string& path = paths[input.u8() % paths.size()];
        Bytes bytes = disk.content(path);
        const std::size_t at = input.u16() % (bytes.size() + 1);
        is_forged = is_forged || edit >= Edit::forge_sheet;
        if (edit == Edit::remove) {
            sure(disk.remove(path));
            continue;
        }
        if (edit == Edit::flip && at < bytes.size()) {
            bytes[at] ^= std::byte{1} << (input.u8() % 8U);
        } else if (edit == Edit::overwrite) {
            overwrite(bytes, at, input.bytes(input.u8()));
        } else if (edit == Edit::zero) {
            overwrite(bytes, at, Bytes(journal::kSectorBytes));
        } else if (edit == Edit::truncate) {
            bytes.resize(at);
        } else if (edit == Edit::copy) {
            bytes = disk.content(paths[at % paths.size()]);
        } else if (edit == Edit::forge_sheet) {
            forge_sheet(bytes, at, input.bytes(1 + input.u8() % 8U));
        } else if (const auto segment = journal::segment_in_name(path.substr(path.rfind('/') + 1))) {
            forge_batch(bytes, {head.id, head.salt, *segment, 0}, at, input);
        }
        disk.put(path, std::move(bytes));
    }
    return is_forged;
}

template <typename T>
bool succeeds(const journal::Outcome<T>& outcome) {
    BOWLINE_CHECK(outcome || (protocol::is_printable(outcome.fault().message) && !outcome.fault().message.empty()));
    return static_cast<bool>(outcome);
}

void check_reading(journal::Reader& reader, bool is_forged) {
    Bytes buffer;
    for (std::uint64_t number = reader.position();;) {
        const auto item = reader.next_growing(buffer);
        if (!succeeds(item)) {
            return;
        }
        BOWLINE_CHECK(item->first == number);
        if (item->kind == Item::Kind::end) {
            return;
        }
        BOWLINE_CHECK(item->count > 0 && item->count < protocol::topics::kNumberLimit);
        if (item->kind == Item::Kind::batch) {
            BOWLINE_CHECK(journal::bytes_of_records(item->records, item->count) == item->records.size());
            BOWLINE_CHECK(is_forged || journal::test::are_equal(
                                           item->records, journal::test::records_of(item->epoch, number, item->count)));
        }
        number += item->count;
    }
}

void check_log(sim::SimDisk& disk, const std::string& path, std::uint64_t somewhere, bool is_forged) {
    succeeds(journal::verify(disk, path));
    const auto reader = journal::Reader::open(disk, path);
    if (succeeds(reader)) {
        check_reading(**reader, is_forged);
        succeeds((*reader)->number_at(somewhere * 10));
        (*reader)->seek(somewhere);
        check_reading(**reader, is_forged);
    }
}

}  // namespace
}  // namespace bowline::fuzz

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace bowline;
    fuzz::Input input(data, size);
    sim::SimDisk disk(1);
    journal::test::Desk desk(disk, "/desk");
    desk.options.segment_bytes = std::uint64_t{256} << (input.u8() % 8U);
    desk.options.retain_age_ns = 1000;
    const std::uint64_t somewhere = input.u8();
    desk.start();
    fuzz::live(desk, input);
    const bool is_forged = fuzz::alter(disk, journal::test::sure(journal::HeadFile(disk, desk.path).load()), input);

    const std::string path = desk.path;
    fuzz::check_log(disk, path, somewhere, is_forged);
    std::vector<std::string> segments = disk.files();
    std::erase_if(segments, [](const std::string& file) { return !file.ends_with(".seg"); });
    if (fuzz::succeeds(desk.try_start())) {
        const std::vector<std::string> after = disk.files();
        BOWLINE_CHECK(is_forged || std::includes(after.begin(), after.end(), segments.begin(), segments.end()));
        fuzz::succeeds(desk.try_write(2));
        fuzz::succeeds(desk.writer->retain(somewhere * 20));
        fuzz::check_log(disk, path, somewhere, is_forged);
    }
    return 0;
}
