#pragma once

#include <array>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "bowline/result.hpp"
#include "dataplane/dpdk/device.hpp"
#include "dataplane/dpdk/eal/interrupt_thread.hpp"
#include "dataplane/dpdk/memif/memif_socket.hpp"
#include "os/descriptor.hpp"
#include "os/kept_folder.hpp"

namespace bowline::dataplane::dpdk {

/// Handles a memif peer's connects and disconnects.
///
/// This works around two gaps in the driver. A client connects only once, when started, so we restart it until the
/// server appears and again when the server goes away. The driver also tears down a connection on DPDK's interrupt
/// thread without synchronizing with the worker. So we hold that thread while the link is up, and release it, with the
/// workers paused, when the peer sends a control message, which on a connected memif is always a disconnect.
///
/// States, each tend() one step: down (workers aside) -> up (interrupts held, workers run) -> leaving
/// (interrupts held, workers read the ring to its end and stand aside) -> down.
///
/// Thread: the device's.
class MemifLink {
public:
    static constexpr const char* kNoAnswer =
        "the memif's server does not answer: it is suspended, or the memif joins two processes already";

    /// `open_devices`: the process's count of open devices. Another device may need DPDK's interrupt thread, so the
    /// thread is not held while one is open. A disconnect can then hit a worker mid-burst, as in any DPDK program.
    /// With `prefaults`, the memory of each connection is touched before the workers get it.
    MemifLink(MemifSocket socket, std::string path, const std::atomic<int>& open_devices, bool prefaults = false);
    /// Destroy after closing the device, with DPDK's interrupt thread held.
    ~MemifLink();
    MemifLink(const MemifLink&) = delete;
    MemifLink& operator=(const MemifLink&) = delete;

    [[nodiscard]] MemifRole role() const { return socket_.role(); }

    /// Takes a configured port that is not yet started, and its queues' gates. Fails if a server cannot start.
    Result<void> start(std::uint16_t port_id, std::vector<std::unique_ptr<PortGate>>& gates);
    /// One step. True when packets can pass. A client blocks for as long as its server's backlog is full.
    bool tend();
    /// Puts a server's socket back if it has been removed, without disturbing a connection. True when it has just done
    /// so.
    bool restore_socket();
    /// True when another server has taken the path meanwhile: roles must be settled again.
    [[nodiscard]] bool displaced() const { return displaced_; }
    /// What is wrong, for a person. A peer that is merely absent is not.
    [[nodiscard]] const std::string& trouble() const { return socket_trouble_.empty() ? trouble_ : socket_trouble_; }
    /// True while the port is started.
    [[nodiscard]] bool started() const { return started_; }

private:
    [[nodiscard]] bool connected() const;
    [[nodiscard]] bool gates_aside() const;
    /// Opens the workers' gates, holding the interrupt thread if we may.
    void come_up();
    void await_client();
    void await_server();
    void connect_again();
    bool listen_again();
    [[nodiscard]] std::array<std::string, 2> files() const { return {path_, path_ + ".lock"}; }
    void note_rights();
    [[nodiscard]] bool peer_speaks() const;

    MemifSocket socket_;
    std::string path_;
    os::KeptFolder folder_;                            ///< the user's, who also makes it again
    std::array<std::optional<os::Rights>, 2> rights_;  ///< of a server's socket and lock file, when last seen
    std::chrono::steady_clock::time_point rights_due_;
    const std::atomic<int>& open_devices_;
    bool prefaults_;
    std::uint16_t port_id_ = 0;
    std::vector<std::unique_ptr<PortGate>>* gates_ = nullptr;
    bool started_ = false;
    bool was_connected_ = false;                                       ///< since the port was started
    std::chrono::steady_clock::time_point handshake_due_;              ///< a handshake under way should be over by then
    std::chrono::steady_clock::time_point backlog_seen_;               ///< when the server last found nobody waiting
    std::optional<std::chrono::steady_clock::time_point> restore_at_;  ///< while the server's socket is missing
    int listener_ = -1;                                                ///< the driver's; -1: none
    bool displaced_ = false;
    std::string trouble_;
    std::string socket_trouble_;
    bool up_ = false;
    bool leaving_ = false;
    os::Descriptor watched_;  ///< a duplicate of the driver's connection
    std::optional<InterruptHold> hold_;
};

}  // namespace bowline::dataplane::dpdk
