// What security adds to a round trip between two workers, against the four calls of the cipher that it needs;
// and whether two workers hold each other up in the cipher.
#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <memory>
#include <span>
#include <vector>

#include <benchmark/benchmark.h>

#include "bench/micro/other_cpu.hpp"
#include "bench/micro/worker_pair.hpp"
#include "dataplane/worker/config.hpp"
#include "dataplane/worker/key_table.hpp"
#include "protocol/security/aes_gcm.hpp"
#include "protocol/security/session.hpp"
#include "protocol/wire/envelope.hpp"
#include "protocol/wire/frame.hpp"
#include "protocol/wire/header.hpp"

namespace bowline::bench {
namespace {

/// The time of one step in the fastest of many short batches, which no other process has interrupted.
class FastestBatch {
public:
    template <typename Step>
    void run(Step&& step) {
        constexpr int kSteps = 64;
        const auto begin = std::chrono::steady_clock::now();
        for (int i = 0; i < kSteps; ++i) {
            step();
        }
        const std::chrono::duration<double, std::nano> taken = std::chrono::steady_clock::now() - begin;
        ns_ = std::min(ns_, taken.count() / kSteps);
    }
    [[nodiscard]] double ns() const { return ns_; }

private:
    double ns_ = std::numeric_limits<double>::max();
};

/// The cipher's part of a packet with one message, on bytes that are ready long before.
class BareCipher {
public:
    BareCipher(std::size_t message_bytes, protocol::Security security)
        : bytes_(protocol::wire::kHeaderBytes + protocol::wire::kFrameHeaderBytes + message_bytes),
          clear_(security == protocol::Security::sealed ? protocol::wire::kHeaderBytes : bytes_) {
        cipher_.expand({}, key_);
    }
    [[nodiscard]] bool seal_and_open() {
        const std::span<const std::byte> clear(plain_.data(), clear_);
        cipher_.encrypt(key_, nonce_.data(), clear, {plain_.data() + clear_, bytes_ - clear_}, sealed_.data(),
                        tag_.data());
        return cipher_.decrypt(key_, nonce_.data(), clear, {sealed_.data(), bytes_ - clear_}, opened_.data(),
                               tag_.data());
    }

private:
    using Buffer = std::array<std::byte, 1536>;
    protocol::AesGcm::Key key_{};
    Buffer plain_{};
    Buffer sealed_{};
    Buffer opened_{};
    std::array<std::byte, protocol::AesGcm::kTagBytes> tag_{};
    std::array<std::byte, protocol::AesGcm::kNonceBytes> nonce_{};
    protocol::AesGcm cipher_ = protocol::AesGcm::get();
    std::size_t bytes_;
    std::size_t clear_;
};

[[gnu::noinline]] bool is_echoed(WorkerPair& pair, std::span<const std::byte> message) {
    pair.send(0, message.data(), message.size());
    pair.turn(0, [](const std::byte*, std::size_t) {});
    pair.turn(1, [&](const std::byte* bytes, std::size_t size) { pair.send(1, bytes, size); });
    return pair.turn(0, [](const std::byte*, std::size_t) {}) == 1;
}

/// `security`: 1 authenticated, 2 sealed.
void security_over_cipher(benchmark::State& state) {
    const std::vector<std::byte> message(static_cast<std::size_t>(state.range(0)), std::byte{1});
    const auto security = static_cast<protocol::Security>(state.range(1));
    const auto plain_pair = std::make_unique<WorkerPair>();
    const auto secured_pair = std::make_unique<WorkerPair>(1, false, security, dataplane::make_key_table);
    BareCipher bare(message.size(), security);
    FastestBatch plain;
    FastestBatch secured;
    FastestBatch cipher;
    bool is_well = true;
    for (auto _ : state) {
        plain.run([&] { is_well &= is_echoed(*plain_pair, message); });
        secured.run([&] { is_well &= is_echoed(*secured_pair, message); });
        cipher.run([&] { is_well &= bare.seal_and_open() && bare.seal_and_open(); });
    }
    if (!is_well) {
        state.SkipWithError("answers are missing");
    }
    state.counters["plain_ns"] = plain.ns();
    state.counters["added_ns"] = secured.ns() - plain.ns();
    state.counters["cipher_ns"] = cipher.ns();
    state.counters["ratio"] = (secured.ns() - plain.ns()) / cipher.ns();
}
BENCHMARK(security_over_cipher)->ArgNames({"message", "security"})->ArgsProduct({{64, 1344}, {1, 2}});

/// Seals one packet with a short message again and again, as one of two workers.
class alignas(64) Sealer {
public:
    explicit Sealer(std::uint16_t number) : number_(number) {
        dataplane::WorkerConfig config;
        config.settings.security = protocol::Security::sealed;
        config.peers = config.workers = 2;
        config.number = number;
        table_ = dataplane::make_key_table(config);
        table_->put(number, 0, {.local_id = 1, .remote = {.id = 1, .peer = 0}});
    }
    void seal() { table_->protect(table_->at(number_, 0), packet_, envelope_.data()); }

private:
    static constexpr std::size_t kBytes = protocol::wire::kHeaderBytes + protocol::wire::kFrameHeaderBytes + 64;
    std::unique_ptr<dataplane::KeyTable> table_;
    std::uint16_t number_;
    std::array<std::byte, kBytes> packet_{};
    std::array<std::byte, kBytes + protocol::wire::kTrailerBytes> envelope_{};
};

/// Sealing while another CPU does the same. Both write the global error code of libipsec-mb.
void security_beside_a_worker(benchmark::State& state) {
    Sealer own(0);
    Sealer other(1);
    const OtherCpu other_cpu([&other] { other.seal(); });
    for (auto _ : state) {
        own.seal();
    }
}
BENCHMARK(security_beside_a_worker);

}  // namespace
}  // namespace bowline::bench
