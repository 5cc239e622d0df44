#include "tools/traffic/sub_record.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "bowline/engine.hpp"
#include "bowline/recorder.hpp"
#include "bowline/topic.hpp"
#include "tools/cli/errors.hpp"
#include "tools/output/json_object.hpp"
#include "tools/output/standard_error.hpp"
#include "tools/process/stop_flag.hpp"
#include "tools/session/disk_thread.hpp"
#include "tools/session/keep_polling.hpp"
#include "tools/session/nap.hpp"
#include "tools/session/session.hpp"
#include "tools/traffic/topic_feed.hpp"

namespace bowline::tools {

namespace {

bool any_matches(const std::vector<std::string>& patterns, std::string_view topic) {
    return std::ranges::any_of(patterns, [&](const auto& it) { return topic_matches(it, topic); });
}

/// Takes a batch from the engine only when the one before is written. So a slow or full disk leaves the backlog with
/// the publisher.
class SubRecording {
public:
    SubRecording(const SubOptions& options, Config config) : options_(options), config_(std::move(config)) {}

    Result<void> run(Beginning beginning) {
        Result<JournalRecorder> opened = JournalRecorder::open(options_.journal, recorder_options());
        const Result<std::vector<TopicPosition>> ends = opened ? opened->positions() : opened.error();
        if (!ends) {
            return ends.error();
        }
        recorder_ = *std::move(opened);
        beginning.go_on_from(*ends);
        config_.journal.clear();  // this node publishes nothing, and the setting may name the same folder
        Result<Session> session = start_session(options_.common, config_, CtlSocket::only_if_named);
        if (!session) {
            return session.error();
        }
        feed_.emplace(session_.emplace(*std::move(session)).engine, options_, std::move(beginning));
        Result<void> done = record();
        session_->engine.stop();
        return done;
    }

    void on_message(const Message& message) {
        recorder_->on_message(message);
        if (is_journaled(message.topic())) {
            feed_->take(message);
        }
        if (!recorder_->has_room()) {
            session_->engine.break_poll();
        }
    }

    void on_event(const Event& event) {
        const bool is_reported = event.topic().empty() || is_journaled(event.topic());
        if (is_reported) {
            feed_->on_event(event);
        }
        const bool has_floor = is_reported && event.kind == Event::Kind::topic_started;
        recorder_->on_event(event, has_floor ? feed_->floor_of(event.peer, event.topic()) : 0);
    }

private:
    [[nodiscard]] bool is_journaled(std::string_view topic) const {
        return config_.journal_topics.empty() || any_matches(config_.journal_topics, topic);
    }
    [[nodiscard]] bool keeps(std::string_view topic) const {
        return any_matches(options_.patterns, topic) && is_journaled(topic);
    }

    RecorderOptions recorder_options() {
        return {.segment_bytes = config_.journal_segment_bytes,
                .retain_bytes = static_cast<std::uint64_t>(config_.journal_retain_bytes),
                .retain_age = config_.journal_retain_age(),
                .when_full = config_.journal_when_full,
                .filter = [this](std::string_view topic) { return keeps(topic); },
                .on_warning = [this](const RecorderWarning& warning) { report(warning); }};
    }

    void report(const RecorderWarning& warning) {
        if (warning.kind == RecorderWarning::Kind::full) {
            why_full_ = warning.message;
            feed_->report().journal_full(warning);
        } else if (warning.kind == RecorderWarning::Kind::gap) {
            feed_->report().journal_gap(warning);
        } else {
            const JsonObject line = {{"event", "journal_warning"}, {"message", warning.message}};
            say("{}\n", options_.common.json ? line.as_event() : fmt::format("warning: {}", warning.message));
        }
    }

    Result<void> record() {
        const DiskThread disk = keep_polling(session_->engine);
        Result<void> well = feed_->subscribe();
        for (const Subscription& subscription : feed_->subscriptions()) {
            well = well ? recorder_->attach(subscription) : well;
        }
        while (well && !(feed_->is_done() && recorder_->has_room())) {
            well = recorder_->has_room() ? take_batch() : await_room();
            well = well ? recorder_->mark_stored() : well;
            feed_->report().flush();
        }
        const Result<void> closed = wait_for_disk([this] { return recorder_->close(); });
        const Result<void> released = recorder_->mark_stored();
        well = well ? released : well;
        well = feed_->finish(well ? closed : well, {});
        if (recorder_->has_stored_all()) {
            feed_->leave();
        }
        return well;
    }

    Result<void> take_batch() {
        const Result<bool> has_items = feed_->poll(*this);
        if (!has_items) {
            return has_items.error();
        }
        if (*has_items) {
            // Adds what else has arrived, because each write costs two switches of thread.
            feed_->poll_more(*this, [this] { return recorder_->has_room(); });
        }
        const std::chrono::nanoseconds spare = recorder_->time_until_write();
        if (spare.count() == 0) {
            return write();
        }
        const Result<int> rested = *has_items ? 0 : feed_->rest(kNoDescriptor, spare);
        return rested ? Result<void>() : rested.error();
    }

    Result<void> await_room() {
        constexpr std::chrono::milliseconds kNap(2);
        while (recorder_->time_until_write().count() != 0) {
            nap(-1, kNoDescriptor, kNap);
            answer_peers(session_->engine);
        }
        if (Result<void> written = write(); !written || recorder_->has_room() || why_full_.empty()) {
            return written;
        }
        const Result<void> well = stop_requested() ? interrupted_error("while it was full") : feed_->deadline().check();
        return well ? well : system_error(fmt::format("{}; {}", why_full_, well.error().message));
    }

    Result<void> write() {
        return wait_for_disk([this] { return recorder_->write(); });
    }

    const SubOptions& options_;
    Config config_;
    std::optional<JournalRecorder> recorder_;
    std::optional<Session> session_;
    std::optional<TopicFeed> feed_;
    std::string why_full_;
};

}  // namespace

Result<void> record_topics(const SubOptions& options, Beginning beginning, Config config) {
    return SubRecording(options, std::move(config)).run(std::move(beginning));
}

}  // namespace bowline::tools
