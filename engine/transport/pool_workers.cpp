#include "engine/transport/pool_workers.hpp"

#include "dataplane/udp/udp_port.hpp"
#include "engine/threads/make_workers.hpp"

namespace bowline::engine {

template <>
struct PollerOf<Poller::Kind::inline_on_pool> {
    using Type = InlinePoller<dataplane::udp::UdpPort>;
};
template struct PollPath<Poller::Kind::inline_on_pool>;

Result<std::unique_ptr<Workers>> make_pool_workers(const WorkerSetup& setup, dataplane::PacketPool& pool,
                                                   dataplane::udp::UdpTransport* udp) {
    return make_workers<dataplane::udp::UdpPort>(setup, Poller::Kind::inline_on_pool, pool,
                                                 udp != nullptr ? udp->queue(0) : nullptr,
                                                 [&] { return make_dedicated_workers(setup, pool, udp); });
}

Result<std::unique_ptr<Workers>> make_simulated_worker(const WorkerSetup& setup, dataplane::PacketPool& pool,
                                                       dataplane::SoftwareQueue& queue) {
    return make_inline_worker<dataplane::udp::UdpPort>(setup, Poller::Kind::inline_on_pool, pool, queue);
}

}  // namespace bowline::engine
