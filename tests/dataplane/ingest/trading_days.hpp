#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "arbitration.hpp"
#include "dataplane/ingest/format_traits.hpp"
#include "dataplane/ingest/read_header.hpp"
#include "encoded.hpp"
#include "protocol/random.hpp"
#include "source_backlogs.hpp"

namespace bowline::dataplane::ingest::test {

/// One seed's days of a feed, in the real bytes of a format that counts messages. Each line frames the messages in its
/// own way, loses and doubles datagrams, and replays old ones. It can be out for hours, and return in another day's
/// first burst. The lines can also be sources, which pause.
class TradingDays {
public:
    explicit TradingDays(std::uint64_t seed) : random_(seed), format_{kKinds[seed % kKinds.size()]} {
        are_sources_ = random_.below(4) == 0;
        lines_ = are_sources_ ? 2 : 1 + random_.below(2);
        are_failovers_ = send_time_end(format_) != SIZE_MAX && !names_its_runs(format_) && random_.below(2) == 0;
        for (std::uint64_t days = 2 + random_.below(3); days != 0; --days) {
            const bool loses_open = !days_.empty() && random_.below(are_failovers_ ? 2 : 6) == 0;
            const std::uint64_t first = loses_open ? 1 + random_.below(are_failovers_ ? kBurst : 30'000) : 1;
            days_.push_back({first, first + 130 + random_.below(random_.below(2) == 0 ? 100 : 500)});
        }
        for (std::size_t line = 0; line < lines_; ++line) {
            send_on(static_cast<std::uint16_t>(line));
        }
        std::ranges::stable_sort(arrivals_, {}, &Arrival::at);
    }

    /// The oracle. Returns the first promise that the arbiter breaks, or nothing.
    [[nodiscard]] std::string check() const {
        Arbitration arbitration(lines_, {kWait, kPatience, 0, format_, are_sources_ ? lines_ : 0});
        for (const Arrival& arrival : arrivals_) {
            const std::vector<std::byte> bytes = Encoder::encode(format_.kind, arrival.contents);
            arbitration.run_until(arrival.at);
            const Header header = read_header(format_, bytes).value_or(Header());
            are_sources_ ? arbitration.receive_from_source(arrival.line, header, bytes, arrival.at.ns())
                         : arbitration.receive_bytes(arrival.line, header, bytes);
        }
        arbitration.run_until(arbitration.now + kPatience * 2);
        Place place;
        for (const Arbitration::Decision& decision : arbitration.decisions) {
            if (std::string fault = follow(decision, place); !fault.empty()) {
                return fault + ", at " + std::to_string(decision.first) + " of day " + std::to_string(place.day);
            }
        }
        return place.day + 1 == days_.size() && place.next == days_.back().end
                   ? ""
                   : "it has stalled at " + std::to_string(place.next) + " of day " + std::to_string(place.day);
    }

private:
    static constexpr std::array kKinds = {Format::Kind::moldudp64, Format::Kind::iex_tp, Format::Kind::pitch,
                                          Format::Kind::xdp,       Format::Kind::miax,   Format::Kind::memx,
                                          Format::Kind::opra};
    static constexpr protocol::Duration kWait = protocol::Duration::ms(100);  // more than a datagram takes to fill
    static constexpr protocol::Duration kPatience = protocol::Duration::s(2);
    /// The first burst of a day has so many messages. The later ones come slowly enough for copies to be seconds late.
    static constexpr std::uint64_t kBurst = 120;

    /// All lines lose the numbers before `first`.
    struct Day {
        std::uint64_t first = 1;
        std::uint64_t end = 0;
    };
    struct Arrival {
        protocol::Time at;
        std::uint16_t line = 0;
        Contents contents;
    };
    struct Place {
        std::uint64_t day = 0;
        std::uint64_t next = 1;
        std::uint64_t heartbeats = 0;  ///< at `next`
    };

    [[nodiscard]] std::uint64_t day_us() const { return are_failovers_ ? 12'000'000 : 86'400'000'000; }

    /// When the exchange has the message before that number.
    [[nodiscard]] protocol::Time time_of(std::uint64_t day, std::uint64_t number) const {
        const std::uint64_t sent = number - days_[day].first;
        const std::uint64_t us =
            (day + 1) * day_us() + std::min(sent, kBurst) * 10 + (std::max(sent, kBurst) - kBurst) * 15'000;
        return protocol::Time::at_ns(static_cast<std::int64_t>(us * 1000));
    }

    void send_on(std::uint16_t line) {
        const std::uint64_t loss = are_failovers_ && random_.below(2) == 0 ? 0 : random_.below(4) * 8;
        const bool doubles = random_.below(4) == 0;
        // Line 1 is out from somewhere in the first day to somewhere in a later day's first burst.
        const bool has_outage = line == 1 && random_.below(2) == 0;
        // If it returned before the other line had shown a failover, its numbers would seem to continue the old run.
        const auto lag = protocol::Duration::us(static_cast<std::int64_t>(random_.below(3000)) +
                                                (has_outage && are_failovers_ ? 4000 : 0));
        const std::pair<std::uint64_t, std::uint64_t> out_from(0, 20 + random_.below(100));
        const std::uint64_t back_on = 1 + random_.below(days_.size() - 1);
        const std::pair out_until(back_on, days_[back_on].first + random_.below(kBurst));
        std::vector<Contents> brought;
        protocol::Time paused_until;
        for (std::uint64_t day = 0; day < days_.size(); ++day) {
            const std::uint64_t end = days_[day].end;
            for (std::uint64_t number = days_[day].first; number < end + (are_failovers_ ? 0 : 1);) {
                const auto count = static_cast<std::uint32_t>(std::min(1 + random_.below(6), end - number));
                const protocol::Time sent_at = time_of(day, number + count);
                const Contents contents{day + 1, number, count, static_cast<std::uint64_t>(sent_at.ns()), day};
                if (are_sources_ && number > days_[day].first + kBurst && random_.below(50) == 0) {
                    paused_until = sent_at + kWait * 3;
                }
                const protocol::Time at = std::max(sent_at + lag, paused_until);
                // A line that returned at the very number where it has stopped would only seem to be late.
                const bool seems_late = !brought.empty() && brought.back().day != day &&
                                        brought.back().number + brought.back().count == number;
                const bool is_out = has_outage && std::pair(day, number) >= out_from &&
                                    (std::pair(day, number) < out_until || seems_late);
                // Nothing could show that a day's end is lost, or that lines have missed the node's first numbers.
                const bool is_safe = number + count == end || (day == 0 && number == 1);
                if (!is_out && (is_safe || random_.below(100) >= loss)) {
                    arrivals_.insert(arrivals_.end(), doubles && !are_sources_ ? 2 : 1, {at, line, contents});
                    brought.push_back(contents);
                    for (std::uint64_t each = number; each < number + count; ++each) {
                        brought_.emplace(day, each);
                    }
                }
                if (!is_out && number > days_[day].first + kBurst && count != 0 && random_.below(10) == 0) {
                    replay(line, at, brought);
                }
                number += std::max(count, 1U);
            }
        }
    }

    /// A few datagrams in a row. Those of earlier days come only where a session or a send time shows that, and a send
    /// time does not count in a datagram that continues its line.
    void replay(std::uint16_t line, protocol::Time at, const std::vector<Contents>& brought) {
        const Contents& last = brought.back();
        const std::uint64_t today = static_cast<std::uint64_t>(at.ns()) / 1000 / day_us() - 1;
        std::size_t index = random_.below(brought.size());
        for (std::uint64_t left = 1 + random_.below(8); left != 0 && index != brought.size(); --left, ++index) {
            const Contents& old = brought[index];
            const bool shows_day = names_its_runs(format_) ||
                                   (send_time_end(format_) != SIZE_MAX && old.number != last.number + last.count);
            if (last.day == today && (shows_day || old.day == today)) {
                arrivals_.push_back({at, line, old});
            }
        }
    }

    [[nodiscard]] bool has_come(std::uint64_t day, std::uint64_t first, std::uint64_t last) const {
        const auto found = brought_.lower_bound({day, first});
        return found != brought_.end() && *found <= std::pair(day, last);
    }

    [[nodiscard]] std::string follow(const Arbitration::Decision& it, Place& place) const {
        using Kind = Arbiter::Step::Kind;
        if (it.kind == Kind::restart) {
            const bool is_right = place.day + 1 < days_.size() && place.next == days_[place.day].end &&
                                  it.last == place.next - 1 && it.first == 1;
            place = {.day = place.day + (is_right ? 1 : 0)};
            return is_right ? "" : "a wrong restart";
        }
        if (it.kind == Kind::gap) {
            const bool is_right = it.first == std::exchange(place.next, it.last + 1);
            return !is_right                                ? "a wrong gap"
                   : has_come(place.day, it.first, it.last) ? "a line has had a number of a gap"
                                                            : "";
        }
        // Only OPRA's messages have no lengths.
        const bool is_marked = format_.kind == Format::Kind::opra && it.first + it.repeated == place.next;
        if (it.first != place.next && !is_marked) {
            return "a message is repeated, or out of order";
        }
        const auto count = static_cast<std::uint32_t>(it.last - it.first);
        if (it.bytes !=
            Encoder::encode(format_.kind, {place.day + 1, it.first, count, sent_ns_of(format_, it.bytes), place.day})) {
            return "a datagram does not have the bytes of its numbers and its day";
        }
        place.next = it.last;
        place.heartbeats = count == 0 ? place.heartbeats + 1 : 0;
        return place.heartbeats > 1 ? "a heartbeat is published twice" : "";
    }

    protocol::Random random_;
    Format format_;
    bool are_sources_ = false;
    bool are_failovers_ =
        false;  ///< The days are seconds apart, and end without a heartbeat. Only send times show that.
    std::size_t lines_ = 0;
    std::vector<Day> days_;
    std::vector<Arrival> arrivals_;
    std::set<std::pair<std::uint64_t, std::uint64_t>> brought_;  ///< the days and numbers
};

/// The journal ends long before the last published datagram, and one line is still behind that. The line that is ahead
/// may be heard much later. If it has restarted, it is heard first, or it would pass for the late one.
inline std::string fault_after_damage(std::uint64_t seed) {
    protocol::Random random(seed);
    const std::uint64_t journaled = 100 + random.below(100);
    const std::uint64_t ahead = journaled + 50 + random.below(100);  // the first number that was not published
    const std::uint64_t session = 1 + random.below(2);
    const std::uint64_t quiet = session == 1 ? random.below(1500) : 0;  // in milliseconds
    const auto late = static_cast<std::uint16_t>(random.below(2));
    std::uint64_t behind = journaled - 20 + random.below(50);
    Arbitration lines(2);
    lines.arbiter().resume({Arbitration::timed_bytes(journaled, 0), {.session = 1, .number = journaled}, lines.now, 1},
                           journaled + 1, true);
    for (std::uint64_t step = 0; step != quiet + 100; ++step) {
        lines.run_until(lines.now + protocol::Duration::ms(1));
        if ((step % 100 == 0 && session == 1) || (step > quiet + 1 && behind < ahead)) {
            lines.receive(late, {.session = 1, .number = behind}, behind);
            ++behind;
        }
        if (const std::uint64_t number = ahead + step - quiet; step >= quiet) {
            lines.receive(late == 0 ? 1 : 0, {.session = session, .number = number}, number);
        }
    }
    lines.finish();
    std::uint64_t next = journaled + 1;
    std::uint64_t published = 0;
    for (const Arbitration::Decision& it : lines.decisions) {
        const bool is_datagram = it.kind == Arbiter::Step::Kind::publish;
        if (it.kind != Arbiter::Step::Kind::restart && (it.first != next || (is_datagram && it.first < ahead))) {
            return "number " + std::to_string(it.first) + " is repeated or out of place";
        }
        next = is_datagram ? it.last : it.kind == Arbiter::Step::Kind::gap ? it.last + 1 : it.first;
        published += is_datagram ? 1 : 0;
    }
    return published == 100 ? "" : "only " + std::to_string(published) + " datagrams are published";
}

/// Empty if the seeds up to `last` all pass.
inline std::string first_failing_feed(std::uint64_t last) {
    for (std::uint64_t seed = 1; seed <= last; ++seed) {
        if (const std::string fault = RandomFeed(seed).check(); !fault.empty()) {
            return "seed " + std::to_string(seed) + ": " + fault;
        }
        if (const std::string fault = TroubledFeed(seed).check(); !fault.empty()) {
            return "troubled seed " + std::to_string(seed) + ": " + fault;
        }
        if (const std::string fault = TradingDays(seed).check(); !fault.empty()) {
            return "days of seed " + std::to_string(seed) + ": " + fault;
        }
        if (const std::string fault = fault_after_damage(seed); !fault.empty()) {
            return "damage of seed " + std::to_string(seed) + ": " + fault;
        }
        if (const std::string fault = SourceBacklogs(seed).check(); !fault.empty()) {
            return "backlogs of seed " + std::to_string(seed) + ": " + fault;
        }
    }
    return "";
}

}  // namespace bowline::dataplane::ingest::test
