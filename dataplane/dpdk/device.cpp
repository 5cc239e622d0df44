#include "dataplane/dpdk/device.hpp"

#include <bit>
#include <chrono>
#include <new>
#include <utility>

#include <rte_mempool.h>

#include "dataplane/dpdk/bond/bond_keeper.hpp"
#include "dataplane/dpdk/cards/rx_timestamps.hpp"
#include "dataplane/dpdk/device_keeper.hpp"
#include "dataplane/dpdk/dpdk_port.hpp"
#include "dataplane/dpdk/dpdk_version.hpp"
#include "dataplane/dpdk/eal/driver_thread.hpp"
#include "dataplane/dpdk/eal/eal.hpp"
#include "dataplane/dpdk/eal/slow_start.hpp"
#include "dataplane/dpdk/queue_alarm.hpp"
#include "os/memory_limit.hpp"
#include "protocol/check.hpp"

namespace bowline::dataplane::dpdk {
namespace {

using std::chrono::seconds;

constexpr seconds kOpenTimeout{60};  // a card may load firmware, and a pool may have gigabytes
constexpr seconds kStepTimeout{1};
constexpr seconds kCloseTimeout{2};
constexpr seconds kCardCloseTimeout{10};

/// The memif driver silently ignores all options if one of them is unknown.
Result<void> check_memif_owner(const DeviceSpec& spec) {
    for (const std::string key : {"owner-uid", "owner-gid"}) {
        if (!version::kMemifSetsOwner && spec.kind == DeviceKind::memif && spec.option(key) != nullptr) {
            return Error{Error::Kind::configuration,
                         "device '" + spec.text + "': the memif driver has '" + key +
                             "' only from DPDK 23.03 on: leave it out, and 'chown' the socket and its .lock file once "
                             "the server has started"};
        }
    }
    return {};
}

/// Empty unless a long receive queue is wanted, and the device has a shorter one.
std::string shortfall_of_queue(const DeviceSpec& port, std::uint32_t wanted, const DeviceInfo& info) {
    if (wanted <= kUsualDescriptors) {
        return {};
    }
    if (port.kind == DeviceKind::tap || port.kind == DeviceKind::pcap) {
        return "'rx_descriptors' does not lengthen its receive queue: use af_packet or af_xdp";
    }
    if (port.kind == DeviceKind::memif && info.memif_role == MemifRole::server) {
        return "the client of a memif sizes its rings: set 'rx_descriptors' there, or give this end role=client";
    }
    if (info.rx_descriptors >= wanted) {
        return {};
    }
    const std::string granted = std::to_string(info.rx_descriptors);
    return "a receive queue holds " + granted + " packets instead of " + std::to_string(wanted) +
           (port.kind == DeviceKind::af_xdp
                ? ", because the interface has more than four: raise 'rx_descriptors' for longer ones"
            : port.kind != DeviceKind::af_packet
                ? ", because its driver takes no more: set rx_descriptors = " +
                      std::to_string(std::bit_floor(info.rx_descriptors)) + " to save memory"
            : port.option("framecnt") != nullptr
                ? ": leave out the option framecnt"
                : ", because its rings must fit into 2 GiB and the limit on locked memory (ulimit -l)");
}

}  // namespace

struct Device::State {
    explicit State(const DeviceSpec& device) : spec(device) {
        if (spec.kind == DeviceKind::bond) {
            keeper = std::make_shared<BondKeeper>();
        } else {
            keeper = std::make_shared<DeviceKeeper>();
        }
    }

    DeviceSpec spec;
    // Copies, since the device's thread writes the originals when it reopens the port.
    DeviceInfo info;
    std::uint16_t port_id = 0;
    std::uint32_t buffer_bytes = 0;

    std::shared_ptr<Keeper> keeper;
    DriverThread thread;
    bool rx_interrupts = false;
    bool said_stuck = false;
    bool never_opened = false;

    /// If the driver does not return in time, the thread closes the device whenever it does.
    ~State() {
        thread.repeat({});
        const bool responds = thread.call([] {}, kStepTimeout - thread.busy_for());
        const seconds timeout = spec.needs_pci() && !never_opened ? kCardCloseTimeout
                                : responds                        ? kCloseTimeout
                                                                  : seconds(0);
        thread.call([kept = keeper] { kept->close(); }, timeout);
    }

    /// Empty unless the device's thread is stuck, which it cannot report itself.
    [[nodiscard]] std::string stuck() const {
        return thread.busy_for() < kStepTimeout              ? ""
               : spec.first_port().kind == DeviceKind::memif ? MemifLink::kNoAnswer
                                                             : "waiting for its driver";
    }
};

Device::Device(std::unique_ptr<State> state) : state_(std::move(state)) {}
Device::~Device() = default;

Result<std::unique_ptr<Device>> Device::open(const DeviceSpec& spec, const DeviceOptions& options) {
    if (!eal_running()) {
        return Error{Error::Kind::misuse, "device '" + spec.text + "': DPDK is not running: call start_eal() first"};
    }
    for (const DeviceSpec& port : spec.ports()) {
        BOWLINE_TRY(check_memif_owner(port));
    }
    auto state = std::make_unique<State>(spec);
    state->rx_interrupts = options.rx_interrupts;
    const std::shared_ptr<Keeper> keeper = state->keeper;
    const auto opened = std::make_shared<Result<void>>();
    const auto open = [=] {
        try {
            *opened = keeper->open(spec, options);
        } catch (const std::bad_alloc&) {
            *opened = os::no_memory();
        }
    };
    if (const Result<void> ended =
            run_start_step(state->thread, open, "the device's driver", kOpenTimeout, spec.needs_pci());
        !ended) {
        state->never_opened = true;
        return Error{Error::Kind::system, "device '" + spec.text + "': " + ended.error().message};
    }
    BOWLINE_TRY(*opened);
    DeviceInfo& info = state->info;
    info = keeper->port().info;
    if (const std::string shortfall = shortfall_of_queue(spec.first_port(), options.rx_descriptors, info);
        !shortfall.empty()) {
        info.warnings.push_back("device '" + spec.text + "': " + shortfall);
    }
    info.may_have_other_hosts =
        !spec.shares_memory() && spec.kind != DeviceKind::null && spec.option("rx_pcap") == nullptr;
    info.description = info.driver + ", MTU " + std::to_string(info.mtu) + ", " + std::to_string(info.rx_descriptors) +
                       "/" + std::to_string(info.tx_descriptors) + " descriptors" +
                       (info.mode.empty() ? "" : ", " + info.mode);
    state->port_id = keeper->port().port_id;
    state->buffer_bytes = keeper->port().buffer_bytes;
    state->thread.repeat([keeper] { return keeper->step(); });
    return std::unique_ptr<Device>(new Device(std::move(state)));
}

std::size_t Device::steer(std::uint16_t udp_port, std::span<const Steering> rules) {
    const std::shared_ptr<Keeper> keeper = state_->keeper;
    const std::vector<Steering> copy(rules.begin(), rules.end());
    const auto taken = std::make_shared<std::size_t>(0);
    return state_->thread.call([=] { *taken = keeper->sort_by_sender(udp_port, copy); }, kOpenTimeout) ? *taken : 0;
}

Result<void> Device::take_from_kernel(std::vector<UdpEndpoint> endpoints) {
    const std::shared_ptr<Keeper> keeper = state_->keeper;
    const auto taken = std::make_shared<Result<void>>();
    if (!state_->thread.call([=] { *taken = keeper->take_from_kernel(endpoints); }, kCardCloseTimeout)) {
        return Error{Error::Kind::system,
                     "device '" + state_->spec.text + "': its driver does not answer: see the kernel's log (dmesg)"};
    }
    return *taken;
}

void Device::set_groups(std::span<const protocol::wire::Group> groups) {
    if (state_->keeper->want_groups(groups)) {
        state_->thread.call([keeper = state_->keeper] { keeper->join_groups(); }, seconds(0));
    }
}

void Device::prepare_groups(std::span<const protocol::wire::Group> groups) {
    set_groups(groups);
    if (!state_->spec.shares_memory()) {  // which has no filter, and whose driver may be waiting for the other end
        state_->thread.call([] {}, kCardCloseTimeout);
    }
}

void Device::pair_copies(std::uint16_t udp_port) {
    if (auto* const bonded = dynamic_cast<BondKeeper*>(state_->keeper.get())) {
        bonded->pair_copies(udp_port);
    }
}

Result<void> Device::switch_over(std::string_view member, bool is_forced) {
    auto* const bonded = dynamic_cast<BondKeeper*>(state_->keeper.get());
    return bonded != nullptr ? bonded->switch_over(member, is_forced) : Transport::switch_over(member, is_forced);
}

Result<void> Device::set_tap(FrameTap* tap) {
    const std::shared_ptr<Keeper> keeper = state_->keeper;
    const auto set = std::make_shared<Result<void>>();
    // The job calls no driver, so it is only late behind one that is stuck.
    const auto timeout = state_->stuck().empty() ? kCloseTimeout : seconds(0);
    return state_->thread.call([=] { *set = keeper->set_tap(tap); }, timeout) ? *set : Result<void>();
}

std::unique_ptr<AnyPort> Device::make_port(std::uint16_t queue) {
    return std::make_unique<AnyPortOf<DpdkPort>>(*this, queue);
}

std::unique_ptr<DeviceAlarm> Device::make_alarm(int epoll) {
    return std::make_unique<QueueAlarm>(*this, epoll, state_->rx_interrupts);
}

std::unique_ptr<PortThread> Device::enter_thread() { return std::make_unique<WorkerThread>(); }

std::optional<CardTime> Device::card_time() const {
    if (!info().rx_timestamps) {
        return std::nullopt;
    }
    const RxTimestamps& card = timestamps();
    return CardTime{.ns_since_arrival = card.ns_since_arrival(), .hz = card.card_hz(), .drift_ppm = card.drift_ppm()};
}

const DeviceInfo& Device::info() const { return state_->info; }
const DeviceSpec& Device::spec() const { return state_->spec; }
const RxTimestamps& Device::timestamps() const { return state_->keeper->timestamps(); }
std::uint16_t Device::port_id() const { return state_->port_id; }
rte_mempool* Device::pool() const { return state_->keeper->port().pool; }
PortGate& Device::gate(std::uint16_t queue) { return *state_->keeper->port().gates.at(queue); }
std::uint32_t Device::buffer_bytes() const { return state_->buffer_bytes; }
bool Device::link_up() const { return state_->keeper->status().up; }
DeviceStats Device::stats() const { return state_->keeper->stats(); }
std::uint32_t Device::pool_available() const { return rte_mempool_avail_count(pool()); }

LinkStatus Device::link() const {
    LinkStatus status = state_->keeper->status();
    if (status.trouble.empty()) {
        status.trouble = state_->stuck();
    }
    return status;
}

std::vector<std::string> Device::take_news() {
    std::vector<std::string> news = state_->keeper->take_news();
    const std::string stuck = state_->stuck();
    if (!std::exchange(state_->said_stuck, !stuck.empty()) && !stuck.empty()) {
        news.push_back(stuck);
    }
    return news;
}

}  // namespace bowline::dataplane::dpdk
