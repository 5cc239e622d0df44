// Stands in for the workers of dedicated mode in `./run demo` and `./run example`, since they take long to compile.
#include "engine/transport/dpdk_workers.hpp"
#include "engine/transport/pool_workers.hpp"

namespace bowline::engine {

namespace {

Error not_in_the_demo() {
    return {Error::Kind::configuration,
            "the demo's build has no dedicated mode: `./run build` builds the whole library and command"};
}

}  // namespace

Result<std::unique_ptr<Workers>> make_dedicated_workers(const WorkerSetup& /*setup*/, dataplane::PacketPool& /*pool*/,
                                                        dataplane::udp::UdpTransport* /*udp*/) {
    return not_in_the_demo();
}

Result<std::unique_ptr<Workers>> make_dedicated_workers(const WorkerSetup& /*setup*/,
                                                        dataplane::dpdk::Device& /*device*/) {
    return not_in_the_demo();
}

}  // namespace bowline::engine
