#pragma once

#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <utility>

#include "protocol/check.hpp"
#include "protocol/topics/frames.hpp"
#include "protocol/topics/names.hpp"
#include "protocol/wire/bytes.hpp"

/// What the structs of frames are written with. Pure; any thread. Each kind of frame has a struct with these members:
///
/// - `decode(frame)` is safe on any input. A word that an earlier release does not send is 0, and what a later release
///   appends is ignored. The result may point into the frame's bytes.
/// - `header()` and, if the kind has a body, `write_body(out)` encode it.
/// - `is_valid()` has the kind's range checks, if there are any. It is separate from decode(), because a receiver
///   passes over a frame that is stale or not meant for it without counting it as malformed.
namespace bowline::protocol::topics {

/// The longest body that the application's thread can send. The worker makes longer ones, and a receiver takes them.
inline constexpr std::size_t kBodyBytesMax = kNameBytesMax;
inline constexpr std::size_t kBodyWordsMax = kBodyBytesMax / 8;

/// A view of a list of u64, which need not be aligned.
class Words {
public:
    Words() = default;
    explicit Words(std::span<const std::byte> bytes) : bytes_(bytes) {}
    explicit Words(std::span<const std::uint64_t> words) : bytes_(std::as_bytes(words)) {
        static_assert(std::endian::native == std::endian::little);
    }

    [[nodiscard]] std::size_t size() const { return bytes_.size() / 8; }
    [[nodiscard]] bool empty() const { return size() == 0; }
    /// Whether no bytes follow the last word.
    [[nodiscard]] bool is_whole() const { return bytes_.size() % 8 == 0; }
    /// 0 beyond the end.
    [[nodiscard]] std::uint64_t operator[](std::size_t index) const {
        return bytes_.size() >= 8 * index + 8 ? wire::load_le64(&bytes_[8 * index]) : 0;
    }
    /// Empty beyond the end.
    [[nodiscard]] Words from(std::size_t index) const {
        return Words(bytes_.subspan(std::min(bytes_.size(), 8 * index)));
    }
    /// All of them, if there are fewer.
    [[nodiscard]] Words first(std::size_t count) const {
        return Words(bytes_.first(std::min(bytes_.size(), 8 * count)));
    }
    [[nodiscard]] std::span<const std::byte> bytes() const { return bytes_; }

private:
    std::span<const std::byte> bytes_;
};

/// 0 if the body is too short.
[[nodiscard]] inline std::uint64_t word_in(const Frame& frame, std::size_t index) { return Words(frame.bytes)[index]; }
/// The rest of the body from that word on.
[[nodiscard]] inline std::string_view text_in(const Frame& frame, std::size_t index = 0) {
    const std::span<const std::byte> bytes = Words(frame.bytes).from(index).bytes();
    return {static_cast<const char*>(static_cast<const void*>(bytes.data())), bytes.size()};
}
/// Reads what BodyWriter::add_padded_text() has written.
[[nodiscard]] inline std::string_view padded_text_in(const Frame& frame, std::size_t index) {
    const std::string_view padded = text_in(frame, index);
    return padded.substr(0, padded.find('\0'));
}

[[nodiscard]] constexpr std::uint8_t flag_if(bool is_set, std::uint8_t flag) { return is_set ? flag : std::uint8_t{0}; }

/// Writes a frame's body into memory that has room for it.
class BodyWriter {
public:
    explicit BodyWriter(std::span<std::byte> room) : room_(room) {}

    void add_words(auto... words) { (wire::store_le64(take(8), static_cast<std::uint64_t>(words)), ...); }
    void add_byte(std::uint8_t value) { wire::store_u8(take(1), value); }
    void add_bytes(std::span<const std::byte> bytes) { std::copy_n(bytes.data(), bytes.size(), take(bytes.size())); }
    void add_text(std::string_view text) { add_bytes(std::as_bytes(std::span(text))); }
    /// With zeros up to a whole word.
    void add_padded_text(std::string_view text) {
        add_text(text);
        while (size_ % 8 != 0) {
            add_byte(0);
        }
    }
    [[nodiscard]] std::size_t size() const { return size_; }

private:
    std::byte* take(std::size_t bytes) {
        BOWLINE_CHECK(bytes <= room_.size() - size_);
        return room_.data() + std::exchange(size_, size_ + bytes);
    }

    std::span<std::byte> room_;
    std::size_t size_ = 0;
};

/// Writes the body of a frame of any kind, and returns its length.
template <typename Typed>
inline std::size_t encode_frame_body(const Typed& frame, std::span<std::byte> room) {
    BodyWriter out(room);
    if constexpr (requires { &Typed::write_body; }) {
        frame.write_body(out);
    }
    return out.size();
}

}  // namespace bowline::protocol::topics
