#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <initializer_list>
#include <map>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "dataplane/ingest/arbiter.hpp"
#include "dataplane/large_buffer.hpp"
#include "protocol/check.hpp"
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
        std::uint64_t repeated = 0;  ///< of a datagram's numbers, as the arbiter has marked them
        std::vector<std::byte> bytes = {};
        bool is_end_unseen = false;
    };

    explicit Arbitration(std::size_t lines, protocol::Duration wait = protocol::Duration::ms(10),
                         std::size_t buffer_bytes = 1U << 20U)
        : Arbitration(lines, Arbiter::Settings{.wait = wait}, buffer_bytes) {}
    Arbitration(std::size_t lines, const Arbiter::Settings& settings, std::size_t buffer_bytes = 1U << 20U)
        : counters(lines),
          memory_(Arbiter::bytes_for(lines, buffer_bytes)),
          arbiter_(settings, memory_.bytes(), counters) {}

    /// Bytes that end with `mark`, and have a send time where `mdp3` and `eobi` look for one.
    static std::vector<std::byte> timed_bytes(std::uint64_t mark, std::uint64_t sent_ns) {
        std::vector<std::byte> bytes(40);
        std::memcpy(&bytes[4], &sent_ns, sizeof sent_ns);
        std::memcpy(&bytes[24], &sent_ns, sizeof sent_ns);
        std::memcpy(&bytes[32], &mark, sizeof mark);
        return bytes;
    }
    [[nodiscard]] Arbiter& arbiter() { return arbiter_; }

    /// The datagram's bytes are its `mark`, so two with one mark are copies.
    void receive(std::uint16_t line, const Header& header, std::uint64_t mark, std::size_t size = 8) {
        std::vector<std::byte> bytes(size);
        std::memcpy(&bytes[size - sizeof mark], &mark, sizeof mark);
        receive_bytes(line, header, bytes);
    }
    void receive_bytes(std::uint16_t line, const Header& header, std::span<const std::byte> bytes) {
        receive_datagram({bytes, header, now, now.ns(), line});
    }
    /// `stamp_ns`: when it has arrived at the source.
    void receive_from_source(std::uint16_t line, const Header& header, std::span<const std::byte> bytes,
                             std::int64_t stamp_ns) {
        if (const Datagram datagram{bytes, header, now, stamp_ns, line}; !arbiter_.passes_over(datagram, now.ns())) {
            receive_datagram(datagram);
        }
        arbiter_.on_source_heard(line, now);
    }
    void receive_datagram(const Datagram& datagram) {
        const std::uint16_t line = datagram.line;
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
    /// Nothing more arrives.
    void finish() {
        is_blocked = false;
        now = protocol::Time::never();
        if (arbiter_.has_waiting()) {
            serve();
        }
        BOWLINE_CHECK(!arbiter_.has_waiting());
    }
    void serve() {
        for (Arbiter::Step step = arbiter_.poll(now); step.kind != Arbiter::Step::Kind::none && !is_blocked;
             step = arbiter_.poll(now)) {
            step.kind == Arbiter::Step::Kind::publish
                ? note(step.datagram, step.first - step.datagram.header.number)
                : decisions.push_back({step.kind, step.first, step.last, 0, now, 0, {}, step.is_end_unseen});
            arbiter_.take(step);
        }
        arbiter_.check_invariants();
    }

    IngestCounters counters;
    std::vector<Decision> decisions;
    std::vector<std::uint64_t> unsequenced;  ///< the marks of those that were published
    protocol::Time now = protocol::Time::at_ns(1);
    bool is_blocked = false;  ///< the topic takes nothing

private:
    void note(const Datagram& datagram, std::uint64_t repeated = 0) {
        std::uint64_t mark = 0;
        const std::span<const std::byte> end = datagram.bytes.last(std::min(sizeof mark, datagram.bytes.size()));
        std::ranges::copy(end, std::as_writable_bytes(std::span(&mark, 1)).begin());
        if (datagram.header.is_unsequenced) {
            return unsequenced.push_back(mark);
        }
        decisions.push_back({Arbiter::Step::Kind::publish,
                             datagram.header.number,
                             datagram.header.end(),
                             mark,
                             now,
                             repeated,
                             {datagram.bytes.begin(), datagram.bytes.end()}});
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
        if (decision.first + decision.repeated != next || (decision.first != decision.last && decision.last <= next)) {
            return "a datagram is out of order, or repeats numbers without a mark";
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

/// One seed's exchange with two lossy lines, unsequenced datagrams, and one kind of trouble.
class TroubledFeed {
public:
    explicit TroubledFeed(std::uint64_t seed) : random_(seed), trouble_(static_cast<Trouble>(seed % 6)) {
        using enum Format::Kind;
        kind_ = trouble_ == Trouble::loops      ? mdp3
                : trouble_ == Trouble::failover ? eobi
                                                : one_of({moldudp64, pitch, mdp3, eobi});
        make_packets();
        const std::int64_t lag_us = trouble_ == Trouble::late_line ? one_of({50'000, 3'000'000, 7'000'000, 600'000'000})
                                                                   : one_of({20, 700, 3500});
        if (trouble_ == Trouble::resume) {
            journaled_ = 1 + random_.below(packets_.size() - 20);
            up_from_ = one_of({journaled_, journaled_ + random_.below(packets_.size() - 10 - journaled_)});
        }
        const auto fast = static_cast<std::uint16_t>(random_.below(2));
        send_on(fast, {});
        send_on(fast == 0 ? 1 : 0, protocol::Duration::us(lag_us));
        if (trouble_ == Trouble::retransmissions) {
            retransmit();
        }
        std::ranges::stable_sort(arrivals_, {}, &Arrival::at);
    }

    /// The oracle. Returns the first promise that the arbiter breaks, or nothing.
    [[nodiscard]] std::string check() const {
        const std::size_t extra = trouble_ == Trouble::retransmissions ? 1 : 0;
        Arbitration arbitration(2 + extra, {kWait, kWait * 10, extra, {kind_}});
        if (journaled_ != 0) {
            const Packet& last = packets_[journaled_ - 1];
            arbitration.arbiter().resume({bytes_of(journaled_ - 1), last.header, packets_[up_from_].at, last.at.ns()},
                                         last.header.end());
        }
        std::set<std::uint64_t> unsequenced;
        for (const Arrival& arrival : arrivals_) {
            arbitration.run_until(arrival.at);
            arbitration.receive_bytes(arrival.line, packets_[arrival.packet].header, bytes_of(arrival.packet));
            if (arrival.packet % 16 == 0 && arrival.line < 2 && trouble_ != Trouble::late_line) {
                arbitration.receive(arrival.line, {.count = 0, .is_unsequenced = true}, arrival.packet);
                unsequenced.insert(arrival.packet);
            }
        }
        arbitration.finish();
        std::ranges::sort(arbitration.unsequenced);
        return std::ranges::equal(arbitration.unsequenced, unsequenced)
                   ? follow(arbitration.decisions)
                   : "an unsequenced datagram is not published once";
    }

private:
    enum class Trouble : std::uint8_t { late_line, resume, retransmissions, loops, failover, last_after_outage };
    static constexpr protocol::Duration kWait = protocol::Duration::ms(10);
    struct Packet {
        protocol::Time at;
        Header header;
        std::uint64_t run = 0;
        std::uint64_t left = 0;  ///< the packets after it in its run
        bool is_due = false;     ///< it arrives in time
    };
    struct Arrival {
        protocol::Time at;
        std::uint16_t line = 0;
        std::size_t packet = 0;
    };

    template <typename T>
    T one_of(std::initializer_list<T> choices) {
        return choices.begin()[random_.below(choices.size())];
    }
    [[nodiscard]] std::vector<std::byte> bytes_of(std::size_t packet) const {
        return Arbitration::timed_bytes(packet, static_cast<std::uint64_t>(packets_[packet].at.ns()));
    }

    void make_packets() {
        const bool is_loop = trouble_ == Trouble::loops;
        const std::uint64_t loop = one_of({1U, 2U, 5U, 40U, 200U});
        const std::uint64_t runs = is_loop ? 4 + 200 / loop : trouble_ == Trouble::resume ? 2 : 1 + random_.below(4);
        const auto step = protocol::Duration::ms(trouble_ == Trouble::late_line ? 20 : is_loop ? one_of({1, 30}) : 1);
        protocol::Time at = protocol::Time::at_ns(1);
        for (std::uint64_t run = 0; run < runs; ++run) {
            // Without a session, a resumed ingest cannot tell a new run that has overtaken the old one's numbers.
            std::uint64_t number =
                run == 0 && !is_loop && (trouble_ == Trouble::resume || random_.below(2) == 0) ? 500'000 : 1;
            for (std::uint64_t left = is_loop ? loop : 150 + random_.below(200); left-- != 0; ++number) {
                at = at + step;
                packets_.push_back({at,
                                    {.session = kind_ == Format::Kind::moldudp64 ? run + 1 : 0,
                                     .number = number,
                                     .is_reset = kind_ == Format::Kind::eobi && number == 1},
                                    run,
                                    left});
            }
            if (!is_loop && trouble_ != Trouble::failover) {
                at = at + protocol::Duration::s(trouble_ == Trouble::late_line ? one_of({0, 2, 100}) : 100);
            }
        }
        packets_.back().header.number += trouble_ == Trouble::last_after_outage ? 50'000U : 0U;
    }

    void send_on(std::uint16_t line, protocol::Duration lag) {
        const std::uint64_t loss = random_.below(4) * 8;
        std::size_t brought = 0;
        for (std::size_t index = 0; index < packets_.size(); ++index) {
            Packet& packet = packets_[index];
            protocol::Duration delay = lag;
            if (trouble_ == Trouble::failover && packet.left < 3 && packet.run != packets_.back().run) {
                delay = delay + protocol::Duration::us(one_of({3500, 6000, 30'000}));
            }
            // If the fast line lost a loop's length in a row, its numbers would seem to go on.
            const bool would_hide_loop = lag == protocol::Duration() && packet.header.number + packet.left > 1 &&
                                         packet.header.number == packets_[brought].header.number;
            const bool is_safe =
                index == 0 || would_hide_loop || (trouble_ == Trouble::retransmissions && packet.left == 0);
            if (packet.at + delay >= packets_[up_from_].at && (is_safe || random_.below(100) >= loss)) {
                arrivals_.push_back({packet.at + delay, line, index});
                brought = index;
                packet.is_due = packet.is_due || (delay == lag && lag < kWait && index >= up_from_);
            }
        }
    }

    /// Most of what both lines have lost, and some that other customers have asked for.
    void retransmit() {
        for (std::size_t index = 0; index < packets_.size(); ++index) {
            if (random_.below(10) < (packets_[index].is_due ? 1U : 8U)) {
                arrivals_.push_back({packets_[index].at + kWait * one_of({3, 5, 9}), 2, index});
                packets_[index].is_due = true;
            }
        }
    }

    [[nodiscard]] std::string follow(const std::vector<Arbitration::Decision>& decisions) const {
        std::size_t index = journaled_;
        const Packet* before = index != 0 ? &packets_[index - 1] : packets_.data();
        std::uint64_t next = index != 0 ? before->header.end() : before->header.number;
        unsigned restarts = 0;
        const auto skips_due = [&](std::size_t end) {
            return std::ranges::any_of(std::span(packets_).first(end).subspan(index), &Packet::is_due);
        };
        for (const Arbitration::Decision& it : decisions) {
            const std::string where = ", at " + std::to_string(it.first) + " after packet " + std::to_string(index);
            if (it.kind == Arbiter::Step::Kind::restart) {
                ++restarts;
                next = 1;
            }
            if (it.first != next) {
                return "a number is repeated, or neither published nor reported" + where;
            }
            if (it.kind == Arbiter::Step::Kind::gap) {
                next = it.last + 1;
            } else if (it.kind == Arbiter::Step::Kind::publish) {
                if (it.mark < index || skips_due(it.mark)) {
                    return "a datagram is repeated, or one that came in time is lost" + where;
                }
                const Packet& packet = packets_[it.mark];
                if (restarts != (packet.run == before->run ? 0U : 1U)) {
                    return "a restart is invented or missed" + where;
                }
                before = &packet;
                index = it.mark + 1;
                next = it.last;
                restarts = 0;
            }
        }
        return skips_due(packets_.size()) ? "it has stalled at packet " + std::to_string(index) : "";
    }

    protocol::Random random_;
    Trouble trouble_;
    Format::Kind kind_ = Format::Kind::none;
    std::vector<Packet> packets_;
    std::vector<Arrival> arrivals_;
    std::size_t journaled_ = 0;  ///< the packets that an earlier process has published
    std::size_t up_from_ = 0;    ///< the packet at whose time the node starts
};

}  // namespace bowline::dataplane::ingest::test
