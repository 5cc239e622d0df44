#include "dataplane/host/link_poller.hpp"

#include <array>
#include <bit>
#include <span>
#include <utility>

#include <sys/epoll.h>
#include <sys/socket.h>

#include "os/prefault.hpp"
#include "protocol/mutant.hpp"

namespace bowline::dataplane::host {

using Polling = Link::Polling;

namespace {

/// Each wake-up is a message of its own, which pins kernel memory until it is read. Bounded, against a neighbour that
/// writes without end.
void drain(int socket) {
    constexpr int kBatchesMax = 16;
    std::byte dropped{};
    iovec buffer{&dropped, 1};  // qemu-user receives nothing without one
    std::array<mmsghdr, 32> messages{};
    for (mmsghdr& message : messages) {
        message.msg_hdr.msg_iov = &buffer;
        message.msg_hdr.msg_iovlen = 1;
    }
    for (int batch = 0; batch < kBatchesMax; ++batch) {
        if (::recvmmsg(socket, messages.data(), messages.size(), MSG_DONTWAIT, nullptr) < std::ssize(messages)) {
            return;
        }
    }
}

struct BlindTap final : FrameTap {
    void on_frame(std::span<const std::byte> /*frame*/, bool /*outgoing*/) override {}
};

}  // namespace

LinkPoller::LinkPoller(std::size_t places, BellWord& bells)
    : bells_(&bells), by_id_(places), pending_(std::bit_ceil(2 * places)) {
    watched_.reserve(places);
    attached_.reserve(places);
    detached_.reserve(places);
    log_changes_.reserve(2 * places);
    for (const std::vector<Link*>* const links : {&watched_, &attached_, &detached_}) {
        os::PrefaultScope::touch_capacity(*links);
    }
    os::PrefaultScope::touch_capacity(log_changes_);
}

void LinkPoller::show(const std::byte* frame, std::uint32_t length, bool outgoing) const {
    if (FrameTap* const tap = tap_.load(std::memory_order_acquire); tap != nullptr) {
        tap->on_frame({frame, length}, outgoing);
    }
}

// — links come and go —

void LinkPoller::attach(Link& link) {
    if (link.checked_bytes_max != 0) {
        // With a tap no packet is built in a ring, where it would get no checksum. So the worker needs no other test.
        static constinit BlindTap blind;
        resting_tap_ = &blind;
        FrameTap* none = nullptr;
        tap_.compare_exchange_strong(none, resting_tap_);
    }
    enqueue(link);
}

void LinkPoller::enqueue(Link& link) {
    const bool queued = pending_.try_push(&link);
    BOWLINE_CHECK(queued);
    bells_->fetch_or(std::uint64_t{1} << kBellClasses, std::memory_order_release);
}

void LinkPoller::apply_pending() {
    while (Link* const* const queued = pending_.front()) {
        Link& link = **queued;
        pending_.pop();
        if (by_id_[link.id] == nullptr) {
            by_id_[link.id] = &link;
            attached_.push_back(&link);
            link.polling = Polling::belled;
            if (link.log.out.is_attached()) {
                log_changes_.push_back({&link, false});
            }
        } else {
            by_id_[link.id] = nullptr;
            std::erase(attached_, &link);
            detached_.push_back(&link);
            link.taken_at_detach = link.in.taken();
            link.position_at_detach = link.log.in.position();
            tend_within(1);
        }
        watch(link);
    }
}

/// The control thread's first packet for a link may overtake the bell that announces it.
Link* LinkPoller::find_pending(std::uint32_t id) {
    apply_pending();
    return id < by_id_.size() ? by_id_[id] : nullptr;
}

Link* LinkPoller::take_finished() {
    for (Link* const link : detached_) {
        // A neighbour that writes on after hanging up is heard for one ring's worth, and one log's.
        const bool has_packets = link->has_packet() && link->in.taken() - link->taken_at_detach < kSlots;
        const bool has_records =
            link->log.in.has_record() && link->log.in.position() - link->position_at_detach < kLogBytes;
        if (protocol::mutated("host_loss_overtakes") || link->polling == Polling::none ||
            (!has_packets && !has_records)) {
            std::erase(watched_, link);
            std::erase(detached_, link);
            link->polling = Polling::none;
            return link;
        }
        watch(*link);
        tend_within(1);
    }
    return nullptr;
}

void LinkPoller::release(Link& link) {
    if (link.log.out.is_attached()) {
        log_changes_.push_back({&link, true});
    } else {
        link.released.store(true, std::memory_order_release);
    }
}

void LinkPoller::break_off(Link& link) {
    if (link.polling == Polling::none) {
        return;
    }
    link.say_goodbye(false);
    std::erase(watched_, &link);
    link.polling = Polling::none;
    link.broken = true;
    counters.links_broken.add();
    if (link.socket >= 0) {
        ::shutdown(link.socket, SHUT_RDWR);
    }
}

// — which links are polled —

void LinkPoller::watch(Link& link) {
    if (link.polling == Polling::belled) {
        watched_.insert(watched_.begin(), &link);
    }
    if (link.polling != Polling::none) {
        link.polling = Polling::watched;
    }
}

Link* LinkPoller::move_to_back(Link*& link) {
    Link* const moved = link;
    std::copy(&link + 1, &watched_.back() + 1, &link);
    return watched_.back() = moved;
}

void LinkPoller::tend() {
    if (turn_ == review_at_) {
        review_at_ += kTurnsPerReview;
        review();
    }
    tend_at_ = review_at_;
    std::uint64_t rung =
        bells_->load(std::memory_order_relaxed) != 0 ? bells_->exchange(0, std::memory_order_acquire) : 0;
    apply_pending();
    for (rung &= ~(std::uint64_t{1} << kBellClasses); rung != 0; rung &= rung - 1) {
        for (auto id = static_cast<std::size_t>(std::countr_zero(rung)); id < by_id_.size(); id += kBellClasses) {
            if (by_id_[id] != nullptr) {
                watch(*by_id_[id]);
            }
        }
    }
}

/// A link that was quiet since the last review is asked for the bell, and after one more is left to it.
void LinkPoller::review() {
    const std::uint32_t lasting = std::exchange(has_slept_, false) ? Link::fence : 0U;
    std::size_t behind = watched_.size();
    for (Link* const link : watched_) {
        const bool was_quiet = std::exchange(link->progress_at_review, link->progress()) == link->progress();
        if (--behind < kAlwaysWatched || !was_quiet || link->has_input()) {
            link->polling = Polling::watched;
            if (lasting == 0 && link->our_requests->load(std::memory_order_relaxed) != 0) {
                link->our_requests->store(0, std::memory_order_relaxed);
            }
        } else if (link->polling == Polling::watched) {
            link->polling = Polling::cooling;
            processor::exchange_request(*link->our_requests, Link::ring_bell | lasting);
        } else {
            link->polling = Polling::belled;
            belled_cannot_wake_ = true;
        }
    }
    std::erase_if(watched_, [](const Link* link) { return link->polling == Polling::belled; });
    sweep(8);
}

void LinkPoller::sweep(std::size_t count) {
    for (count = std::min(count, attached_.size()); count > 0; --count) {
        Link& link = *attached_[++swept_ % attached_.size()];
        if (link.polling != Polling::none && !link.in.is_sound() && !protocol::mutated("host_rubbish_stays")) {
            break_off(link);
        } else if (link.polling == Polling::belled && link.has_input()) {
            watch(link);
        }
    }
}

void LinkPoller::do_requests(Link& link) {
    const std::uint32_t requests = link.their_requests->fetch_and(Link::fence);
    if ((requests & Link::ring_bell) != 0) {
        link.their_bells->fetch_or(link.their_bell, std::memory_order_release);
    }
    if ((requests & Link::wake) != 0 && link.socket >= 0) {
        counters.wakes_sent.add();
        // Not an eventfd: whoever shares one can make writing to it block.
        const char wake_up = 0;
        ::send(link.socket, &wake_up, 1, MSG_DONTWAIT | MSG_NOSIGNAL);
    }
}

// — sleeping —

bool LinkPoller::prepare_to_sleep() {
    has_slept_ = true;
    apply_pending();
    sweep(1);
    if (std::exchange(belled_cannot_wake_, false)) {
        std::ranges::for_each(attached_, [this](Link* link) { watch(*link); });
    }
    for (Link* const link : watched_) {
        // A writer that had no reason to fence may miss this request while its packet is still on the way.
        const bool writer_fences =
            processor::exchange_request(*link->our_requests, Link::fence | Link::ring_bell | Link::wake) != 0;
        link->polling = writer_fences && !link->has_input() ? Polling::belled : Polling::watched;
    }
    std::erase_if(watched_, [](const Link* link) { return link->polling == Polling::belled; });
    return watched_.empty() && detached_.empty() && log_changes_.empty();
}

void LinkPoller::stay_awake() {
    has_slept_ = false;
    belled_cannot_wake_ = true;
    for (Link* const link : attached_) {
        link->our_requests->fetch_and(Link::ring_bell);
    }
}

void LinkPoller::take_wake_ups(int epoll) {
    std::array<epoll_event, 32> events{};
    const int count = ::epoll_wait(epoll, events.data(), events.size(), 0);
    for (int i = 0; i < count; ++i) {
        if (Link* const link = find(events[static_cast<std::size_t>(i)].data.u32); link != nullptr) {
            drain(link->socket);
            watch(*link);
        }
    }
}

}  // namespace bowline::dataplane::host
