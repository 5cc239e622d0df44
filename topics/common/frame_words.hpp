#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

#include "protocol/topics/names.hpp"
#include "protocol/wire/bytes.hpp"

namespace bowline::topics {

/// Up to kMost numbers as the bytes of a frame, for Outbox::send().
class FrameWords {
public:
    static constexpr std::size_t kMost = protocol::topics::kNameBytesMax / 8;

    /// Takes the first of `words` that fit.
    explicit FrameWords(std::span<const std::uint64_t> words) : count_(std::min(words.size(), kMost)) {
        for (std::size_t index = 0; index != count_; ++index) {
            protocol::wire::store_le64(std::as_writable_bytes(std::span(text_)).data() + 8 * index, words[index]);
        }
    }

    /// bytes() without a copy.
    [[nodiscard]] static std::string_view in_place(std::span<const std::uint64_t> words) {
        static_assert(std::endian::native == std::endian::little);
        return {static_cast<const char*>(static_cast<const void*>(words.data())), 8 * std::min(words.size(), kMost)};
    }
    [[nodiscard]] std::size_t count() const { return count_; }
    [[nodiscard]] std::string_view bytes() const { return {text_.data(), 8 * count_}; }

private:
    std::array<char, 8 * kMost> text_{};
    std::size_t count_;
};

/// The number at that index in a frame's bytes; 0 if they are too short.
[[nodiscard]] inline std::uint64_t word_in(std::span<const std::byte> bytes, std::size_t index) {
    return bytes.size() >= 8 * index + 8 ? protocol::wire::load_le64(&bytes[8 * index]) : 0;
}

}  // namespace bowline::topics
