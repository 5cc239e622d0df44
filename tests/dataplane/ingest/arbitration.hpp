#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "dataplane/ingest/arbiter.hpp"
#include "dataplane/large_buffer.hpp"
#include "protocol/random.hpp"

namespace bowline::dataplane::ingest::test {

/// An arbiter with its memory, and a record of what it has decided.
class Arbitration {
public:
    struct Decision {
        Arbiter::Step::Kind kind = Arbiter::Step::Kind::none;
        std::uint64_t first = 0;  ///< of a datagram: its number
        std::uint64_t last = 0;   ///< likewise: its end
        std::uint64_t mark = 0;   ///< that the datagram was sent with
        protocol::Time at;
    };

    explicit Arbitration(std::size_t lines, protocol::Duration wait = protocol::Duration::ms(10),
                         std::size_t buffer_bytes = 1U << 20U)
        : counters(lines),
          memory_(Arbiter::bytes_for(lines, buffer_bytes)),
          arbiter_({.wait = wait}, memory_.bytes(), counters) {}

    /// The datagram's bytes are its `mark`, so two with one mark are copies.
    void receive(std::uint16_t line, const Header& header, std::uint64_t mark, std::size_t size = 8) {
        std::vector<std::byte> bytes(size);
        std::memcpy(bytes.data(), &mark, sizeof mark);
        const Datagram datagram{bytes, header, now, now.ns(), line};
        if (!is_blocked && arbiter_.take_if_next(datagram)) {
            counters.lines[line].wins.add();
            return note(datagram);
        }
        if (arbiter_.on_datagram(datagram)) {
            is_blocked ? arbiter_.keep(datagram) : (note(datagram), arbiter_.on_published(datagram));
        }
        serve();
    }
    /// Serves each deadline on the way.
    void run_until(protocol::Time time) {
        while (!is_blocked && arbiter_.deadline() <= time) {
            now = std::max(now, arbiter_.deadline());
            serve();
        }
        now = time;
    }
    void serve() {
        for (Arbiter::Step step = arbiter_.poll(now); step.kind != Arbiter::Step::Kind::none && !is_blocked;
             step = arbiter_.poll(now)) {
            step.kind == Arbiter::Step::Kind::publish ? note(step.datagram)
                                                      : decisions.push_back({step.kind, step.first, step.last, 0, now});
            arbiter_.take(step);
        }
        arbiter_.check_invariants();
    }

    IngestCounters counters;
    std::vector<Decision> decisions;
    protocol::Time now = protocol::Time::at_ns(1);
    bool is_blocked = false;  ///< the topic takes nothing

private:
    void note(const Datagram& datagram) {
        std::uint64_t mark = 0;
        std::memcpy(&mark, datagram.bytes.data(), sizeof mark);
        decisions.push_back({Arbiter::Step::Kind::publish, datagram.header.number, datagram.header.end(), mark, now});
    }

    LargeBuffer memory_;
    Arbiter arbiter_;
};

/// One seed's exchange and network. The exchange has several runs of numbers, with or without sessions. Each line lags
/// by less than the wait, loses and duplicates datagrams, may pack the messages differently, and has wild datagrams.
class RandomFeed {
public:
    explicit RandomFeed(std::uint64_t seed) : random_(seed), lines_(1 + random_.below(3)) {
        const bool has_sessions = random_.below(2) == 0;
        const std::uint64_t runs = 1 + random_.below(3);
        for (std::uint64_t run = 0; run < runs; ++run) {
            ends_.push_back(300 + random_.below(600));
        }
        const std::uint64_t packing = random_.next();
        const bool packs_alike = random_.below(3) != 0;
        for (std::size_t line = 0; line < lines_; ++line) {
            send_on(static_cast<std::uint16_t>(line), protocol::Random(packs_alike ? packing : random_.next()),
                    has_sessions);
        }
        std::ranges::stable_sort(arrivals_, {}, &Arrival::at);
    }

    /// The oracle. Returns the first promise that the arbiter breaks, or nothing.
    [[nodiscard]] std::string check() const {
        Arbitration arbitration(lines_, kWait);
        for (const Arrival& arrival : arrivals_) {
            arbitration.run_until(arrival.at);
            arbitration.receive(arrival.line, arrival.header, arrival.mark);
        }
        arbitration.run_until(arbitration.now + kWait * 2);
        std::uint64_t run = 0;
        std::uint64_t next = 1;
        for (const Arbitration::Decision& decision : arbitration.decisions) {
            if (std::string fault = follow(decision, run, next); !fault.empty()) {
                return fault + ", at " + std::to_string(decision.first) + " of run " + std::to_string(run);
            }
        }
        return run + 1 == ends_.size() && next == ends_.back() ? "" : "it has stalled at " + std::to_string(next);
    }

private:
    static constexpr protocol::Duration kWait = protocol::Duration::ms(10);
    static constexpr protocol::Duration kPerNumber = protocol::Duration::us(100);
    static constexpr std::uint64_t kWild = UINT64_MAX;
    struct Arrival {
        protocol::Time at;
        std::uint16_t line = 0;
        Header header;
        std::uint64_t mark = 0;  ///< run, number and count
    };

    void send_on(std::uint16_t line, protocol::Random packing, bool has_sessions) {
        const protocol::Duration lag = protocol::Duration::us(static_cast<std::int64_t>(random_.below(4000)));
        const std::uint64_t loss = random_.below(4) * 8;
        for (std::uint64_t run = 0; run < ends_.size(); ++run) {
            const protocol::Time begin =
                protocol::Time::at_ns(1) + protocol::Duration::ms(200) * static_cast<std::int64_t>(run);
            for (std::uint64_t number = 1; number < ends_[run];) {
                const auto count = static_cast<std::uint32_t>(std::min(packing.below(6), ends_[run] - number));
                const Header header{.session = has_sessions ? run + 1 : 0, .number = number, .count = count};
                const protocol::Time at = begin + kPerNumber * static_cast<std::int64_t>(header.end()) + lag;
                // Nothing could show that the ends of a run are lost. Its beginning has to be told from a copy.
                const bool is_safe = number < 12 || header.end() == ends_[run];
                if (is_safe || random_.below(100) >= loss) {
                    const Arrival arrival{at, line, header, run << 48U | number << 8U | count};
                    arrivals_.insert(arrivals_.end(), random_.below(20) == 0 ? 2 : 1, arrival);
                    for (std::uint64_t brought = number; brought < header.end(); ++brought) {
                        auto& first = first_arrivals_.try_emplace({run, brought}, at).first->second;
                        first = earlier(first, at);
                    }
                }
                if (!is_safe && random_.below(100) == 0) {
                    const bool is_foreign = has_sessions && random_.below(2) == 0;
                    const Header wild{.session = is_foreign ? random_.next() : header.session,
                                      .number = 100'000 + random_.below(kNumberMax / 2)};
                    arrivals_.push_back({at, line, wild, kWild});
                }
                number = header.end();
            }
        }
    }

    [[nodiscard]] std::string follow(const Arbitration::Decision& decision, std::uint64_t& run,
                                     std::uint64_t& next) const {
        using Kind = Arbiter::Step::Kind;
        if (decision.kind == Kind::restart) {
            const bool is_right =
                run + 1 < ends_.size() && next == ends_[run] && decision.last == next - 1 && decision.first == 1;
            ++run;
            next = 1;
            return is_right ? "" : "a wrong restart";
        }
        if (decision.kind == Kind::gap) {
            const auto arrived = first_arrivals_.lower_bound({run, decision.first});
            const bool is_right = decision.first == std::exchange(next, decision.last + 1) && next < ends_[run];
            return !is_right                                         ? "a wrong gap"
                   : arrived->first <= std::pair(run, decision.last) ? "a line has had a number of a gap"
                                                                     : "";
        }
        if (decision.mark == kWild || decision.mark >> 48U != run) {
            return "a wild datagram, or one of another run, is published";
        }
        if (decision.first > next ||
            (decision.first == decision.last ? decision.first != next : decision.last <= next)) {
            return "a datagram is out of order, or published twice";
        }
        if (decision.last > next && decision.at > first_arrivals_.at({run, next}) + kWait) {
            return "a datagram has waited too long";
        }
        next = decision.last;
        return "";
    }

    protocol::Random random_;
    std::size_t lines_;
    std::vector<std::uint64_t> ends_;  ///< by run
    std::vector<Arrival> arrivals_;
    std::map<std::pair<std::uint64_t, std::uint64_t>, protocol::Time> first_arrivals_;  ///< by run and number
};

/// Empty if the seeds up to `last` all pass.
inline std::string first_failing_feed(std::uint64_t last) {
    for (std::uint64_t seed = 1; seed <= last; ++seed) {
        if (const std::string fault = RandomFeed(seed).check(); !fault.empty()) {
            return "seed " + std::to_string(seed) + ": " + fault;
        }
    }
    return "";
}

}  // namespace bowline::dataplane::ingest::test
