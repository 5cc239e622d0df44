#include "engine/topics/topics.hpp"

#include <cerrno>
#include <chrono>
#include <string_view>
#include <thread>
#include <utility>

#include "engine/errors.hpp"
#include "engine/multicast/setup.hpp"
#include "engine/observe/log.hpp"
#include "engine/state.hpp"
#include "engine/topics/closed_logs.hpp"
#include "os/prefault.hpp"
#include "topics/poll/figures.hpp"

namespace bowline::engine {
namespace {

/// With `prefault`, for the records of subscribers and feeds. More of them are allocated from the heap.
constexpr std::size_t kRecordsBytes = std::size_t{16} << 20U;
/// The slots of fewer keys tend to stay in a core's cache.
constexpr std::uint32_t kKeysInCache = 8192;

void pause_briefly() { std::this_thread::sleep_for(std::chrono::microseconds(20)); }

dataplane::host::Mesh* mesh_of(const detail::EngineState& engine) {
    return engine.runtime->host != nullptr ? engine.runtime->host->mesh_for_logs() : nullptr;
}

Topics::Schedulers make_schedulers(dataplane::topics::SharedState& shared_state, const protocol::Settings& settings) {
    Topics::Schedulers schedulers;
    for (std::uint16_t worker = 0; worker < shared_state.spread.workers(); ++worker) {
        schedulers.push_back(std::make_unique<dataplane::topics::TopicScheduler>(shared_state, worker, settings));
    }
    return schedulers;
}

/// Allocates what the first packet of each peer would.
Result<void> reserve_mailboxes(dataplane::topics::SharedState& shared_state) {
    for (dataplane::PeerIndex peer = 0; peer < shared_state.spread.peers(); ++peer) {
        if (!shared_state.reserve_mailbox(peer)) {
            return Error{Error::Kind::system, "no address space: " + os::explain_errno(ENOMEM)};
        }
    }
    return {};
}

/// With etcd, any slot may be about to get a node that is listed there.
bool may_be_running(const detail::EngineState& engine, dataplane::PeerIndex peer) {
    return engine.roster.follows_folder() ? engine.runtime->host->may_link(peer)
                                          : engine.runtime->discovery != nullptr || engine.roster.is_configured(peer);
}

}  // namespace

TopicsSlot::TopicsSlot() = default;
TopicsSlot::~TopicsSlot() = default;

void TopicsSlot::fill(std::unique_ptr<Topics> topics) {
    owned_ = std::move(topics);
    topics_.store(owned_.get(), std::memory_order_release);
}

TopicCounters TopicsSlot::counters() const { return get() != nullptr ? get()->counters() : TopicCounters(); }

Result<std::unique_ptr<Topics>> Topics::open(detail::EngineState& engine) {
    Result<TopicsWaiter::Descriptors> descriptors = TopicsWaiter::Descriptors::open(engine.machine());
    BOWLINE_TRY(descriptors);
    const os::PrefaultScope prefaulting(engine.config.prefault == Config::Prefault::on);
    Result<std::unique_ptr<OwnLogs>> own = OwnLogs::open(mesh_of(engine));
    BOWLINE_TRY(own);
    auto topics = std::make_unique<Topics>(engine, *std::move(own), *std::move(descriptors));
    if (topics->prefaults) {
        BOWLINE_TRY(reserve_mailboxes(topics->shared_state));
        BOWLINE_TRY(prefaulting.result("lower 'peers_max' or 'window'"));
    }
    if (topics->mesh != nullptr && topics->page_thread.start()) {
        topics->borrowed.borrow_from(*topics->mesh, [&thread = topics->page_thread] { thread.wake(); });
    }
    return topics;
}

Topics::Topics(detail::EngineState& engine, std::unique_ptr<OwnLogs> own, TopicsWaiter::Descriptors descriptors)
    : mesh(mesh_of(engine)),
      prefaults(engine.config.prefault == Config::Prefault::on),
      waiter(*this, engine.clock, std::move(descriptors)),
      logs(std::move(own)),
      publishers(engine, *this),
      borrowed(waiter.descriptor(), engine.channels.spread.peers(),
               [this](protocol::topics::TopicId id, std::uint64_t epoch) { return publishers.own_log(id, epoch); }),
      page_thread(borrowed, prefaults, engine.background),
      records(prefaults ? dataplane::LargeBuffer(kRecordsBytes) : dataplane::LargeBuffer()),
      shared_state(engine.channels.spread, engine.runtime->node.packet_bytes_max, logs->activity_ring(),
                   multicast_setup(engine)),
      schedulers(make_schedulers(shared_state, engine.runtime->node.settings)),
      manager(
          shared_state, borrowed,
          [&engine](dataplane::PeerIndex peer) -> std::string_view { return engine.name_of(peer); }, &record_pool,
          pause_briefly),
      poll({.manager = manager,
            .shared_state = shared_state,
            .scheduler = engine.config.mode == Config::Mode::inline_ ? schedulers.front().get() : nullptr,
            .poller = *engine.owner.poller,
            .peers = engine.peers,
            .logs = *logs,
            .alarm = *engine.owner.alarm,
            .clock = engine.clock}),
      replicas(engine, *this),
      unpolled({.owner = engine.owner,
                .clock = engine.clock,
                .logger = *engine.logger,
                .suspect_after = protocol::Duration::ns(engine.config.suspect_after_ns),
                .may_wait = engine.machine() == nullptr,
                .poll = [&engine] { return detail::poll_for_send(engine); }},
               *this) {
    shared_state.has_polling_readers = mesh != nullptr || !poll.is_inline();
    if (mesh == nullptr) {  // a neighbour may be of a release that knows no LogView::slots_end()
        shared_state.defers_keys_from = kKeysInCache;
    }
    manager.set_clock(topics::ExactClock([&clock = engine.clock] { return clock.now(); }));
    publisher_calls().set_host(
        {.wake_journal = [this] { poll.journal->hurry(); },
         .release = [this](const topics::Topic& topic) { publishers.release(topic); },
         .restrict_log = [this](const topics::Topic& topic) { publishers.follow_permissions(topic); },
         .log = make_log_sink(engine.logger),
         .may_appear = [&engine](dataplane::PeerIndex peer) { return may_be_running(engine, peer); },
         .find_peer = [&engine](std::string_view name) { return engine.roster.number_of(name); }});
    publisher_calls().begin_inquiries(closed_topics_host(engine.journal.get(), *this));
}

TopicCounters Topics::counters() const {
    using Kind = topics::Item::Kind;
    TopicCounters sum{.malformed = topics::malformed_frames(manager),
                      .subscriptions_denied = topics::denials(manager, Kind::subscription_denied),
                      .publishers_denied = topics::denials(manager, Kind::publisher_denied),
                      .subscribers_denied = topics::denials(manager, Kind::subscriber_denied),
                      .publications_denied = topics::denials(manager, Kind::publication_denied)};
    for (const std::unique_ptr<dataplane::topics::TopicScheduler>& scheduler : schedulers) {
        sum.tx_packets += scheduler->counters().tx_packets;
        sum.tx_bytes += scheduler->counters().tx_bytes;
        sum.rx_packets += scheduler->counters().rx_packets;
        sum.retransmits += scheduler->counters().retransmits;
        if (scheduler->multicast_endpoint() != nullptr) {
            sum.multicast.add(scheduler->multicast_endpoint()->counters);
        }
    }
    return sum;
}

}  // namespace bowline::engine
