// Part of DryTopics: making its topics.
#include <memory>
#include <new>
#include <string_view>
#include <utility>

#include "engine/topics/topics.hpp"
#include "engine/warming/dry_topics.hpp"
#include "os/prefault.hpp"
#include "os/wall_clock.hpp"
#include "topics/calls/ingest_calls.hpp"

namespace bowline::engine {

namespace {

constexpr std::size_t kDryRecordsBytes = std::size_t{256} << 10U;
constexpr std::size_t kDryReorderBytes = std::size_t{64} << 10U;
constexpr std::uint32_t kDryInboxPackets = 32;

}  // namespace

std::unique_ptr<DryTopics> DryTopics::open(const Parts& parts) try {
    const os::PrefaultScope prefaulting(parts.real.prefaults);
    Result<std::unique_ptr<OwnLogs>> logs = OwnLogs::open(nullptr);
    if (!logs) {
        return nullptr;
    }
    auto made = std::make_unique<DryTopics>(parts, *std::move(logs));
    if (!made->shared_state_.reserve_mailbox(parts.peer)) {
        return nullptr;
    }
    parts.worker.attach_topics(made->scheduler_);
    parts.owner.topics = &made->poll_;
    parts.owner.batch.reasons.set(polling::Reason::topics);
    return made;
} catch (const std::bad_alloc&) {
    return nullptr;
}

DryTopics::DryTopics(const Parts& parts, std::unique_ptr<OwnLogs> logs)
    : parts_(parts),
      logs_(std::move(logs)),
      records_(parts.real.prefaults ? dataplane::LargeBuffer(kDryRecordsBytes) : dataplane::LargeBuffer()),
      shared_state_(dataplane::Spread(1, parts.setup.node.peers), parts.setup.node.packet_bytes_max,
                    logs_->activity_ring()),
      scheduler_(shared_state_, 0, parts.setup.node.settings),
      manager_(
          shared_state_, *this,
          [self = parts.setup.node.peers](dataplane::PeerIndex peer) {
              return std::string_view(peer == self ? "dry" : "loop");
          },
          &record_pool_),
      poll_({.manager = manager_,
             .shared_state = shared_state_,
             .scheduler = &scheduler_,
             .poller = *parts.owner.poller,
             .peers = parts.setup.peers,
             .logs = *logs_,
             .alarm = *parts.owner.alarm,
             .clock = parts.setup.clock}) {
    shared_state_.has_polling_readers = parts.loop == nullptr;
    manager_.set_clock(topics::ExactClock([&clock = parts.setup.clock] { return clock.now(); }));
}

DryTopics::~DryTopics() = default;

topics::Neighbours::Answer DryTopics::share(dataplane::PeerIndex peer, topics::TopicId topic, std::uint64_t /*epoch*/) {
    if (peer == parts_.peer && parts_.loop != nullptr) {
        return {};  // so the topic comes in packets
    }
    const topics::Topic& own = *poll_.publisher_calls().at(topic);
    return {topics::SharedLog{own.writer.view(), &logs_->activity_ring(), nullptr}};
}

topics::Topic* DryTopics::publish(const char* name, bool has_timestamps, dataplane::PeerIndex from) {
    topics::TopicSettings settings;
    settings.shape = {.history_bytes = dataplane::topics::kHistoryBytesMin,
                      .keys_max = 0,
                      .keyed_message_max = protocol::topics::RecordWord::kStampBytes};
    settings.has_timestamps = has_timestamps;
    Result<OwnLogs::Memory> memory = Publishers::private_log(settings.shape);
    if (!memory) {
        return nullptr;
    }
    const std::span<std::byte> bytes = memories_.emplace_back(*std::move(memory)).bytes;
    const protocol::Time now = parts_.setup.clock.now();
    topics::Topic& topic = manager_.publish(now, name, std::move(settings), bytes, 1);
    manager_.subscribe(now, {.pattern = name, .positions = {}, .only_from = from});
    return &topic;
}

void DryTopics::add_topic(const FirstRuns& first_runs) try {
    const os::PrefaultScope prefaulting(parts_.real.prefaults);
    if (topics::Topic* const topic = publish("topic", false, parts_.peer)) {
        // NOLINTNEXTLINE(modernize-make-unique): clang 14 cannot initialize an aggregate from parentheses
        publisher_.reset(new detail::PublisherState{
            .engine = *parts_.owner.state, .topics = parts_.real, .poll = poll_, .topic = topic, .shown = topic});
        is_topic_open_ = first_runs();
    }
} catch (const std::bad_alloc&) {
    is_topic_open_ = false;
}

void DryTopics::add_ingest(const dataplane::ingest::Format& real_format, const FirstRuns& first_runs) try {
    const os::PrefaultScope prefaulting(parts_.real.prefaults);
    const dataplane::WorkerConfig& node = parts_.setup.node;
    dataplane::LargeBuffer memory(dataplane::ingest::Arbiter::bytes_for(1, kDryReorderBytes));
    topics::Topic* const topic = !memory.bytes().empty() ? publish("feed", true, node.peers) : nullptr;
    if (topic == nullptr) {
        return;
    }
    protocol::wire::Endpoints ends;
    ends.src_ip = ends.dst_ip = node.ip4() || !node.ip6 ? protocol::wire::IpAddress(node.ip) : *node.ip6;
    ends.src_port = ends.dst_port = static_cast<std::uint16_t>(node.udp_port ^ 1U);
    line_.headers = protocol::wire::HeaderTemplate(ends);
    const dataplane::ingest::LineTable::Entry entry{.ip = ends.dst_ip, .source = {}, .port = ends.dst_port, .line = 0};

    const topics::IngestCalls calls(manager_);
    topics::IngestSettings settings;
    settings.format = DryDatagram::format_like(real_format);
    settings.lines.emplace_back();
    topics::Ingests::Parts made;
    made.ingests.push_back(calls.make_ingest(parts_.setup.clock.now(), *topic, std::move(settings), std::move(memory)));
    made.lines.push_back({made.ingests.front().get(), 0});
    made.live.push_back(made.ingests.front().get());
    made.inboxes.push_back(calls.make_inbox({.entries = {&entry, 1}, .lines = 1, .packets = kDryInboxPackets}, true));
    line_.inbox = made.inboxes.front().get();
    topics::Ingests::Host host;
    host.wall_ns = os::unix_time_ns;
    host.on_published = poll_.publication_hook();
    calls.begin(std::move(host), std::move(made));
    scheduler_.ingest_inbox = line_.inbox;
    line_.is_open = first_runs();
} catch (const std::bad_alloc&) {
    line_.is_open = false;
}

}  // namespace bowline::engine
