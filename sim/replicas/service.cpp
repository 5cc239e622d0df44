#include "sim/replicas/service.hpp"

#include <cstddef>
#include <vector>

#include <fmt/format.h>

#include "sim/content.hpp"

namespace bowline::sim {
namespace {

/// Long enough to be fetched in pieces.
std::vector<std::byte> service_state_after(std::uint64_t number) {
    std::vector<std::byte> state(number != 0 ? 2500 : 0);
    fill_content({.incarnation = 0, .number = number}, state);
    return state;
}

}  // namespace

SimService::SimService(Parts parts, std::uint64_t snapshot_every)
    : parts_(parts),
      submitter_(parts.replication.add_submitter(parts.results, {.service = kSimulatedService})),
      snapshot_every_(snapshot_every) {}

std::string SimService::load(Time local) {
    if (!load_at_.is_never() && local < load_at_) {
        return {};
    }
    load_at_ = Time::never();
    const std::optional<topics::replicas::Snapshots::Loaded> loaded = parts_.source.snapshots().load();
    if (!loaded) {
        return {};
    }
    if (loaded->state != service_state_after(loaded->id.number)) {
        return fmt::format("the snapshot after message {} is not what was saved", loaded->id.number);
    }
    if (loaded->id.number < needed_) {
        load_at_ = local + Duration::ms(5);
        return {};
    }
    start_ = next_ == 0 ? std::optional(loaded->id) : std::nullopt;
    next_ = loaded->id.number + 1;
    sent_ = 0;
    return {};
}

bool SimService::send_results() {
    constexpr std::uint32_t kBytes = 16;
    topics::MessageWriter& writer = parts_.replication.context().publishing.writer;
    BOWLINE_CHECK(submitter_.set_cause(next_).empty());
    for (; sent_ != results_of(next_); ++sent_) {
        if (writer.make_room(parts_.results, kBytes, std::nullopt) != topics::Refusal::none) {
            return false;
        }
        const std::int64_t number = submitter_.number_result();
        fill_content(parts_.oracle.on_accepted(std::string(topics::replicas::kServicePrefix) + kSimulatedService, 0,
                                               static_cast<std::uint64_t>(number), kBytes),
                     {parts_.results.writer.message_of(protocol::topics::RecordWord::of(kBytes, false)), kBytes});
        writer.commit(parts_.results, kBytes, std::nullopt, number);
    }
    return true;
}

std::string SimService::serve(Time local, std::uint64_t history, std::uint64_t end) {
    if (has_stopped_) {
        return {};
    }
    if (std::string violation = next_ <= needed_ ? load(local) : ""; next_ <= needed_) {
        return violation;
    }
    for (; next_ < end && send_results(); ++next_, sent_ = 0) {
        if (snapshot_every_ != 0 && next_ % snapshot_every_ == 0) {
            BOWLINE_CHECK(parts_.source.snapshots()
                              .save({next_, history}, service_state_after(next_), parts_.replication.services())
                              .empty());
        }
    }
    return {};
}

bool SimService::is_done(std::uint64_t end) const {
    return has_stopped_ || (next_ >= end && submitter_.is_drained() && parts_.oracle.has_results_up_to(end - 1) &&
                            parts_.source.snapshots().is_drained());
}

}  // namespace bowline::sim
