// One node sends bursts of orders to two others, in each way that a Peer offers. It withdraws some of them, and now and
// then it closes or rotates a connection, which must lose nothing (bowline/peer.hpp).
#include "tests/mixed/roles/unicast.hpp"

#include <cstring>

namespace bowline::mixed {
namespace {

struct UnicastFeature : Feature {
    explicit UnicastFeature(Run& its_run);

    std::deque<UnicastLedger> ledgers;
    std::deque<Pace> paces;
    std::uint64_t& claimed = counter("claims");
    std::uint64_t& withdrawn = counter("withdrawals");
};

class OrderSender : public UnicastSender {
public:
    OrderSender(Process& process, UnicastLedger& ledger, Pace& pace, UnicastFeature& feature)
        : UnicastSender(process, ledger, pace), feature_(feature), random_(feature.random.split()) {}

private:
    bool send() override {
        const SendResult result =
            send_somehow(ledger_.next_payload(random_.percent(4) ? 5000 : random_.between(0, 200)));
        if (!ledger_.on_send(result)) {
            return false;
        }
        if (random_.percent(3) && peer_.withdraw(result.number)) {
            ledger_.on_withdrawn(result.number);
            ++feature_.withdrawn;
        }
        if (random_.percent(1)) {
            must(random_.percent(50) ? peer_.close() : peer_.rotate());
        }
        return true;
    }

    SendResult send_somehow(const std::string& payload) {
        if (random_.percent(25)) {
            if (std::optional<Claim> claim = peer_.try_claim(payload.size())) {
                std::memcpy(claim->bytes().data(), payload.data(), payload.size());
                ++feature_.claimed;
                return claim->commit();
            }
        }
        return random_.percent(50) ? peer_.send_now(payload) : peer_.send(payload);
    }

    UnicastFeature& feature_;
    Random random_;
};

UnicastFeature::UnicastFeature(Run& its_run) : Feature(its_run, "unicast") {
    const std::vector<std::string> nodes = random.shuffled(run.plan().nodes);
    for (const std::string& receiver : {nodes[1], nodes[2]}) {
        UnicastLedger& ledger = ledgers.emplace_back(*this, "unicast", nodes[0], receiver);
        run.node(ledger.from).add_role<OrderSender>(ledger, paces.emplace_back(random.split(), 200ms, 12), *this);
        run.node(ledger.to).add_role<UnicastReceiver>(ledger, *this);
    }
}

}  // namespace

std::unique_ptr<Feature> make_unicast(Run& run) { return std::make_unique<UnicastFeature>(run); }

}  // namespace bowline::mixed
