#include "engine/topics/publishers.hpp"

#include <cerrno>
#include <memory>
#include <thread>
#include <utility>

#include <sys/mman.h>

#include "engine/errors.hpp"
#include "engine/state.hpp"
#include "engine/topics/topics.hpp"
#include "engine/topics/with_heartbeats.hpp"
#include "journal/posix_disk.hpp"
#include "os/entropy.hpp"
#include "os/prefault.hpp"
#include "os/wall_clock.hpp"
#include "topics/replicas/replication.hpp"

namespace bowline::engine {

Result<detail::PublisherState*> Publishers::publish(Wanted wanted) {
    os::PrefaultScope prefaulting(topics_.prefaults);
    if (topics_.prefaults &&
        !prefaulting.has_room_for(wanted.settings.shape.bytes() * (wanted.delivers_synced ? 2 : 1))) {
        return prefaulting
            .result(
                "lower history_bytes (--history) or, if messages have keys, keys_max (--keys-max) or keyed_message_max")
            .error();
    }
    // Once the topic exists, its memory has to stay, whatever throws.
    Memories& memories = unowned_.emplace_back();
    const Result<topics::Topic*> added = add_topic(std::move(wanted), memories);
    if (!added) {
        unowned_.pop_back();
        if (topics_.mesh != nullptr) {
            static_cast<void>(topics_.mesh->withdraw_log(topics_.publisher_calls().next_id().value_or(0)));
        }
        return added.error();
    }
    detail::PublisherState* const state = adopt(**added, memories);
    unowned_.pop_back();
    return state;
}

detail::PublisherState* Publishers::adopt(topics::Topic& topic, const Memories& memories) {
    if (!topic.is_served()) {  // whose log stays empty
        topics_.page_thread.follow(topic.writer.view(), memories.log.keep);
    }
    if (topic.stage != nullptr) {
        topics_.page_thread.follow(topic.front().writer.view(), memories.stage.keep);
    }
    dataplane::multicast::MulticastContext* const context =
        topic.is_private() || topic.is_served() ? nullptr : topics_.shared_state.multicast_context.get();
    if (context != nullptr && context->channel(topic.id) != nullptr) {
        dataplane::LargeBuffer larger = context->channel(topic.id)->memory_for(topic.writer.view());
        engine_.runtime->workers->between_turns(0, [&] {
            context->channel(topic.id)->swap_memory(larger, topic.writer.view());
            topics_.schedulers.front()->reuse_channel(topic.id, topic.name, topic.writer.view());
        });
    } else if (topics_.prefaults && context != nullptr && topics_.publisher_calls().may_multicast(topic)) {
        context->open_channel(topic.id, topic.name, topic.writer.view());
    }
    std::erase_if(closed_, [this](const auto& entry) { return discard(entry.second); });
    Adopted& adopted = open_[topic.label] = {&topic, nullptr, memories};
    if (!topic.is_of_program() || topic.is_served()) {
        return nullptr;
    }
    // NOLINTNEXTLINE(modernize-make-unique): clang 14 cannot initialize an aggregate from parentheses
    states_.emplace_back().reset(
        new detail::PublisherState{.engine = engine_,
                                   .topics = topics_,
                                   .poll = topics_.poll,
                                   .topic = &topic.front(),
                                   .shown = &topic,
                                   .name = topics_.manager.name_of(topic.label),
                                   .epoch = topic.epoch,
                                   .message_max = static_cast<std::uint32_t>(topic.message_max),
                                   .is_journaled = topic.journal != nullptr,
                                   .takes_notices = topic.is_stamped && !topic.is_replicated()});
    adopted.state = states_.back().get();
    if (topic.settings.role == topics::Role::submissions) {
        adopted.state->submitter = topics_.manager.replication()->submitter_of(topic.name);
    }
    return adopted.state;
}

bool Publishers::discard(const Adopted& closed) {
    detail::PublisherState* const state = closed.state;
    if (state != nullptr ? engine_.owner.senders.send_to(*state) : !closed.topic->closing.is_abandoned) {
        return false;
    }
    if (state != nullptr) {
        if (!state->topic->gate.refuses_owner()) {
            return true;  // an ingest goes on looking at it
        }
        if (stand_in_ == nullptr) {
            stand_in_ = state->topic;
            return true;
        }

        state->topic = state->shown = stand_in_;
    }
    topics_.publisher_calls().discard(*closed.topic);
    return true;
}

Result<topics::Topic*> Publishers::add_topic(Wanted wanted, Memories& memories) {
    if (wanted.settings.role == topics::Role::submissions) {
        return topics_.replicas.add_submissions(std::move(wanted), memories);
    }
    if (engine_.journal != nullptr && engine_.journal->journal().keeps(wanted.name)) {
        return publish_journaled(std::move(wanted), memories);
    }
    if (wanted.delivers_synced || wanted.restores_latest) {
        return Error{Error::Kind::configuration,
                     std::string(wanted.delivers_synced ? "it is to deliver what is synced"
                                                        : "it is to restore its latest values") +
                         (engine_.journal == nullptr ? ", but this node has no journal: set the key 'journal'"
                                                     : ", but no pattern of 'journal_topics' matches it: add one")};
    }
    Result<OwnLogs::Memory> memory = add_log(wanted.name, wanted.settings.shape);
    BOWLINE_TRY(memory);
    memories.log = *std::move(memory);
    return &topics_.manager.publish(engine_.clock.now(), std::move(wanted.name), std::move(wanted.settings),
                                    memories.log.bytes, topics::epoch_from(os::entropy()));
}

Result<OwnLogs::Memory> Publishers::add_log(const std::string& name, const dataplane::topics::LogShape& shape,
                                            bool is_replicated) {
    const protocol::topics::TopicId id = topics_.publisher_calls().next_id().value_or(0);
    restrict_log(id, name, is_replicated);
    return topics_.logs->add(id, shape.bytes());
}

Result<OwnLogs::Memory> Publishers::private_log(const dataplane::topics::LogShape& shape) {
    const auto buffer = std::make_shared<dataplane::LargeBuffer>(shape.bytes());
    if (buffer->bytes().empty()) {
        return Error{Error::Kind::system, "no address space: " + os::explain_errno(ENOMEM)};
    }
    return OwnLogs::Memory{buffer->bytes(), buffer};
}

Result<topics::Topic*> Publishers::publish_journaled(Wanted wanted, Memories& memories) {
    JournalThreads& journal = *engine_.journal;
    BOWLINE_TRY(journal.start(topics_.shared_state, topics_.publisher_calls().journal_bells()));
    topics_.poll.journal = &journal;
    const dataplane::topics::LogShape& shape = wanted.settings.shape;
    if (wanted.delivers_synced) {
        Result<OwnLogs::Memory> stage = private_log(shape);
        BOWLINE_TRY(stage);
        memories.stage = *std::move(stage);
    }
    const auto open_log = [&] {
        return journal.journal().open(topics_.manager, wanted.name, wanted.delivers_synced, os::entropy(),
                                      static_cast<std::uint64_t>(os::unix_time_ns()));
    };
    auto log = run_with_heartbeats(engine_, [&] { return journal::repeat_while_busy(open_log); });
    if (!log) {
        return error_of(log.fault());
    }
    Result<OwnLogs::Memory> memory = add_log(wanted.name, shape);
    BOWLINE_TRY(memory);
    memories.log = *std::move(memory);
    const auto restore = [&] {
        const journal::Outcome<void> restored = journal::repeat_while_busy([&] {
            return wanted.read_journal
                       ? wanted.read_journal(journal.journal().disk(), (*log)->writer->path(), (*log)->link->first)
                       : journal.journal().restore_latest(**log, wanted.name, shape,
                                                          {memories.log.bytes, memories.stage.bytes});
        });
        if (!restored) {
            static_cast<void>((*log)->writer->close());  // or the next attempt would begin a new epoch
        }
        return restored;
    };
    if (const auto restored = wanted.restores_latest || wanted.read_journal ? run_with_heartbeats(engine_, restore)
                                                                            : journal::Outcome<void>();
        !restored) {
        return error_of(restored.fault());
    }
    topics::Topic& topic =
        journal.journal().publish(engine_.clock.now(), topics_.manager, *std::move(log), std::move(wanted.name),
                                  std::move(wanted.settings), memories.log.bytes, memories.stage.bytes);
    if (!topics_.prefaults) {
        journal.hurry();  // without a topic, its thread has no rounds
    }
    return &topic;
}

std::optional<topics::SharedLog> Publishers::own_log(protocol::topics::TopicId id, std::uint64_t epoch) {
    const topics::Topic* const own = topics_.publisher_calls().at(id);
    if (own == nullptr || own->epoch != epoch) {
        return std::nullopt;
    }
    const auto adopted = open_.find(own->label);
    return topics::SharedLog{own->writer.view(), &topics_.logs->activity_ring(),
                             adopted != open_.end() ? adopted->second.memories.log.keep : nullptr, own->journal};
}

/// The page thread or a feed of this node may still have the memory, and then unmaps it later. Other processes keep
/// their mappings.
void Publishers::release(const topics::Topic& topic) {
    for (std::size_t worker = topics_.schedulers.size(); worker-- != 0;) {
        engine_.runtime->workers->between_turns(
            worker, [&] { topics_.schedulers[worker]->drop_topic(topic.id, topic.serial()); });
    }
    const dataplane::multicast::MulticastContext* const context = topics_.shared_state.multicast_context.get();
    if (context != nullptr && context->channel(topic.id) != nullptr && !topics_.prefaults) {
        const std::span<std::byte> packets = context->channel(topic.id)->memory();
        ::madvise(packets.data(), packets.size(), MADV_DONTNEED);
    }
    if (topics_.mesh != nullptr) {
        static_cast<void>(topics_.mesh->withdraw_log(topic.id));
    }
    Adopted& adopted = open_.at(topic.label);
    if (detail::PublisherState* const state = adopted.state) {
        const PublisherStatus last = state->status();
        state->last_oldest = last.oldest;
        state->last_sent = topic.closing.last;
        if (last.is_journaled && (last.synced != last.sent || last.written != last.sent ||
                                  topic.journal->state != topics::JournalLink::State::writing)) {
            state->shortfall = std::make_unique<detail::PublisherState::Shortfall>(
                detail::PublisherState::Shortfall{last, topic.journal->error()});
        }
        state->is_freed = true;
        while (state->readers != 0) {
            std::this_thread::yield();
        }
    }
    adopted.memories = {};
    closed_.insert(open_.extract(topic.label));
}

}  // namespace bowline::engine
