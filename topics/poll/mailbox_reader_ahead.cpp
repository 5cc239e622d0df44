// How replication goes on while the application leaves its items unread (R52). The frames of replication overtake the
// application's, which are copied so that the peer's window stays open.

#include <algorithm>
#include <limits>
#include <utility>

#include "protocol/mutant.hpp"
#include "topics/poll/mailbox_reader.hpp"

namespace bowline::topics {

namespace {

constexpr std::size_t kKeptBytesOfPeerMax = std::size_t{4} << 20U;
constexpr std::size_t kKeptBytesMax = 4 * kKeptBytesOfPeerMax;
/// Beyond this, no frame is read that might add an event.
constexpr std::size_t kItemsAheadMax = 16 * kRefillItems;
constexpr std::size_t kAllPackets = std::numeric_limits<std::uint32_t>::max();
/// An application that takes a refill within this time is not worth the copies.
constexpr Duration kQuickRefill = Duration::us(200);

}  // namespace

void MailboxReader::read_past_items(Time now) {
    const bool has_just_refilled = now_ != read_past_at_ && now < now_ + kQuickRefill;
    if (has_just_refilled || protocol::mutated("r52_waits_behind_items")) {
        return;
    }
    now_ = read_past_at_ = now;
    has_budget_ = false;
    answer_bells();
    read_ahead();
    // The packets of the waiting items may fill a window, so that the peer can send nothing to read ahead.
    for (PeerInput* input = borrowed_; input != nullptr; input = input->next_borrowed) {
        if (input->replicates && input->mailbox->consumed() != input->read &&
            !protocol::mutated("r52_items_close_window")) {
            release_ahead(*input);
        }
    }
    if (node_.outbox.has_own() && has_room_for_events()) {
        read_own(now);
    }
}

void MailboxReader::read_ahead() {
    shared_state_.callers.keep_if([this](const auto& caller) { return read_ahead(inputs_[caller.peer]); });
}

bool MailboxReader::read_ahead(PeerInput& input) {
    const PeerIndex peer = input.peer;
    input.mailbox = shared_state_.mailbox(peer);
    if (input.mailbox == nullptr) {
        shared_state_.open_mailbox(peer);
        return false;
    }
    if (node_.outbox.has_backlog()) {
        node_.outbox.retry(peer);
    }
    input.needs_care = true;
    const dataplane::topics::Mailbox::State state = input.mailbox->state();
    const std::uint64_t begin = input.read;
    const std::uint64_t end = input.mailbox->published();
    Outcome outcome = Outcome::taken;
    while (input.read != end && outcome == Outcome::taken) {
        const dataplane::topics::Mailbox::Received packet = input.mailbox->received(input.read);
        if (packet.generation > input.generation) {
            break;
        }
        outcome = state.is_up && node_.outbox.backlog(peer) >= kBacklogMax ? Outcome::deferred
                  : packet.generation == input.generation ? take_ahead(input, packet.frames.subspan(input.read_bytes))
                                                          : Outcome::taken;
        if (outcome == Outcome::taken) {
            ++input.read;
            input.read_bytes = 0;
        }
    }
    if (input.read != begin) {
        release_ahead(input);
    }
    if (outcome == Outcome::taken && state.word() != input.state) {
        if (may_follow(input, state)) {
            follow_state(now_, peer, state);
            return true;
        }
        outcome = input.read != end ? Outcome::blocked : Outcome::deferred;
    }
    if (outcome == Outcome::blocked && input.replicates) {
        router_.on_blocked(now_, peer);
    } else if (outcome == Outcome::blocked) {
        search_for_replication(input);
    }
    const bool has_offers = publishing_.offers.continue_offers(now_, peer, budget());
    return has_offers || outcome != Outcome::taken || input.read != end || !is_in_turn(input);
}

/// The application's frames come before the news that their sender is down or has a new stream. So that replication
/// need not wait for the application, they become items at once. A later call follows the state, when the selections
/// have had those items.
bool MailboxReader::may_follow(PeerInput& input, dataplane::topics::Mailbox::State state) {
    if (!input.replicates || protocol::mutated("r52_ended_stream_waits")) {
        const auto is_its = [&](const Item& item) { return item.peer == input.peer && item.has_records(); };
        return is_in_turn(input) && std::ranges::none_of(std::span(node_.items).subspan(node_.first_item), is_its);
    }
    const bool has_ended = state.generation != input.generation || state.has_stopped;
    if ((state.is_up && !has_ended) || protocol::mutated("r52_ended_stream_dropped")) {
        return has_room_for_events();
    }
    const std::size_t items = node_.items.size();
    KeptPackets& kept = kept_of(input);
    std::uint64_t end = input.read + 1;
    while (kept.has_unread() ? read_kept(input, kAllPackets, has_ended)
                             : shared_state_.multicast_context != nullptr &&
                                   read_multicast(input.peer, kAllPackets, input.read, end)) {
    }
    items_of_ended_ += node_.items.size() - items;
    return !kept.has_unread() && node_.items.size() == items && has_room_for_events();
}

MailboxReader::Outcome MailboxReader::take_ahead(PeerInput& input, std::span<const std::byte> frames) {
    while (!frames.empty()) {
        const std::span<const std::byte> rest = frames;
        const std::optional<Frame> frame = protocol::topics::take_frame(frames);
        if (!frame) {
            ++malformed_;
            break;
        }
        const std::span<const std::byte> whole = rest.first(rest.size() - frames.size());
        if (may_overtake(input, *frame)) {
            const Outcome outcome = dispatch(input, *frame);
            if (outcome == Outcome::deferred) {
                return outcome;
            }
            malformed_ += outcome == Outcome::malformed ? 1 : 0;
        } else if (!input.replicates || is_of_replication(frame->kind) || kept_bytes_ >= kKeptBytesMax ||
                   kept_of(input).bytes() >= kKeptBytesOfPeerMax) {
            return Outcome::blocked;
        } else if (!protocol::mutated("r52_kept_frame_lost")) {
            kept_bytes_ -= input.kept->bytes();
            input.kept->add(now_, input.read, whole, *frame);
            kept_bytes_ += input.kept->bytes();
        }
        input.read_bytes += static_cast<std::uint32_t>(whole.size());
    }
    return Outcome::taken;
}

bool MailboxReader::may_overtake(const PeerInput& input, const Frame& frame) const {
    switch (frame.kind) {
        case FrameKind::replica_start:
        case FrameKind::submitter_start:  // these give a topic's number to a replica, which would get the kept frames
            return input.kept == nullptr || !input.kept->may_have(frame.topic);
        case FrameKind::records:
        case FrameKind::part:
            return router_.is_of_log(input.peer, frame.topic);
        case FrameKind::hello:
        case FrameKind::ping:
        case FrameKind::progress:
            return true;
        case FrameKind::value:
            return false;
        case FrameKind::offer:  // a publisher takes the number in an `open` for progress
            return is_in_turn(input) && !subscribing_.publishers.has_items_of(input.peer, OfferFrame::decode(frame));
        default:
            return is_of_replication(frame.kind) || is_in_turn(input);
    }
}

bool MailboxReader::is_in_turn(const PeerInput& input) const {
    dataplane::multicast::MulticastContext* const multicast = shared_state_.multicast_context.get();
    return (input.kept == nullptr || !input.kept->has_unread()) && has_room_for_events() &&
           (multicast == nullptr || multicast->peer_state(input.peer)->queue.published() == input.multicast_read);
}

bool MailboxReader::has_room_for_events() const { return node_.items.size() < kItemsAheadMax + items_of_ended_; }

KeptPackets& MailboxReader::kept_of(PeerInput& input) {
    if (input.kept == nullptr) {
        input.kept = &kept_.try_emplace(input.peer, node_.memory).first->second;
        list_for_release(input);
    }
    return *input.kept;
}

void MailboxReader::release_ahead(PeerInput& input) {
    if (std::exchange(input.is_lent, false)) {
        const std::uint64_t end = input.read + (input.read_bytes != 0 ? 1 : 0);
        for (Item& item : std::span(node_.items).subspan(node_.first_item)) {
            if (item.has_records() && input.mailbox->contains(item.bytes, end)) {
                kept_of(input).copy_records_of(item);
            }
        }
    }
    input.mailbox->release(input.read);
    shared_state_.call_worker(input.peer, *input.mailbox);
}

/// A publisher's messages are not copied for nothing, but it may have become a submitter behind them.
void MailboxReader::search_for_replication(PeerInput& input) {
    const std::uint64_t end = input.mailbox->published();
    for (input.searched = std::max(input.searched, input.read); input.searched != end; ++input.searched) {
        std::span<const std::byte> frames = input.mailbox->content(input.searched);
        while (const std::optional<Frame> frame = protocol::topics::take_frame(frames)) {
            input.replicates = input.replicates || is_of_replication(frame->kind);
        }
    }
}

}  // namespace bowline::topics
