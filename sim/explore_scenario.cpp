#include "sim/explore_scenario.hpp"

#include <algorithm>
#include <iterator>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include <fmt/format.h>

#include "protocol/random.hpp"
#include "protocol/settings_text.hpp"
#include "sim/multicast/plan.hpp"
#include "sim/replicas/plan.hpp"
#include "sim/topics/permission_plan.hpp"
#include "sim/topics/plan.hpp"
#include "sim/topics/selection_plan.hpp"

namespace bowline::sim {

namespace {

using protocol::format_duration;
using protocol::Random;

/// All faults are injected within this period.
constexpr Duration kActive = Duration::ms(20);
/// Handshakes and retransmissions back off to one second, and a silent peer reappears with its next heartbeat.
constexpr Duration kQuietWithin = Duration::s(100);
/// Well below the give-up time of most runs, so that a wedged stream is detected.
constexpr Duration kLastQuietWithin = Duration::s(30);

template <typename T, std::size_t N>
T pick(Random& random, const T (&values)[N]) {
    return values[random.below(N)];
}

std::uint64_t between(Random& random, std::uint64_t least, std::uint64_t most) {
    return least + random.below(most - least + 1);
}

Duration between(Random& random, Duration least, Duration most) {
    return Duration::ns(static_cast<std::int64_t>(
        between(random, static_cast<std::uint64_t>(least.ns()), static_cast<std::uint64_t>(most.ns()))));
}

bool chance(Random& random, std::uint64_t percent) { return random.below(100) < percent; }

class Planner {
public:
    explicit Planner(std::uint64_t seed) : random_(seed) { scenario_.seed = seed; }

    Scenario make() {
        const std::uint64_t size = chance(random_, 60) ? 2 : between(random_, 3, 5);
        for (std::uint64_t i = 0; i < size; ++i) {
            scenario_.nodes.emplace_back(1, static_cast<char>('A' + i));
        }
        scenario_.apart = chance(random_, 20);
        scenario_.detector = chance(random_, 35);
        for (NodeId node = 0; node < size; ++node) {
            set_node(node);
        }
        set_congestion();
        set_sharing();
        set_families();
        for (NodeId from = 0; from < size; ++from) {
            for (NodeId to = 0; to < size; ++to) {
                if (from != to) {
                    scenario_.links.push_back({.line = {}, .change = make_link(from, to)});
                }
            }
        }
        for (NodeId node = 0; node < size; ++node) {
            send_from(node);
            disturb_process(node);
            disturb_peers(node);
        }
        share_a_machine();
        secure();
        trouble_applications();
        hurry_applications();
        set_stations();
        write_logs();
        reuse_slots();
        use_topics();
        mend();
        return std::move(scenario_);
    }

private:
    // — nodes and links —

    void set(NodeId node, const char* key, std::string value) {
        scenario_.settings.push_back({.line = {}, .node = node, .key = key, .value = std::move(value)});
    }
    void set(NodeId node, const char* key, std::uint64_t value) { set(node, key, std::to_string(value)); }
    void set_thousandths(NodeId node, const char* key, std::uint64_t value) {
        set(node, key, protocol::format_thousandths(static_cast<std::int64_t>(value)));
    }
    void set(NodeId node, const char* key, Duration value) { set(node, key, format_duration(value)); }

    void set_node(NodeId node) {
        const std::uint64_t window = std::uint64_t{1} << between(random_, 1, chance(random_, 70) ? 4 : 8);
        set(node, "window", window);
        set(node, "send_queue", chance(random_, 50) ? between(random_, 2, 16) : between(random_, 16, 256));
        set(node, "message_max", std::uint64_t{256 * 1024});
        set(node, "ack_every", between(random_, 1, 32));
        set(node, "ack_delay", between(random_, Duration::us(5), Duration::us(500)));
        set(node, "rto_min", between(random_, Duration::us(200), Duration::ms(5)));
        set(node, "rto_max", between(random_, Duration::ms(20), Duration::ms(500)));
        set(node, "give_up",
            chance(random_, 80) ? Duration::s(60) : between(random_, Duration::ms(30), Duration::s(3)));
        set(node, "exclusion", chance(random_, 70) ? "retain" : "discard");
        set(node, "retain_time",
            chance(random_, 60) ? Duration::s(10) : between(random_, Duration(), Duration::ms(20)));
        if (chance(random_, 25)) {
            set(node, "on_uncertain", "resend");
        }
        if (chance(random_, 30)) {
            set(node, "conn_expiry", between(random_, Duration::ms(1), Duration::ms(30)));
        }
        set(node, "initial_seqno", make_initial_seqno());
        set(node, "packet_bytes", chance(random_, 50) ? between(random_, 256, 400) : between(random_, 400, 1472));
        set(node, "clock_offset", make_clock_offset());
        set(node, "turn", between(random_, Duration::ns(200), Duration::us(5)));
        if (chance(random_, 50)) {
            set(node, "tx_hold", between(random_, Duration::us(1), Duration::us(300)));
            set(node, "card_clock", "1");
        }
        set(node, "tx_ring", chance(random_, 70) ? 256 : between(random_, 4, 64));
        set(node, "rx_ring", chance(random_, 70) ? 256 : between(random_, 8, 64));
        set(node, "read_limit", between(random_, 1, chance(random_, 50) ? 4 : 64));
        if (chance(random_, 50)) {
            set(node, "claim", "30%");
        }
        if (chance(random_, 30)) {
            set(node, "hold", "10%");
            set(node, "hold_for", between(random_, Duration::us(10), Duration::ms(2)));
        }
        // Space for full receive rings, the device's packets and outgoing data; sometimes too little.
        const std::uint64_t data = between(random_, 4, 400);
        set(node, "data_packets", data);
        set(node, "pool_packets",
            window * (scenario_.nodes.size() - 1) + 130 + data +
                (chance(random_, 80) ? 400 : between(random_, 16, 100)));
    }

    /// A quarter of the seeds have IPv6: half of them on all nodes, the others on most.
    void set_families() {
        Random random(scenario_.seed ^ 0x49507636);  // "IPv6"
        const std::uint64_t percent = !chance(random, 25) ? 0 : chance(random, 50) ? 100 : 70;
        for (NodeId node = 0; node < scenario_.nodes.size(); ++node) {
            if (chance(random, percent)) {
                set(node, "ipv6", "on");
            }
        }
    }

    /// A quarter of the seeds have nodes on the kernel's sockets, and ports of their own.
    void set_stations() {
        Random random(scenario_.seed ^ 0x55647021);  // "Udp!"
        if (!chance(random, 25)) {
            return;
        }
        // A node whose kernel prefers an unknown address meets only peers that greet it, and from a known one.
        bool has_second_address = false;
        Random containers(scenario_.seed ^ 0x4e617421);  // "Nat!"
        for (NodeId node = 0; node < scenario_.nodes.size(); ++node) {
            if (chance(random, 50)) {
                set(node, "port", 7700 + 10 * std::uint64_t{node});
            }
            const char* const udp = pick(random, {"off", "on", "shared", "shared", "two_addresses", "behind_nat"});
            const bool is_forgotten = std::ranges::any_of(planned_, [node](const Action& action) {
                return action.kind == Action::Kind::forget && action.peer == node;
            });
            if (std::string_view(udp) != "two_addresses" ||
                (!is_forgotten && !std::exchange(has_second_address, true))) {
                set(node, "udp", chance(containers, 25) ? "published" : udp);
            }
            if (chance(random, 70)) {
                set(node, "swift_queue_delay", between(random, Duration::us(10), Duration::ms(2)));
            }
        }
    }

    /// Limits full windows and receive buffers so that peers must share them. Does not apply with a single peer.
    void set_sharing() {
        Random random(scenario_.seed ^ 0x5368617265);  // "Share"
        const std::uint64_t peers = scenario_.nodes.size() - 1;
        if (peers < 2 || !chance(random, 60)) {
            return;
        }
        for (NodeId node = 0; node < scenario_.nodes.size(); ++node) {
            if (chance(random, 70)) {
                set(node, "active_peers", between(random, 1, peers - 1));
            }
            if (chance(random, 50)) {
                set(node, "received_packets", between(random, 4 * peers, 64 + 8 * peers));
            }
        }
    }

    void set_automatic_congestion(Random& random) {
        for (NodeId node = 0; node < scenario_.nodes.size(); ++node) {
            set(node, "congestion", "auto");
            if (chance(random, 50)) {
                set(node, "swift_queue_delay",
                    chance(random, 50) ? Duration::ms(25) : between(random, Duration::us(10), Duration::ms(25)));
            }
        }
    }

    /// Uses a separate generator, so that the rest of the seed's scenario is unaffected.
    void set_congestion() {
        Random random(scenario_.seed ^ 0x5377696674);  // "Swift"
        if (!chance(random, 40)) {
            return chance(random, 60) ? set_automatic_congestion(random) : void();
        }
        for (NodeId node = 0; node < scenario_.nodes.size(); ++node) {
            if (!chance(random, 70)) {
                continue;
            }
            set(node, "congestion", "swift");
            // Include unreachable targets, which force the minimum window.
            set(node, "swift_base_target",
                chance(random, 50) ? between(random, Duration::us(5), Duration::us(200))
                                   : between(random, Duration::us(200), Duration::ms(20)));
            set(node, "swift_fs_range", chance(random, 20) ? Duration() : between(random, Duration(), Duration::ms(2)));
            const std::uint64_t fs_min_cwnd = between(random, 50, 2000);
            set_thousandths(node, "swift_fs_min_cwnd", fs_min_cwnd);
            set_thousandths(node, "swift_fs_max_cwnd", fs_min_cwnd * between(random, 2, 100));
            set_thousandths(node, "swift_ai", between(random, 50, 4000));
            set_thousandths(node, "swift_beta", between(random, 100, 1000));
            set_thousandths(node, "swift_max_mdf", between(random, 100, 900));
            set_thousandths(node, "swift_min_cwnd", between(random, 100, 1000));
        }
    }

    std::uint64_t make_initial_seqno() {
        // Start near a point where a 32-bit number wraps or changes sign.
        constexpr std::uint64_t wrap = std::uint64_t{1} << 32;
        const std::uint64_t near = between(random_, 0, 60);
        return pick(random_, {std::uint64_t{1}, wrap - near, wrap / 2 - near, 3 * wrap - near, (wrap << 30U) - near});
    }

    Duration make_clock_offset() {
        // Wire timestamps wrap after 2^40 ns and change sign halfway.
        constexpr std::int64_t wrap = std::int64_t{1} << 40;
        const Duration before = between(random_, Duration(), Duration::ms(40));
        return pick(random_, {Duration(), Duration::ns(wrap) - before, Duration::ns(wrap / 2) - before,
                              Duration::ns(5 * wrap) - before, Duration::s(12'345'678)});
    }

    LinkChange make_link(NodeId from, NodeId to) {
        LinkChange change;
        change.link = {.from = from, .to = to, .both = false};
        change.delay = chance(random_, 80) ? between(random_, Duration::us(1), Duration::us(100))
                                           : between(random_, Duration::us(100), Duration::ms(3));
        if (chance(random_, 50)) {
            change.jitter = between(random_, Duration(), Duration::us(50));
        }
        if (chance(random_, 75)) {
            change.loss = static_cast<Ppm>(random_.below(200'001));
        }
        if (chance(random_, 50)) {
            change.dup = static_cast<Ppm>(random_.below(100'001));
        }
        if (chance(random_, 50)) {
            change.reorder = static_cast<Ppm>(random_.below(150'001));
        }
        change.reorder_by = between(random_, Duration::us(5), Duration::ms(1));
        if (chance(random_, 40)) {
            change.corrupt = static_cast<Ppm>(random_.below(30'001));
        }
        return change;
    }

    // — what happens —

    [[nodiscard]] Duration moment() {
        return Duration::ns(static_cast<std::int64_t>(random_.below(static_cast<std::uint64_t>(kActive.ns()))));
    }
    Action& act(Duration at, Action::Kind kind, NodeId node, NodeId peer = kNoNode) {
        Action action;
        action.when = Action::When::at;
        action.time = at;
        action.kind = kind;
        action.node = node;
        action.peer = peer;
        planned_.push_back(std::move(action));
        end_ = std::max(end_, at);
        return planned_.back();
    }
    [[nodiscard]] NodeId other_than(NodeId node) {
        const auto other = static_cast<NodeId>(random_.below(scenario_.nodes.size() - 1));
        return other < node ? other : static_cast<NodeId>(other + 1);
    }

    Action& act_on_any_peer(Action::Kind kind, NodeId node) {
        const NodeId peer = other_than(node);
        return act(moment(), kind, node, peer);
    }

    void send_from(NodeId node) {
        const std::uint64_t jobs = between(random_, 1, 5);
        for (std::uint64_t i = 0; i < jobs; ++i) {
            const NodeId to = chance(random_, 3) ? node : other_than(node);
            Action& job = act(moment(), Action::Kind::send, node, to);
            job.packed = chance(random_, 50);
            switch (random_.below(8)) {
                case 0:
                    job.count = between(random_, 1, 5);  // isolated messages: no later packet reveals a loss
                    break;
                case 1:
                case 2:
                case 3:
                    job.count = between(random_, 5, 60);
                    break;
                case 4:
                case 5:
                    job.count = between(random_, 2, 20);
                    job.size = static_cast<std::uint32_t>(random_.below(1500));
                    break;
                case 6:
                    job.count = between(random_, 1, 4);
                    job.size = static_cast<std::uint32_t>(random_.below(10'000));
                    break;
                default:
                    job.count = 1;
                    job.size = static_cast<std::uint32_t>(random_.below(60'000));
                    break;
            }
        }
    }

    void spell(Action::Kind begin, Action::Kind end, NodeId node, Duration most) {
        const Duration at = moment();
        act(at, begin, node);
        act(at + between(random_, Duration::us(1), most), end, node);
    }

    void disturb_process(NodeId node) {
        if (chance(random_, 25)) {
            spell(Action::Kind::stall, Action::Kind::unstall, node, Duration::ms(chance(random_, 80) ? 20 : 3000));
        }
        if (chance(random_, 15)) {
            spell(Action::Kind::pause, Action::Kind::resume, node, Duration::ms(chance(random_, 80) ? 10 : 2500));
        }
        if (chance(random_, 20)) {
            spell(Action::Kind::exhaust, Action::Kind::restore, node, Duration::ms(20));
        }
        if (chance(random_, 20)) {
            spell(Action::Kind::crash, Action::Kind::restart, node, Duration::ms(chance(random_, 70) ? 3 : 2500));
        } else if (Random own(scenario_.seed * 8 + node); chance(own, 20)) {
            // With its own generator, so that the rest of the seed's scenario is unaffected.
            const Duration at = between(own, Duration(), kActive);
            const Duration linger = between(own, Duration::us(1), Duration::ms(2));
            act(at, Action::Kind::stop, node).time_by = linger;
            act(at + linger + between(own, Duration::us(1), Duration::ms(20)), Action::Kind::restart, node);
        }
    }

    void disturb_peers(NodeId node) {
        const NodeId peer = other_than(node);
        if (chance(random_, 25)) {
            const Duration at = moment();
            const LinkRef link{.from = node, .to = peer, .both = chance(random_, 30)};
            act(at, Action::Kind::cut, kNoNode).link = link;
            act(at + between(random_, Duration::us(1), Duration::ms(chance(random_, 70) ? 20 : 4000)),
                Action::Kind::heal, kNoNode)
                .link = link;
        }
        if (!scenario_.detector && chance(random_, 45)) {
            for (std::uint64_t views = between(random_, 1, 4); views > 0; --views) {
                Action& view = act(moment(), Action::Kind::view, node);
                for (NodeId member = 0; member < scenario_.nodes.size(); ++member) {
                    if (member == node || chance(random_, 60)) {
                        view.members.push_back(member);
                    }
                }
            }
        }
        for (const auto& [kind, percent] : {std::pair(Action::Kind::close, 30), std::pair(Action::Kind::rotate, 25),
                                            std::pair(Action::Kind::forget, 20)}) {
            if (chance(random_, static_cast<std::uint64_t>(percent))) {
                for (std::uint64_t times = between(random_, 1, 3); times > 0; --times) {
                    act_on_any_peer(kind, node);
                }
            }
        }
        if (chance(random_, 50)) {
            arm(node, peer);
        }
    }

    /// In a fifth of the seeds most nodes are on one machine, where some write rubbish or fill a ring.
    void share_a_machine() {
        Random random(scenario_.seed ^ 0x486F7374);  // "Host"
        const std::uint64_t percent = chance(random, 20) ? 85 : 0;
        for (NodeId node = 0; node < scenario_.nodes.size(); ++node) {
            if (!chance(random, percent)) {
                continue;
            }
            set(node, "host", "on");
            if (chance(random, 30)) {
                act_on_any_peer(Action::Kind::scribble, node);
            }
            if (chance(random, 30)) {
                act_on_any_peer(Action::Kind::send, node).count = 200;
            }
        }
    }

    /// In a quarter of the seeds, all nodes or most talk through logs.
    void write_logs() {
        Random random(scenario_.seed ^ 0x4C6F6773);  // "Logs"
        if (!chance(random, 25)) {
            return;
        }
        const bool is_everybody = chance(random, 70);
        for (NodeId node = 0; node < scenario_.nodes.size(); ++node) {
            if (is_everybody || chance(random, 70)) {
                set_logs(random, node, is_everybody);
                disturb_logs(random, node);
            }
        }
    }

    void set_logs(Random& random, NodeId node, bool needs_no_device) {
        set(node, "host", "log");
        if (chance(random, 25)) {
            set(node, "host_reads", "copy");
        }
        if (needs_no_device && chance(random, 50)) {
            set(node, "glances", between(random, 1, 31));
        }
        if (chance(random, 50)) {
            set(node, "log_segments", between(random, 0, 2));
        }
        if (chance(random, 50)) {  // so that the log is full before the window is
            set(node, "window", std::uint64_t{128});
            set(node, "pool_packets", 128 * scenario_.nodes.size() + 800);
        }
    }

    /// Most faults come while a burst is under way, or waits for a reader.
    void disturb_logs(Random& random, NodeId node) {
        using Kind = Action::Kind;
        for (std::uint64_t bursts = between(random, 0, 2); bursts > 0; --bursts) {
            const auto other = static_cast<NodeId>(random.below(scenario_.nodes.size() - 1));
            const NodeId peer = other < node ? other : static_cast<NodeId>(other + 1);
            const Duration at = between(random, Duration::us(1), kActive);
            const auto soon = [&] { return at + between(random, Duration(), Duration::us(pick(random, {5, 300}))); };
            const auto later = [&] { return at + between(random, Duration::us(500), Duration::ms(5)); };
            if (chance(random, 50)) {
                const bool stalls = chance(random, 50);
                act(at, stalls ? Kind::stall : Kind::pause, peer);
                act(later(), stalls ? Kind::unstall : Kind::resume, peer);
            }
            Action& burst = act(at, Kind::send, node, peer);
            burst.count = between(random, 1, chance(random, 50) ? 4 : 100);
            burst.size = static_cast<std::uint32_t>(random.below(chance(random, 50) ? 200 : 1500));
            burst.packed = chance(random, 50);
            if (chance(random, 50)) {
                act(soon(), Kind::scribble, node, peer).scribble =
                    pick(random, {Scribble::rings, Scribble::records, Scribble::records, Scribble::cursors,
                                  Scribble::cursors, Scribble::wishes, Scribble::decoys});
            }
            const Kind kind = pick(random, {Kind::tear, Kind::crash, Kind::stop, Kind::cut, Kind::cut, Kind::rotate,
                                            Kind::close, Kind::forget, Kind::send, Kind::send});
            const bool is_writers = kind == Kind::tear || chance(random, 50);
            const NodeId actor = is_writers ? node : peer;
            if (kind == Kind::cut) {
                const LinkRef link{.from = node, .to = peer, .both = true};
                act(soon(), Kind::cut, kNoNode).link = link;
                act(later(), Kind::heal, kNoNode).link = link;
            } else if (kind == Kind::crash || kind == Kind::stop) {
                act(soon(), kind, actor).time_by = kind == Kind::stop ? Duration::us(20) : Duration();
                act(later(), Kind::restart, actor);
            } else if (kind != Kind::forget || !has_setting("udp", "two_addresses")) {  // see set_stations()
                act(soon(), kind, actor, is_writers ? peer : node);
            }
            if (kind == Kind::tear) {
                act(later(), Kind::restart, actor);
            }
        }
    }

    /// In a fifth of the seeds, a node removes some peers, frees their slots, and takes them back in other slots.
    void reuse_slots() {
        using Kind = Action::Kind;
        Random random(scenario_.seed ^ 0x536C6F74);                        // "Slot"
        if (!chance(random, 20) || has_setting("udp", "two_addresses")) {  // see set_stations()
            return;
        }
        Random mutual(scenario_.seed ^ 0x4D757475616C);  // "Mutual"
        const auto node = static_cast<NodeId>(random.below(scenario_.nodes.size()));
        set(node, "retain_time", between(random, Duration(), Duration::ms(2)));
        Duration at = between(random, Duration::us(1), kActive);
        for (std::uint64_t times = between(random, 1, 2); times > 0; --times) {
            const Duration back = at + between(random, Duration::us(200), Duration::ms(8));
            std::vector<NodeId> everybody;
            for (NodeId peer = 0; peer < scenario_.nodes.size(); ++peer) {
                everybody.push_back(peer);
                if (peer == node || !chance(random, 85)) {
                    continue;
                }
                if (chance(random, 60)) {  // so that the peer misses the farewell
                    const LinkRef link{.from = node, .to = peer, .both = false};
                    act(at, Kind::cut, kNoNode).link = link;
                    act(between(random, at + Duration::us(100), back), Kind::heal, kNoNode).link = link;
                }
                Action& job =
                    act(at - between(random, Duration(), std::min(at, Duration::us(300))), Kind::send, peer, node);
                job.count = between(random, 1, 4);
                job.size = static_cast<std::uint32_t>(random.below(6000));
                act(at, Kind::remove, node, peer);
                act(back, Kind::add, node, peer);
                if (chance(mutual, 30)) {  // the peer reloads too, a little earlier or later
                    const Duration removed =
                        between(mutual, at - std::min(at, Duration::us(500)), at + Duration::us(100));
                    act(removed, Kind::remove, peer, node);
                    if (chance(mutual, 50)) {
                        act(removed, Kind::reuse, peer);
                    }
                    act(between(mutual, at + Duration::us(100), back), Kind::add, peer, node);
                }
            }
            act(at, Kind::reuse, node);
            if (!scenario_.detector) {
                act(back, Kind::view, node).members = everybody;
            }
            at = back + between(random, Duration::us(1), Duration::ms(5));
        }
    }

    void use_topics() {
        TopicPlan plan = plan_topics(scenario_.seed, static_cast<NodeId>(scenario_.nodes.size()), planned_, kActive);
        plan_multicast(scenario_.seed, static_cast<NodeId>(scenario_.nodes.size()), kActive, plan);
        plan_permissions(scenario_.seed, scenario_.nodes, kActive, plan);
        plan_selections(scenario_.seed, kActive, plan);
        plan_freed_feeds(scenario_.seed, plan);
        plan_inquiries(scenario_.seed, plan);
        std::ranges::move(plan.settings, std::back_inserter(scenario_.settings));
        for (Action& action : plan.actions) {
            end_ = std::max(end_, action.time);
            planned_.push_back(std::move(action));
        }
        finale_ = std::move(plan.finale);
    }

    [[nodiscard]] bool has_setting(std::string_view key, std::string_view value) const {
        return std::ranges::any_of(
            scenario_.settings, [&](const Setting& setting) { return setting.key == key && setting.value == value; });
    }

    /// One seed in twelve runs with security, forgeries and changes of keys. X25519 makes it cost about three others.
    void secure() {
        Random random(scenario_.seed ^ 0x5365616C);  // "Seal"
        if (random.below(12) != 0) {
            return;
        }
        set(kNoNode, "security", chance(random, 60) ? "sealed" : "authenticated");
        for (LinkSetting& link : scenario_.links) {
            link.change.forge = static_cast<Ppm>(random.below(300'001));
            if (chance(random, 120 / scenario_.links.size())) {
                act(between(random, Duration(), kActive), Action::Kind::rekey, link.change.link.from,
                    link.change.link.to);
            }
        }
        if (chance(random, 30)) {
            set(0, "rekey_bytes", between(random, 8192, 65'536));
        }
    }

    /// In half of the seeds, applications throw, lag, withdraw messages or let them expire, and end with a backlog.
    void trouble_applications() {
        Random random(scenario_.seed ^ 0x48616E646C65);  // "Handle"
        if (!chance(random, 50)) {
            return;
        }
        for (NodeId node = 0; node < scenario_.nodes.size(); ++node) {
            for (const char* const key : {"throw", "collect", "withdraw"}) {
                if (chance(random, 40)) {
                    set(node, key, pick(random, {"3%", "20%", "70%"}));
                }
            }
            if (chance(random, 35)) {
                set(node, "expire_after",
                    between(random, Duration::us(10), Duration::ms(chance(random, 70) ? 2 : 200)));
            }
            if (chance(random, 30)) {
                const Duration at = between(random, Duration(), kActive);
                const Duration end = at + between(random, Duration::us(1), Duration::ms(5));
                const Action::Kind how = pick(random, {Action::Kind::exit, Action::Kind::die, Action::Kind::stop});
                act(at, Action::Kind::stall, node);
                act(end, Action::Kind::unstall, node);
                act(end, how, node).time_by = how == Action::Kind::die ? Duration() : Duration::us(100);
                act(end + between(random, Duration::us(50), Duration::ms(20)), Action::Kind::restart, node);
            }
        }
    }

    /// In a third of the seeds, applications have messages transmitted at once, also from inside their handlers.
    void hurry_applications() {
        Random random(scenario_.seed ^ 0x4875727279);  // "Hurry"
        if (!chance(random, 33)) {
            return;
        }
        for (NodeId node = 0; node < scenario_.nodes.size(); ++node) {
            set(node, "send_now", pick(random, {"0%", "20%", "100%"}));
            set(node, "reply", pick(random, {"0%", "10%", "50%"}));
        }
    }

    /// Arms a fault that targets one packet type.
    void arm(NodeId node, NodeId peer) {
        const Duration at = moment();
        Action& fault = act(at,
                            pick(random_, {Action::Kind::drop, Action::Kind::dup, Action::Kind::corrupt,
                                           Action::Kind::delay, Action::Kind::hold}),
                            kNoNode);
        fault.link = {.from = node, .to = peer, .both = chance(random_, 30)};
        // The wildcard, and each packet type but those of topics.
        fault.packet = static_cast<PacketKind>(random_.below(11));
        fault.nth = between(random_, 1, 3);
        fault.count = chance(random_, 20) ? kEvery : between(random_, 1, 12);
        if (fault.kind == Action::Kind::delay) {
            fault.time_by = between(random_, Duration::us(10), Duration::ms(30));
        }
        if (fault.kind == Action::Kind::hold) {
            fault.name = fmt::format("h{}", held_++);
            const std::string name = fault.name;
            for (std::uint64_t times = between(random_, 1, 2); times > 0; --times) {
                Action& release =
                    act(at + between(random_, Duration::us(20), Duration::ms(chance(random_, 80) ? 20 : 2500)),
                        Action::Kind::release, kNoNode);
                release.name = name;
                release.count = between(random_, 1, 2);
            }
        }
    }

    // — the end —

    template <typename What>
    void add(What what) {
        Statement& statement = scenario_.statements.emplace_back();
        statement.what = std::move(what);
    }
    void add_quiet(Duration within) {
        Run run;
        run.quiet = true;
        // One who replays is sent everything, however slow the link is.
        run.time = has_setting("journal", "on") ? within * 20 : within;
        add(run);
    }
    void mend() {
        std::ranges::stable_sort(planned_, {}, &Action::time);
        std::ranges::for_each(planned_, [this](Action& action) { add(std::move(action)); });
        // By then crashed nodes have restarted and timed faults have ended. Only these remain to be undone.
        Action healing;
        healing.when = Action::When::at;
        healing.time = end_;
        healing.kind = Action::Kind::clear;
        add(healing);
        Action view;
        view.when = Action::When::after;
        view.kind = Action::Kind::view;
        for (NodeId member = 0; member < scenario_.nodes.size(); ++member) {
            view.members.push_back(member);
        }
        if (!scenario_.detector) {
            add(view);
        }
        add_quiet(kQuietWithin);
        for (NodeId node = 0; node < scenario_.nodes.size(); ++node) {
            for (NodeId peer = 0; peer < scenario_.nodes.size(); ++peer) {
                if (node != peer) {
                    Action job;
                    job.when = Action::When::after;
                    job.kind = Action::Kind::send;
                    job.node = node;
                    job.peer = peer;
                    job.count = between(random_, 1, 3);
                    add(std::move(job));
                }
            }
        }
        std::ranges::for_each(finale_, [this](Action& action) { add(std::move(action)); });
        add_quiet(kLastQuietWithin);
    }

    Random random_;
    Scenario scenario_;
    std::vector<Action> planned_;
    std::vector<Action> finale_;
    Duration end_;
    std::uint64_t held_ = 0;
};

/// In a fifth of the seeds, nodes that use topics abandon their streams at the moment of another action (R50).
void abandon_streams(Scenario& scenario) {
    Random random(scenario.seed ^ 0x4162616E646F6E);  // "Abandon"
    if (!chance(random, 20)) {
        return;
    }
    std::vector<Statement>& statements = scenario.statements;
    std::vector<NodeId> users;
    for (auto at = statements.begin(); at != statements.end(); ++at) {
        const Action* const other = std::get_if<Action>(&at->what);
        if (other == nullptr || other->when != Action::When::at) {
            continue;
        }
        if (deed_of(other->kind)) {
            users.push_back(other->node);
        }
        if (!users.empty() && random.below(statements.size()) < 5) {
            Action action;
            action.when = Action::When::at;
            action.time = other->time;
            action.kind = Action::Kind::abandon;
            action.node = users[random.below(users.size())];
            action.topic = {.kind = TopicDeed::Kind::abandon, .name = {}};
            at = statements.emplace(std::next(at));
            at->what = std::move(action);
        }
    }
}

}  // namespace

Scenario make_scenario(std::uint64_t seed) {
    Scenario scenario = is_replica_seed(seed) ? make_replica_scenario(seed) : Planner(seed).make();
    abandon_streams(scenario);
    if (is_replica_seed(seed) && seed % 3 == 0) {
        scenario.settings.push_back({.line = {}, .node = kNoNode, .key = "congestion", .value = "auto"});
    }
    if (seed % 2 == 0) {
        scenario.settings.push_back({.line = {}, .node = kNoNode, .key = "catch_up", .value = "on"});
    }
    return scenario;
}

}  // namespace bowline::sim
