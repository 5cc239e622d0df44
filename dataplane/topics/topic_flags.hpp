#pragma once

#include <array>
#include <atomic>
#include <bit>
#include <cstddef>
#include <cstdint>

#include "protocol/topics/frames.hpp"

namespace bowline::dataplane::topics {

/// A flag for each topic, which the application's thread raises for a worker. Unlike a command, it needs no room and
/// waits behind nothing. While none has been raised, a look costs one load.
class TopicFlags {
public:
    // — the application's thread —

    void raise(protocol::topics::TopicId topic) {
        words_[topic / 64U].fetch_or(bit_of(topic));
        may_have_any_ = true;
    }
    void lower(protocol::topics::TopicId topic) { words_[topic / 64U].fetch_and(~bit_of(topic)); }

    // — the worker —

    [[nodiscard]] bool may_have_any() const { return may_have_any_.load(); }
    template <typename Visit>
    void for_each(Visit&& visit) const {
        if (may_have_any()) {
            for (std::size_t word = 0; word < words_.size(); ++word) {
                visit_bits(word, words_[word].load(), visit);
            }
        }
    }
    /// Also lowers them.
    template <typename Visit>
    void take_each(Visit&& visit) {
        may_have_any_ = false;
        for (std::size_t word = 0; word < words_.size(); ++word) {
            if (words_[word].load() != 0) {
                visit_bits(word, words_[word].exchange(0), visit);
            }
        }
    }

private:
    static std::uint64_t bit_of(protocol::topics::TopicId topic) { return std::uint64_t{1} << (topic % 64U); }
    template <typename Visit>
    static void visit_bits(std::size_t word, std::uint64_t bits, Visit& visit) {
        for (; bits != 0; bits &= bits - 1) {
            visit(static_cast<protocol::topics::TopicId>(64 * word + static_cast<std::size_t>(std::countr_zero(bits))));
        }
    }

    std::atomic<bool> may_have_any_{false};
    std::array<std::atomic<std::uint64_t>, protocol::topics::kTopicsMax / 64> words_{};
};

}  // namespace bowline::dataplane::topics
