#include "engine/transport/dpdk_workers.hpp"

#include <cstdint>

#include "dataplane/dpdk/dpdk_port.hpp"
#include "engine/threads/make_workers.hpp"
#include "engine/transport/driver.hpp"

namespace bowline::engine {

template <>
struct PollerOf<Poller::Kind::inline_on_driver> {
    using Type = InlinePoller<dataplane::dpdk::DpdkPort>;
};
template struct PollPath<Poller::Kind::inline_on_driver>;

Result<std::unique_ptr<Workers>> make_dpdk_workers(const WorkerSetup& setup, dataplane::dpdk::Device& device) {
    return make_workers<dataplane::dpdk::DpdkPort>(setup, Poller::Kind::inline_on_driver, device, std::uint16_t{0},
                                                   [&] { return make_dedicated_workers(setup, device); });
}

void driver::ref(protocol::Packet* packet) { dataplane::dpdk::DpdkPort::ref(packet); }
void driver::release(protocol::Packet* packet) { dataplane::dpdk::DpdkPort::free(packet); }
std::int64_t driver::arrival_ns(protocol::Packet* packet) { return dataplane::dpdk::DpdkPort::arrival_ns(packet); }

}  // namespace bowline::engine
