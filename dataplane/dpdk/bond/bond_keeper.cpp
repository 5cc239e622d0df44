#include "dataplane/dpdk/bond/bond_keeper.hpp"

#include <algorithm>
#include <cstring>
#include <utility>

#include "dataplane/device/bond_options.hpp"
#include "dataplane/device/device_rings.hpp"
#include "protocol/check.hpp"
#include "protocol/letter_case.hpp"
#include "protocol/printable.hpp"

namespace bowline::dataplane::dpdk {
namespace {

/// A needless store would take the cache line from the workers.
template <typename T>
void store_if_changed(std::atomic<T>& to, T value) {
    if (to.load() != value) {
        to.store(value);
    }
}

constexpr std::array kPathNames = {"unknown", "up", "down", "suspect"};
constexpr std::array kCauseTexts = {"", ", because only that reaches the network",
                                    ", because that reaches more of the network", ", which is preferred",
                                    " on an operator's order"};

}  // namespace

Result<void> BondKeeper::open(const DeviceSpec& spec, const DeviceOptions& options) {
    Result<bond::Settings> settings = bond_settings(spec);
    BOWLINE_TRY(settings);
    settings->may_be_separate = options.may_span_networks && spec.options.empty();
    spec_ = spec;
    monitor_.emplace(*settings, options.vlan != 0 ? options.vlan : protocol::wire::kNoVlan);
    DeviceOptions each = options;
    each.is_bond_member = true;
    each.rx_interrupts = false;
    each.pool_packets +=
        packets_in_rings(spec.members.back(), options.queue_pairs, options.rx_descriptors, options.tx_descriptors);
    BOWLINE_TRY(members_[0].open(spec.members.front(), each));
    each.pool = members_[0].port().pool;
    each.mtu = members_[0].port().info.mtu;
    BOWLINE_TRY(members_[1].open(spec.members.back(), each));
    BOWLINE_TRY(open_front(options, settings->arp_rate_max));
    follow_links(bond_time());
    return {};
}

Result<void> BondKeeper::open_front(const DeviceOptions& options, std::uint32_t arp_rate_max) {
    const DriverPort& first = members_[0].port();
    const DriverPort& second = members_[1].port();
    DeviceOptions plain;
    plain.queue_pairs = options.queue_pairs;
    plain.pool = first.pool;
    BOWLINE_TRY(front_.emplace(*parse_device_spec("null"), plain).open());
    for (std::uint16_t queue = 0; queue < options.queue_pairs; ++queue) {
        queues_.emplace_back(state_,
                             std::array{BondQueue::Member{first.port_id, first.gates[queue].get()},
                                        BondQueue::Member{second.port_id, second.gates[queue].get()}},
                             queue, first.pool, arp_rate_max);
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
        follow_links(bond_time());  // before the other's step, which may take seconds to open a card
    }
    probe(bond_time());
    return pause;
}

void BondKeeper::follow_links(protocol::Time now) {
    const std::lock_guard lock(mutex_);
    links_ = {members_[0].status(), members_[1].status()};
    monitor_->follow_links(now, {{{links_[0].up, {links_[0].mac}}, {links_[1].up, {links_[1].mac}}}});
    publish();
}

void BondKeeper::probe(protocol::Time now) {
    state_.now_ms.store(static_cast<std::uint32_t>(now.ns() / 1'000'000), std::memory_order_relaxed);
    std::unique_lock lock(mutex_);
    bond::Choice& choice = monitor_->choice();
    for (bond::Member member = 0; member < bond::kMembers; ++member) {
        if (state_.has_heard_beacon[member].exchange(false)) {
            choice.on_beacon(member);
        }
    }
    for (BondQueue& queue : queues_) {
        if (queue.seen().look() != 0) {
            queue.seen().pop_each([this](const bond::Frame& frame) { monitor_->on_frame(frame); });
        }
    }
    // An application that does not poll sends no probes, so its rounds stand still.
    SpscRing<bond::Frame>& probes = queues_.front().probes();
    if (std::exchange(were_probes_out_, probes.empty()) && choice.is_round_due(now)) {
        const bool has_doubts = choice.misses_beacons();
        lock.unlock();  // a driver may be slow to count
        const std::array overruns = has_doubts ? find_overruns() : std::array{false, false};
        lock.lock();
        monitor_->begin_round(now, overruns);
    }
    age_copies(now);
    for (const bond::Frame& frame : monitor_->take_frames()) {
        static_cast<void>(probes.try_push(frame));
        were_probes_out_ = false;
    }
    follow_waiting_arp();
    publish();
}

/// An empty frame has the worker release what may leave by now.
void BondKeeper::follow_waiting_arp() {
    constexpr std::size_t kLongQueue = 64;
    const std::size_t waiting = state_.waiting_arp.load(std::memory_order_relaxed);
    if (SpscRing<bond::Frame>& probes = queues_.front().probes(); waiting != 0 && probes.empty()) {
        static_cast<void>(probes.try_push(bond::Frame()));
    }
    if (waiting >= kLongQueue && !std::exchange(has_told_waiting_arp_, true)) {
        tell(
            "many ARP requests wait for the bond's limit on their rate, so finding a peer can take long. If the "
            "switches allow more, raise the option arp_rate_max, or set it to 0");
    }
}

/// A copy that waits in a member's queue is not late. So datagrams grow older only in small steps, and only when each
/// worker has shown, by taking an empty frame, that it has polled since the last step.
void BondKeeper::age_copies(protocol::Time now) {
    constexpr std::uint32_t kStepMs = 128;
    if (!state_.has_filtered_ports.load() || now < age_copies_at_ ||
        !std::ranges::all_of(queues_, [](BondQueue& queue) { return queue.probes().empty(); })) {
        return;
    }
    age_copies_at_ = now + protocol::Duration::ms(kStepMs);
    state_.polled_ms.fetch_add(kStepMs, std::memory_order_relaxed);
    for (BondQueue& queue : queues_) {
        static_cast<void>(queue.probes().try_push(bond::Frame()));
    }
}

std::array<bool, bond::kMembers> BondKeeper::find_overruns() {
    std::array<bool, bond::kMembers> overruns{};
    for (bond::Member member = 0; member < bond::kMembers; ++member) {
        const DeviceStats counted = members_[member].stats();
        const std::uint64_t drops = counted.rx_missed + counted.rx_no_buffer;
        overruns[member] = std::exchange(drops_[member], drops) != drops;
    }
    return overruns;
}

Result<void> BondKeeper::switch_over(std::string_view name, bool is_forced) {
    const std::lock_guard lock(mutex_);
    bond::Choice& choice = monitor_->choice();
    const std::optional<bond::Member> member =
        name.empty() ? bond::other(choice.active()) : find_bond_member(spec_, name);
    if (!member && !protocol::same_word(name, "auto")) {
        return Error{Error::Kind::configuration, "the bond has no member '" + protocol::excerpt(name) + "': name " +
                                                     bond_member_names(spec_) + ", or write 'auto'"};
    }
    if (!member) {
        choice.end_order();
    } else if (!(is_forced ? choice.force(*member) : choice.order(*member))) {
        return Error{Error::Kind::system,
                     "member '" + spec_.members[*member].text +
                         (links_[*member].up ? "' does not reach the network" : "' has no link") +
                         ", so the node would be cut off: check its cable and its switch first" +
                         (links_[*member].up ? ". To use it whatever the probes show, add --force" : "")};
    }
    publish();
    return {};
}

void BondKeeper::publish() {
    const bond::Choice& choice = monitor_->choice();
    const bond::Member before = state_.active;
    const bond::Member active = choice.active();
    published_.bond.resize(bond::kMembers);
    for (bond::Member member = 0; member < bond::kMembers; ++member) {
        const LinkStatus& link = links_[member];
        std::uint64_t mac = 0;
        std::memcpy(&mac, link.mac.data(), link.mac.size());
        store_if_changed(state_.macs[member], mac);
        store_if_changed(state_.has_link[member], link.up);
        store_if_changed(state_.is_at_home[member], monitor_->is_at_home(member));
        published_.bond[member] = {.device = spec_.members[member].text,
                                   .up = link.up,
                                   .active = member == active && link.up,
                                   .preferred = choice.preferred() == member,
                                   .path = kPathNames.at(static_cast<std::size_t>(choice.shown_path(member)))};
    }
    store_if_changed(state_.active, active);
    const bool is_path_back = follow_paths();
    if (active != before && published_.epoch != 0) {
        ++published_.switch_overs;
        tell("switched over from '" + spec_.members[before].text + "' to '" + spec_.members[active].text + "'" +
             kCauseTexts.at(static_cast<std::size_t>(choice.cause())));
    }
    // The switch of a backup that has come back has forgotten the groups, too.
    const std::uint64_t epochs = links_[0].epoch + links_[1].epoch;
    if (links_[active].up && (std::exchange(member_epochs_, epochs) != epochs || active != before || is_path_back)) {
        ++published_.epoch;
    }
    published_.up = links_[active].up;
    published_.mac = links_[active].mac;
    published_.reopened = links_[0].reopened + links_[1].reopened;
    published_.trouble = links_[active].trouble;
}

/// True if a path works again.
bool BondKeeper::follow_paths() {
    using bond::Path;
    if (const bool is_separate = monitor_->choice().seems_separate();
        std::exchange(has_told_separate_, is_separate) != is_separate) {
        tell(is_separate ? "the members have not heard each other, and are taken to be on separate networks. If they "
                           "should be on one, check the switches, and add the option arp_interval=50"
                         : "the members are on one network, and both paths are probed from now on");
    }
    bool is_back = false;
    for (bond::Member member = 0; member < bond::kMembers; ++member) {
        const Path path = monitor_->choice().shown_path(member);
        if (path == Path::unknown || path == told_paths_[member]) {
            continue;
        }
        const Path before = std::exchange(told_paths_[member], path);
        const std::string name = "member '" + spec_.members[member].text + "'";
        if (path == Path::down) {
            tell(name + " has a link, but does not reach the network, so there is no backup: " + kBondPathAdvice);
        } else if (path == Path::suspect && member == 0) {
            tell(std::string("the members do not reach each other, and no neighbour answers: ") + kBondPathAdvice);
        } else if (path == Path::up && before != Path::unknown) {
            tell(name + " reaches the network again");
            is_back = true;
        }
    }
    return is_back;
}

void BondKeeper::tell(std::string line) {
    constexpr std::size_t kLinesKept = 16;
    if (news_.size() < kLinesKept) {
        news_.push_back(std::move(line));
    }
}

std::size_t BondKeeper::sort_by_sender(std::uint16_t udp_port, std::vector<Steering> rules) {
    const std::size_t taken = members_[0].sort_by_sender(udp_port, rules);
    return std::min(taken, members_[1].sort_by_sender(udp_port, std::move(rules)));
}

Result<void> BondKeeper::take_from_kernel(const std::vector<UdpEndpoint>& endpoints) {
    for (const UdpEndpoint& former : std::exchange(endpoints_, endpoints)) {
        if (std::ranges::count(endpoints, former.address(), &UdpEndpoint::address) == 0) {
            const std::lock_guard lock(mutex_);
            monitor_->release(former.address());
        }
    }
    const Result<void> first = members_[0].take_from_kernel(endpoints);
    const Result<void> second = members_[1].take_from_kernel(endpoints);
    return first ? second : first;
}

void BondKeeper::pair_copies(std::uint16_t udp_port) {
    state_.filtered_ports[udp_port / 64U].fetch_or(std::uint64_t{1} << (udp_port % 64U));
    store_if_changed(state_.has_filtered_ports, true);
}

bool BondKeeper::want_groups(std::span<const protocol::wire::Group> groups) {
    for (const protocol::wire::Group& group : groups) {
        if (group.wants_one_copy) {
            pair_copies(group.port);
        }
    }
    store_if_changed(state_.marks_queries,
                     std::ranges::any_of(groups, [](const auto& group) { return group.member.has_value(); }));
    bool is_due = false;
    for (bond::Member member = 0; member < bond::kMembers; ++member) {
        std::vector own(groups.begin(), groups.end());
        std::erase_if(own, [&](const protocol::wire::Group& group) { return group.member == bond::other(member); });
        is_due = members_[member].want_groups(own) || is_due;
    }
    return is_due;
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
    for (std::size_t member = 0; member < bond::kMembers; ++member) {
        for (const std::string& line : members_[member].take_news()) {
            news.push_back("member '" + spec_.members[member].text + "': " + line);
        }
    }
    const std::lock_guard lock(mutex_);
    news.insert(news.end(), news_.begin(), news_.end());
    news_.clear();
    return news;
}

}  // namespace bowline::dataplane::dpdk
