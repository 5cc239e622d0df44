// One end of a conversation over memif through the public API, for reply_path_test.py to count. Only the way from the
// driver's return with a message to its call with the reply counts. Usage: reply-path FOLDER
#include <cstdint>
#include <cstring>
#include <optional>
#include <string>
#include <vector>

#include <rte_ethdev.h>
#include <unistd.h>

#include "tests/bench/echo_process.hpp"
#include "tests/bench/packet_path.hpp"
#include "tests/bench/rounds.hpp"

namespace {

using bowline::Engine;
using bowline::Message;
using bowline::tests::EchoProcess;
using bowline::tests::now_ns;
using bowline::tests::on_received;
using bowline::tests::on_transmit;
using bowline::tests::Stage;
using bowline::tests::stage;

constexpr std::size_t kRoundTrips = 16;
constexpr std::uint64_t kRoundTripNs = 2000;

/// Answers each of the echo's answers with `send(bytes)`. False unless each poll that counts has got one and replied.
template <typename Send>
bool count(const std::string& name, Engine& engine, const EchoProcess& echo, Send send) {
    std::size_t answers = 0;
    const auto exchange = [&](Stage first, const auto& handler) {
        static_cast<void>(echo.poll());
        stage = first;
        answers += engine.poll(handler) != 0 && stage == Stage::uncounted ? 1U : 0U;
        now_ns += kRoundTripNs;
    };
    std::size_t replies = 0;
    const auto reply = [&](const Message& message) {
        send(message.bytes());
        ++replies;
    };
    for (send(bowline::tests::make_message()); replies < kRoundTrips; now_ns += 10 * kRoundTripNs) {
        usleep(1000);  // for the control threads: Valgrind runs one thread at a time, and might never leave this one
        exchange(Stage::uncounted, reply);
    }
    const bool is_sound = bowline::tests::count_rounds(name, kRoundTrips, [&] {
        answers = 0;
        for (std::size_t i = 0; i < kRoundTrips; ++i) {
            exchange(Stage::awaiting, reply);
        }
        return answers == kRoundTrips;
    });
    exchange(Stage::uncounted, [](const Message& /*last*/) {});
    return is_sound;
}

bool count_all(Engine& engine, EchoProcess& echo) {
    using Bytes = std::span<const std::byte>;
    bowline::Peer peer = *engine.peer("b");
    const auto claim = [&](Bytes bytes) {
        if (std::optional<bowline::Claim> room = peer.try_claim(bytes.size())) {
            std::memcpy(room->bytes().data(), bytes.data(), bytes.size());
            room->commit();
        }
    };
    if (!count("send", engine, echo, [&](Bytes bytes) { peer.send(bytes); }) ||
        !count("send_now", engine, echo, [&](Bytes bytes) { peer.send_now(bytes); }) ||
        !count("claim", engine, echo, claim)) {
        return false;
    }
    echo.add_topics();
    bowline::Result<bowline::Publisher> topic = engine.publish("questions");
    return topic && engine.subscribe("answers", {.from = bowline::From::first}) &&
           count("topic", engine, echo, [&](Bytes bytes) { topic->send(bytes); });
}

}  // namespace

int main(int argc, char** argv) {
    if (argc != 2) {
        return argc == 3 ? EchoProcess::serve(argv[1]) : 2;
    }
    const std::string device = std::string("memif:") + argv[1] + "/socket";
    EchoProcess echo(argv[0], device);
    bowline::Result<Engine> engine = bowline::tests::start_end(device, false);
    if (!engine || rte_eth_add_rx_callback(0, 0, on_received, nullptr) == nullptr ||
        rte_eth_add_tx_callback(0, 0, on_transmit<false>, nullptr) == nullptr || !count_all(*engine, echo)) {
        return 1;
    }
    _exit(0);  // a stop would spin for many seconds, because the clock stands still
}
