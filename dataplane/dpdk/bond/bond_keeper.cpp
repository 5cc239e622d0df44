#include "dataplane/dpdk/bond/bond_keeper.hpp"

#include <algorithm>
#include <utility>

#include "dataplane/device/device_rings.hpp"
#include "protocol/check.hpp"

namespace bowline::dataplane::dpdk {

Result<void> BondKeeper::open(const DeviceSpec& spec, const DeviceOptions& options) {
    names_ = {spec.members.front().text, spec.members.back().text};
    DeviceOptions each = options;
    each.is_bond_member = true;
    each.rx_interrupts = false;
    each.pool_packets +=
        packets_in_rings(spec.members.back(), options.queue_pairs, options.rx_descriptors, options.tx_descriptors);
    BOWLINE_TRY(members_[0].open(spec.members.front(), each));
    each.pool = members_[0].port().pool;
    each.mtu = members_[0].port().info.mtu;
    BOWLINE_TRY(members_[1].open(spec.members.back(), each));
    BOWLINE_TRY(open_front(options));
    choose_active();
    return {};
}

Result<void> BondKeeper::open_front(const DeviceOptions& options) {
    const DriverPort& first = members_[0].port();
    const DriverPort& second = members_[1].port();
    DeviceOptions plain;
    plain.queue_pairs = options.queue_pairs;
    plain.pool = first.pool;
    BOWLINE_TRY(front_.emplace(*parse_device_spec("null"), plain).open());
    for (std::uint16_t queue = 0; queue < options.queue_pairs; ++queue) {
        queues_.emplace_back(roles_,
                             std::array{BondQueue::Member{first.port_id, first.gates[queue].get()},
                                        BondQueue::Member{second.port_id, second.gates[queue].get()}},
                             queue);
    }
    for (BondQueue& queue : queues_) {
        queue_addresses_.push_back(&queue);
    }
    BondQueue::serve(front_->port_id, queue_addresses_.data());

    // Workers may count only on what both members do.
    DeviceInfo& info = front_->info = first.info;
    info.driver = "a bond of " + first.info.driver + " and " + second.info.driver;
    info.arguments += first.info.arguments.empty() && second.info.arguments.empty() ? "" : "+" + second.info.arguments;
    info.mode += first.info.mode == second.info.mode ? "" : " and " + second.info.mode;
    info.shared_interface += second.info.shared_interface.empty() ? "" : " and " + second.info.shared_interface;
    info.mtu = std::min(info.mtu, second.info.mtu);
    info.rx_descriptors = std::min(info.rx_descriptors, second.info.rx_descriptors);
    info.tx_checksum_offload = info.tx_checksum_offload && second.info.tx_checksum_offload;
    info.rx_checksum_offload = info.rx_checksum_offload && second.info.rx_checksum_offload;
    info.rx_timestamps = info.rx_timestamps && second.info.rx_timestamps;
    info.warnings.insert(info.warnings.end(), second.info.warnings.begin(), second.info.warnings.end());
    front_->buffer_bytes = first.buffer_bytes;
    return {};
}

void BondKeeper::close() {
    front_.reset();
    members_[1].close();
    members_[0].close();
}

std::chrono::milliseconds BondKeeper::step() {
    constexpr std::chrono::milliseconds kLookEvery{10};
    std::chrono::milliseconds pause = kLookEvery;
    for (DeviceKeeper& member : members_) {
        pause = std::min(pause, member.step());
        choose_active();  // before the other's step, which may take seconds to open a card
    }
    return pause;
}

void BondKeeper::choose_active() {
    const std::array links = {members_[0].status(), members_[1].status()};
    const std::uint32_t before = roles_.active;
    const std::uint32_t active = !links[before].up && links[before ^ 1U].up ? before ^ 1U : before;
    const std::uint32_t backup = active ^ 1U;
    roles_.set_mac(0, links[0].mac);
    roles_.set_mac(1, links[1].mac);
    if (active != before || roles_.is_backup_up != links[backup].up) {
        roles_.active = active;
        roles_.is_backup_up = links[backup].up;
    }
    const std::uint64_t epochs = links[0].epoch + links[1].epoch;

    const std::lock_guard lock(mutex_);
    if (active != before && published_.epoch != 0) {
        ++published_.switch_overs;
        constexpr std::size_t kLinesKept = 16;
        if (news_.size() < kLinesKept) {
            news_.push_back("switched over from '" + names_[before] + "' to '" + names_[active] + "'");
        }
    }
    // The switch of a backup that has come back has forgotten the groups, too.
    if (links[active].up && (std::exchange(member_epochs_, epochs) != epochs || active != before)) {
        ++published_.epoch;
    }
    published_.up = links[active].up;
    published_.mac = links[active].mac;
    published_.reopened = links[0].reopened + links[1].reopened;
    published_.trouble = links[active].trouble;
    published_.bond.resize(kBondMembers);
    for (std::uint32_t member = 0; member < kBondMembers; ++member) {
        published_.bond[member] = {names_[member], links[member].up, member == active && links[member].up};
    }
}

std::size_t BondKeeper::sort_by_sender(std::uint16_t udp_port, std::vector<Steering> rules) {
    const std::size_t taken = members_[0].sort_by_sender(udp_port, rules);
    return std::min(taken, members_[1].sort_by_sender(udp_port, std::move(rules)));
}

Result<void> BondKeeper::take_from_kernel(const std::vector<UdpEndpoint>& endpoints) {
    const Result<void> first = members_[0].take_from_kernel(endpoints);
    const Result<void> second = members_[1].take_from_kernel(endpoints);
    return first ? second : first;
}

bool BondKeeper::want_groups(std::span<const protocol::wire::Group> groups) {
    const bool is_first_due = members_[0].want_groups(groups);
    return members_[1].want_groups(groups) || is_first_due;
}

void BondKeeper::join_groups() {
    for (DeviceKeeper& member : members_) {
        member.join_groups();
    }
}

LinkStatus BondKeeper::status() const {
    const std::lock_guard lock(mutex_);
    return published_;
}

DeviceStats BondKeeper::stats() const { return members_[0].stats() + members_[1].stats(); }

std::vector<std::string> BondKeeper::take_news() {
    std::vector<std::string> news;
    for (std::size_t member = 0; member < kBondMembers; ++member) {
        for (const std::string& line : members_[member].take_news()) {
            news.push_back("member '" + names_[member] + "': " + line);
        }
    }
    const std::lock_guard lock(mutex_);
    news.insert(news.end(), news_.begin(), news_.end());
    news_.clear();
    return news;
}

}  // namespace bowline::dataplane::dpdk
