#include <string>

#include <fmt/format.h>

#include "engine/config/keys.hpp"
#include "engine/security/key_files.hpp"
#include "tools/cli/command.hpp"
#include "tools/key/key_revoke.hpp"

namespace bowline::tools {

namespace {

struct KeyOptions {
    std::string file;
    std::string name;
};

Result<void> print_key(const KeyOptions& options, const Result<protocol::PublicKey>& key) {
    if (!key) {
        return key.error();
    }
    fmt::print("{}{}{}\n", options.name, options.name.empty() ? "" : " ", protocol::to_hex(key->bytes));
    return {};
}

Result<void> run_new(const KeyOptions& options) { return print_key(options, engine::create_key_file(options.file)); }

Result<void> run_show(const KeyOptions& options) {
    const Result<protocol::PrivateKey> key = engine::read_key_file(options.file);
    return key ? print_key(options, key->public_key()) : key.error();
}

void bind(Command& command, KeyOptions& options) {
    command.add_option("FILE", options.file, "the file for the node's secret key")
        .required()
        .check([](const std::string& path) {
            return path == "-" ? "a secret key is kept in a file: name one in place of -" : "";
        });
    command
        .add_option("--name", options.name,
                    "print this node name before the public key, as a line for public_keys_file")
        .type_name("NAME")
        .check([](const std::string& name) {
            return engine::is_legal_name(name) ? "" : "must be 1 to 63 printable ASCII characters without space";
        });
}

}  // namespace

void add_key(Command& root, Run& chosen) {
    Command key = root.add_subcommand("key", "create a node's secret key, or print or revoke its public key");
    key.require_subcommand(1);
    add_command<KeyOptions>(key, chosen, "new", "write a new secret key and print its public key", bind, run_new);
    add_command<KeyOptions>(key, chosen, "show", "print the public key that belongs to a secret key", bind, run_show);
    add_key_revoke(key, chosen);
}

}  // namespace bowline::tools
