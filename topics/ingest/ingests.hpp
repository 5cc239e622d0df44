#pragma once

#include <bitset>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "dataplane/ingest/inbox.hpp"
#include "dataplane/touch.hpp"
#include "topics/common/context.hpp"
#include "topics/ingest/capture_player.hpp"
#include "topics/ingest/feed_watch.hpp"
#include "topics/ingest/figures.hpp"
#include "topics/ingest/ingest.hpp"
#include "topics/ingest/inline_arrivals.hpp"
#include "topics/ingest/sources.hpp"

namespace bowline::topics {

/// A node's ingests and their inputs. It does their work within a poll, by News::ingests and Task::ingests, so a node
/// that has none does nothing for them.
///
/// Thread: the application's, unless noted. Pure.
class Ingests {
public:
    struct Host {
        std::int64_t (*wall_ns)() = nullptr;
        std::function<void()> on_published;
        std::function<void(Topic&)> close;
        std::function<void(IngestFigures&)> add_device_drops = [](IngestFigures& /*figures*/) {};  ///< any thread
    };
    struct Parts {
        std::vector<std::unique_ptr<Ingest>> ingests;
        std::vector<IngestLine> lines;                                   ///< of all of them, in order
        std::vector<Ingest*> live;                                       ///< those that no player has
        std::vector<std::unique_ptr<dataplane::ingest::Inbox>> inboxes;  ///< by worker; none without live ingests
        std::vector<std::unique_ptr<CapturePlayer>> players;
        std::vector<IngestSource> sources;  ///< in the order of `lines`
    };

    Ingests(TopicContext& node, Subscribing& subscribing, Host host, Parts parts);

    /// Before a poll reads the topics: publishes what has arrived.
    void take_arrivals(Time now);
    /// The same for Agenda::has_datagrams. The caller does what Host::on_published does. `is_reading`: no items of an
    /// earlier poll are waiting.
    void take_inline_arrivals(Time now, bool is_reading) {
        if (!is_stopping_) [[likely]] {
            take_from(*parts_.inboxes.front(), now,
                      is_reading ? Ingest::Phase::reading : Ingest::Phase::before_reading);
        }
    }
    /// Whether each poll must call take_sources(), after it has added items and before it hands any out.
    [[nodiscard]] bool has_sources() const { return !sources_.empty(); }
    /// Publishes what the sources have brought, and removes their items. Returns whether there were any.
    [[nodiscard]] bool take_sources(Time now);
    /// This poll reads no topic, because the application has not had the last items.
    void on_unread(Time now) { unread_at_ = now; }
    /// After the reading: ends the waits that are over, reports gaps and silence, and plays captures.
    void serve(Time now);
    /// Before a stop removes the items of the subscriptions: keeps the events of the live ingests among them.
    void keep_events();
    /// Publishes and reports what waits, and takes nothing more.
    void begin_stop();

    /// What a datagram will need; see dataplane::touch().
    void touch_path() const {
        dataplane::touch(this, &is_waiting_);
        dataplane::touch(parts_.inboxes.front());
        dataplane::touch(parts_.lines.front());
    }
    /// Their topics are never closed, and this node's subscriptions may read them in place.
    [[nodiscard]] std::span<Ingest* const> live() const { return parts_.live; }
    /// Any thread. The list does not change.
    [[nodiscard]] std::span<const std::unique_ptr<Ingest>> all() const { return parts_.ingests; }
    /// Any thread.
    [[nodiscard]] std::vector<IngestFigures> figures(Time now) const;

private:
    [[nodiscard]] static Time due_of(const Ingest& ingest, Time now) {
        return ingest.owes_event() ? now : ingest.is_blocked() ? now + kIngestRetry : ingest.deadline();
    }
    void take_from(dataplane::ingest::Inbox& inbox, Time now, Ingest::Phase phase);
    void note_waiting(Ingest& ingest, Time now);
    Time play_captures(Time now);
    Time look_if_due(Time now);

    TopicContext& node_;
    const Host host_;
    const Parts parts_;
    std::vector<Ingest*> waiting_;                          ///< the live ones that may have datagrams waiting
    std::bitset<protocol::topics::kTopicsMax> is_waiting_;  ///< the same, by the id of the topic
    Time crowded_at_ = Time::never();  ///< the latest poll that may have left datagrams in the device
    std::uint32_t polls_put_off_ = 0;
    bool is_stopping_ = false;
    IngestSources sources_;
    FeedWatch watch_;
    FeedTable& feeds_;
    Time unread_at_ = Time::never();
    Time look_at_ = Time::never();  ///< at the sources and the FeedWatch
};

}  // namespace bowline::topics
