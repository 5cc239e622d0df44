#include "control/link/multicast_listener.hpp"

#include <algorithm>

namespace bowline::control {

using protocol::Duration;
using protocol::Time;
using protocol::wire::ListenerReport;

void MulticastListener::join(Time now) {
    joins_left_ = 2;  // the Robustness Variable
    deadline_ = now;
}

void MulticastListener::on_query(Time now, const protocol::wire::ListenerQuery& query, protocol::Random& random) {
    querier_is_version_1_ = query.is_version_1;
    // Random, so that the hosts of a link do not answer together. The least delay bounds the rate of answers.
    const std::uint64_t delay_ms = 1 + random.below(std::max(query.max_delay_ms / 2U, 1U));
    deadline_ = earlier(deadline_, now + Duration::ms(static_cast<std::int64_t>(delay_ms)));
}

std::optional<ListenerReport> MulticastListener::poll(Time now) {
    constexpr Duration repeat_after = Duration::ms(500);  // within the Unsolicited Report Interval
    if (now < deadline_) return std::nullopt;
    const bool joins = joins_left_ > 0;
    if (joins) --joins_left_;
    deadline_ = joins_left_ > 0 ? now + repeat_after : Time::never();
    if (querier_is_version_1_) return ListenerReport::version_1;
    return joins ? ListenerReport::joined : ListenerReport::listening;
}

}  // namespace bowline::control
