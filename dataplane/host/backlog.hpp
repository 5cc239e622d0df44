#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <utility>

#include "os/prefault.hpp"
#include "protocol/packet.hpp"

namespace bowline::dataplane::host {

inline constexpr std::uint32_t kSparePackets = 64;
/// What a HostPort holds at most: a backlog for the rings, one for the device, and its spares.
constexpr std::uint32_t extra_packets(std::uint32_t backlog_packets) { return 2 * backlog_packets + kSparePackets; }

/// Packets that wait for room in a ring: any number of queues on one budget. With a queue for each neighbour, one that
/// has stopped reading holds up nobody else.
class Backlog {
    struct Node {
        protocol::Packet* packet;
        Node* next;
    };

public:
    class Queue {
    public:
        [[nodiscard]] bool empty() const { return size_ == 0; }
        [[nodiscard]] std::uint32_t size() const { return size_; }
        [[nodiscard]] protocol::Packet* front() const { return first_->packet; }

    private:
        friend Backlog;
        std::uint32_t size_ = 0;
        Node* first_ = nullptr;
        Node* last_ = nullptr;
    };

    explicit Backlog(std::uint32_t packets)
        : nodes_(std::make_unique_for_overwrite<Node[]>(packets)), never_used_(packets) {
        os::PrefaultScope::touch(std::as_bytes(std::span(nodes_.get(), packets)));
    }

    [[nodiscard]] bool full() const { return free_ == nullptr && never_used_ == 0; }
    /// Needs !full().
    void push(Queue& queue, protocol::Packet* packet) {
        Node* const node = free_ != nullptr ? std::exchange(free_, free_->next) : &nodes_[--never_used_];
        *node = {packet, nullptr};
        (queue.empty() ? queue.first_ : queue.last_->next) = node;
        queue.last_ = node;
        ++queue.size_;
    }
    protocol::Packet* pop(Queue& queue) {
        Node* const node = std::exchange(queue.first_, queue.first_->next);
        node->next = std::exchange(free_, node);
        --queue.size_;
        return node->packet;
    }

private:
    std::unique_ptr<Node[]> nodes_;
    Node* free_ = nullptr;
    std::uint32_t never_used_;
};

}  // namespace bowline::dataplane::host
