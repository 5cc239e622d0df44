#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "bowline/config.hpp"

namespace bowline::engine::etcd {

/// The time for which a certificate is valid, in seconds since the Unix epoch.
struct Validity {
    /// Two weeks before its end. A short-lived one is usually renewed by a program, and has until its last fifth.
    [[nodiscard]] std::int64_t renewal_due_s() const {
        return ends_s - std::min<std::int64_t>(14 * 86'400, (ends_s - begins_s) / 5);
    }

    std::int64_t begins_s = 0;
    std::int64_t ends_s = 0;
};

/// One of this node's files with certificates for etcd.
struct CertificateFile {
    const char* key = nullptr;  ///< the setting
    std::string path;
    Validity validity;
};

/// Those of `etcd_cert_file` and `etcd_ca_file` that can be read. A chain is valid until its first end, and a list of
/// authorities until its last.
std::vector<CertificateFile> read_certificates(const Config& config);

}  // namespace bowline::engine::etcd
