#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <random>
#include <span>
#include <string>
#include <utility>

#include "bowline/engine.hpp"
#include "bowline/sender.hpp"
#include "payload.hpp"
#include "record.hpp"

namespace chaos {

// The program also builds against releases that lack these, to show what the checker makes of them.
template <typename Peer>
concept Withdraws = requires(Peer peer) {
    peer.withdraw(1);
};
template <typename Status>
concept TellsHandled = requires(Status status) {
    status.handled;
};
template <typename Sender>
concept HasWatermarks = requires(Sender sender) {
    sender.handled();
};

/// A state that ends by itself. Any thread.
class Spell {
public:
    void cast(std::chrono::milliseconds length) { until_ = Clock::now() + length; }
    [[nodiscard]] bool lasts() const { return Clock::now() < until_.load(); }

private:
    std::atomic<Clock::time_point> until_{};
};

/// What the threads of a process share.
struct Process {
    Record record;
    std::string name;
    std::uint32_t life = 0;
    std::uint32_t seed = 0;
    Spell slow = {};
    Spell throwing = {};
    Spell withdrawing = {};
    std::atomic<bool> draining{false};
    std::atomic<bool> stopping{false};
};

class Dice {
public:
    explicit Dice(std::uint32_t seed) : source_(seed) {}
    std::uint32_t below(std::uint32_t limit) { return static_cast<std::uint32_t>(source_() % limit); }
    bool one_in(std::uint32_t chances) { return below(chances) == 0; }

private:
    std::mt19937 source_;
};

/// One series of messages to a peer, through the Peer itself or through a Sender, and all that is said about it. It
/// sends in bursts. When the process drains, it sends one message at a time until one has been handled.
///
/// Thread: the one that may send through its Peer or Sender.
class Lane {
public:
    Lane(Process& process, std::string peer, std::uint32_t id, std::uint32_t seed)
        : process_(process), peer_(std::move(peer)), id_(id), dice_(seed) {}

    void step(bowline::Peer& peer) {
        watch(peer);
        send([&](std::span<const std::byte> bytes) { return send_somehow(peer, bytes); });
        withdraw_some(peer);
    }
    void step(bowline::Sender& sender) {
        watch(sender);
        send([&](std::span<const std::byte> bytes) { return sender.send(bytes); });
    }

    void watch(const bowline::Peer& peer) {
        // An engine that has stopped has an empty status.
        if (const bowline::PeerStatus status = peer.status(); status.sent != 0 || !process_.stopping) {
            note_marks(marks_of(status));
        }
    }
    void watch(bowline::Sender& sender) {
        // Before the reports are taken, since a watermark must not pass a message whose report still waits.
        note_marks(marks_of_sender(sender));
        while (const std::optional<bowline::Sender::Report> report = sender.take_report()) {
            on_report(report->first, report->last, report->certainty);
        }
    }

    void on_report(std::uint64_t first, std::uint64_t last, bowline::Certainty certainty) {
        process_.record.note("reported", peer_, id_, first, last,
                             certainty == bowline::Certainty::undelivered ? "undelivered" : "uncertain");
        if (first <= probe_ && probe_ <= last) {
            probe_ = 0;
        }
    }

    /// Any thread.
    [[nodiscard]] bool is_drained() const { return is_drained_; }

private:
    struct Marks {
        std::uint64_t sent = 0;
        std::optional<std::uint64_t> acknowledged = {};
        std::optional<std::uint64_t> handled = {};

        bool operator==(const Marks&) const = default;
    };

    template <typename Status>
    static Marks marks_of(const Status& status) {
        if constexpr (TellsHandled<Status>) {
            return {status.sent, status.acknowledged, status.handled};
        } else {
            return {status.sent, status.acknowledged};
        }
    }
    template <typename Sender>
    Marks marks_of_sender(Sender& sender) const {
        if constexpr (HasWatermarks<Sender>) {
            const std::uint64_t handled = sender.handled();  // first, or it could overtake the other meanwhile
            return {latest_, sender.acknowledged(), handled};
        } else {
            return {latest_};
        }
    }

    void note_marks(const Marks& marks) {
        const auto word = [](std::optional<std::uint64_t> mark) { return mark ? std::to_string(*mark) : "-"; };
        if (marks != std::exchange(marks_, marks)) {
            process_.record.note("marks", peer_, id_, marks.sent, word(marks.acknowledged), word(marks.handled));
        }
        is_drained_ = probe_ != 0 && marks.handled.value_or(marks.acknowledged.value_or(marks.sent)) == marks.sent;
    }

    template <typename Offer>
    void send(const Offer& offer) {
        if (Clock::now() < next_burst_) {
            return;
        }
        next_burst_ = Clock::now() + std::chrono::milliseconds(dice_.below(80));
        if (process_.draining) {
            if (probe_ == 0 && send_one(offer)) {
                probe_ = latest_;
            }
            return;
        }
        for (std::uint32_t left = 1 + dice_.below(dice_.one_in(10) ? 300 : 20); left > 0 && send_one(offer);) {
            --left;
        }
    }

    template <typename Offer>
    bool send_one(const Offer& offer) {
        // Most share a packet with others, some fill one, and a few take several.
        const std::uint32_t most = dice_.one_in(50) ? 30'000 : dice_.one_in(8) ? 2'000 : 100;
        const Label label{process_.life, id_, serial_ + 1, std::uint32_t{sizeof(Label)} + dice_.below(most)};
        const bowline::SendResult result = offer(make_payload(label, process_.name, peer_));
        if (result) {
            latest_ = result.number;
            process_.record.note("sent", peer_, id_, ++serial_, result.number);
        } else if (std::ranges::count(kRefusals, result.status) == 0) {
            process_.record.note("error", "send to", peer_, "returned", bowline::to_string(result.status));
        }
        return result.accepted();
    }

    bowline::SendResult send_somehow(bowline::Peer& peer, std::span<const std::byte> bytes) {
        if (dice_.one_in(4)) {
            return peer.send_pieces({bytes.first(sizeof(Label)), bytes.subspan(sizeof(Label))});
        }
        if (dice_.one_in(3) && bytes.size() <= peer.claim_max()) {
            bowline::SendStatus why{};
            std::optional<bowline::Claim> claim = peer.try_claim(bytes.size(), &why);
            if (!claim) {
                return {.status = why};
            }
            std::ranges::copy(bytes, claim->bytes().begin());
            return claim->commit();
        }
        return peer.send(bytes);
    }

    /// Tries recent messages, whether they wait, have left or have been reported.
    template <typename Peer>
    void withdraw_some(Peer& peer) {
        if constexpr (Withdraws<Peer>) {
            for (int tries = 0; tries < 3 && process_.withdrawing.lasts(); ++tries) {
                const std::uint64_t back = dice_.below(dice_.one_in(3) ? 300 : 10);
                if (back < latest_ && peer.withdraw(latest_ - back)) {
                    process_.record.note("withdrew", peer_, latest_ - back);
                }
            }
        }
    }

    static constexpr std::array kRefusals{bowline::SendStatus::back_pressured, bowline::SendStatus::excluded,
                                          bowline::SendStatus::closed};

    Process& process_;
    std::string peer_;
    std::uint32_t id_;
    Dice dice_;
    Clock::time_point next_burst_ = Clock::now() + std::chrono::milliseconds(dice_.one_in(2) ? 0 : 200);
    std::uint32_t serial_ = 0;
    std::uint64_t latest_ = 0;  ///< the number of the last accepted message
    std::uint64_t probe_ = 0;   ///< the number of the last message while draining; 0 once it has been reported
    Marks marks_;
    std::atomic<bool> is_drained_{false};
};

}  // namespace chaos
