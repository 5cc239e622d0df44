// LogSender and LogReceiver without a Worker. The link is a loop: the receiver reads the log that the sender writes.
#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <gtest/gtest.h>

#include "../test_port.hpp"
#include "dataplane/host/counters.hpp"
#include "dataplane/worker/log_receiver.hpp"
#include "dataplane/worker/log_sender.hpp"
#include "protocol/wire/host_mac.hpp"

namespace bowline::dataplane {
namespace {

struct PortWithLogs : TestPort {
    using TestPort::TestPort;
    static constexpr PortTraits kTraits{.has_logs = true};

    void notify(PeerIndex /*peer*/) { ++notifications; }
    void break_link(PeerIndex /*peer*/) { is_broken = true; }
    void watch(PeerIndex /*peer*/) {}
    [[nodiscard]] bool has_tap() const { return false; }
    [[nodiscard]] bool inspects_received() const { return false; }
    void show_sent(const wire::HeaderTemplate& /*headers*/, std::span<const std::byte> /*bytes*/) {}
    void show_received(PeerIndex /*peer*/, std::span<const std::byte> /*bytes*/) {}
    host::HostCounters& host_counters() { return counters; }

    host::HostCounters counters;
    int notifications = 0;
    bool is_broken = false;
};

class LogLink : public testing::Test {
protected:
    using P = PortWithLogs;

    LogLink() {
        log.out.attach(memory.data());
        log.in = LogReader(memory.data());
        log.their_cursor = log.our_cursor = &cursor;
        log.their_wish = log.our_wish = &wish;
        log.their_requests = &requests;
        log.our_start = &start;
        sender.begin_log(peer, log);

        wire::Endpoints endpoints;
        endpoints.dst_mac = wire::host_mac(0);
        peer.headers = wire::HeaderTemplate(endpoints);
        Association association;
        association.local_tag = association.remote_tag = 7;
        association.peer_incarnation = 1;
        association.peer_stream_id = peer.send.stream_id();
        association.peer_window_pkts = 64;
        association.message_max = association.packet_bytes_max = 1400;
        EXPECT_TRUE(associations.associate(now, peer, association));
    }
    static WorkerConfig make_config() {
        WorkerConfig config;
        config.peers = 1;
        return config;
    }
    void write(std::string_view text) {
        ASSERT_TRUE(sender.open_record(now, peer, kClaimOverhead + text.size()));
        peer.append(std::as_bytes(std::span(text)).data(), text.size());
        sender.end_record(now, peer);
    }
    void admit() { receiver.read_log(now, peer, SIZE_MAX, kLogBytes); }
    /// Reads as an application does, and returns the messages joined together.
    std::string read() {
        std::string text;
        const auto on_message = [&](PeerIndex, const std::byte* bytes, std::uint32_t size, std::uint64_t, Packet*) {
            text.append(reinterpret_cast<const char*>(bytes), size);
        };
        const auto on_event = [](PeerIndex, const PeerEvent&) {};
        core.delivery.read(100, on_message, on_event);
        peer.ring.reclaim(peer.reader.finish_batch(), [](Packet*) {});
        core.delivery.end_batch();
        return text;
    }

    protocol::Time now = protocol::Time::at_ns(1000);
    std::vector<std::byte> memory = std::vector<std::byte>(kLogBytes);
    LogChannel log;
    LogCursor cursor;
    std::atomic<std::uint32_t> wish{0};
    std::atomic<std::uint32_t> requests{0};
    std::atomic<std::uint64_t> start{0};
    Wire network{4};
    P port{4, network, network};
    SpscRing<Notice> notices{8};
    std::array<PeerActivity, 1> activity;
    WorkerCore<P> core{port, make_config(), notices, activity, protocol::Random(1), now};
    Peer& peer = core.peers[0];
    Envelopes envelopes{core, nullptr};
    Transmitter<P> transmitter{core, envelopes};
    Connections<P> connections{core, envelopes, transmitter};
    LogSender<P> sender{core, transmitter, connections};
    Packer<P> packer{core, sender};
    UndeliveredMessages<P> undelivered{core, sender, packer};
    TopicStreams<P> topic_streams{core, transmitter, packer};
    Associations<P> associations{core, connections, packer, undelivered, topic_streams};
    LogReceiver<P> receiver{core, sender, associations};
};

TEST_F(LogLink, TheCursorSaysWhatIsAdmittedAndThenWhatIsHandled) {
    write("one ");
    write("two");
    EXPECT_TRUE(sender.take_cursor(now, peer));
    EXPECT_EQ(peer.send.acknowledged_message(), 0U);

    admit();
    EXPECT_TRUE(sender.take_cursor(now, peer));
    EXPECT_EQ(peer.send.acknowledged_message(), 2U);
    EXPECT_EQ(peer.send.handled_message(), 0U);

    EXPECT_EQ(read(), "one two");
    receiver.tell_consumed(peer);
    EXPECT_TRUE(sender.take_cursor(now, peer));
    EXPECT_EQ(peer.send.handled_message(), 2U);
    EXPECT_EQ(log.out.backlog_bytes(), 0U);
}

TEST_F(LogLink, ARecordThatIsPassedOverMovesTheConnectionToPackets) {
    write("one");
    core.peers.tags.drop_both(0);
    admit();
    EXPECT_EQ(read(), "");
    receiver.tell_consumed(peer);
    sender.look_at_cursor(now, peer);
    sender.tend_log(now, peer);
    EXPECT_EQ(core.counters.log_refusals, 1U);
    EXPECT_FALSE(peer.send.is_on_log());
    EXPECT_EQ(peer.send.acknowledged_message(), 0U);
}

TEST_F(LogLink, AWishThatComesAfterTheReaderHasFinishedMakesALookDue) {
    write("one");
    EXPECT_TRUE(sender.take_cursor(now, peer));
    admit();
    EXPECT_EQ(read(), "one");
    receiver.tell_consumed(peer);
    sender.wish_for_room(now, peer);
    EXPECT_LE(log.look_at, now);
    EXPECT_LT(core.timers.wheel().next(), now + protocol::Duration::us(10));
}

TEST_F(LogLink, OnlyANewWishBringsTheNextLookForward) {
    write("one");
    for (int look = 0; look < 10; ++look) {
        sender.look_at_cursor(now, peer);
    }
    sender.wish_for_room(now, peer);
    EXPECT_EQ(log.look_at, now + protocol::Duration::ms(1));
    sender.look_at_cursor(now, peer);
    sender.wish_for_room(now, peer);
    EXPECT_EQ(log.look_at, now + protocol::Duration::ms(64));
}

TEST_F(LogLink, TheReaderIsNotifiedOnlyIfItAsks) {
    write("one");
    EXPECT_EQ(port.notifications, 0);
    requests = 1;
    write("two");
    EXPECT_EQ(port.notifications, 1);
}

TEST_F(LogLink, AMalformedRecordBreaksTheLink) {
    write("one");
    std::memset(log.out.content(), 0xFF, 4);
    log.out.publish(RecordKind::data, 4);
    admit();
    EXPECT_TRUE(port.is_broken);
    EXPECT_EQ(read(), "one");
}

TEST_F(LogLink, AnEndedLinkStaysPinnedUntilItsMessagesAreRead) {
    write("one");
    admit();
    sender.end_log(now, peer);
    EXPECT_TRUE(log.is_pinned);
    EXPECT_EQ(read(), "one");
    sender.unpin_logs();
    EXPECT_FALSE(log.is_pinned);
}

}  // namespace
}  // namespace bowline::dataplane
