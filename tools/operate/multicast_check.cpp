#include "tools/operate/multicast_check.hpp"

#include <array>
#include <cstddef>

#include <fmt/format.h>

#include "control/control_frame.hpp"
#include "engine/config/multicast.hpp"
#include "protocol/joined.hpp"
#include "protocol/multicast/packets.hpp"
#include "protocol/multicast/prefix.hpp"
#include "protocol/wire/header.hpp"
#include "protocol/wire/header_template.hpp"
#include "tools/operate/answer_fields.hpp"

namespace bowline::tools {

namespace wire = protocol::wire;

namespace {

constexpr protocol::Duration kBetweenBeats = protocol::Duration::ms(50);
constexpr unsigned kBeatsBetweenReports = 20;  // a switch may have missed the first
constexpr std::size_t kSendersMax = 16;
constexpr const char* kSwitchAdvice =
    "the same `multicast` at both ends; a querier, if the switch snoops; `multicast_ttl` for each router between";

}  // namespace

MulticastCheck::MulticastCheck(PeerCheck::Context& context, protocol::Time now)
    : context_(context), source_(context.random.next()), deadline_(now + context.patience), next_beat_(now) {
    const Config& config = context.config;
    const auto add = [&](const char* check, const std::string& groups, std::uint16_t vlan) {
        if (const auto prefix = protocol::multicast::Prefix::parse(groups)) {
            lines_.push_back({check, {prefix->first, engine::multicast_port_of(config), vlan}});
        }
    };
    add("multicast", config.multicast, context.vlan);
    add("multicast_b", config.multicast_b, config.multicast_b_vlan != 0 ? config.multicast_b_vlan : context.vlan);
}

std::vector<wire::Group> MulticastCheck::groups() const {
    std::vector<wire::Group> groups;
    for (const LineProbe& line : lines_) {
        groups.push_back(line.group);
    }
    return groups;
}

void MulticastCheck::report(const LineProbe& line, wire::ListenerRecord::Kind kind) const {
    if (!context_.kernel_routes) {
        const dataplane::ControlFrame frame =
            control::make_listener_frame(wire::ListenerReport::of({line.group.ip, kind}), context_.own.mac,
                                         context_.own.source_for(line.group.ip), line.group.vlan);
        context_.send({frame.bytes.data(), frame.length});
    }
}

void MulticastCheck::beat(const LineProbe& line, std::uint32_t number) const {
    const wire::HeaderTemplate headers(
        wire::endpoints_to_group(context_.own.mac, {context_.own.source_for(line.group.ip), context_.config.port},
                                 line.group, static_cast<std::uint8_t>(context_.config.multicast_ttl)));
    wire::Header header = protocol::multicast::make_header(wire::Type::cast_data, source_, 0, 1);
    header.cum_ack = number;
    std::array<std::byte, wire::HeaderTemplate::kWriteBytes + wire::kHeaderBytes> buffer{};
    std::byte* const payload = buffer.data() + wire::HeaderTemplate::kWriteBytes;
    wire::encode(header, payload);
    const std::byte* const frame = headers.write(payload, wire::kHeaderBytes);
    headers.fill_udp_checksum(payload, wire::kHeaderBytes);
    context_.send({frame, headers.size() + wire::kHeaderBytes});
}

void MulticastCheck::advance(protocol::Time now) {
    if (now < next_beat_) {
        return;
    }
    for (std::uint32_t number = 0; number < lines_.size(); ++number) {
        if (beats_ % kBeatsBetweenReports == 0) {
            report(lines_[number], wire::ListenerRecord::Kind::joined);
        }
        beat(lines_[number], number);
    }
    ++beats_;
    next_beat_ = now + kBetweenBeats;
}

void MulticastCheck::on_ip(const wire::ParsedFrame& frame) {
    if (frame.kind != wire::FrameClass::udp) {
        return;
    }
    const auto segment = wire::decode(frame.payload);
    // The kernel also hands a socket its own packets.
    if (!segment || segment->header.type != wire::Type::cast_data ||
        protocol::multicast::source_of(segment->header) == source_) {
        return;
    }
    for (LineProbe& line : lines_) {
        const wire::Group to = {frame.dst_ip, frame.dst_port, frame.vlan == 0 ? wire::kNoVlan : frame.vlan};
        if (to == line.group && line.heard.size() < kSendersMax && line.heard.insert(frame.src_ip).second) {
            line.is_shown = line.heard.size() == context_.config.peers.size();
            if (line.is_shown) {
                context_.on_finding(finding_of(line));
            }
        }
    }
}

Finding MulticastCheck::finding_of(const LineProbe& line) {
    const std::string group = line.group.ip.to_string();
    if (line.heard.empty()) {
        return {line.check, Verdict::slows,
                fmt::format("nothing came on {}, which takes a `doctor` at a peer meanwhile", group),
                fmt::format("run both at once with --wait 10s; if it stays so: {}", kSwitchAdvice)};
    }
    const std::string senders = protocol::joined(line.heard, ", ", [](wire::IpAddress ip) { return ip.to_string(); });
    return {line.check, Verdict::good, fmt::format("{} passes from {}", group, senders), ""};
}

Findings MulticastCheck::finish() {
    Findings findings;
    for (const LineProbe& line : lines_) {
        report(line, wire::ListenerRecord::Kind::left);
        findings.push_back(finding_of(line));
        if (!line.is_shown) {
            context_.on_finding(findings.back());
        }
    }
    return findings;
}

Findings judge_multicast(const nlohmann::ordered_json& topics) {
    std::set<std::string> passes;
    std::set<std::string> unheard;
    const auto note = [&](const nlohmann::ordered_json& entry, const std::string& who) {
        if (const std::string way = cell(entry, "way"); way != "-" && way != "unicast") {
            (way == "unheard" ? unheard : passes).insert(who);
        }
    };
    for (const nlohmann::ordered_json& topic : list(topics, "published")) {
        for (const nlohmann::ordered_json& subscriber : list(topic, "subscribers")) {
            note(subscriber, "to " + cell(subscriber, "peer"));
        }
    }
    for (const nlohmann::ordered_json& feed : list(topics, "feeds")) {
        note(feed, "from " + cell(feed, "publisher"));
    }
    Findings findings;
    if (!passes.empty() || unheard.empty()) {
        findings.push_back({"multicast", Verdict::good,
                            passes.empty() ? "the running node has no topic that could go that way"
                                           : "passes " + protocol::joined(passes, ", "),
                            ""});
    }
    if (!unheard.empty()) {
        findings.push_back({"multicast", Verdict::slows,
                            fmt::format("does not pass {}, so that goes by unicast", protocol::joined(unheard, ", ")),
                            kSwitchAdvice});
    }
    const nlohmann::ordered_json& lines = list(section(topics, "multicast"), "lines");
    for (std::size_t i = 0; i < 2 && lines.size() == 2; ++i) {
        if (count(lines[i], "packets") == 0 && count(lines[1 - i], "packets") != 0) {
            findings.push_back({i == 0 ? "multicast" : "multicast_b", Verdict::slows,
                                fmt::format("line {} has had no packet", cell(lines[i], "name")), kSwitchAdvice});
        }
    }
    return findings;
}

}  // namespace bowline::tools
