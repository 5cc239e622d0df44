#include "engine/config/paths.hpp"

#include <filesystem>
#include <system_error>

#include <unistd.h>

namespace bowline::engine {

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
