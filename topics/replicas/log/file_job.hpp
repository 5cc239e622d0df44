#pragma once

#include <atomic>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "topics/common/holes.hpp"
#include "topics/journal/journal.hpp"
#include "topics/replicas/context.hpp"

namespace bowline::topics::replicas {

/// A replica's log in the journal. Only the journal's writing thread may use the writer.
struct ReplicaFiles {
    /// Frees a snapshot's memory, on another thread if that takes long.
    void discard(std::vector<std::byte> bytes) const { discard(bytes.size(), bytes); }
    /// The same for any `owner` of so many bytes, which is left empty.
    template <typename Owner>
    void discard(std::size_t bytes, Owner& owner) const {
        Owner taken = std::exchange(owner, Owner());
        if (bytes > (std::size_t{4} << 20U)) {
            journal.post_bulk([kept = std::move(taken)]() mutable { kept = Owner(); });
        }
    }

    Context& node;
    journaling::Journal& journal;
    std::weak_ptr<journal::Writer> writer;
    std::shared_ptr<topics::Holes> holes = std::make_shared<topics::Holes>();  ///< that replays have found
    std::string path = writer.lock()->path();
};

/// Work on a replica's files. The journal's writing thread tries it once, and a later poll takes the outcome.
template <typename Value>
class FileJob {
public:
    using Work = std::function<journal::Outcome<Value>(journal::Disk&, journal::Writer&)>;

    [[nodiscard]] bool is_running() const { return is_running_; }
    /// The outcome of one that is running is dropped. Any one thread if Host::defers_work.
    void start(const ReplicaFiles& files, Work work) {
        shared_ = std::make_shared<Shared>();
        files.journal.post(
            files.path, [shared = shared_, work = std::move(work), writer = files.writer, &disk = files.journal.disk(),
                         &bells = files.node.agenda.journal_bells(), replica = files.node.mask] {
                shared->outcome.emplace(work(disk, *writer.lock()));
                shared->is_done = true;
                bells.ring_replicas(replica);
                return true;
            });
        is_running_ = true;
        if (!files.node.host.defers_work) {
            files.node.host.wake();
        }
    }
    /// The same for work that may take long, and so gets only the log's path. See Journal::post_bulk().
    void start_bulk(const ReplicaFiles& files,
                    std::function<journal::Outcome<Value>(journal::Disk&, const std::string&)> work) {
        shared_ = std::make_shared<Shared>();
        files.journal.post_bulk([shared = shared_, work = std::move(work), path = files.path,
                                 &disk = files.journal.disk(), &bells = files.node.agenda.journal_bells(),
                                 replica = files.node.mask] {
            shared->outcome.emplace(work(disk, path));
            shared->is_done = true;
            bells.ring_replicas(replica);
        });
        is_running_ = true;
        if (!files.node.host.defers_work && files.journal.has_jobs()) {
            files.node.host.wake();
        }
    }
    /// Nothing until it is done. It frees no memory.
    [[nodiscard]] std::optional<journal::Outcome<Value>> take() {
        if (!is_running_ || !shared_->is_done) {
            return std::nullopt;
        }
        is_running_ = false;
        return std::move(shared_->outcome);
    }

private:
    struct Shared {
        std::optional<journal::Outcome<Value>> outcome;
        std::atomic<bool> is_done{false};
    };

    std::shared_ptr<Shared> shared_;
    bool is_running_ = false;
};

}  // namespace bowline::topics::replicas
