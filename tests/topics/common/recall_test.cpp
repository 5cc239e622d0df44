// Outbox::recall(), as it shows in the packets of a real worker.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "../lone_manager.hpp"

namespace bowline::topics::test {
namespace {

class RecallTest : public testing::Test {
public:
    using Frames = std::vector<FrameKind>;
    using Packets = std::map<std::uint32_t, Frames>;  ///< by seqno
    using enum FrameKind;

    struct Log {
        static constexpr dataplane::topics::LogShape kShape{
            .history_bytes = 256U << 10U, .keys_max = 8, .keyed_message_max = 8};
        Log() { writer.begin_segment(); }
        dataplane::LargeBuffer memory{kShape.bytes()};
        dataplane::topics::TopicWriter writer{memory.bytes(), kShape, 7};
        std::uint8_t awaiting = 0;
    };

    void SetUp() override { meet(); }
    /// The next packet is 2.
    void meet() {
        node.poll();
        acknowledge(2);
        transmitted();
    }
    void acknowledge(std::uint32_t before) {
        node.cum_ack = before;
        node.now = node.now + Duration::us(100);
        node.receive(RecalledFrame{});
    }
    /// Writes a message, and has a cursor begin at it.
    void send(TopicId topic, std::size_t bytes = 16) {
        dataplane::topics::TopicWriter& writer = logs[topic].writer;
        const auto word = protocol::topics::RecordWord::of(bytes, false);
        std::fill_n(writer.message_of(word), bytes, std::byte{0xAB});
        node.shared_state.ready.keep_readers_in(topic, logs[topic].awaiting);
        outbox.run(0, topic, 1, writer.view(), {.first = writer.commit(word)});
    }
    Packets transmitted() {
        Packets packets;
        const auto note = [&](PeerIndex /*peer*/, std::span<const std::byte> packet) {
            const protocol::wire::Header header = protocol::wire::load_header(packet.data());
            if (header.type == protocol::wire::Type::topic_data) {
                EXPECT_EQ(sizes.try_emplace(header.seqno, packet.size()).first->second, packet.size());
                packets[header.seqno] = kinds_in(packet.subspan(protocol::wire::kHeaderBytes));
            }
        };
        while (node.worker.send(node.now, note)) {
        }
        return packets;
    }
    /// The tail probe and the timeouts.
    Packets retransmitted() {
        Packets packets;
        for (int timer = 0; timer < 3; ++timer) {
            node.now = node.now + Duration::s(1);
            packets.merge(transmitted());
        }
        return packets;
    }
    static Frames kinds_in(std::span<const std::byte> content) {
        Frames kinds;
        while (const std::optional<Frame> frame = protocol::topics::take_frame(content)) {
            kinds.push_back(frame->kind);
            if (frame->kind == recalled) {
                EXPECT_EQ(frame->topic, kOrders);
                EXPECT_EQ(std::ranges::count(frame->bytes, std::byte{}), std::ssize(frame->bytes));
            }
        }
        EXPECT_TRUE(content.empty());
        return kinds;
    }

    static constexpr TopicId kOrders = 70;
    static constexpr TopicId kOther = 6;
    std::map<TopicId, Log> logs;
    std::map<std::uint32_t, std::size_t> sizes;
    LoneManager node;
    Outbox& outbox = node.manager.context().outbox;
};

// Guards R42.
TEST_F(RecallTest, ARetransmissionLacksOnlyTheRecordsOfThatTopic) {
    outbox.send(0, AskFrame{.topic = kOrders});
    send(kOrders);
    send(kOther);
    EXPECT_EQ(transmitted(), (Packets{{2, {ask, records, records}}}));
    outbox.recall(0, kOrders);
    outbox.recall(outbox.self(), kOther);
    EXPECT_EQ(retransmitted(), (Packets{{2, {ask, recalled, records}}}));
}

TEST_F(RecallTest, ABufferThatTheDeviceHoldsStaysWholeEvenIfThePoolIsEmpty) {
    node.worker.port().device_keeps = 16;
    send(kOrders, 2000);
    EXPECT_EQ(transmitted(), (Packets{{2, {part}}, {3, {part}}}));
    const protocol::SentPacket held = node.scheduler.stream_of(0)->send.packet(protocol::Seqno(2));
    node.worker.port().starve = true;
    outbox.recall(0, kOrders);
    EXPECT_EQ(retransmitted(), Packets());
    node.worker.port().starve = false;
    EXPECT_EQ(retransmitted()[2], Frames{recalled});
    EXPECT_EQ(kinds_in({node.worker.port().payload(held.packet), held.payload_bytes}), Frames{part});
    acknowledge(3);
    EXPECT_EQ(retransmitted(), (Packets{{3, {recalled}}}));
}

// Guards R42.
TEST_F(RecallTest, ItNeedsNeitherAnOpenWindowNorRoomForACommand) {
    node.associate(2);
    node.window = 0;
    meet();
    send(kOrders);
    EXPECT_EQ(transmitted(), Packets());
    while (outbox.backlog(0) == 0) {
        outbox.send(0, AskFrame{});
    }
    outbox.recall(0, kOrders);
    node.window = 1;
    acknowledge(2);
    EXPECT_EQ(transmitted(), (Packets{{2, {recalled}}}));
}

TEST_F(RecallTest, LaterRecordsAreKeptAlsoInTheNextStream) {
    send(kOrders);
    transmitted();
    outbox.recall(0, kOrders);
    send(kOrders);
    EXPECT_EQ(transmitted(), (Packets{{3, {records}}}));
    acknowledge(3);
    EXPECT_EQ(retransmitted(), (Packets{{3, {records}}}));

    outbox.recall(0, kOrders);
    node.associate(2);
    meet();
    send(kOrders);
    EXPECT_EQ(transmitted(), (Packets{{2, {records}}}));
    EXPECT_EQ(retransmitted(), (Packets{{2, {records}}}));
}

// Guards R42.
TEST_F(RecallTest, NoRecordOvertakesAFrameThatDidNotFit) {
    send(kOrders);
    outbox.send(0, AskFrame{});
    for (int frame = 0; frame < 9; ++frame) {  // eight leave room for the record, and not for the ninth
        outbox.send(0, OfferFrame{.name = std::string(protocol::topics::kNameBytesMax, 'n')});
    }
    EXPECT_EQ(transmitted()[3], (Frames{offer, records}));
}

}  // namespace
}  // namespace bowline::topics::test
