#pragma once

#include <algorithm>
#include <cstdint>

#include "sim/exhaustive/exhaustive.hpp"
#include "sim/exhaustive/world.hpp"

namespace bowline::sim {

/// The remaining budget, packed into one word: five bits per field, the top one 0.
class Allowance {
public:
    constexpr Allowance() = default;
    explicit constexpr Allowance(const ExhaustiveBudget& budget)
        : word_(budget.messages_a * one(messages_a) + budget.messages_b * one(messages_b) + budget.drops * one(drops) +
                budget.duplicates * one(duplicates) + budget.delays * one(delays) + budget.closes * one(closes) +
                budget.exclusions * one(exclusions) + budget.forgets * one(forgets) + budget.breaks * one(breaks) +
                budget.rotations * one(rotations) + budget.stalls * one(stalls) +
                budget.withdrawals * one(withdrawals)) {
        cap();
    }

    /// True if no field is smaller than in `other`, so this allows everything that `other` does.
    [[nodiscard]] constexpr bool covers(Allowance other) const { return has(other.word_); }
    [[nodiscard]] constexpr bool permits(Choice choice) const { return has(cost(choice)); }
    /// The budget left after `choice`, which must be permitted.
    [[nodiscard]] constexpr Allowance after(Choice choice) const {
        Allowance left = *this;
        left.word_ -= cost(choice);
        left.cap();
        return left;
    }
    /// True if `choice` uses no budget that another choice could use.
    [[nodiscard]] static constexpr bool is_free(Choice choice) {
        return choice == Choice::send_a || choice == Choice::send_b || cost(choice) == 0;
    }

private:
    enum Field : unsigned {
        messages_a,
        messages_b,
        drops,
        duplicates,
        delays,
        closes,
        exclusions,
        forgets,
        breaks,
        rotations,
        stalls,
        withdrawals,
        field_count
    };
    static constexpr unsigned kBits = 5;
    static constexpr std::uint64_t one(unsigned field) { return std::uint64_t{1} << kBits * field; }
    static constexpr std::uint64_t highest() {
        std::uint64_t bits = 0;
        for (unsigned field = 0; field < field_count; ++field) {
            bits |= one(field) << (kBits - 1);
        }
        return bits;
    }
    static constexpr std::uint64_t cost(Choice choice) {
        switch (choice) {
            case Choice::drop_a:
            case Choice::drop_b:
                return one(drops);
            case Choice::duplicate_a:
            case Choice::duplicate_b:
                return one(duplicates);
            case Choice::delay_a:
            case Choice::delay_b:
                return one(delays);
            case Choice::send_a:
                return one(messages_a);
            case Choice::send_b:
                return one(messages_b);
            case Choice::close_a:
            case Choice::close_b:
                return one(closes) + one(breaks);
            case Choice::exclude_a:
            case Choice::exclude_b:
                return one(exclusions) + one(breaks);
            case Choice::forget_a:
            case Choice::forget_b:
                return one(forgets) + one(breaks);
            case Choice::rotate_a:
                return one(rotations);
            case Choice::stall_b:
                return one(stalls);
            case Choice::withdraw_a:
            case Choice::send_and_withdraw_a:
                return one(withdrawals);
            default:
                return 0;
        }
    }
    [[nodiscard]] constexpr bool has(std::uint64_t word) const {
        return (((word_ | highest()) - word) & highest()) == highest();  // no field borrows
    }
    [[nodiscard]] constexpr std::uint64_t field(unsigned index) const { return word_ >> kBits * index & 15U; }
    /// Caps each kind of break at the total number of breaks left.
    constexpr void cap() {
        for (const Field kind : {closes, exclusions, forgets}) {
            word_ -= (field(kind) - std::min(field(kind), field(breaks))) * one(kind);
        }
    }

    std::uint64_t word_ = 0;
};

}  // namespace bowline::sim
