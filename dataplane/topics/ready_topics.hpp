#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

#include "protocol/topics/frames.hpp"

namespace bowline::dataplane::topics {

/// Tells the readers on the publishing thread which topics have new messages, so that they never look at another log
/// (R19). A reader that has seen all of a log calls await(). The next message puts the topic on that reader's list, and
/// the messages after it only test a byte. Readers on other threads use the ActivityRing instead.
///
/// Thread: the publishing one. Pure, and without heap.
class ReadyTopics {
public:
    enum class Reader : std::uint8_t { scheduler, multicast, subscriptions };

    /// Only if nothing has been published since the reader's last take(), so that no list has a topic twice.
    void await(Reader reader, protocol::topics::TopicId topic) {
        awaited_[topic] = static_cast<std::uint8_t>(awaited_[topic] | 1U << static_cast<unsigned>(reader));
    }
    /// The topic has a new message, or has stopped being active.
    void notify(protocol::topics::TopicId topic) {
        if (const unsigned readers = awaited_[topic]; readers != 0) [[unlikely]] {
            awaited_[topic] = 0;
            add_if(readers, Reader::scheduler, topic);
            add_if(readers, Reader::multicast, topic);
            add_if(readers, Reader::subscriptions, topic);
        }
    }
    [[nodiscard]] bool has_any(Reader reader) const { return counts_[static_cast<std::size_t>(reader)] != 0; }
    /// Empties the reader's list, and calls `look(topic)` in the order of the messages. That must not publish.
    template <typename Look>
    void take(Reader reader, Look&& look) {
        const auto column = static_cast<std::size_t>(reader);
        for (std::size_t at = 0; at != counts_[column]; ++at) {
            look(lists_[at][column]);
        }
        counts_[column] = 0;
    }

private:
    static constexpr std::size_t kColumns = 4;  ///< one for each reader, rounded up to a power of two

    [[gnu::always_inline]] void add_if(unsigned readers, Reader reader, protocol::topics::TopicId topic) {
        if (const auto column = static_cast<std::size_t>(reader); (readers & 1U << column) != 0) {
            lists_[counts_[column]++][column] = topic;
        }
    }

    std::array<std::size_t, kColumns> counts_{};
    std::array<std::uint8_t, protocol::topics::kTopicsMax> awaited_{};  ///< a bit for each reader
    std::array<std::array<protocol::topics::TopicId, kColumns>, protocol::topics::kTopicsMax> lists_{};
};

}  // namespace bowline::dataplane::topics
