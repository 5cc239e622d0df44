#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <utility>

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

    /// Call first. `awaiting` gets a bit for each reader that awaits the topic. It lies where a send looks anyway.
    void keep_readers_in(protocol::topics::TopicId topic, std::uint8_t& awaiting) {
        const std::uint8_t* const before = std::exchange(rows_[topic].awaiting, &awaiting);
        awaiting = before != nullptr ? *before : 0;
    }
    /// Only if nothing has been published since the reader's last take(), so that no list has a topic twice.
    void await(Reader reader, protocol::topics::TopicId topic) {
        std::uint8_t& awaiting = *rows_[topic].awaiting;
        awaiting = static_cast<std::uint8_t>(awaiting | 1U << static_cast<unsigned>(reader));
    }
    /// The topic has a new message, or has stopped being active.
    void notify(protocol::topics::TopicId topic, std::uint8_t& awaiting) {
        if (const unsigned readers = awaiting; readers != 0) [[unlikely]] {
            awaiting = 0;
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
            look(rows_[at].listed[column]);
        }
        counts_[column] = 0;
    }

private:
    static constexpr std::size_t kColumns = 3;  ///< one for each reader

    /// Two tables in one, so that a node with few topics uses few cache lines.
    struct Row {
        std::uint8_t* awaiting;                                  ///< by topic
        std::array<protocol::topics::TopicId, kColumns> listed;  ///< by place in each list
    };

    [[gnu::always_inline]] void add_if(unsigned readers, Reader reader, protocol::topics::TopicId topic) {
        if (const auto column = static_cast<std::size_t>(reader); (readers & 1U << column) != 0) {
            rows_[counts_[column]++].listed[column] = topic;
        }
    }

    std::array<std::size_t, kColumns> counts_{};
    std::array<Row, protocol::topics::kTopicsMax> rows_{};
};

}  // namespace bowline::dataplane::topics
