#pragma once

#include <algorithm>
#include <deque>
#include <string>

#include "tests/mixed/roles/topics.hpp"

namespace bowline::mixed {

/// The positions that the readers of one feature have stored.
struct Checkpoints {
    explicit Checkpoints(Feature& feature)
        : file(feature.name + "-checkpoint"), resumed(feature.counter("positions that were resumed from")) {}

    const std::string file;  ///< in each reader's store; it has an index into `all`
    std::deque<TopicReader::Checkpoint> all = {{}};
    std::uint64_t& resumed;
};

/// Stores its positions, and resumes from those that its machine has kept.
class ResumingReader : public TopicReader {
public:
    ResumingReader(Process& process, ReaderLedger& ledger, Checkpoints& checkpoints)
        : TopicReader(process, ledger, load(process, checkpoints)), checkpoints_(checkpoints) {
        checkpoints.resumed += ledger.readings().size();
        must(subscription_.hold_until_stored());
    }

    void step() override {
        if (process_.run().now() >= store_at_) {
            store();
        }
        process_.wake_at(store_at_);
    }
    void on_stopped() override { store(); }

private:
    static const Checkpoint& load(Process& process, const Checkpoints& checkpoints) {
        const std::string index = process.run().world().store(process.name()).read(checkpoints.file);
        return checkpoints.all.at(index.empty() ? 0 : std::stoul(index));
    }

    void on_own_message(const Message& /*message*/) override { store_soon(); }
    void on_own_event(const Event& /*event*/) override { store_soon(); }
    void store_soon() { store_at_ = std::min(store_at_, process_.run().now() + 20ms); }

    void store() {
        store_at_ = kNever;
        checkpoints_.all.push_back({subscription_.positions(), ledger_.readings()});
        const testing::WorldStore disk = process_.run().world().store(process_.name());
        // The sync of a slow disk would hold up the node's other roles.
        if (!disk.write(checkpoints_.file, text(checkpoints_.all.size() - 1)) ||
            process_.run().faults().lasts(Fault::Kind::slow_disk, process_.name())) {
            return store_soon();
        }
        disk.sync();
        must(subscription_.mark_stored(checkpoints_.all.back().positions));
    }

    Checkpoints& checkpoints_;
    Time store_at_ = kNever;
};

}  // namespace bowline::mixed
