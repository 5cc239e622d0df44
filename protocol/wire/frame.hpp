#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "protocol/check.hpp"
#include "protocol/wire/bytes.hpp"
#include "protocol/wire/decoded.hpp"

/// Message frames, which fill the entire content of a DATA packet.
///
/// A frame is a u16 (top 2 bits: kind; low 14: length) followed by that many message bytes. A first fragment has the
/// u32 total message length in between, not counted in the frame's length. A packet holds either one middle fragment,
/// or [last fragment] [whole messages] [first fragment], with at least one part present.
namespace bowline::protocol::wire {

enum class FrameKind : std::uint8_t {
    whole = 0,   ///< a complete message; may be empty
    first = 1,   ///< the first fragment of a longer message; the packet's last frame
    middle = 2,  ///< alone in its packet
    last = 3,    ///< the last fragment of a message; the packet's first frame
};

inline constexpr std::size_t kFrameHeaderBytes = 2;
inline constexpr std::size_t kFirstFrameHeaderBytes = 6;
inline constexpr std::uint32_t kFrameLengthMax = 0x3FFF;

namespace detail {

inline constexpr unsigned kFrameKindShift = 14;

inline void store_frame_word(std::byte* out, FrameKind kind, std::uint32_t length) {
    BOWLINE_DCHECK(length <= kFrameLengthMax);
    store_le16(out, static_cast<std::uint16_t>((static_cast<std::uint32_t>(kind) << kFrameKindShift) | length));
}

/// Whether the first u16 stands again every `step` bytes. `size` is a multiple of `step`.
[[nodiscard, gnu::noinline]] inline bool repeats(const std::byte* begin, std::size_t size, std::size_t step) {
    const std::uint16_t word = load_le16(begin);
    const std::size_t three = 3 * step;
    const std::byte* at = begin + step;
    const std::byte* const end = begin + size;
    // Four at a time, since counting costs as much as comparing.
    if (size > 4 * step) {
        for (const std::byte* const last = end - 4 * step; at <= last; at += 4 * step) {
            if (load_le16(at) != word || load_le16(at + step) != word || load_le16(at + 2 * step) != word ||
                load_le16(at + three) != word) {
                return false;
            }
        }
    }
    for (; at != end; at += step) {
        if (load_le16(at) != word) return false;
    }
    return true;
}

}  // namespace detail

/// Each encoder writes a frame header at `out` and returns its size; the caller appends `length` message bytes.
/// `length` is at most kFrameLengthMax, and at least 1 for fragments.
inline std::size_t encode_whole_frame(std::byte* out, std::uint32_t length) {
    detail::store_frame_word(out, FrameKind::whole, length);
    return kFrameHeaderBytes;
}
/// `total` is the length of the whole message and must exceed `length`.
inline std::size_t encode_first_frame(std::byte* out, std::uint32_t length, std::uint32_t total) {
    BOWLINE_DCHECK(length > 0 && length < total);
    detail::store_frame_word(out, FrameKind::first, length);
    store_le32(out + kFrameHeaderBytes, total);
    return kFirstFrameHeaderBytes;
}
inline std::size_t encode_middle_frame(std::byte* out, std::uint32_t length) {
    BOWLINE_DCHECK(length > 0);
    detail::store_frame_word(out, FrameKind::middle, length);
    return kFrameHeaderBytes;
}
inline std::size_t encode_last_frame(std::byte* out, std::uint32_t length) {
    BOWLINE_DCHECK(length > 0);
    detail::store_frame_word(out, FrameKind::last, length);
    return kFrameHeaderBytes;
}

/// One frame of a validated packet. `bytes` points into the packet and shares its lifetime.
struct Frame {
    FrameKind kind = FrameKind::whole;
    std::uint32_t length = 0;  ///< message bytes in this frame
    std::uint32_t total = 0;   ///< message length for whole and first; 0 for middle and last
    const std::byte* bytes = nullptr;
};

/// Iterates over the frames of a DATA packet. The content must have passed decode() or validate_frames(). If another
/// process can have changed it since, a frame counts only if the reader is_within() afterwards. Save offset() to
/// resume.
class FrameReader {
public:
    FrameReader() = default;
    explicit FrameReader(std::span<const std::byte> content, std::size_t offset = 0)
        : start_(content.data()), at_(start_ + offset), end_(start_ + content.size()) {}

    [[nodiscard]] bool done() const { return at_ >= end_; }
    [[nodiscard]] bool is_within() const { return at_ <= end_; }
    [[nodiscard]] std::size_t offset() const { return static_cast<std::size_t>(at_ - start_); }

    /// Returns the next frame. Requires !done().
    [[nodiscard]] Frame next() {
        BOWLINE_DCHECK(!done());
        const std::uint32_t word = read_once(load_le16(at_));
        Frame frame;
        frame.kind = static_cast<FrameKind>(word >> detail::kFrameKindShift);
        frame.length = word & kFrameLengthMax;
        frame.bytes = at_ + kFrameHeaderBytes;
        if (frame.kind == FrameKind::whole) {
            frame.total = frame.length;
        } else if (frame.kind == FrameKind::first) {
            frame.total = read_once(load_le32(frame.bytes));
            frame.bytes = at_ + kFirstFrameHeaderBytes;
        }
        at_ = frame.bytes + frame.length;
        return frame;
    }

private:
    const std::byte* start_ = nullptr;
    const std::byte* at_ = nullptr;
    const std::byte* end_ = nullptr;
};

/// The size of the frames of the first `count` messages in valid `content`, or of all its frames if it has no more.
[[nodiscard]] inline std::size_t bytes_of_messages(std::span<const std::byte> content, std::uint64_t count) {
    FrameReader frames(content);
    while (count > 0 && !frames.done()) {
        const FrameKind kind = frames.next().kind;
        count -= kind == FrameKind::whole || kind == FrameKind::last ? 1U : 0U;
    }
    return frames.offset();
}

/// Checks that the frames fill `content` exactly and are in a valid order. Returns DecodeError::none, empty_data or
/// bad_frame. decode() calls it for every DATA packet, so later readers need no checks. A message over `message_max`
/// bytes is a bad_frame, since we advertised that limit.
[[nodiscard]] inline DecodeError validate_frames(std::span<const std::byte> content,
                                                 std::uint32_t message_max = UINT32_MAX) {
    if (content.empty()) return DecodeError::empty_data;
    const std::size_t size = content.size();
    std::size_t at = 0;
    while (at < size) {
        if (size - at < kFrameHeaderBytes) return DecodeError::bad_frame;
        const std::byte* const header = content.data() + at;
        const std::uint32_t word = read_once(load_le16(header));
        const auto kind = static_cast<FrameKind>(word >> detail::kFrameKindShift);
        const std::size_t length = word & kFrameLengthMax;
        const std::size_t header_bytes = kind == FrameKind::first ? kFirstFrameHeaderBytes : kFrameHeaderBytes;
        const std::size_t bytes = header_bytes + length;
        if (bytes > size - at) return DecodeError::bad_frame;
        const std::size_t end = at + bytes;
        if (kind != FrameKind::whole) {
            // A last or middle fragment continues from the previous packet; a first or middle one continues into the
            // next.
            const bool continues = kind != FrameKind::first;
            const bool is_continued = kind != FrameKind::last;
            if (length == 0 || (continues && at != 0) || (is_continued && end != size)) return DecodeError::bad_frame;
            if (kind == FrameKind::first) {
                const std::uint32_t total = load_le32(header + kFrameHeaderBytes);
                if (total <= length || total > message_max) return DecodeError::bad_frame;
            }
        } else if (length > message_max) {
            return DecodeError::bad_frame;
        }
        at = end;
    }
    return DecodeError::none;
}

/// If non-empty `content` consists of whole messages of the same nonzero length, returns that length, and the content
/// is valid. Otherwise returns 0. This avoids the dependent load from one header to the next, where validate_frames()
/// and FrameReader spend most of their time.
[[nodiscard]] inline std::uint32_t equal_message_length(std::span<const std::byte> content) {
    const auto size = static_cast<std::uint32_t>(content.size());
    if (size <= kFrameHeaderBytes) return 0;
    const std::uint32_t word = read_once(load_le16(content.data()));  // equals the length for a whole message
    const auto step = static_cast<std::uint32_t>(word + kFrameHeaderBytes);
    if (step == size) [[likely]]
        return word <= kFrameLengthMax ? word : 0;
    if (word == 0 || word > kFrameLengthMax || size % step != 0) return 0;
    return detail::repeats(content.data(), size, step) ? word : 0;
}

/// True if non-empty, valid `content` starts on a message boundary. The BOUNDARY flag must match.
[[nodiscard]] inline bool begins_with_boundary(std::span<const std::byte> content) {
    const auto kind = static_cast<FrameKind>(load_le16(content.data()) >> detail::kFrameKindShift);
    return kind == FrameKind::whole || kind == FrameKind::first;
}

}  // namespace bowline::protocol::wire
