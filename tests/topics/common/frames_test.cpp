#include "topics/common/frames.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>
#include <rapidcheck.h>

#include "../every_frame.hpp"
#include "topics/poll/frame_router.hpp"

namespace bowline::topics::test {
namespace {

using protocol::topics::kNumberLimit;

/// A frame as PROTOCOL.md lays it out. It uses neither the codecs nor their constants.
struct RawFrame {
    [[nodiscard]] std::vector<std::byte> bytes() const {
        std::vector<std::uint64_t> all{kind | flags << 8U | topic << 16U | (8 * words.size() + text.size()) << 32U,
                                       first_word, second_word};
        all.insert(all.end(), words.begin(), words.end());
        std::vector<std::byte> out;
        for (std::size_t at = 0; at != 8 * all.size(); ++at) {
            out.push_back(static_cast<std::byte>(all[at / 8] >> (at % 8 * 8)));
        }
        for (const char letter : text) {
            out.push_back(static_cast<std::byte>(letter));
        }
        return out;
    }

    std::uint64_t kind = 0;
    std::uint64_t flags = 0;
    std::uint64_t topic = 0;
    std::uint64_t first_word = 0;
    std::uint64_t second_word = 0;
    std::vector<std::uint64_t> words = {};
    std::string text = {};
};

Recoded recode_raw(const RawFrame& raw) {
    const std::vector<std::byte> bytes = raw.bytes();
    std::span<const std::byte> rest = bytes;
    return recode(protocol::topics::take_frame(rest).value()).value();
}

struct FrameLayout {
    EncodedFrame actual;
    RawFrame expected;
};
template <typename Typed>
FrameLayout layout_of(const Typed& frame, RawFrame expected) {
    return {encoded(frame), std::move(expected)};
}

/// Fills every field of every struct with these values, and gives what the releases send for them.
struct FrameSamples {
    [[nodiscard]] std::vector<FrameLayout> of_messages() const {
        return {
            layout_of(RecordsFrame{.topic = topic, .passed = flags, .number = x, .bytes = bytes()},
                      {5, flags, topic, x, 0, {}, text}),
            layout_of(PartFrame{.topic = topic,
                                .passed = flags,
                                .number = x,
                                .record_size = high(),
                                .offset = low(),
                                .bytes = bytes()},
                      {6, flags, topic, x, y, {}, text}),
            layout_of(AskFrame{.topic = topic, .end = x, .wants_answer = bit(2), .goes_on = bit(1)},
                      {7, flags & 1U, topic, x, (flags & 2U) / 2}),
            layout_of(AskFrame{.topic = topic, .end = x, .unpublished = {y | 1U, x}}, {7, 0, topic, x, 0, {y | 1U, x}}),
            layout_of(SourceFrame{.topic = topic, .source = x, .history_bytes = y}, {16, 0, topic, x, y}),
            layout_of(CastFrame{.topic = topic, .packet = x}, {17, 0, topic, x}),
            layout_of(UncastFrame{.topic = topic}, {18, 0, topic}),
            layout_of(protocol::topics::BusyFrame{}, {19}),
            layout_of(protocol::topics::PingFrame{}, {31}),
            layout_of(KeysFrame{.set = x, .keys_left = y, .keys = two_words()}, {25, 0, 0, x, y, {w[0], w[1]}}),
            layout_of(KeysFrame{.set = x, .action = KeyAction::remove, .is_last = true, .version = y},
                      {25, 5, 0, x, y}),
            layout_of(KeysFrame{.set = x, .action = KeyAction::drop_set, .is_last = true}, {25, 6, 0, x}),
            layout_of(
                ValueRequestFrame{.topic = topic, .token = x, .before = y, .is_last = bit(4), .keys = two_words()},
                {26, flags & 4U, topic, x, y, {w[0], w[1]}}),
            layout_of(KeysAppliedFrame{.topic = topic, .first = x, .version = y}, {27, 0, topic, x, y}),
            layout_of(ValueFrame{.topic = topic, .number = x, .record_size = high(), .offset = low(), .bytes = bytes()},
                      {28, 0, topic, x, y, {}, text}),
            layout_of(ValuesEndFrame{.topic = topic, .token = x, .end = y, .is_uncertain = bit(1)},
                      {29, flags & 1U, topic, x, y}),
        };
    }
    [[nodiscard]] std::vector<FrameLayout> of_feeds() const {
        return {
            layout_of(HelloFrame{.features = flags}, {1, flags}),
            layout_of(OfferFrame{.topic = topic,
                                 .epoch = x,
                                 .age_ns = y / 4,
                                 .name = text,
                                 .is_journaled = bit(1),
                                 .is_replicated = bit(2),
                                 .is_served = bit(4),
                                 .is_unended = bit(8)},
                      {2, flags & 15U, topic, x, y / 4, {}, text}),
            layout_of(StartFrame{.topic = topic,
                                 .serial = x,
                                 .first = y,
                                 .is_prompt = bit(1),
                                 .is_rewound = bit(4),
                                 .has_slotless_keys = bit(16)},
                      {3, flags & 21U, topic, x, y}),
            layout_of(StartFrame{.snapshot_end = x | 1U}, {3, 2, 0, 0, 0, {x | 1U}}),
            layout_of(StartFrame{.keys_version = y}, {3, 8, 0, 0, 0, {0, y}}),
            layout_of(StartFrame{.snapshot_end = x | 1U, .keys_version = y}, {3, 10, 0, 0, 0, {x | 1U, y}}),
            layout_of(RefuseFrame{.topic = topic, .serial = x, .subscribers_max = y}, {4, 0, topic, x, y}),
            layout_of(OpenFrame{.topic = topic,
                                .serial = x,
                                .from = y / 2,
                                .wants_latest = bit(1),
                                .shares_log = bit(2),
                                .wants_replay = bit(4),
                                .can_multicast = bit(16),
                                .wants_epochs = bit(32),
                                .may_repeat = bit(128)},
                      {8, flags & 183U, topic, x, y / 2}),
            layout_of(OpenFrame{.from_epoch = x}, {8, 8, 0, 0, 0, {x}}),
            layout_of(OpenFrame{.from = protocol::topics::kFromTime, .since_ns = low()},
                      {8, 0, 0, 0, UINT64_MAX - 2, {low()}}),
            layout_of(OpenFrame{.from_epoch = w[0], .offer_epoch = x, .key_set = y}, {8, 72, 0, 0, 0, {w[0], x, y}}),
            layout_of(OpenFrame{.offer_epoch = x, .timing = {{.topic_age_ns = -1, .subscription_age_ns = low()}}},
                      {8, 64, 0, 0, 0, {0, x, 0, UINT64_MAX, low()}}),
            layout_of(ProgressFrame{.topic = topic, .serial = x, .handled = y}, {9, 0, topic, x, y}),
            layout_of(CloseFrame{.topic = topic, .serial = x, .handled = y}, {10, 0, topic, x, y}),
            layout_of(CloseFrame{.topic = topic, .serial = x, .handled = y, .is_pause = true}, {10, 2, topic, x, y}),
            layout_of(ProgressFrame{.topic = topic, .serial = x, .handled = y, .missed = 5}, {9, 0, topic, x, y, {5}}),
            layout_of(CloseFrame{.topic = topic, .serial = x, .handled = y, .missed = 5, .is_cancelled = true},
                      {10, 4, topic, x, y, {5}}),
            layout_of(
                protocol::topics::ListSubscriberFrame{
                    .topic = topic, .serial = x, .name = text, .handled = y, .lag = w[0], .missed = 5},
                {23, 16, topic, x, y, {w[0], 5}, text}),
            layout_of(CloseFrame{.topic = topic, .feeds_max = x}, {10, 1, topic, x}),
            layout_of(EpochsFrame{.topic = topic, .serial = x, .offset = y, .entries = two_words()},
                      {11, 0, topic, x, y, {w[0], w[1]}}),
            layout_of(EndFrame{.topic = topic, .flags = protocol::topics::kEndFailed, .epoch = x, .end = y},
                      {13, 2, topic, x, y}),
            layout_of(EndFrame{.flags = protocol::topics::kEndGone, .published_from = x}, {13, 1, 0, 0, 0, {x}}),
            layout_of(EndAckFrame{.topic = topic, .flags = flags, .epoch = x}, {14, flags, topic, x}),
            layout_of(AgeFrame{.topic = topic, .serial = x, .age_ns = y / 4}, {15, 0, topic, x, y / 4}),
            layout_of(LeadFrame{.topic = topic, .epoch = x, .leader_epoch = y}, {30, 0, topic, x, y}),
        };
    }
    [[nodiscard]] std::vector<FrameLayout> of_permissions_and_lists() const {
        return {
            layout_of(HasRulesFrame{}, {12, 1}),
            layout_of(PatternDeniedFrame{.subscription = x}, {12, 2, 0, x}),
            layout_of(WithdrawnFrame{.topic = topic, .epoch = x, .denial = Denial::subscriber}, {12, 3, topic, x, 1}),
            layout_of(PatternFrame{.subscription = x, .pattern = text}, {12, 4, 0, x, 0, {}, text}),
            layout_of(DeclinedFrame{.topic = topic, .is_replicated = bit(1), .denial = Denial::publisher},
                      {12, 5, topic, flags & 1U, 2}),
            layout_of(protocol::topics::ListFrame{.serial = x, .pattern = text}, {20, 0, 0, x, 0, {}, text}),
            layout_of(protocol::topics::ListTopicFrame{.topic = topic, .serial = x, .epoch = y, .name = text},
                      {21, 0, topic, x, y, {}, text}),
            layout_of(
                protocol::topics::ListFiguresFrame{
                    .topic = topic,
                    .serial = x,
                    .figures = {y, w[0], w[1], w[2], w[3], protocol::topics::JournalState::full, bit(1), bit(2)}},
                {22, flags & 3U, topic, x, y, {w[0], w[1], w[2], w[3]}, "\2"}),
            layout_of(protocol::topics::ListSubscriberFrame{.topic = topic,
                                                            .serial = x,
                                                            .name = text,
                                                            .handled = y,
                                                            .lag = w[0],
                                                            .is_up = bit(1),
                                                            .holds = bit(2),
                                                            .blocks = bit(4),
                                                            .replays = bit(8)},
                      {23, flags & 15U, topic, x, y, {w[0]}, text}),
            layout_of(protocol::topics::ListEndFrame{.serial = x}, {24, 0, 0, x}),
        };
    }
    [[nodiscard]] std::vector<FrameLayout> of_replicas() const {
        return {
            layout_of(replicas::BriefStatus{x, status()}, {32, 0, 0, x, y, {w.begin(), w.begin() + 8}}),
            layout_of(replicas::ReplicaStatusFrame{.key = x, .status = status()},
                      {32, 0, 0, x, y, {w.begin(), w.begin() + 8}}),
            layout_of(
                replicas::ReplicaStatusFrame{
                    .key = x, .status = status(), .commit_point = {{.history = w[8], .number = w[9], .epoch = w[10]}}},
                {32, 0, 0, x, y, {w.begin(), w.end()}}),
            layout_of(replicas::FollowFrame{.key = x, .epoch = y, .serial = w[0], .first = w[1]},
                      {33, 0, 0, x, y, {w[0], w[1]}}),
            layout_of(replicas::ReplicaStateFrame{.key = x, .epoch = y, .serial = w[0], .size = w[1], .bytes = bytes()},
                      {34, 0, 0, x, y, {w[0], w[1]}, text}),
            layout_of(replicas::ReplicaStartFrame{.key = x, .epoch = y, .serial = w[0], .first = w[1], .log = topic},
                      {35, 0, topic, x, y, {w[0], w[1]}}),
            layout_of(replicas::RepairRequestFrame{.key = x, .epoch = y, .serial = w[0], .first = w[1], .end = w[2]},
                      {43, 0, 0, x, y, {w[0], w[1], w[2]}}),
            layout_of(replicas::RepairFrame{.key = x, .epoch = y, .serial = w[0], .size = w[1], .bytes = bytes()},
                      {44, 0, 0, x, y, {w[0], w[1]}, text}),
            layout_of(
                replicas::SnapshotListFrame{
                    .key = x, .epoch = y, .newer = {w[0], w[1], w[4]}, .older = {w[2], w[3], w[5]}},
                {45, 0, 0, x, y, {w.begin(), w.begin() + 6}}),
            layout_of(
                replicas::SnapshotRequestFrame{
                    .key = x, .epoch = y, .serial = w[0], .id = {w[1], w[2]}, .offset = w[3]},
                {46, 0, 0, x, y, {w[0], w[1], w[2], w[3]}}),
            layout_of(
                replicas::SnapshotPieceFrame{.key = x, .epoch = y, .serial = w[0], .size = w[1], .bytes = bytes()},
                {47, 0, 0, x, y, {w[0], w[1]}, text}),
        };
    }
    [[nodiscard]] std::vector<FrameLayout> of_submitters() const {
        return {
            layout_of(
                replicas::SubmitterJoinFrame{
                    .key = x, .run = w[0], .expire_after_ns = low(), .service = text, .input = y},
                {36, 0, 0, x, y, {w[0], low()}, padded()}),
            layout_of(replicas::SubmitterLeaveFrame{.key = x, .run = w[0]}, {37, 0, 0, x, 0, {w[0]}}),
            layout_of(replicas::ResumeFrame{.key = x,
                                            .epoch = y,
                                            .run = w[0],
                                            .serial = w[1],
                                            .latest_run = w[2],
                                            .latest_number = w[3],
                                            .has_forgotten = bit(1),
                                            .expired_ns = w[5],
                                            .commit = w[6],
                                            .known_from = w[7]},
                      {38, 0, 0, x, y, {w[0], w[1], w[2], w[3], flags & 1U, w[5], w[6], w[7]}}),
            layout_of(replicas::ResumeFrame{.results = Words(w).first(3)},
                      {38, 0, 0, 0, 0, {0, 0, 0, 0, 0, 0, w[0], w[1], w[2]}}),
            layout_of(replicas::SubmitterStartFrame{.key = x,
                                                    .epoch = y,
                                                    .serial = w[0],
                                                    .first = w[1],
                                                    .end = w[2],
                                                    .cause_epoch = w[3],
                                                    .log = topic},
                      {39, 0, topic, x, y, {w[0], w[1], w[2], w[3]}}),
            layout_of(replicas::CommittedFrame{.key = x, .epoch = y, .run = w[0], .number = w[1]},
                      {40, 0, 0, x, y, {w[0], w[1]}}),
            layout_of(replicas::CommittedFrame{.results = two_words()}, {40, 0, 0, 0, 0, {0, 0, w[0], w[1]}}),
            layout_of(replicas::SubmitterDeniedFrame{.key = x, .epoch = y, .run = w[0], .old_replica = text},
                      {41, 0, 0, x, y, {w[0]}, padded()}),
            layout_of(replicas::ResignedFrame{.key = x, .epoch = y, .run = w[0]}, {42, 0, 0, x, y, {w[0]}}),
            layout_of(replicas::SubmitterSkipFrame{.key = x, .epoch = y, .serial = w[2], .ranges = two_words()},
                      {48, 0, 0, x, y, {w[2], w[0], w[1]}}),
            layout_of(replicas::SubmitterStopFrame{.key = x, .epoch = y, .serial = w[0], .end = w[1]},
                      {49, 0, 0, x, y, {w[0], w[1]}}),
            layout_of(replicas::ResultsDifferFrame{.key = x, .epoch = y, .run = w[0], .number = w[1]},
                      {50, 0, 0, x, y, {w[0], w[1]}}),
            layout_of(RecalledFrame{.log = topic}, {51, 0, topic}),
        };
    }
    [[nodiscard]] std::vector<FrameLayout> of_closed_topics() const {
        namespace frames = protocol::topics;
        const auto early = static_cast<std::int64_t>(x / 4);
        const auto late = static_cast<std::int64_t>(y / 4);
        return {
            layout_of(frames::ClockRequestFrame{.may_inquire = bit(1)}, {52, flags & 1U}),
            layout_of(frames::PositionFrame{x, y, text, bit(1), bit(2)}, {53, flags & 3U, 0, x, y, {}, text}),
            layout_of(frames::InquiryFrame{early, late, text, bit(1), bit(2), bit(4)},
                      {54, flags & 7U, 0, x / 4, y / 4, {}, text}),
            layout_of(frames::ServeFrame{x, y, text, bit(1), bit(2)}, {55, flags & 3U, 0, x, y, {}, text}),
            layout_of(frames::ClockFrame{early, late}, {56, 0, 0, x / 4, y / 4}),
            layout_of(frames::ClosedFrame{frames::Remains{flags}, x, y, text}, {57, flags, 0, x, y, {}, text}),
            layout_of(frames::AnsweredFrame{frames::Answered{flags}}, {58, flags}),
            layout_of(frames::PredecessorFrame{topic, x, y, x, early, late}, {59, 0, topic, x, y, {x, x / 4, y / 4}}),
        };
    }
    [[nodiscard]] std::vector<FrameLayout> of_ingests() const {
        return {layout_of(protocol::topics::SilenceFrame{topic, x, y}, {60, 0, topic, x, y})};
    }
    [[nodiscard]] std::vector<FrameLayout> all() const {
        std::vector<FrameLayout> layouts;
        for (const auto& some : {of_messages(), of_feeds(), of_permissions_and_lists(), of_replicas(), of_submitters(),
                                 of_closed_topics(), of_ingests()}) {
            layouts.insert(layouts.end(), some.begin(), some.end());
        }
        return layouts;
    }

    [[nodiscard]] bool bit(unsigned mask) const { return (flags & mask) != 0; }
    [[nodiscard]] std::uint32_t high() const { return static_cast<std::uint32_t>(y >> 32U); }
    [[nodiscard]] std::uint32_t low() const { return static_cast<std::uint32_t>(y); }
    [[nodiscard]] Words two_words() const { return Words(w).first(2); }
    [[nodiscard]] std::span<const std::byte> bytes() const { return std::as_bytes(std::span(text)); }
    [[nodiscard]] std::string padded() const { return text + std::string((8 - text.size() % 8) % 8, '\0'); }
    [[nodiscard]] replicas::Status status() const {
        return {.epoch = y,
                .flags = w[0],
                .copy = w[1],
                .version = w[2],
                .number = w[3],
                .round = w[4],
                .settings = w[5],
                .log_epoch = w[6],
                .log_end = w[7]};
    }

    std::uint8_t flags = 0;
    TopicId topic = 0;
    std::uint64_t x = 0;
    std::uint64_t y = 0;
    std::array<std::uint64_t, 11> w = {};
    std::string text;
};

TEST(FrameCodecs, EachKindHasItsReleasedBytesAndSurvivesARoundTrip) {
    EXPECT_TRUE(rc::check([] {
        const auto any = [] { return *rc::gen::arbitrary<std::uint64_t>(); };
        FrameSamples samples;
        samples.flags = static_cast<std::uint8_t>(any());
        samples.topic = static_cast<TopicId>(any() % protocol::topics::kTopicsMax);
        samples.x = any();
        samples.y = any();
        for (std::uint64_t& word : samples.w) {
            word = any();
        }
        for (std::uint64_t left = any() % 65; left != 0; --left) {
            samples.text.push_back(static_cast<char>(1 + any() % 255));
        }
        for (const FrameLayout& it : samples.all()) {
            if (it.actual.bytes() != it.expected.bytes()) {
                RC_FAIL("the encoder of kind " + std::to_string(it.expected.kind));
            }
            if (recode_raw(it.expected).again.bytes() != it.expected.bytes()) {
                RC_FAIL("the decoder of kind " + std::to_string(it.expected.kind));
            }
        }
    }));
}

TEST(FrameCodecs, EachKindAndEachNoticeHasASample) {
    std::set<std::uint64_t> kinds;
    std::set<std::uint64_t> notices;
    for (const FrameLayout& it : FrameSamples().all()) {
        kinds.insert(it.expected.kind);
        if (it.actual.header.kind == FrameKind::permission) {
            notices.insert(it.expected.flags);
        }
    }
    for (unsigned number = 0; number != 256; ++number) {
        const auto byte = static_cast<std::uint8_t>(number);
        EXPECT_EQ(recode({{.kind = FrameKind{byte}, .flags = 1}}).has_value(), kinds.contains(number)) << number;
        EXPECT_EQ(recode_permission({{.flags = byte}}).has_value(), notices.contains(number)) << number;
    }
}

TEST(FrameCodecs, TheRouterKnowsWhichKindsAreOfReplication) {
    for (const FrameLayout& it : FrameSamples().all()) {
        const FrameKind kind = it.actual.header.kind;
        EXPECT_EQ(is_of_replication(kind),
                  recode_raw(it.expected).names_replicated_topic || kind == FrameKind::recalled)
            << it.expected.kind;
    }
}

TEST(FrameCodecs, EachRangeCheckTakesItsLastValueAndRefusesTheNext) {
    constexpr std::uint64_t kLimit = kNumberLimit;
    constexpr std::uint64_t kRecordMax = protocol::topics::kRecordBytesMax;
    constexpr std::uint64_t kPacketMax = protocol::multicast::kPacketNumberLimit;
    using Zeros = std::vector<std::uint64_t>;
    const std::vector<std::pair<RawFrame, RawFrame>> cases = {
        {{2, 0, 0, 0, 0, {}, "md.x"}, {2, 0, 0, 0, 0, {}, "md.*"}},
        {{3, 0, 0, 0, 1}, {3, 0, 0, 0, 0}},
        {{3, 0, 0, 0, kLimit - 1}, {3, 0, 0, 0, kLimit}},
        {{3, 2, 0, 0, 1, {5}}, {3, 2, 0, 0, 1}},
        {{6, 0, 0, kLimit - 1}, {6, 0, 0, kLimit}},
        {{6, 0, 0, 1, kRecordMax << 32U}, {6, 0, 0, 1, (kRecordMax + 1) << 32U}},
        {{6, 0, 0, 1, 0x3'0000'0001, {}, "xy"}, {6, 0, 0, 1, 0x3'0000'0002, {}, "xy"}},
        {{8, 8, 0, 0, 1, {7}}, {8, 8, 0, 0, 1}},
        {{8, 0, 0, 0, UINT64_MAX - 2, {7}}, {8, 0, 0, 0, UINT64_MAX - 2}},
        {{11, 0, 0, 0, 0, {7, 1}}, {11, 0, 0, 0, 0, {7}}},
        {{12, 4, 0, 0, 0, {}, ""}, {12, 4, 0, 0, 0, {}, "x..y"}},
        {{13, 0, 0, 0, 1}, {13, 0, 0, 0, 0}},
        {{13, 0, 0, 0, kLimit - 1}, {13, 0, 0, 0, kLimit}},
        {{17, 0, 0, 1}, {17, 0, 0, 0}},
        {{17, 0, 0, kPacketMax}, {17, 0, 0, kPacketMax + 1}},
        {{20, 0, 0, 0, 0, {}, "md.*"}, {20, 0, 0, 0, 0, {}, "x..y"}},
        {{21, 0, 0, 0, 0, {}, "md.x"}, {21, 0, 0, 0, 0, {}, "md.*"}},
        {{22, 0, 0, 0, 0, Zeros(4), "\1"}, {22, 0, 0, 0, 0, Zeros(4)}},
        {{22, 0, 0, 0, 0, Zeros(4), "\3"}, {22, 0, 0, 0, 0, Zeros(4), "\4"}},
        {{22, 0, 0, 0, kLimit - 1, Zeros(5)}, {22, 0, 0, 0, kLimit, Zeros(5)}},
        {{22, 0, 0, 0, 0, {kLimit - 1, 0, 0, 0, 0}}, {22, 0, 0, 0, 0, {kLimit, 0, 0, 0, 0}}},
        {{22, 0, 0, 0, 0, {0, kLimit - 1, 0, 0, 0}}, {22, 0, 0, 0, 0, {0, kLimit, 0, 0, 0}}},
        {{22, 0, 0, 0, 1, {0, 0, 1, 0, 0}}, {22, 0, 0, 0, 1, {0, 0, 2, 0, 0}}},
        {{23, 0, 0, 0, kLimit - 1, {0}, "n"}, {23, 0, 0, 0, kLimit, {0}, "n"}},
        {{23, 0, 0, 0, 0, {kLimit - 1}, "n"}, {23, 0, 0, 0, 0, {kLimit}, "n"}},
        {{23, 0, 0, 0, 0, {0}, "short"}, {23, 0, 0, 0, 0, {}, "short"}},
        {{25, 0, 0, 1}, {25, 0, 0, 0}},
        {{25, 2, 0, 1, 0, {}, "x"}, {25, 0, 0, 1, 0, {}, "x"}},
        {{26, 0, 0, 0, 0, Zeros(15)}, {26, 0, 0, 0, 0, Zeros(16)}},
        {{26, 0, 0, 0, 0, {1}}, {26, 0, 0, 0, 0, {1}, "x"}},
        {{27, 0, 0, kLimit - 1}, {27, 0, 0, kLimit}},
        {{28, 0, 0, 1, 0x3'0000'0001, {}, "xy"}, {28, 0, 0, 1, 0x3'0000'0002, {}, "xy"}},
        {{32, 0, 0, 0, 0, Zeros(8)}, {32, 0, 0, 0, 0, Zeros(7)}},
        {{32, 0, 0, 0, kLimit - 1, Zeros(8)}, {32, 0, 0, 0, kLimit, Zeros(8)}},
        {{32, 0, 0, 0, 0, {0, 0, 0, kLimit - 1, 0, 0, 0, 0}}, {32, 0, 0, 0, 0, {0, 0, 0, kLimit, 0, 0, 0, 0}}},
        {{34, 0, 0, 0, 0, Zeros(2)}, {34, 0, 0, 0, 0, Zeros(1)}},
        {{35, 0, 0, 0, 0, Zeros(2)}, {35, 0, 0, 0, 0, Zeros(1)}},
        {{36, 0, 0, 0, 0, {1, kLimit - 1}}, {36, 0, 0, 0, 0, {1, kLimit}}},
        {{36, 0, 0, 0, 0, {1, 0}, "x"}, {36, 0, 0, 0, 0, {1, 1}, "x"}},
        {{36, 0, 0, 0, 0, {1, 0}, "x"}, {36, 0, 0, 0, 0, {1, 0}, "\n"}},
        {{36, 0, 0, 0, 0, {1, 0}, std::string(55, 'x')}, {36, 0, 0, 0, 0, {1, 0}, std::string(56, 'x')}},
        {{38, 0, 0, 0, 0, {0, 0, 0, kLimit / 2 - 1}}, {38, 0, 0, 0, 0, {0, 0, 0, kLimit / 2}}},
        {{39, 0, 0, 0, 0, {0, 1}}, {39, 0, 0, 0, 0, {0, 0}}},
        {{39, 0, 0, 0, 0, {0, kLimit - 1}}, {39, 0, 0, 0, 0, {0, kLimit}}},
        {{39, 0, 0, 0, 0, {0, 1, 0, kLimit - 1}}, {39, 0, 0, 0, 0, {0, 1, 0, kLimit}}},
        {{43, 0, 0, 0, 0, {0, 1, 2}}, {43, 0, 0, 0, 0, {0, 0, 2}}},
        {{43, 0, 0, 0, 0, {0, 1, 2}}, {43, 0, 0, 0, 0, {0, 1, 1}}},
        {{43, 0, 0, 0, 0, {0, 1, kLimit}}, {43, 0, 0, 0, 0, {0, 1, kLimit + 1}}},
        {{45, 0, 0, 0, 0, {kLimit - 2}}, {45, 0, 0, 0, 0, {kLimit - 1}}},
        {{45, 0, 0, 0, 0, {0, 0, kLimit - 2}}, {45, 0, 0, 0, 0, {0, 0, kLimit - 1}}},
    };
    for (const auto& [taken, refused] : cases) {
        EXPECT_TRUE(recode_raw(taken).is_valid) << taken.kind;
        EXPECT_FALSE(recode_raw(refused).is_valid) << refused.kind;
    }
}

TEST(FrameCodecs, MissingWordsAreZeroAndUnknownOnesAreIgnored) {
    const std::vector<std::pair<RawFrame, RawFrame>> cases = {
        {{3, 34, 0, 1, 2, {3, 4, 5}}, {3, 2, 0, 1, 2, {3}}},
        {{8, 64, 0, 1, 2, {3, 4, 5, 6}}, {8, 64, 0, 1, 2, {3, 4, 5}}},
        {{8, 64, 0, 1, 2, {3, 4, 5, 6, 7, 8}}, {8, 64, 0, 1, 2, {3, 4, 5, 6, 7}}},
        {{9, 0, 0, 1, 2, {3, 4}}, {9, 0, 0, 1, 2, {3}}},
        {{13, 1, 0, 1, 2}, {13, 1, 0, 1, 2, {0}}},
        {{22, 0, 0, 1, 9, {1, 2, 3, 4}, "\2more"}, {22, 0, 0, 1, 9, {1, 2, 3, 4}, "\2"}},
        {{32, 0, 0, 1, 2, {1, 2, 3, 4, 5, 6, 7, 8, 9, 10}}, {32, 0, 0, 1, 2, {1, 2, 3, 4, 5, 6, 7, 8}}},
        {{32, 0, 0, 1, 2, {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12}},
         {32, 0, 0, 1, 2, {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11}}},
        {{36, 0, 0, 1, 0, {3}}, {36, 0, 0, 1, 0, {3, 0}}},
        {{38, 0, 0, 1, 2, {3, 4, 5, 6, 1}}, {38, 0, 0, 1, 2, {3, 4, 5, 6, 1, 0, 0, 0}}},
        {{39, 0, 0, 1, 2, {3, 4}}, {39, 0, 0, 1, 2, {3, 4, 0, 0}}},
        {{45, 0, 0, 1, 2, {3, 4, 5, 6}}, {45, 0, 0, 1, 2, {3, 4, 5, 6, 0, 0}}},
    };
    for (const auto& [received, meant] : cases) {
        const Recoded recoded = recode_raw(received);
        EXPECT_TRUE(recoded.is_valid && recoded.again.bytes() == meant.bytes()) << received.kind;
    }
}

TEST(FrameCodecs, AgesAreLimitedSoThatNoSumOverflows) {
    EXPECT_EQ(OfferFrame::decode(encoded(OfferFrame{.age_ns = UINT64_MAX}).frame()).age_ns, kNumberLimit / 2);
    const OpenFrame open =
        OpenFrame::decode(encoded(OpenFrame{.offer_epoch = 1, .timing = {{INT64_MIN, INT64_MAX}}}).frame());
    EXPECT_EQ(open.timing.value().topic_age_ns, -(std::int64_t{1} << 60U));
    EXPECT_EQ(open.timing.value().subscription_age_ns, std::int64_t{1} << 60U);
}

TEST(FrameCodecs, TheEndOfAResumeHasBothReadings) {
    const EncodedFrame sent = encoded(replicas::ResumeFrame{.commit = 5, .known_from = 6});
    const auto resume = replicas::ResumeFrame::decode(sent.frame());
    EXPECT_TRUE(resume.commit == 5 && resume.known_from == 6 && resume.results[0] == 5 && resume.results[2] == 0);
}

TEST(FrameCodecs, ListedNamesThatCouldControlATerminalAreMalformed) {
    for (const std::string& name : {std::string(), std::string("a\x1b[2J"), std::string("a\nb"), std::string("a b"),
                                    std::string("\x9b"), std::string("a\0b", 3), std::string(128, 'a')}) {
        EXPECT_FALSE(protocol::topics::ListFrame{.pattern = name}.is_valid());
        EXPECT_FALSE(protocol::topics::ListTopicFrame{.name = name}.is_valid());
        EXPECT_FALSE(protocol::topics::ListSubscriberFrame{.name = name}.is_valid());
    }
}

}  // namespace
}  // namespace bowline::topics::test
