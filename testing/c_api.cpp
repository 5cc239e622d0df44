// The functions of bowline/testing.h: they check their arguments and their caller.
#include <algorithm>
#include <charconv>
#include <cstdlib>
#include <exception>
#include <initializer_list>
#include <memory>
#include <new>
#include <string>
#include <string_view>
#include <thread>
#include <utility>

#include "bowline/testing.h"
#include "protocol/printable.hpp"
#include "testing/world.hpp"

struct bowline_world {
    explicit bowline_world(std::uint64_t seed) : world(seed) {}

    mutable bowline::simulated::World world;
    const std::thread::id thread = std::this_thread::get_id();
    bool is_in_call = false;
    std::string report;
};

namespace {

using bowline::Result;
using bowline::protocol::Duration;
using bowline::simulated::Machine;
using bowline::simulated::World;
using Crash = bowline::sim::SimDisk::Crash;
using Arguments = std::initializer_list<std::pair<const void*, const char*>>;

bowline_status refuse(bowline_status status, const std::string& why) {
    bowline_private_set_error(why.c_str());
    return status;
}

bowline_status status_of(const Result<void>& result) {
    return result ? BOWLINE_OK : refuse(BOWLINE_CONFIGURATION, result.error().message);
}

/// Runs `body` unless one of the `needed` arguments is NULL, and lets no exception escape.
template <typename Body>
bowline_status guarded(Arguments needed, const Body& body) try {
    for (const auto& [argument, name] : needed) {
        if (argument == nullptr) {
            return refuse(BOWLINE_INVALID_ARGUMENT, std::string("`") + name + "` must not be NULL");
        }
    }
    return body();
} catch (const std::bad_alloc&) {
    return refuse(BOWLINE_NO_MEMORY, "out of memory");
} catch (const std::exception& error) {
    return refuse(BOWLINE_INTERNAL, error.what());
}

bool is_own(const bowline_world* world) { return world != nullptr && world->thread == std::this_thread::get_id(); }

/// For a call that a callback may make too.
template <typename Body>
bowline_status on_its_thread(bowline_world* world, Arguments needed, const Body& body) {
    return guarded({{world, "world"}}, [&] {
        return is_own(world) ? guarded(needed, body)
                             : refuse(BOWLINE_WRONG_THREAD,
                                      "a world belongs to the thread that has created it: make this call there");
    });
}

template <typename Body>
bowline_status outside_callbacks(bowline_world* world, Arguments needed, const Body& body) {
    return on_its_thread(world, needed, [&] {
        return world->is_in_call || world->world.scheduler.current != nullptr
                   ? refuse(BOWLINE_MISUSE,
                            "a program or a condition cannot run or change the world: make this call in the test, "
                            "after run_until()")
                   : body();
    });
}

/// For a call that runs or changes the world.
template <typename Body>
bowline_status change(bowline_world* world, Arguments needed, const Body& body) {
    return outside_callbacks(world, needed, [&] {
        const std::string& failure = world->world.scheduler.failure();
        world->is_in_call = true;
        const bowline_status status =
            guarded({}, [&] { return failure.empty() ? status_of(body(world->world)) : BOWLINE_OK; });
        world->is_in_call = false;
        return failure.empty() ? status : refuse(BOWLINE_WRONG_STATE, failure);
    });
}

template <typename Body>
bowline_status on_node(bowline_world* world, const char* node, const Body& body) {
    return change(world, {{node, "node"}}, [&](World& it) -> Result<void> {
        const Result<Machine*> machine = it.find(node);
        BOWLINE_TRY(machine);
        body(**machine);
        return {};
    });
}

bool parse_seed(std::string_view text, std::uint64_t& seed) {
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), seed);
    return error == std::errc() && end == text.data() + text.size();
}

}  // namespace

extern "C" {

bowline_status bowline_world_seeds(uint64_t count, uint64_t* first, uint64_t* last) {
    return guarded({{first, "first"}, {last, "last"}}, [&] {
        constexpr std::uint64_t kSeedsMax = 10'000'000;
        *first = 1;
        *last = count;
        const char* const variable = std::getenv("BOWLINE_SEEDS");
        const std::string_view text = variable != nullptr ? variable : "";
        const std::size_t dash = text.find('-');
        if ((text.empty() || (parse_seed(text.substr(0, dash), *first) &&
                              parse_seed(dash == std::string_view::npos ? text : text.substr(dash + 1), *last))) &&
            *first <= *last && *last - *first < kSeedsMax) {
            return BOWLINE_OK;
        }
        return refuse(BOWLINE_CONFIGURATION,
                      text.empty() ? "the count of seeds must be from 1 to ten million"
                                   : "BOWLINE_SEEDS is '" + bowline::protocol::excerpt(text) +
                                         "': give one seed such as 7, or a range of up to ten million such as 1-5000");
    });
}

bowline_status bowline_world_create(uint64_t seed, bowline_world** world) {
    return guarded({{world, "world"}}, [&] {
        *world = nullptr;
        auto made = std::make_unique<bowline_world>(seed);
        const auto status =
            static_cast<bowline_status>(bowline_private_simulate(BOWLINE_VERSION, &made->world.scheduler));
        *world = status == BOWLINE_OK ? made.release() : nullptr;
        return status;
    });
}

bowline_status bowline_world_destroy(bowline_world* world) {
    return world == nullptr ? BOWLINE_OK : outside_callbacks(world, {}, [&] {
        world->world.end();
        bowline_private_simulate(BOWLINE_VERSION, nullptr);
        delete world;
        return BOWLINE_OK;
    });
}

bowline_status bowline_world_start(bowline_world* world, const char* node, const bowline_program* program) {
    if (program != nullptr && (program->size != sizeof *program || program->start == nullptr ||
                               program->step == nullptr || program->end == nullptr)) {
        bowline_private_set_error("program: set `size` to sizeof(bowline_program), and all three callbacks");
        return BOWLINE_INVALID_ARGUMENT;
    }
    return change(world, {{node, "node"}, {program, "program"}}, [&](World& it) { return it.start(node, *program); });
}

bowline_status bowline_world_run_for(bowline_world* world, int64_t duration_ns) {
    return change(world, {}, [&](World& it) -> Result<void> {
        BOWLINE_TRY(it.run_until({}, Duration::ns(duration_ns)));
        return {};
    });
}

bowline_status bowline_world_run_until(bowline_world* world, int (*condition)(void*), void* context, int64_t timeout_ns,
                                       int* is_met) {
    return change(world, {{condition != nullptr ? world : nullptr, "condition"}, {is_met, "is_met"}},
                  [&](World& it) -> Result<void> {
                      const Result<bool> ran =
                          it.run_until([&] { return condition(context) != 0; }, Duration::ns(timeout_ns));
                      *is_met = ran && *ran && it.scheduler.failure().empty() ? 1 : 0;
                      return ran ? Result<void>() : ran.error();
                  });
}

bowline_status bowline_world_fail(bowline_world* world, const char* why) {
    return on_its_thread(world, {{why, "why"}}, [&] {
        world->world.scheduler.fail(why);
        return BOWLINE_OK;
    });
}

bowline_status bowline_world_set_link(bowline_world* world, const char* from, const char* to, double loss,
                                      int64_t delay_ns, int64_t jitter_ns) {
    return change(world, {{from, "from"}, {to, "to"}}, [&](World& it) {
        return it.set_link(from, to, loss, Duration::ns(delay_ns), Duration::ns(jitter_ns));
    });
}

bowline_status bowline_world_partition(bowline_world* world, const char* one, const char* other) {
    return change(world, {{one, "one"}, {other, "other"}}, [&](World& it) { return it.partition(one, other); });
}

bowline_status bowline_world_pause(bowline_world* world, const char* node) {
    return on_node(world, node, [](Machine& machine) { machine.set_paused(true); });
}

bowline_status bowline_world_resume(bowline_world* world, const char* node) {
    return on_node(world, node, [](Machine& machine) { machine.set_paused(false); });
}

bowline_status bowline_world_stop(bowline_world* world, const char* node) {
    return on_node(world, node, [](Machine& machine) { machine.stop(); });
}

bowline_status bowline_world_crash(bowline_world* world, const char* node) {
    return on_node(world, node, [](Machine& machine) { machine.crash(Crash::kill); });
}

bowline_status bowline_world_cut_power(bowline_world* world, const char* node) {
    return on_node(world, node, [](Machine& machine) { machine.crash(Crash::power_cut); });
}

bowline_status bowline_world_restart(bowline_world* world, const char* node) {
    return on_node(world, node, [](Machine& machine) {
        machine.stop();
        machine.start();
    });
}

bowline_status bowline_world_set_disk_full(bowline_world* world, const char* node, int is_full) {
    return on_node(world, node, [=](Machine& machine) { machine.set_disk_full(is_full != 0); });
}

bowline_status bowline_world_set_clock_skew(bowline_world* world, const char* node, int64_t skew_ns) {
    return guarded({}, [&] {
        const Duration skew = Duration::ns(skew_ns);
        const Result<void> checked =
            bowline::simulated::check_time("the skew", skew, Duration() - bowline::simulated::kYear);
        return checked ? on_node(world, node, [&](Machine& machine) { machine.set_clock_skew(skew); })
                       : status_of(checked);
    });
}

bowline_status bowline_world_start_random_faults(bowline_world* world, const bowline_random_faults* faults) {
    if (faults != nullptr &&
        (faults->size != sizeof *faults ||
         (faults->keep_running_count != 0 &&
          (faults->keep_running == nullptr ||
           std::count(faults->keep_running, faults->keep_running + faults->keep_running_count, nullptr) != 0)))) {
        bowline_private_set_error("faults: set `size` to sizeof(bowline_random_faults), and no name to NULL");
        return BOWLINE_INVALID_ARGUMENT;
    }
    return change(world, {}, [&](World& it) {
        bowline::simulated::RandomFaults::Plan plan;
        if (faults != nullptr) {
            plan.kinds = faults->kinds != 0 ? faults->kinds : plan.kinds;
            plan.every = faults->every_ns != 0 ? Duration::ns(faults->every_ns) : plan.every;
            plan.longest = faults->longest_ns != 0 ? Duration::ns(faults->longest_ns) : plan.longest;
            plan.keep_running.insert(faults->keep_running, faults->keep_running + faults->keep_running_count);
        }
        return it.start_random_faults(std::move(plan));
    });
}

bowline_status bowline_world_heal(bowline_world* world) {
    return change(world, {}, [](World& it) {
        it.heal();
        return Result<void>();
    });
}

bowline_status bowline_world_send_datagram(bowline_world* world, const char* line, const void* data, size_t size) {
    return on_its_thread(world, {{line, "line"}, {size != 0 ? data : world, "data"}}, [&] {
        return status_of(world->world.links.send_datagram(line, {static_cast<const std::byte*>(data), size}));
    });
}

int64_t bowline_world_elapsed_ns(const bowline_world* world) {
    return is_own(world) ? world->world.scheduler.now().ns() : 0;
}

uint64_t bowline_world_random(bowline_world* world) { return is_own(world) ? world->world.tests_random.next() : 0; }

uint64_t bowline_world_trace_hash(const bowline_world* world) {
    return is_own(world) ? world->world.scheduler.network().trace_hash() : 0;
}

const char* bowline_world_report(bowline_world* world) {
    const bowline_status status = on_its_thread(world, {}, [&] {
        world->report = world->world.report();
        return BOWLINE_OK;
    });
    return status == BOWLINE_OK ? world->report.c_str() : bowline_last_error();
}

}  // extern "C"
