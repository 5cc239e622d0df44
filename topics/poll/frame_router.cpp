#include "topics/poll/frame_router.hpp"

#include "topics/list/list_answering.hpp"
#include "topics/list/list_asking.hpp"
#include "topics/replicas/replication.hpp"

namespace bowline::topics {

namespace {

constexpr Frame kHello{.kind = FrameKind::hello,
                       .flags = protocol::topics::kHelloPermissions | protocol::topics::kHelloLists |
                                protocol::topics::kHelloSymbols | protocol::topics::kHelloReplicas |
                                protocol::topics::kHelloAnswersAsk | protocol::topics::kHelloOrderFlow |
                                protocol::topics::kHelloCauseEpochs};

}  // namespace

FrameRouter::FrameRouter(TopicContext& node, const dataplane::topics::SharedState& shared_state, Publishing& publishing,
                         Subscribing& subscribing)
    : node_(node),
      publishing_(publishing),
      subscribing_(subscribing),
      list_answering_(std::make_unique<ListAnswering>(node, publishing.table, publishing.offers)),
      list_asking_(std::make_unique<ListAsking>(node.outbox, shared_state, node.guard, node.memory)) {
    node.outbox.send(node.self(), kHello);
}

FrameRouter::~FrameRouter() = default;

/// The logs of replicas and submitters are offered to nobody, so no feed reads them.
bool FrameRouter::on_private_data(PeerIndex peer, const Frame& frame) {
    return replication_ == nullptr || replication_->on_data(peer, frame);
}

void FrameRouter::advance_replicas(Time now) { replication_->advance(now); }

bool FrameRouter::on_replication(Time now, PeerIndex peer, const Frame& frame) {
    return replication_ == nullptr || replication_->on_frame(now, peer, frame);
}

[[gnu::noinline]] bool FrameRouter::on_control(Time now, PeerIndex peer, const Frame& frame) {
    switch (frame.kind) {
        case FrameKind::progress:
            return publishing_.subscribers.on_progress(peer, frame);
        case FrameKind::hello:
            node_.guard.set_known_to(peer, (frame.flags & protocol::topics::kHelloPermissions) != 0);
            node_.outbox.set_hello(peer, frame.flags);
            publishing_.on_hello(peer);
            list_asking_->on_hello(peer, frame);
            if (replication_ != nullptr) {
                replication_->on_hello(peer);
            }
            return true;
        case FrameKind::lead:
            subscribing_.replicas.on_lead(peer, frame);
            return true;
        case FrameKind::permission:
            return on_permission(now, peer, frame);
        case FrameKind::offer:
            return subscribing_.publishers.on_offer(now, peer, frame);
        case FrameKind::ask:
            subscribing_.replicas.on_ask(peer, frame.topic, frame.b == protocol::topics::kAskForAnswer);
            subscribing_.endings.on_ask(peer, frame);
            return true;
        case FrameKind::start:
        case FrameKind::refuse:
        case FrameKind::epochs:
            return subscribing_.opener.on_answer(peer, frame);
        case FrameKind::age:
            subscribing_.opener.on_age(now, peer, frame);
            return true;
        case FrameKind::open:
            return publishing_.opens.on_open(now, peer, frame);
        case FrameKind::close:
            return publishing_.opens.on_close(now, peer, frame);
        case FrameKind::source:
        case FrameKind::cast:
        case FrameKind::uncast:
            subscribing_.channels.on_frame(peer, frame);
            return true;
        case FrameKind::end:
            subscribing_.publishers.before_end(now, peer, frame);
            return subscribing_.endings.on_end(peer, frame);
        case FrameKind::end_ack:
            return publishing_.closer.on_end_ack(peer, frame);
        case FrameKind::keys:
            return publishing_.key_sets.on_keys(peer, frame);
        case FrameKind::value_request:
            return publishing_.key_sets.on_value_request(peer, frame);
        case FrameKind::keys_applied:
        case FrameKind::value:
        case FrameKind::values_end:
            return subscribing_.requests.on_frame(peer, frame);
        case FrameKind::list:
            return list_answering_->on_request(now, peer, frame);
        case FrameKind::list_topic:
        case FrameKind::list_figures:
        case FrameKind::list_subscriber:
        case FrameKind::list_end:
            return list_asking_->on_answer(peer, frame);
        default:
            // Of replication, or of a later version.
            return !is_of_replication(frame.kind) || on_replication(now, peer, frame);
    }
}

bool FrameRouter::on_permission(Time now, PeerIndex peer, const Frame& frame) {
    if (const auto notice = static_cast<PermissionNotice>(frame.flags);
        notice == PermissionNotice::pattern || notice == PermissionNotice::declined) {
        return publishing_.access.on_permission(now, peer, frame);
    }
    subscribing_.denials.on_permission(peer, frame);
    return true;
}

void FrameRouter::on_new_stream(Time now, PeerIndex peer, bool has_restarted) {
    node_.guard.set_known_to(peer, false);
    node_.outbox.send(peer, kHello);
    publishing_.on_new_stream(now, peer, has_restarted);
    subscribing_.publishers.on_new_stream(peer, has_restarted);
    list_answering_->on_new_stream(peer);
    list_asking_->on_new_stream(peer);
    if (replication_ != nullptr) {
        replication_->on_new_stream(peer);
    }
}

void FrameRouter::on_liveness(Time now, PeerIndex peer, bool is_up) {
    publishing_.on_liveness(now, peer, is_up);
    subscribing_.publishers.on_liveness(peer, is_up);
    if (replication_ != nullptr) {
        replication_->on_liveness(peer, is_up);
    }
}

bool FrameRouter::release(PeerIndex peer, std::uint64_t incarnation) {
    if (publishing_.is_held_by(peer) || !subscribing_.reclaimer().has_read_all_of(peer)) {
        return false;
    }
    node_.guard.set_known_to(peer, false);
    publishing_.release(peer, incarnation);
    list_answering_->on_new_stream(peer);
    list_asking_->forget(peer);
    if (replication_ != nullptr) {
        replication_->forget_peer(peer);
    }
    const bool has_no_feeds = subscribing_.reclaimer().release(peer);
    node_.outbox.forget(peer);
    return has_no_feeds;
}

void FrameRouter::on_rules(Time now, const Permissions& before) {
    publishing_.on_rules(now, before);
    subscribing_.publishers.on_rules(before);
    if (replication_ != nullptr) {
        replication_->on_rules();
    }
}

}  // namespace bowline::topics
