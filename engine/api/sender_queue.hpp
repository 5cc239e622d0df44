#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <cstring>
#include <deque>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "bowline/sender.hpp"
#include "dataplane/copy_message.hpp"
#include "dataplane/send_ring.hpp"
#include "engine/api/ownership.hpp"
#include "engine/api/rejection.hpp"
#include "engine/threads/alarm.hpp"
#include "engine/threads/futex_alarm.hpp"
#include "os/cycle_clock.hpp"
#include "os/wall_clock.hpp"

namespace bowline::detail {

/// What a Sender shares with the engine's owner, who moves its messages into the peer's stream or the topic.
///
/// A message gets its number in that stream only then, so the sender has numbers of its own. The owner remembers how
/// the two correspond until the peer has handled them, and translates the reports and watermarks.
class SenderQueue {
public:
    static constexpr std::size_t kReportsMost = 1024;

    /// The peer or topic, as an error describes it. It is a copy, because the queue may outlive the engine.
    struct Target {
        SendLimits limits;
        std::string name;
    };
    /// What a queue for a topic needs to know of it.
    struct TopicLimits {
        std::size_t keyed_message_max = 0;
        bool is_stamped = false;
        bool is_journaled = false;
    };
    /// What is queued with a message for a topic.
    struct TopicHeader {
        std::uint64_t key = 0;
        std::int64_t stamp = 0;  ///< ns since 1970
        bool is_keyed = false;
        bool retires_key = false;
    };

    /// With `expire_after`, each message is queued with its time.
    SenderQueue(std::size_t bytes, std::size_t message_max, std::shared_ptr<engine::Alarm> alarm,
                std::chrono::nanoseconds expire_after = {}, std::optional<TopicLimits> topic = {})
        : ring_(bytes),
          expire_after_(expire_after),
          topic_(topic),
          header_bytes_(topic                      ? sizeof(TopicHeader)
                        : expire_after.count() > 0 ? sizeof(Stamp)
                                                   : 0),
          target_{{.queued_max = std::min(message_max, ring_.message_max() - header_bytes_)}, {}},
          alarm_(std::move(alarm)) {}
    [[nodiscard]] bool is_usable() const { return ring_.is_usable(); }
    /// Call this before the queue is shared.
    void set_target(std::string_view name, SendLimits limits) {
        limits.queued_max = target_.limits.queued_max;
        target_ = {limits, std::string(name)};
    }
    [[nodiscard]] const Target& target() const { return target_; }

    // — sender —

    template <bool kRetiresKey = false>
    SendResult push(std::span<const std::byte> bytes, std::optional<std::uint64_t> key = {}) {
        if (const SendStatus status = status_.load();
            status != SendStatus::accepted && (status != kAskHold || !try_end_hold())) {
            return {.status = status};
        }
        if (key && !topic_) {
            return {.status = SendStatus::too_many_keys};
        }
        if (bytes.size() > target_.limits.queued_max || (key && bytes.size() > topic_->keyed_message_max)) {
            return {.status = SendStatus::too_large};
        }
        std::byte* const room = ring_.try_claim(header_bytes_ + bytes.size());
        if (room == nullptr) {
            return {.status = SendStatus::back_pressured};
        }
        if (topic_) {
            const TopicHeader header{key.value_or(0), kRetiresKey || topic_->is_stamped ? os::unix_time_ns() : 0,
                                     key.has_value(), kRetiresKey};
            std::memcpy(room, &header, sizeof header);
        } else if (header_bytes_ != 0) {
            const Stamp now = stamp_now();
            std::memcpy(room, &now, sizeof now);
        }
        dataplane::copy_message(room + header_bytes_, bytes.data(), bytes.size());
        ring_.commit(header_bytes_ + bytes.size());
        alarm_->ring_if_may_sleep();
        return {.status = SendStatus::accepted, .number = ++pushed_};
    }
    /// Sleeps while there is no room. A negative timeout never expires.
    template <bool kRetiresKey = false>
    SendResult push_within(std::span<const std::byte> bytes, std::chrono::nanoseconds timeout,
                           std::optional<std::uint64_t> key = {}) {
        SendResult sent = push<kRetiresKey>(bytes, key);
        if (sent.status != SendStatus::back_pressured || timeout.count() == 0 || thread_token() == owner_ ||
            reports_.is_holding) {
            return sent;
        }
        const Stamp began = stamp_now();
        for (std::int64_t left_ns = 1; sent.status == SendStatus::back_pressured && left_ns > 0;) {
            room_.arm();
            sent = push<kRetiresKey>(bytes, key);
            left_ns = timeout.count() < 0 ? INT64_MAX : timeout.count() - (stamp_now() - began);
            left_ns = reports_.is_holding ? 0 : left_ns;
            room_.sleep(protocol::Duration::ns(sent.status == SendStatus::back_pressured ? left_ns : 0));
        }
        return sent;
    }
    std::optional<Sender::Report> take_report() {
        if (ended_.load(std::memory_order_acquire) && taken_ < pushed_) {
            // Reported from this side, because a push can race with the end.
            add_report({.first = std::exchange(taken_, pushed_) + 1, .last = pushed_});
        }
        if (!reports_.any.load(std::memory_order_relaxed)) {
            return std::nullopt;
        }
        const std::lock_guard lock(reports_.mutex);
        const Sender::Report report = reports_.list.front();
        reports_.list.pop_front();
        reports_.any.store(!reports_.list.empty(), std::memory_order_relaxed);
        return report;
    }
    std::uint64_t acknowledged() { return show(acknowledged_, told_.acknowledged); }
    /// Whoever asks is waiting for the journal, if there is one.
    std::uint64_t handled() {
        const std::uint64_t number = show(handled_, told_.handled);
        if (topic_ && topic_->is_journaled && number < pushed_ && std::exchange(told_.awaited, pushed_) != pushed_) {
            awaits_sync_ = true;
            alarm_->ring();
        }
        return number;
    }
    void abandon() { abandoned_.store(true, std::memory_order_release); }

    // — owner —

    /// Only a change is written, since the sender reads this cache line.
    void set_owner(const void* thread) {
        if (owner_.load(std::memory_order_relaxed) != thread) [[unlikely]] {
            owner_ = thread;
        }
    }

    /// For `on_undelivered = hold`: once a message has been given up, the queue sends nothing until the sender has
    /// taken the reports of all that it has pushed (R12). Call before the first set_status().
    void hold_after_reports() { reports_.may_hold = true; }
    /// During such a hold, reports what is queued. Returns true then, and feed() must not follow.
    bool report_if_held() {
        if (!reports_.is_holding) [[likely]] {
            return false;
        }
        // The hold cannot end while a message is queued.
        for (dataplane::SendRing::Record record; ring_.front(record) && reports_.is_holding; ring_.pop(record)) {
            ++taken_;
            add_report({.first = taken_, .last = taken_});
        }
        room_.ring();
        return true;
    }
    /// Passes up to `limit` messages to `offer(bytes, age)`, which returns a SendResult. False on back-pressure.
    template <typename Offer>
    bool feed(std::size_t limit, Offer&& offer) {
        const std::uint64_t before = ring_.taken();
        bool has_room = true;
        ring_.look();
        for (dataplane::SendRing::Record record; limit > 0 && ring_.front_seen(record); --limit) {
            const std::chrono::nanoseconds age = age_of(record);
            const bool has_expired = expire_after_.count() > 0 && age >= expire_after_;
            const SendResult sent =
                has_expired ? SendResult() : offer(std::span(record.bytes, record.size).subspan(header_bytes_), age);
            if (sent.status == SendStatus::back_pressured) {
                has_room = false;
                break;
            }
            ring_.pop(record);
            const std::uint64_t shift = sent.number - ++taken_;
            if (!sent) {
                const bool holds = reports_.may_hold && !has_expired;
                add_report({.first = taken_, .last = taken_}, holds);
                if (holds) {
                    report_if_held();
                    break;
                }
            } else if (!runs_.empty() && runs_.back().last + 1 == sent.number && runs_.back().shift == shift) {
                ++runs_.back().last;
            } else {
                runs_.push_back({.first = sent.number, .last = sent.number, .shift = shift});
            }
        }
        if (ring_.taken() != before) {
            room_.ring();
        }
        return has_room;
    }
    /// Of a message that feed() is passing on, in a queue for a topic.
    [[nodiscard]] static TopicHeader header_of(std::span<const std::byte> message) {
        TopicHeader header;
        std::memcpy(&header, message.data() - sizeof header, sizeof header);
        return header;
    }
    /// The stream's messages first..last were given up. `holds`: a hold begins if one of them is this sender's.
    void on_undelivered(std::uint64_t first, std::uint64_t last, Certainty certainty, bool holds = false) {
        if (forgotten_.last != 0 && first <= forgotten_.last) {
            // Which of those were this sender's is no longer known, so it reports as many as there can have been.
            const std::uint64_t own_last = forgotten_.last - forgotten_.shift;
            add_report({own_last - std::min(own_last - 1, forgotten_.last - first), own_last, Certainty::uncertain});
        }
        for (const Run& run : runs_) {
            if (run.first <= last && first <= run.last) {
                add_report({std::max(first, run.first) - run.shift, std::min(last, run.last) - run.shift, certainty},
                           holds);
            }
        }
    }
    /// The stream's watermarks. Reports of messages up to them have been passed to on_undelivered().
    /// `is_revocable`: a handled message may still be given up, as by a forced leader.
    void on_progress(std::uint64_t acknowledged, std::uint64_t handled, bool is_revocable = false) {
        while (runs_.size() > (is_revocable ? kRevocableRuns : 0) && runs_.front().last <= handled) {
            if (is_revocable) {
                forgotten_ = runs_.front();
            }
            runs_.pop_front();
        }
        publish(acknowledged_, acknowledged);
        publish(handled_, handled);
    }
    /// Anything but `accepted` makes push() refuse with it.
    void set_status(SendStatus status) {
        status = reports_.may_hold && status == SendStatus::accepted ? kAskHold : status;
        if (status_.load(std::memory_order_relaxed) != status) {
            status_.store(status);
            room_.ring();
        }
    }
    /// The owner's last call.
    void end() {
        set_status(SendStatus::closed);
        ended_.store(true, std::memory_order_release);
    }
    /// Whether the sender waits for the journal. That lasts until take_sync_request() finds nothing queued.
    [[nodiscard]] bool awaits_sync() const { return awaits_sync_.load(std::memory_order_relaxed); }
    [[nodiscard]] bool take_sync_request() {
        const bool was_made = awaits_sync() && awaits_sync_.exchange(false);
        if (was_made && !empty()) {
            awaits_sync_ = true;
        }
        return was_made;
    }
    [[nodiscard]] bool empty() const { return ring_.empty(); }
    /// Whether all that has left the queue has been handled or reported, and the watermarks say so.
    [[nodiscard]] bool is_settled() const {
        return runs_.empty() && handled_.load(std::memory_order_relaxed) == taken_;
    }
    [[nodiscard]] bool is_idle() const { return !ring_.poll() && !abandoned_.load(std::memory_order_relaxed); }
    [[nodiscard]] bool is_finished() const { return abandoned_.load(std::memory_order_acquire) && empty(); }

private:
    /// Messages that are consecutive in both numberings.
    struct Run {
        std::uint64_t first;  ///< in the stream
        std::uint64_t last;
        std::uint64_t shift;  ///< the stream's number minus the sender's, modulo 2^64
    };

    struct Reports {
        std::atomic<bool> any{false};
        std::atomic<bool> is_holding{false};  ///< changes only under the mutex
        bool may_hold = false;
        std::mutex mutex;  ///< guards `list`
        std::deque<Sender::Report> list;
    };
    /// The last numbers that the sender has been shown, and that it has asked the journal for.
    struct Told {
        std::uint64_t acknowledged = 0;
        std::uint64_t handled = 0;
        std::uint64_t awaited = 0;
    };

    static constexpr std::size_t kRevocableRuns = 1024;
    /// In `status_`, stands for `accepted` unless there is a hold. Other queues thus never look for one.
    static constexpr SendStatus kAskHold = SendStatus::back_pressured;

    using Stamp = std::int64_t;  ///< nanoseconds of the monotonic clock

    static Stamp stamp_now() { return static_cast<Stamp>(os::CycleClock::monotonic_ns()); }
    [[nodiscard]] std::chrono::nanoseconds age_of(const dataplane::SendRing::Record& record) const {
        if (expire_after_.count() <= 0) {
            return {};
        }
        Stamp stamp = 0;
        std::memcpy(&stamp, record.bytes, sizeof stamp);
        return std::chrono::nanoseconds(stamp_now() - stamp);
    }
    /// Sets a watermark to before the first of the sender's messages that lies behind `number` in the stream.
    void publish(std::atomic<std::uint64_t>& watermark, std::uint64_t number) {
        const auto run = std::ranges::partition_point(runs_, [number](const Run& it) { return it.last <= number; });
        const std::uint64_t own = run == runs_.end() ? taken_ : std::max(number + 1, run->first) - run->shift - 1;
        if (watermark.load(std::memory_order_relaxed) != own) {
            watermark.store(own, std::memory_order_release);
        }
    }
    /// Holds a watermark back before the reports that have not been taken.
    std::uint64_t show(const std::atomic<std::uint64_t>& watermark, std::uint64_t& shown) {
        std::uint64_t number = watermark.load(std::memory_order_acquire);
        if (reports_.any.load(std::memory_order_relaxed)) {
            const std::lock_guard lock(reports_.mutex);
            for (const Sender::Report& report : reports_.list) {
                number = std::min(number, report.first - 1);
            }
        }
        return shown = std::max(shown, number);
    }
    /// The sender: returns whether there is no hold.
    [[gnu::noinline]] bool try_end_hold() {
        if (reports_.is_holding) {
            const std::lock_guard lock(reports_.mutex);
            reports_.is_holding = !reports_.list.empty() || !ring_.empty();
        }
        return !reports_.is_holding;
    }
    void add_report(const Sender::Report& report, bool holds = false) {
        const std::lock_guard lock(reports_.mutex);
        if (holds) {
            reports_.is_holding = true;
        }
        Sender::Report* const latest = reports_.list.empty() ? nullptr : &reports_.list.back();
        if (latest != nullptr && latest->last + 1 == report.first && latest->certainty == report.certainty) {
            latest->last = report.last;
        } else if (latest != nullptr && reports_.list.size() == kReportsMost) {
            *latest = {std::min(latest->first, report.first), std::max(latest->last, report.last),
                       Certainty::uncertain};
        } else {
            reports_.list.push_back(report);
        }
        reports_.any.store(true, std::memory_order_relaxed);
    }

    dataplane::SendRing ring_;
    const std::chrono::nanoseconds expire_after_;
    const std::optional<TopicLimits> topic_;
    const std::size_t header_bytes_;
    Target target_;
    const std::shared_ptr<engine::Alarm> alarm_;
    std::atomic<const void*> owner_{thread_token()};
    std::atomic<SendStatus> status_{SendStatus::accepted};
    std::atomic<bool> abandoned_{false};
    std::atomic<bool> ended_{false};
    std::atomic<bool> awaits_sync_{false};
    Reports reports_;

    engine::FutexAlarm room_;  ///< wakes push_within()

    // The sender's.
    alignas(dataplane::kCacheLine) std::uint64_t pushed_ = 0;
    Told told_;

    // The owner writes these.
    alignas(dataplane::kCacheLine) std::uint64_t taken_ = 0;  ///< until end()
    std::atomic<std::uint64_t> acknowledged_{0};
    std::atomic<std::uint64_t> handled_{0};
    std::deque<Run> runs_;  ///< the peer's queue and ring bound it, or the topic's log
    Run forgotten_{};       ///< the last run that has left `runs_` although it may still be given up
};

}  // namespace bowline::detail
