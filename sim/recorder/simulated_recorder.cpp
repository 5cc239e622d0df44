#include "sim/recorder/simulated_recorder.hpp"

#include <algorithm>
#include <optional>
#include <string_view>
#include <vector>

#include "protocol/topics/names.hpp"
#include "sim/recorder/recording_oracle.hpp"

namespace bowline::sim {

journal::Recorder::Options SimulatedRecorder::recorder_options() const {
    Machine& machine = parts_.machine;
    const JournalConfig& config = machine.config();
    const auto read_clocks = [&machine, &clock = parts_.clock] {
        return journal::ClockReading{static_cast<std::uint64_t>(clock.now().ns()), machine.wall_ns(clock.now())};
    };
    const auto on_left_out = [&machine](const journal::LogName& name, journal::LogCopy::Range range) {
        machine.recording().on_left_out(name, {range.first, range.second - 1});
    };
    return {.segment_bytes = config.segment_bytes,
            .retain_bytes = config.retain_bytes,
            .retain_age_ns = static_cast<std::uint64_t>(config.retain_age.ns()),
            .skips_when_full = config.skips_when_full,
            .sync_delay_ns = static_cast<std::uint64_t>(sync_delay_.ns()),
            .groups_above = 1,
            .keeps = [this](std::string_view topic) { return protocol::topics::matches(pattern(), topic); },
            .read_clocks = read_clocks,
            .entropy = [&machine] { return machine.entropy(); },
            .on_full = [](const journal::LogName& /*name*/, const std::string& /*why*/) {},
            .on_left_out = on_left_out,
            .on_warning = [](const std::string& /*text*/) {}};
}

bool SimulatedRecorder::has_succeeded(const journal::Outcome<void>& outcome) const {
    if (!outcome && !has_died()) {
        parts_.machine.recording().on_fault(outcome.fault());
    }
    return outcome && !has_died();
}

void SimulatedRecorder::open(Time local) {
    const journal::Recorder::Options options = recorder_options();
    parts_.machine.disk().set_clocks(options.read_clocks);
    auto recorder = std::make_unique<journal::Recorder>(options);
    if (!has_succeeded(recorder->open(parts_.machine.disk(), kRecordingFolder)) ||
        !parts_.machine.recording().on_open(recorder->positions())) {
        return;
    }
    recorder_ = std::move(recorder);
    interest_.positions.clear();
    for (const auto& [name, epoch, next] : recorder_->positions()) {
        interest_.positions.push_back({name.publisher, name.topic, epoch, next});
    }
    parts_.manager.subscribing().opener.ask_for_epochs();
    subscription_ = parts_.manager.subscribe(local, interest_);
    parts_.manager.subscribing().progress.hold_until_stored(subscription_);
    topics::Interest made = parts_.manager.subscribing().subscriptions.all().at(subscription_);
    made.positions = interest_.positions;
    parts_.oracle.on_subscribe(parts_.node, subscription_, made);
}

void SimulatedRecorder::turn(Time local) {
    constexpr Duration kReopenAfter = Duration::ms(5);
    if (is_closed_ || has_died() || step_at_ > local) {
        return;
    }
    if (recorder_ == nullptr) {
        open(local);
    } else {
        parts_.machine.recording().on_write();
        has_succeeded(recorder_->write()) ? mark_stored() : end(false);
    }
    step_at_ = recorder_ != nullptr ? Time::never() : local + kReopenAfter;
}

void SimulatedRecorder::on_item(const std::string& publisher, const topics::Feed& feed, const topics::Item& item) {
    using Kind = topics::Item::Kind;
    if (recorder_ == nullptr || feed.subscription() != subscription_) {
        return;
    }
    const journal::Recorder::Source source(publisher, feed.name);
    if (item.is_message()) {
        parts_.machine.recording().on_message({std::string(feed.name), publisher}, feed.epoch(), item.number);
        const auto key = item.kind == Kind::keyed_message ? std::optional(item.second) : std::nullopt;
        const std::byte* const record =
            item.bytes - protocol::topics::RecordWord::of(0, key.has_value()).message_offset();
        recorder_->on_message(source, item.number, key, {item.bytes, item.size}, protocol::topics::stamp_of(record),
                              {.name = {}, .retires_key = protocol::topics::retires_key(record)},
                              protocol::topics::Notices::of(record));
    } else if (item.kind == Kind::gap) {
        recorder_->on_gap(source, item.second + 1);
    } else if (item.kind == Kind::ended) {
        recorder_->on_ended(source);
    } else if (item.kind == Kind::started) {
        std::vector<journal::Epoch> epochs;
        for (const auto& [epoch, first] : feed.epochs.list()) {
            epochs.push_back({.id = epoch, .first = first});
        }
        parts_.machine.recording().on_started({std::string(feed.name), publisher}, item.number);
        recorder_->on_started(source, {.id = item.second, .first = item.number}, 0, std::move(epochs));
    }
}

void SimulatedRecorder::mark_stored() {
    for (const journal::Recorder::Position& stored : recorder_->take_stored()) {
        const topics::Position position{stored.name.publisher, stored.name.topic, stored.epoch, stored.next};
        parts_.machine.recording().on_stored(stored);
        parts_.oracle.on_stored(parts_.node, position);
        parts_.manager.subscribing().progress.mark_stored(subscription_, position);
    }
}

void SimulatedRecorder::end(bool is_stop) {
    parts_.machine.recording().on_write();
    static_cast<void>(recorder_->close());  // the oracle judges the files, here and at the next open
    if (has_died()) {
        return;
    }
    mark_stored();
    if (!is_stop || recorder_->has_stored_all()) {
        parts_.manager.cancel(subscription_);
        parts_.oracle.on_cancel(parts_.node, subscription_);
    }
    recorder_.reset();
}

void SimulatedRecorder::close(bool is_stop) {
    if (!std::exchange(is_closed_, true) && recorder_ != nullptr) {
        end(is_stop);
    }
}

Time SimulatedRecorder::deadline(Time local) {
    if (has_died() || is_closed_) {
        return has_died() ? local : Time::never();
    }
    if (recorder_ != nullptr) {
        const Duration wait = Time::at_ns(static_cast<std::int64_t>(recorder_->deadline_ns())) - parts_.clock.now();
        step_at_ = earlier(step_at_, local + std::max(wait, Duration::us(1)) + parts_.machine.times().write);
    }
    return std::max(step_at_, local);
}

}  // namespace bowline::sim
