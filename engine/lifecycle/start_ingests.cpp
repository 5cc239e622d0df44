#include "engine/lifecycle/start_ingests.hpp"

#include <algorithm>
#include <cerrno>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "dataplane/device/bond_options.hpp"
#include "dataplane/ingest/format_traits.hpp"
#include "dataplane/udp/line_sockets.hpp"
#include "dataplane/udp/socket.hpp"
#include "dataplane/udp/udp_transport.hpp"
#include "engine/api/use_topics.hpp"
#include "engine/config/device.hpp"
#include "engine/config/ingest.hpp"
#include "engine/config/ingest_lines.hpp"
#include "engine/ingest/capture_thread.hpp"
#include "engine/ingest/ingest_log.hpp"
#include "engine/ingest/request_sender.hpp"
#include "engine/state.hpp"
#include "engine/warming/dry_run.hpp"
#include "os/memory_limit.hpp"
#include "os/wall_clock.hpp"
#include "protocol/joined.hpp"
#include "protocol/letter_case.hpp"
#include "protocol/printable.hpp"
#include "topics/calls/ingest_calls.hpp"

namespace bowline::engine {

namespace {

Error ingest_error(const IngestConfig& ingest, const Error& error) {
    return {error.kind, protocol::printable("the ingest for '" + ingest.topic + "': " + error.message)};
}

protocol::wire::Group group_of_line(const Config& config, const dataplane::ingest::Line& line,
                                    const dataplane::ingest::Format& format) {
    const std::uint16_t vlan = line.vlan.value_or(config.vlan);
    protocol::wire::Group group{.ip = line.ip,
                                .port = line.port,
                                .vlan = vlan != 0 ? vlan : protocol::wire::kNoVlan,
                                .source = line.source,
                                .tells_share = has_host_device(config),
                                .wants_one_copy = format.has_unsequenced(),
                                .reporter = line.address};
    if (!line.interface.empty()) {
        group.member = static_cast<std::uint8_t>(
            *dataplane::find_bond_member(*dataplane::parse_device_spec(config.device), line.interface));
    }
    return group;
}

struct IngestThreads {
    std::optional<IngestLog> log;
    std::list<CaptureThread> captures;
};

/// Makes the parts of a node's ingests, and connects them to the engine.
class IngestStart {
public:
    IngestStart(detail::EngineState& engine, Topics& topics)
        : engine_(engine), config_(engine.config), topics_(topics), calls_(topics.manager) {}

    Result<void> add(const IngestConfig& ingest);
    void finish(const control::LogSink& log);

private:
    using Entries = std::vector<dataplane::ingest::LineTable::Entry>;
    struct CaptureInput {
        IngestCapture reader;
        double speed = 1;
        Entries entries = {};
        std::vector<topics::Ingest*> ingests = {};
    };

    Result<topics::Topic*> publish(const IngestConfig& ingest, topics::FeedTail& tail);
    void add_inboxes();
    [[nodiscard]] topics::IngestSettings::Retransmissions retransmissions_of(const IngestConfig& ingest,
                                                                             const IngestLines& lines,
                                                                             std::size_t sources) const;
    void send_requests(const control::LogSink& log);

    detail::EngineState& engine_;
    const Config& config_;
    Topics& topics_;
    const topics::IngestCalls calls_;
    topics::Ingests::Parts parts_;
    Entries live_entries_;
    std::vector<protocol::wire::Group> groups_;                    ///< the live lines, unless sockets join them
    std::vector<std::pair<topics::Ingest*, IngestLines>> askers_;  ///< those with request servers
    std::map<std::vector<std::string>, CaptureInput> captures_;    ///< by captures_of()
    std::vector<dataplane::CaptureFile> pipes_;
};

Result<topics::Topic*> IngestStart::publish(const IngestConfig& ingest, topics::FeedTail& tail) {
    // A smaller log is doubled, so that a datagram of a 64th of `history` has room for notices too.
    constexpr std::uint32_t kHistoryForAnyDatagram = 1U << 20U;
    topics::TopicSettings settings;
    settings.shape = {.history_bytes = ingest.history_bytes * (ingest.history_bytes < kHistoryForAnyDatagram ? 2 : 1),
                      .keys_max = 0,
                      .keyed_message_max = protocol::topics::RecordWord::kStampBytes};
    settings.hold_for_all = ingest.speed == 0;
    settings.has_timestamps = true;
    const auto read_tail = [&](journal::Disk& disk, const std::string& path,
                               std::uint64_t end) -> journal::Outcome<void> {
        const journal::Outcome<topics::FeedTail> found =
            topics::read_feed_tail(disk, path, end, format_of(ingest), !sources_of(ingest).empty());
        BOWLINE_TRY(found);
        tail = *found;
        return {};
    };
    const Result<detail::PublisherState*> made =
        topics_.publishers.publish({.name = ingest.topic, .settings = settings, .read_journal = read_tail});
    BOWLINE_TRY(made);
    return (*made)->topic;
}

Result<void> IngestStart::add(const IngestConfig& ingest) {
    const std::vector<std::string> files = captures_of(ingest);
    if (!ingest.capture.empty() && !captures_.contains(files)) {
        Result<IngestCapture> reader = open_ingest_capture(files, pipes_);
        BOWLINE_TRY(reader);
        captures_.emplace(files, CaptureInput{*std::move(reader), ingest.speed});
    }
    topics::FeedTail tail;
    const Result<topics::Topic*> topic = publish(ingest, tail);
    BOWLINE_TRY(topic);
    topics::IngestSettings settings{.format = format_of(ingest),
                                    .wait = protocol::Duration::ns(ingest.wait_ns),
                                    .wait_for = ingest.wait_for,
                                    .format_name = protocol::lower_case(ingest.format),
                                    .capture = protocol::joined(files, ", "),
                                    .lines = {}};
    const IngestLines lines = lines_of(config_, ingest);
    const std::vector<SourceName> sources = sources_of(ingest);
    const std::size_t line_count = sources.size() + lines.all.size();
    settings.retransmissions = retransmissions_of(ingest, lines, sources.size());
    settings.sources = sources.size();
    settings.silence = dataplane::ingest::silence_of(settings.format);
    for (const SourceName& source : sources) {
        settings.lines.push_back(source.topic + '@' + source.node);
    }
    dataplane::LargeBuffer memory;
    if (settings.format.kind != dataplane::ingest::Format::Kind::none) {
        memory = dataplane::LargeBuffer(dataplane::ingest::Arbiter::bytes_for(line_count, ingest.buffer_bytes));
        if (memory.bytes().empty()) {
            return Error{Error::Kind::system,
                         std::string("no address space for its 'buffer': ") + os::kRaiseMemoryLimit};
        }
    }
    Entries& entries = ingest.capture.empty() ? live_entries_ : captures_.at(files).entries;
    for (const dataplane::ingest::Line& line : lines.all) {
        const auto number = static_cast<std::uint16_t>(parts_.lines.size() + settings.lines.size());
        entries.push_back(
            {line.ip, line.source, line.port, line.vlan.value_or(ingest.capture.empty() ? config_.vlan : 0), number});
        settings.lines.push_back(line.to_string());
        if (ingest.capture.empty() && !has_udp_device(config_)) {
            groups_.push_back(group_of_line(config_, line, settings.format));
        }
    }
    parts_.ingests.push_back(calls_.make_ingest(engine_.clock.now(), **topic, std::move(settings), std::move(memory)));
    topics::Ingest* const added = parts_.ingests.back().get();
    added->go_on_from(std::move(tail));
    (ingest.capture.empty() ? parts_.live : captures_.at(files).ingests).push_back(added);
    for (std::size_t line = 0; line < line_count; ++line) {
        parts_.lines.push_back({added, static_cast<std::uint16_t>(line)});
        if (line < sources.size()) {
            parts_.sources.push_back(
                calls_.make_source(engine_.clock.now(), sources[line].node, sources[line].topic, parts_.lines.back()));
        }
    }
    if (!lines.servers.empty()) {
        askers_.emplace_back(added, lines);
    }
    return {};
}

topics::IngestSettings::Retransmissions IngestStart::retransmissions_of(const IngestConfig& ingest,
                                                                        const IngestLines& lines,
                                                                        std::size_t sources) const {
    dataplane::ingest::Requester::Settings requests{.rate = ingest.request_rate};
    for (const IngestLines::Server& server : lines.servers) {
        requests.servers.push_back(static_cast<std::uint16_t>(sources + server.line));
    }
    if (config_.prefault == Config::Prefault::off) {  // or a poll must make no system call
        requests.wake = [&control = *engine_.control] { control.wake(); };
    }
    return {.lines = sources + lines.all.size() - ingest.lines.size(),
            .wait = protocol::Duration::ns(ingest.retransmission_wait_ns),
            .requests = std::move(requests)};
}

void IngestStart::send_requests(const control::LogSink& log) {
    if (askers_.empty()) {
        return;
    }
    RequestSender::Setup setup{*engine_.runtime->controller, {}, config_.prefault == Config::Prefault::off, log};
    if (auto* const udp = dynamic_cast<dataplane::udp::UdpTransport*>(&engine_.runtime->transport())) {
        setup.sockets = udp->queue(0)->sockets();
    }
    const auto sender = std::make_shared<RequestSender>(std::move(setup));
    for (const auto& [ingest, lines] : askers_) {
        sender->add(ingest->topic().name, *ingest->requester(), lines);
    }
    engine_.runtime->request_sender = sender;
    engine_.control->follow(*sender);
}

void IngestStart::add_inboxes() {
    const bool is_udp = has_udp_device(config_);
    const std::vector<dataplane::ingest::Line> lines = live_lines(config_);
    for (std::size_t i = 0; is_udp && i < lines.size(); ++i) {
        live_entries_[i].segment = dataplane::udp::segment_of(lines, i);
    }
    for (std::uint16_t worker = 0; worker < config_.workers && !lines.empty(); ++worker) {
        parts_.inboxes.push_back(
            calls_.make_inbox({.entries = live_entries_,
                               .lines = parts_.lines.size(),
                               .has_stamps = is_udp || config_.arrival_times == Config::ArrivalTimes::on,
                               .is_on_sockets = is_udp,
                               .packets = engine_.sizing.ingest_pkts / config_.workers},
                              config_.mode == Config::Mode::inline_));
    }
}

void IngestStart::finish(const control::LogSink& log) {
    add_inboxes();
    std::vector<dataplane::ingest::Inbox*> inboxes;
    for (const auto& inbox : parts_.inboxes) {
        inboxes.push_back(inbox.get());
    }
    std::vector<topics::CapturePlayer*> players;
    for (auto& [path, capture] : captures_) {
        parts_.players.push_back(std::make_unique<topics::CapturePlayer>(std::move(capture.ingests), capture.speed));
        players.push_back(parts_.players.back().get());
    }
    const auto drops = std::make_shared<DeviceDrops>();
    const std::vector<topics::IngestLine> all_lines = parts_.lines;
    calls_.begin({.wall_ns = os::unix_time_ns,
                  .on_published = topics_.poll.publication_hook(),
                  .close = [&topics = topics_](topics::Topic& topic) { topics.publisher_calls().close(topic); },
                  .add_device_drops = [drops](topics::IngestFigures& figures) { drops->add_to(figures); }},
                 std::move(parts_));

    // Before a worker takes a datagram or a switch is told, the device must pass the lines and pair their copies.
    std::ranges::sort(groups_);
    groups_.erase(std::unique(groups_.begin(), groups_.end()), groups_.end());
    if (!groups_.empty()) {
        engine_.runtime->transport().prepare_groups(groups_);
    }
    // Only now does anything refer to the parts, which last as long as the topics.
    for (std::size_t worker = 0; worker < inboxes.size(); ++worker) {
        engine_.runtime->workers->between_turns(worker,
                                                [&] { topics_.schedulers[worker]->ingest_inbox = inboxes[worker]; });
    }
    engine_.control->join_groups(groups_);
    send_requests(log);
    const auto threads = std::make_shared<IngestThreads>();
    engine_.runtime->ingest_threads = threads;
    threads->log.emplace(*topics_.manager.ingests(), engine_.clock, engine_.runtime->transport(), *drops, log,
                         engine_.machine());
    const auto wake = [calls = calls_, &alarm = *engine_.owner.alarm] {
        calls.on_captured();
        alarm.ring();
    };
    auto player = players.begin();
    for (auto& [path, capture] : captures_) {
        threads->captures.emplace_back(
            CaptureThread::Setup{
                std::move(capture.reader), {dataplane::ingest::LineTable(capture.entries), all_lines}, wake, log},
            **player++);
    }
}

/// About settings that are allowed, but with which nothing may ever arrive.
void warn_of_idle_ingests(const Config& config, const control::LogSink& log) {
    for (const IngestConfig& ingest : config.ingests) {
        if (!ingest.node.empty() && ingest.node != config.name &&
            std::ranges::count(config.peers, ingest.node, &PeerConfig::name) == 0) {
            log(control::LogLevel::warning,
                fmt::format("ingest '{}' is left to the node '{}', which is neither this one nor a configured peer",
                            ingest.topic, ingest.node));
        }
    }
    for (const IngestConfig& ingest : own_ingests(config)) {
        for (const SourceName& source : sources_of(ingest)) {
            if (!may_meet(config, source)) {
                log(control::LogLevel::warning,
                    protocol::printable(fmt::format("ingest '{}' has a source on '{}', which is neither this node nor "
                                                    "a configured peer: write it as TOPIC@NODE, or add that peer",
                                                    ingest.topic, source.node)));
            }
        }
    }
    for (const dataplane::ingest::Line& line : live_lines(config)) {
        if (has_udp_device(config) && !line.ip.is_multicast() && dataplane::udp::machine_has(line.ip) == false) {
            log(control::LogLevel::warning,
                fmt::format("the line {} is neither a multicast group nor an address of this machine, so nothing "
                            "arrives on it",
                            line.to_string()));
        }
    }
}

}  // namespace

Result<void> start_ingests(detail::EngineState& engine, const control::LogSink& log) {
    warn_of_idle_ingests(engine.config, log);
    const std::vector<IngestConfig> ingests = own_ingests(engine.config);
    if (ingests.empty()) {
        return {};
    }
    const Result<Topics*> topics = detail::use_topics(engine);
    BOWLINE_TRY(topics);
    IngestStart start(engine, **topics);
    for (const IngestConfig& ingest : ingests) {
        const Result<void> added =
            (*topics)->publisher_calls().has_room_for_topic()
                ? start.add(ingest)
                : Error{Error::Kind::configuration, "a node has at most 1024 topics, and each replica counts as two"};
        if (!added) {
            return ingest_error(ingest, added.error());
        }
    }
    start.finish(log);
    const auto live = std::ranges::find_if(ingests, [](const IngestConfig& it) { return it.capture.empty(); });
    if (DryRun* const dry_run = engine.runtime->workers->dry_run();
        dry_run != nullptr && !live_lines(engine.config).empty()) {
        dry_run->add_ingest(format_of(*live));
    }
    return {};
}

Result<void> check_capture(const IngestConfig& ingest) {
    const Result<void> checked = check_ingest_capture(captures_of(ingest));
    return checked ? checked : ingest_error(ingest, checked.error());
}

}  // namespace bowline::engine
