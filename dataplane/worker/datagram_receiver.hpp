#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "dataplane/ingest/inbox.hpp"
#include "dataplane/worker/core.hpp"
#include "dataplane/worker/packet_receiver.hpp"
#include "protocol/wire/udp_frame.hpp"

namespace bowline::dataplane {

/// Receives the datagrams that belong to no association: those of the ingests' lines, and of the topics' multicast
/// groups. It comes before the PacketReceiver, which counts what is refused here.
template <Port P>
class DatagramReceiver {
public:
    /// Takes such datagrams from the front of `packets`, which is not empty. Returns how many.
    [[nodiscard]] static std::size_t receive(WorkerCore<P>& core, std::span<Packet* const> packets) {
        if (core.topics == nullptr) {
            return 0;
        }
        if (ingest::Inbox* const to = core.topics->ingest_inbox) {
            if (Packet* const* const rest =
                    receive_lines<true>(core, *to, packets.data(), packets.data() + packets.size());
                rest != packets.data()) {
                if (to->end_burst()) {
                    core.topics->release_inbox_soon();
                }
                return static_cast<std::size_t>(rest - packets.data());
            }
        }
        return core.topics->multicast_endpoint() != nullptr && receive_from_group(core, packets.front()) ? 1 : 0;
    }

private:
    enum class Checksums : std::uint8_t { hold, bad_ip, bad_udp, no_udp };

    enum class Outcome : std::uint8_t { taken, of_no_line, unusual };

    [[nodiscard]] static bool takes_version_of(const WorkerCore<P>& core, const wire::UdpFrame& udp) {
        return !udp.is_v6 || core.config.ip6;
    }
    /// Whether the device has verified both checksums, or cannot damage a frame.
    [[nodiscard]] static bool is_trusted(WorkerCore<P>& core, Packet* packet) {
        if (!core.config.verify_checksums) {
            return true;
        }
        const RxFrame frame = core.port.rx_frame(packet);
        return frame.ip_checksum == RxChecksum::good && frame.udp_checksum == RxChecksum::good;
    }
    [[nodiscard]] static Checksums verify(WorkerCore<P>& core, Packet* packet, const wire::UdpFrame& udp) {
        const RxFrame frame = core.port.rx_frame(packet);
        if (!needs_checksums(core.config, frame)) {
            return Checksums::hold;
        }
        if (frame.ip_checksum != RxChecksum::good && !udp.ip_checksum_holds()) {
            return Checksums::bad_ip;
        }
        if (!udp.has_udp_checksum()) {
            return Checksums::no_udp;
        }
        return frame.udp_checksum == RxChecksum::good || udp.udp_checksum_holds() ? Checksums::hold
                                                                                  : Checksums::bad_udp;
    }

    /// Returns the first packet that it has not taken. It is compiled twice: the usual datagram needs no call, and so
    /// the loop for that keeps all in registers.
    template <bool kIsUsual>
    [[gnu::flatten, gnu::noinline]] static Packet* const* receive_lines(WorkerCore<P>& core, ingest::Inbox& to,
                                                                        Packet* const* next, Packet* const* end) {
        do {
            Outcome outcome = Outcome::unusual;
            const RxFrame frame = core.port.rx_frame(*next);
            const bool is_udp =
                wire::take_udp_frame<kIsUsual>({frame.data, frame.length}, [&](const wire::UdpFrame& udp) {
                    outcome = receive_line<kIsUsual>(core, to, *next, udp, to.line_of(udp, frame.data));
                    return true;
                });
            if (!is_udp || outcome != Outcome::taken) [[unlikely]] {
                return kIsUsual && outcome != Outcome::of_no_line ? receive_lines<false>(core, to, next, end) : next;
            }
        } while (++next != end);
        return next;
    }

    template <bool kIsUsual>
    static Outcome receive_line(WorkerCore<P>& core, ingest::Inbox& to, Packet* packet, const wire::UdpFrame& udp,
                                std::uint16_t line) {
        if (line == ingest::LineTable::kNoLine || !takes_version_of(core, udp)) [[unlikely]] {
            return Outcome::of_no_line;
        }
        if (kIsUsual && (to.room() == 0 || !is_trusted(core, packet))) [[unlikely]] {
            return Outcome::unusual;
        }
        const Checksums sums = kIsUsual ? Checksums::hold : verify(core, packet, udp);
        if (sums == Checksums::bad_ip) {
            return Outcome::of_no_line;
        }
        if (!kIsUsual && to.room() == 0) {
            to.release_read(core.port);
            if (to.room() == 0) {
                to.count_dropped(line);
                core.port.free(packet);
                return Outcome::taken;
            }
        }
        // Only IPv4 lets a sender leave the checksum out.
        to.take<P>(packet, core.turn_at, udp.payload(), line,
                   sums == Checksums::bad_udp || (sums == Checksums::no_udp && udp.is_v6));
        return Outcome::taken;
    }

    [[gnu::flatten, gnu::noinline]] static bool receive_from_group(WorkerCore<P>& core, Packet* packet) {
        multicast::MulticastEndpoint& endpoint = *core.topics->multicast_endpoint();
        const multicast::Setup& setup = endpoint.context.setup;
        const RxFrame frame = core.port.rx_frame(packet);
        std::span<const std::byte> payload;
        std::uint16_t vlan = 0;
        if (!wire::take_udp_frame({frame.data, frame.length}, [&](const wire::UdpFrame& udp) {
                payload = udp.payload();
                vlan = udp.vlan != 0 ? udp.vlan : wire::kNoVlan;
                return udp.dst_port() == setup.port && udp.dst_ip().is_multicast() && !udp.is_padded &&
                       takes_version_of(core, udp) && verify(core, packet, udp) == Checksums::hold;
            })) {
            return false;
        }
        if constexpr (P::kTraits.keeps_arrivals) {
            if (core.config.arrival_times) {
                endpoint.dispatcher.set_arrival(payload, P::arrival_ns(packet));
            }
        }
        if (vlan == setup.lines.front().vlan || vlan == setup.lines.back().vlan) {
            core.topics->receive_from_group(core.turn_at, payload);
        } else {
            ++core.counters.rx_wrong_vlan;
        }
        core.port.free(packet);
        return true;
    }
};

}  // namespace bowline::dataplane
