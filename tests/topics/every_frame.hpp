#pragma once

#include <optional>

#include "encoded_frame.hpp"
#include "protocol/topics/list_frames.hpp"
#include "topics/common/frames.hpp"
#include "topics/replicas/follower/follower_frames.hpp"
#include "topics/replicas/repair/repair_frames.hpp"
#include "topics/replicas/snapshots/snapshot_frames.hpp"
#include "topics/replicas/submit/submitter_frames.hpp"

namespace bowline::topics::test {

/// A frame that the struct of its kind has decoded, checked and encoded again.
struct Recoded {
    EncodedFrame again;
    bool is_valid = true;
    bool names_replicated_topic = false;
};

template <typename Typed>
[[nodiscard]] Recoded recode_as(const Frame& frame) {
    const Typed typed = Typed::decode(frame);
    Recoded result{encoded(typed)};
    if constexpr (requires { typed.is_valid(); }) {
        result.is_valid = typed.is_valid();
    }
    if constexpr (requires { typed.key; }) {
        result.names_replicated_topic = true;
    }
    return result;
}

// A kind or a notice without a struct fails to compile.
#pragma GCC diagnostic push
#pragma GCC diagnostic error "-Wswitch"

[[nodiscard]] inline std::optional<Recoded> recode_permission(const Frame& frame) {
    switch (notice_in(frame)) {
        case protocol::topics::PermissionNotice::has_rules:
            return recode_as<HasRulesFrame>(frame);
        case protocol::topics::PermissionNotice::pattern_denied:
            return recode_as<PatternDeniedFrame>(frame);
        case protocol::topics::PermissionNotice::withdrawn:
            return recode_as<WithdrawnFrame>(frame);
        case protocol::topics::PermissionNotice::pattern:
            return recode_as<PatternFrame>(frame);
        case protocol::topics::PermissionNotice::declined:
            return recode_as<DeclinedFrame>(frame);
    }
    return std::nullopt;
}

/// Nothing for a frame that this release does not know.
[[nodiscard]] inline std::optional<Recoded> recode(const Frame& frame) {
    switch (frame.kind) {
        case FrameKind::hello:
            return recode_as<HelloFrame>(frame);
        case FrameKind::offer:
            return recode_as<OfferFrame>(frame);
        case FrameKind::start:
            return recode_as<StartFrame>(frame);
        case FrameKind::refuse:
            return recode_as<RefuseFrame>(frame);
        case FrameKind::records:
            return recode_as<RecordsFrame>(frame);
        case FrameKind::part:
            return recode_as<PartFrame>(frame);
        case FrameKind::ask:
            return recode_as<AskFrame>(frame);
        case FrameKind::open:
            return recode_as<OpenFrame>(frame);
        case FrameKind::progress:
            return recode_as<ProgressFrame>(frame);
        case FrameKind::close:
            return recode_as<CloseFrame>(frame);
        case FrameKind::epochs:
            return recode_as<EpochsFrame>(frame);
        case FrameKind::permission:
            return recode_permission(frame);
        case FrameKind::end:
            return recode_as<EndFrame>(frame);
        case FrameKind::end_ack:
            return recode_as<EndAckFrame>(frame);
        case FrameKind::age:
            return recode_as<AgeFrame>(frame);
        case FrameKind::source:
            return recode_as<SourceFrame>(frame);
        case FrameKind::cast:
            return recode_as<CastFrame>(frame);
        case FrameKind::uncast:
            return recode_as<UncastFrame>(frame);
        case FrameKind::busy:
            return recode_as<protocol::topics::BusyFrame>(frame);
        case FrameKind::ping:
            return recode_as<protocol::topics::PingFrame>(frame);
        case FrameKind::list:
            return recode_as<protocol::topics::ListFrame>(frame);
        case FrameKind::list_topic:
            return recode_as<protocol::topics::ListTopicFrame>(frame);
        case FrameKind::list_figures:
            return recode_as<protocol::topics::ListFiguresFrame>(frame);
        case FrameKind::list_subscriber:
            return recode_as<protocol::topics::ListSubscriberFrame>(frame);
        case FrameKind::list_end:
            return recode_as<protocol::topics::ListEndFrame>(frame);
        case FrameKind::keys:
            return recode_as<KeysFrame>(frame);
        case FrameKind::value_request:
            return recode_as<ValueRequestFrame>(frame);
        case FrameKind::keys_applied:
            return recode_as<KeysAppliedFrame>(frame);
        case FrameKind::value:
            return recode_as<ValueFrame>(frame);
        case FrameKind::values_end:
            return recode_as<ValuesEndFrame>(frame);
        case FrameKind::lead:
            return recode_as<LeadFrame>(frame);
        case FrameKind::replica_status:
            return recode_as<replicas::ReplicaStatusFrame>(frame);
        case FrameKind::follow:
            return recode_as<replicas::FollowFrame>(frame);
        case FrameKind::replica_state:
            return recode_as<replicas::ReplicaStateFrame>(frame);
        case FrameKind::replica_start:
            return recode_as<replicas::ReplicaStartFrame>(frame);
        case FrameKind::submitter_join:
            return recode_as<replicas::SubmitterJoinFrame>(frame);
        case FrameKind::submitter_leave:
            return recode_as<replicas::SubmitterLeaveFrame>(frame);
        case FrameKind::resume:
            return recode_as<replicas::ResumeFrame>(frame);
        case FrameKind::submitter_start:
            return recode_as<replicas::SubmitterStartFrame>(frame);
        case FrameKind::committed:
            return recode_as<replicas::CommittedFrame>(frame);
        case FrameKind::submitter_denied:
            return recode_as<replicas::SubmitterDeniedFrame>(frame);
        case FrameKind::resigned:
            return recode_as<replicas::ResignedFrame>(frame);
        case FrameKind::repair_request:
            return recode_as<replicas::RepairRequestFrame>(frame);
        case FrameKind::repair:
            return recode_as<replicas::RepairFrame>(frame);
        case FrameKind::snapshot_list:
            return recode_as<replicas::SnapshotListFrame>(frame);
        case FrameKind::snapshot_request:
            return recode_as<replicas::SnapshotRequestFrame>(frame);
        case FrameKind::snapshot_piece:
            return recode_as<replicas::SnapshotPieceFrame>(frame);
        case FrameKind::submitter_skip:
            return recode_as<replicas::SubmitterSkipFrame>(frame);
        case FrameKind::submitter_stop:
            return recode_as<replicas::SubmitterStopFrame>(frame);
        case FrameKind::results_differ:
            return recode_as<replicas::ResultsDifferFrame>(frame);
        case FrameKind::recalled:
            return recode_as<RecalledFrame>(frame);
        case FrameKind::clock_request:
            return recode_as<protocol::topics::ClockRequestFrame>(frame);
        case FrameKind::position:
            return recode_as<protocol::topics::PositionFrame>(frame);
        case FrameKind::inquiry:
            return recode_as<protocol::topics::InquiryFrame>(frame);
        case FrameKind::serve:
            return recode_as<protocol::topics::ServeFrame>(frame);
        case FrameKind::clock:
            return recode_as<protocol::topics::ClockFrame>(frame);
        case FrameKind::closed:
            return recode_as<protocol::topics::ClosedFrame>(frame);
        case FrameKind::answered:
            return recode_as<protocol::topics::AnsweredFrame>(frame);
        case FrameKind::predecessor:
            return recode_as<protocol::topics::PredecessorFrame>(frame);
        case FrameKind::silence:
            return recode_as<protocol::topics::SilenceFrame>(frame);
    }
    return std::nullopt;
}

#pragma GCC diagnostic pop

}  // namespace bowline::topics::test
