#include "topics/poll/manager.hpp"

#include <algorithm>
#include <mutex>
#include <utility>

#include "protocol/mutant.hpp"
#include "protocol/topics/names.hpp"
#include "protocol/topics/records.hpp"
#include "topics/list/list_answering.hpp"
#include "topics/list/list_asking.hpp"
#include "topics/replicas/replication.hpp"

namespace bowline::topics {

using dataplane::topics::Mailbox;
using protocol::Time;
using protocol::topics::Frame;
using protocol::topics::FrameKind;

namespace {

/// What one refill reads: enough to amortize it, and little enough to stay in the cache.
constexpr std::size_t kRefillPackets = 16;
constexpr std::size_t kRefillItems = 256;
/// A refill, and an event for each topic of a peer that has gone.
constexpr std::size_t kItemsReserved = 2 * kRefillItems + protocol::topics::kTopicsMax;
/// A peer that asks and takes no answers is not listened to. One that is only slow never has this many waiting.
constexpr std::size_t kBacklogMax = 16 * protocol::topics::kTopicsMax;
constexpr Frame kHello{.kind = FrameKind::hello,
                       .flags = protocol::topics::kHelloPermissions | protocol::topics::kHelloLists |
                                protocol::topics::kHelloSymbols | protocol::topics::kHelloReplicas |
                                protocol::topics::kHelloAnswersAsk};

/// Removes the first `count` messages from a run.
void drop_messages(Item& run, std::size_t count) {
    const std::size_t bytes = protocol::topics::measure_run({run.bytes, run.size}, count).bytes;
    run.bytes += bytes;
    run.size -= static_cast<std::uint32_t>(bytes);
    run.number += count;
    run.count -= static_cast<std::uint32_t>(count);
}

}  // namespace

TopicManager::TopicManager(dataplane::topics::SharedState& shared_state, Neighbours& neighbours,
                           const Publishing::NameOf& name_of, std::pmr::memory_resource* memory,
                           FiguresLock::Pause pause)
    : shared_state_(shared_state),
      items_(kItemsReserved),
      outbox_(shared_state, memory),
      guard_(outbox_, items_, name_of),
      publishing_(outbox_, guard_, shared_state.activity_ring, items_, name_of, memory),
      subscribing_(outbox_, guard_, neighbours, items_, name_of, memory),
      inputs_(shared_state.spread.peers()),
      ready_peers_(memory),
      borrowed_(memory),
      copies_(2 * kCopiesBytes),
      lock_(pause),
      list_answering_(std::make_unique<ListAnswering>(outbox_, publishing_, name_of, memory)),
      list_asking_(std::make_unique<ListAsking>(outbox_, shared_state, guard_, memory)),
      name_of_(name_of) {
    items_.clear();  // its room has been touched
    ready_peers_.reserve(inputs_.size());
    borrowed_.reserve(2 * inputs_.size());  // a peer whose items were cancelled can be in it twice
    outbox_.send(outbox_.self(), kHello);
}

TopicManager::~TopicManager() = default;

Topic& TopicManager::publish(Time now, std::string name, TopicSettings settings, std::span<std::byte> memory,
                             std::uint64_t epoch, const Journaling& journaling) {
    const std::lock_guard lock(lock_);
    return publishing_.add(now, std::move(name), std::move(settings), memory, epoch, journaling);
}

std::uint64_t TopicManager::subscribe(Time now, Interest interest) {
    const std::lock_guard lock(lock_);
    return subscribing_.subscribe(now, std::move(interest));
}

void TopicManager::know_as_replicated(std::string_view name) {
    const std::lock_guard lock(lock_);
    subscribing_.know_as_replicated(name);
}

void TopicManager::cancel(std::uint64_t subscription) {
    cancelled_.push_back(subscription);
    if (!is_collected_) {
        apply_cancels();
    }
}

[[gnu::noinline]] void TopicManager::apply_cancels() {
    const std::lock_guard lock(lock_);
    for (const std::uint64_t subscription : std::exchange(cancelled_, {})) {
        const std::vector<Label> closed = subscribing_.cancel(subscription);
        const auto is_void = [&](const Item& item) { return std::ranges::binary_search(closed, item.label); };
        items_.erase(std::remove_if(items_.begin() + static_cast<std::ptrdiff_t>(first_), items_.end(), is_void),
                     items_.end());
        std::ranges::for_each(closed, [this](Label label) { subscribing_.reconsider(label); });
    }
}

bool TopicManager::is_cancelled(std::uint64_t subscription) const {
    return !subscribing_.subscriptions().contains(subscription) ||
           std::ranges::find(cancelled_, subscription) != cancelled_.end();
}

const std::string* TopicManager::find_rival(const Interest& interest) const {
    for (const auto& [id, subscription] : subscribing_.subscriptions()) {
        const Interest& other = subscription.first;
        if ((interest.selects() || other.selects()) && !is_cancelled(id) &&
            protocol::topics::overlaps(interest.pattern, other.pattern)) {
            return &other.pattern;
        }
    }
    return nullptr;
}

void TopicManager::begin_replication(replicas::Host host) {
    publishing_.set_wall_clock(host.wall_ns);
    owned_replication_ = std::make_unique<replicas::Replication>(
        replicas::Context{std::move(host), outbox_, publishing_, guard_, items_, name_of_, clock_,
                          std::vector<bool>(inputs_.size() + 1, true)});
    subscribing_.on_other_data = [this](PeerIndex peer, const Frame& frame) {
        return owned_replication_->on_data(peer, frame);
    };
    for (PeerIndex peer = 0; peer < inputs_.size(); ++peer) {
        owned_replication_->on_liveness(peer, inputs_[peer].is_up);
    }
    replication_.store(owned_replication_.get(), std::memory_order_release);
}

// — permissions —

/// A poll already looks at the journal's flag, so new rules use that one too.
void TopicManager::set_permissions(protocol::topics::Permissions rules) {
    const std::lock_guard lock(lock_);
    next_rules_ = std::move(rules);
    has_next_rules_ = true;
    publishing_.journal_bells().has_news = true;
}

void TopicManager::apply_permissions(Time now) {
    const std::lock_guard lock(lock_);
    take_permissions(now);
}

void TopicManager::take_permissions(Time now) {
    if (has_next_rules_.exchange(false)) {
        const protocol::topics::Permissions before = guard_.replace_rules(std::exchange(next_rules_, {}));
        publishing_.on_rules(now, before);
        subscribing_.on_rules(before);
        if (owned_replication_ != nullptr) {
            owned_replication_->on_rules();
        }
    }
}

bool TopicManager::dispatch_permission(Time now, PeerIndex peer, const Frame& frame) {
    using protocol::topics::PermissionNotice;
    if (const auto notice = static_cast<PermissionNotice>(frame.flags);
        notice == PermissionNotice::pattern || notice == PermissionNotice::declined) {
        return publishing_.on_permission(now, peer, frame);
    }
    subscribing_.on_permission(peer, frame);
    return true;
}

// — a poll —

std::span<const Item> TopicManager::collect(Time now, std::size_t limit) {
    listed_.clear();
    collect(now, limit, [this](const Item& item, std::size_t /*index*/) { listed_.push_back(item); });
    return listed_;
}

/// Returns whether items of an earlier poll are waiting. If not, it releases their memory.
[[gnu::noinline]] bool TopicManager::keep_items() {
    if (!has_items()) {
        release();
    } else if (publishing_.may_be_held()) {
        answer_bells();
        std::ranges::for_each(ready_peers_, [this](PeerIndex peer) { skim_mailbox(peer); });
    }
    return has_items();
}

[[gnu::noinline]] void TopicManager::serve_other_threads(Time now) {
    publishing_.on_journal_news();
    if (owned_replication_ != nullptr) {
        publishing_.advance_deadline(Time());
    }
    if (!publishing_.has_searches() && !has_next_rules_) {
        return;
    }
    if (const std::unique_lock lock(lock_, std::try_to_lock); lock) {
        take_permissions(now);
        publishing_.answer_searches(now);
    } else {
        publishing_.journal_bells().has_news = true;
    }
}

[[gnu::noinline]] void TopicManager::serve_deadlines(Time now) {
    if (deadline() <= now) {
        if (const std::unique_lock lock(lock_, std::try_to_lock); lock) {
            if (publishing_.deadline() <= now) {
                publishing_.on_deadline(now);
                if (owned_replication_ != nullptr) {
                    owned_replication_->serve(now);
                }
            }
            if (subscribing_.deadline() <= now) {
                subscribing_.on_deadline(now);
            }
            list_answering_->serve(now);
        }
    }
    if (subscribing_.needs_every_poll()) {
        serve_selections(now);
    } else {
        subscribing_.skip_idle_polls();
    }
}

/// A poll goes on reading while all that it finds is filtered out, and while it has messages to conflate. So a program
/// that polls rarely does not fall behind for the sake of messages that it does not want.
[[gnu::noinline]] void TopicManager::serve_selections(Time now) {
    constexpr int kRoundsFiltered = 32;
    constexpr int kRoundsConflated = 1024;
    subscribing_.select_items(now, first_);
    for (int round = 0; round < (subscribing_.wants_all_read() ? kRoundsConflated
                                 : has_items()                 ? 0
                                                               : kRoundsFiltered) &&
                        subscribing_.has_selected() && read_more(now);
         ++round) {
        subscribing_.select_items(now, first_);
    }
    if (const std::unique_lock lock(lock_, std::try_to_lock); lock) {
        subscribing_.serve_selections();
    } else {
        subscribing_.look_again();
    }
    subscribing_.follow_values();
    subscribing_.follow_ends();
    subscribing_.select_items(now, first_);
    if (!has_items()) {
        release();
    }
    subscribing_.add_conflated(now, first_);
    subscribing_.advance_over_passed(now, first_);
}

bool TopicManager::read_more(Time now) {
    if (!has_items()) {
        release();
    }
    const std::size_t before = items_.size();
    if (items_.empty()) {
        read_logs();
    } else if (subscribing_.read_conflated_logs(std::span(copies_).last(kCopiesBytes), lock_)) {
        return true;
    }
    answer_bells();
    const std::size_t borrowed = borrowed_.size();
    if (!ready_peers_.empty()) {
        read_mailboxes(now);
    }
    const bool has_read = items_.size() != before || borrowed_.size() != borrowed;
    std::ranges::sort(borrowed_);
    borrowed_.erase(std::unique(borrowed_.begin(), borrowed_.end()), borrowed_.end());
    return has_read;
}

[[gnu::flatten]] void TopicManager::pass_items(Time now, std::size_t count) {
    for (Item* item = items_.data() + first_; count != 0; ++item, ++first_) {
        if (count < item->count) [[unlikely]] {
            subscribing_.on_handled(now, *item, count);
            drop_messages(*item, count);
            break;
        }
        count -= item->count;
        const bool is_last_of_feed = count == 0 || item[1].label != item->label || !item[1].is_message();
        if (is_last_of_feed && item->label != 0 && item->label < kOwnLabel) {
            subscribing_.on_handled(now, *item, item->count);
        }
    }
    if (!cancelled_.empty()) [[unlikely]] {
        apply_cancels();
    }
    if (!has_items()) {
        release();
    }
}

void TopicManager::release() {
    for (const PeerIndex peer : borrowed_) {
        Mailbox& mailbox = *shared_state_.mailbox(peer);
        const bool is_news = mailbox.release(inputs_[peer].read);
        if (shared_state_.multicast_context != nullptr) [[unlikely]] {
            shared_state_.multicast_context->peer_state(peer)->queue.release(inputs_[peer].multicast_read);
        }
        if (is_news) {
            shared_state_.ring_worker(peer);
        }
    }
    borrowed_.clear();
    if (!items_.empty()) {
        items_.clear();
        first_ = 0;
    }
    subscribing_.release();
}

void TopicManager::list(PeerIndex peer) {
    if (!std::exchange(inputs_[peer].is_listed, true)) {
        ready_peers_.push_back(peer);
    }
}

void TopicManager::answer_bells() {
    shared_state_.answer_workers([this](PeerIndex peer) { list(peer); });
}

bool TopicManager::has_work() {
    answer_bells();
    return has_items() || !ready_peers_.empty() || outbox_.has_own() || publishing_.has_journal_news() ||
           subscribing_.has_shared_news() || subscribing_.has_selected();
}

[[gnu::flatten, gnu::noinline]] void TopicManager::read_logs() {
    if (subscribing_.has_shared_news()) {
        subscribing_.read_shared(std::span(copies_).first(kCopiesBytes), lock_);
    }
}

[[gnu::flatten, gnu::noinline]] void TopicManager::read_or_list_callers() {
    shared_state_.answer_workers([this](PeerIndex peer) {
        if (shared_state_.multicast_context != nullptr || !ready_peers_.empty() || !items_.empty() ||
            !read_lone_frame(peer)) [[unlikely]] {
            list(peer);
        }
    });
}

/// Replaces read_mailbox() if the line's only news is one packet with one frame of records. Otherwise it does nothing,
/// and returns false.
[[gnu::flatten, gnu::noinline]] bool TopicManager::read_lone_frame(PeerIndex peer) {
    const Mailbox* const mailbox = shared_state_.mailbox(peer);
    if (mailbox == nullptr || outbox_.has_backlog()) [[unlikely]] {
        return false;
    }
    PeerInput& input = inputs_[peer];
    const std::uint32_t generation = outbox_.generation(peer);
    if (input.differs_from(mailbox->state(), generation) || mailbox->published() != input.read + 1 ||
        mailbox->received(input.read).generation != generation) [[unlikely]] {
        return false;
    }
    std::span<const std::byte> frames = mailbox->content(input.read);
    const std::optional<Frame> frame = protocol::topics::take_frame(frames);
    if (!frame || frame->kind != FrameKind::records || !frames.empty()) [[unlikely]] {
        return false;
    }
    if (!subscribing_.on_data(peer, *frame)) [[unlikely]] {
        ++malformed_;
    }
    ++input.read;
    borrowed_.push_back(peer);
    return true;
}

[[gnu::flatten, gnu::noinline]] void TopicManager::read_mailboxes(Time now) {
    const std::size_t packets =
        ready_peers_.size() > 1 ? std::max<std::size_t>(kRefillPackets / ready_peers_.size(), 1) : kRefillPackets;
    budget_.refill(now);
    auto kept = ready_peers_.begin();
    for (const PeerIndex peer : ready_peers_) {
        if (items_.size() >= kRefillItems || read_mailbox(now, peer, packets)) {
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

/// Takes only the words of progress, ahead of their turn. An application that waits for room in a topic may leave its
/// items unread meanwhile, and a holder must not expire for that.
[[gnu::noinline]] void TopicManager::skim_mailbox(PeerIndex peer) {
    Mailbox* const mailbox = shared_state_.mailbox(peer);
    if (mailbox == nullptr) {
        return;
    }
    PeerInput& input = inputs_[peer];
    const auto is_in_ring = [&](const Item& item) { return mailbox->contains(item.bytes, input.read); };
    const bool is_lent =
        mailbox->consumed() != input.read && std::ranges::any_of(std::span(items_).subspan(first_), is_in_ring);
    const std::uint64_t end = mailbox->published();
    for (input.skimmed = std::max(input.skimmed, input.read);
         input.skimmed != end && mailbox->received(input.skimmed).generation == outbox_.generation(peer);
         ++input.skimmed) {
        std::span<const std::byte> frames = mailbox->content(input.skimmed);
        bool is_done = true;
        while (const std::optional<Frame> frame = protocol::topics::take_frame(frames)) {
            is_done = frame->kind == FrameKind::progress && publishing_.on_progress(peer, *frame) && is_done;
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
bool TopicManager::read_mailbox(Time now, PeerIndex peer, std::size_t packets) {
    Mailbox* const mailbox = shared_state_.mailbox(peer);
    if (mailbox == nullptr) [[unlikely]] {
        shared_state_.open_mailbox(peer);
        return false;
    }
    outbox_.retry(peer);
    PeerInput& input = inputs_[peer];
    const Mailbox::State state = mailbox->state();
    const std::uint64_t begin = input.read;
    std::uint64_t end = mailbox->published();
    if (shared_state_.multicast_context != nullptr && read_multicast(peer, packets, end)) [[unlikely]] {
        borrowed_.push_back(peer);
        return true;
    }
    const std::uint32_t generation = outbox_.generation(peer);
    // What a stream has delivered comes before its end. A stream that began and ended unseen has only said hello.
    for (; input.read != end && input.read - begin < packets && outbox_.backlog(peer) < kBacklogMax; ++input.read) {
        const std::uint32_t of = mailbox->received(input.read).generation;
        if (of > generation || (of == generation && !read_packet(now, peer, mailbox->content(input.read)))) {
            break;
        }
    }
    const bool has_offers = publishing_.continue_offers(now, peer, budget_);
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
    return has_offers || (input.read != end && outbox_.backlog(peer) < kBacklogMax);
}

/// Returns false if the rest of the packet has to wait for a later poll.
bool TopicManager::read_packet(Time now, PeerIndex peer, std::span<const std::byte> content) {
    std::span<const std::byte> frames = content.subspan(std::exchange(inputs_[peer].read_bytes, 0U));
    bool is_sound = true;
    for (std::size_t left = frames.size(); const std::optional<Frame> frame = protocol::topics::take_frame(frames);
         left = frames.size()) {
        if (frame->kind == FrameKind::records || frame->kind == FrameKind::part) [[likely]] {
            is_sound = subscribing_.on_data(peer, *frame) && is_sound;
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
[[gnu::noinline]] bool TopicManager::read_multicast(PeerIndex peer, std::size_t packets, std::uint64_t& end) {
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
            is_sound = subscribing_.on_cast_data(peer, *frame) && is_sound;
        }
        if (!is_sound || !frames.empty()) [[unlikely]] {
            ++malformed_;
        }
    }
    return input.multicast_read != begin;
}

[[gnu::noinline, gnu::cold]] void TopicManager::follow_state(Time now, PeerIndex peer, Mailbox::State state) {
    const std::unique_lock lock(lock_, std::try_to_lock);
    if (!lock) {
        return;  // the peer stays listed
    }
    PeerInput& input = inputs_[peer];
    subscribing_.take_ends(peer, *shared_state_.mailbox(peer), input.incarnation);
    input.has_stopped = state.has_stopped;
    if (state.generation != outbox_.generation(peer)) {
        const std::uint64_t incarnation = shared_state_.mailbox(peer)->incarnation();
        const bool has_restarted = std::exchange(input.incarnation, incarnation) != incarnation;
        outbox_.begin_generation(peer, state.generation);
        guard_.set_known_to(peer, false);
        outbox_.send(peer, kHello);
        publishing_.on_new_stream(now, peer, has_restarted);
        subscribing_.on_new_stream(peer, has_restarted);
        list_answering_->on_new_stream(peer);
        list_asking_->on_new_stream(peer);
        if (owned_replication_ != nullptr) {
            owned_replication_->on_new_stream(peer);
        }
    }
    if (std::exchange(input.is_up, state.is_up) != state.is_up) {
        publishing_.on_liveness(now, peer, state.is_up);
        subscribing_.on_liveness(peer, state.is_up);
        if (owned_replication_ != nullptr) {
            owned_replication_->on_liveness(peer, state.is_up);
        }
    }
    if (state.has_stopped) {
        subscribing_.on_stopped(peer);
    }
}

[[gnu::noinline]] void TopicManager::read_own(Time now) {
    const std::unique_lock lock(lock_, std::try_to_lock);
    own_budget_.refill(now);
    while (lock && outbox_.has_own() && own_budget_.spend(WorkBudget::kControl)) {
        Outbox::TopicCommand command = outbox_.next_own();
        command.frame.bytes = std::as_bytes(std::span(command.name)).first(command.name_bytes);
        if (command.frame.kind == FrameKind::offer &&
            subscribing_.must_postpone(outbox_.self(), command.frame, first_)) {
            break;
        }
        outbox_.pop_own();
        dispatch_control(now, outbox_.self(), command.frame);
        // A topic that may not be offered makes no frame, and only a frame brings the next poll here.
        while (!outbox_.has_own() && publishing_.owes_offers(outbox_.self())) {
            publishing_.offer_next(now, outbox_.self());
            if (protocol::mutated(protocol::Mutant::r16_own_offers_end_early)) {
                break;
            }
        }
    }
}

/// It takes a copy, so that the caller can keep a frame of messages in registers.
[[gnu::noinline]] std::optional<bool> TopicManager::try_dispatch(Time now, PeerIndex peer, Frame frame) {
    if (frame.kind == FrameKind::progress) {
        return budget_.spend(WorkBudget::kProgress) ? std::optional(publishing_.on_progress(peer, frame))
                                                    : std::nullopt;
    }
    if (frame.kind == FrameKind::offer && subscribing_.must_postpone(peer, frame, first_)) {
        return std::nullopt;
    }
    const std::unique_lock lock(lock_, std::try_to_lock);
    const bool opens_feed = frame.kind == FrameKind::offer || frame.kind == FrameKind::start;
    const bool is_small = frame.kind == FrameKind::keys || frame.kind == FrameKind::value;
    const std::int64_t units = opens_feed ? WorkBudget::kOpen : is_small ? WorkBudget::kOffer : WorkBudget::kControl;
    return lock && budget_.spend(units) ? std::optional(dispatch_control(now, peer, frame)) : std::nullopt;
}

bool TopicManager::dispatch_control(Time now, PeerIndex peer, const Frame& frame) {
    switch (frame.kind) {
        case FrameKind::progress:
            return publishing_.on_progress(peer, frame);
        case FrameKind::hello:
            guard_.set_known_to(peer, (frame.flags & protocol::topics::kHelloPermissions) != 0);
            outbox_.set_hello(peer, frame.flags);
            publishing_.on_hello(peer);
            list_asking_->on_hello(peer, frame);
            if (owned_replication_ != nullptr) {
                owned_replication_->on_hello(peer);
            }
            return true;
        case FrameKind::lead:
            subscribing_.on_lead(peer, frame);
            return true;
        case FrameKind::permission:
            return dispatch_permission(now, peer, frame);
        case FrameKind::offer:
            return subscribing_.on_offer(now, peer, frame);
        case FrameKind::start:
        case FrameKind::refuse:
        case FrameKind::ask:
        case FrameKind::epochs:
            return subscribing_.on_answer(peer, frame);
        case FrameKind::age:
            subscribing_.on_age(now, peer, frame);
            return true;
        case FrameKind::open:
            return publishing_.on_open(now, peer, frame);
        case FrameKind::close:
            return publishing_.on_close(now, peer, frame);
        case FrameKind::source:
        case FrameKind::cast:
        case FrameKind::uncast:
            subscribing_.on_channel_frame(peer, frame);
            return true;
        case FrameKind::end:
            return subscribing_.on_end(peer, frame);
        case FrameKind::end_ack:
            return publishing_.on_end_ack(peer, frame);
        case FrameKind::keys:
            return publishing_.on_keys(peer, frame);
        case FrameKind::value_request:
            return publishing_.on_value_request(peer, frame);
        case FrameKind::keys_applied:
        case FrameKind::value:
        case FrameKind::values_end:
            return subscribing_.on_key_frame(peer, frame);
        case FrameKind::list:
            return list_answering_->on_request(now, peer, frame);
        case FrameKind::list_topic:
        case FrameKind::list_figures:
        case FrameKind::list_subscriber:
        case FrameKind::list_end:
            return list_asking_->on_answer(peer, frame);
        default:
            // Of replication, or of a later version.
            return owned_replication_ == nullptr || owned_replication_->on_frame(now, peer, frame);
    }
}

// — the stop —

void TopicManager::begin_stop() {
    const std::lock_guard lock(lock_);
    subscribing_.leave();
    items_.erase(std::remove_if(items_.begin() + static_cast<std::ptrdiff_t>(first_), items_.end(),
                                [](const Item& item) { return item.label < kOwnLabel; }),
                 items_.end());
    if (owned_replication_ != nullptr) {
        owned_replication_->begin_stop();
    }
    publishing_.begin_stop();
    list_answering_->begin_stop();
}

bool TopicManager::is_drained() const {
    for (PeerIndex peer = 0; peer < inputs_.size(); ++peer) {
        if (inputs_[peer].is_up && (!shared_state_.mailbox(peer)->is_settled() || publishing_.owes_offers(peer))) {
            return false;
        }
    }
    return !has_items() && !outbox_.has_own() && publishing_.is_drained() &&
           (owned_replication_ == nullptr || owned_replication_->is_drained());
}

// — what is known —

std::string_view TopicManager::name_of(Label label) const {
    if (label >= kOwnLabel) {
        const Topic* const topic = publishing_.labelled(label);
        return topic != nullptr ? topic->name : std::string_view();
    }
    return label - 1 < subscribing_.feeds().size() ? subscribing_.feeds()[label - 1].name : std::string_view();
}

/// It takes the lock for one topic or feed at a time, so that polls get it in between.
TopicManager::Figures TopicManager::figures() const {
    Figures figures;
    figures.malformed = malformed_;
    const auto copy_each = [this](const auto& all, const auto& copy) {
        for (std::size_t index = 0;; ++index) {
            const std::lock_guard lock(lock_);
            if (index >= all.size()) {
                return;
            }
            copy(all[index]);
        }
    };
    copy_each(publishing_.topics(), [&](const Topic* topic) { figures.published.push_back(figures_of(*topic)); });
    copy_each(subscribing_.feeds(), [&](const Feed& feed) {
        if ((feed.subscription != 0 && !(feed.is_detached && feed.has_ended)) || subscribing_.misses_leader(feed)) {
            figures.read.push_back(figures_of(feed));
        }
    });
    const std::lock_guard lock(lock_);
    for (const auto& [id, subscription] : subscribing_.subscriptions()) {
        figures.patterns.push_back(subscription.first.pattern);
    }
    return figures;
}

TopicManager::Figures::Published TopicManager::figures_of(const Topic& topic) const {
    const dataplane::multicast::MulticastContext* const context = shared_state_.multicast_context.get();
    std::vector<Figures::Subscriber> subscribers;
    for (const auto& [peer, it] : topic.subscribers) {
        if (!it.is_listed) {
            continue;
        }
        subscribers.push_back({peer, it.handled, it.is_up, it.holds, it.blocks, it.shares_log,
                               topic.journal != nullptr && topic.journal->is_replaying(peer)});
        if (context != nullptr && peer != outbox_.self()) {
            subscribers.back().way = context->peer_state(peer)->ways_out[topic.id];
            subscribers.back().repairs = context->peer_state(peer)->repairs[topic.id].get();
        }
    }
    const dataplane::topics::LogView& log = topic.front().writer.view();
    const std::uint64_t oldest =
        topic.writer.view().oldest_number();  // the end is read last, so that no lag is negative
    return {topic.name,
            topic.epoch,
            oldest,
            log.next_number() - 1,
            log.shape().history_bytes,
            log.keys(),
            topic.front().back_pressured,
            std::move(subscribers),
            topic.journal,
            topic.stage != nullptr,
            context != nullptr ? context->setup.group_of(0, topic.name).ip.to_string() : ""};
}

TopicManager::Figures::Read TopicManager::figures_of(const Feed& feed) const {
    Figures::Read read{std::string(feed.name),
                       feed.peer,
                       feed.epoch,
                       feed.handled,
                       feed.missed,
                       feed.state,
                       feed.shared && !feed.is_replaying,
                       feed.peer == outbox_.self() || inputs_[feed.peer].is_up};
    read.filtered = feed.filtered;
    read.conflated = feed.conflated;
    if (feed.is_replicated) {
        read.has_leader = subscribing_.has_leader(feed);
    }
    if (feed.has_joined) {
        const dataplane::multicast::MulticastContext& context = *shared_state_.multicast_context;
        read.way = context.peer_state(feed.peer)->ways_in[feed.topic];
        read.group = context.setup.group_of(0, feed.name).ip.to_string();
    }
    return read;
}

}  // namespace bowline::topics
