#pragma once

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <vector>

#include "dataplane/copy_message.hpp"
#include "dataplane/host/backlog.hpp"
#include "dataplane/host/link_poller.hpp"
#include "dataplane/port.hpp"
#include "os/prefault.hpp"
#include "protocol/wire/checksum.hpp"

namespace bowline::dataplane::host {

/// Copies packets between a port's buffers and the rings of a LinkPoller's links. Nothing is parsed in shared memory,
/// and no buffer is lent to a neighbour, so a dead one leaves nothing to recover.
///
/// Thread: the worker's. `Buffers`: the packet functions of a Port.
template <typename Buffers>
class RingIo {
public:
    /// The pool needs `backlog_packets` more.
    RingIo(Buffers& buffers, LinkPoller& link_poller, std::uint32_t backlog_packets)
        : buffers_(buffers), link_poller_(link_poller), backlog_(backlog_packets) {
        waiting_.reserve(backlog_packets);
        os::PrefaultScope::touch_capacity(waiting_);
    }
    /// Attached links must still exist.
    ~RingIo() {
        while (!waiting_.empty()) {
            drop_backlog(*waiting_.back(), UINT32_MAX);
        }
    }
    RingIo(const RingIo&) = delete;
    RingIo& operator=(const RingIo&) = delete;

    [[nodiscard]] LinkPoller& link_poller() const { return link_poller_; }
    [[nodiscard]] bool has_backlog() const { return !waiting_.empty(); }
    /// The latest receive() stopped before it had found every ring empty.
    [[nodiscard]] bool was_cut_short() const { return was_cut_short_; }

    /// Takes up to `most` packets, at least 1. `accept(link, bytes, length)` sees the private copy of
    /// what was in the ring, and may refuse it.
    template <typename Accept>
    std::uint16_t receive(Packet** packets, std::uint16_t most, Accept accept) {
        if (link_poller_.needs_tending()) [[unlikely]] {
            tend();
        }
        was_cut_short_ = false;
        std::uint16_t count = 0;
        std::uint32_t budget = kBurstBytes;
        SlotWord word{};
        for (Link* link = link_poller_.next_ready(word); link != nullptr; link = link_poller_.next_ready(word)) {
            bool goes_on = true;
            do {
                Packet* const packet = copy_out(*link, word);
                if (packet == nullptr) [[unlikely]] {
                    goes_on = false;
                    break;
                }
                accept(*link, landing(packet), word.length()) ? void(packets[count++] = packet) : refuse(packet);
                goes_on = --most != 0 && !__builtin_sub_overflow(budget, word.length(), &budget);
                word = link->in.peek();
            } while (link->in.is_next(word) && goes_on);
            link->in.release();
            if (!link->backlog.empty()) [[unlikely]] {
                flush(*link);
            }
            if (link_poller_.watched_count() == 1 || !goes_on) {
                was_cut_short_ = !goes_on;
                break;
            }
        }
        return count;
    }

    /// Takes over the caller's reference. LinkPoller::notify() follows, once for a burst.
    void send(Link& link, Packet* packet) {
        if (link.backlog.empty() && copy_in(link, packet)) [[likely]] {
            free_sent(packet);
        } else {
            defer(link, packet);
        }
    }

    /// Sends a short packet that `write(bytes)` builds in the ring. False if it has to go through send().
    template <typename Write>
    bool send_in_place(Link& link, std::uint32_t length, Write write) {
        std::byte* const at = link.backlog.empty() ? link.out.try_claim(length) : nullptr;
        if (at == nullptr) [[unlikely]] {
            return false;
        }
        write(at);
        publish(link, length);
        link_poller_.notify(link);
        return true;
    }

private:
    /// A burst should still be in the first-level cache when the application reads it.
    static constexpr std::uint32_t kBurstBytes = 16U << 10U;
    /// A copy starts this far before the payload, on a cache line. No packet is shorter.
    static constexpr std::uint32_t kLead = kTxHeadroom % kCacheLine;

    std::byte* landing(Packet* packet) { return buffers_.payload(packet) - kLead; }

    /// nullptr if the pool is empty or the link has broken. Leaves the plain length in `word`.
    Packet* copy_out(Link& link, SlotWord& word) {
        Packet* const packet = buffers_.alloc();
        if (packet == nullptr) [[unlikely]] {
            return nullptr;
        }
        std::byte* const to = landing(packet);
        std::uint32_t length = word.length();
        if (length >= kLead && length <= kInlineBytes) [[likely]] {
            copy_slot(to, link.in.short_packet());
        } else if (copy_long(link, packet, length)) {
            word.value &= ~(std::uint64_t{SlotWord::kChecked} << 32U);
            length = word.length();
        } else {
            return nullptr;
        }
        link.in.pop();
        link_poller_.counters.rx_packets.add();
        link.out.on_taken(word.taken());
        const auto header_bytes = static_cast<std::uint32_t>(link.headers.size());
        if (header_bytes != 0) [[likely]] {
            link.headers.write(to, length);
        }
        buffers_.seal(packet, header_bytes + kLead, length - kLead);
        return packet;
    }

    /// In pieces, or GCC may choose a slow `rep movs`.
    static void copy_slot(std::byte* to, const std::byte* from) {
        std::memcpy(to, from, 32);
        std::memcpy(to + 32, from + 32, 32);
        std::memcpy(to + 64, from + 64, 32);
        std::memcpy(to + 96, from + 96, kInlineBytes - 96);
    }

    [[gnu::noinline]] bool copy_long(Link& link, Packet* packet, std::uint32_t length) {
        const bool fits = length >= kLead && length <= link.packet_bytes_max;
        const std::byte* const from = fits ? link.in.long_packet(length) : nullptr;
        if (from == nullptr) {
            return copy_out_checked(link, packet, length ^ SlotWord::kChecked);
        }
        std::memcpy(landing(packet), from, length);
        return true;
    }

    static std::uint32_t checksum_of(const std::byte* bytes, std::uint32_t length) {
        return protocol::wire::checksum_fold(protocol::wire::checksum_add(length, {bytes, length}));
    }

    /// Also where rubbish ends, on any link.
    [[gnu::noinline]] bool copy_out_checked(Link& link, Packet* packet, std::uint32_t length) {
        const bool fits = length >= kLead && length <= link.checked_bytes_max;
        if (const std::byte* const from = fits ? link.in.long_packet(length) : nullptr; from != nullptr) {
            std::memcpy(landing(packet), from, length);
            if (checksum_of(landing(packet), length) == link.in.checksum()) {
                return true;
            }
        }
        buffers_.free(packet);
        link_poller_.break_off(link);
        return false;
    }

    /// Also where a packet of the wrong length ends, on any link.
    [[gnu::noinline]] bool copy_in_checked(Link& link, const std::byte* from, std::uint32_t length) {
        if (length < kLead || length > link.checked_bytes_max) {
            link_poller_.counters.tx_dropped.add();
            return true;
        }
        std::byte* const at = link.out.try_claim(std::max(length, kInlineBytes + 1));
        if (at == nullptr) {
            return false;
        }
        std::memcpy(at, from, length);
        link.out.set_checksum(checksum_of(from, length));
        publish(link, length | SlotWord::kChecked);
        return true;
    }

    [[gnu::noinline]] void refuse(Packet* packet) {
        link_poller_.counters.rx_forged.add();
        buffers_.free(packet);
    }

    /// False if the ring is full. Copies not a byte more than the packet: the rest of the buffer is other peers'
    /// business.
    bool copy_in(Link& link, Packet* packet) {
        const RxFrame frame = buffers_.rx_frame(packet);
        const auto length = static_cast<std::uint32_t>(frame.length - link.headers.size());
        if (length < kLead || length > link.packet_bytes_max) [[unlikely]] {
            return copy_in_checked(link, frame.data + link.headers.size(), length);
        }
        std::byte* const at = link.out.try_claim(length);
        if (at == nullptr) [[unlikely]] {
            return false;
        }
        const std::byte* const from = frame.data + link.headers.size();
        copy_message(at, from, length);
        publish(link, length);
        return true;
    }

    /// An atomic operation here would wait until the whole copy has reached the other core.
    void free_sent(Packet* packet) {
        if constexpr (Buffers::kTraits.unrefs_unshared) {
            if (!buffers_.exclusive(packet)) {
                return buffers_.unref_unshared(packet);
            }
        }
        buffers_.free(packet);
    }

    void publish(Link& link, std::uint32_t length) {
        link.out.publish(length, link.in.taken());
        link_poller_.counters.tx_packets.add();
    }

    [[gnu::noinline]] void defer(Link& link, Packet* packet) {
        if (backlog_.full()) {
            // The neighbour that is furthest behind pays, and its peer retransmits.
            Link& longest = *std::ranges::max(waiting_, {}, [](const Link* other) { return other->backlog.size(); });
            drop_backlog(longest, longest.backlog.size() / 8 + 1);
        }
        if (link.backlog.empty()) {
            waiting_.push_back(&link);
        }
        backlog_.push(link.backlog, packet);
        link_poller_.counters.tx_waited.add();
        flush(link);
        link_poller_.tend_within(1);
    }

    /// Needs a backlog. True if any of it has left.
    [[gnu::noinline]] bool flush(Link& link) {
        const std::uint32_t before = link.backlog.size();
        while (!link.backlog.empty() && before - link.backlog.size() < kSlots && copy_in(link, link.backlog.front())) {
            free_sent(backlog_.pop(link.backlog));
        }
        if (link.backlog.size() == before) {
            return false;
        }
        if (link.backlog.empty()) {
            std::erase(waiting_, &link);
        }
        link_poller_.notify(link);
        return true;
    }

    void drop_backlog(Link& link, std::uint32_t most) {
        for (; most > 0 && !link.backlog.empty(); --most) {
            buffers_.free(backlog_.pop(link.backlog));
            link_poller_.counters.tx_dropped.add();
        }
        if (link.backlog.empty()) {
            std::erase(waiting_, &link);
        }
    }

    [[gnu::noinline]] void tend() {
        link_poller_.tend();
        while (Link* const link = link_poller_.take_finished()) {
            drop_backlog(*link, UINT32_MAX);
            link_poller_.release(*link);
        }
        if (!waiting_.empty()) {
            // One link at a time, and seldom if it is stuck, so that stopped neighbours cost next to nothing.
            link_poller_.tend_within(flush(*waiting_[++flushed_ % waiting_.size()]) ? 1 : 8);
        }
    }

    Buffers& buffers_;
    LinkPoller& link_poller_;
    bool was_cut_short_ = false;
    Backlog backlog_;
    std::vector<Link*> waiting_;  ///< links with a backlog
    std::size_t flushed_ = 0;
};

}  // namespace bowline::dataplane::host
