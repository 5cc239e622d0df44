#pragma once

#include "topics/closed/host.hpp"

namespace bowline::engine {

class JournalThreads;
struct Topics;

/// Gives the topics the engine's clock, and its journal unless that is nullptr, to answer for closed topics.
[[nodiscard]] topics::ClosedTopicsHost closed_topics_host(JournalThreads* journal_threads, Topics& topics);

}  // namespace bowline::engine
