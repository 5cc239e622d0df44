#include "engine/config/spelling.hpp"

#include <cstddef>
#include <optional>
#include <variant>

#include "dataplane/device/device_spelling.hpp"
#include "engine/config/address.hpp"
#include "engine/config/keys.hpp"
#include "engine/config/nodes.hpp"
#include "engine/config/paths.hpp"
#include "os/home.hpp"
#include "protocol/letter_case.hpp"

namespace bowline::engine {

std::string normalized_value(std::string_view setting, std::string_view value) {
    if (setting == "device") {
        return with_home_in(setting, dataplane::normalized_device(value));
    }
    if (const std::size_t scheme_end = value.find("://"); setting == "etcd" && scheme_end != std::string_view::npos) {
        return protocol::lower_case(value.substr(0, scheme_end)).append(value.substr(scheme_end));
    }
    const bool is_word = (setting == "control_socket" || setting == "metrics") &&
                         (protocol::same_word(value, "auto") || protocol::same_word(value, "none"));
    return is_word ? protocol::lower_case(value) : with_home_in(setting, value);
}

Config normalized(Config config) {
    select_node(config, config.name);  // check_nodes() reports an error
    for (const Key& key : config_keys()) {
        if (const auto* const field = std::get_if<std::string Config::*>(&key.field)) {
            std::string& value = config.*(*field);
            const auto word = protocol::find_word(key.choices, value);
            value = word != key.choices.end() ? std::string(*word) : normalized_value(key.name, value);
        } else if (const ListField* const list = std::get_if<ListField>(&key.field)) {
            for (std::string& element : config.*(*list)) {
                element = normalized_value(key.name, element);
            }
        }
    }
    for (IngestConfig& ingest : config.ingests) {
        ingest.capture = os::with_home(ingest.capture);
        for (std::string& capture : ingest.more_captures) {
            capture = os::with_home(capture);
        }
    }
    const std::optional<AddressAndPort> both = parse_address_and_port(config.address);
    if (both && (config.port == both->port || config.port == Config().port)) {
        config.address = both->address;
        config.port = both->port;
    }
    return config;
}

}  // namespace bowline::engine
