#include "tools/traffic/published_topic.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "tools/output/json_object.hpp"
#include "tools/output/standard_error.hpp"
#include "tools/session/peer_watch.hpp"
#include "tools/support/text.hpp"

namespace bowline::tools {

PublishedTopic::PublishedTopic(Publisher publisher, Settings settings)
    : publisher_(publisher),
      settings_(std::move(settings)),
      of_topic_(settings_.is_one_of_several ? fmt::format(" of '{}'", publisher.name()) : ""),
      first_(publisher.status().sent + 1) {}

void PublishedTopic::count_from_now() { first_ = publisher_.status().sent + 1; }

void PublishedTopic::tell_of_leader(const Event& event) const {
    if (settings_.json && event.kind == Event::Kind::leader_up) {
        say("{}\n",
            JsonObject{{"event", event.name()}, {"topic", event.topic()}, {"leader", event.peer.name()}}.as_event());
    } else if (settings_.json) {
        say("{}\n", JsonObject{{"event", event.name()}, {"topic", event.topic()}}.as_event());
    }
}

void PublishedTopic::tell_of_report(const Event& event) {
    dropped_ += event.kind == Event::Kind::submissions_dropped ? event.last - event.first + 1 : 0;
    const JsonObject line = {
        {"event", event.name()}, {"topic", event.topic()}, {"first", event.first}, {"last", event.last}};
    say("{}\n", settings_.json ? line.as_event() : describe(event));
}

void PublishedTopic::tell_of_no_leader() const {
    const JsonObject line = {{"event", "no_leader"}, {"topic", publisher_.name()}};
    say("{}\n",
        settings_.json
            ? line.as_event()
            : fmt::format("waiting for a leader of '{}'; `bowline ctl replicas` on a replica says what it lacks",
                          publisher_.name()));
}

bool PublishedTopic::awaits_commit() const {
    return submits() && publisher_.submitter_status().committed < publisher_.status().sent;
}

// — subscribers —

void PublishedTopic::on_subscriber_event(const Event& event) {
    using Kind = Event::Kind;
    const std::string name(event.peer.name());
    if (const std::uint64_t oldest = publisher_.status().oldest;
        event.kind == Kind::subscriber_joined && event.first < oldest && is_named(name) && failure_.empty()) {
        failure_ = fmt::format("subscriber '{}' came too late for messages {} to {}{}", name, event.first, oldest - 1,
                               of_topic_);
    }
    Reader& reader = readers_[name];
    reader.handled = event.kind == Kind::subscriber_joined ? event.first - 1 : event.last;
    reader.missed = std::max(reader.missed, event.kind == Kind::subscriber_left ? event.first : 0);
    if (event.kind != Kind::hold_expired) {
        reader.is_up = reader.is_there = event.kind == Kind::subscriber_joined;
    } else if (reader.handled < publisher_.status().sent && failure_.empty()) {
        failure_ =
            fmt::format("subscriber '{}' stood still after message {}{} for --hold-limit {}, and was left behind", name,
                        event.last, of_topic_, format_duration(settings_.hold_limit));
    }
    tell_of_subscriber(event);
}

void PublishedTopic::tell_of_subscriber(const Event& event) const {
    const bool has_joined = event.kind == Event::Kind::subscriber_joined;
    if (settings_.json) {
        const JsonObject line = {{"event", event.name()},
                                 {"topic", publisher_.name()},
                                 {"subscriber", event.peer.name()},
                                 {has_joined ? "first" : "last", has_joined ? event.first : event.last}};
        say("{}\n", line.as_event());
    } else if (has_joined) {
        const std::uint64_t oldest = publisher_.status().oldest;
        say("'{}' reads from message {}{}{}\n", event.peer.name(), event.first, of_topic_,
            event.first < oldest ? fmt::format(", but the oldest that is kept is {}", oldest) : "");
    } else {
        say("'{}' {} after message {}{}\n", event.peer.name(),
            event.kind == Event::Kind::hold_expired ? "holds no more" : "has left", event.last, of_topic_);
    }
}

/// For people, the engine has logged a warning.
void PublishedTopic::tell_of_denial(const Event& event) const {
    const JsonObject line = {{"event", event.name()}, {"topic", publisher_.name()}, {"subscriber", event.peer.name()}};
    if (settings_.json) {
        say("{}\n", line.as_event());
    }
}

bool PublishedTopic::look() {
    bool has_moved = false;
    for (const SubscriberStatus& status : publisher_.subscribers()) {
        const std::string name(status.peer.name());
        Reader& reader = readers_[name];
        has_moved = has_moved || (status.handled > reader.handled && holds_for(name, reader));
        reader = {.handled = status.handled,
                  .is_there = true,
                  .is_up = status.up,
                  .ignored_before = reader.ignored_before,
                  .missed = std::max(reader.missed, status.missed)};
    }
    return has_moved;
}

bool PublishedTopic::is_named(const std::string& name) const {
    return std::ranges::find(settings_.hold_for, name) != settings_.hold_for.end();
}

/// `all` are those who are there: one may leave when it has had enough, but a named one has to come back.
bool PublishedTopic::holds_for(const std::string& name, const Reader& reader) const {
    return is_named(name) || (reader.is_there && is_named(kHoldForAll));
}

std::size_t PublishedTopic::complete() const {
    const std::uint64_t sent = publisher_.status().sent;
    return static_cast<std::size_t>(std::ranges::count_if(
        readers_, [&](const auto& entry) { return entry.second.handled == sent && missed_by(entry.second) == 0; }));
}

std::uint64_t PublishedTopic::missed_by(const Reader& reader) const {
    return reader.missed - std::min(reader.missed, skipped_);
}

std::size_t PublishedTopic::incomplete() const {
    return static_cast<std::size_t>(
        std::ranges::count_if(readers_, [this](const auto& entry) { return missed_by(entry.second) != 0; }));
}

std::string PublishedTopic::losses_text() const {
    std::string text;
    for (const auto& [name, reader] : readers_) {
        if (const std::uint64_t missed = missed_by(reader); missed != 0) {
            text += fmt::format("; '{}' has missed {} messages", name, missed);
        }
    }
    return text;
}

bool PublishedTopic::is_being_read() const {
    const std::uint64_t sent = publisher_.status().sent;
    return std::ranges::any_of(readers_,
                               [&](const auto& entry) { return entry.second.is_up && entry.second.handled < sent; });
}

bool PublishedTopic::is_worth_a_wait() const {
    const std::uint64_t sent = publisher_.status().sent;
    return std::ranges::any_of(readers_, [&](const auto& entry) {
        const Reader& reader = entry.second;
        return reader.is_up && reader.handled < sent && reader.handled >= reader.ignored_before;
    });
}

void PublishedTopic::give_up_on_slow_readers() {
    const std::uint64_t sent = publisher_.status().sent;
    for (auto& [name, reader] : readers_) {
        if (reader.handled < sent && reader.handled >= reader.ignored_before) {
            reader.ignored_before = sent;
        }
    }
}

std::string PublishedTopic::debt() const {
    const std::uint64_t sent = publisher_.status().sent;
    for (const auto& [name, reader] : readers_) {
        if (reader.handled < sent && holds_for(name, reader)) {
            return fmt::format("subscriber '{}' has had {} of {} messages{}, and no more within --hold-limit {}", name,
                               reader.handled, sent, of_topic_, format_duration(settings_.hold_limit));
        }
    }
    return {};
}

// — the journal —

void PublishedTopic::on_journal_event(const Event& event) {
    if (std::string error = publisher_.journal_error(); !error.empty()) {
        journal_error_ = std::move(error);
    }
    has_journal_failed_ = has_journal_failed_ || event.kind == Event::Kind::journal_failed;
    if (event.kind != Event::Kind::journal_gap) {
        return tell_of_journal(event);
    }
    if (event.first != last_left_out_ + 1) {
        tell_left_out();
    }
    first_left_out_ = left_out_ == 0 ? event.first : first_left_out_;
    first_untold_ = first_untold_ == 0 ? event.first : first_untold_;
    last_left_out_ = event.last;
    left_out_ += event.last - event.first + 1;
}

void PublishedTopic::tell_left_out() {
    if (const std::uint64_t first = std::exchange(first_untold_, 0); first != 0) {
        const JsonObject line = {
            {"event", "journal_gap"}, {"topic", publisher_.name()}, {"first", first}, {"last", last_left_out_}};
        say("{}\n", settings_.json ? line.as_event()
                                   : fmt::format("messages {}..{}{} are left out of the journal", first, last_left_out_,
                                                 of_topic_));
    }
}

void PublishedTopic::tell_of_journal(const Event& event) const {
    if (settings_.json) {
        const JsonObject line = {
            {"event", event.name()}, {"topic", publisher_.name()}, {"first", event.first}, {"error", journal_error_}};
        say("{}\n", line.as_event());
    } else {
        say("the journal {} at message {}{}{}{}\n", event.kind == Event::Kind::journal_full ? "is full" : "has failed",
            event.first, of_topic_, journal_error_.empty() ? "" : ": ", journal_error_);
    }
}

bool PublishedTopic::awaits_sync() const {
    const PublisherStatus status = publisher_.status();
    return status.is_journaled && status.synced < status.sent && !has_journal_failed_ &&
           (!settings_.may_leave_out || publisher_.journal_error().empty());
}

std::string PublishedTopic::journal_failure() const {
    const PublisherStatus status = publisher_.status();
    std::string lost;
    if (left_out_ != 0) {
        lost = fmt::format("{} of the messages {}..{} of '{}' are left out of the journal", left_out_, first_left_out_,
                           last_left_out_, publisher_.name());
    }
    if (status.is_journaled && status.synced < status.sent) {
        lost += fmt::format("{}messages {}..{} of '{}' are not synced", lost.empty() ? "" : ", and ", status.synced + 1,
                            status.sent, publisher_.name());
    } else if (status.has_journal_failed && lost.empty()) {
        lost = fmt::format("the journal of '{}' has failed after message {}", publisher_.name(), status.synced);
    }
    const std::string present = publisher_.journal_error();
    const std::string& why = present.empty() ? journal_error_ : present;
    return lost.empty() || why.empty() ? lost : lost + ": " + why;
}

}  // namespace bowline::tools
