#include "dataplane/dpdk/packet_capture.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <span>
#include <utility>

#include <fcntl.h>
#include <rte_errno.h>
#include <rte_ethdev.h>
#include <rte_mbuf.h>
#include <rte_pcapng.h>
#include <rte_ring.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#include "dataplane/dpdk/cards/port_io.hpp"
#include "dataplane/dpdk/dpdk_version.hpp"
#include "dataplane/dpdk/eal/dpdk_log.hpp"
#include "os/limits.hpp"
#include "os/threads.hpp"
#include "protocol/wire/envelope.hpp"
#include "protocol/wire/ethernet.hpp"
#include "protocol/wire/header.hpp"

namespace bowline::dataplane::dpdk {
namespace {

namespace wire = protocol::wire;

constexpr unsigned kCopies = 4096;            // maximum copies waiting to be written
constexpr std::uint32_t kBurst = 64;          // copies per write
constexpr std::uint32_t kFrameMost = 16'128;  // the largest MTU of a Device, with its headers
// A slow pipe reader would stall the node.
constexpr const char* kNoFile = "it is a pipe or a link, and no file";

/// State for the workers' callbacks. Never freed, because a worker may still be in a callback when its capture ends.
/// The worker then finds `open` false, or adds a copy that the next capture discards.
struct Tap {
    rte_ring* copies = nullptr;
    rte_mempool* pool = nullptr;
    std::uint16_t room = 0;  // buffer size of a copy in the pool
    std::atomic<bool> open{false};
    std::atomic<std::uint16_t> port{0};
    std::array<std::atomic<std::uint32_t>, 4> peer_ip{};  // IpAddress::words()
    std::atomic<std::uint32_t> types{0};
    std::atomic<std::uint64_t> missed{0};
};

Tap& tap() {
    static Tap t;
    return t;
}

std::uint32_t take(std::array<rte_mbuf*, kBurst>& copies) {
    return rte_ring_dequeue_burst(tap().copies, reinterpret_cast<void**>(copies.data()), kBurst, nullptr);
}

Result<void> set_up_tap(const Device& device) {
    Tap& t = tap();
    const auto no_memory = [] {
        return Error{Error::Kind::system, std::string("no memory for packet copies (") + rte_strerror(rte_errno) +
                                              "): reserve more huge pages, or raise memory"};
    };
    if (t.copies == nullptr) {
        t.copies = rte_ring_create("bl_capture", kCopies, SOCKET_ID_ANY, RING_F_SC_DEQ);
    }
    if (t.copies == nullptr) {
        return no_memory();
    }
    std::array<rte_mbuf*, kBurst> late{};
    while (const std::uint32_t count = take(late)) {
        rte_pktmbuf_free_bulk(late.data(), count);
    }
    const auto room = static_cast<std::uint16_t>(rte_pcapng_mbuf_size(std::min(device.buffer_bytes(), kFrameMost)));
    if (room > t.room) {
        // An earlier device had smaller frames; its workers are gone.
        rte_mempool_free(t.pool);
        t.pool = rte_pktmbuf_pool_create("bl_capture", kCopies - 1, 0, 0, room, SOCKET_ID_ANY);
        t.room = t.pool != nullptr ? room : std::uint16_t{0};
    }
    return t.pool != nullptr ? Result<void>() : no_memory();
}

bool passes(const Tap& t, const rte_mbuf* packet) {
    const wire::IpAddress peer = wire::IpAddress::from_words({t.peer_ip[0], t.peer_ip[1], t.peer_ip[2], t.peer_ip[3]});
    const std::uint32_t types = t.types.load(std::memory_order_relaxed);
    if (peer.is_unspecified() && types == 0) {
        return true;
    }
    constexpr wire::Verify nothing = {.ip_checksum = false, .udp_checksum = false, .demand_udp_checksum = false};
    const wire::ParsedFrame frame =
        wire::parse_frame({rte_pktmbuf_mtod(packet, const std::byte*), packet->data_len}, nothing);
    if (!peer.is_unspecified()) {
        const std::optional<wire::Arp> arp = wire::parse_arp(frame);
        const bool is_peers =
            arp ? arp->sender_ip == peer || arp->target_ip == peer : frame.src_ip == peer || frame.dst_ip == peer;
        if (!is_peers) {
            return false;
        }
    }
    if (types == 0) {
        return true;
    }
    const std::span<const std::byte> bowline = wire::skip_key_message(frame.payload);
    if (frame.kind != wire::FrameClass::udp || bowline.size() < wire::kHeaderBytes) {
        return false;
    }
    const std::uint32_t type = wire::load_u8(bowline.data() + wire::offset::kType);
    return type < 32 && ((types >> type) & 1U) != 0;
}

std::uint64_t unix_ns() {
    return static_cast<std::uint64_t>(
        std::chrono::duration_cast<std::chrono::nanoseconds>(std::chrono::system_clock::now().time_since_epoch())
            .count());
}

// In an Enhanced Packet Block (draft-ietf-opsawg-pcapng §4.3).
constexpr std::size_t kBlockInterface = 8;
constexpr std::size_t kBlockTimestamp = 12;

// DPDK rounds its counter's frequency, so its own timestamps drift by up to 0.1%.
void set_time(const rte_mbuf* copied, std::uint64_t ns) {
    const std::uint32_t halves[] = {static_cast<std::uint32_t>(ns >> 32U), static_cast<std::uint32_t>(ns)};
    std::memcpy(rte_pktmbuf_mtod_offset(copied, std::byte*, kBlockTimestamp), halves, sizeof halves);
}

/// Returns 0 or the error number. rte_pcapng_write_packets() would not do: it may take our times for cycles.
int write_blocks(int fd, std::uint32_t interface, std::span<rte_mbuf* const> copies) {
    std::vector<iovec> pieces;
    ssize_t bytes = 0;
    for (const rte_mbuf* copied : copies) {
        std::memcpy(rte_pktmbuf_mtod_offset(copied, std::byte*, kBlockInterface), &interface, sizeof interface);
        bytes += copied->pkt_len;
        for (const rte_mbuf* piece = copied; piece != nullptr; piece = piece->next) {
            pieces.push_back({rte_pktmbuf_mtod(piece, void*), piece->data_len});
        }
    }
    const ssize_t written = writev(fd, pieces.data(), static_cast<int>(pieces.size()));
    if (written < 0) {
        return errno;
    }
    if (written == bytes) {
        return 0;
    }
    // A full disk and a file at its limit first cause a short write.
    const auto end = static_cast<std::uint64_t>(lseek(fd, 0, SEEK_CUR));
    return os::file_size_shortage(end + 1).empty() ? ENOSPC : EFBIG;
}

/// Worker: copies packets that pass the filter. Never blocks; drops copies when the writer falls behind.
void copy(std::uint16_t port, std::uint16_t queue, rte_mbuf** packets, std::uint16_t count,
          rte_pcapng_direction direction) {
    Tap& t = tap();
    if (count == 0 || !t.open.load(std::memory_order_acquire)) {
        return;
    }
    const std::uint64_t now = unix_ns();
    for (std::uint16_t i = 0; i < count; ++i) {
        if (!passes(t, packets[i])) {
            continue;
        }
        rte_mbuf* const copied = version::copy_as_block(port, queue, packets[i], t.pool, direction);
        if (copied == nullptr) {
            t.missed.fetch_add(1, std::memory_order_relaxed);
            continue;
        }
        set_time(copied, now);
        if (rte_ring_enqueue(t.copies, copied) != 0) {
            rte_pktmbuf_free(copied);
            t.missed.fetch_add(1, std::memory_order_relaxed);
        }
    }
}

std::uint16_t on_rx(std::uint16_t port, std::uint16_t queue, rte_mbuf** packets, std::uint16_t count,
                    std::uint16_t /*room*/, void* /*none*/) {
    copy(port, queue, packets, count, RTE_PCAPNG_DIRECTION_IN);
    return count;
}

std::uint16_t on_tx(std::uint16_t port, std::uint16_t queue, rte_mbuf** packets, std::uint16_t count, void* /*none*/) {
    copy(port, queue, packets, count, RTE_PCAPNG_DIRECTION_OUT);
    return count;
}

std::string why_unwritable(int error) {
    return std::strerror(error) + std::string(error == EFBIG    ? ": raise the node's limit (ulimit -f)"
                                              : error == EMFILE ? ": raise the node's limit (ulimit -n)"
                                                                : "");
}

std::int64_t steady_seconds() {
    return std::chrono::duration_cast<std::chrono::seconds>(std::chrono::steady_clock::now().time_since_epoch())
        .count();
}

}  // namespace

Result<std::unique_ptr<PacketCapture>> PacketCapture::start(Device& device, const std::string& path,
                                                            const CaptureFilter& filter) {
    const auto unwritable = [&path](const std::string& why) {
        return Error{Error::Kind::system, "cannot write '" + path + "': " + why};
    };
    const int fd = ::open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK, 0600);
    if (fd < 0) {
        return unwritable(errno == ENXIO || errno == ELOOP ? kNoFile : why_unwritable(errno));
    }
    std::unique_ptr<PacketCapture> capture(new PacketCapture(device.port_id(), fd));
    struct stat file {};
    if (fstat(fd, &file) == 0 && S_ISFIFO(file.st_mode)) {
        return unwritable(kNoFile);
    }
    const DpdkLogCapture log;
    if (Result<void> ready = set_up_tap(device); !ready) {
        return ready.error();
    }
    allow_port_io();  // the file begins with what the driver says about its port
    capture->file_ = rte_pcapng_fdopen(fd, nullptr, nullptr, "bowline", nullptr);
    const int interface = capture->file_ != nullptr ? version::describe_port(capture->file_, device.port_id()) : -1;
    if (interface < 0) {
        return unwritable(why_unwritable(errno));
    }
    capture->interface_ = static_cast<std::uint32_t>(interface);
    Tap& t = tap();
    std::copy(filter.peer_ip.words().begin(), filter.peer_ip.words().end(), t.peer_ip.begin());
    t.types.store(filter.types, std::memory_order_relaxed);
    t.port = device.port_id();
    t.missed.store(0, std::memory_order_relaxed);
    t.open.store(true, std::memory_order_release);
    if (Result<void> hooked = capture->hook(device.info().queue_pairs); !hooked) {
        return hooked.error();
    }
    capture->asked_at_ = steady_seconds();
    capture->writer_ = os::start_thread([raw = capture.get()] { raw->write_until_end(); });
    return capture;
}

PacketCapture::~PacketCapture() { stop(); }

void PacketCapture::add(protocol::Packet* packet, bool outgoing) {
    auto* mbuf = reinterpret_cast<rte_mbuf*>(packet);
    copy(tap().port, 0, &mbuf, 1, outgoing ? RTE_PCAPNG_DIRECTION_OUT : RTE_PCAPNG_DIRECTION_IN);
}

Result<void> PacketCapture::hook(std::uint16_t queues) {
    remove_hooks(std::exchange(stranded_hooks(), {}));
    for (std::uint16_t queue = 0; queue < queues; ++queue) {
        hooks_.push_back({queue, rte_eth_add_rx_callback(port_, queue, on_rx, nullptr),
                          rte_eth_add_tx_callback(port_, queue, on_tx, nullptr)});
        if (hooks_.back().rx == nullptr || hooks_.back().tx == nullptr) {
            return Error{Error::Kind::system,
                         std::string("cannot capture on the device's queues: ") + rte_strerror(rte_errno)};
        }
    }
    return {};
}

void PacketCapture::unhook() {
    tap().open.store(false, std::memory_order_release);
    remove_hooks(std::exchange(hooks_, {}));
}

std::vector<PacketCapture::Hook>& PacketCapture::stranded_hooks() {
    static auto* hooks = new std::vector<Hook>;
    return *hooks;
}

void PacketCapture::remove_hooks(const std::vector<Hook>& hooks) const {
    for (const Hook& hook : hooks) {
        if (rte_eth_dev_is_valid_port(port_) == 0) {
            stranded_hooks().push_back(hook);
            continue;
        }
        // Leaks the callbacks (tens of bytes): DPDK leaves freeing to the caller, and we cannot tell when no worker is
        // in them.
        if (hook.rx != nullptr) {
            rte_eth_remove_rx_callback(port_, hook.queue, static_cast<const rte_eth_rxtx_callback*>(hook.rx));
        }
        if (hook.tx != nullptr) {
            rte_eth_remove_tx_callback(port_, hook.queue, static_cast<const rte_eth_rxtx_callback*>(hook.tx));
        }
    }
}

bool PacketCapture::write_some() {
    std::array<rte_mbuf*, kBurst> copies{};
    const std::uint32_t count = take(copies);
    if (count == 0) {
        return false;
    }
    if (error_ == 0) {
        error_ = write_blocks(fd_, interface_, {copies.data(), count});
        packets_ += error_ == 0 ? count : 0;
    }
    rte_pktmbuf_free_bulk(copies.data(), count);
    return true;
}

bool PacketCapture::lease_is_over() const { return steady_seconds() - asked_at_ > kLease.count(); }

void PacketCapture::write_until_end() {
    while (!end_ && error_ == 0 && !lease_is_over()) {
        if (!write_some()) {
            // Poll: a wake-up would cost the workers a system call.
            std::this_thread::sleep_for(std::chrono::milliseconds(1));
        }
    }
    unhook();
    while (write_some()) {
    }
    running_ = false;
}

CaptureFigures PacketCapture::figures() {
    asked_at_ = steady_seconds();
    return {.packets = packets_,
            .missed = tap().missed.load(std::memory_order_relaxed),
            .running = running_,
            .failure = error_ == 0 ? "" : why_unwritable(error_)};
}

CaptureFigures PacketCapture::stop() {
    end_ = true;
    if (writer_.joinable()) {
        writer_.join();
    } else {
        unhook();
    }
    if (file_ != nullptr) {
        rte_pcapng_close(file_);  // also closes the descriptor
        file_ = nullptr;
        fd_ = -1;
    } else if (fd_ >= 0) {
        ::close(fd_);
        fd_ = -1;
    }
    return figures();
}

}  // namespace bowline::dataplane::dpdk
