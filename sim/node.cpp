#include "sim/node.hpp"

#include <algorithm>
#include <map>
#include <numeric>

#include "protocol/check.hpp"
#include "protocol/wire/kernel_mac.hpp"
#include "sim/topics/topic_end.hpp"

namespace bowline::sim {

namespace {

constexpr std::size_t kCommands = 64;

std::size_t notices_for(std::size_t peers) {
    return std::bit_ceil(std::max<std::size_t>((dataplane::kNoticesPerPeer + 4) * peers, 32));
}

protocol::wire::NodeName name_of(const std::string& text) {
    const auto name = protocol::wire::NodeName::make(text);
    BOWLINE_CHECK(name.has_value());
    return *name;
}

std::vector<control::PeerSpec> specs_of(NodeId self, const std::vector<std::string>& names, const Network& network) {
    std::vector<control::PeerSpec> specs;
    for (NodeId node = 0; node < names.size(); ++node) {
        if (node != self) {
            const protocol::wire::UdpAddress address =
                network.stations().address_of(node, network.talk_ipv6(self, node));
            specs.push_back(
                {.name = name_of(names[node]), .ip = address.ip, .static_mac = std::nullopt, .port = address.port});
        }
    }
    return specs;
}

bool has_ipv4(const NodeConfig& config, std::span<const control::PeerSpec> peers) {
    return !config.ipv6 || std::ranges::any_of(peers, [](const control::PeerSpec& peer) { return !peer.ip.is_v6(); });
}

control::OwnAddress address_of(NodeId node, const NodeConfig& config, const Stations& stations,
                               std::span<const control::PeerSpec> peers) {
    const bool has_kernel = config.station.has_kernel();
    // As in the engine, shared memory needs a definite address.
    const bool has_wildcard = config.station.udp == Station::Udp::two_addresses && !config.host;
    control::OwnAddress own{.mac = has_kernel ? protocol::wire::kOwnMac : Network::mac_of(node), .subnets = {}};
    const auto add = [&](bool ipv6, std::uint8_t prefix_bits) {
        const protocol::wire::IpAddress ip = stations.address_of(node, ipv6).ip;
        own.subnets.push_back(
            {.ip = has_wildcard ? ip.unspecified() : ip, .prefix_bits = has_kernel ? std::uint8_t{0} : prefix_bits});
    };
    if (has_ipv4(config, peers)) {
        add(false, 24);
    }
    if (config.ipv6) {
        add(true, 64);
    }
    return own;
}

std::uint16_t packet_bytes_of(const NodeConfig& config) {
    const std::size_t less = config.ipv6 ? protocol::wire::kIpv6Bytes - protocol::wire::kIpv4Bytes : 0;
    return static_cast<std::uint16_t>(
        std::max<std::size_t>(config.packet_bytes_max - less - protocol::wire::trailer_bytes(config.settings.security),
                              protocol::Handshake::kPacketBytesMin));
}

}  // namespace

Node::Process::Process(const Node& node, std::uint64_t incarnation_of_it, NodePort& port,
                       std::span<const control::PeerSpec> peers, Time now)
    : incarnation(incarnation_of_it),
      activity(peers.size()),
      commands(kCommands),
      notices(notices_for(peers.size())),
      controller(
          node.config_.settings,
          {.name = name_of(node.config_.name),
           .incarnation = incarnation,
           .address = address_of(node.id_, node.config_, node.network_.stations(), peers),
           .udp_port = node.network_.stations().address_of(node.id_).port,
           .vlan = protocol::wire::kNoVlan,
           .max_packet = packet_bytes_of(node.config_),
           .routing = node.config_.station.has_kernel() ? dataplane::Routing::kernel : dataplane::Routing::ethernet,
           .advertised = node.config_.station.udp == Station::Udp::published
                             ? std::optional(node.network_.stations().address_of(node.id_))
                             : std::nullopt},
          node.config_.discovers ? peers.first(0) : peers, protocol::Random(incarnation ^ 0xC0), activity,
          [&node](control::LogLevel level, const std::string& text) {
              if (node.log_) {
                  node.log_(level, text);
              }
          }),
      worker(port,
             {.settings = node.config_.settings,
              .peers = static_cast<std::uint16_t>(peers.size()),
              .spare_peers = static_cast<std::uint16_t>(node.config_.discovers ? peers.size() : 0),
              .incarnation = incarnation,
              .ip = has_ipv4(node.config_, peers) ? controller.local().address.subnets.front().ip.v4()
                                                  : protocol::wire::Ipv4Address(),
              .ip6 = controller.local().address.ipv6(),
              .udp_port = controller.local().udp_port,
              .write_checksums = !node.config_.station.has_kernel(),
              .verify_checksums = !node.config_.station.has_kernel(),
              .short_cuts = node.config_.short_cuts.value_or(node.id_ % 2 == 0),
              .packet_bytes_max = packet_bytes_of(node.config_),
              .data_packets_max = node.config_.data_packets_max,
              .received_packets_max = node.config_.received_packets_max,
              .topic_packets_max = node.config_.topic_packets_max,
              .full_windows = node.config_.full_windows,
              .takes_any_ip = controller.local().address.has(protocol::wire::IpAddress()),
              .log_segments = node.config_.log_segments},
             commands, notices, activity, protocol::Random(incarnation ^ 0xDA), now,
             dataplane::make_key_table(
                 {.settings = node.config_.settings, .peers = static_cast<std::uint16_t>(peers.size()), .ip = {}})),
      poller(worker, port, node.config_.application.read_limit, node.config_.catches_up, now) {
    if (!peers.empty() && worker.ages_of(0) != nullptr) {
        poller.batch.reasons.set(polling::Reason::expiry);
    }
}

Node::Node(const NodeConfig& config, NodeId id, const std::vector<std::string>& names, Clock& clock, Network& network,
           Oracle& oracle, PacketPool& pool, protocol::Random random)
    : config_(config),
      id_(id),
      clock_(clock),
      network_(network),
      oracle_(oracle),
      pool_(pool),
      random_(random),
      port_(config.port, pool, network, id),
      application_(config.application, id, names.size(), oracle, protocol::Random(random_.next())),
      peers_(specs_of(id, names, network)) {
    pool.reset(config.pool_packets + 2 * config.topic_packets_max +
               (config.host ? dataplane::host::extra_packets(HostEnd::kBacklogPackets) : 0));
    network_.attach(id, *this);
    oracle.set_resends(id, config.settings.on_uncertain == protocol::OnUncertain::resend);
}

Node::~Node() {
    mourner_ = nullptr;  // other nodes are gone already
    if (bring_back() || alive()) {
        crash();
    }
}

void Node::reset_for(std::uint64_t incarnation) {
    application_.begin(incarnation);
    pool_.set_exhausted(false);                     // a new process has a new pool
    pool_.withhold(2 * config_.topic_packets_max);  // until it uses topics
    glances_left_ = 0;
    paused_ = false;
    orders_.clear();
    orders_under_way_ = false;
}

void Node::start() {
    BOWLINE_CHECK(!alive());
    const Time now = local(clock_.now());
    const std::uint64_t incarnation = random_.next() | 1U;
    oracle_.on_start(id_, incarnation);
    reset_for(incarnation);
    process_ = std::make_unique<Process>(*this, incarnation, port_, peers_, now);
    if (config_.settings.security != protocol::Security::none) {
        start_security();
    }
    if (config_.discovers) {
        start_discovery();
    }
    if (config_.host) {
        const auto least = static_cast<std::uint16_t>(protocol::Handshake::kPacketBytesMin +
                                                      protocol::wire::trailer_bytes(config_.settings.security));
        const HostEnd::Options options{.packet_bytes_max = std::max(config_.packet_bytes_max, least),
                                       .has_logs = config_.logs,
                                       .copies_records = config_.copies_records,
                                       .spins = has_no_device()};
        host_ = std::make_unique<HostEnd>(peers_.size(), options, [this] { wake(); });
        // Without a device, the way to the network is a link to `bowline share`, which never comes.
        const auto uplink = static_cast<std::uint32_t>(peers_.size());
        port_.join(host_->link_poller(), has_no_device() ? std::optional(uplink) : std::nullopt,
                   HostEnd::kBacklogPackets);
    }
    process_->controller.start(now);
    if (config_.settings.views == protocol::ViewSource::external) {
        std::vector<NodeId> everybody(peers_.size() + 1);
        std::iota(everybody.begin(), everybody.end(), NodeId{0});
        install_view(everybody);
    }
    wake();
}

protocol::PrivateKey simulated_key(const std::string& name) {
    thread_local std::map<std::string, protocol::PrivateKey> made;  // all seeds use the same few names
    protocol::Secret secret;
    secret.bytes = protocol::sha256({protocol::view_of(name)});
    return made.try_emplace(name, secret).first->second;
}

void Node::start_security() {
    network_.mark_secured(id_);
    control::Keyring keyring{.own = simulated_key(config_.name)};
    for (const control::PeerSpec& peer : peers_) {
        keyring.peers.emplace(peer.name.view(), simulated_key(std::string(peer.name.view())).public_key());
    }
    const auto entropy = [this](std::span<std::byte> bytes) {
        std::ranges::generate(bytes, [this] { return static_cast<std::byte>(random_.next()); });
    };
    // The third node's time of day runs backwards, so it needs a ticket after every restart.
    const auto elapsed = static_cast<std::uint64_t>(clock_.now().ns());
    const std::uint64_t first_stamp = id_ == 2 ? UINT64_MAX / 2 - elapsed : elapsed;
    process_->controller.secure(std::move(keyring), entropy, first_stamp, key_log_);
}

void Node::change_keys(control::Keyring keyring) {
    process_->controller.change_keys(local(clock_.now()), std::move(keyring));
    wake();
}

void Node::on_clock_jump() {
    process_->controller.on_clock_jump(local(clock_.now()));
    wake();
}

void Node::start_discovery() {
    for (const control::PeerSpec& peer : peers_) {
        process_->controller.reserve_peer(static_cast<dataplane::PeerIndex>(process_->controller.peer_count()),
                                          peer.name);
    }
    const auto slot_of = [this](const std::string& name) {
        const auto at = std::ranges::find(peers_, name_of(name), &control::PeerSpec::name);
        return at == peers_.end() ? dataplane::kNoPeer : static_cast<dataplane::PeerIndex>(at - peers_.begin());
    };
    process_->membership = std::make_unique<control::Membership>(
        process_->controller, std::span<const control::PeerSpec>(), config_.settings.suspect_after * 2, slot_of, log_);
}

void Node::set_members(std::vector<control::MemberEntry> entries) {
    process_->membership->set_entries(std::move(entries));
    wake();
}

void Node::crash() {
    BOWLINE_CHECK(alive());
    if (topics_ != nullptr && stopped()) {
        topics_->close_journal();
    } else if (topics_ != nullptr) {
        topics_->before_crash();
    }
    if (mourner_) {
        mourner_(id_);
    }
    oracle_.on_crash(id_);
    application_.end(port_);
    // The kernel would reclaim everything; here it is accounted for, to detect leaks.
    dataplane::Command command;
    while (process_->controller.poll_command(command)) {
        if (command.packet != nullptr) {
            port_.free(command.packet);
        }
    }
    while (dataplane::Notice* notice = process_->notices.front()) {
        if (notice->packet != nullptr) {
            port_.free(notice->packet);
        }
        process_->notices.pop();
    }
    process_.reset();
    topics_.reset();
    multicast_.end();
    if (config_.journal.is_on) {
        topic_world_->machines[id_]->on_process_end();
    }
    port_.leave();
    host_.reset();
    port_.clear();
    BOWLINE_CHECK(pool_.in_use() == 0 || replaced_ != nullptr);
}

bool Node::replace() {
    if (!alive() || process_->stop.has_begun() || replaced_ != nullptr || config_.host || topics_ != nullptr ||
        config_.application.collect_ppm != 0) {
        return false;
    }
    oracle_.on_set_aside(id_);
    application_.end(port_);
    port_.clear();
    replaced_ = std::move(process_);
    replaced_->poller.pause_at(local(clock_.now()));
    start();
    return true;
}

bool Node::bring_back() {
    if (replaced_ == nullptr) {
        return false;
    }
    if (alive()) {
        crash();
    }
    process_ = std::move(replaced_);
    oracle_.on_return(id_);
    reset_for(process_->incarnation);
    wake();
    return true;
}

void Node::begin_stop(Duration linger, bool then_end) {
    BOWLINE_CHECK(alive());
    if (process_->stop.has_begun()) {
        return;
    }
    loop().confirm();
    application_.refuse_sends();
    if (topics_ != nullptr) {
        topics_->begin_stop();
    }
    process_->stop.begin(local(clock_.now()), linger);
    process_->poller.batch.reasons.set(polling::Reason::stop);
    end_when_stopped_ = then_end;
    wake();
}

void Node::install_view(std::span<const NodeId> members) {
    Order view{.kind = Order::Kind::view};
    for (const NodeId member : members) {
        if (member != id_) {
            view.members.push_back(peer_of(member));
        }
    }
    order(std::move(view));
}

void Node::set_configured(NodeId peer, bool is_configured) {
    order({.kind = is_configured ? Order::Kind::add_peer : Order::Kind::remove_peer, .peer = peer});
}
void Node::reuse_slots() { order({.kind = Order::Kind::reuse}); }
void Node::close(NodeId peer) { order({.kind = Order::Kind::close, .peer = peer}); }
void Node::forget(NodeId peer) { order({.kind = Order::Kind::forget, .peer = peer}); }
void Node::rotate(NodeId peer) { order({.kind = Order::Kind::rotate, .peer = peer}); }

void Node::rekey(NodeId peer) { order({.kind = Order::Kind::rekey, .peer = peer}); }

void Node::order(Order order) {
    orders_.push_back(std::move(order));
    wake();
}

void Node::set_paused(bool paused, bool is_busy) {
    if (is_busy && alive()) {
        port_.advance(clock_.now());
        process_->worker.send_bare_heartbeats(local(clock_.now()), true);
    }
    if (paused && !paused_ && alive()) {
        process_->poller.pause_at(local(clock_.now()));
    }
    paused_ = paused;
    wake();
}

void Node::send(const SendJob& job) {
    if (!orders_.empty() || orders_under_way_) {
        return order({.kind = Order::Kind::send, .job = job});
    }
    application_.send(job);
    wake();
}

void Node::withdraw(NodeId to, std::uint64_t number) {
    if (!orders_.empty() || orders_under_way_) {
        return order({.kind = Order::Kind::withdraw, .peer = to, .number = number});
    }
    application_.withdraw(to, number);
    wake();
}

void Node::use_topics(const TopicDeed& deed) {
    if (!config_.knows_topics || process_->stop.has_begun()) {
        return;
    }
    if (topics_ == nullptr) {
        const TopicEnd::Options options{
            .node = id_,
            .packet_bytes = packet_bytes_of(config_),
            .throw_ppm = config_.application.throw_ppm,
            .is_neighbour = [this](dataplane::PeerIndex peer) { return host_ != nullptr && host_->shares_logs(peer); },
            .wake = [this] { wake(); },
            .log = [this](control::LogLevel level,
                          const std::string& text) { return log_ ? log_(level, text) : void(); },
            .multicast = multicast_.setup(process_->controller,
                                          std::min(config_.settings.window_pkts, config_.topic_window_max))};
        protocol::Settings settings = config_.settings;
        settings.window_pkts = std::min(settings.window_pkts, config_.topic_window_max);
        topics_ = std::make_unique<TopicEnd>(*topic_world_, process_->poller, options, settings,
                                             protocol::Random(random_.next()));
        pool_.withhold(0);
        process_->worker.attach_topics(topics_->scheduler());
        if (process_->incarnation % 8 == 1) {  // one process in four
            topics_->scheduler().poll_logs();
        }
    }
    topics_->order(deed);
    wake();
}

void Node::read_one() {
    application_.read_one();
    wake();
}

void Node::tear(NodeId to) {
    application_.tear(to);
    wake();
}

void Node::set_stalled(bool stalled) {
    // Once it has told its peers where the application has stopped, that must not read on.
    const bool has_told =
        alive() && process_->stop.is_unread && process_->stop.stage() > polling::Stop::Stage::handing_out;
    application_.set_stalled(stalled || has_told);
    wake();
}

void Node::set_exhausted(bool exhausted) {
    pool_.set_exhausted(exhausted);
    wake();
}

void Node::scribble(NodeId peer, Scribble what) {
    // Decoys are for unused bytes, and a record that is still open lies there.
    if (host_ != nullptr && (what != Scribble::decoys || !process_->worker.peer(peer_of(peer)).open.has_frames())) {
        host_->scribble(peer_of(peer), what, random_);
    }
}

}  // namespace bowline::sim
