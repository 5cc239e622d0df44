#include "sim/node.hpp"

#include <algorithm>
#include <map>
#include <numeric>

#include <fmt/format.h>

#include "protocol/check.hpp"
#include "protocol/wire/kernel_mac.hpp"
#include "sim/topics/topic_end.hpp"

namespace bowline::sim {

namespace {

constexpr std::size_t kCommands = 64;
/// How many times unproductive turns double the delay to the next turn. A loop that cannot do due work, such as sending
/// an ack with no free packet, would otherwise retry as often as a real one, which is too slow to simulate.
constexpr std::uint32_t kIdleDoublings = 6;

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
           .routing = node.config_.station.has_kernel() ? dataplane::Routing::kernel : dataplane::Routing::ethernet},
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
              .short_cuts = node.id_ % 2 == 0,  // off on odd nodes: behaviour must be identical
              .packet_bytes_max = packet_bytes_of(node.config_),
              .data_packets_max = node.config_.data_packets_max,
              .received_packets_max = node.config_.received_packets_max,
              .full_windows = node.config_.full_windows,
              .takes_any_ip = controller.local().address.has(protocol::wire::IpAddress()),
              .log_segments = node.config_.log_segments},
             commands, notices, activity, protocol::Random(incarnation ^ 0xDA), now,
             dataplane::make_key_table(
                 {.settings = node.config_.settings, .peers = static_cast<std::uint16_t>(peers.size()), .ip = {}})) {}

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
    pool.reset(config.pool_packets + (config.host ? dataplane::host::extra_packets(HostEnd::kBacklogPackets) : 0));
    network_.attach(id, *this);
    oracle.set_resends(id, config.settings.on_uncertain == protocol::OnUncertain::resend);
}

Node::~Node() {
    mourner_ = nullptr;  // other nodes are gone already
    if (alive()) {
        crash();
    }
}

void Node::start() {
    BOWLINE_CHECK(!alive());
    const Time now = local(clock_.now());
    const std::uint64_t incarnation = random_.next() | 1U;
    oracle_.on_start(id_, incarnation);
    application_.begin(incarnation);
    pool_.set_exhausted(false);  // a new process has a new pool
    stop_ = Stop::none;
    stops_unread_ = false;
    glances_left_ = 0;
    paused_ = false;
    orders_.clear();
    orders_under_way_ = false;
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
        port_.join(host_->board(), has_no_device() ? std::optional(uplink) : std::nullopt, HostEnd::kBacklogPackets);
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
        process_->controller.reserve_peer(peer.name);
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
    if (topics_ != nullptr && stop_ == Stop::done) {
        topics_->close_journal();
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
    BOWLINE_CHECK(pool_.in_use() == 0);
}

void Node::begin_stop(Duration linger, bool then_end) {
    BOWLINE_CHECK(alive());
    process_->worker.begin_stop();
    if (topics_ != nullptr) {
        topics_->begin_stop();
    }
    glances_left_ = 0;
    stop_ = Stop::draining;
    stop_deadline_ = clock_.now() + linger;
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

void Node::remove_peer(NodeId peer) { order({.kind = Order::Kind::remove_peer, .peer = peer}); }
void Node::add_peer(NodeId peer) { order({.kind = Order::Kind::add_peer, .peer = peer}); }
void Node::close(NodeId peer) { order({.kind = Order::Kind::close, .peer = peer}); }
void Node::forget(NodeId peer) { order({.kind = Order::Kind::forget, .peer = peer}); }
void Node::rotate(NodeId peer) { order({.kind = Order::Kind::rotate, .peer = peer}); }

void Node::rekey(NodeId peer) { order({.kind = Order::Kind::rekey, .peer = peer}); }

void Node::order(Order order) {
    orders_.push_back(std::move(order));
    wake();
}

void Node::set_paused(bool paused) {
    if (paused && !paused_) {
        paused_at_ = clock_.now();
    } else if (!paused && paused_ && alive()) {
        process_->worker.on_gap(local(paused_at_), local(clock_.now()));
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
    if (!config_.knows_topics || stop_ != Stop::none) {
        return;
    }
    if (topics_ == nullptr) {
        const TopicEnd::Options options{
            .node = id_,
            .packet_bytes = packet_bytes_of(config_),
            .read_limit = config_.application.read_limit,
            .throw_ppm = config_.application.throw_ppm,
            .is_neighbour = [this](dataplane::PeerIndex peer) { return host_ != nullptr && host_->shares_logs(peer); },
            .wake = [this] { wake(); },
            .log = [this](control::LogLevel level,
                          const std::string& text) { return log_ ? log_(level, text) : void(); },
            .multicast = multicast_.setup(process_->controller)};
        topics_ =
            std::make_unique<TopicEnd>(*topic_world_, options, config_.settings, protocol::Random(random_.next()));
        process_->worker.attach_topics(topics_->pump());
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
    application_.set_stalled(stalled || stops_unread_);
    wake();
}

void Node::set_exhausted(bool exhausted) {
    pool_.set_exhausted(exhausted);
    wake();
}

void Node::scribble(NodeId peer, Scribble what) {
    if (host_ != nullptr) {
        host_->scribble(peer_of(peer), what, random_);
    }
}

void Node::on_frame(std::span<const std::byte> frame) {
    if (alive() && !has_no_device()) {
        port_.receive(frame, clock_.now());
        wake();
    }
}

void Node::wake_at(Time at) {
    at = std::max(at, next_turn_);
    if (const std::int64_t past = at.ns() % config_.grain.ns(); past != 0 && !at.is_never()) {
        at = at + (config_.grain - Duration::ns(past));
    }
    if (!alive() || at >= wake_planned_) {
        return;
    }
    wake_planned_ = at;
    clock_.plan(at, Event::Kind::wake, id_);
}

void Node::on_wake(Time at) {
    if (at != wake_planned_) {
        return;
    }
    wake_planned_ = Time::never();
    if (alive() && !paused_) {
        turn();
    }
}

void Node::turn() {
    ++turns_;
    const Time now = local(clock_.now());
    const std::uint64_t sent_before = transmitted();
    const bool received = port_.has_received();
    next_turn_ = clock_.now() + config_.turn;
    port_.advance(clock_.now());

    application_.confirm(process_->worker, port_, now);
    bool more = false;
    if (!application_.has_died() && glance(now)) {
        more = transmitted() != sent_before && !application_.has_nothing_to_send();
    } else if (!application_.has_died()) {
        more = take_whole_turn(now);
    }
    if (application_.has_died() || (topics_ != nullptr && topics_->has_died())) {
        return crash();
    }
    process_->worker.check_invariants();
    if (observer_) {
        observer_(id_);
    }
    if (stop_ == Stop::done && end_when_stopped_) {
        return crash();  // nothing is left to lose
    }
    more = (host_ != nullptr && !host_->end_turn()) || more || port_.has_received() || !process_->commands.empty() ||
           !process_->notices.empty() || (stop_ > Stop::draining && stop_ < Stop::done) || !orders_.empty() ||
           orders_under_way_ || multicast_.has_news() ||
           (process_->worker.readable() && !application_.stalled());  // events raised by a deadline
    plan_next(more, received || transmitted() != sent_before);
}

/// A poll as InlineWorker makes it between two turns. The application sends before the poll, or in its handler. False
/// if a turn has to follow.
bool Node::glance(Time local_now) {
    SimWorker& worker = process_->worker;
    // With neither records nor messages to send, a spinning process would use up its glances in no time.
    if (glances_left_ == 0 || application_.stalled() || (!host_->has_records() && application_.has_nothing_to_send())) {
        return false;
    }
    --glances_left_;
    const bool sends_first = !host_->has_records() || random_.below(2) == 0;
    if (sends_first) {
        application_.offer(worker, local_now);
    }
    if (application_.has_died() || !worker.publish_records() || !application_.glance(worker, port_, local_now)) {
        return false;
    }
    if (!sends_first && !application_.has_died()) {
        application_.offer(worker, local_now);
    }
    if (!application_.has_died() && !worker.end_glance()) {
        glances_left_ = 0;
        worker.send(local_now);
    }
    run_control(local_now);
    return true;
}

/// True if the application may have more to read. Ends early if that dies.
bool Node::take_whole_turn(Time local_now) {
    SimWorker& worker = process_->worker;
    if (has_no_device() && worker.has_to_send()) {
        worker.transmit(local_now);
    }
    receive(local_now);
    if (observer_) {
        observer_(id_);
    }
    if (!orders_.empty() || orders_under_way_) {
        give_orders(local_now);
    }
    run_control(local_now);
    const bool more = !application_.has_died() && application_.read(worker, port_, local_now);
    if (!application_.has_died()) {
        run_application(local_now);
    }
    if (application_.has_died()) {
        return false;
    }
    application_.let_send(worker, local_now);
    if (topics_ != nullptr) {
        run_topics(local_now);
        if (topics_->has_died()) {
            return false;
        }
    }
    advance_stop(local_now);
    const bool may_glance =
        has_no_device() && !application_.has_batch() && stop_ == Stop::none && worker.allow_glances();
    glances_left_ = may_glance ? config_.glances : 0;
    return more;
}

void Node::receive(Time local_now) {
    const std::uint64_t before = process_->worker.counters().rx_authentic;
    process_->worker.receive(local_now);
    // The audit does not see what comes through shared memory.
    if (EnvelopeAudit* const audit = network_.audit(); audit != nullptr && host() == nullptr) {
        audit->on_accepted(id_, process_->worker.counters().rx_authentic - before, !port_.has_received());
    }
}

/// Issues due orders and messages. Each order waits until the earlier ones have taken effect.
void Node::give_orders(Time local_now) {
    const bool heard = process_->commands.empty() && process_->controller.next_deadline() > local_now;
    orders_under_way_ = orders_under_way_ && !heard;
    if (orders_under_way_) {
        return;
    }
    while (!orders_.empty() && orders_.front().is_for_application()) {
        const Order& order = orders_.front();
        order.kind == Order::Kind::send ? application_.send(order.job)
                                        : application_.withdraw(order.peer, order.number);
        orders_.pop_front();
    }
    if (orders_.empty()) {
        return;
    }
    run_application(local_now);
    while (!orders_.empty() && !orders_.front().is_for_application()) {
        give(local_now, orders_.front());
        orders_.pop_front();
    }
    orders_under_way_ = true;
}

void Node::give(Time local_now, const Order& order) {
    control::Controller& controller = process_->controller;
    control::PeerChange change;
    switch (order.kind) {
        case Order::Kind::view:
            return controller.install_view(local_now, order.members);
        case Order::Kind::add_peer:
            change.spec = peers_[peer_of(order.peer)];
            [[fallthrough]];
        case Order::Kind::remove_peer:
            change.peer = peer_of(order.peer);
            return controller.change_peers(local_now, {&change, 1});
        case Order::Kind::close:
            return controller.close(local_now, peer_of(order.peer));
        case Order::Kind::forget:
            oracle_.on_forget(id_, order.peer);
            return controller.forget(local_now, peer_of(order.peer));
        case Order::Kind::rotate:
            return controller.rotate(local_now, peer_of(order.peer));
        case Order::Kind::rekey:
            return controller.rekey(local_now, peer_of(order.peer));
        case Order::Kind::send:
        case Order::Kind::withdraw:
            break;
    }
    BOWLINE_CHECK(!order.is_for_application());
}

void Node::run_control(Time local_now) {
    control::Controller& controller = process_->controller;
    while (controller.takes_notice()) {
        dataplane::Notice* notice = process_->notices.front();
        if (notice == nullptr) {
            break;
        }
        controller.on_notice(local_now, *notice);
        process_->notices.pop();
    }
    if (host_ != nullptr) {
        host_->tend(local_now, controller, process_->notices.empty());
    }
    if (process_->membership != nullptr && stop_ == Stop::none && process_->membership->next_deadline() <= local_now) {
        controller.change_peers(local_now, process_->membership->decide(local_now));
    }
    multicast_.tend(local_now, controller);
    if (controller.next_deadline() <= local_now) {
        controller.on_deadline(local_now);
    }
    while (dataplane::Command* command = process_->commands.try_claim()) {
        if (!controller.poll_command(*command)) {
            break;
        }
        if (command->association.peer_takes_topics && topic_world_ != nullptr) {
            command->association.peer_takes_topics =
                topic_world_->knows_topics[node_of_peer(id_, peers_.size() + 1, command->peer)];
        }
        if (log_) {
            log_decision(*command);
        }
        process_->commands.publish();
    }
    controller.check_invariants();
}

/// Logs control decisions that appear in neither a packet nor the controller's own log.
void Node::log_decision(const dataplane::Command& command) const {
    const char* what = nullptr;
    switch (command.kind) {
        case dataplane::Command::Kind::adopt:
            what = "is configured";
            break;
        case dataplane::Command::Kind::part:
            what = "is configured no longer";
            break;
        case dataplane::Command::Kind::dissociate:
            what = "is dissociated";
            break;
        case dataplane::Command::Kind::admit:
            what = "is admitted";
            break;
        case dataplane::Command::Kind::exclude:
            what = "is excluded";
            break;
        case dataplane::Command::Kind::close_connections:
            what = "has its connections closed";
            break;
        case dataplane::Command::Kind::rotate:
            what = "gets a new conn-id";
            break;
        default:
            return;
    }
    log_(control::LogLevel::debug, fmt::format("its worker hears: {} {}", peers_[command.peer].name.view(), what));
}

void Node::run_application(Time local_now) {
    // One packet per message: run the worker between offers, like a loop that sends one message at a time.
    for (int rounds = 0; rounds < 64; ++rounds) {
        const std::uint64_t before = transmitted();
        application_.offer(process_->worker, local_now);
        if (application_.packs() || application_.has_nothing_to_send() || application_.has_died()) {
            return;
        }
        application_.let_send(process_->worker, local_now);
        if (transmitted() == before) {
            return;
        }
    }
}

void Node::run_topics(Time local_now) {
    topics_->turn(local_now, polls_topics());
    if (topics_->has_died()) {
        return;
    }
    if (process_->worker.has_topic_work(local_now)) {
        process_->worker.send_topics(local_now);
    }
    topics_->pump().check_invariants();
}

void Node::advance_stop(Time local_now) {
    SimWorker& worker = process_->worker;
    const bool reads = !application_.stalled();
    const bool has_read_all = !application_.has_batch() && (!reads || !worker.readable());
    const auto is_drained = [&] {
        return worker.drained() && (!reads || worker.all_handled()) &&
               (topics_ == nullptr || topics_->desk().is_drained());
    };
    if (stop_ == Stop::draining && (is_drained() || clock_.now() >= stop_deadline_)) {
        worker.stop_admitting();
        stop_ = Stop::handing_out;
    }
    if (stop_ == Stop::handing_out && has_read_all) {
        if (!reads) {
            worker.stop_reading(nullptr);
        }
        stops_unread_ = !reads;
        process_->controller.begin_stop(local_now);
        stop_ = Stop::saying;
    } else if (stop_ == Stop::saying && process_->controller.stop_said() && process_->commands.empty()) {
        worker.report_all();
        stop_ = Stop::reporting;
    } else if (stop_ == Stop::reporting && has_read_all) {
        if (stops_unread_ && config_.logs) {  // only a cursor could tell anybody of it
            application_.discard_leftovers(worker);
        }
        stop_ = Stop::done;
    }
}

void Node::plan_next(bool more, bool moved) {
    Time next = protocol::earlier(process_->worker.next_deadline(), process_->controller.next_deadline());
    next = protocol::earlier(next, application_.next_deadline(local(clock_.now())));
    if (process_->membership != nullptr && stop_ == Stop::none) {
        next = protocol::earlier(next, process_->membership->next_deadline());
    }
    if (stop_ == Stop::draining) {
        next = protocol::earlier(next, local(stop_deadline_));
    }
    if (topics_ != nullptr) {
        next = protocol::earlier(next, topics_->deadline(local(clock_.now()), polls_topics()));
    }
    if (host_ != nullptr) {
        // As in the engine: nobody signals room in a ring, and a neighbour may have wiped the request for a wake-up.
        next = protocol::earlier(next, local(clock_.now()) + Duration::ms(port_.has_backlog() ? 1 : 100));
    }
    next = more ? clock_.now() : global(next);
    if (next > next_turn_) {
        idle_turns_ = 0;
        return wake_at(next);
    }
    idle_turns_ = moved ? 0 : std::min(idle_turns_ + 1, kIdleDoublings);
    wake_at(clock_.now() + config_.turn * (std::int64_t{1} << idle_turns_));
}

bool Node::settled_with(NodeId node) const {
    const protocol::Handshake& handshake = process_->controller.handshake(peer_of(node));
    const dataplane::Peer& peer = process_->worker.peer(peer_of(node));
    const bool is_static = config_.settings.views == protocol::ViewSource::fixed;
    return handshake.in_use() && !handshake.greeting() && !handshake.half_open() && peer.associated &&
           (peer.in_view() || !is_static);
}

const char* Node::busy_with() const {
    if (application_.stalled() || paused_) {
        return "a stall";
    }
    if (!application_.idle()) {
        return "unsent or held application messages";
    }
    if (has_received() || !process_->commands.empty() || !process_->notices.empty()) {
        return "unprocessed input";
    }
    if (!process_->worker.drained()) {
        return "what is queued or not acknowledged";
    }
    for (dataplane::PeerIndex peer = 0; peer < peers_.size(); ++peer) {
        const dataplane::Peer& it = process_->worker.peer(peer);
        if (!it.send.drained()) {
            return "data waiting for a peer";
        }
        if (it.reader.has_work()) {
            return "unread messages";
        }
        if (it.answer_probe) {
            return "a probe to answer";
        }
        if (!it.handled_report.deadline().is_never()) {
            return "progress to tell";
        }
    }
    return nullptr;
}

bool Node::greets(NodeId node) const {
    const protocol::Handshake& handshake = process_->controller.handshake(peer_of(node));
    return handshake.greeting() || handshake.half_open();
}

const char* Node::owes() const {
    if (!paused_) {
        if (!orders_.empty() || orders_under_way_ || has_received() || !process_->commands.empty() ||
            !process_->notices.empty()) {
            return "unprocessed input";
        }
        if (process_->worker.has_to_send()) {
            return "pending output";
        }
        if (stop_ != Stop::none) {
            return "its stop";
        }
        if (topics_ != nullptr && polls_topics() && topics_->is_busy()) {
            return "its topics";
        }
    }
    if (!application_.idle()) {
        return "unsent or held application messages";
    }
    for (dataplane::PeerIndex peer = 0; peer < process_->worker.peer_count(); ++peer) {
        const dataplane::Peer& it = process_->worker.peer(peer);
        if (!it.send.drained() || it.open.has_frames() || it.large.active()) {
            return "what is queued or not acknowledged";
        }
        if (!application_.stalled() && !paused_ && it.reader.has_work()) {
            return "unread messages";
        }
        if (!paused_ && it.associated &&
            (it.answer_probe || !earlier(it.receive.ack_deadline(), it.handled_report.deadline()).is_never())) {
            return "an acknowledgement to send";
        }
        if (!paused_ && it.log != nullptr && it.send.has_unhandled() && it.log->is_timed &&
            it.log->their_cursor->load().handled == it.send.acknowledged_message()) {
            return "a cursor to look at";
        }
    }
    return nullptr;
}

SenderView Node::sender_view(NodeId to) const {
    dataplane::Peer& peer = process_->worker.peer(peer_of(to));
    dataplane::SendProgress shown(peer.send);
    peer.show(shown);
    return {.una = peer.send.window().una().value(),
            .acknowledged_message = peer.send.acknowledged_message(),
            .given_up_first = peer.send.given_up_first(),
            .given_up_last = peer.send.given_up_last(),
            .peer_incarnation = peer.addressee(),
            .handled_shown = shown.handled};
}

std::optional<Unseen> Node::unseen_by(const Node& reader) const {
    const dataplane::Peer& peer = process_->worker.peer(peer_of(reader.id()));
    const ReceiverView view = reader.receiver_view(id_);
    const protocol::SendWindow& window = peer.send.window();
    const protocol::Seqno next(view.rcv_nxt);
    if (!peer.send.is_on_log() || peer.log != host_->sound_logs(peer.index) || !settled_with(reader.id()) ||
        peer.addressee() != reader.incarnation() || peer.may_have_unacked || !view.known ||
        view.incarnation != incarnation() || next.before(window.una()) || next.after(window.nxt())) {
        return std::nullopt;
    }
    const std::uint64_t first =
        next == window.una() ? peer.send.acknowledged_message() + 1 : window.at(next - 1).next_message;
    return Unseen{peer.log, peer.send.conn_id(), {first, oracle_.last_accepted(id_, reader.id())}};
}

ReceiverView Node::receiver_view(NodeId from) const {
    const protocol::StreamMemory memory = process_->worker.peer(peer_of(from)).receive.memory();
    return {.known = memory.known, .incarnation = memory.incarnation, .rcv_nxt = memory.rcv_nxt};
}

}  // namespace bowline::sim
