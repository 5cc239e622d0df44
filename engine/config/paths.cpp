#include "engine/config/paths.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <filesystem>
#include <optional>
#include <system_error>
#include <utility>

#include <unistd.h>

#include "os/home.hpp"
#include "protocol/printable.hpp"

namespace bowline::engine {

namespace {

constexpr auto kPathSettings = std::to_array<std::pair<std::string_view, std::string Config::*>>({
    {"host", &Config::host},
    {"key", &Config::key},
    {"public_keys_file", &Config::public_keys_file},
    {"key_log", &Config::key_log},
    {"control_socket", &Config::control_socket},
    {"etcd_password_file", &Config::etcd_password_file},
    {"etcd_ca_file", &Config::etcd_ca_file},
    {"etcd_cert_file", &Config::etcd_cert_file},
    {"etcd_key_file", &Config::etcd_key_file},
    {"journal", &Config::journal},
});

/// Returns `device` with `change` applied to its paths. A bond has two.
template <typename Change>
std::string with_device_paths(std::string_view device, const Change& change) {
    if (const std::size_t plus = device.find('+'); device.starts_with("bond:") && plus != std::string_view::npos) {
        return "bond:" + with_device_paths(device.substr(5, plus - 5), change) + '+' +
               with_device_paths(device.substr(plus + 1), change);
    }
    if (!device.starts_with("host:") && !device.starts_with("memif:")) {
        return std::string(device);
    }
    const std::size_t path_at = device.find(':') + 1;
    return std::string(device.substr(0, path_at)) + change(device.substr(path_at));
}

}  // namespace

std::string with_home_in(std::string_view setting, std::string_view value) {
    if (setting == "device") {
        return with_device_paths(value, os::with_home);
    }
    const bool is_path = std::ranges::any_of(kPathSettings, [setting](const auto& it) { return it.first == setting; });
    return is_path ? os::with_home(value) : std::string(value);
}

std::vector<std::string> warnings_about_paths(const Config& config) {
    std::vector<std::string> warnings;
    const auto check = [&warnings](std::string_view setting, std::string_view path) {
        if (const std::optional<std::string> warning = os::warning_about_path(path)) {
            warnings.push_back(protocol::printable("key '" + std::string(setting) + "': " + *warning));
        }
        return std::string(path);
    };
    with_device_paths(config.device, [&check](std::string_view path) { return check("device", path); });
    for (const auto& [setting, field] : kPathSettings) {
        check(setting, config.*field);
    }
    for (const IngestConfig& ingest : config.ingests) {
        check("capture", ingest.capture);
        for (const std::string& capture : ingest.more_captures) {
            check("capture", capture);
        }
    }
    return warnings;
}

std::string starting_directory() {
    std::error_code ignored;
    const std::string directory = std::filesystem::current_path(ignored).string();
    return eaccess(directory.c_str(), X_OK) == 0 ? directory : std::string();
}

Config with_files_in(const std::string& directory, Config config) {
    for (std::string* const path :
         {&config.key, &config.public_keys_file, &config.etcd_password_file, &config.etcd_ca_file,
          &config.etcd_cert_file, &config.etcd_key_file, &config.journal}) {
        if (!path->empty()) {
            *path = (std::filesystem::path(directory) / *path).string();
        }
    }
    return config;
}

}  // namespace bowline::engine
