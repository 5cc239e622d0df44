#include "sim/journal/journal_end.hpp"

#include <algorithm>
#include <stdexcept>

#include "journal/folder.hpp"
#include "journal/reader.hpp"
#include "sim/ingest/ingest_end.hpp"

namespace bowline::sim {

namespace journaling = topics::journaling;

bool JournalEnd::open_folder(const std::string& name) {
    parts_.machine.disk().set_clocks([&machine = parts_.machine, &clock = parts_.clock] {
        return journal::ClockReading{static_cast<std::uint64_t>(clock.now().ns()), machine.wall_ns(clock.now())};
    });
    journal::Outcome<std::unique_ptr<journal::Folder>> folder =
        journal::Folder::open(parts_.machine.disk(), "/journal");
    if (!folder) {
        if (!has_died()) {
            parts_.oracle.on_refusal(parts_.node, name, folder.fault());
        }
        return false;
    }
    const JournalConfig& config = parts_.machine.config();
    journal_ = std::make_unique<journaling::Journal>(
        *std::move(folder),
        journaling::JournalSettings{.publisher = parts_.name,
                                    .patterns = {},
                                    .segment_bytes = config.segment_bytes,
                                    .retain_bytes = config.retain_bytes,
                                    .retain_age_ns = static_cast<std::uint64_t>(config.retain_age.ns()),
                                    .replay_rate = config.replay_rate,
                                    .skips_when_full = config.skips_when_full,
                                    .delays = {config.write_delay, config.sync_delay}},
        parts_.log);
    return true;
}

topics::Topic* JournalEnd::publish(Time local, const TopicDeed& deed, topics::TopicSettings settings,
                                   std::span<std::byte> memory, topics::FeedTail* tail) {
    const std::string& name = deed.name;
    const bool delivers_synced = deed.delivers_synced;
    if (has_died() || (journal_ == nullptr && !open_folder(name))) {
        return nullptr;
    }
    auto log = journal_->open(parts_.manager, name, delivers_synced, parts_.machine.entropy(), wall_ns());
    if (!log || has_died()) {
        if (!has_died()) {
            parts_.oracle.on_refusal(parts_.node, name, log.fault());
        }
        return nullptr;
    }
    const std::span<std::byte> stage =
        delivers_synced ? stages_.emplace_back(settings.shape.bytes()).bytes() : std::span<std::byte>();
    if (delivers_synced && stage.empty()) {
        throw std::runtime_error("no room for the simulated topic " + name);
    }
    if (deed.latest.is_restored && !journal_->restore_latest(**log, name, settings.shape, {memory, stage},
                                                             deed.latest.is_restored_later ? 0 : SIZE_MAX)) {
        return nullptr;
    }
    const std::string path = (*log)->writer->path();
    if (tail != nullptr) {
        const auto found = topics::read_feed_tail(parts_.machine.disk(), path, (*log)->link->first, IngestEnd::kFormat);
        if (!found || has_died()) {
            return nullptr;
        }
        *tail = *found;
    }
    topics::Topic& topic =
        journal_->publish(local, parts_.manager, *std::move(log), name, std::move(settings), memory, stage);
    kept_.push_back({parts_.oracle.on_recovery(parts_.node, topic, path), path, topic.journal});
    if (deed.latest.is_restored) {
        parts_.oracle.on_latest_restored(kept_.back().id);
    }
    find_newest_file(kept_.back());
    read_back(kept_.back());
    tend_at_ = local;
    return &topic;
}

journaling::Journal* JournalEnd::for_replicas(Time local, const std::string& name) {
    if (has_died() || (journal_ == nullptr && !open_folder(name))) {
        return nullptr;
    }
    has_replicas_ = true;
    tend_at_ = local;
    return journal_.get();
}

void JournalEnd::forget(const topics::JournalLink& link) {
    std::erase_if(kept_, [&link](const Kept& log) { return log.link == &link; });
}

/// So that a loss is found even if no subscriber asks for the message.
void JournalEnd::read_back(const Kept& log) {
    const auto reader = journal::Reader::open(parts_.machine.disk(), log.path);
    // A new log has no files until the disk has room. The oracle has checked that no older log was lost.
    if (reader.may_pass() || (reader.is(journal::Fault::Kind::absent) && log.link->first == 1)) {
        return;
    }
    if (!reader) {
        return parts_.oracle.fail(parts_.node, reader.fault().message);
    }
    (*reader)->seek(1);
    std::vector<std::byte> buffer;
    for (bool goes_on = true; goes_on;) {
        const journal::Outcome<journal::Item> item = (*reader)->next_growing(buffer);
        if (item.may_pass()) {
            return;
        }
        if (!item) {
            return parts_.oracle.fail(parts_.node, item.fault().message);
        }
        parts_.oracle.on_read_back(log.id, *item);
        goes_on = item->kind == journal::Item::Kind::batch || item->kind == journal::Item::Kind::gap;
    }
}

void JournalEnd::find_newest_file(Kept& log) const {
    const std::string folder = log.path + '/';
    log.newest_file = std::max(log.newest_file, folder);
    for (const std::string& file : parts_.machine.disk().files()) {
        if (file.starts_with(folder) && file.ends_with(".seg")) {
            log.newest_file = std::max(log.newest_file, file);
        }
    }
}

template <typename Step>
void JournalEnd::for_each_log(bool may_write, const Step& step) {
    if (kept_.empty() && !has_replicas_) {
        return;
    }
    journal_->for_each_appender([&](journaling::Appender& appender, const topics::JournalLink& link) {
        if (has_died() || !step(appender) || link.user.is_replica) {
            return;
        }
        Kept& log = *std::ranges::find(kept_, &link, &Kept::link);
        if (may_write) {
            std::string before = log.newest_file;
            find_newest_file(log);
            parts_.oracle.on_write(log.id, std::move(before), log.newest_file, is_closing_);
        }
        if (!has_died()) {
            parts_.oracle.on_marks(log.id);
        }
    });
}

/// Everything has been written, so the oracle needs to see only the outcome.
void JournalEnd::close_ended() {
    const bool has_closed = !has_died() && journal_->close_ended(wall_ns());
    for (const Kept& log : kept_) {
        if (has_closed && !has_died() && log.link->requests.is_ending) {
            parts_.oracle.on_marks(log.id);
        }
    }
}

void JournalEnd::turn(Time local) {
    if (tend_at_ <= local) {
        tend(local);
    }
    if (write_at_ <= local && writer_ == Writer::writing) {
        for_each_log(true, [&](journaling::Appender& appender) {
            const bool has_work = appender.has_work(local);
            if (has_work) {
                appender.write(local, wall_ns());
            }
            return has_work;
        });
        writer_ = Writer::syncing;
        write_at_ = local + parts_.machine.times().sync;
    } else if (write_at_ <= local) {
        for_each_log(false, [](journaling::Appender& appender) { return appender.sync_if_due(); });
        close_ended();
        if (has_replicas_ && !has_died()) {
            journal_->run_jobs();
        }
        writer_ = Writer::idle;
        write_at_ = Time::never();
        // The engine does this once a second, which is longer than most scenarios.
        if (const JournalConfig& config = parts_.machine.config();
            config.retain_bytes != 0 || config.retain_age != Duration()) {
            tend(local);
        }
    }
    if (read_at_ <= local && !has_died()) {
        replay(local);
    }
}

void JournalEnd::tend(Time local) {
    tend_at_ = local + Duration::s(1);
    if (!has_died() && !journal_->retention().apply() && !has_died()) {
        parts_.oracle.disk(parts_.node).has_retention_failed = true;
    }
    for_each_log(false, [this](journaling::Appender& appender) {
        appender.tend(wall_ns());
        return true;
    });
}

void JournalEnd::replay(Time local) {
    parts_.manager.context().agenda.journal_bells().is_awaited = false;
    const journaling::Replayer::Progress progress = journal_->replay(local, [this](dataplane::PeerIndex peer) {
        if (peer < parts_.shared_state.spread.peers()) {
            parts_.shared_state.ring_worker(peer);
        }
    });
    read_at_ = Time::never();
    reader_wakes_at_ = progress.has_read ? local : progress.deadline;
}

void JournalEnd::begin_stop() {
    if (journal_ != nullptr) {
        journal_->begin_stop();
    }
}

void JournalEnd::close() {
    is_closing_ = true;
    if (has_replicas_) {
        journal_->close_idle_replica_logs();
    }
    // One by one, since the oracle has to see each before the next may bring the crash.
    for_each_log(true, [this](journaling::Appender& appender) {
        appender.close(wall_ns());
        return true;
    });
    for (std::size_t index = 0; index != kept_.size() && !has_died(); ++index) {
        parts_.oracle.on_close(kept_[index].id);
    }
}

Time JournalEnd::deadline(Time local) {
    if ((kept_.empty() && !has_replicas_) || has_died()) {
        return has_died() ? local : Time::never();
    }
    Time next = tend_at_;
    if (writer_ == Writer::idle && journal_->has_jobs()) {
        writer_ = Writer::writing;
        write_at_ = local + parts_.machine.times().write;
    }
    journal_->for_each_appender([&](const journaling::Appender& appender, const topics::JournalLink& link) {
        if (writer_ == Writer::idle &&
            (appender.has_work(local) || (link.requests.is_ending && appender.may_close()))) {
            writer_ = Writer::writing;
            write_at_ = local + parts_.machine.times().write;
        }
        next = writer_ == Writer::idle ? earlier(next, appender.deadline()) : next;
    });
    awaits_round_ = false;
    journal_->for_each_appender([&](const journaling::Appender& appender, const topics::JournalLink& link) {
        if (writer_ == Writer::idle && appender.awaits_round()) {
            awaits_round_ = true;
            if (!link.user.is_replica) {
                parts_.oracle.on_marks(std::ranges::find(kept_, &link, &Kept::link)->id, true);
            }
        }
    });
    if (read_at_.is_never() &&
        (parts_.manager.context().agenda.journal_bells().is_awaited || reader_wakes_at_ <= local)) {
        read_at_ = local + parts_.machine.times().read;
    }
    return earlier(earlier(next, write_at_), read_at_.is_never() ? reader_wakes_at_ : read_at_);
}

}  // namespace bowline::sim
