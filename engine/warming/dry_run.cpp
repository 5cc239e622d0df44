#include "engine/warming/dry_run.hpp"

#include <algorithm>
#include <memory>
#include <new>

#include "engine/warming/dry_topics.hpp"
#include "protocol/handshake.hpp"
#include "protocol/wire/host_mac.hpp"

namespace bowline::engine {

namespace {

constexpr std::uint32_t kDryWindow = 16;
/// A longer message takes the same way, and would only push more out of the cache.
constexpr std::uint32_t kDryMessageMax = 1024;

dataplane::WorkerConfig dry_worker_config(dataplane::WorkerConfig config, std::uint16_t peers) {
    config.peers = peers;
    config.spare_peers = 0;
    config.full_windows = 1;
    config.readies_windows = false;
    config.log_segments = 0;
    protocol::Settings& settings = config.settings;
    settings.window_pkts = settings.send_queue_pkts = kDryWindow;
    settings.message_max = kDryMessageMax;
    settings.views = protocol::ViewSource::fixed;
    settings.congestion = protocol::CongestionAlgorithm::fixed;  // Swift would take a pause for a queue, and pace
    // Nobody would admit the peer again.
    settings.give_up = settings.suspect_after = protocol::Duration::s(std::int64_t{10} * 365 * 24 * 3600);
    return config;
}

}  // namespace

DryRun::DryRun(const WorkerSetup& real)
    : has_device_(real.host == nullptr || !real.host->uplink()),
      channels_(kWays, std::make_unique<WorkerLink>(16, 16)),
      owner_(real.peers.own().engine, kDryWindow),
      setup_{.config = real.config,
             .sizing = real.sizing,
             .node = dry_worker_config(real.node, kWays),
             .transport = real.transport,
             .host = nullptr,
             .channels = channels_,
             .control = real.control,
             .recorders = recorders_,
             .clock = real.clock,
             .peers = detail::PeerStates(by_slot_),
             .owners_batch = owner_.batch,
             .owners_alarm = real.owners_alarm} {
    recorders_.push_back(std::make_unique<dataplane::FlightRecorder>(kWays, setup_.node.settings.give_up));
    channels_.links.front()->vouched = protocol::Time::never();  // its keys protect nothing
    for (std::size_t i = 0; i < peers_.size(); ++i) {
        by_slot_[i] = &peers_[i];
        peers_[i].engine = real.peers.own().engine;
        peers_[i].index = static_cast<dataplane::PeerIndex>(i);
    }
    if (real.host != nullptr) {
        link_poller_.emplace(kWays + 1, bells_);
    }
    for (const Way way : {Way::log, Way::packets}) {
        if (is_linked(way)) {
            add_link(way);
        }
        associate(way);
    }
}

DryRun::~DryRun() = default;

bool DryRun::has_memory() const {
    const auto has_link = [this](Way way) { return !is_linked(way) || links_[static_cast<std::size_t>(way)].link; };
    return recorders_.front()->has_memory() && has_link(Way::log) && has_link(Way::packets);
}

protocol::wire::Endpoints DryRun::endpoints_of(Way way) const {
    const dataplane::WorkerConfig& node = setup_.node;
    protocol::wire::Endpoints endpoints;
    if (is_linked(way)) {
        endpoints.src_mac = endpoints.dst_mac = protocol::wire::host_mac(static_cast<std::uint16_t>(way));
    }
    endpoints.src_ip = endpoints.dst_ip = node.ip4() || !node.ip6 ? protocol::wire::IpAddress(node.ip) : *node.ip6;
    endpoints.src_port = endpoints.dst_port = node.udp_port;
    endpoints.vlan = node.vlan;
    return endpoints;
}

void DryRun::add_link(Way way) {
    namespace host = dataplane::host;
    LoopedLink& looped = links_[static_cast<std::size_t>(way)];
    looped.ring = dataplane::LargeBuffer(sizeof(host::RingMemory));
    looped.log = dataplane::LargeBuffer(dataplane::kLogBytes);
    if (looped.ring.bytes().empty() || looped.log.bytes().empty()) {
        return;
    }
    auto& ring = *static_cast<host::RingMemory*>(static_cast<void*>(looped.ring.bytes().data()));
    ring.format();
    host::Link& link = looped.link.emplace(ring, ring, bells_, 0, -1);
    link.id = static_cast<std::uint32_t>(way);
    link.packet_bytes_max = setup_.node.packet_bytes_max + protocol::wire::trailer_bytes(setup_.node.settings.security);
    link.headers = protocol::wire::HeaderTemplate(endpoints_of(way));
    if (way == Way::log) {
        link.add_logs(looped.log.bytes().data(), looped.log.bytes().data(), false);
    }
    link_poller_->attach(link);
}

/// What control would command after a handshake of the peer with itself.
void DryRun::associate(Way way) {
    dataplane::Command next;
    next.kind = dataplane::Command::Kind::set_endpoints;
    next.peer = static_cast<dataplane::PeerIndex>(way);
    next.endpoints = endpoints_of(way);
    command(next);
    if (setup_.node.settings.security != protocol::Security::none) {
        give_keys(next.peer);
    }
    next.kind = dataplane::Command::Kind::associate;
    dataplane::Association& association = next.association;
    association.local_slot = association.remote_slot = static_cast<std::uint16_t>(2 * next.peer);
    association.local_tag = association.remote_tag = 1;
    association.peer_incarnation = association.peer_stream_id = 1;
    association.packet_bytes_max = setup_.node.packet_bytes_max;
    association.peer_window_pkts = kDryWindow;
    association.message_max = kDryMessageMax;
    association.peer_takes_ack_delay = association.peer_takes_handled = true;
    association.peer_takes_topics = way == way_of_topics();
    association.peer_ack_delay = setup_.node.settings.ack_delay;
    command(next);
}

/// All zeros, in both directions: no envelope leaves the process.
void DryRun::give_keys(dataplane::PeerIndex peer) {
    dataplane::Command next;
    next.peer = peer;
    next.keys = {.local_id = 1, .remote = {.id = 1, .peer = peer}};
    for (const auto kind : {dataplane::Command::Kind::put_keys, dataplane::Command::Kind::send_with_keys}) {
        next.kind = kind;
        command(next);
    }
}

void DryRun::command(const dataplane::Command& command) {
    const bool is_queued = channels_.links.front()->commands.try_push(command);
    BOWLINE_CHECK(is_queued);
}

bool DryRun::exchange(Way way, std::span<const std::byte> bytes) {
    constexpr std::size_t kHeadersMax = 64;
    const std::size_t most = std::min<std::size_t>(kDryMessageMax, setup_.node.packet_bytes_max - kHeadersMax);
    detail::PeerState& peer = peers_[static_cast<std::size_t>(way)];
    peer.thread.store(detail::thread_token(), std::memory_order_relaxed);  // the engine may have changed its owner
    detail::send_dry(peer, bytes.first(std::min(bytes.size(), most)), true);
    const std::size_t questions = poll(true);
    return poll(false) != 0 && questions != 0;
}

void DryRun::poll() { poll(false); }

std::size_t DryRun::poll(bool answers) {
    std::size_t messages = 0;
    owner_.thread = detail::thread_token();
    owner_.poller = peers_.front().poller;
    if (detail::Turn* const turn = detail::begin_dry_turn(owner_)) {
        for (; turn->next != turn->end; ++turn->next) {
            const detail::Item& item = *turn->next;
            messages += item.number != 0 ? 1 : 0;
            if (answers && item.number != 0 &&
                (owner_.topics == nullptr || owner_.topics->item_of(item.buffer) == nullptr)) {
                detail::send_dry(*item.peer, {item.data, item.size}, false);
            }
        }
        detail::end_dry_turn(owner_);
    }
    take_notices();
    return messages;
}

void DryRun::take_notices() {
    dataplane::SpscRing<dataplane::Notice>& notices = channels_.links.front()->notices;
    for (; const dataplane::Notice* const notice = notices.front(); notices.pop()) {
        if (notice->kind == dataplane::Notice::Kind::key_worn) {
            give_keys(notice->peer);
        } else if (notice->packet != nullptr) {
            dataplane::Command release;
            release.packet = notice->packet;
            command(release);
        }
    }
}

void DryRun::add_topics(Topics& real) {
    owner_.poller = peers_.front().poller;
    topics_ = DryTopics::open({.real = real,
                               .owner = owner_,
                               .setup = setup_,
                               .worker = *worker_,
                               .peer = static_cast<dataplane::PeerIndex>(way_of_topics()),
                               .loop = has_device_ ? &loop_ : nullptr});
    if (topics_ != nullptr) {
        topics_->add_topic([this] { return open(WarmPath::topics); });
    }
}

void DryRun::add_ingest(const dataplane::ingest::Format& format) {
    if (topics_ != nullptr) {
        topics_->add_ingest(format, [this] { return open(WarmPath::ingest); });
    }
}

bool DryRun::has(WarmPath path) const { return topics_ != nullptr && topics_->has(path); }

bool DryRun::would_delay_topics() const { return topics_ != nullptr && topics_->has_real_published(); }

bool DryRun::take_had_datagrams() { return topics_ != nullptr && topics_->take_had_real_datagrams(); }

bool DryRun::run(WarmPath path) {
    // The acknowledgements of the last run leave and arrive first, or the message would not be alone in its burst.
    poll(false);
    poll(false);
    topics_->send(path);
    // On a link, the first poll only sends.
    const bool has_arrived = poll(false) != 0 || poll(false) != 0;
    topics_->finish(path);
    return has_arrived;
}

bool DryRun::open(WarmPath path) {
    constexpr int kRuns = 16;  // a subscription takes a few round trips
    int arrived = 0;
    for (int tries = 0; tries != kRuns; ++tries) {
        arrived += run(path) ? 1 : 0;
    }
    return arrived != 0;
}

}  // namespace bowline::engine
