#include "engine/security/key_files.hpp"

#include <algorithm>
#include <cerrno>
#include <map>
#include <set>
#include <sstream>
#include <system_error>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "engine/config/keys.hpp"
#include "engine/config/security.hpp"
#include "engine/errors.hpp"
#include "os/descriptor.hpp"
#include "protocol/check.hpp"
#include "protocol/printable.hpp"
#include "protocol/security/aes_gcm.hpp"
#include "protocol/settings_text.hpp"

namespace bowline::engine {

namespace {

enum class Holds : bool { secret, public_keys };

/// Text that may hold a secret. It must not grow, or a copy would stay behind.
struct WipedText : std::string {
    ~WipedText() { explicit_bzero(data(), size()); }
};

Error key_file_error(const std::string& path, const std::string& why) {
    if (path.contains(kSecretKeyPrefix)) {
        return usage_error("give the path of a key's file, not the key itself");
    }
    return usage_error(protocol::printable(path + ": " + why));
}

Result<void> check_cryptography() {
    if (!protocol::AesGcm::is_supported()) {
        return system_error("security needs a processor with AES-NI and PCLMULQDQ; a virtual machine may hide them");
    }
    if (!protocol::has_x25519()) {
        return system_error("security needs X25519, which OpenSSL's configuration here leaves out");
    }
    if (std::byte sample{}; getentropy(&sample, 1) != 0) {
        return system_error("security needs getrandom(2): " + std::generic_category().message(errno));
    }
    return {};
}

/// What makes any file a secret that this process can read.
std::string advice_to_take_over() { return "as root, `chown " + std::to_string(geteuid()) + "` it and `chmod 600` it"; }

/// A mode that closes the secret to others, and leaves it open to this process and to a service that it is meant for.
std::string advice_to_close(const struct stat& file) {
    if (file.st_uid != 0) {
        return "`chmod 600` it";
    }
    if (geteuid() == 0) {
        return file.st_gid != 0 && (file.st_mode & S_IRGRP) != 0 ? "`chmod 640` it" : "`chmod 600` it";
    }
    const bool is_our_group = file.st_gid == getegid() || group_member(file.st_gid) != 0;
    return is_our_group ? "as root, `chmod 640` it, or mount it with that mode" : advice_to_take_over();
}

std::string why_it_does_not_open(const std::string& path, Holds holds) {
    const int error = errno;
    const std::string why = os::explain_file_errno(error);
    struct stat file {};
    if (error != EACCES) {
        return why;
    }
    if (::stat(path.c_str(), &file) != 0) {
        return why + "; this user may not enter one of its folders";
    }
    if (holds == Holds::public_keys) {
        return why + "; it holds no secret, so its owner can `chmod 644` it";
    }
    return why + "; " + (file.st_uid == 0 || file.st_uid == geteuid() ? advice_to_close(file) : advice_to_take_over());
}

/// Empty if there is none.
std::string objection_to_file(const struct stat& file, Holds holds) {
    if (!S_ISREG(file.st_mode)) {
        return "must be a regular file, since a reload reads it again";
    }
    if (file.st_size > (16 << 20)) {
        return "is larger than 16MiB: is it the right file?";
    }
    if (holds == Holds::public_keys) {
        return (file.st_mode & S_IWOTH) != 0 ? "any user can add a key to it; `chmod o-w` it" : "";
    }
    if (file.st_uid != geteuid() && file.st_uid != 0 && geteuid() != 0) {
        return "belongs to another user; " + advice_to_take_over();
    }
    // Root may share a key with a service's group, as systemd's credentials do.
    const mode_t allowed = file.st_uid == 0 ? S_IRWXU | S_IRGRP : S_IRWXU;
    return (file.st_mode & ACCESSPERMS & ~allowed) != 0
               ? "other users have access to this secret; " + advice_to_close(file)
               : "";
}

/// Reads the file into `text` and returns it without a byte order mark or trailing white space.
Result<std::string_view> read_guarded(const std::string& path, Holds holds, WipedText& text) {
    const os::Descriptor fd(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY));
    struct stat file {};
    if (!fd || ::fstat(fd.get(), &file) != 0) {
        return key_file_error(path, why_it_does_not_open(path, holds));
    }
    if (const std::string objection = objection_to_file(file, holds); !objection.empty()) {
        return key_file_error(path, objection);
    }
    text.resize(static_cast<std::size_t>(file.st_size));
    if (::read(fd.get(), text.data(), text.size()) != file.st_size) {
        return key_file_error(path, "cannot be read to its end; try again if it was being written");
    }
    std::string_view content = text;
    if (protocol::looks_like_utf16(content)) {
        return key_file_error(path, "looks like UTF-16; save it as UTF-8");
    }
    content.remove_prefix(content.starts_with("\xEF\xBB\xBF") ? 3 : 0);
    return content.substr(0, content.find_last_not_of(" \t\r\n") + 1);
}

Result<void> add_public_keys(const std::string& path, control::Keyring& keyring) {
    WipedText text;
    const Result<std::string_view> content = read_guarded(path, Holds::public_keys, text);
    BOWLINE_TRY(content);
    std::istringstream lines{std::string(*content)};
    std::size_t number = 0;
    for (std::string line; std::getline(lines, line);) {
        const std::string place = path + ':' + std::to_string(++number);
        std::string name;
        std::string digits;
        std::string rest;
        std::istringstream(line) >> name >> digits >> rest;
        if (name.empty() || name.starts_with('#')) {
            continue;
        }
        const std::optional<protocol::PublicKey> key = protocol::parse_public_key(digits);
        if (!is_legal_name(name) || !key || !(rest.empty() || rest.starts_with('#'))) {
            return key_file_error(
                place, "must be a name and a public key, as `bowline key show FILE --name NAME` prints them");
        }
        if (keyring.peers.try_emplace(name, *key).first->second != *key) {
            return key_file_error(place, "'" + name + "' has another public key already; remove the old one");
        }
    }
    return {};
}

/// Whoever holds a key can speak for every name that has it.
Result<void> check_holders(const Config& config, const std::vector<PeerConfig>& running,
                           const control::Keyring& keyring) {
    std::map<protocol::KeyBytes, std::string> holders = {{keyring.own.public_key().bytes, config.name}};
    for (const auto& [name, key] : keyring.peers) {
        if (name == config.name && key != keyring.own.public_key()) {
            return key_file_error(
                config.key, "this is not the key that is listed for '" + name +
                                "'; if it is meant to replace that one, list its public half in that one's place: " +
                                protocol::to_hex(keyring.own.public_key().bytes));
        }
        if (const std::string& holder = holders.try_emplace(key.bytes, name).first->second; holder != name) {
            return usage_error(
                protocol::printable("'" + holder + "' and '" + name + "' have the same key; each node needs its own"));
        }
    }
    std::set<std::string_view> may_lack;
    for (const PeerConfig& peer : running) {
        may_lack.insert(peer.name);
    }
    for (const PeerConfig& peer : config.peers) {
        if (!keyring.peers.contains(peer.name) && !may_lack.contains(peer.name)) {
            return usage_error("peer '" + peer.name +
                               "' has no public key: give it a 'public_key', or a line in "
                               "'public_keys_file'; `bowline key show FILE --name " +
                               peer.name + "` on that node prints the line");
        }
    }
    return {};
}

}  // namespace

void system_entropy(std::span<std::byte> bytes) {
    const int failed = getentropy(bytes.data(), bytes.size());
    BOWLINE_CHECK(failed == 0);  // there is no safe way to go on
}

Result<protocol::PublicKey> create_key_file(const std::string& path) {
    BOWLINE_TRY(check_cryptography());
    const os::Descriptor fd(::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR));
    if (!fd) {
        return key_file_error(path, errno == EEXIST
                                        ? "exists already, and a key is never overwritten; name another file"
                                        : os::explain_file_errno(errno));
    }
    protocol::Secret secret;
    system_entropy(secret.bytes);
    const WipedText digits{protocol::to_hex(secret.bytes)};
    WipedText line;
    line.reserve(kSecretKeyPrefix.size() + digits.size() + 1);
    line.append(kSecretKeyPrefix).append(digits).append("\n");
    errno = ENOSPC;  // a short write sets none
    if (::write(fd.get(), line.data(), line.size()) != static_cast<ssize_t>(line.size()) || ::fsync(fd.get()) != 0) {
        const Error error = system_error(key_file_error(path, os::explain_file_errno(errno)).message);
        ::unlink(path.c_str());
        return error;
    }
    return protocol::PrivateKey(secret).public_key();
}

Result<protocol::PrivateKey> read_key_file(const std::string& path) {
    BOWLINE_TRY(check_cryptography());
    WipedText text;
    const Result<std::string_view> content = read_guarded(path, Holds::secret, text);
    BOWLINE_TRY(content);
    protocol::Secret secret;
    if (!content->starts_with(kSecretKeyPrefix) ||
        !protocol::from_hex(content->substr(kSecretKeyPrefix.size()), secret.bytes)) {
        return key_file_error(
            path, "is not a secret key; `bowline key new FILE` makes one, in a file that does not exist yet");
    }
    return protocol::PrivateKey(secret);
}

Result<control::Keyring> load_keyring(const Config& config, const std::vector<PeerConfig>& running) {
    const Result<protocol::PrivateKey> own = read_key_file(config.key);
    if (!own) {
        return Error{own.error().kind, "key 'key': " + own.error().message};
    }
    control::Keyring keyring{.own = *own, .trusts_source = config.public_keys_file.empty()};
    for (const auto& [name, key] : config.public_keys) {
        keyring.peers.emplace(name, *protocol::parse_public_key(key));
    }
    if (!config.public_keys_file.empty()) {
        if (const Result<void> added = add_public_keys(config.public_keys_file, keyring); !added) {
            return usage_error("key 'public_keys_file': " + added.error().message);
        }
    }
    BOWLINE_TRY(check_holders(config, running, keyring));
    keyring.peers.erase(config.name);
    return keyring;
}

std::vector<ConfigChange> compare_keyrings(const Config& config, const control::Keyring& running,
                                           const control::Keyring& wanted) {
    std::vector<ConfigChange> changes;
    if (running.own.public_key() != wanted.own.public_key()) {
        changes.push_back({"this node has the public key " + protocol::to_hex(wanted.own.public_key().bytes)});
    }
    const bool hands_over = config.views == Config::Views::etcd && wanted.trusts_source && !running.trusts_source;
    for (const auto& [name, key] : running.peers) {
        if (!wanted.peers.contains(name)) {
            const bool is_listed = hands_over && std::ranges::count(config.peers, name, &PeerConfig::name) == 0;
            changes.push_back({"the public key of '" + protocol::printable(name) +
                               (is_listed ? "' is taken from etcd" : "' is gone")});
        }
    }
    for (const auto& [name, key] : wanted.peers) {
        if (running.key_of(name, std::nullopt) != key) {
            changes.push_back(
                {"'" + protocol::printable(name) + "' has the public key " + protocol::to_hex(key.bytes)});
        }
    }
    return changes;
}

}  // namespace bowline::engine
