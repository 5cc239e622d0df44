#include "tools/traffic/message_json.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <utility>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "bowline/topic.hpp"
#include "tools/cli/errors.hpp"
#include "tools/support/text.hpp"
#include "tools/traffic/time_text.hpp"

namespace bowline::tools {

namespace {

constexpr std::string_view kBase64Digits = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

void append_base64(std::string& out, std::string_view bytes) {
    for (std::size_t at = 0; at < bytes.size(); at += 3) {
        const std::size_t count = std::min<std::size_t>(bytes.size() - at, 3);
        std::uint32_t bits = 0;
        for (std::size_t i = 0; i != 3; ++i) {
            bits = bits << 8U | (i < count ? static_cast<unsigned char>(bytes[at + i]) : 0U);
        }
        for (std::size_t i = 0; i != 4; ++i) {
            out += i <= count ? kBase64Digits[bits >> (18 - 6 * i) & 63U] : '=';
        }
    }
}

/// RFC 4648 §4, with its padding.
std::optional<std::string> decode_base64(std::string_view text) {
    if (text.size() % 4 != 0) {
        return std::nullopt;
    }
    text.remove_suffix(text.ends_with("==") ? 2 : text.ends_with('=') ? 1 : 0);
    std::string bytes;
    std::uint32_t bits = 0;
    unsigned bit_count = 0;
    for (const char digit : text) {
        const std::size_t value = kBase64Digits.find(digit);
        if (value == std::string_view::npos) {
            return std::nullopt;
        }
        bits = bits << 6U | static_cast<std::uint32_t>(value);
        if (bit_count += 6; bit_count >= 8) {
            bit_count -= 8;
            bytes += static_cast<char>(bits >> bit_count);
        }
    }
    return bytes;
}

/// Whether `bytes` is UTF-8 whose only control characters are tabs and line ends.
bool is_plain_text(std::string_view bytes) {
    for (std::size_t at = 0; at < bytes.size();) {
        const std::size_t end = std::min(bytes.find_first_of("\t\r\n", at), bytes.size());
        if (!is_printable(bytes.substr(at, end - at))) {
            return false;
        }
        at = end + 1;
    }
    return true;
}

/// `text` is plain text.
void append_json_field(std::string& out, std::string_view name, std::string_view text) {
    constexpr std::string_view kEscaped = "\"\\\t\r\n";
    constexpr std::string_view kEscapes = "\"\\trn";
    out.append(",\"").append(name).append("\":\"");
    for (const char letter : text) {
        if (const std::size_t place = kEscaped.find(letter); place != std::string_view::npos) {
            out.append(1, '\\').append(1, kEscapes[place]);
        } else {
            out += letter;
        }
    }
    out += '"';
}

Result<ParsedLine> parse_message_fields(const nlohmann::json& fields, ParsedLine line) {
    const bool is_text = fields.contains("text");
    const auto content = fields.find(is_text ? "text" : "base64");
    if (is_text == fields.contains("base64") || !content->is_string()) {
        return system_error("must have either the string 'text' or the string 'base64'");
    }
    const auto& written = content->get_ref<const std::string&>();
    std::optional<std::string> bytes = is_text ? written : decode_base64(written);
    if (!bytes) {
        return system_error("has a 'base64' that is not Base64 with padding");
    }
    line.bytes = *std::move(bytes);
    if (const auto key = fields.find("key"); key != fields.end() && !key->is_null()) {
        if (!key->is_string() && !key->is_number_unsigned()) {
            return system_error("has a 'key' that is neither a string nor a whole number from 0");
        }
        line.key = key->is_string() ? symbol_key(key->get_ref<const std::string&>()) : key->get<std::uint64_t>();
    }
    if (const auto retires = fields.find("retires_key"); retires != fields.end()) {
        if (!retires->is_boolean() || (retires->get<bool>() && !line.key)) {
            return system_error("has a 'retires_key' that is neither false, nor true beside a 'key'");
        }
        line.retires_key = retires->get<bool>();
    }
    return line;
}

Result<ParsedLine> parse_event_fields(const nlohmann::json& fields, std::string_view name, ParsedLine line) {
    using enum Event::Kind;
    static constexpr auto kKinds = std::to_array<std::pair<std::string_view, Event::Kind>>({
        {"ingest_gap", ingest_gap},
        {"ingest_restarted", ingest_restarted},
        {"feed_started", feed_started},
        {"feed_overlap", feed_overlap},
        {"feed_incomplete", feed_incomplete},
        {"ingest_failed", ingest_failed},
        {"topic_rewound", topic_rewound},
        {"topic_incomplete", topic_incomplete},
    });
    const auto* const found = std::ranges::find_if(kKinds, [name](const auto& it) { return it.first == name; });
    if (found == kKinds.end()) {
        return line;
    }
    const Event::Kind kind = line.event.kind = found->second;
    if (kind == ingest_failed || kind == topic_rewound || kind == topic_incomplete) {
        line.kind = ParsedLine::Kind::loss;
        return line;
    }
    for (const auto& [field, number] : {std::pair("first", &line.event.first), {"last", &line.event.last}}) {
        if (!fields.contains(field) || !fields[field].is_number_unsigned()) {
            return system_error(fmt::format("is the event {}, and must have the number '{}'", name, field));
        }
        *number = fields[field].get<std::uint64_t>();
    }
    if ((kind == ingest_gap || kind == feed_overlap) && line.event.first > line.event.last) {
        return system_error(fmt::format("is the event {}, and its 'first' must not be above its 'last'", name));
    }
    line.kind = ParsedLine::Kind::feed_event;
    if (const auto publisher = fields.find("publisher"); publisher != fields.end() && publisher->is_string()) {
        line.publisher = publisher->get<std::string>();
    }
    return line;
}

}  // namespace

void append_json_line(std::string& out, const MessageFields& message) {
    out += R"({"kind":"message")";
    append_json_field(out, "publisher", printable(message.publisher));
    append_json_field(out, "topic", printable(message.topic));
    out += fmt::format(R"(,"epoch":"{:016x}","number":{})", message.epoch, message.number);
    if (message.key) {  // a string, because many readers of JSON round numbers above 2^53
        append_json_field(out, "key", std::to_string(*message.key));
    }
    out += message.retires_key ? R"(,"retires_key":true)" : "";
    out += message.is_initial_value ? R"(,"initial_value":true)" : "";
    if (!message.submitter.empty()) {
        append_json_field(out, "submitter", message.submitter);
        out += fmt::format(R"(,"submission_number":{})", message.submission_number);
    }
    for (const auto& [name, time] : {std::pair("submission_time", message.submission_time),
                                     {"send_time", message.send_time},
                                     {"journal_time", message.journal_time},
                                     {"arrival_time", message.arrival_time}}) {
        if (time) {
            append_json_field(out, name, format_time(*time));
        }
    }
    if (is_plain_text(message.bytes)) {
        append_json_field(out, "text", message.bytes);
    } else {
        out += R"(,"base64":")";
        append_base64(out, message.bytes);
        out += '"';
    }
    out += "}\n";
}

Result<ParsedLine> parse_json_line(std::string_view line) {
    const nlohmann::json fields = nlohmann::json::parse(line, nullptr, false);
    if (!fields.is_object()) {
        return system_error("is not a JSON object in UTF-8; for plain lines, use --lines");
    }
    for (const char* const name : {"kind", "topic"}) {
        if (fields.contains(name) && !fields[name].is_string()) {
            return system_error(fmt::format("has a '{}' that is not a string", name));
        }
    }
    const std::string kind = fields.value("kind", "message");
    ParsedLine parsed{.topic = fields.value("topic", "")};
    if (kind == "message") {
        parsed.kind = ParsedLine::Kind::message;
        return parse_message_fields(fields, std::move(parsed));
    }
    if (kind == "topic_gap") {
        const auto number = [&fields](const char* name) -> std::uint64_t {
            return fields.contains(name) && fields[name].is_number_unsigned() ? fields[name].get<std::uint64_t>() : 0;
        };
        if (number("first") == 0 || number("last") < number("first")) {
            return system_error("is a gap, and must have the numbers 'first' and 'last', from 1 and in that order");
        }
        parsed.kind = ParsedLine::Kind::gap;
        parsed.missed = number("last") - number("first") + 1;
        return parsed;
    }
    return parse_event_fields(fields, kind, std::move(parsed));
}

}  // namespace bowline::tools
