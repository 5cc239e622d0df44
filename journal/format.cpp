#include "journal/format.hpp"

#include <algorithm>
#include <cstring>
#include <initializer_list>
#include <string>

#include <isa-l/crc.h>

#include "protocol/check.hpp"
#include "protocol/wire/bytes.hpp"

namespace bowline::journal {
namespace {

using protocol::topics::kNumberLimit;
using protocol::wire::load_le32;
using protocol::wire::load_le64;
using protocol::wire::store_le32;
using protocol::wire::store_le64;

// Head, segment header and mark begin alike, in every version: magic, CRC, length, version.
constexpr std::string_view kHeadMagic = "BWLJHEAD";
constexpr std::string_view kSegmentMagic = "BWLJSEGM";
constexpr std::string_view kMarkMagic = "BWLJMARK";
constexpr std::string_view kStepsMagic = "BWLJSTEP";
constexpr std::size_t kCrcAt = 8;
constexpr std::size_t kLengthAt = 12;
constexpr std::size_t kVersionAt = 16;
constexpr std::size_t kFlagsAt = 20;
constexpr std::size_t kWordsAt = 24;

constexpr std::uint32_t kFlagOpen = 1;
constexpr std::uint32_t kFlagSealed = 2;
constexpr std::uint32_t kFlagRecorded = 4;
constexpr std::uint32_t kFlagDeliversSynced = 8;
constexpr std::uint32_t kFlagStepped = 16;
constexpr std::uint32_t kFlagEnded = 32;
constexpr std::uint32_t kFlagFailed = 64;
constexpr unsigned kStampShift = 8;
constexpr std::size_t kHeadFixedBytes = 160;
constexpr std::size_t kEpochBytes = 32;
constexpr std::size_t kStepsFixedBytes = 40;
constexpr std::size_t kStepBytes = 40;
constexpr std::size_t kBatchCrcAt = 60;

std::byte* put_words(std::byte* to, std::initializer_list<std::uint64_t> words) {
    for (const std::uint64_t word : words) {
        store_le64(to, word);
        to += 8;
    }
    return to;
}

const std::byte* get_words(const std::byte* from, std::initializer_list<std::uint64_t*> words) {
    for (std::uint64_t* const word : words) {
        *word = load_le64(from);
        from += 8;
    }
    return from;
}

void finish_sheet(std::span<std::byte> sheet, std::string_view magic, std::uint32_t version = kFirstFormatVersion) {
    std::memcpy(sheet.data(), magic.data(), magic.size());
    store_le32(&sheet[kLengthAt], static_cast<std::uint32_t>(sheet.size()));
    store_le32(&sheet[kVersionAt], version);
    store_le32(&sheet[kCrcAt], crc32c(sheet.subspan(kLengthAt)));
}

Fault damaged_sheet() { return {Fault::Kind::damaged, "is damaged"}; }

Outcome<Bytes> check_sheet(Bytes bytes, std::string_view magic, std::size_t least) {
    if (bytes.size() < kWordsAt) {
        return damaged_sheet();
    }
    if (std::memcmp(bytes.data(), magic.data(), magic.size()) != 0) {
        return Fault{Fault::Kind::foreign, "is not a file of a journal"};
    }
    const std::size_t length = load_le32(&bytes[kLengthAt]);
    if (length < kWordsAt || length > bytes.size() ||
        load_le32(&bytes[kCrcAt]) != crc32c(bytes.subspan(kLengthAt, length - kLengthAt))) {
        return damaged_sheet();
    }
    // Only now: a flipped bit must not look like a later version.
    const std::uint32_t version = load_le32(&bytes[kVersionAt]);
    if (version > kFormatVersion) {
        return Fault{Fault::Kind::later_version, "has format version " + std::to_string(version) +
                                                     ", and this Bowline reads up to " +
                                                     std::to_string(kFormatVersion) + ": use a later Bowline"};
    }
    if (version == 0 || length < least) {
        return damaged_sheet();
    }
    return bytes.first(length);
}

bool is_possible(const Point& point) {
    return point.offset >= kSegmentHeaderBytes && point.offset <= kSegmentBytesMax && point.offset % 4 == 0 &&
           point.number < kNumberLimit;
}

bool is_possible(const Head& head) {
    const auto is_late = [&](const Epoch& epoch) {
        return epoch.segment > head.newest + 1 || epoch.first >= kNumberLimit || epoch.serial > head.serial;
    };
    return is_possible(head.end) && head.first <= head.end.number && head.end.number <= head.next &&
           head.next < kNumberLimit && head.serial < kNumberLimit && head.newest < kNumberLimit && head.oldest >= 1 &&
           head.oldest <= head.newest + (head.is_sealed ? 1 : 0) && head.newest_bytes <= kSegmentBytesMax &&
           (head.is_sealed || (head.end.offset <= head.newest_bytes && head.end.number == head.next)) &&
           head.retired_bytes <= head.total_bytes && !head.epochs.empty() && head.epochs.back().first <= head.next &&
           std::none_of(head.epochs.begin(), head.epochs.end(), is_late);
}

/// The steps follow the head in its file, where Bowline 0.3.0 ignores them.
void append_clock_steps(const Head& head, std::vector<std::byte>& bytes) {
    const std::size_t start = bytes.size();
    bytes.resize(start + kStepsFixedBytes + head.clock_steps.size() * kStepBytes);
    std::byte* at = put_words(&bytes[start + kWordsAt], {head.id, head.serial});
    for (const ClockStep& step : head.clock_steps) {
        at = put_words(at, {step.segment, step.number, step.last_ns, step.from_ns, step.to_ns});
    }
    finish_sheet(std::span(bytes).subspan(start), kStepsMagic);
}

bool decode_clock_steps(Bytes bytes, Head& head) {
    const auto sheet = check_sheet(bytes, kStepsMagic, kStepsFixedBytes);
    if (!sheet || (sheet->size() - kStepsFixedBytes) % kStepBytes != 0) {
        return false;
    }
    std::uint64_t id = 0;
    std::uint64_t serial = 0;
    const std::byte* at = get_words(&bytes[kWordsAt], {&id, &serial});
    head.clock_steps.resize((sheet->size() - kStepsFixedBytes) / kStepBytes);
    std::uint64_t previous = head.oldest;
    for (ClockStep& step : head.clock_steps) {
        at = get_words(at, {&step.segment, &step.number, &step.last_ns, &step.from_ns, &step.to_ns});
        if (step.segment <= previous || step.segment > head.newest + 1 || step.number >= kNumberLimit) {
            return false;
        }
        previous = step.segment;
    }
    return id == head.id && serial == head.serial;
}

std::uint32_t batch_header_crc(const std::byte* header, const Place& place) {
    std::array<std::byte, 24 + kBatchCrcAt> bound;
    std::memcpy(put_words(bound.data(), {place.salt, place.segment, place.offset}), header, kBatchCrcAt);
    return crc32c(bound);
}

}  // namespace

std::uint32_t crc32c(Bytes bytes, std::uint32_t before) {
    // ISA-L only reads the buffer, and leaves both inversions to its caller.
    auto* const data = const_cast<unsigned char*>(reinterpret_cast<const unsigned char*>(bytes.data()));
    return ~crc32_iscsi(data, static_cast<int>(bytes.size()), ~before);
}

bool is_blank(Bytes bytes) {
    return bytes.empty() ||
           (bytes[0] == std::byte{0} && std::memcmp(bytes.data(), bytes.data() + 1, bytes.size() - 1) == 0);
}

std::uint32_t count_blank_sectors(Bytes records, std::uint64_t offset) {
    std::uint32_t count = 0;
    std::size_t at = (kSectorBytes - (offset + kBatchHeaderBytes) % kSectorBytes) % kSectorBytes;
    for (; at + kSectorBytes <= records.size(); at += kSectorBytes) {
        count += load_le64(&records[at]) == 0 && is_blank(records.subspan(at, kSectorBytes)) ? 1U : 0U;
    }
    return count;
}

std::optional<std::size_t> bytes_of_records(Bytes records, std::uint64_t count) {
    using protocol::topics::RecordWord;
    const std::byte* const data = records.data();
    const std::size_t size = records.size();
    std::size_t at = 0;
    while (count > 0) {
        if (size - at < RecordWord::kBytes) {
            return std::nullopt;
        }
        const RecordWord word{load_le32(data + at)};
        const std::size_t step = word.size();
        if (!word.is_record() || step > size - at) {
            return std::nullopt;
        }
        // In a run of equal records the next address does not wait for a load.
        const auto differs = [&](std::size_t ahead) { return load_le32(data + at + ahead * step) ^ word.value; };
        at += step;
        --count;
        while (count >= 4 && 4 * step <= size - at && (differs(0) | differs(1) | differs(2) | differs(3)) == 0) {
            at += 4 * step;
            count -= 4;
        }
    }
    return at;
}

bool has_stamped_record(Bytes records) {
    using protocol::topics::RecordWord;
    for (std::size_t at = 0; at < records.size();) {
        const RecordWord word{load_le32(&records[at])};
        if (word.is_stamped()) {
            return true;
        }
        const std::size_t step = word.size();
        do {  // in a run of equal records the next address does not wait for a load
            at += step;
        } while (at < records.size() && load_le32(&records[at]) == word.value);
    }
    return false;
}

std::vector<std::byte> encode(const Head& head) {
    const std::string names = head.name.topic + head.name.publisher;
    std::vector<Epoch> epochs = head.announced;
    epochs.insert(epochs.end(), head.epochs.begin(), head.epochs.end());
    std::vector<std::byte> bytes(kHeadFixedBytes + epochs.size() * kEpochBytes + names.size());
    store_le32(&bytes[kFlagsAt], (head.is_open ? kFlagOpen : 0) | (head.is_sealed ? kFlagSealed : 0) |
                                     (head.publishing.delivers_synced ? kFlagDeliversSynced : 0) |
                                     (head.is_recorded ? kFlagRecorded : 0) |
                                     (head.publishing.has_ended ? kFlagEnded : 0) |
                                     (head.publishing.has_failed ? kFlagFailed : 0) |
                                     (head.clock_steps.empty() ? 0 : kFlagStepped) | head.stamp << kStampShift);
    std::byte* at =
        put_words(&bytes[kWordsAt],
                  {head.id, head.serial, head.salt, head.created_ns, head.first, head.oldest, head.newest,
                   head.newest_bytes, head.total_bytes, head.retired_bytes, head.end.offset, head.end.number,
                   head.end.time_ns, head.next, epochs.size(), head.name.topic.size(), head.name.publisher.size()});
    BOWLINE_DCHECK(at == bytes.data() + kHeadFixedBytes);
    for (const Epoch& epoch : epochs) {
        at = put_words(at, {epoch.id, epoch.first, epoch.segment, epoch.serial});
    }
    std::memcpy(at, names.data(), names.size());
    finish_sheet(bytes, kHeadMagic, head.has_send_times ? kFormatVersion : kFirstFormatVersion);
    if (!head.clock_steps.empty()) {
        append_clock_steps(head, bytes);
    }
    return bytes;
}

Outcome<Head> decode_head(Bytes bytes) {
    const auto sheet = check_sheet(bytes, kHeadMagic, kHeadFixedBytes);
    BOWLINE_TRY(sheet);
    Head head;
    const std::uint32_t flags = load_le32(&bytes[kFlagsAt]);
    head.is_open = (flags & kFlagOpen) != 0;
    head.publishing.delivers_synced = (flags & kFlagDeliversSynced) != 0;
    head.is_sealed = (flags & kFlagSealed) != 0;
    head.is_recorded = (flags & kFlagRecorded) != 0;
    head.publishing.has_ended = (flags & kFlagEnded) != 0;
    head.publishing.has_failed = (flags & kFlagFailed) != 0 && head.publishing.has_ended && !head.is_open;
    head.stamp = flags >> kStampShift;
    head.has_send_times = load_le32(&bytes[kVersionAt]) > kFirstFormatVersion;
    std::uint64_t epochs = 0;
    std::uint64_t topic = 0;
    std::uint64_t publisher = 0;
    const std::byte* at = get_words(
        &bytes[kWordsAt], {&head.id, &head.serial, &head.salt, &head.created_ns, &head.first, &head.oldest,
                           &head.newest, &head.newest_bytes, &head.total_bytes, &head.retired_bytes, &head.end.offset,
                           &head.end.number, &head.end.time_ns, &head.next, &epochs, &topic, &publisher});
    if (std::max({epochs, topic, publisher}) > sheet->size() ||
        kHeadFixedBytes + epochs * kEpochBytes + topic + publisher != sheet->size()) {
        return damaged_sheet();
    }
    head.epochs.resize(epochs);
    for (Epoch& epoch : head.epochs) {
        at = get_words(at, {&epoch.id, &epoch.first, &epoch.segment, &epoch.serial});
    }
    head.name.topic.assign(reinterpret_cast<const char*>(at), topic);
    head.name.publisher.assign(reinterpret_cast<const char*>(at + topic), publisher);
    if (!is_possible(head) ||
        ((flags & kFlagStepped) != 0 && !decode_clock_steps(bytes.subspan(sheet->size()), head))) {
        return damaged_sheet();
    }
    const auto reached =
        std::find_if(head.epochs.begin(), head.epochs.end() - 1, [](const Epoch& epoch) { return epoch.segment != 0; });
    head.announced.assign(head.epochs.begin(), reached);
    head.epochs.erase(head.epochs.begin(), reached);
    return head;
}

std::uint64_t peek_head_serial(std::span<const std::byte, kHeadSerialEnd> bytes) {
    return load_le64(&bytes[kWordsAt + 8]);
}

std::vector<std::byte> encode(const SegmentHeader& header) {
    std::vector<std::byte> bytes(kSegmentHeaderBytes);
    put_words(&bytes[kWordsAt], {header.id, header.segment, header.epoch, header.first, header.gap_from,
                                 header.time_before_ns, header.bytes_before, header.bytes});
    finish_sheet(bytes, kSegmentMagic);
    return bytes;
}

Outcome<SegmentHeader> decode_segment_header(Bytes bytes) {
    BOWLINE_TRY(check_sheet(bytes, kSegmentMagic, kSegmentHeaderBytes));
    SegmentHeader header;
    get_words(&bytes[kWordsAt], {&header.id, &header.segment, &header.epoch, &header.first, &header.gap_from,
                                 &header.time_before_ns, &header.bytes_before, &header.bytes});
    if (header.gap_from > header.first || header.first >= kNumberLimit || header.bytes < kSegmentHeaderBytes ||
        header.bytes > kSegmentBytesMax) {
        return damaged_sheet();
    }
    return header;
}

std::array<std::byte, kMarkBytes> encode(const Mark& mark) {
    std::array<std::byte, kMarkBytes> bytes = {};
    put_words(&bytes[kWordsAt], {mark.id, mark.segment, mark.synced.offset, mark.synced.number, mark.synced.time_ns});
    finish_sheet(bytes, kMarkMagic);
    return bytes;
}

Outcome<Mark> decode_mark(Bytes bytes) {
    BOWLINE_TRY(check_sheet(bytes, kMarkMagic, kMarkBytes));
    Mark mark;
    get_words(&bytes[kWordsAt],
              {&mark.id, &mark.segment, &mark.synced.offset, &mark.synced.number, &mark.synced.time_ns});
    if (!is_possible(mark.synced)) {
        return damaged_sheet();
    }
    return mark;
}

std::array<std::byte, kBatchHeaderBytes> encode(const BatchHeader& header, const Place& place) {
    std::array<std::byte, kBatchHeaderBytes> bytes;
    std::memcpy(bytes.data(), kBatchMagic.data(), kBatchMagic.size());
    store_le32(&bytes[4], header.length);
    put_words(&bytes[8], {place.id, header.epoch, header.first, header.count, header.time_ns});
    store_le32(&bytes[48], header.synced);
    store_le32(&bytes[52], header.blank_sectors);
    store_le32(&bytes[56], header.records_crc);
    store_le32(&bytes[kBatchCrcAt], batch_header_crc(bytes.data(), place));
    return bytes;
}

std::optional<BatchHeader> decode_batch_header(std::span<const std::byte, kBatchHeaderBytes> bytes,
                                               const Place& place) {
    if (std::memcmp(bytes.data(), kBatchMagic.data(), kBatchMagic.size()) != 0 ||
        load_le32(&bytes[kBatchCrcAt]) != batch_header_crc(bytes.data(), place)) {
        return std::nullopt;
    }
    BatchHeader header;
    std::uint64_t id = 0;
    header.length = load_le32(&bytes[4]);
    get_words(&bytes[8], {&id, &header.epoch, &header.first, &header.count, &header.time_ns});
    header.synced = load_le32(&bytes[48]);
    header.blank_sectors = load_le32(&bytes[52]);
    header.records_crc = load_le32(&bytes[56]);
    if (id != place.id || header.length % 4 != 0 || header.length > kBatchBytesMax || header.count == 0 ||
        header.first >= kNumberLimit || header.count >= kNumberLimit - header.first || header.synced > place.offset ||
        place.offset + batch_bytes(header.length) > kSegmentBytesMax) {
        return std::nullopt;
    }
    return header;
}

}  // namespace bowline::journal
