#include "engine/security/secrets.hpp"

#include <cerrno>
#include <cstdio>
#include <memory>
#include <system_error>
#include <utility>

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/stat.h>

#include "engine/config/paths.hpp"
#include "engine/errors.hpp"
#include "engine/security/key_files.hpp"
#include "os/descriptor.hpp"
#include "os/obstacle.hpp"
#include "protocol/printable.hpp"

namespace bowline::engine {

namespace {

/// Or is empty. A secret key has the same rights as a key log, and appending would ruin it.
bool begins_as_key_log(const os::Descriptor& file) {
    std::string head(9, '\0');
    return ::pread(file.get(), head.data(), head.size(), 0) == 0 ||
           (head.find_first_not_of("0123456789abcdef") == 8 && head.back() == ' ');
}

Result<void> open_key_log(const std::string& path, const control::LogSink& log, Secrets& secrets) {
    const std::string about = "key 'key_log': " + protocol::printable(path) + ": ";
    const auto fd = std::make_shared<os::Descriptor>(
        ::open(path.c_str(), O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK, S_IRUSR | S_IWUSR));
    struct stat file {};
    if (!*fd || ::fstat(fd->get(), &file) != 0) {
        const int error = errno;
        if (error == ELOOP) {
            return usage_error(about + "must not be a symbolic link; name the file itself");
        }
        return usage_error(about + os::explain_file_errno(error) +
                           protocol::printable(os::obstacle_to_opening(path, error)));
    }
    if (!S_ISREG(file.st_mode) || file.st_uid != geteuid() || (file.st_mode & (S_IRWXG | S_IRWXO)) != 0) {
        return usage_error(about + "must be a regular file that only this user can read; name a new one");
    }
    if (!begins_as_key_log(*fd)) {
        return usage_error(about + "holds something other than a key log; name a new file");
    }
    log(control::LogLevel::warning, about + "whoever reads this file can read and forge this node's traffic");
    secrets.key_log = [fd, log, about, has_failed = false](const protocol::SessionKeys& keys) mutable {
        const int written =
            dprintf(fd->get(), "%08x %s\n%08x %s\n", keys.local_id, protocol::to_hex(keys.receiving).c_str(),
                    keys.remote.id, protocol::to_hex(keys.sending).c_str());
        if (written < 0 && !std::exchange(has_failed, true)) {
            log(control::LogLevel::warning, about + std::generic_category().message(errno));
        }
    };
    return {};
}

}  // namespace

Result<Secrets> gather_secrets(const Config& config, const control::LogSink& log) {
    Result<control::Keyring> keyring = load_keyring(config);
    BOWLINE_TRY(keyring);
    Secrets secrets{*std::move(keyring), starting_directory()};
    if (!config.key_log.empty()) {
        BOWLINE_TRY(open_key_log(config.key_log, log, secrets));
    }
    // Keys pass through stacks, registers and OpenSSL's heap, so no part of a core file is safe.
    if (config.core_dumps == Config::CoreDumps::auto_ && prctl(PR_SET_DUMPABLE, 0, 0, 0, 0) != 0) {
        return system_error("core dumps, which would hold keys, cannot be turned off: " +
                            std::generic_category().message(errno) + "; set core_dumps = \"on\" to accept them");
    }
    return secrets;
}

}  // namespace bowline::engine
