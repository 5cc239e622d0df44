#include "engine/config/ingest.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <cmath>
#include <iterator>
#include <utility>

#include "dataplane/device/bond_options.hpp"
#include "dataplane/ingest/reorder_buffer.hpp"
#include "dataplane/topics/layout.hpp"
#include "engine/config/address.hpp"
#include "engine/config/device.hpp"
#include "engine/config/ingest_lines.hpp"
#include "engine/config/keys.hpp"
#include "engine/config/multicast.hpp"
#include "engine/config/permissions.hpp"
#include "protocol/letter_case.hpp"
#include "protocol/printable.hpp"
#include "protocol/settings_text.hpp"
#include "protocol/topics/names.hpp"
#include "protocol/wire/ethernet.hpp"

namespace bowline::engine {

namespace {

using FeedField = dataplane::ingest::Field;
using FeedFormat = dataplane::ingest::Format;
using FeedLine = dataplane::ingest::Line;
using FeedProblem = std::optional<std::string>;

/// In the order of Format::Kind.
constexpr std::array<std::string_view, 11> kFeedFormats = {"none",   "custom", "moldudp64", "mdp3", "eobi", "opra",
                                                           "iex-tp", "pitch",  "xdp",       "miax", "memx"};

std::string quoted_excerpt(std::string_view text) { return "'" + protocol::excerpt(text) + "'"; }

/// Removes the text up to the first `separator`, and that.
std::string_view take_until(std::string_view& text, char separator) {
    const std::string_view part = text.substr(0, text.find(separator));
    text.remove_prefix(std::min(part.size() + 1, text.size()));
    return part;
}

std::optional<FeedFormat::Kind> kind_of_format(std::string_view name) {
    const auto* const found =
        std::ranges::find_if(kFeedFormats, [name](std::string_view known) { return protocol::same_word(known, name); });
    return found != kFeedFormats.end() ? std::optional(static_cast<FeedFormat::Kind>(found - kFeedFormats.begin()))
                                       : std::nullopt;
}

/// `OFFSET:WIDTH:ORDER`. Empty text is no field. Only a `number` needs the order, and not if it is one byte.
std::optional<FeedField> parse_feed_field(std::string_view text, std::int64_t least, std::int64_t most,
                                          bool is_number) {
    if (text.empty()) {
        return FeedField();
    }
    const std::optional<std::int64_t> offset = protocol::parse_integer(take_until(text, ':'));
    const std::optional<std::int64_t> width = protocol::parse_integer(take_until(text, ':'));
    const bool is_big = protocol::same_word(text, "big");
    if (!offset || !width || *width < least || *width > most || *offset < 0 ||
        *offset > std::int64_t{dataplane::ingest::kDatagramMax} - *width ||
        !(is_big || protocol::same_word(text, "little") || (text.empty() && (!is_number || *width == 1)))) {
        return std::nullopt;
    }
    return FeedField{static_cast<std::uint16_t>(*offset), static_cast<std::uint8_t>(*width), is_big};
}

std::optional<FeedField> number_field(const IngestConfig& it) {
    const std::string_view text = it.number;
    const std::size_t colon = text.rfind(':');
    const bool is_from_one = colon != 0 && protocol::same_word(text.substr(colon + 1), "from1");
    std::optional<FeedField> field = parse_feed_field(is_from_one ? text.substr(0, colon) : text, 2, 8, true);
    if (field) {
        field->is_from_one = is_from_one;
    }
    return field;
}

std::optional<FeedField> count_field(const IngestConfig& it) { return parse_feed_field(it.count, 1, 4, true); }
std::optional<FeedField> session_field(const IngestConfig& it) { return parse_feed_field(it.session, 1, 32, false); }

FeedProblem set_line_option(FeedLine& line, std::string_view option) {
    const std::string name = protocol::lower_case(take_until(option, '='));
    if (name == "source" && line.source.is_unspecified()) {
        const std::optional<IpAddress> source = IpAddress::parse(option);
        if (!source || source->is_v6() != line.ip.is_v6() || source->is_multicast() || source->is_unspecified()) {
            return std::string("its source must be the sender's ") + line.ip.family() + " address";
        }
        line.source = *source;
    } else if (name == "vlan" && !line.vlan) {
        const std::int64_t vlan = protocol::parse_integer(option).value_or(-1);
        if (vlan < 0 || vlan > protocol::wire::kVlanIdMax) {
            return "its vlan must be 1 to 4094, or 0 for none";
        }
        line.vlan = static_cast<std::uint16_t>(vlan);
    } else if (name == "interface" && line.interface.empty()) {
        if (option.size() > 15 || !is_legal_name(option) || !line.ip.is_multicast()) {
            return line.ip.is_multicast() ? "its interface must be a name such as eth1"
                                          : "only a group has an interface";
        }
        line.interface = option;
    } else if (name == "address" && !line.address) {
        if (line.ip.is_v6() || !line.ip.is_multicast()) {
            return "only an IPv4 group is joined from an address";
        }
        line.address = protocol::wire::Ipv4Address::parse(option);
        if (!line.address || line.address->is_multicast()) {
            return "its address must be this machine's IPv4 address on the line's network, or 0.0.0.0";
        }
    } else {
        return "its options are /source=ADDRESS, /vlan=ID, /interface=NAME and /address=ADDRESS, each at most once";
    }
    return std::nullopt;
}

/// Whether a datagram could belong to both.
bool are_same_line(const FeedLine& a, const FeedLine& b) {
    return a.ip == b.ip && a.port == b.port && a.vlan == b.vlan && a.interface == b.interface &&
           (a.source == b.source || a.source.is_unspecified() || b.source.is_unspecified());
}

bool share_a_node(const IngestConfig& a, const IngestConfig& b) {
    return a.node == b.node || a.node.empty() || b.node.empty();
}

bool have_same_input(const IngestConfig& a, const IngestConfig& b) {
    return a.more_captures.empty() && b.more_captures.empty() ? a.capture == b.capture
                                                              : captures_of(a) == captures_of(b);
}

FeedProblem fault_of_lines(std::span<const IngestConfig> earlier, const IngestConfig& ingest,
                           const std::vector<std::string>& lines) {
    if (ingest.lines.empty()) {
        return R"(is missing: list where the feed arrives, such as ["233.54.12.111:26477"])";
    }
    std::size_t count = lines.size() + sources_of(ingest).size() + ingest.request_servers.size();
    for (const IngestConfig& other : earlier) {
        count += share_a_node(other, ingest)
                     ? other.lines.size() + other.retransmission_lines.size() + other.request_servers.size()
                     : 0;
    }
    if (count > dataplane::ingest::kLinesMax) {
        return "a node has at most " + std::to_string(dataplane::ingest::kLinesMax) + " lines: use several nodes";
    }
    std::vector<std::pair<FeedLine, const IngestConfig*>> taken;
    for (const IngestConfig& other : earlier) {
        for (const std::string& text : written_lines(other)) {
            if (Result<FeedLine> line = parse_line(text);
                line && share_a_node(other, ingest) && have_same_input(other, ingest)) {
                taken.emplace_back(*std::move(line), &other);
            }
        }
    }
    for (const std::string& text : lines) {
        Result<FeedLine> line = parse_line(text);
        if (!line) {
            return line.error().message;
        }
        for (const auto& [other, owner] : taken) {
            if (are_same_line(*line, other)) {
                return quoted_excerpt(text) + " is a line of '" + owner->topic +
                       "' already: a datagram goes to one line";
            }
        }
        taken.emplace_back(*std::move(line), &ingest);
    }
    return std::nullopt;
}

std::optional<IngestFault> fault_of_format(const IngestConfig& ingest) {
    const std::optional<FeedFormat::Kind> kind = kind_of_format(ingest.format);
    if (!kind) {
        const std::string choices = "moldudp64, mdp3, eobi, opra, iex-tp, pitch, xdp, miax, memx, custom or none";
        return IngestFault{"format", ingest.format.empty()
                                         ? "is missing: it must be " + choices
                                         : "must be " + choices + ", not " + quoted_excerpt(ingest.format)};
    }
    if (kind != FeedFormat::Kind::custom && !(ingest.number + ingest.count + ingest.session).empty()) {
        return IngestFault{!ingest.number.empty()  ? "number"
                           : !ingest.count.empty() ? "count"
                                                   : "session",
                           "is only for the format 'custom': leave it out"};
    }
    if (!number_field(ingest) || (kind == FeedFormat::Kind::custom && ingest.number.empty())) {
        return IngestFault{"number",
                           "must be an offset, a width of 2 to 8 bytes, and big or little, such as '10:8:big'"};
    }
    if (!count_field(ingest)) {
        return IngestFault{"count",
                           "must be an offset, a width of 1 to 4 bytes, and big or little, such as '18:2:big'"};
    }
    if (!session_field(ingest)) {
        return IngestFault{"session", "must be an offset and a width of 1 to 32 bytes, such as '0:10'"};
    }
    return std::nullopt;
}

std::optional<IngestFault> fault_of_amounts(const IngestConfig& ingest) {
    if (ingest.wait_ns < 0 || ingest.wait_ns > protocol::Duration::s(1).ns()) {
        return IngestFault{"wait", "must be 0 to 1s"};
    }
    if (!std::has_single_bit(ingest.history_bytes) || ingest.history_bytes < dataplane::topics::kHistoryBytesMin ||
        ingest.history_bytes > dataplane::topics::kHistoryBytesMax) {
        return IngestFault{"history", "must be a power of two from 64KiB to 1GiB"};
    }
    if (ingest.buffer_bytes < dataplane::ingest::ReorderBuffer::kBytesMin || ingest.buffer_bytes > 1U << 30U) {
        return IngestFault{"buffer", "must be 64KiB to 1GiB"};
    }
    if (!std::isfinite(ingest.speed) || ingest.speed < 0) {
        return IngestFault{"speed", "must be a factor above 0, or 0 for as fast as possible"};
    }
    if (!ingest.more_captures.empty() && captures_of(ingest).front().empty()) {
        return IngestFault{"capture", "one of its paths is empty: leave that out"};
    }
    if (ingest.capture.empty() && (ingest.speed != 1 || ingest.wait_for != 0)) {
        return IngestFault{ingest.wait_for != 0 ? "wait_for" : "speed", "is only for a 'capture': leave it out"};
    }
    return ingest.wait_for > 1024 ? std::optional(IngestFault{"wait_for", "must be 0 to 1024"}) : std::nullopt;
}

/// Of where and from which address the line is joined.
FeedProblem fault_of_join(const Config& config, const FeedLine& line) {
    if (line.address && (has_udp_device(config) || has_host_device(config))) {
        return "has an address, which only a node with a DPDK device of its own can choose: leave it out";
    }
    if (has_udp_device(config) || (line.interface.empty() && !line.address)) {
        return std::nullopt;
    }
    const Result<dataplane::DeviceSpec> spec = dataplane::parse_device_spec(config.device);
    if (!spec || spec->kind != dataplane::DeviceKind::bond) {
        return line.interface.empty() ? FeedProblem()
                                      : "has an interface, but only udp and a bond have several: leave it out, or give "
                                        "the line a /vlan=ID";
    }
    if (!dataplane::find_bond_member(*spec, line.interface)) {
        return "needs a member of the bond as its /interface: " + dataplane::bond_member_names(*spec);
    }
    return std::nullopt;
}

/// Only sockets tell on which interface a datagram has come.
FeedProblem fault_of_twins(std::vector<FeedLine> lines) {
    for (auto line = lines.begin(); line != lines.end(); ++line) {
        line->interface.clear();
        if (line->ip.is_multicast() &&
            std::any_of(lines.begin(), line, [&](const FeedLine& other) { return are_same_line(*line, other); })) {
            return "the line " + line->to_string() +
                   " is given twice: on a bond, list it once without /interface and /address, which joins it on both "
                   "members";
        }
    }
    return std::nullopt;
}

FeedProblem fault_on_device(const Config& config, const FeedLine& line) {
    const bool is_udp = has_udp_device(config);
    if (is_found_by_name(config)) {
        return "needs a network: give the node an 'address' behind `bowline share`, or another device";
    }
    if (is_udp && line.vlan) {
        return "has a vlan, but on udp the kernel removes the tags: name the VLAN's interface, as in "
               "/interface=eth1.100";
    }
    if (FeedProblem fault = fault_of_join(config, line)) {
        return fault;
    }
    const control::OwnAddress own = own_address(config);
    if (own.subnet_for(line.ip) == nullptr) {
        return std::string("is ") + line.ip.family() + ", but the node has no such 'address': add one";
    }
    if (!line.ip.is_multicast() && !is_udp && !own.has(line.ip)) {
        return "is neither a multicast group nor this node's 'address'";
    }
    if (line.port == config.port && (is_udp || !line.ip.is_multicast())) {
        return "has the node's own port: give the node another 'port'";
    }
    if (uses_multicast(config) && line.ip.is_multicast() && line.port == multicast_port_of(config)) {
        return "has the port of the topics' multicast: give all nodes another 'multicast_port'";
    }
    return std::nullopt;
}

FeedProblem fault_on_node(const Config& config, const IngestConfig& ingest) {
    if (!permissions_of(config.permissions).may_publish(config.name, ingest.topic)) {
        return "this node may not publish that topic; add '" + config.name +
               "' to `publish` in the first [[permission]] that matches it, or add such a rule";
    }
    if (std::ranges::any_of(config.replicas,
                            [&](std::string_view entry) { return take_until(entry, '=') == ingest.topic; })) {
        return "that is a replicated topic: choose another name";
    }
    for (const std::string& text : written_lines(ingest)) {
        if (const FeedProblem fault =
                ingest.capture.empty() ? fault_on_device(config, *parse_line(text)) : std::nullopt) {
            return "the line " + quoted_excerpt(text) + ' ' + *fault;
        }
    }
    FeedProblem fault = fault_of_sources_on_node(config, ingest);
    return fault ? fault : fault_of_way_to_servers(config, ingest);
}

}  // namespace

Result<FeedLine> parse_line(std::string_view text) {
    const auto refusal = [text](const std::string& why) {
        return Error{Error::Kind::configuration, quoted_excerpt(text) + " is no line: " + why};
    };
    const std::optional<PeerAddress> address = parse_peer_address(take_until(text, '/'));
    if (!address || !address->host.empty() || address->ip.is_unspecified() || address->port == 0) {
        return refusal(
            "write a group or this node's address with a port, such as 233.54.12.111:26477 or [ff3e::1]:5000. "
            "In 'lines', another node's ingest is written TOPIC@NODE");
    }
    FeedLine line{.ip = address->ip, .port = address->port};
    while (!text.empty()) {
        if (const FeedProblem wrong = set_line_option(line, take_until(text, '/'))) {
            return refusal(*wrong);
        }
    }
    return line;
}

std::optional<IngestFault> fault_of_ingest(std::span<const IngestConfig> earlier, const IngestConfig& ingest) {
    if (const char* const fault = protocol::topics::fault_of_name(ingest.topic)) {
        return IngestFault{"topic", ingest.topic.empty() ? "is missing: give the name under which the feed is published"
                                                         : "the name " + quoted_excerpt(ingest.topic) + ' ' + fault};
    }
    if (!ingest.node.empty() && !is_legal_name(ingest.node)) {
        return IngestFault{"node", "must be the name of a node, not " + quoted_excerpt(ingest.node)};
    }
    for (const IngestConfig& other : earlier) {
        if (share_a_node(other, ingest) && other.topic == ingest.topic) {
            return IngestFault{"topic",
                               "another ingest has '" + ingest.topic + "': choose another, or merge their lines"};
        }
        if (share_a_node(other, ingest) && !ingest.capture.empty() && have_same_input(other, ingest) &&
            other.speed != ingest.speed) {
            return IngestFault{"speed",
                               "the ingest for '" + other.topic + "' plays this capture too: give both one speed"};
        }
    }
    if (std::optional<IngestFault> fault = fault_of_format(ingest)) {
        return fault;
    }
    if (std::optional<IngestFault> fault = fault_of_sources(ingest)) {
        return fault;
    }
    std::vector<std::string> regular = ingest.lines;
    std::erase_if(regular, is_source);
    if (FeedProblem fault = fault_of_lines(earlier, ingest, regular)) {
        return IngestFault{"lines", *std::move(fault)};
    }
    if (FeedProblem fault = fault_of_lines(earlier, ingest, written_lines(ingest))) {
        return IngestFault{"retransmission_lines", *std::move(fault)};
    }
    const std::optional<IngestFault> fault = fault_of_amounts(ingest);
    return fault ? fault : fault_of_retransmissions(ingest);
}

FeedProblem check_ingests(const Config& config) {
    for (std::size_t i = 0; i < config.ingests.size(); ++i) {
        if (const std::optional<IngestFault> fault =
                fault_of_ingest(std::span(config.ingests).first(i), config.ingests[i])) {
            return "ingest " + std::to_string(i + 1) + ": key '" + std::string(fault->key) + "': " + fault->text;
        }
    }
    for (const IngestConfig& ingest : own_ingests(config)) {
        if (const FeedProblem fault = fault_on_node(config, ingest)) {
            return "the ingest for '" + ingest.topic + "': " + *fault;
        }
    }
    return has_udp_device(config) ? std::nullopt : fault_of_twins(live_lines(config));
}

std::vector<IngestConfig> own_ingests(const Config& config) {
    std::vector<IngestConfig> own;
    std::ranges::copy_if(config.ingests, std::back_inserter(own),
                         [&](const IngestConfig& it) { return it.node.empty() || it.node == config.name; });
    return own;
}

std::vector<std::string> captures_of(const IngestConfig& ingest) {
    std::vector<std::string> names = ingest.more_captures;
    names.push_back(ingest.capture);
    std::ranges::sort(names);
    return names;
}

FeedFormat format_of(const IngestConfig& ingest) {
    return {*kind_of_format(ingest.format), *number_field(ingest), *count_field(ingest), *session_field(ingest)};
}

std::vector<FeedLine> live_lines(const Config& config) {
    std::vector<FeedLine> lines;
    for (const IngestConfig& ingest : own_ingests(config)) {
        if (ingest.capture.empty()) {
            std::ranges::move(lines_of(config, ingest).all, std::back_inserter(lines));
        }
    }
    return lines;
}

std::vector<ConfigChange> compare_ingests(const std::vector<IngestConfig>& running,
                                          const std::vector<IngestConfig>& wanted) {
    std::vector<ConfigChange> changes;
    const auto add = [&](const IngestConfig& ingest, const char* verdict) {
        changes.push_back({"the ingest for " + quoted_excerpt(ingest.topic) + ' ' + verdict, true});
    };
    for (const IngestConfig& ingest : running) {
        const auto same = std::ranges::find(wanted, ingest.topic, &IngestConfig::topic);
        if (same == wanted.end() || *same != ingest) {
            add(ingest, same == wanted.end() ? "is gone" : "has changed");
        }
    }
    for (const IngestConfig& ingest : wanted) {
        if (std::ranges::count(running, ingest.topic, &IngestConfig::topic) == 0) {
            add(ingest, "is new");
        }
    }
    return changes;
}

bool keep_ingests(const std::vector<IngestConfig>& loaded, const std::vector<IngestConfig>& given,
                  std::vector<IngestConfig>& fresh) {
    if (given == loaded) {
        return false;
    }
    const std::vector<IngestConfig> of_file = std::exchange(fresh, given);
    return of_file != loaded && of_file != given;
}

}  // namespace bowline::engine
