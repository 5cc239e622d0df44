// The service's instances save snapshots, and start from them. A loaded snapshot is one that was saved, and is not
// stale. Every replica gets the snapshots, even if it runs no instance ("Snapshots" in docs/learn/ORDER_FLOW.md).
#include <algorithm>

#include "tests/mixed/features/services.hpp"

namespace bowline::mixed {
namespace {

class SnapshotsFeature : public Feature {
public:
    explicit SnapshotsFeature(Run& its_run) : Feature(its_run, "snapshots") {
        ServicesFeature& service = ServicesFeature::of(run);
        service.load = [this](Process& process, const ReplicatedReading& orders) {
            return load(process, orders.log.topic);
        };
        service.on_results_sent = std::bind_front(&SnapshotsFeature::save, this);
    }

    void check_end() override {
        for (const std::string& replica : set_.members) {
            for (const auto& [topic, view] : set_.ask(replica, {{"command", "replicas"}}).topics) {
                if (view.snapshot + 1 < safe_position(topic, topic)) {
                    fail(Rule::progress, "a replica lacks a snapshot", text(replica, " has only ", view.snapshot));
                }
            }
        }
    }

private:
    struct Saved {
        Book book;
        Time time;
    };

    void save(Process& process, ReplicatedLog& orders, const Book& book) {
        if (!random.percent(5)) {
            return;
        }
        const auto state = std::make_shared<std::string>(make_payload("book", book.digest, state_bytes_));
        const std::span<const std::byte> bytes = std::as_bytes(std::span(*state));
        orders.newest_snapshot = std::max(orders.newest_snapshot, book.position.next - 1);
        saved_.push_back({book, run.now()});
        run.trace(text(process.name(), " saves a snapshot of ", book.position.topic, " before ", book.position.next));
        must(random.percent(50) ? process.engine().save_snapshot(book.position, bytes)
                                : process.engine().save_snapshot_without_copy(book.position, bytes, state));
    }

    std::optional<Book> load(Process& process, const std::string& topic) {
        const std::optional<Snapshot> snapshot = must(process.engine().load_snapshot(topic));
        if (!snapshot) {
            return std::nullopt;
        }
        const Book book{snapshot->position, payload_id("book", as_text(snapshot->state)).value_or(0)};
        const std::string details =
            text(process.name(), " loads a snapshot of ", topic, " before ", book.position.next);
        run.trace(details);
        const bool was_saved = std::any_of(saved_.begin(), saved_.end(), [&](const Saved& saved) {
            return saved.book.position.next == book.position.next && saved.book.digest == book.digest;
        });
        if (!was_saved && (book.position.next != 1 || !snapshot->state.empty())) {
            fail(Rule::delivery, "a loaded snapshot was never saved", details);
        }
        // A program starts from before the results that a forced leader may lack, so that it computes them again.
        if (book.position.next < safe_position(topic, ServicesFeature::of(run).reports.topic)) {
            fail(Rule::delivery, "a loaded snapshot is stale", details);
        }
        loaded_ += was_saved ? 1U : 0U;
        return book;
    }

    /// The position of the newest snapshot that has had the time to reach every replica, and that no forced leader of
    /// either topic can have outdated.
    [[nodiscard]] std::uint64_t safe_position(const std::string& topic, const std::string& other_topic) const {
        const auto hits_replica = [this](const Fault& fault) { return set_.has(fault.node); };
        std::uint64_t next = 1;
        for (const Saved& saved : saved_) {
            const Time spread = saved.time + kSnapshotSpreadsWithin;
            if (saved.book.position.topic == topic && spread < run.now() && !set_.may_have_lost(topic, saved.time) &&
                !set_.may_have_lost(other_topic, saved.time) &&
                !run.faults().any_during(saved.time - kRejoinWithin, spread, hits_replica)) {
                next = std::max(next, saved.book.position.next);
            }
        }
        return next;
    }

    ReplicaSet& set_ = ReplicasFeature::of(run).set;
    std::size_t state_bytes_ = random.pick({100U, 3000U, 40'000U});
    std::vector<Saved> saved_;
    std::uint64_t& loaded_ = counter("snapshots that were loaded");
};

}  // namespace

std::unique_ptr<Feature> make_snapshots(Run& run) { return std::make_unique<SnapshotsFeature>(run); }

}  // namespace bowline::mixed
