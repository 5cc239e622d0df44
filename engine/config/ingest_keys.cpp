// The keys of an ingest, in a TOML table and as text.
#include <algorithm>
#include <array>
#include <charconv>
#include <map>
#include <utility>

#include "engine/config/ingest.hpp"
#include "engine/config/ingest_tables.hpp"
#include "engine/config/keys.hpp"
#include "protocol/letter_case.hpp"
#include "protocol/printable.hpp"
#include "protocol/settings_text.hpp"

namespace bowline::engine {

namespace {

struct IngestKey {
    std::string_view name;
    /// False if the text is not of the key's `shape`.
    bool (*set)(IngestConfig& ingest, std::string_view text);
    std::string_view shape;
    std::string_view usual;
    std::string_view help;
};

template <std::string IngestConfig::*kField>
bool set_ingest_text(IngestConfig& ingest, std::string_view text) {
    ingest.*kField = text;
    return true;
}

template <std::uint32_t IngestConfig::*kField, auto kParse>
bool set_ingest_amount(IngestConfig& ingest, std::string_view text) {
    const std::optional<std::uint64_t> amount = kParse(text);
    ingest.*kField = static_cast<std::uint32_t>(std::min<std::uint64_t>(amount.value_or(0), UINT32_MAX));
    return amount.has_value();
}

template <std::vector<std::string> IngestConfig::*kField>
bool add_to_ingest_list(IngestConfig& ingest, std::string_view text) {
    while (!text.empty()) {
        (ingest.*kField).emplace_back(text.substr(0, text.find(',')));
        text.remove_prefix(std::min((ingest.*kField).back().size() + 1, text.size()));
    }
    return true;
}

template <std::int64_t IngestConfig::*kField>
bool set_ingest_wait(IngestConfig& ingest, std::string_view text) {
    const std::optional<protocol::Duration> wait = protocol::parse_duration(text);
    ingest.*kField = wait.value_or(protocol::Duration()).ns();
    return wait.has_value();
}

bool set_ingest_speed(IngestConfig& ingest, std::string_view text) {
    const bool is_max = protocol::same_word(text, "max");
    text.remove_suffix(!is_max && (text.ends_with('x') || text.ends_with('X')) ? 1 : 0);
    const std::int64_t thousandths = is_max ? 0 : protocol::parse_thousandths(text).value_or(0);
    ingest.speed = static_cast<double>(thousandths) / 1000;
    return is_max || thousandths != 0;
}

constexpr std::array kIngestKeys = {
    IngestKey{"topic", set_ingest_text<&IngestConfig::topic>, "a topic's name", "required",
              "The topic on which the datagrams are published."},
    IngestKey{"format", set_ingest_text<&IngestConfig::format>,
              "moldudp64, mdp3, eobi, opra, iex-tp, pitch, xdp, miax, memx, custom or none", "required",
              "Where a datagram has its sequence number, its count and its session."},
    IngestKey{"lines", add_to_ingest_list<&IngestConfig::lines>, "a list such as [\"233.54.12.111:26477\"]", "required",
              "Where the copies of the feed arrive: a group or this node's address, and a port. `/source=ADDRESS`, "
              "`/vlan=ID`, `/interface=NAME` and `/address=ADDRESS` may follow. A line can also be "
              "[another node's ingest](details/INGEST.md#sources), as `TOPIC@NODE`."},
    IngestKey{"wait", set_ingest_wait<&IngestConfig::wait_ns>, "a duration of 0 to 1s, such as \"5ms\"", "`10ms`",
              "How long later datagrams wait for a missing one."},
    IngestKey{"request_servers", add_to_ingest_list<&IngestConfig::request_servers>,
              "a list such as [\"10.0.0.9:26478\"]", "none",
              "The servers that a `moldudp64` ingest asks for [retransmissions](details/RETRANSMISSIONS.md)."},
    IngestKey{"request_rate", set_ingest_amount<&IngestConfig::request_rate, protocol::parse_count>, "1 to 100000",
              "`1000`", "How many requests the ingest may send in a second."},
    IngestKey{"retransmission_lines", add_to_ingest_list<&IngestConfig::retransmission_lines>,
              "a list such as [\"233.54.12.112:26477\"]", "none",
              "Where retransmissions arrive, written like `lines`. Their datagrams only fill holes."},
    IngestKey{"retransmission_wait", set_ingest_wait<&IngestConfig::retransmission_wait_ns>,
              "a duration of up to 10s, such as \"500ms\"", "`200ms`",
              "How long later datagrams wait for a retransmission, or for a source that is silent. It includes "
              "`wait`."},
    IngestKey{"number", set_ingest_text<&IngestConfig::number>, "OFFSET:WIDTH:ORDER, such as \"10:8:big\"", "none",
              "The sequence number of a `custom` format. The order is `big` or `little`. If `:from1` follows, a "
              "datagram with the number 0 is outside the sequence."},
    IngestKey{"count", set_ingest_text<&IngestConfig::count>, "OFFSET:WIDTH:ORDER, such as \"18:2:big\"", "none",
              "Its count of messages, which is 0 in a heartbeat. Without it, each datagram has one number."},
    IngestKey{"session", set_ingest_text<&IngestConfig::session>, "OFFSET:WIDTH, such as \"0:10\"", "none",
              "Its session."},
    IngestKey{"capture", set_ingest_text<&IngestConfig::capture>, "a path, a pattern, \"-\", or a list of those",
              "none",
              "[Captures](details/CAPTURES.md) to read instead of the network. On the command line, repeat the key for "
              "a list."},
    IngestKey{"speed", set_ingest_speed, "a factor such as \"1x\" or \"0.5x\", or \"max\"", "`1x`",
              "How fast the capture is played."},
    IngestKey{"wait_for", set_ingest_amount<&IngestConfig::wait_for, protocol::parse_count>, "0 to 1024", "`0`",
              "How many subscribers must have joined before the capture is played."},
    IngestKey{"history", set_ingest_amount<&IngestConfig::history_bytes, protocol::parse_size>,
              "a power of two from 64KiB to 1GiB", "`16MiB`", "The size of the topic log."},
    IngestKey{"buffer", set_ingest_amount<&IngestConfig::buffer_bytes, protocol::parse_size>, "64KiB to 1GiB", "`4MiB`",
              "The room for datagrams that wait. When it is full, the wait ends early."},
    IngestKey{"node", set_ingest_text<&IngestConfig::node>, "a node's name", "every node",
              "The node that runs the ingest, in a file that several nodes read."},
};

/// Fills in one ingest, key by key.
class IngestBuilder {
public:
    /// `text` has no value if its type is one that no key takes. Returns what is wrong.
    std::optional<std::string> set(std::string_view key, const std::optional<std::string>& text) {
        const std::string name = protocol::lower_case(key);
        const auto* const known = std::ranges::find(kIngestKeys, name, &IngestKey::name);
        if (known == kIngestKeys.end()) {
            return explain_unknown(name);
        }
        if (std::exchange(is_set_[static_cast<std::size_t>(known - kIngestKeys.begin())], true)) {
            if (name == "capture" && text) {
                ingest.more_captures.push_back(*text);
                return std::nullopt;
            }
            return "is given twice: keep only one";
        }
        if (!text || !known->set(ingest, *text)) {
            return "must be " + std::string(known->shape) + (text ? ", not '" + protocol::excerpt(*text) + "'" : "");
        }
        return std::nullopt;
    }

    IngestConfig ingest;

private:
    static std::string explain_unknown(const std::string& key) {
        std::array<std::string_view, kIngestKeys.size()> names;
        std::ranges::transform(kIngestKeys, names.begin(), &IngestKey::name);
        if (key == "vlan" || key == "source" || key == "interface") {
            return "belongs to a line: write it as \"ADDRESS:PORT/" + key + "=...\"";
        }
        if (find_key(key) != nullptr) {
            return "belongs to the node, not to an ingest: move it above the first table";
        }
        const auto meant = closest(key, names);
        return meant ? "unknown key; did you mean '" + std::string(*meant) + "'?"
                     : "unknown key; an ingest has 'topic', 'format' and 'lines', and `bowline keys --markdown` lists "
                       "the others";
    }

    std::array<bool, kIngestKeys.size()> is_set_{};
};

bool takes_ingest_list(std::string_view key) {
    return std::ranges::any_of(kIngestKeys, [key](const IngestKey& it) {
        return protocol::same_word(key, it.name) && it.shape.starts_with("a list");
    });
}

std::optional<std::string> text_of_ingest_value(std::string_view key, const toml::node& node) {
    if (const toml::array* const list = node.as_array(); list != nullptr && takes_ingest_list(key)) {
        std::string text;
        for (const toml::node& element : *list) {
            if (!element.is_string()) {
                return std::nullopt;
            }
            text += element.as_string()->get() + ',';
        }
        return text;
    }
    if (node.is_floating_point()) {
        std::array<char, 32> text{};
        return std::string(text.data(), std::to_chars(text.begin(), text.end(), node.value_or(0.0)).ptr);
    }
    return node.is_integer() ? std::to_string(node.as_integer()->get()) : node.value_exact<std::string>();
}

/// A list of captures is the key, repeated. No separator would do, since a path can have any.
std::optional<std::string> set_ingest_value(IngestBuilder& builder, std::string_view key, const toml::node& node) {
    const toml::array* const list = node.as_array();
    if (list == nullptr || !protocol::same_word(key, "capture") || !list->is_homogeneous(toml::node_type::string)) {
        return builder.set(key, text_of_ingest_value(key, node));
    }
    for (const toml::node& path : *list) {
        builder.set(key, path.value_exact<std::string>());
    }
    return std::nullopt;
}

/// Removes the first word from `text`. Double quotes keep spaces in it. Empty if there is none.
std::string take_ingest_word(std::string_view& text) {
    constexpr std::string_view kBlanks = " \t\r\n";
    text.remove_prefix(std::min(text.find_first_not_of(kBlanks), text.size()));
    std::string word;
    for (bool is_quoted = false; !text.empty() && (is_quoted || !kBlanks.contains(text.front()));
         text.remove_prefix(1)) {
        text.front() == '"' ? void(is_quoted = !is_quoted) : word.push_back(text.front());
    }
    return word;
}

}  // namespace

Result<void> read_ingest_tables(const toml::node& node, const std::string& source, std::vector<IngestConfig>& ingests) {
    const auto error = [&](const toml::source_region& at, std::string_view key, const std::string& wrong) {
        return Error{Error::Kind::configuration,
                     protocol::printable(source + ':' + std::to_string(at.begin.line) + ':' +
                                         std::to_string(at.begin.column) + ": key '" + protocol::excerpt(key) +
                                         (key == "ingest" ? "': " : "' of [[ingest]]: ") + wrong)};
    };
    if (!node.is_array_of_tables()) {
        return error(node.source(), "ingest", "write each ingest as [[ingest]], with double brackets");
    }
    for (const toml::node& table : *node.as_array()) {
        IngestBuilder builder;
        std::map<std::string, toml::source_region, std::less<>> places;
        for (const auto& [key, value] : *table.as_table()) {
            if (const std::optional<std::string> wrong = set_ingest_value(builder, key.str(), value)) {
                return error(key.source(), key.str(), *wrong);
            }
            places[protocol::lower_case(key.str())] = key.source();
        }
        if (const std::optional<IngestFault> fault = fault_of_ingest(ingests, builder.ingest)) {
            const auto place = places.find(fault->key);
            return error(place != places.end() ? place->second : table.source(), fault->key, fault->text);
        }
        ingests.push_back(std::move(builder.ingest));
    }
    return {};
}

std::optional<std::string> append_ingest(std::vector<IngestConfig>& ingests, std::string_view text) {
    const std::string malformed =
        "must be a topic and its keys, such as 'itch format=moldudp64 lines=233.54.12.111:26477', not '" +
        protocol::excerpt(text) + "'";
    IngestBuilder builder;
    for (bool is_first = true;; is_first = false) {
        std::string word = take_ingest_word(text);
        if (word.empty() && text.empty() && !is_first) {
            break;
        }
        word.insert(0, is_first && !word.contains('=') ? "topic=" : "");
        const std::size_t equals = word.find('=');
        if (equals == std::string::npos) {
            return malformed;
        }
        if (const std::optional<std::string> wrong = builder.set(word.substr(0, equals), word.substr(equals + 1))) {
            return "'" + protocol::excerpt(word.substr(0, equals)) + "': " + *wrong;
        }
    }
    if (const std::optional<IngestFault> fault = fault_of_ingest(ingests, builder.ingest)) {
        return "'" + std::string(fault->key) + "': " + fault->text;
    }
    ingests.push_back(std::move(builder.ingest));
    return std::nullopt;
}

std::string ingest_reference() {
    std::string text =
        "## Ingests\n\n"
        "Each `[[ingest]]` table publishes [an exchange's feed](../learn/INGEST.md) as a topic. On the command line,\n"
        "write `-o 'ingest=TOPIC format=FORMAT lines=LINE,LINE'`, and any other key in the same way. A change needs a\n"
        "restart.\n\n"
        "| ingest's key | default | values | meaning |\n|---|---|---|---|\n";
    for (const IngestKey& key : kIngestKeys) {
        text.append("| `").append(key.name).append("` | ").append(key.usual).append(" | ").append(key.shape);
        text.append(" | ").append(key.help).append(" |\n");
    }
    return text + '\n';
}

}  // namespace bowline::engine
