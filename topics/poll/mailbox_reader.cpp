#include "topics/poll/mailbox_reader.hpp"

#include <algorithm>
#include <mutex>
#include <utility>

#include "protocol/check.hpp"
#include "protocol/mutant.hpp"

namespace bowline::topics {

namespace {

constexpr std::size_t kRefillPackets = 16;
/// A peer that asks and takes no answers is not listened to. One that is only slow never has this many waiting.
constexpr std::size_t kBacklogMax = 16 * protocol::topics::kTopicsMax;

}  // namespace

MailboxReader::MailboxReader(TopicContext& node, dataplane::topics::SharedState& shared_state, Publishing& publishing,
                             Subscribing& subscribing, FrameRouter& router)
    : ready_peers_(node.memory),
      borrowed_(node.memory),
      node_(node),
      shared_state_(shared_state),
      publishing_(publishing),
      subscribing_(subscribing),
      router_(router),
      inputs_(node.self()) {
    ready_peers_.reserve(inputs_.size());
    borrowed_.reserve(2 * inputs_.size());  // a peer whose items were cancelled can be in it twice
}

void MailboxReader::list(PeerIndex peer) {
    if (!std::exchange(inputs_[peer].is_listed, true)) {
        ready_peers_.push_back(peer);
    }
}

void MailboxReader::answer_bells() {
    shared_state_.answer_workers([this](PeerIndex peer) { list(peer); });
}

[[gnu::flatten, gnu::noinline]] void MailboxReader::read_or_list_callers() {
    shared_state_.answer_workers([this](PeerIndex peer) {
        if (!shared_state_.short_cuts || shared_state_.multicast_context != nullptr || !ready_peers_.empty() ||
            !node_.items.empty() || !read_lone_frame(peer)) [[unlikely]] {
            list(peer);
        }
    });
}

/// The shortcut for read_mailbox(), if the peer's only news is one packet with one frame of records. Otherwise it does
/// nothing, and returns false.
inline bool MailboxReader::read_lone_frame(PeerIndex peer) {
    const dataplane::topics::Mailbox* const mailbox = shared_state_.mailbox(peer);
    if (mailbox == nullptr || node_.outbox.has_backlog()) [[unlikely]] {
        return false;
    }
    PeerInput& input = inputs_[peer];
    const std::uint32_t generation = node_.outbox.generation(peer);
    if (input.differs_from(mailbox->state(), generation) || mailbox->published() != input.read + 1) [[unlikely]] {
        return false;
    }
    auto [its_generation, frames] = mailbox->received(input.read);
    if (its_generation != generation) [[unlikely]] {
        return false;
    }
    const std::optional<Frame> frame = protocol::topics::take_frame(frames);
    if (!frame || frame->kind != FrameKind::records ||
        (!frames.empty() && !protocol::mutated(protocol::Mutant::short_frame_drops_rest))) [[unlikely]] {
        return false;
    }
    if (!router_.on_data(peer, *frame)) [[unlikely]] {
        ++malformed_;
    }
    ++input.read;
    borrowed_.push_back(peer);
    return true;
}

[[gnu::flatten, gnu::noinline]] void MailboxReader::read(Time now) {
    const std::size_t packets =
        ready_peers_.size() > 1 ? std::max<std::size_t>(kRefillPackets / ready_peers_.size(), 1) : kRefillPackets;
    budget_.refill(now);
    auto kept = ready_peers_.begin();
    for (const PeerIndex peer : ready_peers_) {
        if (node_.items.size() >= kRefillItems || read_mailbox(now, peer, packets)) {
            *kept++ = peer;
        } else {
            inputs_[peer].is_listed = false;
        }
    }
    ready_peers_.erase(kept, ready_peers_.end());
    if (ready_peers_.size() > 1) {
        std::rotate(ready_peers_.begin(), ready_peers_.begin() + 1, ready_peers_.end());
    }
}

bool MailboxReader::read_again(Time now) {
    answer_bells();
    const std::size_t borrowed = borrowed_.size();
    if (has_callers()) {
        read(now);
    }
    const bool has_read = borrowed_.size() != borrowed;
    std::ranges::sort(borrowed_);
    borrowed_.erase(std::unique(borrowed_.begin(), borrowed_.end()), borrowed_.end());
    return has_read;
}

/// Takes only the words of progress, ahead of their turn. An application that waits for room in a topic may leave its
/// items unread meanwhile, and a holder must not expire for that.
void MailboxReader::skim() {
    answer_bells();
    std::ranges::for_each(ready_peers_, [this](PeerIndex peer) { skim_mailbox(peer); });
}

[[gnu::noinline]] void MailboxReader::skim_mailbox(PeerIndex peer) {
    dataplane::topics::Mailbox* const mailbox = shared_state_.mailbox(peer);
    if (mailbox == nullptr) {
        return;
    }
    PeerInput& input = inputs_[peer];
    const auto is_in_ring = [&](const Item& item) { return mailbox->contains(item.bytes, input.read); };
    const bool is_lent = mailbox->consumed() != input.read &&
                         std::ranges::any_of(std::span(node_.items).subspan(node_.first_item), is_in_ring);
    const std::uint64_t end = mailbox->published();
    for (input.skimmed = std::max(input.skimmed, input.read);
         input.skimmed != end && mailbox->received(input.skimmed).generation == node_.outbox.generation(peer);
         ++input.skimmed) {
        std::span<const std::byte> frames = mailbox->content(input.skimmed);
        bool is_done = true;
        while (const std::optional<Frame> frame = protocol::topics::take_frame(frames)) {
            is_done =
                frame->kind == FrameKind::progress && publishing_.subscribers.on_progress(peer, *frame) && is_done;
        }
        // Such packets would otherwise close the window for those that follow.
        if (is_done && frames.empty() && !is_lent && input.read == input.skimmed) {
            input.read_bytes = 0;
            mailbox->release(++input.read);
            shared_state_.ring_worker(peer);
        }
    }
}

/// Returns whether there may be more.
bool MailboxReader::read_mailbox(Time now, PeerIndex peer, std::size_t packets) {
    dataplane::topics::Mailbox* const mailbox = shared_state_.mailbox(peer);
    if (mailbox == nullptr) [[unlikely]] {
        shared_state_.open_mailbox(peer);
        return false;
    }
    node_.outbox.retry(peer);
    PeerInput& input = inputs_[peer];
    const dataplane::topics::Mailbox::State state = mailbox->state();
    const std::uint64_t begin = input.read;
    std::uint64_t end = mailbox->published();
    if (shared_state_.multicast_context != nullptr && read_multicast(peer, packets, end)) [[unlikely]] {
        borrowed_.push_back(peer);
        return true;
    }
    const std::uint32_t generation = node_.outbox.generation(peer);
    // What a stream has delivered comes before its end. A stream that began and ended unseen has only said hello.
    for (; input.read != end && input.read - begin < packets && node_.outbox.backlog(peer) < kBacklogMax;
         ++input.read) {
        const std::uint32_t of = mailbox->received(input.read).generation;
        if (of > generation || (of == generation && !read_packet(now, peer, mailbox->content(input.read)))) {
            break;
        }
    }
    const bool has_offers = publishing_.offers.continue_offers(now, peer, budget_);
    const bool is_stream_read = input.read == end || mailbox->received(input.read).generation > generation;
    const bool has_changed = input.differs_from(state, generation);
    if (input.read != begin) {
        borrowed_.push_back(peer);
        return input.read != end || has_changed || has_offers ||
               shared_state_.multicast_context != nullptr;  // the application has these items before the change
    }
    if (has_changed && is_stream_read) {
        follow_state(now, peer, state);
        return true;
    }
    return has_offers || (input.read != end && node_.outbox.backlog(peer) < kBacklogMax);
}

/// Returns false if the rest of the packet has to wait for a later poll.
bool MailboxReader::read_packet(Time now, PeerIndex peer, std::span<const std::byte> content) {
    std::span<const std::byte> frames = content.subspan(std::exchange(inputs_[peer].read_bytes, 0U));
    bool is_sound = true;
    for (std::size_t left = frames.size(); const std::optional<Frame> frame = protocol::topics::take_frame(frames);
         left = frames.size()) {
        if (frame->kind == FrameKind::records || frame->kind == FrameKind::part) [[likely]] {
            is_sound = router_.on_data(peer, *frame) && is_sound;
        } else if (const std::optional<bool> is_good = try_dispatch(now, peer, *frame)) {
            is_sound = *is_good && is_sound;
        } else {
            const std::size_t unread =
                protocol::mutated(protocol::Mutant::r16_deferred_frame_lost) ? frames.size() : left;
            inputs_[peer].read_bytes = static_cast<std::uint32_t>(content.size() - unread);
            malformed_ += is_sound ? 0 : 1;
            return false;
        }
    }
    if (!is_sound || !frames.empty()) [[unlikely]] {
        ++malformed_;
    }
    return true;
}

/// Reads those packets of the peer's channels whose turn it is, and returns whether there were any. Lowers `end`, a
/// position that its mailbox had reached before the call, to where the next of them lies in the stream (R24).
[[gnu::noinline]] bool MailboxReader::read_multicast(PeerIndex peer, std::size_t packets, std::uint64_t& end) {
    const dataplane::multicast::DeliveryQueue& queue = shared_state_.multicast_context->peer_state(peer)->queue;
    PeerInput& input = inputs_[peer];
    const std::uint64_t begin = input.multicast_read;
    for (const std::uint64_t last = std::min(queue.published(), begin + packets); input.multicast_read != last;
         ++input.multicast_read) {
        const dataplane::multicast::DeliveryQueue::Entry entry = queue.entry(input.multicast_read);
        if (entry.after > input.read && !protocol::mutated(protocol::Mutant::r24_inbox_unordered)) {
            end = std::min(end, entry.after);
            break;
        }
        std::span<const std::byte> frames = entry.content;
        bool is_sound = true;
        while (const std::optional<Frame> frame = protocol::topics::take_frame(frames)) {
            is_sound = subscribing_.channels.on_data(peer, *frame) && is_sound;
        }
        if (!is_sound || !frames.empty()) [[unlikely]] {
            ++malformed_;
        }
    }
    return input.multicast_read != begin;
}

[[gnu::noinline, gnu::cold]] void MailboxReader::follow_state(Time now, PeerIndex peer,
                                                              dataplane::topics::Mailbox::State state) {
    const std::unique_lock lock(node_.lock, std::try_to_lock);
    if (!lock) {
        return;  // the peer stays listed
    }
    PeerInput& input = inputs_[peer];
    subscribing_.endings.take_ends(peer, *shared_state_.mailbox(peer), input.incarnation);
    input.has_stopped = state.has_stopped;
    if (state.generation != node_.outbox.generation(peer)) {
        const std::uint64_t incarnation = shared_state_.mailbox(peer)->incarnation();
        node_.outbox.begin_generation(peer, state.generation);
        router_.on_new_stream(now, peer, std::exchange(input.incarnation, incarnation) != incarnation);
    }
    if (std::exchange(input.is_up, state.is_up) != state.is_up) {
        router_.on_liveness(now, peer, state.is_up);
    }
    if (state.has_stopped) {
        subscribing_.publishers.on_stopped(peer);
    }
}

[[gnu::noinline]] void MailboxReader::read_own(Time now) {
    std::unique_lock lock(node_.lock, std::defer_lock);
    own_budget_.refill(now);
    while (node_.outbox.has_own() && own_budget_.spend(WorkBudget::kControl)) {
        Outbox::TopicCommand command = node_.outbox.next_own();
        const bool needs_lock = !is_of_replication(command.frame.kind) && command.frame.kind != FrameKind::progress;
        if (needs_lock && !lock && !lock.try_lock()) {
            break;
        }
        command.frame.bytes = std::as_bytes(std::span(command.name)).first(command.name_bytes);
        if (command.frame.kind == FrameKind::offer &&
            subscribing_.publishers.must_postpone(node_.self(), command.frame)) {
            break;
        }
        node_.outbox.pop_own();
        router_.on_control(now, node_.self(), command.frame);
        // A topic that may not be offered makes no frame, and only a frame brings the next poll here.
        while (!node_.outbox.has_own() && publishing_.offers.owes_offers(node_.self())) {
            publishing_.offers.offer_next(now, node_.self());
            if (protocol::mutated(protocol::Mutant::r16_own_offers_end_early)) {
                break;
            }
        }
    }
}

/// It takes a copy, so that the caller can keep a frame of messages in registers.
[[gnu::noinline]] std::optional<bool> MailboxReader::try_dispatch(Time now, PeerIndex peer, Frame frame) {
    if (frame.kind == FrameKind::progress) {
        return budget_.spend(WorkBudget::kProgress) ? std::optional(publishing_.subscribers.on_progress(peer, frame))
                                                    : std::nullopt;
    }
    if (is_of_replication(frame.kind)) {
        return budget_.spend(WorkBudget::kControl) ? std::optional(router_.on_control(now, peer, frame)) : std::nullopt;
    }
    if (frame.kind == FrameKind::offer && subscribing_.publishers.must_postpone(peer, frame)) {
        return std::nullopt;
    }
    const std::unique_lock lock(node_.lock, std::try_to_lock);
    const bool opens_feed = frame.kind == FrameKind::offer || frame.kind == FrameKind::start;
    const bool is_small = frame.kind == FrameKind::keys || frame.kind == FrameKind::value;
    const std::int64_t units = opens_feed ? WorkBudget::kOpen : is_small ? WorkBudget::kOffer : WorkBudget::kControl;
    return lock && budget_.spend(units) ? std::optional(router_.on_control(now, peer, frame)) : std::nullopt;
}

void MailboxReader::release() {
    for (const PeerIndex peer : borrowed_) {
        dataplane::topics::Mailbox& mailbox = *shared_state_.mailbox(peer);
        const bool is_news = mailbox.release(inputs_[peer].read);
        if (shared_state_.multicast_context != nullptr) [[unlikely]] {
            shared_state_.multicast_context->peer_state(peer)->queue.release(inputs_[peer].multicast_read);
        }
        if (is_news) {
            shared_state_.ring_worker(peer);
        }
    }
    borrowed_.clear();
}

void MailboxReader::check_invariants() const {
    for (PeerIndex peer = 0; peer < inputs_.size(); ++peer) {
        BOWLINE_CHECK(std::ranges::count(ready_peers_, peer) == (inputs_[peer].is_listed ? 1 : 0));
        const dataplane::topics::Mailbox* const mailbox = shared_state_.mailbox(peer);
        BOWLINE_CHECK(mailbox == nullptr ||
                      (mailbox->consumed() <= inputs_[peer].read && inputs_[peer].read <= mailbox->published()));
    }
}

}  // namespace bowline::topics
