#include "sim/replicas/service.hpp"

#include <cstddef>
#include <vector>

#include <fmt/format.h>

#include "sim/content.hpp"

namespace bowline::sim {
namespace {

/// Long enough to be fetched in pieces.
std::vector<std::byte> service_state_after(std::uint64_t number, std::uint64_t identity) {
    std::vector<std::byte> state(number != 0 ? 2500 : 0);
    if (number != 0) {
        fill_content({.incarnation = identity, .number = number}, state);
        protocol::wire::store_le64(state.data(), identity);
    }
    return state;
}

}  // namespace

SimService::SimService(Time local, Parts parts, std::uint64_t snapshot_every)
    : parts_(std::move(parts)), snapshot_every_(snapshot_every) {
    parts_.results.causes = &parts_.input;
    start(local);
}

void SimService::start(Time local) {
    log_ = &parts_.add_results(local);
    submitter_ = &parts_.replication.add_submitter(*log_, {.service = kSimulatedService});
    phase_ = Phase::loading;
}

void SimService::end(bool is_final) {
    phase_ = is_final ? Phase::stopped : Phase::ended;
    start_at_ = Time::never();
    has_ever_ended_ = true;
}

std::string SimService::load() {
    const auto loaded = parts_.source.snapshots().load(parts_.replication.services());
    if (!loaded) {
        return {};
    }
    phase_ = Phase::reading;
    start_ = loaded->id;
    next_ = loaded->id.number + 1;
    sent_ = 0;
    identity_ = protocol::topics::Words(loaded->state)[0];
    return loaded->state == service_state_after(loaded->id.number, identity_)
               ? ""
               : fmt::format("the snapshot after message {} is not what was saved", loaded->id.number);
}

bool SimService::send_results(std::uint64_t identity) {
    constexpr std::uint32_t kBytes = 16;
    topics::MessageWriter& writer = parts_.replication.context().publishing.writer;
    if (!submitter_->set_cause(next_).empty()) {
        return false;  // the event of the rewind follows
    }
    for (; sent_ != results_of(next_); ++sent_) {
        if (writer.make_room(*log_, kBytes, std::nullopt) != topics::Refusal::none) {
            return false;
        }
        fill_content(
            parts_.results.on_accepted(std::string(topics::replicas::kServicePrefix) + kSimulatedService, identity,
                                       next_ * topics::replicas::kNumbersPerCause + sent_ + 1, kBytes),
            {log_->writer.message_of(protocol::topics::RecordWord::of(kBytes, false)), kBytes});
        writer.commit(*log_, kBytes, std::nullopt, submitter_->number_result());
    }
    return true;
}

std::string SimService::serve(Time local, std::uint64_t history, std::uint64_t end) {
    if (phase_ >= Phase::ended) {
        submitter_->give_up();
        if (phase_ == Phase::ended && start_at_ <= local && parts_.replication.submitter_of(log_->name) == nullptr) {
            start(local);
        }
        start_at_ = start_at_.is_never() || start_at_ <= local ? local + Duration::ms(5) : start_at_;
    }
    if (phase_ != Phase::reading) {
        return phase_ == Phase::loading ? load() : "";
    }
    for (; next_ < end && send_results(parts_.input.identity_of(history, next_)); ++next_, sent_ = 0) {
        if (const std::uint64_t before = parts_.input.identity_of(history, next_ - 1);
            before != 0 && before != identity_) {
            return fmt::format("the service's state is of another message {} than the topic has", next_ - 1);
        }
        identity_ = parts_.input.identity_of(history, next_);
        if (snapshot_every_ != 0 && next_ % snapshot_every_ == 0) {
            BOWLINE_CHECK(
                parts_.source.snapshots()
                    .save({next_, history}, {service_state_after(next_, identity_)}, parts_.replication.services())
                    .empty());
        }
    }
    return {};
}

const char* SimService::owed(std::uint64_t end) const {
    if (phase_ != Phase::reading) {
        return has_stopped() ? nullptr : "starting its service";
    }
    if (next_ < end || !submitter_->is_drained() || !parts_.source.snapshots().is_drained()) {
        return "its results";
    }
    return parts_.results.first_without_results() != 0 ? "hearing of missing results" : nullptr;
}

}  // namespace bowline::sim
