// The instructions that a message waits for: from its arrival, through its delivery, to the transmission of the answer.
// Two workers bounce one message, and their port switches callgrind on and off. Usage: instructions-waited ROUND_TRIPS
#include <cstdlib>
#include <memory>
#include <vector>

#include <valgrind/callgrind.h>

#include "bench/micro/worker_pair.hpp"

namespace bowline::bench {
namespace {

class CountingPort : public BenchPort {
public:
    using BenchPort::BenchPort;

    std::uint16_t rx_burst(Packet** packets, std::uint16_t count) {
        const std::uint16_t received = BenchPort::rx_burst(packets, count);
        set_counting(received != 0);
        return received;
    }
    std::uint16_t tx_burst(Packet** packets, std::uint16_t count) {
        set_counting(false);
        return BenchPort::tx_burst(packets, count);
    }

private:
    void set_counting(bool counting) {
        if (std::exchange(counting_, counting) != counting) {
            CALLGRIND_TOGGLE_COLLECT;
        }
    }
    bool counting_ = false;
};

}  // namespace
}  // namespace bowline::bench

int main(int argc, char** argv) {
    if (argc != 2) {
        return 2;
    }
    const std::size_t hops = 2 * std::strtoul(argv[1], nullptr, 10);
    const auto pair = std::make_unique<bowline::bench::WorkerPairOn<bowline::bench::CountingPort>>();
    const std::vector<std::byte> message(64);
    pair->send(0, message.data(), message.size());
    std::size_t delivered = 0;
    for (std::size_t turn = 0; turn <= hops; ++turn) {
        const std::size_t node = turn % 2;
        delivered += pair->turn(node, [&](const std::byte* bytes, std::size_t size) { pair->send(node, bytes, size); });
    }
    return delivered == hops ? 0 : 1;
}
