#pragma once

#include <algorithm>
#include <array>
#include <cstring>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "dataplane/dpdk/dpdk_port.hpp"
#include "dataplane/steering_port.hpp"
#include "dataplane/worker/worker.hpp"
#include "tests/dataplane/dpdk/eal_fixture.hpp"

namespace bowline::dataplane::dpdk {

using protocol::Duration;
using protocol::Time;

/// The workers' test traffic: messages that start with their number.
struct Talk {
    std::uint64_t messages = 0;                              ///< to each peer
    std::size_t (*size_of)(std::uint64_t number) = nullptr;  ///< message size in bytes, at least 8
};

/// A node with a multi-queue device, one worker per queue pair, and an inline application that floods all peers and
/// counts bad messages. Each worker may run on its own thread.
template <typename P>
class SeveralWorkers {
public:
    using Port = SteeringPort<P>;
    static constexpr std::uint16_t kPeers = 4;

    SeveralWorkers(const std::string& device, std::uint8_t host, std::uint16_t workers, Talk talk)
        : host_(host), talk_(talk), device_(open_device(device, options(workers))), ways_(Spread(workers, kPeers)) {
        WorkerConfig config;
        config.settings.window_pkts = 64;
        config.settings.send_queue_pkts = 64;
        config.settings.message_max = 1U << 16U;
        config.peers = kPeers;
        config.workers = workers;
        config.incarnation = host;
        config.ip = {0x0A00'0000U + host};
        config.udp_port = kUdpPort;
        config.data_packets_max = 1000;
        for (std::uint16_t i = 0; i < workers; ++i) {
            config.number = i;
            commands_.push_back(std::make_unique<SpscRing<Command>>(64));
            notices_.push_back(std::make_unique<SpscRing<Notice>>(64));
            ports_.push_back(std::make_unique<Port>(ways_, i, *device_, i));
            workers_.push_back(std::make_unique<Worker<Port>>(*ports_[i], config, *commands_[i], *notices_[i],
                                                              activity_, protocol::Random(host * 10U + i), Time()));
        }
    }

    /// Our peer `own` is the other end's peer `theirs`.
    void associate(PeerIndex own, PeerIndex theirs, std::uint8_t other_host) {
        const std::uint16_t owner = ways_.spread().owner(own);
        Command command;
        command.peer = own;
        command.kind = Command::Kind::set_endpoints;
        command.endpoints.src_ip = protocol::wire::Ipv4Address{0x0A00'0000U + host_};
        command.endpoints.dst_ip = protocol::wire::Ipv4Address{0x0A00'0000U + other_host};
        command.endpoints.src_port = command.endpoints.dst_port = kUdpPort;
        ASSERT_TRUE(commands_[owner]->try_push(command));
        command.kind = Command::Kind::associate;
        command.association.local_slot = static_cast<std::uint16_t>(2 * own);
        command.association.local_tag = 100U * host_ + own;
        command.association.remote_slot = static_cast<std::uint16_t>(2 * theirs);
        command.association.remote_tag = 100U * other_host + theirs;
        command.association.peer_incarnation = other_host;
        command.association.peer_stream_id = 7;
        command.association.packet_bytes_max = 1400;
        command.association.peer_window_pkts = 16;
        command.association.message_max = 1U << 16U;
        command.association.peer_ack_delay = Duration::us(25);
        ASSERT_TRUE(commands_[owner]->try_push(command));
    }

    /// One turn of a worker and of the application with its peers.
    void turn(std::size_t number, Time now) {
        Worker<Port>& worker = *workers_[number];
        for (PeerIndex peer = 0; peer < kPeers; ++peer) {
            if (ways_.spread().owner(peer) == number) {
                send(worker, peer, now);
            }
        }
        worker.receive(now);
        worker.read(
            256,
            [this](PeerIndex peer, const std::byte* bytes, std::uint32_t size, std::uint64_t message, Packet*) {
                std::uint64_t said = 0;
                std::memcpy(&said, bytes, sizeof said);
                Seen& seen = seen_[peer];
                const bool right = message == seen.received + 1 && said == message && size == talk_.size_of(message);
                seen.wrong += right ? 0U : 1U;
                seen.received = message;
            },
            [this](PeerIndex peer, const PeerEvent& event) {
                const bool first_up = event.kind == PeerEvent::Kind::up && !std::exchange(seen_[peer].up, true);
                seen_[peer].wrong += first_up ? 0U : 1U;
            });
        worker.send(now);
        worker.finish_batch();
    }
    void turn(Time now) {
        for (std::size_t i = 0; i < workers_.size(); ++i) {
            turn(i, now);
            workers_[i]->check_invariants();
        }
    }

    /// Every message has arrived, and all of ours are acknowledged.
    [[nodiscard]] bool done() const {
        return received() == kPeers * talk_.messages &&
               std::ranges::all_of(workers_, [](const auto& worker) { return worker->drained(); });
    }
    [[nodiscard]] std::uint64_t received() const { return sum(&Seen::received); }
    [[nodiscard]] std::uint64_t wrong() const { return sum(&Seen::wrong); }
    [[nodiscard]] const Port& port(std::size_t worker) const { return *ports_[worker]; }
    void add_figures(WorkerSnapshot& to) const {
        for (const auto& worker : workers_) {
            worker->copy_figures(to, 0, kPeers + 1U);
        }
    }
    /// Destroys everything but the device. Returns the number of packets missing from its pool.
    std::uint32_t end() {
        workers_.clear();
        ports_.clear();
        return device_->info().pool_packets - device_->pool_available();
    }

private:
    static constexpr std::uint16_t kUdpPort = 7727;

    /// Per-peer state, aligned to avoid false sharing.
    struct alignas(kCacheLine) Seen {
        std::uint64_t sent = 0;
        std::uint64_t received = 0;
        std::uint64_t wrong = 0;
        bool up = false;
    };

    static DeviceOptions options(std::uint16_t workers) {
        DeviceOptions options = small_device();
        options.queue_pairs = workers;
        options.pool_packets = 4095;
        return options;
    }
    void send(Worker<Port>& worker, PeerIndex peer, Time now) {
        Seen& seen = seen_[peer];
        for (int burst = 0; burst < 20 && seen.sent < talk_.messages; ++burst) {
            const std::uint64_t next = seen.sent + 1;
            std::array<std::byte, 8192> message;
            std::memcpy(message.data(), &next, sizeof next);
            std::uint64_t number = 0;
            if (worker.offer(peer, now, message.data(), talk_.size_of(next), number) != Offer::accepted) {
                return;
            }
            seen.wrong += number != next ? 1U : 0U;
            seen.sent = next;
        }
    }
    [[nodiscard]] std::uint64_t sum(std::uint64_t Seen::*field) const {
        std::uint64_t all = 0;
        for (const Seen& seen : seen_) {
            all += seen.*field;
        }
        return all;
    }

    std::uint8_t host_;
    Talk talk_;
    std::unique_ptr<Device> device_;
    HandOver ways_;
    std::vector<std::unique_ptr<SpscRing<Command>>> commands_;
    std::vector<std::unique_ptr<SpscRing<Notice>>> notices_;
    std::vector<PeerActivity> activity_ = std::vector<PeerActivity>(kPeers);
    std::vector<std::unique_ptr<Port>> ports_;
    std::vector<std::unique_ptr<Worker<Port>>> workers_;
    std::array<Seen, kPeers> seen_;
};

}  // namespace bowline::dataplane::dpdk
