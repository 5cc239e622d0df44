#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <thread>
#include <utility>

#include "engine/security/key_files.hpp"
#include "protocol/security/primitives.hpp"
#include "tests/engine/free_port.hpp"
#include "tests/engine/log/pair.hpp"

namespace bowline::tests {

/// Gives both a key, in `folder`.
inline void give_keys(Config& a, Config& b, const std::string& folder) {
    for (const auto& [own, other] : {std::pair(&a, &b), std::pair(&b, &a)}) {
        own->key = folder + "/" + own->name + ".key";
        const Result<protocol::PublicKey> key = engine::create_key_file(own->key);
        ASSERT_TRUE(key) << key.error().message;
        other->public_keys[own->name] = protocol::to_hex(key->bytes);
    }
}

/// Two engines of this process, and the ways between them that need no DPDK.
class AnyWay : public LogPair {
protected:
    template <typename Body>
    void on_each_way(Body&& body) {
        for (const std::string way : {"log", "rings", "udp", "udp with keys", "log with expiry"}) {
            SCOPED_TRACE(way);
            const tools::ScratchFolder own;
            of_a = config_of("a");
            of_b = config_of("b");
            const std::uint16_t port = free_port();
            for (Config* const config : {&of_a, &of_b}) {
                config->device = way.starts_with("udp") ? "udp" : "host:" + own.path();
                config->integrity = way == "rings" ? Config::Integrity::always : Config::Integrity::auto_;
                config->set_expire_after(std::chrono::minutes(way.ends_with("expiry") ? 1 : 0));
                config->port = port;
                config->congestion = Config::Congestion::fixed;  // Swift takes a busy machine's pauses for queues
            }
            if (way.starts_with("udp")) {
                of_a.address = "127.78.0.1/24";
                of_b.address = "127.78.0.2/24";
                of_a.peers = {{"b", "127.78.0.2", ""}};
                of_b.peers = {{"a", "127.78.0.1", ""}};
            }
            if (way.ends_with("keys")) {
                give_keys(of_a, of_b, own.path());
            }
            ASSERT_NO_FATAL_FAILURE(start());
            ASSERT_TRUE(a->send(32) && b->send(32) && settle());
            body();
            for (LogEnd* const end : {&*a, &*b}) {
                end->engine.stop(*end, std::chrono::nanoseconds(0));
            }
            a.reset();
            b.reset();
        }
    }
    [[nodiscard]] static bool is_inline() { return GetParam() == Config::Mode::inline_; }
    /// Polls that end alone.
    [[nodiscard]] static bool receives(LogEnd& end, std::uint64_t number) {
        return step_until([&] { return end.received == number; },
                          [&] {
                              if (end.engine.poll(end) == 0) {
                                  std::this_thread::yield();
                              }
                          });
    }
};

}  // namespace bowline::tests
