#include "engine/observe/records.hpp"

#include <algorithm>

#include "dataplane/event_names.hpp"
#include "engine/observe/signal_text.hpp"
#include "os/wall_clock.hpp"

namespace bowline::engine {

using dataplane::EventLog;
using dataplane::FlightRecorder;
using dataplane::LogRecord;
using dataplane::PeerIndex;

namespace {

constexpr std::uint64_t kDumped = 200;  // most recent records per worker

void write_field(SignalText& text, const dataplane::LogField& field, std::uint64_t value) {
    if (field.value == dataplane::LogValue::none) {
        return;
    }
    text.add(" ").add(field.name).add("=");
    if (field.value == dataplane::LogValue::down_reason) {
        text.add(dataplane::name_of(static_cast<dataplane::DownReason>(value)));
    } else if (field.value == dataplane::LogValue::incarnation) {
        text.add_hex(value);
    } else {
        text.add_number(value);
    }
}

/// `json_node`: nullptr for plain text, which begins with `prefix`.
void begin_dump_line(SignalText& text, const char* json_node, const char* prefix) {
    if (json_node == nullptr) {
        text.add(prefix);
        return;
    }
    // No `time`: the calendar functions are not async-signal-safe.
    text.add(R"({"time_ns":)").add_number(static_cast<std::uint64_t>(os::unix_time_ns()));
    text.add(R"(,"level":"error","source":"crash","node":")").add_escaped(json_node).add(R"(","message":")");
}

}  // namespace

std::int64_t Records::wall_offset_ns() const { return os::unix_time_ns() - clock_.now().ns(); }

const std::string* Records::peer_of(const LogRecord& record) const {
    const std::string* const name = record.peer < roster_.size() ? &roster_.name(record.peer) : nullptr;
    return roster_.slots().was_freed_since(record.peer, protocol::Time::at_ns(record.time_ns)) ? nullptr : name;
}

void Records::note_membership(std::string text) {
    const std::lock_guard lock(mutex_);
    if (membership_.size() == EventLog::kRecords) {
        membership_.pop_front();
    }
    membership_.push_back({.wall_ns = os::unix_time_ns(), .peer = "", .record = {}, .membership = std::move(text)});
    ++membership_count_;
}

void Records::add_membership(std::span<const std::uint64_t> after, EventPage& page) const {
    const std::lock_guard lock(mutex_);
    if (membership_.empty()) {
        return;
    }
    const std::uint64_t asked = recorders_.size() < after.size() ? after[recorders_.size()] : 0;
    const std::uint64_t unseen = membership_count_ - (asked <= membership_count_ ? asked : 0);
    const std::uint64_t kept = std::min<std::uint64_t>(unseen, membership_.size());
    page.events.insert(page.events.end(), membership_.end() - static_cast<std::ptrdiff_t>(kept), membership_.end());
    page.missed += after.empty() ? 0 : unseen - kept;
    page.next.push_back(membership_count_);
}

EventPage Records::events(std::span<const std::uint64_t> after) const {
    EventPage page;
    const std::int64_t offset_ns = wall_offset_ns();
    for (std::size_t worker = 0; worker < recorders_.size(); ++worker) {
        // A position not yet reached comes from an earlier process with the same name.
        const std::uint64_t asked = worker < after.size() ? after[worker] : 0;
        const std::uint64_t from = asked <= recorders_[worker]->log().written() ? asked : 0;
        std::uint64_t expected = from;
        page.next.push_back(recorders_[worker]->log().read(from, [&](std::uint64_t number, const LogRecord& record) {
            page.missed += after.empty() ? 0 : number - expected;
            expected = number + 1;
            const std::string* const peer = peer_of(record);
            if (peer == nullptr && record.peer < roster_.size()) {
                page.missed += after.empty() ? 0U : 1U;
                return;
            }
            page.events.push_back({.wall_ns = record.time_ns + offset_ns,
                                   .worker = static_cast<std::uint32_t>(worker),
                                   .peer = peer != nullptr ? *peer : "",
                                   .record = record});
        }));
    }
    add_membership(after, page);
    std::stable_sort(page.events.begin(), page.events.end(),
                     [](const LoggedEvent& a, const LoggedEvent& b) { return a.wall_ns < b.wall_ns; });
    return page;
}

std::vector<Timing> Records::timings() const {
    std::vector<Timing> timings;
    const auto add = [&](const char* what, std::string peer, auto&& recording_of) {
        Timing& timing = timings.emplace_back();
        timing.what = what;
        timing.peer = std::move(peer);
        for (const auto& recorder : recorders_) {
            recording_of(*recorder).add_to(timing.durations);
        }
    };
    for (std::size_t i = 0; i < roster_.size(); ++i) {
        if (!roster_.is_configured(i)) {
            continue;
        }
        const auto index = static_cast<PeerIndex>(i);
        add("rtt", roster_.name(i), [&](const FlightRecorder& r) { return r.rtt(index); });
    }
    add(
        "send_queue", "", [](const FlightRecorder& r) -> const auto& { return r.send_queue(); });
    add(
        "send_ring", "", [](const FlightRecorder& r) -> const auto& { return r.send_ring(); });
    add(
        "turn", "", [](const FlightRecorder& r) -> const auto& { return r.turns(); });
    return timings;
}

std::uint64_t Records::stalls() const {
    std::uint64_t stalls = 0;
    for (const auto& recorder : recorders_) {
        stalls += recorder->stalls();
    }
    return stalls;
}

void Records::dump(int fd) const noexcept {
    const std::int64_t now_ns = clock_.now().ns();
    const char* const json_node = json_node_;
    const char* const line_end = json_node != nullptr ? "\"}\n" : "\n";
    for (std::size_t worker = 0; worker < recorders_.size(); ++worker) {
        const EventLog& log = recorders_[worker]->log();
        const std::uint64_t end = log.written();
        {
            SignalText text(fd);
            begin_dump_line(text, json_node, "bowline: ");
            text.add("the latest events of worker ").add_number(worker).add(":").add(line_end);
        }
        log.read(end - std::min(end, kDumped), [&](std::uint64_t, const LogRecord& record) {
            const dataplane::LogName& name = dataplane::name_of(record.kind);
            SignalText text(fd);
            begin_dump_line(text, json_node, "  ");
            text.add("-").add_seconds(now_ns - record.time_ns).add("s ");
            if (const std::string* const known = peer_of(record)) {
                const char* const peer = known->c_str();
                (json_node != nullptr ? text.add_escaped(peer) : text.add(peer)).add(" ");
            }
            text.add(name.name);
            write_field(text, name.first, record.first);
            write_field(text, name.second, record.second);
            if (record.times > 1) {
                text.add(" times=").add_number(record.times);
            }
            text.add(line_end);
        });
    }
}

}  // namespace bowline::engine
