#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/topics/frames.hpp"
#include "protocol/wire/bytes.hpp"
#include "topics/replicas/epochs.hpp"

namespace bowline::topics::replicas {

/// Writes a replica's state, for its file and for its followers: u64, names after their lengths, and lists of epochs.
class WordWriter {
public:
    void add(std::uint64_t word) {
        bytes.resize(bytes.size() + 8);
        protocol::wire::store_le64(&bytes[bytes.size() - 8], word);
    }
    void add(std::string_view name) {
        add(name.size());
        const std::span<const std::byte> letters = std::as_bytes(std::span(name));
        bytes.insert(bytes.end(), letters.begin(), letters.end());
    }
    void add(const Epochs& epochs) {
        add(epochs.size());
        for (const Epoch& epoch : epochs) {
            add(epoch.epoch);
            add(epoch.first);
        }
    }

    std::vector<std::byte> bytes;
};

/// Reads that. After a fault, everything is 0 or empty.
class WordReader {
public:
    explicit WordReader(std::span<const std::byte> bytes) : rest_(bytes) {}

    [[nodiscard]] std::uint64_t word() {
        const std::span<const std::byte> bytes = take(8);
        return bytes.empty() ? 0 : protocol::wire::load_le64(bytes.data());
    }
    /// One that an earlier version does not write, and that is then 0.
    [[nodiscard]] std::uint64_t word_if_any() { return rest_.size() >= 8 ? word() : 0; }
    [[nodiscard]] std::uint64_t number() {
        const std::uint64_t value = word();
        require(value < protocol::topics::kNumberLimit);
        return is_sound_ ? value : 0;
    }
    [[nodiscard]] std::string name() {
        const std::span<const std::byte> bytes = take(word());
        return {static_cast<const char*>(static_cast<const void*>(bytes.data())), bytes.size()};
    }
    [[nodiscard]] Epochs epochs() {
        Epochs epochs;
        for (std::uint64_t left = word(); left != 0 && is_sound_; --left) {
            const Epoch before = epochs.empty() ? Epoch{0, 0} : epochs.back();
            epochs.push_back({word(), number()});
            require(epochs.back().epoch > before.epoch && epochs.back().first != 0);
        }
        return epochs;
    }
    void require(bool condition) { is_sound_ = is_sound_ && condition; }
    [[nodiscard]] bool is_sound() const { return is_sound_; }

private:
    std::span<const std::byte> take(std::uint64_t size) {
        require(size <= rest_.size());
        const std::span<const std::byte> taken = rest_.first(is_sound_ ? size : 0);
        rest_ = rest_.subspan(taken.size());
        return taken;
    }

    std::span<const std::byte> rest_;
    bool is_sound_ = true;
};

}  // namespace bowline::topics::replicas
