#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "topics/ingest/ingests.hpp"
#include "topics/poll/manager.hpp"

namespace bowline::topics {

/// Connects ingests to a node's topics. Thread: the application's, except where noted.
class IngestCalls {
public:
    explicit IngestCalls(TopicManager& manager) : manager_(manager), node_(manager.context()) {}

    [[nodiscard]] std::unique_ptr<Ingest> make_ingest(Time now, Topic& topic, IngestSettings settings,
                                                      dataplane::LargeBuffer memory) const {
        return std::make_unique<Ingest>(now, node_, manager_.publishing().writer, topic, std::move(settings),
                                        std::move(memory));
    }
    /// It supplies the bell.
    [[nodiscard]] std::unique_ptr<dataplane::ingest::Inbox> make_inbox(dataplane::ingest::Inbox::Setup setup,
                                                                       bool is_inline) const {
        setup.has_arrivals = is_inline ? &node_.agenda.has_datagrams : nullptr;
        setup.bell = &node_.agenda.news_bits();
        setup.bell_bit = static_cast<std::uint8_t>(News::ingests);
        return std::make_unique<dataplane::ingest::Inbox>(setup);
    }
    /// Subscribes to that node's topic, before the application can subscribe to any. `to` has had its FeedTail.
    [[nodiscard]] IngestSource make_source(Time now, std::string node, std::string topic, IngestLine to) const {
        Interest interest{
            .pattern = std::move(topic), .positions = {}, .wants_replay = true, .source = std::move(node)};
        if (const std::int64_t from_ns = to.ingest->sources_from_ns(); from_ns != 0) {
            interest.from_first = true;
            interest.since = from_ns;
        }
        return {to, manager_.subscribe(now, std::move(interest))};
    }
    /// Once, before the first poll.
    void begin(Ingests::Host host, Ingests::Parts parts) const {
        manager_.begin_ingests(
            std::make_unique<Ingests>(node_, manager_.subscribing(), std::move(host), std::move(parts)));
    }

    /// Any thread: a player has more datagrams.
    void on_captured() const { node_.agenda.raise(News::ingests); }
    /// Any thread.
    [[nodiscard]] std::vector<IngestFigures> figures() const {
        return manager_.ingests() != nullptr ? manager_.ingests()->figures(node_.clock.now())
                                             : std::vector<IngestFigures>();
    }

private:
    TopicManager& manager_;
    TopicContext& node_;
};

}  // namespace bowline::topics
