#pragma once

#include <array>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "sim/simulation.hpp"

namespace bowline::sim {

class StateHash;

/// One step of an exploration. `--replay` uses these numeric values.
enum class Choice : std::uint8_t {
    deliver_a,  ///< A's oldest packet arrives
    deliver_b,  ///< B's oldest packet arrives
    drop_a,     ///< the packet is lost
    drop_b,
    duplicate_a,  ///< the packet arrives, and a copy is set aside
    duplicate_b,
    delay_a,  ///< the packet is set aside, and later ones overtake it
    delay_b,
    late_copy,    ///< the copy arrives
    late_packet,  ///< the delayed packet arrives
    send_a,       ///< the application sends a message
    send_b,
    close_a,  ///< A closes its connections with B
    close_b,
    exclude_a,  ///< A installs a view without B
    exclude_b,
    readmit_a,  ///< A installs a view with B again
    readmit_b,
    forget_a,  ///< A forgets B
    forget_b,
    rotate_a,  ///< A rotates its connection to B
    wait,      ///< nothing is in flight: time advances until a node acts
    stall_b,   ///< B's application stops reading
    read_b,    ///< it takes one item, as if its handler had then thrown
    unstall_b,
    exit_b,               ///< the stalled B stops without a handler, and A excludes it
    kill_b,               ///< the stalled B is killed, and A excludes it
    withdraw_a,           ///< A tries to withdraw its latest message
    send_and_withdraw_a,  ///< A sends three messages in one packet, and withdraws the second
    count
};
[[nodiscard]] const char* describe(Choice choice);
inline constexpr std::size_t kChoices = static_cast<std::size_t>(Choice::count);

/// Identifies a state. States with the same core differ only in the packets set aside.
struct StateKey {
    std::uint64_t core = 0;
    std::uint32_t copy = 0;    ///< hash of the copy set aside; 0: none
    std::uint32_t packet = 0;  ///< hash of the delayed packet
    [[nodiscard]] std::uint64_t hash() const {
        return core ^ (std::uint64_t{copy} << 32U | packet) * 0x9FB21C651E98DF25ULL;
    }
};

/// Two associated nodes and the packets between them. All state lives in the memory that the world was created in.
class ExhaustiveWorld {
public:
    ExhaustiveWorld();

    [[nodiscard]] bool possible(Choice choice) const;
    void take(Choice choice);
    /// One bit per possible choice, ignoring the budget. `reduced` omits choices covered by an equivalent order
    /// (docs/internals/SIMULATION.md).
    [[nodiscard]] std::uint32_t choices(bool reduced) const;
    /// True if the world is quiescent. Further waiting eventually reaches a fixed point.
    [[nodiscard]] bool at_end() const;
    /// Records a violation unless this is a valid end state.
    void judge_end();
    /// The next choice on the fault-free path to an end state.
    [[nodiscard]] Choice onward() const;
    /// If `with_times` is false, times are omitted, so the key changes only when something happens.
    [[nodiscard]] StateKey key(bool with_times = true) const;
    [[nodiscard]] std::uint64_t outcome() const;
    [[nodiscard]] const std::string& failure() const { return failure_.empty() ? simulation_.failure() : failure_; }
    [[nodiscard]] bool failed() const { return !failure().empty(); }
    void set_trace(const Simulation::Trace& trace) { simulation_.set_trace(trace); }

private:
    struct Frame {
        std::uint16_t length = 0;
        std::uint16_t from = 0;
        std::array<std::byte, 384> bytes{};
        [[nodiscard]] std::span<const std::byte> view() const { return std::span(bytes).first(length); }
    };
    struct Queue {
        static constexpr std::size_t kMost = 16;
        std::array<Frame, kMost> frames{};
        std::size_t first = 0;
        std::size_t count = 0;
        [[nodiscard]] const Frame& front() const { return frames[first % kMost]; }
    };

    void keep(const FrameInfo& frame);
    void pop(NodeId from);
    void arrive(const Frame& frame);
    void settle();
    void wait();
    void end_b(bool in_order);
    [[nodiscard]] bool is_still() const;
    [[nodiscard]] bool b_stalls() const;
    void add(StateHash& hash, const Frame& frame) const;
    [[nodiscard]] std::uint32_t hash_of(const Frame& aside, bool with_times) const;
    /// Hashes everything except the packets set aside.
    [[nodiscard]] StateHash hash(bool with_times) const;
    [[nodiscard]] NodeId acts_on(Choice choice) const;
    [[nodiscard]] NodeId first_to_act() const;

    Arena arena_;
    Simulation simulation_;
    std::array<Queue, 2> queues_;  ///< indexed by sender
    Frame late_packet_;            ///< length 0: none
    Frame late_copy_;
    std::array<bool, 2> excluded_{};  ///< A has excluded B; B has excluded A
    bool b_has_ended_ = false;
    bool may_report_ = false;  ///< an earlier step justifies giving up on messages
    std::string failure_;
};

}  // namespace bowline::sim
