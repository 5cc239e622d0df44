// The functions of bowline/testing.h: they check their arguments and their caller.
#include <algorithm>
#include <charconv>
#include <cstddef>
#include <cstdio>
#include <cstdlib>
#include <exception>
#include <initializer_list>
#include <memory>
#include <new>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "bowline/testing.h"
#include "protocol/printable.hpp"
#include "testing/world.hpp"

struct bowline_world {
    explicit bowline_world(std::uint64_t seed) : world(seed) {}

    mutable bowline::simulated::World world;
    const std::thread::id thread = std::this_thread::get_id();
    const int exceptions_at_start = std::uncaught_exceptions();
    bool is_in_call = false;

    // What the latest calls have returned.
    std::string report;
    std::string answer;
    std::string value;
    struct {
        bowline::simulated::Faults::Open copy;
        std::vector<const char*> nodes;
        std::vector<const char*> others;
        bowline_fault_spec spec{};
        bowline_open_fault open{};
    } fault;
};

namespace {

using bowline::Result;
using bowline::protocol::Duration;
using bowline::simulated::Crash;
using bowline::simulated::Fault;
using bowline::simulated::Machine;
using bowline::simulated::Names;
using bowline::simulated::World;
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

template <typename Body>
bowline_status on_store(bowline_world* world, const char* node, Arguments needed, const Body& body) {
    return on_its_thread(world, {{node, "node"}}, [&] {
        const Result<Machine*> machine = world->world.find(node);
        return machine ? guarded(needed,
                                 [&] {
                                     body(**machine);
                                     return BOWLINE_OK;
                                 })
                       : status_of(machine.error());
    });
}

bowline_status replace_fault(bowline_world* world, const char* node, bowline_fault kind, bool is_wanted,
                             Duration time = {}) {
    return change(world, {{node, "node"}}, [&](World& it) {
        return it.replace_fault({.kind = kind, .nodes = {node}, .time = time}, is_wanted);
    });
}

bool has_null(const char* const* names, std::size_t count) {
    return count != 0 && (names == nullptr || std::count(names, names + count, nullptr) != 0);
}

std::vector<const char*> c_strings(const Names& names) {
    std::vector<const char*> all;
    for (const std::string& name : names) {
        all.push_back(name.c_str());
    }
    return all;
}

Fault fault_of(const bowline_fault_spec& it) {
    return {it.kind,
            Names(it.nodes, it.nodes + it.nodes_count),
            Names(it.others, it.others + it.others_count),
            it.share,
            Duration::ns(it.time_ns),
            it.bits_per_second,
            it.buffer_bytes,
            it.burst_bytes,
            it.point != nullptr ? it.point : "",
            it.skip};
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
        if (status == BOWLINE_OK) {
            made->world.note_aborts();
            *world = made.release();
        }
        return status;
    });
}

bowline_status bowline_world_destroy(bowline_world* world) {
    return world == nullptr ? BOWLINE_OK : outside_callbacks(world, {}, [&] {
        // The test itself has thrown. For a world that has failed, testing.hpp has printed the report already.
        if (std::uncaught_exceptions() > world->exceptions_at_start && world->world.scheduler.failure().empty()) {
            std::fputs(world->world.report().c_str(), stderr);
        }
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

bowline_status bowline_world_remove(bowline_world* world, const char* node) {
    return on_node(world, node, [&](Machine& machine) { world->world.remove(machine); });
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
        if (world->world.crashed_caller() == nullptr) {
            world->world.scheduler.fail(why);
        }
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
    return change(world, {{one, "one"}, {other, "other"}}, [&](World& it) -> Result<void> {
        BOWLINE_TRY(it.begin_fault({BOWLINE_FAULT_PARTITION, {one}, {other}}));
        return {};
    });
}

bowline_status bowline_world_pause(bowline_world* world, const char* node) {
    return replace_fault(world, node, BOWLINE_FAULT_PAUSE, true);
}

bowline_status bowline_world_resume(bowline_world* world, const char* node) {
    return replace_fault(world, node, BOWLINE_FAULT_PAUSE, false);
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
    return replace_fault(world, node, BOWLINE_FAULT_FULL_DISK, is_full != 0);
}

bowline_status bowline_world_set_clock_skew(bowline_world* world, const char* node, int64_t skew_ns) {
    return replace_fault(world, node, BOWLINE_FAULT_CLOCK_SKEW, skew_ns != 0, Duration::ns(skew_ns));
}

bowline_status bowline_world_begin_fault(bowline_world* world, const bowline_fault_spec* fault, uint64_t* id) {
    if (fault != nullptr && (fault->size != sizeof *fault || has_null(fault->nodes, fault->nodes_count) ||
                             has_null(fault->others, fault->others_count))) {
        bowline_private_set_error("fault: set `size` to sizeof(bowline_fault_spec), and no name to NULL");
        return BOWLINE_INVALID_ARGUMENT;
    }
    return change(world, {{fault, "fault"}}, [&](World& it) -> Result<void> {
        const Result<std::uint64_t> begun = it.begin_fault(fault_of(*fault));
        BOWLINE_TRY(begun);
        if (id != nullptr) {
            *id = *begun;
        }
        return {};
    });
}

bowline_status bowline_world_end_fault(bowline_world* world, uint64_t id) {
    return change(world, {}, [&](World& it) { return it.end_fault(id); });
}

bowline_status bowline_world_start_random_faults(bowline_world* world, const bowline_random_faults* faults) {
    constexpr std::size_t kReleasedSize = offsetof(bowline_random_faults, staying);
    if (faults != nullptr && ((faults->size != sizeof *faults && faults->size != kReleasedSize) ||
                              has_null(faults->keep_running, faults->keep_running_count))) {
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
            plan.staying = faults->size != kReleasedSize ? faults->staying : 0;
        }
        return it.start_random_faults(std::move(plan));
    });
}

bowline_status bowline_world_stop_random_faults(bowline_world* world) {
    return change(world, {}, [](World& it) {
        it.stop_random_faults();
        return Result<void>();
    });
}

bowline_status bowline_world_heal(bowline_world* world) {
    return change(world, {}, [](World& it) {
        it.heal();
        return Result<void>();
    });
}

bowline_status bowline_world_ctl(bowline_world* world, const char* engine, const char* request, const char** answer) {
    return change(world, {{engine, "engine"}, {request, "request"}, {answer, "answer"}},
                  [&](World& it) -> Result<void> {
                      const Result<std::string> answered = it.ctl(engine, request);
                      BOWLINE_TRY(answered);
                      world->answer = *answered;
                      *answer = world->answer.c_str();
                      return {};
                  });
}

bowline_status bowline_world_send_datagram(bowline_world* world, const char* line, const void* data, size_t size) {
    return on_its_thread(world, {{line, "line"}, {size != 0 ? data : world, "data"}}, [&] {
        if (world->world.crashed_caller() != nullptr) {
            return BOWLINE_OK;
        }
        return status_of(world->world.links.send_datagram(line, {static_cast<const std::byte*>(data), size}));
    });
}

bowline_status bowline_world_next_fault(bowline_world* world, uint64_t after, const bowline_open_fault** fault) {
    return on_its_thread(world, {{fault, "fault"}}, [&] {
        *fault = nullptr;
        const auto& open = world->world.faults().open();
        if (const auto next = open.upper_bound(after); next != open.end()) {
            auto& kept = world->fault;
            kept.copy = next->second;
            const Fault& it = kept.copy.fault;
            kept.nodes = c_strings(it.nodes);
            kept.others = c_strings(it.others);
            kept.spec = {sizeof kept.spec,
                         it.kind,
                         kept.nodes.data(),
                         kept.nodes.size(),
                         kept.others.data(),
                         kept.others.size(),
                         it.share,
                         it.time.ns(),
                         it.bits_per_second,
                         it.buffer_bytes,
                         it.burst_bytes,
                         it.point.c_str(),
                         it.skip};
            kept.open = {next->first, &kept.spec, kept.copy.text.c_str(), kept.copy.began.ns(),
                         world->world.links.dropped(next->first)};
            *fault = &kept.open;
        }
        return BOWLINE_OK;
    });
}

bowline_status bowline_world_crash_point(bowline_world* world, const char* name) {
    return on_its_thread(world, {{name, "name"}}, [&] {
        world->world.crash_point(name);
        return BOWLINE_OK;
    });
}

int bowline_world_has_crashed(const bowline_world* world) {
    return is_own(world) && world->world.crashed_caller() != nullptr ? 1 : 0;
}

bowline_status bowline_world_store_write(bowline_world* world, const char* node, const char* key, const void* data,
                                         size_t size, int* is_written) {
    return on_store(world, node, {{key, "key"}, {size != 0 ? data : world, "data"}, {is_written, "is_written"}},
                    [&](Machine& machine) {
                        const auto* const bytes = static_cast<const char*>(data);
                        *is_written = world->world.write(machine, key, std::string(bytes, bytes + size)) ? 1 : 0;
                    });
}

bowline_status bowline_world_store_sync(bowline_world* world, const char* node) {
    return on_store(world, node, {}, [&](Machine& machine) { world->world.sync(machine); });
}

bowline_status bowline_world_store_read(bowline_world* world, const char* node, const char* key, const void** data,
                                        size_t* size) {
    return on_store(world, node, {{key, "key"}, {data, "data"}, {size, "size"}}, [&](Machine& machine) {
        world->value = world->world.read(machine, key);
        *data = world->value.data();
        *size = world->value.size();
    });
}

int64_t bowline_world_elapsed_ns(const bowline_world* world) {
    return is_own(world) ? world->world.scheduler.callers_time().ns() : 0;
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
