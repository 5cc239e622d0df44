#include "engine/control/link_watch.hpp"

#include <mutex>
#include <string>
#include <utility>

#include "engine/members/host_group.hpp"
#include "os/memory_limit.hpp"

namespace bowline::engine {

using protocol::Duration;
using protocol::Time;

namespace {

// Poll the device often while it comes up, and rarely once it is up, when nothing is waiting on it.
constexpr Duration kTendDown = Duration::ms(1);
constexpr Duration kTendBond = Duration::ms(5);  // peers learn of a switch-over only from this thread
constexpr Duration kTendUp = Duration::ms(100);

}  // namespace

void LinkWatch::on_deadline(Time now, bool is_stopping) {
    // This can be repeated, because `link_epoch_` changes only after the controller has finished.
    if (!os::try_allocating([&] { follow_link(now, is_stopping); })) {
        tend_at_ = now + kTendDown;
    }
}

void LinkWatch::log_device_news() {
    for (const std::string& line : parts_.transport.take_news()) {
        parts_.log(control::LogLevel::warning, "device '" + parts_.device + "': " + line);
    }
}

void LinkWatch::follow_link(Time now, bool is_stopping) {
    dataplane::LinkStatus link = parts_.transport.link();
    if (parts_.host != nullptr) {
        parts_.host->amend(link);
    }
    tend_at_ = now + (!link.up ? kTendDown : link.bond.empty() ? kTendUp : kTendBond);
    if (std::exchange(link_was_up_, link.up) != link.up) {
        shared_.wake_worker();
    }
    log_device_news();
    if ((link.up || parts_.host != nullptr) && link.epoch != link_epoch_ && !is_stopping &&
        parts_.controller.takes_notice()) {
        parts_.controller.set_own_mac(protocol::wire::MacAddress{link.mac});
        link_epoch_ == 0 ? parts_.controller.start(now) : parts_.controller.on_link_back(now);
        link_epoch_ = link.epoch;
    }
    const std::lock_guard lock(shared_.mutex);
    shared_.device_trouble = link.trouble;
}

}  // namespace bowline::engine
