#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "dataplane/large_buffer.hpp"
#include "dataplane/topics/shared_state.hpp"
#include "encoded_frame.hpp"
#include "topics/publish/publishing.hpp"
#include "topics/subscribe/subscribing.hpp"

namespace bowline::topics::test {

using Kinds = std::vector<Item::Kind>;
using Sent = std::vector<FrameKind>;

/// What the parts of this layer need, without a manager or a worker. The node is its own peer, so what a part sends
/// stays in the outbox.
class PartsTest : public testing::Test, public Neighbours {
public:
    static constexpr PeerIndex kRemote = 0;
    static constexpr PeerIndex kSelf = 1;
    static constexpr dataplane::topics::LogShape kShape{
        .history_bytes = 64U << 10U, .keys_max = 8, .keyed_message_max = 1000};

    static std::span<const std::byte> bytes_of(std::string_view text) { return std::as_bytes(std::span(text)); }
    Answer share(PeerIndex /*peer*/, TopicId /*topic*/, std::uint64_t /*epoch*/) override { return neighbours_answer; }
    /// Takes the frames that have been sent, and keeps the last.
    Sent sent() {
        Sent kinds;
        for (; node.outbox.has_own(); node.outbox.pop_own()) {
            last_frame = encoded(node.outbox.next_own().frame());
            kinds.push_back(last_frame.header.kind);
        }
        return kinds;
    }
    template <typename Typed>
    [[nodiscard]] Typed last() const {
        const Typed frame = Typed::decode(last_frame.frame());
        EXPECT_EQ(frame.header().kind, last_frame.header.kind);
        return frame;
    }
    /// Takes the items, and keeps the last.
    Kinds told() {
        Kinds kinds;
        for (const Item& item : std::exchange(node.items, {})) {
            last_item = item;
            kinds.push_back(item.kind);
        }
        return kinds;
    }

    Time now = Time() + Duration::s(1);
    Answer neighbours_answer;
    EncodedFrame last_frame;
    Item last_item;
    dataplane::topics::ActivityRing ring{};
    dataplane::topics::SharedState shared{dataplane::Spread(1, 1), 1400, ring, std::nullopt};
    TopicContext node{shared, [](PeerIndex peer) { return std::string_view(peer == kSelf ? "self" : "peer"); }};
    dataplane::LargeBuffer memory{kShape.bytes()};
};

/// The topic "md" has the number 0 and the epoch 7.
class SubscriberPartsTest : public PartsTest {
public:
    void SetUp() override { node.outbox.set_hello(kSelf, protocol::topics::kHelloSymbols); }
    void TearDown() override { side.check_invariants(); }

    Feed& offered(Interest interest = {}, std::uint8_t flags = 0) {
        interest.pattern = "md";
        id = side.subscribe(now, std::move(interest));
        side.publishers.on_offer(now, publisher,
                                 OfferFrame{.epoch = 7,
                                            .name = "md",
                                            .is_journaled = (flags & protocol::topics::kOfferJournaled) != 0,
                                            .is_replicated = (flags & protocol::topics::kOfferReplicated) != 0});
        return side.feeds.at(1);
    }
    /// It has started at 1. Nothing that was sent or told is left.
    Feed& started(Interest interest = {}) {
        Feed& feed = offered(std::move(interest));
        side.opener.on_start(publisher, StartFrame{.serial = feed.position.serial(), .first = 1});
        sent();
        told();
        return feed;
    }
    /// Gives the feed an empty message.
    void receive(Feed& feed, std::uint64_t number) {
        static constexpr std::array kRecord = {protocol::topics::RecordWord::of(0, false).value};
        EXPECT_TRUE(side.on_data(feed, {RecordsFrame{.number = number}.header(), std::as_bytes(std::span(kRecord))}));
    }
    /// A log of "md" for the neighbours to share.
    dataplane::topics::TopicWriter& share_log() {
        writer.emplace(memory.bytes(), kShape, 7, 1, false);
        writer->begin_segment();
        shared.ready.keep_readers_in(0, awaiting);
        neighbours_answer.shared = SharedLog{writer->view(), &ring, nullptr};
        return *writer;
    }
    /// The same, of another process.
    dataplane::topics::TopicWriter& share_log_of_peer() {
        publisher = kRemote;
        shared.open_mailbox(publisher);
        node.outbox.set_hello(publisher, protocol::topics::kHelloSymbols);
        side.publishers.on_liveness(publisher, true);
        return share_log();
    }

    PeerIndex publisher = kSelf;
    std::uint8_t awaiting = 0;
    std::uint64_t id = 0;
    std::optional<dataplane::topics::TopicWriter> writer;
    Subscribing side{node, *this};
};

class PublisherPartsTest : public PartsTest {
public:
    void SetUp() override {
        node.outbox.set_hello(kSelf, protocol::topics::kHelloSymbols | protocol::topics::kHelloReplicas);
        side.on_hello(kSelf);
    }
    void TearDown() override { side.check_invariants(); }

    Topic& publish(TopicSettings settings = {}, const Journaling& journaling = {}) {
        settings.shape = kShape;
        return side.add(now, "md", std::move(settings), memory.bytes(), 7, journaling);
    }
    /// The node reads it from 1, with the serial 5, and shares its log. Nothing that was sent or told is left.
    Topic& read(TopicSettings settings = {}) {
        Topic& topic = publish(std::move(settings));
        EXPECT_TRUE(open(1));
        sent();
        told();
        return topic;
    }
    bool open(std::uint64_t from) {
        return side.opens.on_open(now, kSelf, OpenFrame{.serial = 5, .from = from, .shares_log = true});
    }
    Refusal send(Topic& topic, std::size_t size = 1000, std::optional<std::uint64_t> key = {}) {
        const Refusal refusal = side.writer.make_room(topic, size, key);
        if (refusal == Refusal::none) {
            side.writer.commit(topic, size, key);
        }
        return refusal;
    }

    std::optional<JournalLink> link;
    Publishing side{node, ring};
};

}  // namespace bowline::topics::test
