#include "engine/topics/unpolled_sends.hpp"

#include <algorithm>
#include <chrono>
#include <thread>
#include <utility>

#include <fmt/format.h>
#include <spdlog/logger.h>

#include "engine/api/owner.hpp"
#include "engine/threads/poller.hpp"
#include "engine/topics/topics.hpp"
#include "protocol/mutant.hpp"

namespace bowline::engine {

using protocol::Duration;
using protocol::Time;

namespace {

/// Polls look at the active topics this often.
constexpr Duration kWatchPollsEvery = Duration::ms(100);
constexpr unsigned kTimesUntilUnpolled = 2;
constexpr unsigned kTimesUntilWarning = 20;
/// Sends that follow each other more closely are as good as a loop of polls.
constexpr Duration kPauseBetweenPolls = Duration::us(20);
/// After such a pause, a subscriber may have to open the topic, or to do so again.
constexpr Duration kSendPause = Duration::ms(100);
/// Sends wait for peers for at most this long, and for one part in so many of the time.
constexpr Duration kSendPatienceMax = Duration::ms(50);
constexpr std::int64_t kSendPatienceParts = 50;

}  // namespace

UnpolledSends::UnpolledSends(Parts engine, Topics& topics)
    : engine_(std::move(engine)),
      topics_(topics),
      served_at_(engine_.clock.now()),
      patience_(kSendPatienceMax),
      has_polled_(!engine_.owner.batch.reasons.has(polling::Reason::unpolled)),
      unpolled_since_(served_at_) {
    topics.poll.set_polled(has_polled_);
}

void UnpolledSends::watch(Time now) {
    if (now < watched_.next) {
        return;
    }
    watched_.next = now + kWatchPollsEvery;
    if (blocked_since_.load() < now - kWatchPollsEvery * kTimesUntilUnpolled) {  // a poll may follow a send at once
        warn_once("this node has messages or events that it has not taken");
    }
    const std::uint64_t looks = topics_.publisher_calls().looks();
    watched_.times = std::exchange(watched_.looks, looks) == looks && looks != 0 ? watched_.times + 1 : 0;
    if (watched_.times == kTimesUntilUnpolled) {
        unpolled_since_ = now - kWatchPollsEvery * kTimesUntilUnpolled;
        topics_.poll.set_polled(false);  // first, so that no poll can take the reason and leave this
        engine_.owner.batch.reasons.set(polling::Reason::unpolled);
    } else if (watched_.times == kTimesUntilWarning && (!is_served_ || has_unsent_) && topics_.poll.is_inline()) {
        warn_once("it has published, and then not polled for 2 s");
    }
}

void UnpolledSends::warn_once(const char* why) {
    if (!has_warned_.exchange(true)) {
        engine_.logger.warn(fmt::format(
            "subscribers may be waiting for this program's messages, because {}; poll while you wait", why));
    }
}

bool UnpolledSends::end_pause(Time now) {
    const Duration pause = now - unpolled_since_.exchange(now);
    const dataplane::topics::TopicScheduler* const scheduler = topics_.shared_state.inline_scheduler;
    if (scheduler == nullptr || pause < kPauseBetweenPolls) {
        return false;
    }
    for (dataplane::PeerIndex peer = 0; peer != topics_.shared_state.spread.peers(); ++peer) {
        if (dataplane::topics::TopicStream* const stream = scheduler->stream_of(peer)) {
            stream->send.discount(now, pause);
        }
    }
    return pause >= engine_.suspect_after;
}

void UnpolledSends::end() {
    may_seem_down_ = false;
    if (!topics_.poll.is_polled()) {
        topics_.publisher_calls().on_polled_again();
        may_seem_down_ = end_pause(engine_.clock.now());
    }
    // One poll is too few to come back into the peers' views, so a send before the next one is still served.
    topics_.poll.set_polled(!may_seem_down_);
    if (may_seem_down_) {
        engine_.owner.batch.reasons.set(polling::Reason::unpolled);
    }
    is_served_ = false;
    blocked_since_ = Time::never();
    has_polled_ = true;
    engine_.owner.poller->open_claims = 0;
}

bool UnpolledSends::take_turn() {
    const bool has_read = engine_.poll();
    if (has_read || blocked_since_.load().is_never()) {
        blocked_since_ = has_read ? Time::never() : engine_.clock.now();
    }
    return has_read;
}

void UnpolledSends::serve(const topics::Topic& topic) {
    // A poll would end a claim, and a batch that the program has yet to finish.
    if (engine_.owner.poller->open_claims != 0 || engine_.owner.batch.phase != polling::Phase::idle ||
        protocol::mutated("r57_send_does_not_poll")) {
        return;
    }
    const Time now = engine_.clock.now();
    const Duration pause = now - std::exchange(served_at_, now);
    patience_ = std::min(patience_ + pause / kSendPatienceParts, kSendPatienceMax);
    const bool is_first =
        topic.front().writer.next_number() == (topic.journal != nullptr ? topic.journal->first : 1) + 1;
    const bool may_seem_down = end_pause(now) || may_seem_down_;
    may_seem_down_ = false;
    // A program that has polled before is likely to poll after this send, so only its next one may wait.
    const bool waits = (is_served_.exchange(true) ? is_first || pause >= kSendPause : !has_polled_) || may_seem_down;
    if (take_turn() && waits && engine_.may_wait) {
        await_peers(topic, now);
    }
    const dataplane::topics::TopicScheduler* const scheduler = topics_.shared_state.inline_scheduler;
    const auto awaits_window = [scheduler](const auto& subscriber) {
        const dataplane::topics::TopicStream* const stream = scheduler->stream_of(subscriber.first);
        return stream != nullptr && (stream->has_frames_to_pack() || stream->bulk_gate.has_waiting() ||
                                     stream->send.window().queued_pkts() != 0);
    };
    has_unsent_ = scheduler != nullptr && std::ranges::any_of(topic.subscribers, awaits_window);
}

void UnpolledSends::await_peers(const topics::Topic& topic, Time now) {
    topics::FirstReaders& readers = topics_.publisher_calls().first_readers();
    readers.begin_send(topic);
    constexpr Duration kNap = Duration::us(20);
    Duration waited;  // the naps count too, because a program's tests may hold the clock still
    // A subscriber that has just opened the topic still needs its start.
    const auto lacks_frames = [this](const auto& subscriber) {
        const bool is_peer = subscriber.first < topics_.shared_state.spread.peers();
        const dataplane::topics::Mailbox* const mailbox =
            is_peer ? topics_.shared_state.mailbox(subscriber.first) : nullptr;
        return mailbox != nullptr && !mailbox->is_settled();
    };
    while (take_turn() && (readers.are_awaited() || std::ranges::any_of(topic.subscribers, lacks_frames)) &&
           waited < patience_) {
        std::this_thread::sleep_for(std::chrono::nanoseconds(kNap.ns()));
        waited = std::max(waited + kNap, engine_.clock.now() - now);
    }
    readers.end_send();
    unpolled_since_ = served_at_ = engine_.clock.now();
    patience_ = std::max(patience_ - waited, Duration());
}

}  // namespace bowline::engine
