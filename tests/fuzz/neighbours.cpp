#include "neighbours.hpp"

#include <algorithm>
#include <array>
#include <cstring>
#include <memory>
#include <optional>

#include "../dataplane/test_port.hpp"
#include "dataplane/host/host_port.hpp"

namespace bowline::fuzz {

namespace host = dataplane::host;
namespace wire = protocol::wire;
using dataplane::PeerIndex;
using protocol::Packet;

namespace {

/// A script is a byte for the LinkKind and then moves, each a byte and its arguments. The corpus depends on these
/// numbers, so new ones go at the end.
enum class Move : std::uint8_t {
    // The neighbour that is not to be trusted:
    write_packets,  ///< u8 count, u16 length, u8 size and the first bytes: as a real writer does
    write_word,     ///< u8 slot and u8 sequence, both from the next to be read; u16 length, u16 taken
    write_offset,   ///< u8 slot likewise, u32 offset, u32 checksum
    write_bytes,    ///< u8 ring, u32 offset in its RingMemory, u8 size, bytes
    write_taken,    ///< u8 ring, i8 difference
    write_wishes,   ///< u8 requests in both rings, u8 bells
    read,           ///< u8 packets
    // The port:
    turn,    ///< u8 packets at most
    idle,    ///< for as many turns as lie between two reviews of the links
    sleep,   ///< prepares to
    send,    ///< u8 neighbour, u8 count, u16 length
    starve,  ///< or have packets again
    detach,  ///< the first neighbour
    // The honest neighbour:
    honest_packets,  ///< u8 count, u16 length
    count,
};

enum class LinkKind : std::uint8_t { member, member_with_checksums, whole_frames, count };

constexpr PeerIndex kLiar = 0;
constexpr PeerIndex kHonest = 1;
constexpr std::uint32_t kLengthMax = 1400;
constexpr std::uint32_t kBacklogPackets = 16;
constexpr std::uint16_t kBurstMax = 32;

std::uint32_t ring_checksum(ByteView packet) { return wire::checksum_fold(wire::checksum_add(packet.size(), packet)); }

std::uint32_t any_length(Input& input) {
    constexpr std::uint32_t kLeast = wire::kHeaderBytes;
    return kLeast + input.u16() % (kLengthMax - kLeast + 1);
}

/// A DATA header for a slot of `peer`, and filling.
Bytes make_packet(PeerIndex peer, std::uint32_t number, std::uint32_t length) {
    Bytes packet(length, static_cast<std::byte>(number));
    wire::encode(wire::Header{.slot = static_cast<std::uint16_t>(2 * peer), .seqno = number}, packet.data());
    return packet;
}

/// Both ends of one link. The port reads ring 0.
struct Neighbour {
    Neighbour(PeerIndex id, LinkKind kind, host::PairMemory& pair, host::BellWord& port_bells)
        : memory(pair), ours(pair, 0, bells, 0, -1), theirs(pair, 1, port_bells, id, -1) {
        ours.id = id;
        (kind == LinkKind::member_with_checksums ? ours.checked_bytes_max : ours.packet_bytes_max) = kLengthMax;
        if (kind != LinkKind::whole_frames) {
            const wire::MacAddress mac = wire::host_mac(id);
            ours.headers = wire::HeaderTemplate({.src_mac = mac, .dst_mac = mac, .src_ip = {}, .dst_ip = {}});
        }
    }

    /// False if the ring is full.
    bool write(ByteView packet) {
        const auto length = static_cast<std::uint32_t>(packet.size());
        const bool is_checked = ours.checked_bytes_max != 0;
        std::byte* const at = theirs.out.try_claim(is_checked ? std::max(length, host::kInlineBytes + 1) : length);
        if (at == nullptr) {
            return false;
        }
        std::ranges::copy(packet, at);
        if (is_checked) {
            theirs.out.set_checksum(ring_checksum(packet));
        }
        theirs.out.publish(length | (is_checked ? host::SlotWord::kChecked : 0), theirs.in.taken());
        host::LinkPoller::notify_without_waking(theirs);
        return true;
    }

    /// What a ring holds under this sequence number; nothing if that is no packet.
    [[nodiscard]] std::optional<ByteView> packet_in(std::size_t side, std::uint32_t sequence) const {
        const host::RingMemory& ring = memory.towards[side];
        const host::Slot& slot = ring.slots[sequence % host::kSlots];
        const host::SlotWord word{slot.word.load()};
        const bool is_checked = (word.length() & host::SlotWord::kChecked) != 0;
        const std::size_t length = word.length() & ~host::SlotWord::kChecked;
        // The shortest is an empty frame. What is too short for a Bowline header is the worker's to refuse.
        if (word.sequence() != sequence || length < wire::kEthernetBytes) {
            return std::nullopt;
        }
        if (!is_checked && length <= host::kInlineBytes) {
            return ByteView(slot.bytes).first(length);
        }
        const std::size_t offset = wire::load_le32(slot.bytes.data());
        if (length > (is_checked ? ours.checked_bytes_max : ours.packet_bytes_max) ||
            offset + length > ring.data.size()) {
            return std::nullopt;
        }
        const ByteView packet = ByteView(ring.data).subspan(offset, length);
        const bool holds = !is_checked || ring_checksum(packet) == wire::load_le32(&slot.bytes[4]);
        return holds ? std::optional(packet) : std::nullopt;
    }

    [[nodiscard]] bool speaks_for_another(ByteView packet) const {
        if (packet.size() < wire::kHeaderBytes) {
            return false;
        }
        const wire::Header header = wire::load_header(packet.data());
        const bool has_slot = wire::load_u8(packet.data()) == wire::kMagicVersion &&
                              header.type >= wire::Type::hello_done && header.type != wire::Type::reset &&
                              header.type != wire::Type::cast_data && header.type <= wire::Type::cast_report;
        return ours.headers.size() != 0 && has_slot && dataplane::peer_of_slot(header.slot) != ours.id;
    }

    /// Adds the frames that the port must have made of what it has taken since the last call.
    void expect_frames(std::vector<Bytes>& frames) {
        for (; checked != ours.in.taken(); ++checked) {
            const std::optional<ByteView> packet = packet_in(0, checked);
            BOWLINE_CHECK(packet.has_value());
            if (!speaks_for_another(*packet)) {
                Bytes frame(wire::HeaderTemplate::kWriteBytes);
                frame.insert(frame.end(), packet->begin(), packet->end());
                std::byte* const payload = frame.data() + wire::HeaderTemplate::kWriteBytes;
                std::byte* const begin =
                    ours.headers.size() != 0 ? ours.headers.write(payload, packet->size()) : payload;
                frames.emplace_back(begin, payload + packet->size());
            }
        }
    }

    host::PairMemory& memory;
    host::BellWord bells{0};
    host::Link ours;
    host::Link theirs;
    std::uint32_t checked = host::kFirstSequence;
};

/// Kept between inputs, since it is large, but as new for each.
host::PairMemory& fresh_memory(PeerIndex id) {
    static const auto pairs = std::make_unique<std::array<host::PairMemory, 2>>();
    host::PairMemory& pair = (*pairs)[id];
    for (host::RingMemory& ring : pair.towards) {
        ring.requests = 0;
        ring.format();
    }
    if (id == kLiar) {  // nothing else is read before it is written
        std::memset(static_cast<void*>(pair.towards.data()), 0, sizeof(host::RingMemory));
        pair.towards[0].format();
    }
    return pair;
}

class Neighbourhood {
public:
    explicit Neighbourhood(LinkKind kind)
        : liar_(kLiar, kind, fresh_memory(kLiar), bells_),
          honest_(kHonest, LinkKind::member, fresh_memory(kHonest), bells_) {
        port_.join(link_poller_, kLiar, kBacklogPackets);
        link_poller_.attach(liar_.ours);
        link_poller_.attach(honest_.ours);
    }

    void move(Input& input);
    void check_end();

private:
    void write_packets(Input& input);
    void scribble(Move move, Input& input);
    void turn(std::uint16_t most);
    void idle();
    void send(Neighbour& to, std::uint32_t length);

    host::BellWord bells_{0};
    Neighbour liar_;
    Neighbour honest_;
    host::LinkPoller link_poller_{2, bells_};
    dataplane::Wire no_device_{2};
    host::HostPort<dataplane::TestPort> port_{kBacklogPackets + 2U * kBurstMax, no_device_, no_device_};
    std::array<Packet*, kBurstMax> burst_{};
    std::uint32_t packets_made_ = 0;
    bool has_scribbled_ = false;
    bool is_detached_ = false;
};

void Neighbourhood::move(Input& input) {
    switch (const auto move = input.choice<Move>()) {
        case Move::write_packets:
            return write_packets(input);
        case Move::read:
            for (unsigned left = input.u8(); left > 0 && liar_.theirs.has_packet(); --left) {
                liar_.theirs.in.pop();
            }
            return liar_.theirs.in.release();
        case Move::turn:
            return turn(static_cast<std::uint16_t>(1 + input.u8() % kBurstMax));
        case Move::idle:
            return idle();
        case Move::sleep:
            static_cast<void>(link_poller_.prepare_to_sleep());
            return;
        case Move::send: {
            Neighbour& to = input.u8() % 2 == 0 ? liar_ : honest_;
            const unsigned count = 1 + input.u8() % (2 * host::kSlots);
            const std::uint32_t length = any_length(input);
            for (unsigned i = 0; i < count; ++i) {
                send(to, length);
            }
            return;
        }
        case Move::starve:
            port_.starve = !port_.starve;
            return;
        case Move::detach:
            if (!std::exchange(is_detached_, true)) {
                link_poller_.detach(liar_.ours);
            }
            return;
        case Move::honest_packets: {
            unsigned count = 1 + input.u8() % host::kSlots;
            const std::uint32_t length = any_length(input);
            while (count-- > 0 && honest_.write(make_packet(kHonest, ++packets_made_, length))) {
            }
            return;
        }
        default:
            return scribble(move, input);
    }
}

void Neighbourhood::write_packets(Input& input) {
    unsigned count = 1 + input.u8() % host::kSlots;
    Bytes packet = make_packet(kLiar, ++packets_made_, any_length(input));
    const ByteView start = input.bytes(input.u8());
    std::copy_n(start.begin(), std::min(start.size(), packet.size()), packet.begin());
    while (count-- > 0 && liar_.write(packet)) {
    }
}

void Neighbourhood::scribble(Move move, Input& input) {
    has_scribbled_ = true;
    const std::uint32_t next = liar_.ours.in.taken();
    const std::uint8_t place = input.u8();
    host::Slot& slot = liar_.memory.towards[0].slots[(next + place) % host::kSlots];
    host::RingMemory& ring = liar_.memory.towards[place % 2];
    if (move == Move::write_word) {
        const std::uint32_t sequence = next + input.u8();
        const std::uint32_t length = input.u16();
        slot.word = host::SlotWord::make(sequence, length, input.u16()).value;
    } else if (move == Move::write_offset) {
        wire::store_le32(slot.bytes.data(), input.u32());
        wire::store_le32(&slot.bytes[4], input.u32());
    } else if (move == Move::write_bytes) {
        const std::span<std::byte> rest =
            std::as_writable_bytes(std::span(&ring, 1)).subspan(input.u32() % sizeof ring);
        const ByteView bytes = input.bytes(input.u8());
        std::copy_n(bytes.begin(), std::min(bytes.size(), rest.size()), rest.begin());
    } else if (move == Move::write_taken) {
        ring.taken += static_cast<std::uint32_t>(static_cast<std::int8_t>(input.u8()));
    } else {
        liar_.memory.towards[0].requests = liar_.memory.towards[1].requests = place;
        bells_ = input.u8() * std::uint64_t{0x0101'0101'0101'0101};
    }
}

void Neighbourhood::turn(std::uint16_t most) {
    const std::uint16_t count = port_.rx_burst(burst_.data(), most);
    BOWLINE_CHECK(count <= most);
    if (count == 0 && liar_.checked == liar_.ours.in.taken() && honest_.checked == honest_.ours.in.taken()) {
        return;  // most turns, which must be quick
    }
    std::vector<Bytes> frames;
    for (Packet* const packet : std::span(burst_).first(count)) {
        const dataplane::RxFrame frame = port_.rx_frame(packet);
        frames.emplace_back(frame.data, frame.data + frame.length);
        port_.free(packet);
    }
    std::vector<Bytes> expected;
    liar_.expect_frames(expected);
    honest_.expect_frames(expected);
    BOWLINE_CHECK(std::ranges::is_permutation(frames, expected));
}

void Neighbourhood::idle() {
    for (std::uint32_t i = 0; i < host::LinkPoller::kTurnsPerReview; ++i) {
        turn(kBurstMax);
    }
}

void Neighbourhood::send(Neighbour& to, std::uint32_t length) {
    Packet* packet = port_.alloc();
    if (packet == nullptr) {
        return;
    }
    const Bytes bytes = make_packet(0, ++packets_made_, length);
    std::ranges::copy(bytes, port_.payload(packet));
    const auto header_bytes = static_cast<std::uint32_t>(to.ours.headers.size());
    if (header_bytes != 0) {
        to.ours.headers.write(port_.payload(packet), length);
    }
    port_.seal(packet, header_bytes, length);
    BOWLINE_CHECK(port_.tx_burst(&packet, 1) == 1);
    if (&to == &honest_) {
        const std::optional<ByteView> arrived = honest_.packet_in(1, honest_.theirs.in.taken());
        BOWLINE_CHECK(arrived && std::ranges::equal(*arrived, bytes));
        honest_.theirs.in.pop();
        honest_.theirs.in.release();
    }
}

void Neighbourhood::check_end() {
    port_.starve = false;
    if (honest_.ours.has_packet()) {
        idle();  // its sweep finds a link whose bell has been wiped
    }
    // A turn takes a packet, or breaks a link off.
    for (std::uint32_t i = 0; i <= 2 * host::kSlots && honest_.ours.has_packet(); ++i) {
        turn(kBurstMax);
    }
    BOWLINE_CHECK(!honest_.ours.has_packet() && !honest_.ours.broken);
    BOWLINE_CHECK(has_scribbled_ || !liar_.ours.broken);
    port_.leave();
    BOWLINE_CHECK(port_.free_packets() == port_.packets());
}

}  // namespace

void share_memory(Input& input) {
    Neighbourhood neighbourhood(input.choice<LinkKind>());
    while (!input.done()) {
        neighbourhood.move(input);
    }
    neighbourhood.check_end();
}

}  // namespace bowline::fuzz
