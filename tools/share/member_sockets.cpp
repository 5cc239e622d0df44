#include "tools/share/member_sockets.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <optional>

#include <sys/epoll.h>

#include "control/control_frame.hpp"
#include "protocol/wire/kernel_mac.hpp"
#include "tools/operate/udp_checksum.hpp"

namespace bowline::tools {

namespace wire = protocol::wire;
using dataplane::Packet;
using dataplane::udp::Queue;

namespace {

wire::ParsedFrame parse_unverified(Packet* packet) {
    const dataplane::RxFrame frame = dataplane::PoolCache::rx_frame(packet);
    return wire::parse_frame({frame.data, frame.length}, {.ip_checksum = false, .udp_checksum = false});
}

}  // namespace

// The forwarder locks in every turn, and so would keep the control thread out. It skips its bursts instead.
std::unique_lock<std::mutex> MemberSockets::lock_for_burst() {
    return change_waits_.load(std::memory_order_relaxed) ? std::unique_lock<std::mutex>() : std::unique_lock(mutex_);
}

std::unique_lock<std::mutex> MemberSockets::lock_for_change() {
    change_waits_ = true;
    std::unique_lock lock(mutex_);
    change_waits_ = false;
    return lock;
}

std::uint16_t MemberSockets::rx_burst(Packet** packets, std::uint16_t count) {
    return answers_.empty() ? read_sockets({packets, count}) : take_answers({packets, count});
}

std::uint16_t MemberSockets::take_answers(std::span<Packet*> packets) {
    std::uint16_t count = 0;
    for (const wire::Arp& reply : answers_) {
        if (Packet* const packet = count < packets.size() ? alloc() : nullptr; packet != nullptr) {
            const dataplane::ControlFrame frame = control::make_arp_frame(reply, reply.target_mac, wire::kNoVlan);
            std::copy_n(frame.bytes.begin(), frame.length, payload(packet));
            seal(packet, 0, frame.length);
            packets[count++] = packet;
        }
    }
    answers_.clear();  // whoever gets none asks again
    return count;
}

std::uint16_t MemberSockets::read_sockets(std::span<Packet*> packets) {
    const std::unique_lock lock = lock_for_burst();
    if (!lock) {
        return 0;
    }
    if (ready_.empty()) {
        std::array<epoll_event, 64> events{};
        const int count = epoll_wait(epoll_.get(), events.data(), events.size(), 0);
        for (const epoll_event& event : std::span(events).first(static_cast<std::size_t>(std::max(count, 0)))) {
            ready_.push_back(static_cast<Queue*>(event.data.ptr));
        }
    }
    std::uint16_t count = 0;
    if (!ready_.empty()) {
        Queue* const queue = ready_.front();
        count = queue->rx_burst(*this, packets.data(), static_cast<std::uint16_t>(packets.size()));
        ready_.erase(ready_.begin());
        if (queue->receiver().has_parked()) {
            ready_.push_back(queue);
        }
    }
    has_parked_ = !ready_.empty();
    for (Packet* const packet : packets.first(count)) {
        fill_udp_checksum(rx_frame(packet).data, parse_unverified(packet));
    }
    return count;
}

std::uint16_t MemberSockets::tx_burst(Packet** packets, std::uint16_t count) {
    const std::unique_lock lock = lock_for_burst();
    std::uint16_t done = 0;
    while (lock && done < count) {
        const wire::ParsedFrame first = parse_unverified(packets[done]);
        const auto found = queues_.find({first.src_ip, first.src_port});
        if (first.kind != wire::FrameClass::udp || found == queues_.end() || found->second == nullptr) {
            first.kind == wire::FrameClass::udp ? void(++unsent_) : answer(first);
            free(packets[done++]);
            continue;
        }
        // A member's frames leave together, so that the kernel can take them as one.
        const auto is_anothers = [&](Packet* packet) {
            const wire::ParsedFrame frame = parse_unverified(packet);
            return frame.kind != first.kind || frame.src_ip != first.src_ip || frame.src_port != first.src_port;
        };
        Packet** const begin = packets + done;
        const auto run = static_cast<std::uint16_t>(std::find_if(begin + 1, packets + count, is_anothers) - begin);
        const std::uint16_t sent = found->second->tx_burst(*this, begin, run);
        done = static_cast<std::uint16_t>(done + sent);
        if (sent < run) {
            break;
        }
    }
    return done;
}

// Never for a member's address, whether it probes, announces or is asked for: it would see a rival.
void MemberSockets::answer(const wire::ParsedFrame& frame) {
    const std::optional<wire::Arp> arp = wire::parse_arp(frame);
    if (!arp || arp->operation != wire::ArpOperation::request || arp->is_probe()) {
        return;
    }
    const auto holder = queues_.lower_bound({arp->target_ip, 0});
    if (holder == queues_.end() || holder->first.first != arp->target_ip) {
        answers_.push_back(wire::make_arp_reply(*arp, wire::kKernelMac));
    }
}

bool MemberSockets::set(const Endpoint& endpoint, Queue* queue) {
    const std::unique_lock lock = lock_for_change();
    Queue*& place = queues_[endpoint];
    forget(std::exchange(place, nullptr));
    epoll_event event{.events = EPOLLIN, .data = {.ptr = queue}};
    if (queue != nullptr && epoll_ctl(epoll_.get(), EPOLL_CTL_ADD, queue->sockets().front().fd.get(), &event) != 0) {
        return false;
    }
    place = queue;
    return true;
}

void MemberSockets::erase(const Endpoint& endpoint) {
    const std::unique_lock lock = lock_for_change();
    if (const auto removed = queues_.extract(endpoint)) {
        forget(removed.mapped());
    }
}

void MemberSockets::forget(Queue* queue) {
    if (queue != nullptr) {
        epoll_ctl(epoll_.get(), EPOLL_CTL_DEL, queue->sockets().front().fd.get(), nullptr);
        std::erase(ready_, queue);
    }
}

}  // namespace bowline::tools
