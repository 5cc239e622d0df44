#include "sim/multicast/group_faults.hpp"

#include <fmt/format.h>

#include "protocol/settings_text.hpp"
#include "sim/scenario/scenario.hpp"

namespace bowline::sim {

namespace {

struct GroupShare {
    std::string_view key;
    std::optional<std::uint32_t> GroupChange::*value;
};
constexpr std::array kGroupShares = {
    GroupShare{"multicast_loss", &GroupChange::multicast_loss}, GroupShare{"line_a_loss", &GroupChange::line_a_loss},
    GroupShare{"line_b_loss", &GroupChange::line_b_loss}, GroupShare{"shared_loss", &GroupChange::shared_loss}};

}  // namespace

void GroupChange::apply(GroupFaults& to) const {
    to.line_loss[0] = line_a_loss.value_or(multicast_loss.value_or(to.line_loss[0]));
    to.line_loss[1] = line_b_loss.value_or(multicast_loss.value_or(to.line_loss[1]));
    to.shared_loss = shared_loss.value_or(to.shared_loss);
    to.line_b_delay = line_b_delay.value_or(to.line_b_delay);
}

std::optional<std::uint32_t>* GroupChange::share_named(std::string_view key) {
    for (const GroupShare& share : kGroupShares) {
        if (share.key == key) {
            return &(this->*share.value);
        }
    }
    return nullptr;
}

std::string GroupChange::text() const {
    std::string text;
    for (const GroupShare& share : kGroupShares) {
        if (const std::optional<std::uint32_t>& value = this->*share.value) {
            text += fmt::format(" {}={}", share.key, format_share(*value));
        }
    }
    return line_b_delay ? text + " line_b_delay=" + protocol::format_duration(*line_b_delay) : text;
}

}  // namespace bowline::sim
