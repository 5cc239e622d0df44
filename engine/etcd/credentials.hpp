#pragma once

#include <string>

#include "bowline/config.hpp"

// Secrets for etcd. No error quotes one. Any thread.

namespace bowline::engine::etcd {

/// The first line of `etcd_password_file` or, without that key, BOWLINE_ETCD_PASSWORD.
Result<std::string> read_password(const Config& config);

/// Checks that the password and the certificate files can be read.
Result<void> check_credentials(const Config& config);

}  // namespace bowline::engine::etcd
