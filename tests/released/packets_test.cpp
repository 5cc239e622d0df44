// Packets that released versions have sent, as hexadecimal digits, each with what that version read in it
// (RELEASE/packets.txt): they mean the same to this one, which writes the same bytes for the same values. So do key
// messages and envelopes (RELEASE/envelopes.txt), which nodes a and b exchanged with the keys in RELEASE/keys.

#include "protocol/multicast/packets.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <fstream>
#include <map>
#include <span>
#include <sstream>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "../topics/every_frame.hpp"
#include "protocol/multicast/prefix.hpp"
#include "protocol/security/key_message.hpp"
#include "protocol/security/noise.hpp"
#include "protocol/security/open_envelope.hpp"
#include "protocol/topics/frames.hpp"
#include "protocol/topics/list_frames.hpp"
#include "protocol/topics/notices.hpp"
#include "protocol/topics/records.hpp"
#include "protocol/wire/bytes.hpp"
#include "protocol/wire/control_body.hpp"
#include "protocol/wire/envelope.hpp"
#include "protocol/wire/frame.hpp"
#include "protocol/wire/header.hpp"
#include "topics/replicas/epochs.hpp"
#include "topics/replicas/frames.hpp"
#include "topics/replicas/log/summary.hpp"
#include "topics/replicas/words.hpp"

namespace bowline::protocol::wire {
namespace {

std::vector<std::byte> bytes_of(const std::string& text) {
    std::vector<std::byte> bytes;
    for (std::size_t i = 0; i + 1 < text.size(); i += 2) {
        bytes.push_back(static_cast<std::byte>(std::stoul(text.substr(i, 2), nullptr, 16)));
    }
    return bytes;
}

std::string frames_of(const Segment& segment) {
    std::ostringstream out;
    for (FrameReader reader(segment.content); !reader.done();) {
        const Frame frame = reader.next();
        out << " frame=" << static_cast<int>(frame.kind) << '/' << frame.length << '/' << frame.total;
    }
    return out.str();
}

std::string hello_of(const Segment& segment) {
    const auto hello = decode_hello(segment.header.type, segment.content);
    if (!hello) {
        return std::string(" hello refused: ") + name_of(hello.error());
    }
    std::ostringstream out;
    out << " from=" << hello->from.view() << " to=" << hello->to.view() << " incarnation=" << hello->incarnation
        << " nonce=" << hello->nonce << " echo_nonce=" << hello->echo_nonce << " features=" << hello->features
        << " tag=" << hello->tag << " slot=" << hello->slot << " max_packet=" << hello->max_packet
        << " window=" << hello->window << " ack_delay_us=" << hello->ack_delay_us << " stream_id=" << hello->stream_id
        << " memory=" << hello->memory_incarnation << '/' << hello->memory_stream_id << '/' << hello->memory_rcv_nxt
        << '/' << hello->memory_flags << " message_max=" << hello->message_max;
    std::array<std::byte, kHelloBytesMax> again{};
    const std::size_t size = encode_hello(*hello, again.data());
    EXPECT_EQ(std::vector<std::byte>(again.begin(), again.begin() + static_cast<std::ptrdiff_t>(size)),
              std::vector<std::byte>(segment.content.begin(), segment.content.end()));
    return out.str();
}

std::string name_of_kind(topics::FrameKind kind) {
    using enum topics::FrameKind;
    const std::map<topics::FrameKind, const char*> names = {{hello, "hello"},
                                                            {offer, "offer"},
                                                            {start, "start"},
                                                            {refuse, "refuse"},
                                                            {records, "records"},
                                                            {part, "part"},
                                                            {ask, "ask"},
                                                            {open, "open"},
                                                            {progress, "progress"},
                                                            {close, "close"},
                                                            {epochs, "epochs"},
                                                            {permission, "permission"},
                                                            {end, "end"},
                                                            {end_ack, "end_ack"},
                                                            {source, "source"},
                                                            {cast, "cast"},
                                                            {uncast, "uncast"},
                                                            {list, "list"},
                                                            {list_topic, "list_topic"},
                                                            {list_figures, "list_figures"},
                                                            {list_subscriber, "list_subscriber"},
                                                            {list_end, "list_end"},
                                                            {keys, "keys"},
                                                            {value_request, "value_request"},
                                                            {keys_applied, "keys_applied"},
                                                            {value, "value"},
                                                            {values_end, "values_end"},
                                                            {lead, "lead"},
                                                            {replica_status, "replica_status"},
                                                            {follow, "follow"},
                                                            {replica_state, "replica_state"},
                                                            {replica_start, "replica_start"},
                                                            {submitter_join, "submitter_join"},
                                                            {submitter_leave, "submitter_leave"},
                                                            {resume, "resume"},
                                                            {submitter_start, "submitter_start"},
                                                            {committed, "committed"},
                                                            {submitter_denied, "submitter_denied"},
                                                            {age, "age"},
                                                            {resigned, "resigned"},
                                                            {repair_request, "repair_request"},
                                                            {repair, "repair"},
                                                            {snapshot_list, "snapshot_list"},
                                                            {snapshot_request, "snapshot_request"},
                                                            {snapshot_piece, "snapshot_piece"},
                                                            {busy, "busy"},
                                                            {submitter_skip, "submitter_skip"},
                                                            {submitter_stop, "submitter_stop"},
                                                            {results_differ, "results_differ"},
                                                            {recalled, "recalled"}};
    return names.at(kind);
}

std::string flags_of(const topics::Frame& frame) {
    using enum topics::FrameKind;
    const std::vector<std::tuple<topics::FrameKind, std::uint8_t, const char*>> flags = {
        {hello, topics::kHelloPermissions, "+permissions"},
        {hello, topics::kHelloLists, "+lists"},
        {hello, topics::kHelloSymbols, "+symbols"},
        {hello, topics::kHelloReplicas, "+replicas"},
        {hello, topics::kHelloAnswersAsk, "+answers_ask"},
        {hello, topics::kHelloOrderFlow, "+order_flow"},
        {hello, topics::kHelloCauseEpochs, "+cause_epochs"},
        {offer, topics::kOfferJournaled, "+journaled"},
        {offer, topics::kOfferReplicated, "+replicated"},
        {start, topics::kStartPrompt, "+prompt"},
        {start, topics::kStartSnapshot, "+snapshot"},
        {start, topics::kStartRewound, "+rewound"},
        {start, topics::kStartKeys, "+keys"},
        {open, topics::kOpenLatest, "+latest"},
        {open, topics::kOpenShared, "+shared"},
        {open, topics::kOpenReplay, "+replay"},
        {open, topics::kOpenEpoch, "+epoch"},
        {open, topics::kOpenMulticast, "+multicast"},
        {open, topics::kOpenEpochList, "+epoch_list"},
        {open, topics::kOpenExtended, "+extended"},
        {open, topics::kOpenMayRepeat, "+may_repeat"},
        {records, topics::kPassedFiltered, "+filtered"},
        {records, topics::kPassedSuperseded, "+superseded"},
        {part, topics::kPassedFiltered, "+filtered"},
        {part, topics::kPassedSuperseded, "+superseded"},
        {keys, topics::kKeysRemove, "+remove"},
        {keys, topics::kKeysDrop, "+drop"},
        {keys, topics::kKeysLast, "+last"},
        {value_request, topics::kKeysLast, "+last"},
        {end, topics::kEndGone, "+gone"},
        {end, topics::kEndFailed, "+failed"},
        {end_ack, topics::kEndGone, "+gone"}};
    std::string names;
    for (const auto& [kind, bit, name] : flags) {
        names += frame.kind == kind && (frame.flags & bit) != 0 ? name : "";
    }
    return names;
}

std::string stamped_record_of(const std::byte* record) {
    const topics::RecordWord word = topics::word_of(record);
    std::ostringstream out;
    out << " key=" << topics::key_of(record).value_or(0) << " sent=" << topics::stamp_of(record).value_or(0);
    if (const auto submission = topics::submission_of(record)) {
        const std::uint32_t bytes = std::max(submission->bytes(), topics::Notices::of(record).bytes());
        EXPECT_EQ(topics::RecordWord::of_submission(word.length(), word.is_keyed(), bytes).value, word.value);
        out << " submission=" << submission->name << '/' << submission->run << '/' << submission->number;
        out << (submission->node.empty() ? "" : " node=") << submission->node
            << (submission->retires_key ? " retires_key" : "");
        for (const topics::Notice& notice : topics::Notices::of(record)) {
            out << (notice.kind == topics::Notice::Kind::gap ? " gap=" : " restart=") << notice.first << '/'
                << notice.last;
        }
    } else {
        EXPECT_EQ(topics::RecordWord::of(word.length(), word.is_keyed(), true).value, word.value);
    }
    return out.str();
}

std::string records_of(std::span<const std::byte> rest) {
    std::ostringstream out;
    while (rest.size() >= topics::RecordWord::kBytes) {
        const topics::RecordWord word{load_le32(rest.data())};
        if (!word.is_record() || word.size() > rest.size()) {
            return " record refused";
        }
        out << " record=" << word.message_offset() << '/' << word.length();
        if (word.is_stamped()) {
            out << stamped_record_of(rest.data());
        } else {
            EXPECT_EQ(topics::RecordWord::of(word.length(), word.is_keyed()).value, word.value);
        }
        rest = rest.subspan(word.size());
    }
    return out.str();
}

std::string words_of(std::span<const std::byte> bytes) {
    std::ostringstream out;
    for (std::size_t index = 0; index < bytes.size() / 8; ++index) {
        out << (index == 0 ? " words=" : ",") << topics::Words(bytes)[index];
    }
    return out.str();
}

std::string permission_of(const topics::Frame& frame) {
    using enum topics::PermissionNotice;
    const std::map<topics::PermissionNotice, std::string> notices = {{has_rules, "has_rules"},
                                                                     {pattern_denied, "pattern_denied"},
                                                                     {withdrawn, "withdrawn"},
                                                                     {pattern, "pattern"},
                                                                     {declined, "declined"}};
    const std::map<topics::Denial, std::string> denials = {{topics::Denial::none, "none"},
                                                           {topics::Denial::subscriber, "subscriber"},
                                                           {topics::Denial::publisher, "publisher"}};
    return " notice=" + notices.at(static_cast<topics::PermissionNotice>(frame.flags)) +
           " denial=" + denials.at(static_cast<topics::Denial>(frame.b));
}

/// The struct of its kind accepts a released frame, and encodes it as it was. A later version may append words.
void expect_same_again(const topics::Frame& frame) {
    auto recoded = bowline::topics::test::recode(frame).value();
    EXPECT_TRUE(recoded.is_valid) << name_of_kind(frame.kind);
    recoded.again.body.resize(frame.bytes.size());
    EXPECT_TRUE(recoded.again.bytes() == bowline::topics::test::encoded(frame).bytes()) << name_of_kind(frame.kind);
}

std::string listed_topic_of(const topics::Frame& frame) {
    const auto figures = topics::ListFiguresFrame::decode(frame).figures;
    std::ostringstream out;
    out << " sent=" << figures.sent << " age=" << figures.age_ns << " oldest=" << figures.oldest
        << " synced=" << figures.synced << " journal=" << static_cast<int>(figures.journal) << '/'
        << figures.journal_bytes;
    return out.str();
}

std::string listed_subscriber_of(const topics::Frame& frame) {
    const auto figures = topics::ListSubscriberFrame::decode(frame);
    std::ostringstream out;
    out << " name=" << figures.name << " handled=" << figures.handled << " lag=" << figures.lag
        << " up=" << figures.is_up << " holds=" << figures.holds << " blocks=" << figures.blocks
        << " replays=" << figures.replays;
    return out.str();
}

std::string replica_status_of(const topics::Frame& frame) {
    using bowline::topics::replicas::Status;
    const auto decoded = bowline::topics::replicas::ReplicaStatusFrame::decode(frame);
    const Status& status = decoded.status;
    const auto& point = decoded.commit_point;
    const std::vector<std::pair<std::uint64_t, const char*>> flags = {{Status::kLeads, " leads"},
                                                                      {Status::kIsInEpoch, " in_epoch"},
                                                                      {Status::kHearsLeader, " hears_leader"},
                                                                      {Status::kLacksRecord, " lacks_record"},
                                                                      {Status::kWasInSync, " was_in_sync"},
                                                                      {Status::kIsStopping, " stopping"},
                                                                      {Status::kTakeOver, " take_over"},
                                                                      {Status::kHasSubmitters, " has_submitters"},
                                                                      {Status::kRepairs, " repairs"},
                                                                      {Status::kHasNoSubscribers, " no_subscribers"},
                                                                      {Status::kIsLowPriority, " low_priority"},
                                                                      {Status::kHasGateways, " gateways"},
                                                                      {Status::kUsesSnapshots, " snapshots"},
                                                                      {Status::kRetainsSinceSnapshot, " retains"},
                                                                      {Status::kLacksSnapshot, " no_snapshot"}};
    std::ostringstream out;
    for (const auto& [flag, name] : flags) {
        out << (status.has(flag) ? name : "");
    }
    out << " of_orders=" << (decoded.key == bowline::topics::replicas::hash_of("orders")) << " epoch=" << status.epoch
        << " copy=" << status.copy << " version=" << status.version << " number=" << status.number
        << " round=" << status.round << " settings=" << status.settings << " log=" << status.log_epoch << '/'
        << status.log_end;
    if (point) {
        out << " commit_point=" << point->history << '/' << point->number << '/' << point->epoch;
    }
    return out.str();
}

std::string replica_state_of(const topics::Frame& frame) {
    constexpr std::size_t kSerialAndSizeBytes = 16;
    if (bowline::topics::replicas::ReplicaStateFrame::decode(frame).size + kSerialAndSizeBytes != frame.bytes.size()) {
        return words_of(frame.bytes);  // only a piece
    }
    bowline::topics::replicas::WordReader in(frame.bytes.subspan(kSerialAndSizeBytes));
    std::ostringstream out;
    out << words_of(frame.bytes.first(kSerialAndSizeBytes));
    for (const bowline::topics::replicas::Epoch& epoch : in.epochs()) {
        out << " epoch=" << epoch.epoch << '/' << epoch.first;
    }
    const auto summary = bowline::topics::replicas::Summary::read(in);
    const auto gateway = summary.latest("gateway");
    out << " covers=" << summary.number() << " has_forgotten=" << summary.has_forgotten()
        << " history=" << summary.history() << " gateway=" << gateway.run << '/' << gateway.number << '/' << gateway.at;
    return in.is_sound() ? out.str() : " state refused";
}

std::string content_of(const topics::Frame& frame) {
    using enum topics::FrameKind;
    switch (frame.kind) {
        case records:
            return records_of(frame.bytes);
        case value:
            return topics::ValueFrame::decode(frame).record_size == frame.bytes.size() ? records_of(frame.bytes) : "";
        case open:
            return (frame.flags & topics::kOpenExtended) != 0 ? words_of(frame.bytes) : "";
        case start:
            return (frame.flags & topics::kStartKeys) != 0 ? words_of(frame.bytes) : "";
        case permission:
            return permission_of(frame);
        case list:
            return " pattern=" + std::string(topics::ListFrame::decode(frame).pattern);
        case list_topic:
            return " name=" + std::string(topics::ListTopicFrame::decode(frame).name);
        case list_figures:
            return listed_topic_of(frame);
        case list_subscriber:
            return listed_subscriber_of(frame);
        case replica_status:
            return replica_status_of(frame);
        case replica_state:
            return replica_state_of(frame);
        case offer:
        case part:
        case source:
            return "";
        default:
            return words_of(frame.bytes);
    }
}

std::string topic_frames_of(std::span<const std::byte> rest) {
    std::ostringstream out;
    while (!rest.empty()) {
        const std::byte* const begin = rest.data();
        const auto frame = topics::take_frame(rest);
        if (!frame) {
            return " frame refused";
        }
        std::array<std::byte, topics::kFrameHeaderBytes> again{};
        topics::encode_frame_header(*frame, frame->bytes.size(), again.data());
        EXPECT_TRUE(std::equal(again.begin(), again.end(), begin));
        expect_same_again(*frame);
        out << ' ' << name_of_kind(frame->kind) << flags_of(*frame) << '=' << frame->topic << '/' << frame->a << '/'
            << frame->b << '/' << frame->bytes.size() << content_of(*frame);
    }
    return out.str();
}

std::string multicast_of(const Segment& segment) {
    std::ostringstream out;
    out << " from=" << multicast::source_of(segment.header) << " topic=" << multicast::topic_of(segment.header);
    if (segment.header.type != Type::cast_report) {
        return out.str() + topic_frames_of(segment.content);
    }
    for (std::size_t at = 0; at + multicast::kRangeBytes <= segment.content.size(); at += multicast::kRangeBytes) {
        const multicast::Range range = multicast::load_range(&segment.content[at]);
        std::array<std::byte, multicast::kRangeBytes> again{};
        multicast::encode_range(range, again.data());
        EXPECT_TRUE(std::equal(again.begin(), again.end(), &segment.content[at]));
        out << " missing=" << range.first << '/' << range.count;
    }
    return out.str();
}

std::string body_of(const Segment& segment) {
    std::ostringstream out;
    switch (segment.header.type) {
        case Type::hello:
        case Type::hello_ack:
            return hello_of(segment);
        case Type::data:
            return frames_of(segment);
        case Type::topic_data:
            return topic_frames_of(segment.content);
        case Type::cast_data:
        case Type::cast_repair:
        case Type::cast_report:
            return multicast_of(segment);
        case Type::hello_done:
            if (const auto done = decode_hello_done(segment.content)) {
                out << " nonce=" << done->nonce << " echo_nonce=" << done->echo_nonce;
            }
            break;
        case Type::need_first:
            if (const auto need = decode_need_first(segment.content)) {
                out << " rcv_nxt=" << need->rcv_nxt;
            }
            break;
        case Type::close:
            if (const auto close = decode_close(segment.content)) {
                out << " reason=" << static_cast<int>(close->reason) << " rcv_nxt=" << close->rcv_nxt
                    << " next_message=" << close->next_message;
            }
            break;
        default:
            break;
    }
    return out.str();
}

/// Every field that the packet has.
std::string meaning_of(const std::vector<std::byte>& packet) {
    const auto segment = decode(packet);
    if (!segment) {
        return std::string("refused: ") + name_of(segment.error());
    }
    const Header& header = segment->header;
    std::ostringstream out;
    out << name_of(header.type) << " flags=" << int{header.flags} << " slot=" << header.slot << " tag=" << header.tag
        << " conn_id=" << header.conn_id << " seqno=" << header.seqno << " ack=" << header.ack_conn_id << '/'
        << header.cum_ack << '/' << header.window << " timestamp=" << header.timestamp << " echo=" << header.echo
        << " ack_delay=" << int{header.ack_delay};
    if (header.has(kFlagFirst)) {
        out << " first=" << segment->first.first_seqno << '/' << segment->first.first_message;
    }
    for (std::size_t i = 0; i < segment->sack.count(); ++i) {
        out << " sack=" << segment->sack.word(i);
    }
    if (header.has(kFlagHandled)) {
        out << " handled=" << segment->handled;
    }
    std::array<std::byte, kHeaderBytes> again{};
    encode(header, again.data());
    EXPECT_TRUE(std::equal(again.begin(), again.end(), packet.begin()));
    return out.str() + body_of(*segment);
}

class ReleasedPackets : public testing::TestWithParam<const char*> {};

TEST_P(ReleasedPackets, MeanWhatTheyMeant) {
    std::ifstream file(std::string(BOWLINE_RELEASED) + "/" + GetParam() + "/packets.txt");
    std::string packet;
    std::string meaning;
    std::size_t packets = 0;
    while (std::getline(file, packet) && std::getline(file, meaning)) {
        EXPECT_EQ(meaning_of(bytes_of(packet)), meaning) << packet;
        ++packets;
    }
    EXPECT_GE(packets, 50U);
}

INSTANTIATE_TEST_SUITE_P(Releases, ReleasedPackets,
                         testing::Values("0.1.0", "0.2.0", "0.3.0", "0.4.0", "0.5.0", "0.6.0"));

// Each line has a prefix, a topic, and the multicast group to which the release has sent that topic.
TEST(ReleasedMulticastGroups, AreThoseOfToday) {
    std::ifstream file(std::string(BOWLINE_RELEASED) + "/0.3.0/groups.txt");
    std::size_t groups = 0;
    for (std::string range, topic, group; file >> range >> topic >> group; ++groups) {
        EXPECT_EQ(multicast::Prefix::parse(range).value().group_of("", topic).to_string(), group) << topic;
    }
    EXPECT_GE(groups, 4U);
}

/// What nodes a and b of a release knew.
class Eavesdropper {
public:
    explicit Eavesdropper(const std::string& folder) : a_(key_in(folder + "/a.key")), b_(key_in(folder + "/b.key")) {
        for (const char* const name : {"/authenticated.log", "/sealed.log"}) {
            std::ifstream log(folder + name);
            for (std::string session, key; log >> session >> key;) {
                EXPECT_TRUE(from_hex(key, sessions_[static_cast<std::uint32_t>(std::stoul(session, nullptr, 16))]));
            }
        }
    }

    [[nodiscard]] std::string read(ByteView payload) const {
        const ByteView envelope = skip_key_message(payload);
        return (is_key_message(payload) ? read_key_message(payload) : "") +
               (envelope.empty() ? "" : read_envelope(envelope));
    }

private:
    static PrivateKey key_in(const std::string& path) {
        std::string text;
        std::ifstream(path) >> text;
        Secret secret;
        EXPECT_TRUE(text.size() > 64 && from_hex(text.substr(text.size() - 64), secret.bytes)) << path;
        return PrivateKey(secret);
    }

    [[nodiscard]] std::string read_key_message(ByteView payload) const {
        const auto message = KeyMessage::decode(payload);
        const auto at_a = PairMac::make("a", a_, "b", b_.public_key());
        const auto at_b = PairMac::make("b", b_, "a", a_.public_key());
        if (!message || !at_a || !at_b) {
            return "refused";
        }
        EXPECT_TRUE(std::ranges::equal(message->encode(), payload.first(kKeyMessageBytes)));
        const bool is_from_a = at_b->verifies(*message);
        std::ostringstream out;
        out << "key_message type=" << static_cast<int>(message->type) << " level=" << word_of(message->level)
            << " wants_hello=" << message->wants_hello << " session=" << message->session
            << " ticket=" << message->ticket << " stamp=" << message->stamp << " max_packet=" << message->max_packet
            << " signed_by=" << (is_from_a ? "a" : "") << (at_a->verifies(*message) ? "b" : "");
        if (message->type == KeyMessage::Type::init) {
            const std::string prologue =
                "Bowline 1 " + std::string(word_of(message->level)) + (is_from_a ? " a b" : " b a");
            NoiseKk noise(NoiseKk::Role::responder, view_of(prologue), is_from_a ? b_ : a_,
                          (is_from_a ? a_ : b_).public_key());
            std::array<std::byte, sizeof message->body - NoiseKk::kOverheadBytes> inside{};
            out << " noise=" << (noise.read(message->body, inside) ? to_hex(inside) : "refused");
        }
        return out.str() + ";";
    }

    [[nodiscard]] std::string read_envelope(ByteView envelope) const {
        if (!is_envelope(envelope)) {
            return "refused";
        }
        const Nonce nonce = nonce_of(envelope);
        std::array<std::byte, Nonce::kBytes> again{};
        nonce.store(again.data());
        EXPECT_TRUE(std::ranges::equal(again, envelope.last(kTrailerBytes).first(Nonce::kBytes)));
        const Security level =
            load_u8(envelope.data()) == magic_of(Security::sealed) ? Security::sealed : Security::authenticated;
        const auto packet = open_envelope(sessions_.at(nonce.session.id), level, envelope);
        std::ostringstream out;
        out << word_of(level) << " peer=" << nonce.session.peer << " counter=" << nonce.counter
            << " session=" << nonce.session.id << ": " << (packet ? meaning_of(*packet) : "refused");
        return out.str();
    }

    PrivateKey a_;
    PrivateKey b_;
    std::map<std::uint32_t, KeyBytes> sessions_;
};

class ReleasedEnvelopes : public testing::TestWithParam<const char*> {};

TEST_P(ReleasedEnvelopes, OpenAndMeanWhatTheyMeant) {
    const std::string release = std::string(BOWLINE_RELEASED) + "/" + GetParam();
    const Eavesdropper eavesdropper(release + "/keys");
    std::ifstream file(release + "/envelopes.txt");
    std::string payload;
    std::string meaning;
    std::size_t payloads = 0;
    while (std::getline(file, payload) && std::getline(file, meaning)) {
        EXPECT_EQ(eavesdropper.read(bytes_of(payload)), meaning) << payload;
        ++payloads;
    }
    EXPECT_GE(payloads, 50U);
}

INSTANTIATE_TEST_SUITE_P(Releases, ReleasedEnvelopes, testing::Values("0.2.0", "0.3.0", "0.4.0"));

}  // namespace
}  // namespace bowline::protocol::wire
