#include "sim/multicast/counters.hpp"

#include "dataplane/multicast/counters.hpp"

namespace bowline::sim {

std::map<std::string_view, std::uint64_t> counters_of(const dataplane::topics::Pump* pump) {
    const dataplane::topics::Pump::Counters none;
    const dataplane::topics::Pump::Counters& streams = pump != nullptr ? pump->counters() : none;
    dataplane::multicast::Figures figures;
    if (pump != nullptr && pump->radio() != nullptr) {
        figures.add(pump->radio()->counters);
    }
    return {
        {"topic_tx_packets", streams.tx_packets},
        {"topic_tx_bytes", streams.tx_bytes},
        {"topic_rx_packets", streams.rx_packets},
        {"topic_retransmits", streams.retransmits},
        {"multicast_tx_packets", figures.tx_packets},
        {"multicast_tx_bytes", figures.tx_bytes},
        {"multicast_tx_beats", figures.tx_beats},
        {"multicast_tx_repairs", figures.tx_repairs},
        {"multicast_tx_probes", figures.tx_probes},
        {"multicast_rx_reports", figures.rx_reports},
        {"multicast_repairs_put_off", figures.repairs_put_off},
        {"multicast_returns", figures.returns},
        {"multicast_fallbacks", figures.fallbacks},
        {"multicast_breaks", figures.breaks},
        {"multicast_tx_reports", figures.tx_reports},
        {"multicast_asked", figures.asked},
        {"multicast_rx_repairs", figures.rx_repairs},
        {"multicast_rx_duplicates", figures.rx_duplicates},
        {"multicast_rx_foreign", figures.rx_foreign},
        {"multicast_rx_no_room", figures.rx_no_room},
        {"multicast_rx_malformed", figures.rx_malformed},
        {"multicast_a_packets", figures.lines[0].packets},
        {"multicast_a_first", figures.lines[0].first},
        {"multicast_a_lost", figures.lines[0].lost},
        {"multicast_b_packets", figures.lines[1].packets},
        {"multicast_b_first", figures.lines[1].first},
        {"multicast_b_lost", figures.lines[1].lost},
    };
}

bool is_on_channel(const dataplane::topics::Pump& pump, dataplane::PeerIndex peer, protocol::topics::TopicId topic) {
    const dataplane::multicast::Radio* const radio = pump.radio();
    return radio != nullptr && peer < radio->station.spread.peers() &&
           radio->station.party(peer)->ways_out[topic] == dataplane::multicast::Way::multicast;
}

}  // namespace bowline::sim
