#include "engine/topics/closed_logs.hpp"

#include <memory>
#include <utility>
#include <vector>

#include "engine/journal/disk_schedule.hpp"
#include "engine/journal/journal_threads.hpp"
#include "engine/topics/topics.hpp"
#include "os/entropy.hpp"
#include "os/wall_clock.hpp"

namespace bowline::engine {
namespace {

bool start_journal(JournalThreads& journal, Topics& topics) {
    return static_cast<bool>(journal.start(topics.shared_state, topics.publisher_calls().journal_bells()));
}

bool attach_closed_log(JournalThreads& journal, Topics& all, const std::string& path, const journal::Head& head,
                       const dataplane::topics::LogShape& shape, const topics::ClosedTopicsHost::MakeTopic& make) {
    const Result<OwnLogs::Memory> memory = Publishers::private_log(shape);
    if (!memory || !start_journal(journal, all)) {
        return false;
    }
    all.poll.journal = &journal;
    std::vector<topics::JournalLink::Epoch> epochs;
    for (const journal::Epoch& epoch : head.epochs) {
        epochs.push_back({epoch.id, epoch.first});
    }
    auto link = std::make_unique<topics::JournalLink>(all.publisher_calls().journal_bells(), std::move(epochs),
                                                      head.next, false);
    link->oldest = head.first;
    topics::Topic& topic = make(memory->bytes, *link);
    all.publishers.adopt(topic, {.log = *memory, .stage = {}});
    journal.journal().attach(std::move(link), path, topic.writer.view());
    return true;
}

}  // namespace

topics::ClosedTopicsHost closed_topics_host(JournalThreads* journal_threads, Topics& topics) {
    topics::ClosedTopicsHost host{.wall_ns = [] { return os::unix_time_ns(); },
                                  .entropy = [] { return os::entropy(); }};
    if (journal_threads == nullptr) {
        return host;
    }
    JournalThreads& threads = *journal_threads;
    topics::journaling::Journal& journal = threads.journal();
    host.folder = {.disk = &journal.disk(),
                   .path = journal.path(),
                   .publisher = journal.settings().publisher,
                   .had_logs = threads.had_logs(),
                   .keeps = [&journal](std::string_view topic) { return journal.keeps(topic); },
                   .load_closed =
                       [&journal](const std::string& path, std::uint64_t entropy) {
                           return journal.load_closed(path, entropy, journal_time_ns());
                       }};
    host.post = [&threads, &topics](std::function<void()> job) {
        const bool has_threads = start_journal(threads, topics);
        if (has_threads) {
            threads.journal().post_bulk(std::move(job));
        }
        return has_threads;
    };
    host.attach = [&threads, &topics](const auto&... arguments) {
        return attach_closed_log(threads, topics, arguments...);
    };
    return host;
}

}  // namespace bowline::engine
