#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "topics/closed/inquiries.hpp"
#include "topics/common/context.hpp"
#include "topics/common/work_budget.hpp"
#include "topics/subscribe/acceptor.hpp"
#include "topics/subscribe/bookmarks.hpp"
#include "topics/subscribe/channels.hpp"
#include "topics/subscribe/denials.hpp"
#include "topics/subscribe/endings.hpp"
#include "topics/subscribe/feed_table.hpp"
#include "topics/subscribe/intake.hpp"
#include "topics/subscribe/key_uploads.hpp"
#include "topics/subscribe/log_reader.hpp"
#include "topics/subscribe/opener.hpp"
#include "topics/subscribe/progress.hpp"
#include "topics/subscribe/publishers.hpp"
#include "topics/subscribe/reclaimer.hpp"
#include "topics/subscribe/replica_choice.hpp"
#include "topics/subscribe/selections.hpp"
#include "topics/subscribe/selector.hpp"
#include "topics/subscribe/shared_logs.hpp"
#include "topics/subscribe/subscriptions.hpp"
#include "topics/subscribe/value_reports.hpp"
#include "topics/subscribe/value_requests.hpp"

namespace bowline::topics {

/// The subscriber's side: what peers offer, what the application wants, and a Feed wherever the two meet. It only
/// sequences its parts, each of which uses only those before it. Thread: the application's. Pure.
class Subscribing {
    TopicContext& node_;  // before the parts, which are given it

public:
    Subscribing(TopicContext& node, Neighbours& neighbours) : node_(node), shared_logs(node, neighbours, feeds) {}

    /// The caller has checked pattern and limit. Returns its id, which is not 0.
    std::uint64_t subscribe(Time now, Interest interest);
    /// Returns the feeds that have been closed. Their items are void.
    std::vector<Label> cancel(std::uint64_t id);
    /// The subscription has keys, and the caller has checked the limit. Returns the new version of its key set.
    std::uint64_t add_keys(std::uint64_t id, std::span<const std::uint64_t> keys);
    void remove_keys(std::uint64_t id, std::span<const std::uint64_t> keys);
    /// Sets Interest::wants_closed.
    void include_closed(std::uint64_t id);
    /// Closes every feed, and keeps its position.
    void leave();

    /// A `records` or `part` frame for an open feed. False if it is malformed.
    bool on_data(Feed& feed, const Frame& frame) {
        if (feed.log.is_shared()) [[unlikely]] {
            if (!feed.log.is_replaying()) {
                return true;
            }
            opener.on_replayed(feed, DataPosition::decode(frame).number);
        }
        return intake.take(feed, frame);
    }
    /// Adds the event, unless the feed has not got there, or has had a later message.
    void on_silence(PeerIndex peer, const protocol::topics::SilenceFrame& frame);
    /// Adds items for what is new in the logs in this process's memory. It may use the first `bytes` of `copies`.
    void read_logs(std::vector<std::byte>& copies, std::size_t bytes) {
        if (shared_logs.has_own_news()) [[unlikely]] {
            shared_logs.take_own_news();
        }
        if (!shared_logs.is_empty() && shared_logs.has_news()) {
            log_reader.read_all(std::span(copies).first(bytes));
        }
    }
    /// For Task::feeds and Task::feeds_left_over. It needs the figures' lock.
    void on_deadline(Time now);
    /// Whether Task::selecting has to stay due.
    [[nodiscard]] bool needs_every_poll() const {
        return !selections.empty() || !endings.is_idle() || !uploads.is_idle() || !values.is_idle();
    }
    /// For that task, once the new items have been selected.
    void serve_selections(Time now);
    /// It has no state of its own.
    [[nodiscard]] Reclaimer reclaimer() {
        return {node_,    subscriptions, feeds,  bookmarks, shared_logs, values,    selector,
                requests, uploads,       opener, endings,   replicas,    publishers};
    }
    [[nodiscard]] bool has_selections_to_serve() const {
        return uploads.has_work() || !requests.is_idle() || !values.is_idle() || !endings.is_idle();
    }
    void check_invariants() const;

    Subscriptions subscriptions;
    FeedTable feeds{node_};
    Bookmarks bookmarks{node_, subscriptions, feeds};
    Progress progress{node_, subscriptions, feeds, bookmarks};
    SharedLogs shared_logs;
    ValueReports values{node_, subscriptions, feeds};
    Selections selections{node_};
    Selector selector{node_, subscriptions, feeds, progress};
    Intake intake{node_, selector};
    Channels channels{node_, feeds, intake};
    ValueRequests requests{node_, subscriptions, feeds, values, selections, intake};
    KeyUploads uploads{node_, feeds, selections, requests};
    Opener opener{node_, subscriptions, feeds, progress, shared_logs, values, channels, requests, uploads};
    Endings endings{node_, subscriptions, feeds, values, channels, requests, opener};
    Denials denials{node_, subscriptions, feeds, opener, bookmarks};
    /// The parts that ask about closed topics (R56).
    struct {
        Tails tails;
        Inquiries inquiries;
    } closed{{node_, subscriptions, feeds, bookmarks}, {node_, subscriptions, feeds, bookmarks, closed.tails, endings}};
    Acceptor acceptor{node_,  subscriptions, feeds,   progress,  selections,
                      opener, endings,       denials, bookmarks, closed.tails};
    ReplicaChoice replicas{node_, subscriptions, feeds, uploads, opener, acceptor};
    Publishers publishers{node_,  subscriptions, feeds,   shared_logs, channels, requests, uploads,
                          opener, endings,       denials, acceptor,    replicas, bookmarks};
    LogReader log_reader{node_, feeds, shared_logs, selector, intake, opener, endings};
};

}  // namespace bowline::topics
