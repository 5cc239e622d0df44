#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "control/controller.hpp"
#include "dataplane/host/patch_panel.hpp"
#include "protocol/random.hpp"
#include "sim/network.hpp"

namespace bowline::sim {

/// A simulated process's side of the memory that it shares with others (`host=on`). Rings, bells and their handling are
/// the shipping code; only the sockets are left out. Between turns the process sleeps, so it depends on its bells.
class HostEnd {
public:
    static constexpr std::uint32_t kBacklogPackets = 32;  ///< few, so that they run out

    /// `wake` gives the process a turn.
    HostEnd(std::size_t peers, std::uint16_t packet_bytes_max, std::function<void()> wake);
    /// Hangs up on everybody.
    ~HostEnd();
    HostEnd(const HostEnd&) = delete;
    HostEnd& operator=(const HostEnd&) = delete;

    /// Links with `other`, which is our `peer` and knows us as `as`, unless the two are linked already.
    void link(dataplane::PeerIndex peer, HostEnd& other, dataplane::PeerIndex as);
    void hang_up(dataplane::PeerIndex peer);
    /// Writes rubbish over the peer's bells and the control words of their rings. Packets are spared: they have no
    /// checksum, so the oracle would rightly object.
    void scribble(dataplane::PeerIndex peer, protocol::Random& random);

    [[nodiscard]] dataplane::host::Switchboard& board() { return board_; }
    /// The control thread's part of a turn.
    void tend(Time now, control::Controller& controller, bool is_caught_up);
    /// Wakes the neighbours whose bells have rung, and replaces broken links. False if the process cannot sleep yet.
    [[nodiscard]] bool end_turn();
    [[nodiscard]] bool has_input() const;

private:
    struct Connection {
        Connection(std::shared_ptr<dataplane::host::PairMemory> pair, std::uint32_t side, const HostEnd& other,
                   dataplane::PeerIndex as)
            : memory(std::move(pair)), bells(other.bells_), link(*memory, side, *bells, as, -1) {}

        std::shared_ptr<dataplane::host::PairMemory> memory;
        std::shared_ptr<dataplane::host::BellWord> bells;
        dataplane::host::Link link;
    };
    struct Neighbour {
        HostEnd* end = nullptr;
        dataplane::PeerIndex as = 0;
        std::shared_ptr<Connection> connection;
    };

    void set(dataplane::PeerIndex peer, const Neighbour& neighbour);

    std::uint16_t packet_bytes_max_;
    std::function<void()> wake_;
    std::shared_ptr<dataplane::host::BellWord> bells_ = std::make_shared<dataplane::host::BellWord>(0);
    std::vector<Neighbour> neighbours_;  ///< by peer
    dataplane::host::PatchPanel<Connection> panel_;
    dataplane::host::Switchboard board_;
};

}  // namespace bowline::sim
