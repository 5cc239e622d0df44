#pragma once

#include <bitset>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory_resource>
#include <span>
#include <vector>

#include "topics/common/context.hpp"

namespace bowline::topics {

/// What is left of one peer's packets after their frames of replication have been taken out, so that the packets could
/// go back to the worker before the application has read its messages (R52).
class KeptPackets {
public:
    struct Packet {
        [[nodiscard]] std::span<const std::byte> unread() const { return std::span(frames).subspan(read_bytes); }

        std::uint64_t position = 0;  ///< that it had in the mailbox
        Time kept_at;
        std::pmr::vector<std::byte> frames;
        std::size_t read_bytes = 0;
    };

    explicit KeptPackets(std::pmr::memory_resource* memory) : memory_(memory), packets_(memory), runs_(memory) {}

    /// The memory that the packets take, with their overhead.
    [[nodiscard]] std::size_t bytes() const { return bytes_; }
    [[nodiscard]] bool has_unread() const { return next_ != packets_.size(); }
    /// Whether an unread frame may have that topic number.
    [[nodiscard]] bool may_have(TopicId topic) const { return has_unread() && topics_[topic % topics_.size()]; }
    /// These two need has_unread().
    [[nodiscard]] Packet& next() { return packets_[next_]; }
    void pop() { ++next_; }

    /// Adds a whole frame of the packet at that position. Items must not point into the last packet, if that is it.
    void add(Time now, std::uint64_t position, std::span<const std::byte> frame, TopicId topic) {
        if (!has_unread()) {
            topics_.reset();
        }
        if (!has_unread() || packets_.back().position != position || packets_.back().read_bytes != 0) {
            packets_.push_back({position, now, std::pmr::vector<std::byte>(memory_)});
            bytes_ += sizeof(Packet);
        }
        std::pmr::vector<std::byte>& frames = packets_.back().frames;
        bytes_ -= frames.capacity();
        frames.insert(frames.end(), frame.begin(), frame.end());
        bytes_ += frames.capacity();
        topics_.set(topic % topics_.size());
    }
    /// Makes a waiting item point to a copy of its records.
    void copy_records_of(Item& item) { item.bytes = runs_.emplace_back(item.bytes, item.bytes + item.size).data(); }
    /// No item is left.
    void release() {
        for (; next_ != 0; --next_) {
            bytes_ -= sizeof(Packet) + packets_.front().frames.capacity();
            packets_.pop_front();
        }
        runs_.clear();
    }

private:
    std::pmr::memory_resource* memory_;
    std::pmr::deque<Packet> packets_;
    std::size_t next_ = 0;  ///< items may point into the packets before this one
    std::size_t bytes_ = 0;
    std::pmr::vector<std::pmr::vector<std::byte>> runs_;  ///< at most those of one refill
    std::bitset<protocol::topics::kTopicsMax> topics_;
};

}  // namespace bowline::topics
