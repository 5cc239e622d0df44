#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <string>
#include <utility>
#include <vector>

#include "arbitration.hpp"
#include "dataplane/ingest/format_traits.hpp"
#include "protocol/random.hpp"

namespace bowline::dataplane::ingest::test {

/// One seed's feed, with a restart and an opening burst, as two sources have stored it. Their clocks differ. The merger
/// is given datagrams from the past, and must publish each of the others once, without a gap.
class SourceBacklogs {
public:
    explicit SourceBacklogs(std::uint64_t seed) : random_(seed), format_{kKinds[seed % kKinds.size()]} {
        skew_ns_ = one_of({-900'000, 100, 900'000}) * std::int64_t{1000};
        add(160, 1, 500);
        at_ = at_ + protocol::Duration::ms(one_of({10, 300, 5000}));
        restart_ = packets_.size();
        next_ = 1;
        packets_.push_back({at_, {.session = marks_its_ends(format_) ? 2U : 1U, .number = next_++}});
        add(250, 200, 1);
        add(one_of({6U, 60U, 180U}), 1, 500);
        add(5, 0, 2000);
        last_heartbeat_ = packets_.size() - 1;
        add(20, 1, 500);
    }

    /// The oracle. Returns the first promise that the arbiter breaks, or nothing.
    [[nodiscard]] std::string check() {
        const std::uint64_t trouble = random_.below(5);
        return trouble == 0 ? check_breaks() : trouble % 2 == 0 ? check_restarted_merger() : check_returning_source();
    }

private:
    static constexpr std::array kKinds = {Format::Kind::pitch, Format::Kind::miax, Format::Kind::moldudp64,
                                          Format::Kind::eobi, Format::Kind::custom};
    static constexpr protocol::Duration kWait = protocol::Duration::ms(10);
    static constexpr protocol::Duration kPatience = protocol::Duration::ms(200);

    struct Packet {
        protocol::Time at;
        Header header;
    };

    template <typename T>
    T one_of(std::initializer_list<T> choices) {
        return choices.begin()[random_.below(choices.size())];
    }
    void add(std::size_t packets, std::uint32_t count, std::int64_t apart_ms) {
        const bool has_sessions = marks_its_ends(format_);
        for (; packets != 0; --packets, next_ += count) {
            if (format_.has_unsequenced() && random_.below(2) == 0) {
                packets_.push_back({at_ + protocol::Duration::ms(apart_ms) / 2, {.count = 0, .is_unsequenced = true}});
            }
            at_ = at_ + protocol::Duration::ms(apart_ms);
            packets_.push_back(
                {at_, {.session = has_sessions && restart_ != 0 ? 2U : 1U, .number = next_, .count = count}});
        }
    }
    [[nodiscard]] Arbiter::Settings settings() const { return {kWait, kPatience, 0, format_, 2}; }
    [[nodiscard]] std::vector<std::byte> bytes_of(std::size_t packet) const {
        if (packets_[packet].header.is_unsequenced) {
            return Arbitration::timed_bytes(are_alike_ ? 0 : packet, 0);
        }
        return Arbitration::timed_bytes(packet, static_cast<std::uint64_t>(packets_[packet].at.ns()));
    }
    [[nodiscard]] std::int64_t stamp_of(std::uint16_t source, std::size_t packet) const {
        return packets_[packet].at.ns() + (source == 1 ? skew_ns_ : 0);
    }
    void deliver(Arbitration& merger, std::uint16_t source, std::size_t packet) const {
        merger.run_until(std::max(merger.now + protocol::Duration::us(1), packets_[packet].at));
        merger.receive_from_source(source, packets_[packet].header, bytes_of(packet), stamp_of(source, packet));
    }

    /// The first source has brought what the journal has. One or both are read again, from a second before its end.
    [[nodiscard]] std::string check_restarted_merger() {
        std::size_t last = one_of({restart_ - 2 + random_.below(6), restart_ + random_.below(250), last_heartbeat_,
                                   random_.below(packets_.size() - 10)});
        last += packets_[last].header.is_unsequenced ? 1U : 0U;
        Arbitration merger(2, settings());
        merger.now = packets_[last].at + protocol::Duration::s(one_of({1, 100, 20'000}));
        merger.arbiter().resume({bytes_of(last), packets_[last].header, merger.now, stamp_of(0, last)},
                                packets_[last].header.end());
        const std::int64_t from_ns = stamp_of(0, last) - kClockSkewMax.ns();
        std::vector<UnsequencedFilter::Journaled> journaled;
        for (std::size_t packet = 0; packet != last; ++packet) {
            if (packets_[packet].header.is_unsequenced && stamp_of(0, packet) >= from_ns - kClockSkewMax.ns()) {
                journaled.push_back({UnsequencedFilter::hash_of(bytes_of(packet)), stamp_of(0, packet)});
            }
        }
        merger.arbiter().resume_unsequenced(journaled, from_ns - kClockSkewMax.ns());
        const auto first = static_cast<std::uint16_t>(random_.below(2));
        const std::size_t lag = one_of({std::size_t{0}, std::size_t{40}, packets_.size()});
        for (std::size_t packet = 0; packet != packets_.size() + lag; ++packet) {
            for (const auto& [source, its] : {std::pair(first, packet), {first == 0 ? 1 : 0, packet - lag}}) {
                if (its < packets_.size() && stamp_of(source, its) >= from_ns) {
                    deliver(merger, source, its);
                }
            }
        }
        return follow(merger, last + 1);
    }

    /// The second source goes away early, and returns with all that it has stored after the first one has died.
    [[nodiscard]] std::string check_returning_source() {
        are_alike_ = skew_ns_ == 100'000;
        const std::size_t away_from = 1 + random_.below(40);
        const std::size_t dead_from =
            one_of({last_heartbeat_ + 1, restart_ + 10 + random_.below(packets_.size() - restart_ - 10)});
        Arbitration merger(2, settings());
        for (std::size_t packet = 0; packet != dead_from; ++packet) {
            deliver(merger, 0, packet);
            if (packet < away_from) {
                deliver(merger, 1, packet);
            }
        }
        merger.run_until(merger.now + protocol::Duration::s(one_of({1, 40, 4000, 20'000})));
        for (std::size_t packet = away_from; packet != packets_.size(); ++packet) {
            deliver(merger, 1, packet);
        }
        return follow(merger, 0);
    }

    /// Each source has a break at the restart, has one earlier, or dies before it.
    [[nodiscard]] std::string check_breaks() {
        const std::array breaks_at = {one_of({restart_, restart_ - 20}), one_of({restart_, restart_ - 20})};
        const std::size_t second_dead_from = one_of({restart_ - 5, packets_.size()});
        Arbitration merger(2, settings());
        for (std::size_t packet = 0; packet != packets_.size(); ++packet) {
            for (std::uint16_t source = 0; source != (packet < second_dead_from ? 2 : 1); ++source) {
                if (packet == breaks_at[source]) {
                    merger.arbiter().on_source_break(source);
                }
                deliver(merger, source, packet);
            }
        }
        const bool is_seen = breaks_at[0] != restart_ || (breaks_at[1] != restart_ && second_dead_from > restart_);
        if (std::string fault = follow(merger, 0); !fault.empty() || marks_its_ends(format_)) {
            return fault;
        }
        return std::ranges::any_of(merger.decisions, &Arbitration::Decision::is_end_unseen) == is_seen
                   ? "the end of the run is wrongly reported as seen or unseen"
                   : "";
    }

    [[nodiscard]] std::string follow(Arbitration& merger, std::size_t first) const {
        merger.run_until(merger.now + kPatience * 2);
        auto decision = merger.decisions.begin();
        const auto takes = [&](Arbiter::Step::Kind kind, std::uint64_t mark) {
            return decision != merger.decisions.end() && decision->kind == kind && (decision++)->mark == mark;
        };
        std::vector<std::uint64_t> unsequenced;
        for (std::size_t packet = first; packet != packets_.size(); ++packet) {
            if (packets_[packet].header.is_unsequenced) {
                unsequenced.push_back(are_alike_ ? 0 : packet);
            } else if ((packet == restart_ && !takes(Arbiter::Step::Kind::restart, 0)) ||
                       !takes(Arbiter::Step::Kind::publish, packet)) {
                return "something else comes in the place of packet " + std::to_string(packet);
            }
        }
        if (merger.unsequenced != unsequenced) {
            return "an unsequenced datagram is not published once";
        }
        return decision == merger.decisions.end() ? "" : "something follows the last packet";
    }

    protocol::Random random_;
    Format format_;
    std::int64_t skew_ns_ = 0;  ///< of the second source's clock
    std::vector<Packet> packets_;
    std::size_t restart_ = 0;  ///< the first packet of the second run
    std::size_t last_heartbeat_ = 0;
    bool are_alike_ = false;  ///< all unsequenced datagrams have the same bytes
    protocol::Time at_ = protocol::Time() + protocol::Duration::s(100);
    std::uint64_t next_ = 900'000;
};

}  // namespace bowline::dataplane::ingest::test
