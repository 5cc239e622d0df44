#pragma once

#include <array>
#include <bit>
#include <chrono>
#include <cstring>
#include <memory>
#include <vector>

#include "dataplane/worker/worker.hpp"

namespace bowline::bench {

using dataplane::Command;
using dataplane::kTxHeadroom;
using dataplane::Notice;
using dataplane::Packet;
using dataplane::RxChecksum;
using dataplane::RxFrame;
using dataplane::SpscRing;
using dataplane::Worker;
using protocol::Duration;
using protocol::Time;

/// A port without a device: buffers come from a stack, and frames are copied through an array, as with memif.
class BenchPort {
public:
    static constexpr std::size_t kBufferBytes = 2048;
    static constexpr std::size_t kWire = 256;

    explicit BenchPort(std::size_t packets) : buffers_(packets) {
        for (Buffer& buffer : buffers_) {
            free_.push_back(&buffer);
        }
    }
    void join(BenchPort& other) { other_ = &other; }
    /// Sets the delivery delay for later frames.
    void set_delay(std::chrono::nanoseconds delay) { delay_ = delay; }
    /// Whether a frame is ready to receive.
    [[nodiscard]] bool has_arrived() const {
        return read_ != written_ && (delay_.count() == 0 || Clock::now() >= wire_[read_ % kWire].arrives_at);
    }

    static constexpr dataplane::PortTraits kTraits{};

    std::uint16_t rx_burst(Packet** packets, std::uint16_t count) {
        std::uint16_t n = 0;
        for (; n < count && has_arrived(); ++n, ++read_) {
            Buffer* buffer = take();
            const Frame& frame = wire_[read_ % kWire];
            buffer->length = frame.length;
            std::memcpy(buffer->bytes.data() + kTxHeadroom, frame.bytes.data(), frame.length);
            packets[n] = packet(buffer);
        }
        return n;
    }
    std::uint16_t tx_burst(Packet** packets, std::uint16_t count) {
        std::uint16_t n = 0;
        for (; n < count && other_->written_ - other_->read_ < kWire; ++n, ++other_->written_) {
            Buffer* buffer = this->buffer(packets[n]);
            Frame& frame = other_->wire_[other_->written_ % kWire];
            frame.length = buffer->length;
            std::memcpy(frame.bytes.data(), buffer->bytes.data() + buffer->start, buffer->length);
            if (delay_.count() != 0) {
                frame.arrives_at = Clock::now() + delay_;
            }
            free(packets[n]);
        }
        return n;
    }
    Packet* alloc() { return free_.empty() ? nullptr : packet(take()); }
    void free(Packet* p) {
        Buffer* b = buffer(p);
        if (--b->references == 0) {
            free_.push_back(b);
        }
    }
    void free_bulk(Packet** packets, std::uint32_t count) {
        for (std::uint32_t i = 0; i < count; ++i) {
            free(packets[i]);
        }
    }
    void ref(Packet* p) { ++buffer(p)->references; }
    bool exclusive(Packet* p) { return buffer(p)->references == 1; }
    RxFrame rx_frame(Packet* p) {
        return {buffer(p)->bytes.data() + kTxHeadroom, buffer(p)->length, RxChecksum::unknown, RxChecksum::unknown};
    }
    std::byte* payload(Packet* p) { return buffer(p)->bytes.data() + kTxHeadroom; }
    [[nodiscard]] std::uint32_t payload_capacity() const { return kBufferBytes - kTxHeadroom; }
    void seal(Packet* p, std::uint32_t header_bytes, std::uint32_t payload_bytes) {
        buffer(p)->start = static_cast<std::uint32_t>(kTxHeadroom) - header_bytes;
        buffer(p)->length = header_bytes + payload_bytes;
    }
    void seal_with_checksum(Packet* p, std::uint32_t header_bytes, std::uint32_t payload_bytes) {
        seal(p, header_bytes, payload_bytes);
    }
    [[nodiscard]] bool checksum_offload() const { return false; }

private:
    using Clock = std::chrono::steady_clock;
    struct Buffer {
        std::uint32_t references = 0;
        std::uint32_t start = 0;
        std::uint32_t length = 0;
        std::array<std::byte, kBufferBytes> bytes;
    };
    struct Frame {
        Clock::time_point arrives_at;
        std::uint32_t length = 0;
        std::array<std::byte, kBufferBytes> bytes;
    };
    Buffer* take() {
        Buffer* b = free_.back();
        free_.pop_back();
        b->references = 1;
        return b;
    }
    static Packet* packet(Buffer* b) { return reinterpret_cast<Packet*>(b); }
    static Buffer* buffer(Packet* p) { return reinterpret_cast<Buffer*>(p); }

    std::vector<Buffer> buffers_;
    std::vector<Buffer*> free_;
    BenchPort* other_ = nullptr;
    std::vector<Frame> wire_{kWire};
    std::chrono::nanoseconds delay_{0};
    std::size_t read_ = 0;
    std::size_t written_ = 0;
};
static_assert(dataplane::Port<BenchPort>);

/// Two nodes on one thread with a shared clock. Each has the given number of peers, all associated. Peers with the same
/// index talk to each other over one shared wire.
template <dataplane::Port P>
class WorkerPairOn {
public:
    /// With `security`, pass dataplane::make_key_table. Other users need not link the cipher.
    explicit WorkerPairOn(std::uint16_t peers = 1, bool ipv6 = false,
                          protocol::Security security = protocol::Security::none,
                          decltype(&dataplane::make_key_table) make_keys = nullptr)
        : ipv6_(ipv6) {
        ports_[0].join(ports_[1]);
        ports_[1].join(ports_[0]);
        for (std::size_t i = 0; i < 2; ++i) {
            dataplane::WorkerConfig config;
            config.peers = peers;
            config.settings.security = security;
            config.incarnation = 100 + i;
            config.add_address(address_of(i));
            config.udp_port = 7727;
            config.write_checksums = config.verify_checksums = false;
            activity_[i] = std::vector<dataplane::PeerActivity>(peers);
            notices_[i] = std::make_unique<SpscRing<Notice>>(std::bit_ceil(dataplane::kNoticesPerPeer * peers + 64U));
            workers_[i] = std::make_unique<Worker<P>>(ports_[i], config, commands_[i], *notices_[i], activity_[i],
                                                      protocol::Random(i), now_,
                                                      make_keys != nullptr ? make_keys(config) : nullptr);
            recorders_[i] = std::make_unique<dataplane::FlightRecorder>(peers, Duration::ms(1));
            workers_[i]->record_to(*recorders_[i]);
        }
        for (std::uint16_t peer = 0; peer < peers; ++peer) {
            for (std::size_t i = 0; i < 2; ++i) {
                associate(i, peer);
                if (make_keys != nullptr) {
                    give_keys(i, peer);
                }
            }
            turn(0, [](const std::byte*, std::size_t) {});
            turn(1, [](const std::byte*, std::size_t) {});
        }
    }

    bool send(std::size_t node, const std::byte* bytes, std::size_t size, std::uint16_t peer = 0) {
        std::uint64_t number = 0;
        return workers_[node]->offer(peer, now_, bytes, size, number) == dataplane::Offer::accepted;
    }
    /// Sets the one-way delay. By default packets arrive immediately.
    void set_wire_delay(std::chrono::nanoseconds delay) {
        ports_[0].set_delay(delay);
        ports_[1].set_delay(delay);
    }
    /// Whether the node has a frame to receive.
    [[nodiscard]] bool has_arrived(std::size_t node) const { return ports_[node].has_arrived(); }
    void pass(Duration time) { now_ = now_ + time; }
    Worker<P>& worker(std::size_t node) { return *workers_[node]; }
    P& port(std::size_t node) { return ports_[node]; }
    [[nodiscard]] Time now() const { return now_; }
    /// Advances the clock to the next turn.
    Time tick() { return now_ = now_ + Duration::ns(500); }

    template <typename OnMessage>
    std::size_t turn(std::size_t node, OnMessage&& on_message) {
        Worker<P>& worker = *workers_[node];
        worker.receive(tick());
        const std::size_t count = worker.read(
            1024,
            [&](dataplane::PeerIndex, const std::byte* bytes, std::uint32_t size, std::uint64_t, Packet*) {
                on_message(bytes, size);
            },
            [](dataplane::PeerIndex, const dataplane::PeerEvent&) {});
        worker.send(now_);
        worker.finish_batch();
        worker.end_turn(now_, true);
        return count;
    }

private:
    [[nodiscard]] protocol::wire::IpAddress address_of(std::size_t node) const {
        const auto host = static_cast<std::uint32_t>(node + 1);
        return ipv6_ ? protocol::wire::IpAddress::from_words({0xFD00'0000, 0, 0, host})
                     : protocol::wire::Ipv4Address{0x0A00'0000 + host};
    }

    void give_keys(std::size_t i, std::uint16_t peer) {
        Command command;
        command.peer = peer;
        command.keys = {.local_id = 1, .remote = {.id = 1, .peer = peer}};
        (i == 0 ? command.keys.sending : command.keys.receiving).fill(std::byte{1});
        for (const Command::Kind kind : {Command::Kind::put_keys, Command::Kind::send_with_keys}) {
            command.kind = kind;
            static_cast<void>(commands_[i].try_push(command));
        }
    }
    void associate(std::size_t i, std::uint16_t peer) {
        Command command;
        command.kind = Command::Kind::set_endpoints;
        command.peer = peer;
        command.endpoints.src_ip = address_of(i);
        command.endpoints.dst_ip = address_of(1 - i);
        command.endpoints.src_port = command.endpoints.dst_port = 7727;
        static_cast<void>(commands_[i].try_push(command));
        command.kind = Command::Kind::associate;
        dataplane::Association& association = command.association;
        association.local_slot = association.remote_slot = static_cast<std::uint16_t>(2 * peer);
        association.local_tag = static_cast<std::uint32_t>(1U + 2U * peer + i);
        association.remote_tag = static_cast<std::uint32_t>(2U + 2U * peer - i);
        association.peer_incarnation = 101 - i;
        association.peer_stream_id = 3;
        association.packet_bytes_max = 1472;
        association.peer_window_pkts = 1024;
        association.message_max = 1U << 20U;
        association.peer_takes_handled = true;
        association.peer_takes_topics = true;
        association.peer_ack_delay = Duration::us(25);
        association.rtt = Duration::us(2);
        static_cast<void>(commands_[i].try_push(command));
    }

    std::array<P, 2> ports_{P(8192), P(8192)};
    std::array<SpscRing<Command>, 2> commands_{SpscRing<Command>(16), SpscRing<Command>(16)};
    std::array<std::unique_ptr<SpscRing<Notice>>, 2> notices_;
    std::array<std::vector<dataplane::PeerActivity>, 2> activity_;
    std::array<std::unique_ptr<dataplane::FlightRecorder>, 2> recorders_;
    Time now_ = Time::at_ns(1'000'000);
    std::array<std::unique_ptr<Worker<P>>, 2> workers_;
    bool ipv6_;
};
using WorkerPair = WorkerPairOn<BenchPort>;

}  // namespace bowline::bench
