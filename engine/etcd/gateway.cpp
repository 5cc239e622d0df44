#include "engine/etcd/gateway.hpp"

#include <algorithm>
#include <charconv>
#include <string_view>

#include <fmt/format.h>
#include <nlohmann/json.hpp>
#include <openssl/evp.h>

#include "engine/config/address.hpp"
#include "engine/config/keys.hpp"
#include "engine/etcd/credentials.hpp"
#include "protocol/printable.hpp"
#include "protocol/security/primitives.hpp"

namespace bowline::engine::etcd {

using control::EntryChange;
using control::MemberEntry;

namespace {

using Json = nlohmann::json;

std::string to_base64(std::string_view text) {
    std::string out((text.size() + 2) / 3 * 4, '\0');
    EVP_EncodeBlock(reinterpret_cast<unsigned char*>(out.data()), reinterpret_cast<const unsigned char*>(text.data()),
                    static_cast<int>(text.size()));
    return out;
}

/// Empty if malformed.
std::string from_base64(std::string_view text) {
    std::string out(text.size(), '\0');
    const int padded =
        EVP_DecodeBlock(reinterpret_cast<unsigned char*>(out.data()),
                        reinterpret_cast<const unsigned char*>(text.data()), static_cast<int>(text.size()));
    out.resize(static_cast<std::size_t>(std::max(padded - (text.ends_with("==")  ? 2
                                                           : text.ends_with('=') ? 1
                                                                                 : 0),
                                                 0)));
    return out;
}

// The gateway omits fields that are empty or zero. These three treat a field of the wrong type the same way.

const Json& field(const Json& object, const char* name) {
    static const Json none;
    const Json::const_iterator at = object.find(name);
    return at == object.end() ? none : *at;
}

std::string text(const Json& object, const char* name) {
    const Json& value = field(object, name);
    return value.is_string() ? value.get<std::string>() : "";
}

/// 64-bit numbers come as strings.
template <typename Number = std::int64_t>
Number number(const Json& object, const char* name, int base = 10) {
    const std::string digits = text(object, name);
    Number value = 0;
    std::from_chars(digits.data(), digits.data() + digits.size(), value, base);
    return value;
}

std::string key_of(const std::string& prefix, const MemberEntry& entry) {
    return fmt::format("{}{}/{:016x}", prefix, entry.name, entry.incarnation);
}

EntryChange read_pair(const std::string& prefix, const Json& pair) {
    const std::string key = from_base64(text(pair, "key"));
    const Json value = Json::parse(from_base64(text(pair, "value")), nullptr, false);
    const Json& port = field(value, "port");
    MemberEntry entry;
    entry.name = text(value, "name");
    entry.incarnation = number<std::uint64_t>(value, "incarnation", 16);
    entry.ip = IpAddress::parse(text(value, "address")).value_or(IpAddress());
    entry.ip6 = IpAddress::parse(text(value, "address6"));
    const bool ip6_is_good = entry.ip6 ? entry.ip6->is_v6() && is_unicast(*entry.ip6) && !entry.ip.is_v6()
                                       : field(value, "address6").is_null();
    entry.port =
        port.is_number_unsigned() && port.get<std::uint64_t>() <= 0xFFFF ? port.get<std::uint16_t>() : std::uint16_t{0};
    entry.mac = protocol::wire::MacAddress::parse(text(value, "mac"));
    entry.public_key = protocol::parse_public_key(text(value, "public_key"));
    const bool mac_is_good =
        entry.mac ? !entry.mac->is_zero() && !entry.mac->is_multicast() : field(value, "mac").is_null();
    if (!is_legal_name(entry.name) || key != key_of(prefix, entry) || !is_unicast(entry.ip) || entry.port == 0 ||
        !mac_is_good || !ip6_is_good) {
        entry = {.name = protocol::excerpt(key), .readable = false};
    }
    entry.created = number(pair, "create_revision");
    entry.modified = number(pair, "mod_revision");
    return {.key = key, .revision = entry.modified, .entry = entry};
}

std::string lease_request(Gateway::LeaseId lease) { return fmt::format(R"({{"ID":"{}"}})", lease); }

Error not_etcd() {
    return {Error::Kind::system, "the answer is not etcd's; is this its client port, and the version 3.4 or later?"};
}

template <typename Value>
Result<void> outcome_of(const Result<Value>& result) {
    return result ? Result<void>() : result.error();
}

}  // namespace

struct Gateway::Reply {
    Reply(std::int64_t status, std::string_view line) : json(Json::parse(line, nullptr, false)) {
        complaint = text(json, "message") + text(field(json, "error"), "message");
        if (complaint.empty() && status != 200) {
            complaint = fmt::format("HTTP status {}: {}", status, line);
        }
    }

    /// Streaming calls wrap each response.
    [[nodiscard]] const Json& body() const { return json.contains("result") ? field(json, "result") : json; }
    [[nodiscard]] bool is_good() const { return complaint.empty() && field(body(), "header").is_object(); }
    [[nodiscard]] bool says(const char* words) const { return complaint.find(words) != std::string::npos; }
    [[nodiscard]] bool wants_login() const {
        return says("invalid auth token") || says("user name is empty") || says("revision of auth store is old") ||
               says("revision in header is old");
    }

    Json json;
    std::string complaint;
};

Gateway::Gateway(const Config& config, Http& http)
    : config_(config), http_(http), prefix_("/bowline/" + config.cluster + "/members/") {}

Error Gateway::error_of(const Reply& reply) const {
    if (reply.complaint.empty()) {
        return not_etcd();
    }
    const bool quotes_secret = (!password_.empty() && reply.says(password_.c_str())) || reply.says("\"password") ||
                               (token_ && !token_->empty() && reply.says(token_->c_str()));
    const std::string said =
        quotes_secret ? "an error that is not shown because it quotes a secret" : protocol::excerpt(reply.complaint);
    if (reply.says("authentication failed") || reply.says("user name is empty")) {
        return {Error::Kind::configuration, said + "; check `etcd_user` and its password"};
    }
    if (reply.says("permission denied")) {
        return {Error::Kind::configuration, said + "; `etcd_user` must be allowed to read and write " + prefix_};
    }
    if (reply.says("CommonName")) {
        return {Error::Kind::configuration, said + "; use a client certificate without a CN"};
    }
    return {Error::Kind::system, said};
}

Result<Gateway::Reply> Gateway::send(const char* path, const std::string& body) {
    const Result<Http::Response> response = http_.post({endpoint_ + path, body, token_.value_or("")});
    if (!response) {
        return response.error();
    }
    server_time_ = response->date_s;
    if (response->certificate_ends_s) {
        certificate_end_ = response->certificate_ends_s;
    }
    return Reply(response->status, std::string_view(response->body).substr(0, response->body.find('\n')));
}

Result<void> Gateway::log_in() {
    // A file is read anew, so that the password can be rotated. The application may be changing the environment.
    if (password_.empty() || !config_.etcd_password_file.empty()) {
        const Result<std::string> password = read_password(config_);
        if (!password) {
            return password.error();
        }
        password_ = *password;
    }
    const Json request = {{"name", config_.etcd_user}, {"password", password_}};
    const Result<Reply> reply =
        send("/v3/auth/authenticate", request.dump(-1, ' ', false, Json::error_handler_t::replace));
    if (!reply) {
        return reply.error();
    }
    const std::string token = text(reply->body(), "token");
    if ((!reply->is_good() && !reply->says("authentication is not enabled")) || !protocol::is_printable(token)) {
        return error_of(*reply);
    }
    token_ = token;
    return {};
}

Result<Gateway::Reply> Gateway::call(const char* path, const std::string& body) {
    for (bool is_retry = false;; is_retry = true) {
        if (!token_ && !config_.etcd_user.empty()) {
            if (const Result<void> logged_in = log_in(); !logged_in) {
                return logged_in.error();
            }
        }
        Result<Reply> reply = send(path, body);
        if (reply && reply->is_good()) {
            return reply;
        }
        const Error error = reply ? error_of(*reply) : reply.error();
        // After any failure: an etcd that has lost its history does not refuse an old token, but hangs on it.
        token_.reset();
        if (is_retry || !reply || !reply->wants_login()) {
            return error;
        }
    }
}

/// The members of a request that select all keys with the prefix. '0' follows '/'.
std::string Gateway::range() const {
    return fmt::format(R"("key":"{}","range_end":"{}")", to_base64(prefix_),
                       to_base64(prefix_.substr(0, prefix_.size() - 1) + '0'));
}

Result<Gateway::Listing> Gateway::list() {
    const Result<Reply> reply = call("/v3/kv/range", '{' + range() + '}');
    if (!reply) {
        return reply.error();
    }
    const Json& header = field(reply->body(), "header");
    Listing listing;
    listing.version = {.cluster_id = number<std::uint64_t>(header, "cluster_id"),
                       .term = number<std::uint64_t>(header, "raft_term"),
                       .revision = number(header, "revision")};
    const Json& pairs = field(reply->body(), "kvs");
    if (listing.version.revision <= 0 || pairs.size() != number<std::size_t>(reply->body(), "count")) {
        return not_etcd();
    }
    if (pairs.size() > control::MemberList::kEntriesMax) {
        return Error{Error::Kind::system,
                     fmt::format("{} has more than {} keys", prefix_, control::MemberList::kEntriesMax)};
    }
    for (const Json& pair : pairs) {
        listing.entries.push_back(read_pair(prefix_, pair));
    }
    return listing;
}

Result<void> Gateway::put(const MemberEntry& entry, LeaseId lease) {
    Json value = {{"name", entry.name},
                  {"address", entry.ip.to_string()},
                  {"port", entry.port},
                  {"incarnation", fmt::format("{:016x}", entry.incarnation)}};
    if (entry.ip6) {
        value["address6"] = entry.ip6->to_string();
    }
    if (entry.public_key) {
        value["public_key"] = protocol::to_hex(entry.public_key->bytes);
    }
    if (entry.mac) {
        value["mac"] = entry.mac->to_string();
    }
    return outcome_of(
        call("/v3/kv/put", fmt::format(R"({{"key":"{}","value":"{}","lease":"{}"}})", to_base64(key_of(prefix_, entry)),
                                       to_base64(value.dump()), lease)));
}

Result<void> Gateway::remove(const MemberEntry& entry) {
    return outcome_of(call("/v3/kv/deleterange", fmt::format(R"({{"key":"{}"}})", to_base64(key_of(prefix_, entry)))));
}

Result<Gateway::LeaseId> Gateway::grant() {
    const std::int64_t seconds = (config_.etcd_lease_ns + 999'999'999) / 1'000'000'000;
    const Result<Reply> reply = call("/v3/lease/grant", fmt::format(R"({{"TTL":"{}"}})", seconds));
    if (!reply) {
        return reply.error();
    }
    const LeaseId lease = number(reply->body(), "ID");
    return lease != 0 ? Result<LeaseId>(lease) : not_etcd();
}

// A stream in gRPC, but the gateway takes only one keep-alive per request.
Result<bool> Gateway::keep_alive(LeaseId lease) {
    const Result<Reply> reply = call("/v3/lease/keepalive", lease_request(lease));
    return reply ? Result<bool>(number(reply->body(), "TTL") > 0) : reply.error();
}

Result<bool> Gateway::knows(LeaseId lease) {
    const Result<Reply> reply = call("/v3/lease/timetolive", lease_request(lease));
    return reply ? Result<bool>(number(reply->body(), "TTL") >= 0) : reply.error();
}

Result<void> Gateway::revoke(LeaseId lease) { return outcome_of(call("/v3/lease/revoke", lease_request(lease))); }

Result<void> Gateway::watch(std::int64_t revision) {
    const std::string request = fmt::format(R"({{"create_request":{{{},"start_revision":"{}"}}}})", range(),
                                            static_cast<std::uint64_t>(revision) + 1);
    return http_.open_stream({endpoint_ + "/v3/watch", request, token_.value_or("")});
}

Result<std::vector<EntryChange>> Gateway::changes(protocol::Duration patience) {
    const Result<std::string> lines = http_.read_lines(patience);
    if (!lines) {
        return lines.error();
    }
    std::vector<EntryChange> changes;
    for (std::string_view rest = *lines; !rest.empty(); rest.remove_prefix(rest.find('\n') + 1)) {
        const Reply reply(200, rest.substr(0, rest.find('\n')));
        if (!reply.is_good()) {
            return error_of(reply);
        }
        if (number(reply.body(), "compact_revision") != 0) {
            return Error{Error::Kind::system, "the watch fell behind a compaction"};
        }
        if (field(reply.body(), "canceled") == true) {
            return Error{Error::Kind::system, "the watch was cancelled"};
        }
        for (const Json& event : field(reply.body(), "events")) {
            changes.push_back(read_pair(prefix_, field(event, "kv")));
            if (text(event, "type") == "DELETE") {
                changes.back().entry.reset();
            }
        }
    }
    return changes;
}

}  // namespace bowline::engine::etcd
