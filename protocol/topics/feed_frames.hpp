#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "protocol/topics/frame_codec.hpp"
#include "protocol/topics/names.hpp"

/// The frames with which a topic is offered, opened and closed. See frame_codec.hpp.
namespace bowline::protocol::topics {

/// What a node says that it knows. See FrameKind for the frames that depend on each.
inline constexpr std::uint8_t kHelloPermissions = 1;   ///< the frame `permission`
inline constexpr std::uint8_t kHelloLists = 2;         ///< it answers `list`
inline constexpr std::uint8_t kHelloSymbols = 4;       ///< key sets, timestamps, and topics that end
inline constexpr std::uint8_t kHelloReplicas = 8;      ///< replicated topics
inline constexpr std::uint8_t kHelloAnswersAsk = 16;   ///< it answers the `ask` of a replica with an `end_ack`
inline constexpr std::uint8_t kHelloOrderFlow = 32;    ///< submitters' terms, snapshots, groups and priorities
inline constexpr std::uint8_t kHelloCauseEpochs = 64;  ///< the epochs of causes
inline constexpr std::uint8_t kHelloInquiries = 128;   ///< it asks about closed topics, and answers for its own

/// The first frame in each direction of a stream.
struct HelloFrame {
    std::uint8_t features = 0;

    [[nodiscard]] static HelloFrame decode(const Frame& frame) { return {.features = frame.flags}; }
    [[nodiscard]] FrameHeader header() const { return {.kind = FrameKind::hello, .flags = features}; }
    [[nodiscard]] bool has(std::uint8_t feature) const { return (features & feature) != 0; }
};

/// A greater age is read as this, so that it can be subtracted from a time.
inline constexpr std::uint64_t kTopicAgeMaxNs = std::uint64_t{1} << 62U;

inline constexpr std::uint8_t kOfferJournaled = 1;
inline constexpr std::uint8_t kOfferReplicated = 2;
inline constexpr std::uint8_t kOfferServed = 4;
inline constexpr std::uint8_t kOfferUnended = 8;

/// The publisher has a topic.
struct OfferFrame {
    TopicId topic = 0;
    std::uint64_t epoch = 0;
    std::uint64_t age_ns = 0;  ///< of the topic
    std::string_view name = {};
    bool is_journaled = false;
    bool is_replicated = false;  ///< other nodes offer the same messages under the same numbers
    bool is_served = false;      ///< it is closed, and is offered only to this subscriber, which has asked for it
    bool is_unended = false;     ///< with `is_served`: its publisher has stopped or crashed without closing it

    [[nodiscard]] static OfferFrame decode(const Frame& frame) {
        return {.topic = frame.topic,
                .epoch = frame.a,
                .age_ns = std::min(frame.b, kTopicAgeMaxNs),
                .name = text_in(frame),
                .is_journaled = frame.has(kOfferJournaled),
                .is_replicated = frame.has(kOfferReplicated),
                .is_served = frame.has(kOfferServed),
                .is_unended = frame.has(kOfferUnended)};
    }
    [[nodiscard]] FrameHeader header() const {
        return {.kind = FrameKind::offer,
                .flags = static_cast<std::uint8_t>(
                    flag_if(is_journaled, kOfferJournaled) | flag_if(is_replicated, kOfferReplicated) |
                    flag_if(is_served, kOfferServed) | flag_if(is_unended, kOfferUnended)),
                .topic = topic,
                .a = epoch,
                .b = age_ns};
    }
    void write_body(BodyWriter& out) const { out.add_text(name); }
    [[nodiscard]] bool is_valid() const { return fault_of_name(name) == nullptr; }
};

/// Whether the sender leads a replicated topic.
struct LeadFrame {
    TopicId topic = 0;
    std::uint64_t epoch = 0;         ///< of the offer
    std::uint64_t leader_epoch = 0;  ///< 0: it does not lead

    [[nodiscard]] static LeadFrame decode(const Frame& frame) {
        return {.topic = frame.topic, .epoch = frame.a, .leader_epoch = frame.b};
    }
    [[nodiscard]] FrameHeader header() const {
        return {.kind = FrameKind::lead, .topic = topic, .a = epoch, .b = leader_epoch};
    }
};

/// Where an `open` asks to begin, if not at a number.
inline constexpr std::uint64_t kFromNow = 0;
inline constexpr std::uint64_t kFromFirst = UINT64_MAX;
/// These two only for a topic with a journal: the first of the publisher's present process, and the first from a time.
inline constexpr std::uint64_t kFromBirth = UINT64_MAX - 1;
inline constexpr std::uint64_t kFromTime = UINT64_MAX - 2;

inline constexpr std::uint8_t kOpenLatest = 1;
inline constexpr std::uint8_t kOpenShared = 2;
inline constexpr std::uint8_t kOpenReplay = 4;
inline constexpr std::uint8_t kOpenEpoch = 8;
inline constexpr std::uint8_t kOpenMulticast = 16;
inline constexpr std::uint8_t kOpenEpochList = 32;
inline constexpr std::uint8_t kOpenExtended = 64;
inline constexpr std::uint8_t kOpenMayRepeat = 128;

/// When a subscription from now was made. The nodes share no clock, so it is given by two ages.
struct OpenTiming {
    std::int64_t topic_age_ns = 0;  ///< the least that the topic can have had at that moment
    std::int64_t subscription_age_ns = 0;

    [[nodiscard]] static std::optional<OpenTiming> decode(const Frame& open) {
        static constexpr std::int64_t kLongest = std::int64_t{1} << 60U;  // so that no sum overflows
        const auto age = [&open](std::size_t index) {
            return std::clamp(static_cast<std::int64_t>(word_in(open, index)), -kLongest, kLongest);
        };
        return open.has(kOpenExtended) && Words(open.bytes).size() >= 5 ? std::optional(OpenTiming{age(3), age(4)})
                                                                        : std::nullopt;
    }
};

/// A subscriber asks for a topic's messages.
struct OpenFrame {
    TopicId topic = 0;
    std::uint64_t serial = 0;                       ///< which the answer repeats
    std::uint64_t from = 0;                         ///< a number, or one of kFrom...
    std::optional<std::uint64_t> from_epoch = {};   ///< the epoch to which that number belongs
    std::int64_t since_ns = 0;                      ///< with kFromTime; it shares a word with `from_epoch`
    std::optional<std::uint64_t> offer_epoch = {};  ///< only to a peer with kHelloSymbols
    std::uint64_t key_set = 0;                      ///< only with `offer_epoch`; 0: all keys
    std::optional<OpenTiming> timing = {};          ///< only with `offer_epoch`
    bool wants_latest = false;                      ///< the newest of each key, when behind
    bool shares_log = false;                        ///< it reads the log itself, and needs no records
    bool wants_replay = false;                      ///< from the journal, when behind
    bool can_multicast = false;                     ///< it can join a group
    bool wants_epochs = false;                      ///< the journal's list, before the start
    bool may_repeat = false;                        ///< the publisher may answer with `age`
    bool lacks_body = false;                        ///< set only by decode()

    [[nodiscard]] static OpenFrame decode(const Frame& frame) {
        return {.topic = frame.topic,
                .serial = frame.a,
                .from = frame.b,
                .from_epoch = frame.has(kOpenEpoch) ? std::optional(word_in(frame, 0)) : std::nullopt,
                .since_ns = static_cast<std::int64_t>(word_in(frame, 0)),
                .offer_epoch = frame.has(kOpenExtended) ? std::optional(word_in(frame, 1)) : std::nullopt,
                .key_set = frame.has(kOpenExtended) ? word_in(frame, 2) : 0,
                .timing = OpenTiming::decode(frame),
                .wants_latest = frame.has(kOpenLatest),
                .shares_log = frame.has(kOpenShared),
                .wants_replay = frame.has(kOpenReplay),
                .can_multicast = frame.has(kOpenMulticast),
                .wants_epochs = frame.has(kOpenEpochList),
                .may_repeat = frame.has(kOpenMayRepeat),
                .lacks_body = frame.bytes.size() < 8};
    }
    [[nodiscard]] FrameHeader header() const {
        return {.kind = FrameKind::open,
                .flags = static_cast<std::uint8_t>(
                    flag_if(wants_latest, kOpenLatest) | flag_if(shares_log, kOpenShared) |
                    flag_if(wants_replay, kOpenReplay) | flag_if(can_multicast, kOpenMulticast) |
                    flag_if(wants_epochs, kOpenEpochList) | flag_if(may_repeat, kOpenMayRepeat) |
                    flag_if(from_epoch.has_value(), kOpenEpoch) | flag_if(offer_epoch.has_value(), kOpenExtended)),
                .topic = topic,
                .a = serial,
                .b = from};
    }
    void write_body(BodyWriter& out) const {
        BOWLINE_DCHECK(offer_epoch || !timing);
        if (offer_epoch || needs_journal()) {
            out.add_words(from_epoch.value_or(static_cast<std::uint64_t>(since_ns)));
        }
        if (offer_epoch) {
            out.add_words(*offer_epoch, key_set);
        }
        if (timing) {
            out.add_words(timing->topic_age_ns, timing->subscription_age_ns);
        }
    }
    [[nodiscard]] bool is_valid() const { return !(needs_journal() && lacks_body); }
    [[nodiscard]] bool needs_journal() const { return from == kFromTime || from_epoch.has_value(); }
};

inline constexpr std::uint8_t kStartPrompt = 1;
inline constexpr std::uint8_t kStartSnapshot = 2;
inline constexpr std::uint8_t kStartRewound = 4;
inline constexpr std::uint8_t kStartKeys = 8;
inline constexpr std::uint8_t kStartSlotless = 16;

/// The publisher accepts an `open`.
struct StartFrame {
    TopicId topic = 0;
    std::uint64_t serial = 0;
    std::uint64_t first = 0;
    std::uint64_t snapshot_end = 0;                  ///< below this, only the newest of each key is sent
    std::optional<std::uint64_t> keys_version = {};  ///< of the key set by which it filters
    bool is_prompt = false;                          ///< it wants progress promptly, as after `ask`
    bool is_rewound = false;                         ///< the log has lost the numbers from `first` to the open's
    bool has_slotless_keys = false;                  ///< so what a snapshot leaves out need not be superseded
    bool is_cut_short = false;                       ///< set only by decode()

    [[nodiscard]] static StartFrame decode(const Frame& frame) {
        return {.topic = frame.topic,
                .serial = frame.a,
                .first = frame.b,
                .snapshot_end = frame.has(kStartSnapshot) ? word_in(frame, 0) : 0,
                .keys_version = frame.has(kStartKeys) ? std::optional(word_in(frame, 1)) : std::nullopt,
                .is_prompt = frame.has(kStartPrompt),
                .is_rewound = frame.has(kStartRewound),
                .has_slotless_keys = frame.has(kStartSlotless),
                .is_cut_short = frame.has(kStartSnapshot) && frame.bytes.size() < 8};
    }
    [[nodiscard]] FrameHeader header() const {
        return {.kind = FrameKind::start,
                .flags = static_cast<std::uint8_t>(
                    flag_if(is_prompt, kStartPrompt) | flag_if(is_rewound, kStartRewound) |
                    flag_if(has_slotless_keys, kStartSlotless) | flag_if(snapshot_end != 0, kStartSnapshot) |
                    flag_if(keys_version.has_value(), kStartKeys)),
                .topic = topic,
                .a = serial,
                .b = first};
    }
    void write_body(BodyWriter& out) const {
        if (keys_version) {
            out.add_words(snapshot_end, *keys_version);
        } else if (snapshot_end != 0) {
            out.add_words(snapshot_end);
        }
    }
    [[nodiscard]] bool is_valid() const { return first != 0 && first < kNumberLimit && !is_cut_short; }
};

/// The publisher refuses an `open`.
struct RefuseFrame {
    TopicId topic = 0;
    std::uint64_t serial = 0;
    std::uint64_t subscribers_max = 0;  ///< which the topic has reached; 0: the rules forbid it

    [[nodiscard]] static RefuseFrame decode(const Frame& frame) {
        return {.topic = frame.topic, .serial = frame.a, .subscribers_max = frame.b};
    }
    [[nodiscard]] FrameHeader header() const {
        return {.kind = FrameKind::refuse, .topic = topic, .a = serial, .b = subscribers_max};
    }
};

inline constexpr std::size_t kEpochListMax = 16'384;

/// A part of a journal's list of epochs, for an `open` that wants it.
struct EpochsFrame {
    struct Entry {
        std::uint64_t epoch = 0;
        std::uint64_t first = 0;

        [[nodiscard]] bool is_valid() const { return first != 0 && first < kNumberLimit; }
    };
    static constexpr std::size_t kEntriesMax = kBodyWordsMax / 2;  ///< for a sender

    TopicId topic = 0;
    std::uint64_t serial = 0;
    std::uint64_t offset = 0;  ///< how many entries came before
    Words entries = {};        ///< the two words of each Entry

    [[nodiscard]] static EpochsFrame decode(const Frame& frame) {
        return {.topic = frame.topic, .serial = frame.a, .offset = frame.b, .entries = Words(frame.bytes)};
    }
    [[nodiscard]] FrameHeader header() const {
        return {.kind = FrameKind::epochs, .topic = topic, .a = serial, .b = offset};
    }
    void write_body(BodyWriter& out) const { out.add_bytes(entries.bytes()); }
    [[nodiscard]] bool is_valid() const { return entries.is_whole() && entries.size() % 2 == 0; }
    [[nodiscard]] std::size_t count() const { return entries.size() / 2; }
    [[nodiscard]] Entry entry(std::size_t index) const { return {entries[2 * index], entries[2 * index + 1]}; }
};

/// The subscriber is to repeat its `open`, whose timing was too uncertain.
struct AgeFrame {
    TopicId topic = 0;
    std::uint64_t serial = 0;
    std::uint64_t age_ns = 0;  ///< of the topic

    [[nodiscard]] static AgeFrame decode(const Frame& frame) {
        return {.topic = frame.topic, .serial = frame.a, .age_ns = std::min(frame.b, kTopicAgeMaxNs)};
    }
    [[nodiscard]] FrameHeader header() const {
        return {.kind = FrameKind::age, .topic = topic, .a = serial, .b = age_ns};
    }
};

/// The topic has a multicast channel.
struct SourceFrame {
    TopicId topic = 0;
    std::uint64_t source = 0;         ///< as the channel's packets name it
    std::uint64_t history_bytes = 0;  ///< the size of the topic's log

    [[nodiscard]] static SourceFrame decode(const Frame& frame) {
        return {.topic = frame.topic, .source = frame.a, .history_bytes = frame.b};
    }
    [[nodiscard]] FrameHeader header() const {
        return {.kind = FrameKind::source, .topic = topic, .a = source, .b = history_bytes};
    }
};

/// The lines of the topic's ingest have fallen silent.
struct SilenceFrame {
    TopicId topic = 0;
    std::uint64_t next = 0;            ///< the topic's next number
    std::uint64_t exchanges_next = 0;  ///< 0: unknown

    [[nodiscard]] static SilenceFrame decode(const Frame& frame) {
        return {.topic = frame.topic, .next = frame.a, .exchanges_next = frame.b};
    }
    [[nodiscard]] FrameHeader header() const {
        return {.kind = FrameKind::silence, .topic = topic, .a = next, .b = exchanges_next};
    }
};

/// How far a subscriber has got.
struct ProgressFrame {
    TopicId topic = 0;
    std::uint64_t serial = 0;  ///< of its `open`
    std::uint64_t handled = 0;
    std::uint64_t missed = 0;  ///< messages in gaps, since it began to read this epoch

    [[nodiscard]] static ProgressFrame decode(const Frame& frame) {
        return {.topic = frame.topic, .serial = frame.a, .handled = frame.b, .missed = word_in(frame, 0)};
    }
    [[nodiscard]] FrameHeader header() const {
        return {.kind = FrameKind::progress, .topic = topic, .a = serial, .b = handled};
    }
    void write_body(BodyWriter& out) const {
        if (missed != 0) {
            out.add_words(missed);
        }
    }
};

inline constexpr std::uint8_t kCloseNoRoom = 1;
inline constexpr std::uint8_t kClosePause = 2;
inline constexpr std::uint8_t kCloseCancelled = 4;

/// A subscriber stops reading a topic, or has no room to begin.
struct CloseFrame {
    TopicId topic = 0;
    std::uint64_t serial = 0;
    std::uint64_t handled = 0;
    std::optional<std::uint64_t> feeds_max = {};  ///< the limit that it has reached, in place of `serial`
    bool is_pause = false;      ///< it stays a subscriber, and will open again. That needs kHelloInquiries
    std::uint64_t missed = 0;   ///< as in ProgressFrame
    bool is_cancelled = false;  ///< its application has cancelled the subscription

    [[nodiscard]] static CloseFrame decode(const Frame& frame) {
        return {.topic = frame.topic,
                .serial = frame.a,
                .handled = frame.b,
                .feeds_max = frame.has(kCloseNoRoom) ? std::optional(frame.a) : std::nullopt,
                .is_pause = frame.has(kClosePause),
                .missed = word_in(frame, 0),
                .is_cancelled = frame.has(kCloseCancelled)};
    }
    [[nodiscard]] FrameHeader header() const {
        return {
            .kind = FrameKind::close,
            .flags = static_cast<std::uint8_t>(flag_if(feeds_max.has_value(), kCloseNoRoom) |
                                               flag_if(is_pause, kClosePause) | flag_if(is_cancelled, kCloseCancelled)),
            .topic = topic,
            .a = feeds_max.value_or(serial),
            .b = handled};
    }
    void write_body(BodyWriter& out) const { progress().write_body(out); }
    [[nodiscard]] ProgressFrame progress() const {
        return {.topic = topic, .serial = serial, .handled = handled, .missed = missed};
    }
};

inline constexpr std::uint8_t kEndGone = 1;    ///< nothing more will be sent, and the topic's number may be reused
inline constexpr std::uint8_t kEndFailed = 2;  ///< the topic's ingest has played an incomplete capture

/// The topic is closed.
struct EndFrame {
    TopicId topic = 0;
    std::uint8_t flags = 0;  ///< kept whole, because the answer repeats unknown ones too
    std::uint64_t epoch = 0;
    std::uint64_t end = 0;             ///< the number after its last
    std::uint64_t published_from = 0;  ///< if it is gone: the first number since it was published

    [[nodiscard]] static EndFrame decode(const Frame& frame) {
        return {.topic = frame.topic,
                .flags = frame.flags,
                .epoch = frame.a,
                .end = frame.b,
                .published_from = word_in(frame, 0)};
    }
    [[nodiscard]] FrameHeader header() const {
        return {.kind = FrameKind::end, .flags = flags, .topic = topic, .a = epoch, .b = end};
    }
    void write_body(BodyWriter& out) const {
        if (is_gone()) {
            out.add_words(published_from);
        }
    }
    [[nodiscard]] bool is_valid() const { return end != 0 && end < kNumberLimit; }
    [[nodiscard]] bool is_gone() const { return (flags & kEndGone) != 0; }
    [[nodiscard]] bool has_failed() const { return (flags & kEndFailed) != 0; }
};

/// A subscriber's answer to an `end` or an `ask`.
struct EndAckFrame {
    TopicId topic = 0;
    std::uint8_t flags = 0;  ///< as in the `end`
    std::uint64_t epoch = 0;

    [[nodiscard]] static EndAckFrame decode(const Frame& frame) {
        return {.topic = frame.topic, .flags = frame.flags, .epoch = frame.a};
    }
    [[nodiscard]] FrameHeader header() const {
        return {.kind = FrameKind::end_ack, .flags = flags, .topic = topic, .a = epoch};
    }
    [[nodiscard]] bool is_gone() const { return (flags & kEndGone) != 0; }
};

}  // namespace bowline::protocol::topics
