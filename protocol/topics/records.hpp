#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "protocol/topics/frames.hpp"
#include "protocol/wire/bytes.hpp"

namespace bowline::protocol::topics {

/// The size of a run of consecutive records.
struct RunSize {
    std::size_t bytes = 0;
    std::uint64_t count = 0;
};

// Each of these takes the address of a well-formed record.
[[nodiscard]] inline RecordWord word_of(const std::byte* record) { return {wire::load_le32(record)}; }
[[nodiscard]] inline std::optional<std::uint64_t> key_of(const std::byte* record) {
    return word_of(record).is_keyed() ? std::optional(wire::load_le64(record + RecordWord::kBytes)) : std::nullopt;
}
/// In ns since 1970.
[[nodiscard]] inline std::optional<std::int64_t> stamp_of(const std::byte* record) {
    const RecordWord word = word_of(record);
    if (!word.is_stamped()) {
        return std::nullopt;
    }
    return static_cast<std::int64_t>(wire::load_le64(record + word.message_offset() + word.length()));
}

/// Who has submitted a message of a replicated topic. In a record: number u64, run u64, and the name, padded with
/// zeros. In a service's result, one zero and the node follow the name, and its input may stand near the end.
struct Submission {
    static constexpr std::size_t kNameOffset = 16;
    static constexpr std::uint32_t kBytesMax = 96;
    /// In the last message of a key, it has kBytesMax, and ends with this u16 (R48). Its low byte ends the names.
    static constexpr std::uint16_t kRetirement = 0x0100;
    static constexpr std::size_t kRetirementOffset = kBytesMax - 2;
    /// A result whose input is known has a u64 so far before the end: this u16, and the input's id above it (R43). The
    /// low byte ends the names.
    static constexpr std::uint16_t kInput = 0x0200;
    static constexpr std::size_t kInputFromEnd = 10;
    /// Any other submission may have this u16 in that place, and `wait_ns` above it. It needs so many bytes behind the
    /// name, because the name must be followed by two zeros.
    static constexpr std::uint16_t kWait = 0x0300;
    static constexpr std::size_t kWaitBytes = kInputFromEnd + 1;

    /// The u64 for a message that was submitted and put in order at these times. 0 if they are over 39 hours apart.
    [[nodiscard]] static constexpr std::uint64_t wait_word(std::int64_t submitted_ns, std::int64_t ordered_ns) {
        constexpr std::uint64_t kLimit = std::uint64_t{1} << 47U;
        const std::uint64_t wait = static_cast<std::uint64_t>(ordered_ns) - static_cast<std::uint64_t>(submitted_ns);
        return wait + kLimit < 2 * kLimit ? wait << 16U | kWait : 0;
    }

    /// `name_bytes` is at most 80. It includes the node, and the zero before that.
    [[nodiscard]] static constexpr std::uint32_t bytes_for(std::size_t name_bytes) {
        return static_cast<std::uint32_t>((kNameOffset + name_bytes + 31) / 32 * 32);
    }

    /// In a record; 0 if it has nothing to say.
    [[nodiscard]] constexpr std::uint32_t bytes() const {
        if (retires_key) {
            return kBytesMax;
        }
        return name.empty()
                   ? 0
                   : bytes_for(name.size() + (node.empty() ? 0 : 1 + node.size()) + (wait_ns ? kWaitBytes : 0));
    }

    std::uint64_t number = 0;    ///< the submitter's own
    std::uint64_t run = 0;       ///< tells the submitter's processes apart
    std::string_view name;       ///< in the record
    std::string_view node = {};  ///< that has sent a service's result, cut to fit; otherwise empty
    bool retires_key = false;    ///< then it needs no name, and its topic need not be replicated
    /// From the submitter's timestamp, if it has given one, to the leader's. Their clocks may differ.
    std::optional<std::int64_t> wait_ns = {};
};
/// Where a record has that, or nullptr.
[[nodiscard]] inline const std::byte* submission_in(const std::byte* record) {
    const RecordWord word = word_of(record);
    return word.submission_bytes() != 0 ? record + word.message_offset() + word.length() + RecordWord::kStampBytes
                                        : nullptr;
}
/// Whether it is the last message of its key.
[[nodiscard]] inline bool retires_key(const std::byte* record) {
    constexpr std::uint32_t kBits = RecordWord::kKeyed | RecordWord::kSubmissionMask;
    return (word_of(record).value & kBits) == kBits &&
           wire::load_le16(submission_in(record) + Submission::kRetirementOffset) == Submission::kRetirement;
}
/// The id of the input from which a service's result is derived, or 0. The record must have a submission.
[[nodiscard]] inline std::uint64_t input_of(const std::byte* record) {
    const std::uint64_t word =
        wire::load_le64(submission_in(record) + word_of(record).submission_bytes() - Submission::kInputFromEnd);
    return (word & 0xFFFFU) == Submission::kInput ? word >> 16U : 0;
}
[[nodiscard]] inline std::optional<Submission> submission_of(const std::byte* record) {
    const std::byte* const at = submission_in(record);
    if (at == nullptr) {
        return std::nullopt;
    }
    const std::string_view padded(static_cast<const char*>(static_cast<const void*>(at + Submission::kNameOffset)),
                                  word_of(record).submission_bytes() - Submission::kNameOffset);
    Submission found{wire::load_le64(at), wire::load_le64(at + 8), padded.substr(0, padded.find('\0'))};
    if (const std::size_t from = found.name.size() + 1; from < padded.size() && padded[from] != '\0') {
        found.node = padded.substr(from, padded.find('\0', from) - from);
    }
    found.retires_key = retires_key(record);
    if (const std::uint64_t word = wire::load_le64(at + word_of(record).submission_bytes() - Submission::kInputFromEnd);
        (word & 0xFFFFU) == Submission::kWait && !found.name.empty() && found.node.empty() &&
        found.name.size() + Submission::kWaitBytes <= padded.size()) {
        found.wait_ns = static_cast<std::int64_t>(word) >> 16U;
    }
    return found;
}
/// When the submitter has sent the message, in ns since 1970.
[[nodiscard]] inline std::optional<std::int64_t> submission_stamp_of(const std::byte* record) {
    const std::optional<std::int64_t> wait_ns = submission_of(record).value_or(Submission()).wait_ns;
    return wait_ns ? std::optional(static_cast<std::int64_t>(static_cast<std::uint64_t>(*stamp_of(record)) -
                                                             static_cast<std::uint64_t>(*wait_ns)))
                   : std::nullopt;
}
/// The same from the address of a message that is still in its record. Without a submission, the name is empty.
[[nodiscard]] inline Submission submission_behind(const std::byte* message, bool is_keyed) {
    return submission_of(message - RecordWord::of(0, is_keyed).message_offset()).value_or(Submission());
}

/// Whether `bytes` is exactly one well-formed record.
[[nodiscard]] inline bool is_one_record(std::span<const std::byte> bytes, bool takes_submissions = true) {
    return bytes.size() >= RecordWord::kBytes && word_of(bytes.data()).is_plain_record(takes_submissions) &&
           word_of(bytes.data()).size() == bytes.size();
}

/// Measures the whole, well-formed records with which `bytes` begins. It reads nothing behind record `count_max`.
/// For `takes_submissions`, see RecordWord::is_plain_record().
[[nodiscard]] inline RunSize measure_run(std::span<const std::byte> bytes, std::uint64_t count_max = UINT64_MAX,
                                         bool takes_submissions = true) {
    RunSize run;
    while (run.count != count_max && bytes.size() - run.bytes >= RecordWord::kBytes) {
        const RecordWord word{wire::load_le32(&bytes[run.bytes])};
        const std::size_t size = word.size();
        if (!word.is_plain_record(takes_submissions) || size > bytes.size() - run.bytes) {
            break;
        }
        if (size == bytes.size() - run.bytes) {
            return {bytes.size(), run.count + 1};
        }
        do {  // among records of one size, no load waits for the one before
            run.bytes += size;
        } while (++run.count != count_max && run.bytes <= bytes.size() - size &&
                 wire::load_le32(&bytes[run.bytes]) == word.value);
    }
    return run;
}

}  // namespace bowline::protocol::topics
