#include "engine/etcd/gateway.hpp"

#include <algorithm>
#include <charconv>
#include <string_view>

#include <fmt/format.h>
#include <nlohmann/json.hpp>
#include <openssl/evp.h>

#include "engine/config/address.hpp"
#include "engine/config/keys.hpp"
#include "engine/errors.hpp"
#include "engine/etcd/credentials.hpp"
#include "protocol/printable.hpp"
#include "protocol/security/primitives.hpp"

namespace bowline::engine::etcd {

using control::EntryChange;
using control::MemberEntry;

namespace {

using Json = nlohmann::json;

constexpr std::chrono::seconds kRefusedPauseMax(30);
constexpr const char* kLoginPath = "/v3/auth/authenticate";
constexpr const char* kMembersPath = "/v3/cluster/member/list";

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

std::string member_key(const std::string& prefix, const MemberEntry& entry) {
    return fmt::format("{}{}/{:016x}", prefix, entry.name, entry.incarnation);
}

bool is_of_a_node(IpAddress ip) { return is_unicast(ip) || ip.is_loopback(); }

/// Nullopt if it is malformed.
std::optional<MemberEntry> read_member(const std::string& prefix, const std::string& key, const Json& pair) {
    const Json value = Json::parse(from_base64(text(pair, "value")), nullptr, false);
    const Json& port = field(value, "port");
    MemberEntry entry;
    entry.name = text(value, "name");
    entry.incarnation = number<std::uint64_t>(value, "incarnation", 16);
    entry.ip = IpAddress::parse(text(value, "address")).value_or(IpAddress());
    entry.ip6 = IpAddress::parse(text(value, "address6"));
    const bool ip6_is_good = entry.ip6 ? entry.ip6->is_v6() && is_of_a_node(*entry.ip6) && !entry.ip.is_v6()
                                       : field(value, "address6").is_null();
    entry.port =
        port.is_number_unsigned() && port.get<std::uint64_t>() <= 0xFFFF ? port.get<std::uint16_t>() : std::uint16_t{0};
    entry.mac = protocol::wire::MacAddress::parse(text(value, "mac"));
    entry.public_key = protocol::parse_public_key(text(value, "public_key"));
    if (const auto& full_at = field(value, "full_at"); full_at.is_number_unsigned()) {
        entry.full_at = full_at.get<std::uint16_t>();
    }
    const bool mac_is_good =
        entry.mac ? !entry.mac->is_zero() && !entry.mac->is_multicast() : field(value, "mac").is_null();
    if (!is_legal_name(entry.name) || key != member_key(prefix, entry) || !is_of_a_node(entry.ip) || entry.port == 0 ||
        !mac_is_good || !ip6_is_good) {
        return std::nullopt;
    }
    return entry;
}

bool is_denied(const Error& error) { return error.message.contains("permission denied"); }

std::string lease_request(Gateway::LeaseId lease) { return fmt::format(R"({{"ID":"{}"}})", lease); }

Error not_etcd() {
    return {Error::Kind::system, "the answer is not etcd's; is this its client port, and the version 3.4 or later?"};
}

/// In the answer to a range of one key.
Result<Gateway::Value> value_in(const Json& range) {
    const Json& pairs = field(range, "kvs");
    if (!range.is_object() || (!pairs.is_null() && !pairs.is_array())) {
        return not_etcd();
    }
    return pairs.empty() ? Gateway::Value()
                         : Gateway::Value{from_base64(text(pairs.front(), "value")),
                                          number<std::uint64_t>(pairs.front(), "mod_revision")};
}

/// In the answer to a transaction of so many ranges.
Result<std::vector<Gateway::Value>> values_in(const Json& transaction, std::size_t count) {
    const Json& responses = field(transaction, "responses");
    if (!responses.is_array() || responses.size() != count) {
        return not_etcd();
    }
    std::vector<Gateway::Value> values;
    for (const Json& response : responses) {
        Result<Gateway::Value> value = value_in(field(response, "response_range"));
        BOWLINE_TRY(value);
        values.push_back(*std::move(value));
    }
    return values;
}

void add_element(std::string& array, const std::string& element) { array.append(array.empty() ? "" : ",") += element; }

std::string range_operation(const std::string& key) {
    return fmt::format(R"({{"request_range":{{"key":"{}"}}}})", to_base64(key));
}

std::string put_operation(const std::string& key, std::string_view value) {
    return fmt::format(R"({{"request_put":{{"key":"{}","value":"{}"}}}})", to_base64(key), to_base64(value));
}

std::string home_key(const Config& config) { return "/bowline/" + config.cluster + "/home-of-records"; }

/// In a list of etcd's members. Any other answer gives an id without members.
ClusterId cluster_in(const Json& answer) {
    std::vector<std::uint64_t> voters;
    for (const Json& member : field(answer, "members")) {
        if (field(member, "isLearner") != Json(true)) {
            voters.push_back(number<std::uint64_t>(member, "ID"));
        }
    }
    std::ranges::sort(voters);
    ClusterId id{fmt::format("{:x}", number<std::uint64_t>(field(answer, "header"), "cluster_id"))};
    for (const std::uint64_t voter : voters) {
        id.text += fmt::format("{}{:x}", id.has_members() ? ',' : '/', voter);
    }
    return id;
}

template <typename Value>
Result<void> outcome_of(const Result<Value>& result) {
    return result ? Result<void>() : result.error();
}

}  // namespace

struct Gateway::Reply {
    Reply(std::int64_t http_status, std::string_view line)
        : status(http_status), json(Json::parse(line, nullptr, false)) {
        complaint = text(json, "message") + text(field(json, "error"), "message");
        if (complaint.empty() && status != 200) {
            complaint = fmt::format("HTTP status {}: {}", status, line);
        }
    }

    /// Streaming calls wrap each response.
    [[nodiscard]] const Json& body() const { return json.contains("result") ? field(json, "result") : json; }
    [[nodiscard]] bool is_good() const { return complaint.empty() && field(body(), "header").is_object(); }
    [[nodiscard]] bool says(const char* words) const { return complaint.contains(words); }
    [[nodiscard]] bool wants_login() const {
        return status == 401 || says("authentication is not enabled") || says("invalid auth token") ||
               says("user name is empty") || says("revision of auth store is old") || says("revision in header is old");
    }
    /// The gateway is a client of its own etcd, to which it shows the server's certificate.
    [[nodiscard]] bool cannot_reach_itself() const {
        return status == 503 && (says("bad certificate") || says("connection closed") || says("connection error") ||
                                 says("transport is closing") || says("failed to write client preface"));
    }

    std::int64_t status;
    Json json;
    std::string complaint;
};

Gateway::Gateway(const Config& config, Http& http)
    : config_(config),
      http_(http),
      prefix_("/bowline/" + config.cluster + "/members/"),
      revoked_prefix_("/bowline/" + config.cluster + "/members-revoked/") {}

std::string Gateway::key_of(const MemberEntry& entry) const {
    return entry.is_revocation ? revoked_prefix_ + protocol::to_hex(entry.public_key->bytes)
                               : member_key(prefix_, entry);
}

EntryChange Gateway::change_of(const Json& pair) const {
    const std::string key = from_base64(text(pair, "key"));
    std::optional<MemberEntry> entry;
    if (!key.starts_with(revoked_prefix_)) {
        entry = read_member(prefix_, key, pair);
    } else if (const auto revoked = protocol::parse_public_key(std::string_view(key).substr(revoked_prefix_.size()))) {
        entry = {.name = {}, .public_key = revoked, .is_revocation = true};
    }
    if (!entry) {
        entry = {.name = protocol::excerpt(key), .readable = false};
    }
    entry->created = number(pair, "create_revision");
    entry->modified = number(pair, "mod_revision");
    return {.key = key, .revision = entry->modified, .entry = entry};
}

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
        return {Error::Kind::configuration,
                said + "; `etcd_user` must be allowed to read and write /bowline/" + config_.cluster + '/'};
    }
    if (reply.says("CommonName")) {
        return {Error::Kind::configuration,
                said + "; use a client certificate without a CN, and log in with `etcd_user`"};
    }
    if (reply.says("database space exceeded")) {
        return {Error::Kind::system, said +
                                         "; make room with `etcdctl compact` and `etcdctl defrag`, or raise its "
                                         "--quota-backend-bytes, and then run `etcdctl alarm disarm`"};
    }
    if (reply.status == 404 && !reply.json.is_object()) {
        return {Error::Kind::system,
                fmt::format("{} is off, or this is not its client port ({}); start etcd with --enable-grpc-gateway, or "
                            "put `enable-grpc-gateway: true` into its --config-file",
                            kAboutGateway, said)};
    }
    if (reply.cannot_reach_itself() && !config_.etcd_cert_file.empty()) {
        return {Error::Kind::system,
                fmt::format("{} cannot connect to its own server ({}); with --client-cert-auth, the certificate in "
                            "etcd's --cert-file must allow clientAuth as well as serverAuth, and be signed by an "
                            "authority in its --trusted-ca-file",
                            kAboutGateway, said)};
    }
    return {Error::Kind::system, said};
}

Result<Gateway::Reply> Gateway::send(const char* path, const std::string& body, const std::string& token) {
    Http::Request request{endpoint_ + path, body, token};
    if (std::string_view(path) != kLoginPath) {  // a login is slow by design, and costly
        // The endpoint in use comes last. It is asked again, because it may have passed a write to a dead leader.
        const auto used =
            static_cast<std::size_t>(std::ranges::find(repeats_among_, endpoint_) - repeats_among_.begin());
        for (std::size_t step = 1; step <= repeats_among_.size(); ++step) {
            request.repeat_at.push_back(repeats_among_[(used + step) % repeats_among_.size()] + path);
        }
    }
    const Result<Http::Response> response = http_.post(request);
    BOWLINE_TRY(response);
    endpoint_ = response->url.substr(0, response->url.rfind(path));
    server_time_ = response->date_s;
    if (response->certificate) {
        certificate_ = response->certificate;
    }
    return Reply(response->status, std::string_view(response->body).substr(0, response->body.find('\n')));
}

Result<void> Gateway::log_in() {
    // A file is read anew, so that the password can be rotated. The application may be changing the environment.
    if (password_.empty() || !config_.etcd_password_file.empty()) {
        const Result<std::string> password = read_password(config_);
        BOWLINE_TRY(password);
        password_ = *password;
    }
    Refusal& refusal = refusals_[endpoint_];
    if (refusal.password != password_) {
        refusal = {};
    } else if (std::chrono::steady_clock::now() < refusal.until) {
        return refusal.error;
    }
    const Json request = {{"name", config_.etcd_user}, {"password", password_}};
    const Result<Reply> reply = send(kLoginPath, request.dump(-1, ' ', false, Json::error_handler_t::replace), "");
    BOWLINE_TRY(reply);
    if (reply->says("authentication failed")) {
        const std::chrono::seconds pause = std::clamp(2 * refusal.pause, std::chrono::seconds(1), kRefusedPauseMax);
        refusal = {password_, error_of(*reply), pause, std::chrono::steady_clock::now() + pause};
        return refusal.error;
    }
    const std::string token = text(reply->body(), "token");
    if ((!reply->is_good() && !reply->says("authentication is not enabled")) || !protocol::is_printable(token)) {
        return error_of(*reply);
    }
    token_ = token;
    refusal = {};
    return {};
}

/// An etcd that has lost its history does not refuse an old token, but hangs on it. An overloaded one, which a login
/// would only burden more, hangs without it too.
Result<void> Gateway::test_token() {
    BOWLINE_TRY(send("/v3/kv/range", smallest_read(), ""));
    if (const Result<Reply> with = send("/v3/kv/range", smallest_read(), *token_); !with) {
        if (!http_.timed_out() || http_.interrupted()) {
            return with.error();
        }
        token_.reset();
    }
    doubts_token_ = false;
    return {};
}

Result<Gateway::Reply> Gateway::call(const char* path, const std::string& body) {
    if (doubts_token_) {
        BOWLINE_TRY(test_token());
    }
    for (bool is_retry = false;; is_retry = true) {
        if (!token_ && !config_.etcd_user.empty()) {
            BOWLINE_TRY(log_in());
        }
        Result<Reply> reply = send(path, body, token_.value_or(""));
        if (!reply) {
            origin_.until = {};  // the member may be restarting
            doubts_token_ = http_.timed_out() && !http_.interrupted() && token_ && !token_->empty();
            return reply;
        }
        if (reply->is_good()) {
            BOWLINE_TRY(check_cluster(*reply));
            const Json& header = field(reply->body(), "header");
            source_ = {endpoint_, number<std::uint64_t>(header, "cluster_id"),
                       number<std::uint64_t>(header, "member_id"), number<std::uint64_t>(header, "raft_term")};
            return reply;
        }
        const Error error = error_of(*reply);
        if (reply->wants_login()) {
            token_.reset();
        }
        if (is_retry || !reply->wants_login()) {
            return error;
        }
    }
}

Result<void> Gateway::check_cluster(const Reply& reply) const {
    const auto cluster = number<std::uint64_t>(field(reply.body(), "header"), "cluster_id");
    if (listed_cluster_ != 0 && cluster != 0 && cluster != listed_cluster_) {
        return system_error(fmt::format("it has answered for another etcd cluster ({:x}) than before ({:x})", cluster,
                                        listed_cluster_));
    }
    return {};
}

Result<ClusterId> Gateway::ask_cluster() {
    Result<Reply> reply = call(kMembersPath, "{}");
    const auto says = [&](std::string_view words) { return reply.error().message.contains(words); };
    // etcd, or a proxy in front of it, may keep the list of members from this user.
    if (!reply &&
        (is_denied(reply.error()) || says("HTTP status 403") || says("HTTP status 404") || says("HTTP status 405"))) {
        reply = call("/v3/kv/range", smallest_read());
    }
    BOWLINE_TRY(reply);
    return cluster_in(reply->body());
}

Result<ClusterId> Gateway::origin(bool asks_anew) {
    if (const Source source = source_;
        asks_anew || source != origin_.source || origin_.until <= std::chrono::steady_clock::now()) {
        const Result<ClusterId> cluster = ask_cluster();
        BOWLINE_TRY(cluster);
        // A proxy may pass each request to another member.
        if (source_.cluster != source.cluster ||
            (source_.member != source.member && source_.endpoint != source.endpoint)) {
            endpoint_ = source.endpoint;
            return system_error(source.endpoint + " has not said in time to which etcd cluster it belongs");
        }
        origin_ = {source, *cluster, std::chrono::steady_clock::now() + std::chrono::seconds(5)};
    }
    return origin_.cluster;
}

std::vector<Result<ClusterId>> Gateway::ask_clusters(const std::vector<std::string>& endpoints, bool is_patient) {
    std::vector<Http::Request> requests;
    for (const std::string& endpoint : endpoints) {
        requests.push_back({endpoint + kMembersPath, "{}", ""});  // another cluster could hang on this one's token
    }
    std::map<std::string, std::size_t> counts;
    const auto responses = http_.post_all(requests, [&](const std::string& body) {
        const bool is_decided = 2 * ++counts[cluster_in(Reply(200, body).body()).text] > endpoints.size();
        return protocol::Duration::ms(is_decided || !is_patient ? 100 : 1000);
    });
    std::vector<Result<ClusterId>> clusters;
    for (const Result<Http::Response>& response : responses) {
        if (!response) {
            clusters.emplace_back(response.error());
            continue;
        }
        const Reply reply(response->status, response->body);
        if (reply.is_good() && field(reply.body(), "members").is_array()) {
            clusters.emplace_back(cluster_in(reply.body()));
        } else if (reply.wants_login() || reply.status / 100 == 4) {
            Gateway other(*this);  // so that this one keeps its endpoint and its token
            other.use(endpoints[clusters.size()]);
            other.repeats_among_.clear();
            other.listed_cluster_ = 0;
            clusters.push_back(other.ask_cluster());
            refusals_ = other.refusals_;
        } else {
            clusters.emplace_back(error_of(reply));
        }
    }
    origin_.until = {};
    return clusters;
}

/// The members of a request that select all keys of the cluster. '0' follows '/'.
std::string Gateway::range(bool with_revocations) const {
    return fmt::format(R"("key":"{}","range_end":"{}")", to_base64(with_revocations ? revoked_prefix_ : prefix_),
                       to_base64(prefix_.substr(0, prefix_.size() - 1) + '0'));
}

std::string Gateway::smallest_read() const {
    return fmt::format(R"({{"key":"{}","count_only":true}})", to_base64(prefix_));
}

Result<Gateway::Listing> Gateway::read(const std::string& request) {
    const Result<Reply> reply = call("/v3/kv/range", request);
    BOWLINE_TRY(reply);
    const Json& header = field(reply->body(), "header");
    Listing listing;
    listing.version = {.cluster_id = number<std::uint64_t>(header, "cluster_id"),
                       .term = number<std::uint64_t>(header, "raft_term"),
                       .revision = number(header, "revision")};
    listing.count = number<std::size_t>(reply->body(), "count");
    const Json& pairs = field(reply->body(), "kvs");
    if (listing.version.revision <= 0 || pairs.size() > listing.count) {
        return not_etcd();
    }
    if (listing.count > control::MemberList::kEntriesMax) {
        return system_error(fmt::format("{} has more than {} keys", prefix_, control::MemberList::kEntriesMax));
    }
    for (const Json& pair : pairs) {
        listing.entries.push_back(change_of(pair));
    }
    return listing;
}

Result<Gateway::Listing> Gateway::list() {
    listed_cluster_ = 0;
    Result<Listing> listing = read('{' + range(reads_revocations_) + '}');
    if (!listing && reads_revocations_ && is_denied(listing.error())) {
        listing = read('{' + range(false) + '}');
        reads_revocations_ = !listing;
    }
    if (listing && listing->entries.size() != listing->count) {
        return not_etcd();
    }
    listed_cluster_ = listing ? listing->version.cluster_id : 0;
    return listing;
}

Result<control::StoreVersion> Gateway::version() {
    const Result<Listing> answer = read(smallest_read());
    return answer ? Result<control::StoreVersion>(answer->version) : answer.error();
}

Result<Gateway::Listing> Gateway::count() {
    return read(fmt::format(R"({{{},"count_only":true}})", range(reads_revocations_)));
}

Result<Gateway::Listing> Gateway::written_after(std::int64_t revision) {
    return read(fmt::format(R"({{{},"min_mod_revision":"{}"}})", range(reads_revocations_),
                            static_cast<std::uint64_t>(revision) + 1));
}

Result<void> Gateway::ask_for_revocations() {
    const Result<Listing> answer = read(fmt::format(R"({{{},"count_only":true}})", range(true)));
    reads_revocations_ = answer.has_value();
    return answer || is_denied(answer.error()) ? Result<void>() : answer.error();
}

std::string Gateway::revocations_denied() const {
    return fmt::format(
        "this node cannot see which keys are revoked; `etcd_user` must be allowed to read all of /bowline/{}/",
        config_.cluster);
}

Result<void> Gateway::try_put(const MemberEntry& entry) { return try_put(std::vector{key_of(entry)}); }

Result<void> Gateway::try_put(std::span<const std::string> keys) {
    std::string puts;
    for (const std::string& key : keys) {
        add_element(puts, put_operation(key, ""));
    }
    // No key has a negative version, but etcd checks permission and room for both branches of a transaction.
    return outcome_of(call("/v3/kv/txn", fmt::format(R"({{"compare":[{{"key":"{}","target":"VERSION","result":"LESS",)"
                                                     R"("version":"0"}}],"success":[{}]}})",
                                                     to_base64(keys.front()), puts)));
}

Result<void> Gateway::put(const MemberEntry& entry, LeaseId lease) {
    if (entry.is_revocation) {
        return outcome_of(call("/v3/kv/put", fmt::format(R"({{"key":"{}"}})", to_base64(key_of(entry)))));
    }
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
    if (entry.full_at != 0) {
        value["full_at"] = entry.full_at;
    }
    if (entry.mac) {
        value["mac"] = entry.mac->to_string();
    }
    return outcome_of(call("/v3/kv/put", fmt::format(R"({{"key":"{}","value":"{}","lease":"{}"}})",
                                                     to_base64(key_of(entry)), to_base64(value.dump()), lease)));
}

Result<void> Gateway::remove(const MemberEntry& entry) {
    return outcome_of(call("/v3/kv/deleterange", fmt::format(R"({{"key":"{}"}})", to_base64(key_of(entry)))));
}

Result<std::vector<Gateway::Value>> Gateway::get(std::span<const std::string> keys) {
    if (keys.size() == 1) {  // a full etcd 3.4 refuses even a transaction that only reads
        const Result<Reply> reply = call("/v3/kv/range", fmt::format(R"({{"key":"{}"}})", to_base64(keys.front())));
        const Result<Value> value = reply ? value_in(reply->body()) : reply.error();
        BOWLINE_TRY(value);
        return std::vector{*value};
    }
    std::string ranges;
    for (const std::string& key : keys) {
        add_element(ranges, range_operation(key));
    }
    const Result<Reply> reply = call("/v3/kv/txn", fmt::format(R"({{"success":[{}]}})", ranges));
    return reply ? values_in(reply->body(), keys.size()) : reply.error();
}

Result<std::vector<Gateway::Value>> Gateway::swap(std::span<const Swap> swaps) {
    std::string comparisons;
    std::string puts;
    std::string ranges;
    for (const Swap& it : swaps) {
        add_element(comparisons, fmt::format(R"({{"key":"{}","target":"MOD","mod_revision":"{}"}})", to_base64(it.key),
                                             it.revision));
        add_element(puts, put_operation(it.key, it.wanted));
        add_element(ranges, range_operation(it.key));
    }
    const Result<Reply> reply = call(
        "/v3/kv/txn", fmt::format(R"({{"compare":[{}],"success":[{}],"failure":[{}]}})", comparisons, puts, ranges));
    BOWLINE_TRY(reply);
    if (field(reply->body(), "succeeded") != true) {
        return values_in(reply->body(), swaps.size());
    }
    const auto revision = number<std::uint64_t>(field(reply->body(), "header"), "revision");
    if (revision == 0) {
        return not_etcd();
    }
    std::vector<Value> values;
    for (const Swap& it : swaps) {
        values.push_back({it.wanted, revision});
    }
    return values;
}

std::string Gateway::record_key(const std::string& topic) const {
    return "/bowline/" + config_.cluster + "/replicas/" + topic;
}

Result<Gateway::HomeNote> Gateway::home_note() {
    const Result<std::vector<Value>> note = get(std::vector{home_key(config_)});
    BOWLINE_TRY(note);
    const std::string first = record_key("");
    const Result<Listing> records =
        read(fmt::format(R"({{"key":"{}","range_end":"{}","count_only":true}})", to_base64(first),
                         to_base64(first.substr(0, first.size() - 1) + '0')));
    BOWLINE_TRY(records);
    return HomeNote{note->front().revision != 0 ? std::optional(ClusterId{note->front().text}) : std::nullopt,
                    records->count != 0};
}

Result<void> Gateway::note_home(const ClusterId& home, const std::string& topic) {
    return outcome_of(
        call("/v3/kv/txn", fmt::format(R"({{"compare":[{{"key":"{}","target":"VERSION",)"
                                       R"("result":"GREATER","version":"0"}}],"success":[{}]}})",
                                       to_base64(record_key(topic)), put_operation(home_key(config_), home.text))));
}

Result<Gateway::LeaseId> Gateway::grant() {
    const std::int64_t seconds = (config_.etcd_lease_ns + 999'999'999) / 1'000'000'000;
    const Result<Reply> reply = call("/v3/lease/grant", fmt::format(R"({{"TTL":"{}"}})", seconds));
    BOWLINE_TRY(reply);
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
    const std::string request = fmt::format(R"({{"create_request":{{{},"start_revision":"{}"}}}})",
                                            range(reads_revocations_), static_cast<std::uint64_t>(revision) + 1);
    return http_.open_stream({endpoint_ + "/v3/watch", request, token_.value_or("")});
}

Result<std::vector<EntryChange>> Gateway::changes(protocol::Duration patience) {
    const Result<std::string> lines = http_.read_lines(patience);
    BOWLINE_TRY(lines);
    std::vector<EntryChange> changes;
    for (std::string_view rest = *lines; !rest.empty(); rest.remove_prefix(rest.find('\n') + 1)) {
        const Reply reply(200, rest.substr(0, rest.find('\n')));
        if (!reply.is_good()) {
            return error_of(reply);
        }
        BOWLINE_TRY(check_cluster(reply));
        if (number(reply.body(), "compact_revision") != 0) {
            return system_error("the watch fell behind a compaction");
        }
        if (field(reply.body(), "canceled") == true) {
            return system_error("the watch was cancelled");
        }
        for (const Json& event : field(reply.body(), "events")) {
            changes.push_back(change_of(field(event, "kv")));
            if (text(event, "type") == "DELETE") {
                changes.back().entry.reset();
            }
        }
    }
    return changes;
}

}  // namespace bowline::engine::etcd
