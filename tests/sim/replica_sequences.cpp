#include "replica_sequences.hpp"

#include <array>
#include <span>
#include <string>
#include <string_view>

#include <fmt/format.h>

namespace bowline::sim {
namespace {

/// Two steps take a little longer than `failover_after`. Each begins with a submission under way.
constexpr std::array<std::string_view, 12> kReplicaSteps = {
    "disk A power_cut\nafter 0us restart A\nafter 0us replicas A orders {0}",
    "disk B power_cut\nafter 0us restart B\nafter 0us replicas B orders {0}",
    "restart S\nafter 0us replicas S orders read",
    "cut A->B",
    "cut B->A",
    "cut A<->S",
    "pause A",
    "pause B",
    "replicas A orders store_mute delay=300us",
    "replicas B orders store_mute delay=300us",
    "replicas A orders hand_over\nafter 0us replicas B orders hand_over",
    "heal *\nafter 0us resume A\nafter 0us resume B",
};

constexpr std::string_view kKeep = "keep A B failover_after=2ms";

constexpr std::string_view kReplicaPrelude = R"(nodes A B S detector
set journal=on heartbeat=1ms suspect_after=6ms rto_min=300us rto_max=1ms log_segments=0
set window=8 send_queue=8 message_max=64KiB rx_ring=32 tx_ring=32 pool_packets=256 data_packets=64
at 0us replicas A orders {0}
at 0us replicas B orders {0}
at 0us replicas S orders read
at 0us replicas S orders submit 1
run quiet
)";

constexpr std::string_view kReplicaEnding = R"(after 3ms heal *
after 0us resume A
after 0us resume B
after 0us replicas A orders store_up
after 0us replicas B orders store_up
after 0us replicas S orders submit 1
run quiet
)";

}  // namespace

LogSequencesResult run_all_for_replicas(std::size_t length) {
    return run_sequences(length, kReplicaSteps.size(), [](std::span<const std::size_t> sequence) {
        std::string text(kReplicaPrelude);
        for (const std::size_t step : sequence) {
            text +=
                fmt::format("after 1100us replicas S orders submit 2 every=50us\nafter 80us {}\n", kReplicaSteps[step]);
        }
        return fmt::format(fmt::runtime(text.append(kReplicaEnding)), kKeep);
    });
}

}  // namespace bowline::sim
