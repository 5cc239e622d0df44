// An ingest beside the raw device, over memif: the time from the exchange's transmission to the handler, and the rate.
// Each sample has two fresh processes, pinned to CPUs 0 and 1, and the two kinds of receiver alternate.
//
//   ingest-bench [ROUNDS [DATAGRAM_BYTES [FILE]]]    FILE gets the samples as JSON, for ../figures.sh
#include <algorithm>
#include <array>
#include <bit>
#include <csignal>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <fstream>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <sched.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "bowline/bowline.hpp"
#include "dataplane/device/device_spec.hpp"
#include "dataplane/dpdk/device.hpp"
#include "dataplane/dpdk/dpdk_port.hpp"
#include "dataplane/dpdk/eal/eal.hpp"
#include "os/cycle_clock.hpp"
#include "protocol/wire/bytes.hpp"
#include "protocol/wire/group.hpp"
#include "protocol/wire/header_template.hpp"

namespace bowline::bench {
namespace {

namespace dpdk = dataplane::dpdk;
namespace wire = protocol::wire;

constexpr std::uint64_t kWarmUp = 5'000;
constexpr std::uint64_t kTimed = 20'000;       // one every 10 microseconds
constexpr std::uint64_t kFlooded = 2'000'000;  // as fast as the device takes them
constexpr std::uint64_t kAll = kWarmUp + kTimed + kFlooded;
constexpr std::uint32_t kFrameHeaders = 42;
constexpr std::size_t kTicksAt = 22;  // in the datagram's one message
constexpr std::uint16_t kFeedBurst = 32;

struct Sample {
    bool is_listening = false;  ///< set by the receiver, in shared memory
    double p50_ns = 0;
    double p99_ns = 0;
    double per_second = 0;
};

template <typename T>
T or_exit(Result<T> result) {
    if (!result) {
        std::fprintf(stderr, "ingest-bench: %s\n", result.error().message.c_str());
        _exit(1);
    }
    return *std::move(result);
}

std::unique_ptr<dpdk::Device> open_raw(const std::string& device) {
    const dataplane::DeviceSpec spec = or_exit(dataplane::parse_device_spec(device));
    dpdk::EalOptions eal;
    eal.memory_mb = eal.ordinary_memory_mb = 128;
    or_exit(dpdk::start_eal(eal, {&spec, 1}));
    dpdk::DeviceOptions options;
    options.pool_packets = 8192;
    return or_exit(dpdk::Device::open(spec, options));
}

void pin(std::size_t cpu) {
    cpu_set_t cpus;
    CPU_ZERO(&cpus);
    CPU_SET(cpu, &cpus);
    sched_setaffinity(0, sizeof cpus, &cpus);
}

/// Sends MoldUDP64 until it is killed.
void be_exchange(const std::string& socket, std::uint32_t bytes, const os::CycleClock& clock,
                 const volatile Sample& sample) {
    const std::unique_ptr<dpdk::Device> device = open_raw("memif:" + socket + ",role=client");
    const std::unique_ptr<dataplane::PortThread> thread = device->enter_thread();
    dpdk::DpdkPort port(*device);
    const wire::HeaderTemplate headers(wire::endpoints_to_group(
        {{2, 0, 0, 0, 0, 9}}, {wire::Ipv4Address{0xC612'0009}, 9}, {wire::Ipv4Address{0xEF00'0001}, 5000}, 1));
    while (!sample.is_listening || !device->link().up) {
        usleep(1000);
    }
    usleep(100'000);
    pin(0);
    std::array<protocol::Packet*, kFeedBurst> packets{};
    for (std::uint64_t number = 1, last = 0; number <= kAll;) {
        const bool is_timed = number <= kWarmUp + kTimed;
        const std::uint16_t count = is_timed ? 1 : kFeedBurst;
        for (protocol::Packet*& packet : std::span(packets).first(count)) {
            packet = port.alloc();
            std::byte* const datagram = port.payload(packet);
            std::memset(datagram, 'S', 10);  // the session
            wire::store_le64(datagram + 10, std::byteswap(number++));
            wire::store_be16(datagram + 18, 1);
            wire::store_be16(datagram + 20, static_cast<std::uint16_t>(bytes - kTicksAt));
            headers.write(datagram, bytes);
            port.seal(packet, kFrameHeaders, bytes);
        }
        while (is_timed && clock.to_ns(clock.ticks() - last) < 10'000) {
        }
        wire::store_le64(port.payload(packets[0]) + kTicksAt, last = clock.ticks());
        for (std::uint16_t sent = 0; sent < count;) {
            sent = static_cast<std::uint16_t>(sent +
                                              port.tx_burst(&packets[sent], static_cast<std::uint16_t>(count - sent)));
        }
    }
    pause();
}

/// What both receivers do with a datagram.
class Handler {
public:
    explicit Handler(const os::CycleClock& clock) : clock_(clock), ticks_(kWarmUp + kTimed) {}

    void on_datagram(std::span<const std::byte> datagram) {
        const std::uint64_t number = std::byteswap(wire::load_le64(&datagram[10]));
        if (number != ++count_) [[unlikely]] {
            std::fputs("ingest-bench: a datagram is missing\n", stderr);
            _exit(1);
        }
        if (number <= ticks_.size()) {
            flood_began_ = clock_.ticks();
            ticks_[number - 1] = flood_began_ - wire::load_le64(&datagram[kTicksAt]);
        }
        for (std::size_t at = 0; at < datagram.size(); at += 64) {
            static_cast<void>(*static_cast<const volatile std::byte*>(&datagram[at]));
        }
    }
    [[nodiscard]] bool is_done() const { return count_ == kAll; }
    void finish(volatile Sample& sample) {
        sample.per_second = 1e9 * kFlooded / static_cast<double>(clock_.to_ns(clock_.ticks() - flood_began_));
        std::sort(ticks_.begin() + kWarmUp, ticks_.end());
        sample.p50_ns = static_cast<double>(clock_.to_ns(ticks_[kWarmUp + kTimed / 2]));
        sample.p99_ns = static_cast<double>(clock_.to_ns(ticks_[kWarmUp + kTimed * 99 / 100]));
    }

private:
    const os::CycleClock& clock_;
    std::vector<std::uint64_t> ticks_;
    std::uint64_t count_ = 0;
    std::uint64_t flood_began_ = 0;
};

void receive_raw(const std::string& name, Handler& handler, volatile Sample& sample) {
    const std::unique_ptr<dpdk::Device> device = open_raw(name);
    const std::unique_ptr<dataplane::PortThread> thread = device->enter_thread();
    dpdk::DpdkPort port(*device);
    pin(1);
    sample.is_listening = true;
    for (std::array<protocol::Packet*, kFeedBurst> packets{}; !handler.is_done();) {
        const std::uint16_t count = port.rx_burst(packets.data(), kFeedBurst);
        for (protocol::Packet* const packet : std::span(packets).first(count)) {
            const dataplane::RxFrame frame = port.rx_frame(packet);
            handler.on_datagram({frame.data + kFrameHeaders, frame.length - kFrameHeaders});
        }
        port.free_bulk(packets.data(), count);
    }
    handler.finish(sample);
}

void receive_ingest(const std::string& name, Handler& handler, volatile Sample& sample) {
    Engine engine =
        or_exit(Engine::start({.name = "feed",
                               .device = name,
                               .address = "198.18.0.1/24",
                               .control_socket = "none",
                               .ingests = {{.topic = "feed", .format = "moldudp64", .lines = {"239.0.0.1:5000"}}}}));
    or_exit(engine.subscribe("feed"));
    pin(1);
    sample.is_listening = true;
    while (!handler.is_done()) {
        engine.poll([&](const Message& message) { handler.on_datagram(message.bytes()); });
    }
    handler.finish(sample);
}

pid_t in_child(const std::function<void()>& body) {
    const pid_t child = fork();
    if (child == 0) {
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        alarm(60);
        body();
        _exit(0);
    }
    return child;
}

Sample take_sample(bool is_raw, std::uint32_t bytes, const os::CycleClock& clock) {
    void* const memory = mmap(nullptr, sizeof(Sample), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    Sample& shared = *static_cast<Sample*>(memory);
    const std::string socket = "/tmp/ingest-bench-" + std::to_string(getpid()) + ".sock";
    const pid_t receiver = in_child([&] {
        Handler handler(clock);
        (is_raw ? receive_raw : receive_ingest)("memif:" + socket + ",role=server", handler, shared);
    });
    const pid_t exchange = in_child([&] { be_exchange(socket, bytes, clock, shared); });
    waitpid(receiver, nullptr, 0);
    kill(exchange, SIGKILL);
    waitpid(exchange, nullptr, 0);
    const Sample sample = shared;
    munmap(memory, sizeof(Sample));
    return sample;
}

void print_spread(const char* what, std::vector<double> values) {
    std::ranges::sort(values);
    std::printf("%s: %.2f (%.2f to %.2f)\n", what, values[values.size() / 2], values.front(), values.back());
}

using Round = std::array<Sample, 2>;  ///< of the ingest, and of the raw device

bool write_json(const char* path, const std::vector<Round>& rounds) {
    const auto figure = [&](const std::string& name, const std::string& unit, double Sample::*member) {
        std::array<std::string, 2> lists;
        for (const Round& round : rounds) {
            for (std::size_t i = 0; i < lists.size(); ++i) {
                lists.at(i) += (lists.at(i).empty() ? "" : ",") + std::to_string(round.at(i).*member);
            }
        }
        return R"({"name":")" + name + R"(","unit":")" + unit + R"(","samples":{"ingest":[)" + lists[0] +
               R"(],"raw device":[)" + lists[1] + "]}}";
    };
    std::ofstream file(path);
    file << '[' << figure("from the exchange to the handler, p50", "ns", &Sample::p50_ns) << ','
         << figure("datagrams a second", "/s", &Sample::per_second) << "]\n";
    if (!file.flush()) {
        std::fprintf(stderr, "ingest-bench: cannot write %s\n", path);
    }
    return file.good();
}

int run(int rounds, std::uint32_t bytes, const char* json) {
    const os::CycleClock clock = os::CycleClock::calibrate(20'000'000);
    std::vector<Round> samples;
    std::vector<double> added_ns;
    std::vector<double> rate_ratios;
    for (int round = 0; round < rounds; ++round) {
        const Sample raw = take_sample(true, bytes, clock);
        const Sample ingest = take_sample(false, bytes, clock);
        if (raw.per_second == 0 || ingest.per_second == 0) {
            return 1;
        }
        std::printf("raw: p50 %.0f ns, p99 %.0f ns, %.2f M/s; ingest: p50 %.0f ns, p99 %.0f ns, %.2f M/s\n", raw.p50_ns,
                    raw.p99_ns, raw.per_second / 1e6, ingest.p50_ns, ingest.p99_ns, ingest.per_second / 1e6);
        std::fflush(stdout);
        samples.push_back({ingest, raw});
        added_ns.push_back(ingest.p50_ns - raw.p50_ns);
        rate_ratios.push_back(ingest.per_second / raw.per_second);
    }
    print_spread("nanoseconds added to the median", added_ns);
    print_spread("rate against the raw device", rate_ratios);
    return json == nullptr || write_json(json, samples) ? 0 : 1;
}

}  // namespace
}  // namespace bowline::bench

int main(int argc, char** argv) {
    const long rounds = argc > 1 ? std::strtol(argv[1], nullptr, 10) : 5;
    const long bytes = argc > 2 ? std::strtol(argv[2], nullptr, 10) : 64;
    if (argc > 4 || rounds < 1 || rounds > 1000 || bytes < 30 || bytes > 1472) {
        std::fputs("usage: ingest-bench [ROUNDS [DATAGRAM_BYTES [FILE]]], with 30 to 1472 bytes\n", stderr);
        return 2;
    }
    return bowline::bench::run(static_cast<int>(rounds), static_cast<std::uint32_t>(bytes),
                               argc > 3 ? argv[3] : nullptr);
}
