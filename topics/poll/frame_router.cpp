#include "topics/poll/frame_router.hpp"

#include <algorithm>
#include <cstddef>

#include "topics/list/list_answering.hpp"
#include "topics/list/list_asking.hpp"
#include "topics/replicas/replication.hpp"

namespace bowline::topics {

namespace {

constexpr HelloFrame kHello{.features = protocol::topics::kHelloPermissions | protocol::topics::kHelloLists |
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

bool FrameRouter::on_log_data(replicas::Replica& reader, PeerIndex peer, const Frame& frame) {
    const Frame copy = frame;  // see MailboxReader::dispatch()
    return reader.on_data(peer, copy);
}

void FrameRouter::advance_replicas(Time now) { replication_->advance(now); }

void FrameRouter::on_blocked(Time now, PeerIndex peer) {
    replication_->context().common->contacts.on_blocked(now, peer);
}

bool FrameRouter::on_status(Time now, PeerIndex peer, const Frame& frame) {
    return replication_ == nullptr || replication_->on_status(now, peer, frame);
}

template <typename Typed>
bool FrameRouter::to_replica(Time now, PeerIndex peer, const Frame& frame, ReplicaHandler<Typed> handler) {
    return replication_ == nullptr || replication_->to_replica(now, peer, frame, handler);
}

template <typename Typed>
[[gnu::noinline]] bool FrameRouter::start_log(Time now, PeerIndex peer, const Frame& frame,
                                              ReplicaHandler<Typed> handler) {
    const bool is_sound = to_replica(now, peer, frame, handler);
    const Typed start = Typed::decode(frame);
    replicas::Replica* const replica = replication_ != nullptr ? replication_->replica_with(start.key) : nullptr;
    if (replica != nullptr && replica->reads(peer, start.log)) {
        std::pmr::vector<replicas::Replica*>& readers = log_readers_[peer];
        readers.resize(std::max<std::size_t>(readers.size(), start.log + 1U));
        readers[start.log] = replica;
    }
    return is_sound;
}

template <typename Typed>
bool FrameRouter::to_submitter(PeerIndex peer, const Frame& frame) {
    return replication_ == nullptr || replication_->to_submitter<Typed>(peer, frame);
}

// A kind or a notice without a route fails to compile in every build.
#pragma GCC diagnostic push
#pragma GCC diagnostic error "-Wswitch"

[[gnu::noinline]] bool FrameRouter::route(Time now, PeerIndex peer, const Frame& frame) {
    switch (frame.kind) {
        case FrameKind::records:
        case FrameKind::part:
            return on_data(peer, frame);
        case FrameKind::busy:
        case FrameKind::ping:
            return true;  // these concern only the worker
        case FrameKind::hello:
            return on_hello(peer, HelloFrame::decode(frame));
        case FrameKind::offer:
            return on_offer(now, peer, OfferFrame::decode(frame));
        case FrameKind::lead:
            subscribing_.replicas.on_lead(peer, LeadFrame::decode(frame));
            return true;
        case FrameKind::start:
            return subscribing_.opener.on_start(peer, StartFrame::decode(frame));
        case FrameKind::refuse:
            subscribing_.opener.on_refuse(peer, RefuseFrame::decode(frame));
            return true;
        case FrameKind::epochs:
            return subscribing_.opener.on_epochs(peer, EpochsFrame::decode(frame));
        case FrameKind::age:
            subscribing_.opener.on_age(now, peer, AgeFrame::decode(frame));
            return true;
        case FrameKind::ask:
            return on_ask(peer, AskFrame::decode(frame));
        case FrameKind::end:
            return on_end(now, peer, EndFrame::decode(frame));
        case FrameKind::source:
            subscribing_.channels.on_source(peer, SourceFrame::decode(frame));
            return true;
        case FrameKind::cast:
            subscribing_.channels.on_cast(peer, CastFrame::decode(frame));
            return true;
        case FrameKind::uncast:
            subscribing_.channels.on_uncast(peer, UncastFrame::decode(frame));
            return true;
        case FrameKind::keys_applied:
            return subscribing_.requests.on_keys_applied(peer, KeysAppliedFrame::decode(frame));
        case FrameKind::value:
            return subscribing_.requests.on_value(peer, ValueFrame::decode(frame));
        case FrameKind::values_end:
            subscribing_.requests.on_values_end(peer, ValuesEndFrame::decode(frame));
            return true;
        case FrameKind::open:
            return publishing_.opens.on_open(now, peer, OpenFrame::decode(frame));
        case FrameKind::progress:
            return publishing_.subscribers.on_progress(peer, ProgressFrame::decode(frame));
        case FrameKind::close:
            return publishing_.opens.on_close(now, peer, CloseFrame::decode(frame));
        case FrameKind::end_ack:
            return publishing_.closer.on_end_ack(peer, EndAckFrame::decode(frame));
        case FrameKind::keys:
            return publishing_.key_sets.on_keys(peer, KeysFrame::decode(frame));
        case FrameKind::value_request:
            return publishing_.key_sets.on_value_request(peer, ValueRequestFrame::decode(frame));
        case FrameKind::permission:
            return on_permission(now, peer, frame);
        case FrameKind::list:
            return list_answering_->on_request(now, peer, protocol::topics::ListFrame::decode(frame));
        case FrameKind::list_topic:
        case FrameKind::list_figures:
        case FrameKind::list_subscriber:
        case FrameKind::list_end:
            return on_list_answer(peer, frame);
        case FrameKind::clock_request:
        case FrameKind::position:
        case FrameKind::inquiry:
        case FrameKind::serve:
        case FrameKind::clock:
        case FrameKind::closed:
        case FrameKind::answered:
        case FrameKind::predecessor:
            return !node_.inquires || on_closed_topics(now, peer, frame);
        case FrameKind::replica_status:
            return on_status(now, peer, frame);
        case FrameKind::follow:
            return to_replica(now, peer, frame, &replicas::Replica::on_follow);
        case FrameKind::replica_state:
            return to_replica(now, peer, frame, &replicas::Replica::on_leader_frame<replicas::ReplicaStateFrame>);
        case FrameKind::replica_start:
            return start_log(now, peer, frame, &replicas::Replica::on_leader_frame<replicas::ReplicaStartFrame>);
        case FrameKind::repair_request:
            return to_replica(now, peer, frame, &replicas::Replica::on_repair_request);
        case FrameKind::repair:
            return to_replica(now, peer, frame, &replicas::Replica::on_repair);
        case FrameKind::snapshot_list:
            return to_replica(now, peer, frame, &replicas::Replica::on_snapshot_frame<replicas::SnapshotListFrame>);
        case FrameKind::snapshot_request:
            return to_replica(now, peer, frame, &replicas::Replica::on_snapshot_frame<replicas::SnapshotRequestFrame>);
        case FrameKind::snapshot_piece:
            return to_replica(now, peer, frame, &replicas::Replica::on_snapshot_frame<replicas::SnapshotPieceFrame>);
        case FrameKind::submitter_join:
            return to_replica(now, peer, frame, &replicas::Replica::on_submitter_frame<replicas::SubmitterJoinFrame>);
        case FrameKind::submitter_leave:
            return to_replica(now, peer, frame, &replicas::Replica::on_submitter_frame<replicas::SubmitterLeaveFrame>);
        case FrameKind::submitter_skip:
            return to_replica(now, peer, frame, &replicas::Replica::on_submitter_frame<replicas::SubmitterSkipFrame>);
        case FrameKind::submitter_stop:
            return to_replica(now, peer, frame, &replicas::Replica::on_submitter_frame<replicas::SubmitterStopFrame>);
        case FrameKind::submitter_start:
            return start_log(now, peer, frame, &replicas::Replica::on_submitter_frame<replicas::SubmitterStartFrame>);
        case FrameKind::recalled:
            return replication_ == nullptr || replication_->on_recalled(now, peer, RecalledFrame::decode(frame));
        case FrameKind::resume:
            return to_submitter<replicas::ResumeFrame>(peer, frame);
        case FrameKind::committed:
            return to_submitter<replicas::CommittedFrame>(peer, frame);
        case FrameKind::submitter_denied:
            return to_submitter<replicas::SubmitterDeniedFrame>(peer, frame);
        case FrameKind::resigned:
            return to_submitter<replicas::ResignedFrame>(peer, frame);
        case FrameKind::results_differ:
            return to_submitter<replicas::ResultsDifferFrame>(peer, frame);
        case FrameKind::silence:
            subscribing_.on_silence(peer, protocol::topics::SilenceFrame::decode(frame));
    }
    return true;  // also for a kind of a later release
}

bool FrameRouter::on_permission(Time now, PeerIndex peer, const Frame& frame) {
    using protocol::topics::PermissionNotice;
    switch (notice_in(frame)) {
        case PermissionNotice::has_rules:
            subscribing_.denials.on_has_rules(peer);
            return true;
        case PermissionNotice::pattern_denied:
            subscribing_.denials.on_pattern_denied(peer, PatternDeniedFrame::decode(frame));
            return true;
        case PermissionNotice::withdrawn:
            subscribing_.denials.on_withdrawn(peer, WithdrawnFrame::decode(frame));
            return true;
        case PermissionNotice::pattern:
            return publishing_.access.on_pattern(peer, PatternFrame::decode(frame));
        case PermissionNotice::declined:
            return publishing_.access.on_declined(now, peer, DeclinedFrame::decode(frame));
    }
    return true;  // of a later release
}

#pragma GCC diagnostic pop

bool FrameRouter::on_list_answer(PeerIndex peer, const Frame& frame) {
    switch (frame.kind) {
        case FrameKind::list_topic:
            return list_asking_->on_answer(peer, protocol::topics::ListTopicFrame::decode(frame));
        case FrameKind::list_figures:
            return list_asking_->on_answer(peer, protocol::topics::ListFiguresFrame::decode(frame));
        case FrameKind::list_subscriber:
            return list_asking_->on_answer(peer, protocol::topics::ListSubscriberFrame::decode(frame));
        default:
            return list_asking_->on_answer(peer, protocol::topics::ListEndFrame::decode(frame));
    }
}

[[gnu::cold]] bool FrameRouter::on_closed_topics(Time now, PeerIndex peer, const Frame& frame) {
    namespace frames = protocol::topics;
    if (!publishing_.offers.greeted().contains(peer)) {
        return false;
    }
    switch (frame.kind) {
        case FrameKind::clock_request:
            return publishing_.closed.answers.on_clock_request(peer, frames::ClockRequestFrame::decode(frame));
        case FrameKind::position:
            return publishing_.closed.answers.on_position(peer, frames::PositionFrame::decode(frame));
        case FrameKind::inquiry:
            return publishing_.closed.answers.on_inquiry(peer, frames::InquiryFrame::decode(frame));
        case FrameKind::serve:
            return publishing_.closed.serving.on_request(peer, frames::ServeFrame::decode(frame));
        case FrameKind::clock:
            return subscribing_.closed.inquiries.on_clock(now, peer, frames::ClockFrame::decode(frame));
        case FrameKind::closed:
            return subscribing_.closed.inquiries.on_closed(peer, frames::ClosedFrame::decode(frame));
        case FrameKind::answered:
            return subscribing_.closed.inquiries.on_answered(peer, frames::AnsweredFrame::decode(frame));
        default:
            return subscribing_.publishers.on_predecessor(peer, frames::PredecessorFrame::decode(frame));
    }
}

HelloFrame FrameRouter::own_hello() const {
    return {static_cast<std::uint8_t>(kHello.features | (node_.inquires ? protocol::topics::kHelloInquiries : 0))};
}

bool FrameRouter::on_hello(PeerIndex peer, const HelloFrame& hello) {
    node_.guard.set_known_to(peer, hello.has(protocol::topics::kHelloPermissions));
    node_.outbox.set_hello(peer, peer == node_.self() ? own_hello().features : hello.features);
    publishing_.on_hello(peer);
    subscribing_.closed.inquiries.on_hello(peer);
    list_asking_->on_hello(peer, hello);
    if (replication_ != nullptr) {
        replication_->on_hello(peer);
    }
    return true;
}

bool FrameRouter::on_offer(Time now, PeerIndex peer, const OfferFrame& offer) {
    if (log_reader(peer, offer.topic) != nullptr) {
        log_readers_[peer][offer.topic] = nullptr;
    }
    return subscribing_.publishers.on_offer(now, peer, offer);
}

bool FrameRouter::on_ask(PeerIndex peer, const AskFrame& ask) {
    subscribing_.replicas.on_ask(peer, ask.topic, ask.wants_answer);
    if (!ask.goes_on) {
        subscribing_.endings.on_ask(peer, ask);
    }
    return true;
}

bool FrameRouter::on_end(Time now, PeerIndex peer, const EndFrame& end) {
    subscribing_.publishers.before_end(now, peer, end);
    const Feed* const feed = subscribing_.feeds.feed_of(peer, end.topic);
    const bool is_read = feed != nullptr && feed->epoch() == end.epoch;
    const bool is_sound = subscribing_.endings.on_end(peer, end);
    if (is_sound && end.is_gone() && !(is_read && feed->end.source() != FeedEnd::Source::live)) {
        subscribing_.closed.inquiries.on_gone(peer, is_read ? feed : nullptr);
    }
    return is_sound;
}

void FrameRouter::on_new_stream(Time now, PeerIndex peer, bool has_restarted) {
    node_.guard.set_known_to(peer, false);
    node_.outbox.send(peer, own_hello());
    subscribing_.closed.inquiries.on_new_stream(peer);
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
        if (!is_up) {
            replication_->context().common->contacts.on_down(now, peer);
        }
        replication_->on_liveness(peer, is_up);
    }
}

bool FrameRouter::release(PeerIndex peer, std::uint64_t incarnation) {
    if (publishing_.is_held_by(peer) || !subscribing_.reclaimer().has_read_all_of(peer)) {
        return false;
    }
    node_.guard.set_known_to(peer, false);
    publishing_.release(peer, incarnation);
    subscribing_.closed.inquiries.on_new_stream(peer);
    list_answering_->on_new_stream(peer);
    list_asking_->forget(peer);
    if (replication_ != nullptr) {
        log_readers_[peer].clear();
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
