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
    /// Whether an unread frame may have that number of the peer's topics.
    [[nodiscard]] bool may_have(TopicId topic) const { return has_unread() && topics_[topic % topics_.size()]; }
    /// Whether it may be that topic's `end`.
    [[nodiscard]] bool may_have_end(TopicId topic) const { return has_unread() && ends_[topic % ends_.size()]; }
    /// These two need has_unread().
    [[nodiscard]] Packet& next() { return packets_[next_]; }
    void pop() { ++next_; }

    /// Adds a whole frame of the packet at that position. Items must not point into the last packet, if that is it.
    void add(Time now, std::uint64_t position, std::span<const std::byte> bytes,
             const protocol::topics::FrameHeader& frame) {
        if (!has_unread()) {
            topics_.reset();
            ends_.reset();
        }
        if (!has_unread() || packets_.back().position != position || packets_.back().read_bytes != 0) {
            packets_.push_back({position, now, std::pmr::vector<std::byte>(memory_)});
            bytes_ += sizeof(Packet);
        }
        std::pmr::vector<std::byte>& frames = packets_.back().frames;
        bytes_ -= frames.capacity();
        frames.insert(frames.end(), bytes.begin(), bytes.end());
        bytes_ += frames.capacity();
        if (!is_of_subscriber(frame.kind)) {
            topics_.set(frame.topic % topics_.size());
        }
        if (frame.kind == FrameKind::end) {
            ends_.set(frame.topic % ends_.size());
        }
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
    /// Such a frame has the number of one of this node's topics.
    [[nodiscard]] static bool is_of_subscriber(FrameKind kind) {
        return kind == FrameKind::open || kind == FrameKind::close || kind == FrameKind::end_ack ||
               kind == FrameKind::keys || kind == FrameKind::value_request;
    }

    std::pmr::memory_resource* memory_;
    std::pmr::deque<Packet> packets_;
    std::size_t next_ = 0;  ///< items may point into the packets before this one
    std::size_t bytes_ = 0;
    std::pmr::vector<std::pmr::vector<std::byte>> runs_;  ///< at most those of one refill
    std::bitset<protocol::topics::kTopicsMax> topics_;
    std::bitset<protocol::topics::kTopicsMax> ends_;
};

}  // namespace bowline::topics
