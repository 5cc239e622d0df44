#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "dataplane/intrusive_queue.hpp"
#include "dataplane/large_buffer.hpp"
#include "dataplane/multicast/repair_record.hpp"
#include "dataplane/spsc_ring.hpp"
#include "dataplane/topics/cursor.hpp"
#include "protocol/multicast/packets.hpp"
#include "protocol/time.hpp"
#include "protocol/wire/group.hpp"
#include "protocol/wire/header_template.hpp"

namespace bowline::dataplane::multicast {

using protocol::multicast::PacketNumber;
using protocol::multicast::RepairSerial;
using protocol::topics::TopicId;

/// Stores the latest multicast packets of one published topic. The first worker sends and appends them, and every
/// worker reads them for repairs. The writer never waits, so a reader checks after copying that its packet was not
/// overwritten.
class MulticastChannel {
public:
    /// The message at which a packet begins.
    struct Position {
        std::uint64_t number = 0;
        bool is_inside = false;  ///< earlier packets contain the first parts of that message

        /// The first message that begins in the packet or later.
        [[nodiscard]] std::uint64_t first_whole() const { return number + (is_inside ? 1 : 0); }
    };
    /// What one worker's subscribers need from the channel. Only that worker writes it.
    struct alignas(kCacheLine) Demand {
        std::atomic<PacketNumber> fastest{0};  ///< the highest limit of a multicast subscriber; 0: there is none
        std::atomic<PacketNumber> holders{protocol::multicast::kPacketNumberLimit};  ///< the lowest limit of a holder
        /// The earliest message that a subscriber needs which has lost multicast, and hears it again.
        std::atomic<std::uint64_t> resume_at{UINT64_MAX};
        std::atomic<bool> has_unheard{false};
        std::atomic<bool> has_catching_up{false};
    };
    /// Only the MulticastSender uses this state.
    struct SendState {
        topics::TopicCursor cursor;
        std::array<protocol::wire::HeaderTemplate, protocol::multicast::kLines> headers;
        std::uint64_t headers_mac = 0;  ///< the source address in `headers`
        PacketNumber limit = 0;
        protocol::Time heartbeat_at = protocol::Time::never();
        protocol::Duration heartbeat_gap;
        bool has_subscribers = false;
        bool has_unheard = false;
    };

    /// `content_bytes` is the size of a full packet's content. Reserves address space; see has_memory().
    MulticastChannel(TopicId id, const topics::LogView& view, std::size_t content_bytes, std::size_t workers);
    [[nodiscard]] bool has_memory() const { return !memory_.bytes().empty(); }

    /// For another topic: more memory if its log needs that, and otherwise none. Pass it to swap_memory().
    [[nodiscard]] LargeBuffer memory_for(const topics::LogView& view) const;

    // — any worker —

    /// It keeps fewer packets than this, and of large ones only about as many bytes as its log has.
    [[nodiscard]] PacketNumber history() const { return mask_ + 1; }
    [[nodiscard]] PacketNumber next() const { return next_.load(std::memory_order_acquire); }
    /// `packet` must be at most next(). Returns nothing if the packet has been overwritten.
    [[nodiscard]] std::optional<Position> position_of(PacketNumber packet) const;
    /// Copies the content of a packet below next(). Returns its size, or 0 if it was overwritten or skipped.
    std::size_t copy(PacketNumber packet, std::byte* out) const;
    /// The last stored packet from `least` on that a subscriber can begin with if it has all messages before `number`.
    /// Nothing if there is none, if a number after it was skipped, or if it is about to be overwritten.
    [[nodiscard]] std::optional<PacketNumber> packet_for(std::uint64_t number, PacketNumber least) const;
    [[nodiscard]] RepairRecord& record_of(PacketNumber packet) const;

    // — the first worker —

    /// Stores the next packet. Empty content skips a number, which makes every subscriber fall back to unicast.
    void append(std::span<const std::byte> content, Position after);
    /// Its topic is closed, and no worker has a subscriber left. The packets' numbers go on for the next topic, so that
    /// a late packet of this one is too old for every subscriber.
    void vacate();
    /// Only after vacate(), with the arguments and the result of memory_for(). Does nothing if `larger` is empty.
    void swap_memory(LargeBuffer& larger, const topics::LogView& view);
    /// Its content does not matter after vacate().
    [[nodiscard]] std::span<std::byte> memory() const { return memory_.bytes(); }

    const TopicId topic;
    topics::LogView log;                                                      ///< read only while there are subscribers
    std::array<protocol::wire::Group, protocol::multicast::kLines> groups{};  ///< set before any worker sees this
    std::vector<Demand> demands;                                              ///< by worker
    /// A channel without subscribers is paused. To resume it, a worker sets `seek_to` to a subscriber's next message.
    std::atomic<bool> is_paused{true};
    std::atomic<std::uint64_t> seek_to{0};
    std::atomic<bool> is_held{false};           ///< a subscriber that holds the publisher limits the channel
    std::atomic<bool> wants_heartbeats{false};  ///< restarts the heartbeats with the shortest gap
    std::atomic<bool> is_restricted{false};     ///< it sends no messages, whoever wants them

    alignas(kCacheLine) SendState sending;
    QueueLink<MulticastChannel> watched;
    QueueLink<MulticastChannel> ready;

private:
    struct Entry {
        std::atomic<std::uint64_t> position;  ///< 2 * number + is_inside
        std::atomic<std::uint64_t> extent;    ///< a place in the ring, plus the content's size * 2^32
    };
    /// A place in the ring is an offset into the memory, plus this for each lap. It wraps.
    static constexpr std::uint64_t kLap = std::uint64_t{1} << 48U;

    [[nodiscard]] static std::size_t packets_for(const topics::LogView& view);
    [[nodiscard]] std::size_t bytes_for(const topics::LogView& view) const;
    [[nodiscard]] std::size_t tables_bytes() const;
    /// Call after reading content: whether it will outlast `margin` more bytes.
    [[nodiscard]] bool has_content(std::uint64_t extent, std::size_t margin) const;
    void lay_out(const topics::LogView& view);
    [[nodiscard]] Entry& entry(PacketNumber packet) const;
    /// Call after reading a packet, to check that it was not overwritten meanwhile.
    [[nodiscard]] bool is_stored(PacketNumber packet) const;

    const std::size_t content_bytes_;
    LargeBuffer memory_;  ///< the entries, the records of repairs, and a ring of contents
    PacketNumber mask_ = 0;
    std::uint32_t offset_max_ = 0;          ///< the last at which a full packet fits
    std::atomic<PacketNumber> skipped_{0};  ///< the last number that has no packet
    alignas(kCacheLine) std::atomic<PacketNumber> next_{1};
    std::atomic<std::uint64_t> place_{0};  ///< for the next content; the ring has room for a full packet there
};

}  // namespace bowline::dataplane::multicast
