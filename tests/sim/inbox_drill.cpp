#include "inbox_drill.hpp"

#include <cstddef>
#include <cstdint>
#include <vector>

#include <fmt/format.h>

#include "dataplane/remote_application.hpp"
#include "sim/content.hpp"

namespace bowline::sim {

namespace {

class InboxDrill {
public:
    InboxDrill(std::uint64_t seed, bool has_logs, Arena& arena)
        : random_(seed), sim_(seed, draw_nodes(has_logs), arena) {}

    std::string run() {
        constexpr std::size_t kInboxBytes = 256U << 10U;
        Node& sender = sim_.node(kSender);
        if (!sim_.run_quiet(Duration::s(5))) {
            return sim_.failure();
        }
        sender.set_stalled(true);  // its own application makes way for the remote one
        if (!sender.worker().open_inboxes(kInboxBytes)) {
            return "there is no memory for the inboxes";
        }
        dataplane::RemoteApplication application({{&sender.worker().peer(kPeer), &to_worker_}}, from_worker_);
        sim_.network().link(kSender, kReceiver).loss = 20'000;
        for (int burst = 0; burst < 10; ++burst) {
            sim_.node(kReceiver).set_stalled(random_.below(3) == 0);
            send_burst(application);
            sim_.run_for(Duration::us(static_cast<std::int64_t>(random_.below(3000))));
        }
        sim_.node(kReceiver).set_stalled(false);
        const std::uint64_t sent = application.last_message(kPeer);
        const bool is_done = sim_.run_while_not(Duration::s(5), [&] { return sim_.oracle().delivered() == sent; });
        return sim_.failed() || (is_done && sent != 0)
                   ? sim_.failure()
                   : fmt::format("{} of {} messages have arrived", sim_.oracle().delivered(), sent);
    }

private:
    static constexpr NodeId kSender = 0;
    static constexpr NodeId kReceiver = 1;
    static constexpr dataplane::PeerIndex kPeer = 0;

    std::vector<NodeConfig> draw_nodes(bool has_logs) {
        std::vector<NodeConfig> nodes(2);
        nodes[kSender].name = "A";
        nodes[kReceiver].name = "B";
        for (NodeConfig& node : nodes) {
            node.host = node.logs = has_logs;
            node.copies_records = random_.below(2) == 0;
            node.settings.window_pkts = 4U << random_.below(7);
            node.settings.send_queue_pkts = 4U << random_.below(7);
        }
        return nodes;
    }

    /// Some messages take several packets, and a few are too long for the inbox's ring.
    void send_burst(dataplane::RemoteApplication& application) {
        Node& sender = sim_.node(kSender);
        for (std::uint64_t left = 1 + random_.below(200); left > 0; --left) {
            std::vector<std::byte> message(random_.below(200) == 0 ? 70'000 : random_.below(2000));
            std::uint64_t number = application.last_message(kPeer) + 1;
            fill_content({sender.incarnation(), kReceiver, number}, message);
            if (application.offer(kPeer, message.data(), message.size(), number) != dataplane::Offer::accepted) {
                break;
            }
            sim_.oracle().on_accepted(kSender, kReceiver, number, static_cast<std::uint32_t>(message.size()));
        }
        to_worker_.answer([&](dataplane::PeerIndex peer) { sender.worker().on_doorbell(peer); });
        sender.wake();
    }

    protocol::Random random_;
    dataplane::Doorbells to_worker_{1};
    dataplane::Doorbells from_worker_{1};
    Simulation sim_;
};

}  // namespace

std::string drill_inbox(Arena& arena) {
    for (std::uint64_t seed = 1; seed <= 20; ++seed) {
        if (const std::string failure = InboxDrill(seed, seed % 2 == 0, arena).run(); !failure.empty()) {
            return fmt::format("inbox drill, seed {}: {}", seed, failure);
        }
    }
    return {};
}

}  // namespace bowline::sim
