#pragma once

#include "protocol/topics/data_frames.hpp"
#include "protocol/topics/feed_frames.hpp"
#include "protocol/topics/inquiry_frames.hpp"
#include "protocol/topics/key_frames.hpp"
#include "protocol/topics/permission_frames.hpp"

/// The frames between publishers and subscribers, under short names.
namespace bowline::topics {

using protocol::topics::AgeFrame;
using protocol::topics::AskFrame;
using protocol::topics::CastFrame;
using protocol::topics::CloseFrame;
using protocol::topics::DataPosition;
using protocol::topics::DeclinedFrame;
using protocol::topics::Denial;
using protocol::topics::EndAckFrame;
using protocol::topics::EndFrame;
using protocol::topics::EpochsFrame;
using protocol::topics::Frame;
using protocol::topics::FrameKind;
using protocol::topics::HasRulesFrame;
using protocol::topics::HelloFrame;
using protocol::topics::KeyAction;
using protocol::topics::KeysAppliedFrame;
using protocol::topics::KeysFrame;
using protocol::topics::LeadFrame;
using protocol::topics::OfferFrame;
using protocol::topics::OpenFrame;
using protocol::topics::PartFrame;
using protocol::topics::PatternDeniedFrame;
using protocol::topics::PatternFrame;
using protocol::topics::ProgressFrame;
using protocol::topics::RecalledFrame;
using protocol::topics::RecordsFrame;
using protocol::topics::RefuseFrame;
using protocol::topics::SourceFrame;
using protocol::topics::StartFrame;
using protocol::topics::TopicId;
using protocol::topics::UncastFrame;
using protocol::topics::ValueFrame;
using protocol::topics::ValueRequestFrame;
using protocol::topics::ValuesEndFrame;
using protocol::topics::WithdrawnFrame;
using protocol::topics::Words;

}  // namespace bowline::topics
