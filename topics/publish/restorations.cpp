#include "topics/publish/restorations.hpp"

#include <cstddef>
#include <optional>
#include <set>
#include <string>

#include <fmt/format.h>

#include "dataplane/large_buffer.hpp"
#include "protocol/mutant.hpp"
#include "protocol/topics/records.hpp"
#include "topics/journal/latest_values.hpp"

namespace bowline::topics {

class Restorations::Job {
public:
    Job(const Topic& topic, std::uint64_t oldest, std::pmr::memory_resource* memory)
        : left_out(memory),
          memory_(shape_for(topic).bytes()),
          queue_(topic.journal->reader(JournalLink::Reader::kRestorer, memory).queue),
          next_(oldest),
          end_(topic.journal->first) {
        if (!memory_.bytes().empty()) {
            found_.emplace(memory_.bytes(), shape_for(topic), topic.epoch);
            queue_.request(oldest);
        }
    }

    [[nodiscard]] bool has_memory() const { return found_.has_value(); }
    /// Adds its work to `bytes`, and returns whether it is done.
    bool step(Topic& topic, std::size_t& bytes) {
        return !found_ || (read(*found_, bytes) && copy(found_->view(), topic, bytes));
    }

    static constexpr std::size_t kBytesPerPoll = 32'768;

    std::pmr::set<std::uint64_t> left_out;
    bool lacks_beginning = false;  ///< retention has removed it
    bool has_gap = false;
    bool lacks_room = false;

private:
    static dataplane::topics::LogShape shape_for(const Topic& topic) {
        dataplane::topics::LogShape shape = topic.settings.shape;
        shape.history_bytes = dataplane::topics::kHistoryBytesMin;
        return shape;
    }

    bool read(dataplane::topics::TopicWriter& found, std::size_t& bytes) {
        constexpr std::size_t kBytesPerPassed = 32;  // only its word is read
        while (next_ < end_) {
            const dataplane::topics::ReplayQueue::Run* const run = queue_.front();
            if (run == nullptr || bytes >= kBytesPerPoll) {
                return false;
            }
            if (run->first > next_) {
                has_gap = true;
                next_ = run->first;
            }
            for (; offset_ != run->records.size() && next_ < end_ && bytes < kBytesPerPoll; ++next_) {
                const std::byte* const record = &run->records[offset_];
                const protocol::topics::RecordWord word = protocol::topics::word_of(record);
                lacks_room = !journaling::restore_record(found, record, next_) || lacks_room;
                offset_ += word.size();
                bytes += word.is_keyed() ? word.size() : kBytesPerPassed;
            }
            if (offset_ == run->records.size()) {
                queue_.pop();
                offset_ = 0;
            }
        }
        queue_.request(0);
        return true;
    }

    bool copy(const dataplane::topics::LogView& found, Topic& topic, std::size_t& bytes) {
        constexpr std::size_t kBytesPerLookup = 256;  // it misses the cache, and may fault a page
        for (; copied_ != found.keys(); ++copied_) {
            if (bytes >= kBytesPerPoll) {
                return false;
            }
            const std::byte* const record = found.slot(copied_);
            const std::uint64_t key = protocol::topics::key_of(record).value_or(0);
            bytes += kBytesPerLookup + protocol::topics::word_of(record).size();
            if (found.number_in(copied_) == 0 || left_out.contains(key)) {
                continue;
            }
            for (dataplane::topics::TopicWriter* const writer : {&topic.writer, &topic.front().writer}) {
                if (!writer->has_room_for_key(key)) {
                    lacks_room = true;
                } else if (!writer->find_slot(key)) {
                    writer->restore_earlier(record, found.number_in(copied_));
                }
            }
        }
        if (!lacks_room) {
            topic.writer.join_keyed_runs(found);
        }
        return true;
    }

    dataplane::LargeBuffer memory_;
    std::optional<dataplane::topics::TopicWriter> found_;
    dataplane::topics::ReplayQueue& queue_;
    std::size_t offset_ = 0;  ///< in its first run
    std::uint64_t next_;
    const std::uint64_t end_;
    std::uint32_t copied_ = 0;  ///< slots
};

Restorations::Restorations(TopicContext& node, TopicTable& table, KeySets& key_sets)
    : node_(node), table_(table), key_sets_(key_sets) {}

Restorations::~Restorations() = default;

void Restorations::begin(Topic& topic, std::uint64_t oldest) {
    (jobs_[topic.id] = std::make_unique<Job>(topic, oldest, node_.memory))->lacks_beginning = oldest > 1;
    topic.replica.is_restoring = true;
    table_.look_soon();
}

void Restorations::leave_out(const Topic& topic, std::uint64_t key) {
    if (const auto job = jobs_.find(topic.id); job != jobs_.end() && !protocol::mutated("r48_restored_too_late")) {
        job->second->left_out.insert(key);
    }
}

void Restorations::serve() {
    std::size_t bytes = 0;
    auto job = jobs_.lower_bound(turn_);
    for (std::size_t left = jobs_.size(); left != 0; --left) {
        job = job != jobs_.end() ? job : jobs_.begin();
        const TopicId id = job->first;
        Topic* const topic = table_.at(id);
        turn_ = bytes < Job::kBytesPerPoll ? static_cast<TopicId>(id + 1) : turn_;
        if (topic != nullptr && !job->second->step(*topic, bytes)) {
            ++job;
            continue;
        }
        if (topic != nullptr) {
            finish(*topic, *job->second);
        }
        job = jobs_.erase(job);
        key_sets_.answer_deferred(id);
    }
    if (bytes >= Job::kBytesPerPoll) {
        table_.look_soon();
    }
}

void Restorations::finish(Topic& topic, const Job& job) {
    topic.replica.is_restoring = false;
    topic.replica.has_slotless_keys = topic.replica.has_slotless_keys || job.lacks_room || !job.has_memory();
    topic.journal->has_restored_values = !job.has_gap && !job.lacks_beginning;
    node_.agenda.raise(News::searches);
    node_.agenda.call_replicas(topic.journal->user.replica);
    std::string why;
    if (!job.has_memory()) {
        why = "there is no address space for a second table of its keys; raise `ulimit -v`";
    } else if (job.lacks_room) {
        why = fmt::format(
            "its journal has more than {0} message keys in use, or longer messages than it keeps for a key; raise "
            "'{1}keys_max' or '{1}keyed_message_max'",
            topic.settings.shape.keys_max, topic.is_replicated() ? "replica_" : "");
    } else if (job.has_gap && !topic.is_replicated()) {
        why = "its journal lacks messages; see `bowline journal verify`";
    }
    if (!why.empty() && node_.guard.hooks.log) {
        node_.guard.hooks.log(protocol::LogLevel::warning,
                              fmt::format("topic '{}' may lack latest values, because {}", topic.name, why));
    }
}

}  // namespace bowline::topics
