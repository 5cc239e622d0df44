#pragma once

#include "topics/common/context.hpp"
#include "topics/publish/message_writer.hpp"
#include "topics/publish/subscribers.hpp"
#include "topics/publish/topic_table.hpp"

namespace bowline::topics {

/// Takes what the journal's threads have done: passes their events on, and shows the messages that had to be synced
/// first (R20).
class JournalNews {
public:
    JournalNews(TopicContext& node, TopicTable& table, Subscribers& subscribers, MessageWriter& writer)
        : node_(node), table_(table), subscribers_(subscribers), writer_(writer) {}

    /// Changes nothing that operators read.
    void take();
    void pass_events(Topic& topic);

private:
    void release_synced(Topic& topic);

    TopicContext& node_;
    TopicTable& table_;
    Subscribers& subscribers_;
    MessageWriter& writer_;
};

}  // namespace bowline::topics
