#include "dataplane/multicast/counters.hpp"

namespace bowline::dataplane::multicast {

void Figures::add(const Counters& worker) {
    tx_packets += worker.tx_packets.get();
    tx_bytes += worker.tx_bytes.get();
    tx_beats += worker.tx_beats.get();
    tx_repairs += worker.tx_repairs.get();
    tx_probes += worker.tx_probes.get();
    rx_reports += worker.rx_reports.get();
    repairs_put_off += worker.repairs_put_off.get();
    returns += worker.returns.get();
    fallbacks += worker.fallbacks.get();
    breaks += worker.breaks.get();
    tx_reports += worker.tx_reports.get();
    asked += worker.asked.get();
    rx_repairs += worker.rx_repairs.get();
    rx_duplicates += worker.rx_duplicates.get();
    rx_foreign += worker.rx_foreign.get();
    rx_no_room += worker.rx_no_room.get();
    rx_malformed += worker.rx_malformed.get();
    for (std::size_t line = 0; line < lines.size(); ++line) {
        lines[line].packets += worker.lines[line].packets.get();
        lines[line].first += worker.lines[line].first.get();
        lines[line].lost += worker.lines[line].lost.get();
    }
    lead_of_b += worker.lead_of_b.load(std::memory_order_relaxed);
}

}  // namespace bowline::dataplane::multicast
