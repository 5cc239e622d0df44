#include "topics/replicas/snapshots/snapshot_store.hpp"

#include <algorithm>
#include <array>
#include <functional>
#include <span>
#include <utility>

#include "protocol/check.hpp"
#include "protocol/mutant.hpp"

namespace bowline::topics::replicas {

struct SnapshotStore::Progress {
    static constexpr std::size_t kBytesPerStep = std::size_t{512} << 10U;

    /// One job. The next has to wait for a poll, and for the jobs of other topics.
    journal::Outcome<bool> take_steps(journal::Disk& disk, const std::string& log) {
        constexpr int kStepsPerJob = 8;
        journal::Outcome<bool> is_done = false;
        for (int count = 0; count != kStepsPerJob && is_done && !*is_done; ++count) {
            is_done = step(disk, log);
        }
        return is_done;
    }

    journal::Outcome<bool> step(journal::Disk& disk, const std::string& log) {
        if (task.kind == Task::Kind::list) {
            return list(disk, log);
        }
        if (task.kind == Task::Kind::remove || task.kind == Task::Kind::set_aside) {
            BOWLINE_TRY((task.kind == Task::Kind::remove ? remove_snapshot : set_snapshot_aside)(disk, log, task.id));
            return true;
        }
        if (task.reads()) {
            return read(disk, log);
        }
        journal::Outcome<bool> written = task.kind == Task::Kind::save ? write(disk, log) : name_draft(disk, log);
        if (!written) {
            file.reset();
            static_cast<void>(disk.remove(draft_in(log)));  // the journal may need the room
        }
        return written;
    }

    /// All saves use one name, so crashes leave at most one of their drafts.
    static std::string saved_draft_in(const std::string& log) { return log + "/snapshot.new"; }
    [[nodiscard]] std::string draft_in(const std::string& log) const {
        return task.kind == Task::Kind::copy ? fetched_snapshot_path(log) : saved_draft_in(log);
    }

    /// It comes before the first fetch or save.
    journal::Outcome<bool> list(journal::Disk& disk, const std::string& log) {
        for (const std::string& draft : {fetched_snapshot_path(log), saved_draft_in(log)}) {
            if (disk.examine(draft)) {
                static_cast<void>(disk.remove(draft));  // otherwise the next draft replaces it
            }
        }
        auto ids = list_snapshots(disk, log);
        BOWLINE_TRY(ids);
        for (const SnapshotId id : *ids) {
            journal::Outcome<SnapshotNote> note = load_snapshot_note(disk, log, id);
            if (!note.is(journal::Fault::Kind::unreadable)) {
                BOWLINE_TRY(note);
            }
            listed.emplace(id, note ? std::optional(*std::move(note)) : std::nullopt);
        }
        const journal::Outcome<void> marked = mark_retention(disk, log, is_respected);
        return marked || marked.may_pass() ? journal::Outcome<bool>(true) : marked.fault();
    }

    journal::Outcome<bool> write(journal::Disk& disk, const std::string& log) {
        if (file == nullptr) {
            header = snapshot_header(task.id, task.saved.bytes);
            auto opened = disk.open(draft_in(log), journal::Disk::Mode::create);
            BOWLINE_TRY(opened);
            file = *std::move(opened);
        }
        const journal::Bytes start = done == 0 ? journal::Bytes(header) : journal::Bytes();
        const journal::Bytes rest = task.saved.bytes.subspan(done + start.size() - header.size());
        const std::array pieces{start, rest.first(std::min(kBytesPerStep - start.size(), rest.size()))};
        BOWLINE_TRY(file->write(done, pieces));
        BOWLINE_TRY(file->sync());
        if (done += start.size() + pieces[1].size(); pieces[1].size() != rest.size()) {
            return false;
        }
        file.reset();
        return name_draft(disk, log);
    }

    journal::Outcome<bool> name_draft(journal::Disk& disk, const std::string& log) const {
        BOWLINE_TRY(store_snapshot_note(disk, log, task.id, {task.id.epoch, task.results}));
        BOWLINE_TRY(disk.rename(draft_in(log), snapshot_path(log, task.id)));
        BOWLINE_TRY(disk.sync_folder(log));
        return true;
    }

    journal::Outcome<bool> read(journal::Disk& disk, const std::string& log) {
        if (file == nullptr) {
            journal::Outcome<SnapshotNote> note = load_snapshot_note(disk, log, task.id);
            BOWLINE_TRY(note);
            task.id.epoch = std::max(task.id.epoch, note->epoch);
            task.results = std::move(note->results);
            auto opened = disk.open(snapshot_path(log, task.id), journal::Disk::Mode::read);
            BOWLINE_TRY(opened);
            file = *std::move(opened);
            if (task.kind == Task::Kind::check) {
                file->drop_cache();
            }
            const journal::Outcome<std::uint64_t> size = file->size();
            BOWLINE_TRY(size);
            length = std::min(*size, kSnapshotHeaderBytes + kSnapshotStateMax);
        }
        task.content.reserve(length);
        task.content.resize(std::min(length, done + kBytesPerStep));
        const std::span<std::byte> piece = std::span(task.content).subspan(done);
        BOWLINE_TRY(file->read(done, piece, {}));
        if (done += piece.size(); done != length) {
            return false;
        }
        file.reset();
        task.is_damaged = !is_sound_snapshot(task.content, task.id) && !protocol::mutated("r44_damage_unnoticed");
        if (task.kind == Task::Kind::read) {
            const auto skipped = static_cast<std::ptrdiff_t>(std::min(kSnapshotHeaderBytes, length));
            task.content.erase(task.content.begin(), task.content.begin() + skipped);
        }
        return true;
    }

    Task task;
    bool is_respected = false;
    std::unique_ptr<journal::File> file;
    std::vector<std::byte> header;  ///< of the file that is written
    std::size_t done = 0;
    std::size_t length = 0;                                    ///< of the file that is read
    std::map<SnapshotId, std::optional<SnapshotNote>> listed;  ///< nothing: the note cannot be read
};

void SnapshotStore::add(SnapshotId id, std::vector<SentResult> results) {
    std::erase(kept_, id);
    kept_.insert(std::ranges::upper_bound(kept_, id, std::greater()), id);
    results_[id] = std::move(results);
    unreadable_.erase(id);
}

void SnapshotStore::begin(Task task) {
    if (task.kind == Task::Kind::remove || task.kind == Task::Kind::set_aside) {
        results_.erase(task.id);
        unreadable_.erase(task.id);
        std::erase(kept_, task.id);
    }
    progress_ = std::make_shared<Progress>();
    progress_->task = std::move(task);
    progress_->is_respected = is_respected_;
    static_cast<void>(serve());
}

std::optional<SnapshotStore::Task> SnapshotStore::serve() {
    const std::optional<journal::Outcome<bool>> is_done = step_.take();
    if (!is_done || (*is_done && !**is_done)) {
        if (!is_idle() && !step_.is_running()) {
            step_.start_bulk(files_, [progress = progress_](journal::Disk& disk, const std::string& log) {
                return progress->take_steps(disk, log);
            });
        }
        return std::nullopt;
    }
    const std::shared_ptr<Progress> ended = std::exchange(progress_, nullptr);
    Task task = std::move(ended->task);
    if (!*is_done) {
        task.fault = is_done->fault().message;
        task.is_damaged = task.reads() && is_done->is(journal::Fault::Kind::absent);
        if (task.reads() && is_done->is(journal::Fault::Kind::unreadable)) {
            unreadable_.insert(task.id);
        }
    } else if (task.kind == Task::Kind::list) {
        for (const auto& [id, note] : ended->listed) {
            add({id.number, id.history, note ? note->epoch : 0}, note.value_or(SnapshotNote()).results);
            if (!note) {
                unreadable_.insert(id);
            }
        }
        is_listed_ = true;
    } else if ((task.reads() || task.writes()) && !task.is_damaged) {
        add(task.id, task.results);
    }
    return task;
}

void SnapshotStore::check_invariants() const {
    BOWLINE_CHECK(std::ranges::adjacent_find(kept_, std::less_equal()) == kept_.end());
    BOWLINE_CHECK(results_.size() == kept_.size() && unreadable_.size() <= kept_.size());
    BOWLINE_CHECK(step_.is_running() == !is_idle());
}

}  // namespace bowline::topics::replicas
