#include "topics/poll/mailbox_reader.hpp"

#include <algorithm>
#include <mutex>
#include <utility>

#include "protocol/check.hpp"
#include "protocol/mutant.hpp"

namespace bowline::topics {

namespace {

/// Of a frame for FrameRouter::route(), in the units of a WorkBudget.
std::int64_t cost_of(FrameKind kind) {
    const bool opens_feed = kind == FrameKind::offer || kind == FrameKind::start;
    const bool is_small = kind == FrameKind::keys || kind == FrameKind::value;
    return opens_feed ? WorkBudget::kOpen : is_small ? WorkBudget::kOffer : WorkBudget::kControl;
}

}  // namespace

MailboxReader::MailboxReader(TopicContext& node, dataplane::topics::SharedState& shared_state, Publishing& publishing,
                             Subscribing& subscribing, FrameRouter& router)
    : node_(node),
      shared_state_(shared_state),
      publishing_(publishing),
      subscribing_(subscribing),
      router_(router),
      inputs_(node.self()) {
    for (PeerIndex peer = 0; peer < inputs_.size(); ++peer) {
        inputs_[peer].peer = peer;
        inputs_[peer].source = &subscribing.feeds.source(peer);
    }
}

[[gnu::flatten, gnu::noinline]] void MailboxReader::answer_bells() {
    shared_state_.application.answer([this](PeerIndex peer) { shared_state_.add_caller(peer); });
}

[[gnu::flatten, gnu::noinline]] void MailboxReader::read_backlogs() {
    constexpr std::size_t kRefillPackets = 16;
    auto& callers = shared_state_.callers;
    std::size_t count = 0;
    callers.for_each([&](const auto& /*caller*/) { ++count; });
    const std::size_t packets = count > 1 ? std::max<std::size_t>(kRefillPackets / count, 1) : kRefillPackets;
    callers.keep_if([&](const auto& caller) {
        return node_.items.size() >= kRefillItems || read_mailbox(inputs_[caller.peer], packets);
    });
    if (count > 1 && !callers.empty()) {
        callers.push(callers.pop());
    }
    // A program that polls this seldom would never catch up by so few packets.
    constexpr Duration kSeldom = Duration::ms(1);
    if (router_.has_replication() && has_left_packets_ && refilled_at_ + kSeldom <= now_ && !callers.empty()) {
        read_ahead();
    }
    refilled_at_ = now_;
    has_left_packets_ = !callers.empty();
}

std::uint64_t MailboxReader::sum_of_borrowed() const {
    std::uint64_t sum = 0;
    for (const PeerInput* input = borrowed_; input != nullptr; input = input->next_borrowed) {
        const bool has_kept = input->kept != nullptr && input->kept->has_unread();
        sum += (has_kept ? input->kept->next().position : input->read) + input->multicast_read;
    }
    return sum;
}

bool MailboxReader::read_again(Time now) {
    answer_bells();
    const std::uint64_t before = sum_of_borrowed();
    if (has_callers()) {
        read(now);
    }
    return sum_of_borrowed() != before;
}

/// Takes only the words of progress, ahead of their turn. An application that waits for room in a topic may leave its
/// items unread meanwhile, and a holder must not expire for that.
void MailboxReader::skim() {
    answer_bells();
    shared_state_.callers.for_each([this](const auto& caller) { skim_mailbox(inputs_[caller.peer].peer); });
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
            is_done = frame->kind == FrameKind::progress &&
                      publishing_.subscribers.on_progress(peer, ProgressFrame::decode(*frame)) && is_done;
        }
        // Such packets would otherwise close the window for those that follow.
        if (is_done && frames.empty() && !is_lent && input.read == input.skimmed) {
            input.read_bytes = 0;
            mailbox->release(++input.read);
            shared_state_.call_worker(peer);
        }
    }
}

/// Returns whether there may be more.
inline bool MailboxReader::read_mailbox(PeerInput& input, std::size_t packets) {
    const PeerIndex peer = input.peer;
    input.mailbox = shared_state_.mailbox(peer);
    if (input.mailbox == nullptr) [[unlikely]] {
        shared_state_.open_mailbox(peer);
        return false;
    }
    if (node_.outbox.has_backlog()) {
        node_.outbox.retry(peer);
    }
    if (input.kept != nullptr && input.kept->has_unread()) [[unlikely]] {
        read_kept(input, packets);
        return true;
    }
    const dataplane::topics::Mailbox::State state = input.mailbox->state();
    const std::uint64_t begin = input.read;
    std::uint64_t end = input.mailbox->published();
    const bool has_multicast = shared_state_.multicast_context != nullptr;
    if (has_multicast && read_multicast(peer, packets, begin, end)) {
        borrow(input);
        return true;
    }
    const auto listens = [&] { return node_.outbox.backlog(peer) < kBacklogMax || !state.is_up; };
    // What a stream has delivered comes before its end. A stream that began and ended unseen has only said hello.
    for (; input.read != end && input.read - begin < packets && listens(); ++input.read) {
        const std::uint32_t of = input.mailbox->received(input.read).generation;
        if (of > input.generation ||
            (of == input.generation &&
             !route_frames(input, input.mailbox->content(input.read).subspan(std::exchange(input.read_bytes, 0U))))) {
            break;
        }
    }
    const bool has_offers = publishing_.offers.continue_offers(now_, peer, budget());
    const bool is_stream_read = input.read == end || input.mailbox->received(input.read).generation > input.generation;
    const bool has_changed = state.word() != input.state;
    input.needs_care = has_changed || has_offers || has_multicast || input.read_bytes != 0;
    if (input.read != begin) {  // the application has these items before the change
        borrow(input);
        return input.read != end || has_changed || has_offers || has_multicast;
    }
    if (has_changed && is_stream_read) {
        follow_state(now_, peer, state);
        return true;
    }
    return has_offers || (input.read != end && listens());
}

/// `frames`: the rest of the packet at `input.read`. Returns false if some of that has to wait for a later poll.
[[gnu::flatten, gnu::noinline]] bool MailboxReader::route_frames(PeerInput& input, std::span<const std::byte> frames) {
    bool is_sound = true;
    while (!frames.empty()) {
        const std::size_t left = frames.size();
        std::optional<Frame> frame = protocol::topics::take_frame(frames);  // g++ would keep a const one in memory
        const Outcome outcome = frame ? dispatch(input, *frame) : Outcome::malformed;
        if (outcome == Outcome::taken) [[likely]] {
            continue;
        }
        if (outcome == Outcome::deferred) {
            const std::size_t unread = protocol::mutated("r16_deferred_frame_lost") ? frames.size() : left;
            input.read_bytes = static_cast<std::uint32_t>(input.mailbox->content(input.read).size() - unread);
            input.needs_care = input.is_lent = true;
            return false;
        }
        malformed_ += std::exchange(is_sound, false) ? 1 : 0;
        if (!frame) {
            break;
        }
    }
    return true;
}

[[gnu::noinline]] bool MailboxReader::read_kept(PeerInput& input, std::size_t packets, bool has_ended) {
    KeptPackets& kept = *input.kept;
    borrow(input);
    std::uint64_t end = input.read + 1;
    if (shared_state_.multicast_context != nullptr && read_multicast(input.peer, packets, kept.next().position, end)) {
        return true;
    }
    for (; packets != 0 && kept.has_unread() && kept.next().position < end; --packets, kept.pop()) {
        KeptPackets::Packet& packet = kept.next();
        for (std::span<const std::byte> rest = packet.unread(); !rest.empty();) {
            const std::size_t first_new = node_.items.size();
            const Frame frame = *protocol::topics::take_frame(rest);
            const bool is_skipped = has_ended && frame.kind == FrameKind::offer && !kept.may_have_end(frame.topic) &&
                                    subscribing_.publishers.must_postpone(input.peer, OfferFrame::decode(frame));
            const Outcome outcome = is_skipped ? Outcome::taken : dispatch(input, frame);
            if (outcome == Outcome::deferred) {
                return false;
            }
            malformed_ += outcome == Outcome::malformed ? 1 : 0;
            packet.read_bytes = packet.frames.size() - rest.size();
            for (Item& item : std::span(node_.items).subspan(first_new)) {
                item.second =
                    item.is_message() ? static_cast<std::uint64_t>((now_ - packet.kept_at).ns()) : item.second;
            }
        }
    }
    return true;
}

[[gnu::noinline]] void MailboxReader::release_kept(PeerInput& input) {
    items_of_ended_ = 0;
    kept_bytes_ -= input.kept->bytes();
    input.kept->release();
    kept_bytes_ += input.kept->bytes();
    if (!input.kept->has_unread()) {
        input.kept = nullptr;
        kept_.erase(input.peer);
    }
}

/// Reads those packets of the peer's channels whose turn it is, and returns whether there were any. Lowers `end`, a
/// position that its mailbox had reached before the call, to where the next of them lies in the stream (R24).
bool MailboxReader::read_multicast(PeerIndex peer, std::size_t packets, std::uint64_t stream_read, std::uint64_t& end) {
    const dataplane::multicast::DeliveryQueue& queue = shared_state_.multicast_context->peer_state(peer)->queue;
    PeerInput& input = inputs_[peer];
    const std::uint64_t begin = input.multicast_read;
    for (const std::uint64_t last = std::min(queue.published(), begin + packets); input.multicast_read != last;
         ++input.multicast_read) {
        const dataplane::multicast::DeliveryQueue::Entry entry = queue.entry(input.multicast_read);
        if (entry.after > stream_read && !protocol::mutated("r24_inbox_unordered")) {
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
    input.state = state.word();
    input.has_short_cuts = shared_state_.short_cuts;
    input.generation = state.generation;
    if (state.generation != node_.outbox.generation(peer)) {
        const std::uint64_t incarnation = shared_state_.mailbox(peer)->incarnation();
        node_.outbox.begin_generation(peer, state.generation);
        router_.on_new_stream(now, peer, std::exchange(input.incarnation, incarnation) != incarnation);
        publishing_.on_arrival(peer, incarnation);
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
    while (node_.outbox.has_own()) {
        const Outbox::TopicCommand command = node_.outbox.next_own();  // a copy, which outlasts pop_own()
        const Frame frame = command.frame();
        if (!own_budget_.spend(cost_of(frame.kind))) {
            break;
        }
        const bool needs_lock = !is_of_replication(frame.kind) && frame.kind != FrameKind::progress;
        if (needs_lock && !lock && !lock.try_lock()) {
            break;
        }
        if (frame.kind == FrameKind::offer &&
            subscribing_.publishers.must_postpone(node_.self(), OfferFrame::decode(frame))) {
            break;
        }
        node_.outbox.pop_own();
        router_.route(now, node_.self(), frame);
        // A topic that may not be offered makes no frame, and only a frame brings the next poll here.
        while (!node_.outbox.has_own() && publishing_.offers.owes_offers(node_.self())) {
            publishing_.offers.offer_next(now, node_.self());
            if (protocol::mutated("r16_own_offers_end_early")) {
                break;
            }
        }
    }
}

MailboxReader::Outcome MailboxReader::dispatch(PeerInput& input, const Frame& frame) {
    const auto outcome_of = [](bool is_sound) { return is_sound ? Outcome::taken : Outcome::malformed; };
    if (is_data(frame.kind)) {
        return outcome_of(router_.on_data(input.peer, frame));
    }
    const Frame copy = frame;  // the calls need an address, and a feed's data should stay in registers
    if (is_of_replication(frame.kind)) {
        input.replicates = true;
        // A piece of a snapshot is only copied, like records.
        if (!budget().spend(WorkBudget::kControl) && frame.kind != FrameKind::snapshot_piece) {
            return Outcome::deferred;
        }
        return outcome_of(frame.kind == FrameKind::replica_status ? router_.on_status(now_, input.peer, copy)
                                                                  : router_.route(now_, input.peer, copy));
    }
    const std::optional<bool> is_sound = try_dispatch_other(input, copy);
    return is_sound ? outcome_of(*is_sound) : Outcome::deferred;
}

[[gnu::noinline]] std::optional<bool> MailboxReader::try_dispatch_other(PeerInput& input, const Frame& frame) {
    const PeerIndex peer = input.peer;
    if (frame.kind == FrameKind::progress) {
        return budget().spend(WorkBudget::kProgress)
                   ? std::optional(publishing_.subscribers.on_progress(peer, ProgressFrame::decode(frame)))
                   : std::nullopt;
    }
    input.needs_care = true;  // it may be owed offers afterwards
    if (frame.kind == FrameKind::offer && subscribing_.publishers.must_postpone(peer, OfferFrame::decode(frame))) {
        return std::nullopt;
    }
    const std::unique_lock lock(node_.lock, std::try_to_lock);
    return lock && budget().spend(cost_of(frame.kind)) ? std::optional(router_.route(now_, peer, frame)) : std::nullopt;
}

void MailboxReader::release() {
    for (; borrowed_ != nullptr; borrowed_ = borrowed_->next_borrowed) {
        PeerInput& input = *borrowed_;
        input.is_borrowed = input.is_lent = false;
        if (input.kept != nullptr) [[unlikely]] {
            release_kept(input);
        }
        input.mailbox->release(input.read);
        if (shared_state_.multicast_context != nullptr) [[unlikely]] {
            shared_state_.multicast_context->peer_state(input.peer)->queue.release(input.multicast_read);
        }
        shared_state_.call_worker(input.peer, *input.mailbox);
    }
}

/// The positions in the mailbox and its generation go on counting, so nothing of this peer is valid for the next.
[[gnu::cold]] bool MailboxReader::release_peer(PeerIndex peer) {
    PeerInput& input = inputs_[peer];
    if (dataplane::topics::Mailbox* const mailbox = shared_state_.mailbox(peer)) {
        dataplane::multicast::MulticastContext* const context = shared_state_.multicast_context.get();
        const dataplane::topics::Mailbox::State state = mailbox->state();
        if (state.word() != input.state || mailbox->published() != input.read || input.kept != nullptr ||
            (context != nullptr && context->peer_state(peer)->queue.published() != input.multicast_read)) {
            shared_state_.add_caller(peer);
            return false;
        }
        // A farewell does not mean that the process has ended: it also follows a removal.
        const bool is_final = state.has_stopped && protocol::mutated("r49_farewell_forgotten");
        if (state.is_up || !router_.release(peer, is_final ? 0 : input.incarnation)) {
            return false;
        }
        mailbox->vacate();
        if (context != nullptr) {
            context->sources.clear(peer);
        }
    }
    input.incarnation = 0;
    input.replicates = false;
    shared_state_.set_uses_no_topics(peer, false);
    return true;
}

void MailboxReader::check_invariants() const {
    for (PeerIndex peer = 0; peer < inputs_.size(); ++peer) {
        BOWLINE_CHECK(inputs_[peer].generation == node_.outbox.generation(peer));
        const dataplane::topics::Mailbox* const mailbox = shared_state_.mailbox(peer);
        BOWLINE_CHECK(mailbox == nullptr ||
                      (mailbox->consumed() <= inputs_[peer].read && inputs_[peer].read <= mailbox->published()));
    }
}

}  // namespace bowline::topics
