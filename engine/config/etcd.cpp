#include "engine/config/etcd.hpp"

#include <algorithm>
#include <cctype>
#include <charconv>

#include "engine/config/keys.hpp"

namespace bowline::engine {

bool is_endpoint(std::string_view text) {
    if (!text.starts_with("http://") && !text.starts_with("https://")) {
        return false;
    }
    text.remove_prefix(text.find("//") + 2);
    text.remove_suffix(text.ends_with('/') ? 1 : 0);
    const std::size_t colon = text.rfind(':');
    if (colon == std::string_view::npos) {
        return false;
    }
    std::uint16_t port = 0;
    const char* const end = text.data() + text.size();
    const bool has_port = std::from_chars(text.data() + colon + 1, end, port).ptr == end && port != 0;
    const bool is_ipv6 = text.starts_with('[') && text[colon - 1] == ']';
    const std::string_view host = is_ipv6 ? text.substr(1, colon - 2) : text.substr(0, colon);
    return has_port && !host.empty() && host.size() <= 253 && std::ranges::all_of(host, [&](unsigned char c) {
               return std::isalnum(c) != 0 || c == '.' || c == '-' || c == '_' || (is_ipv6 && c == ':');
           });
}

bool is_cluster_name(std::string_view text) { return text.empty() || (is_legal_name(text) && !text.contains('/')); }

std::vector<std::string> etcd_endpoints(const Config& config) {
    std::vector<std::string> endpoints;
    for (const std::string& endpoint : config.etcd) {
        endpoints.push_back(endpoint.substr(0, endpoint.find_last_not_of('/') + 1));
    }
    return endpoints;
}

std::optional<std::string> check_etcd_keys(const Config& config) {
    if (config.views != Config::Views::etcd) {
        return config.etcd.empty() ? std::nullopt
                                   : std::optional<std::string>("key 'etcd': has no effect unless views = 'etcd'");
    }
    if (config.etcd.empty() || !std::ranges::all_of(config.etcd, is_endpoint)) {
        return "key 'etcd': views = 'etcd' needs its endpoints, such as ['https://10.0.0.9:2379']";
    }
    if (config.cluster.empty()) {
        return "key 'cluster' is missing: views = 'etcd' needs a name that the nodes share";
    }
    if (config.etcd_user.empty() && !config.etcd_password_file.empty()) {
        return "key 'etcd_password_file': needs 'etcd_user'";
    }
    if (config.etcd_cert_file.empty() != config.etcd_key_file.empty()) {
        return "keys 'etcd_cert_file' and 'etcd_key_file': set both or neither";
    }
    const bool has_certificates = !config.etcd_ca_file.empty() || !config.etcd_cert_file.empty();
    for (const std::string& endpoint : config.etcd) {
        if (has_certificates && !endpoint.starts_with("https:")) {
            return "key 'etcd': " + endpoint + " would not use the configured certificates; write https://";
        }
    }
    return std::nullopt;
}

}  // namespace bowline::engine
