// Programs, each with a switch for a typical bug. Random faults must find the bug, and only the bug.
#include <deque>
#include <map>
#include <set>
#include <sstream>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "programs.hpp"

namespace bowline::testing {
namespace {

/// Returns whether the program has kept its promise.
using Trial = bool (*)(World& world, bool has_bug);

void expect_found_and_repeated(Trial trial) {
    const auto run = [&](std::uint64_t seed, bool has_bug) {
        World world({.seed = seed});
        const bool is_kept = trial(world, has_bug);
        EXPECT_TRUE(is_kept || has_bug) << world.report();
        return std::pair(is_kept, world.trace_hash());
    };
    for (const std::uint64_t seed : seeds(100)) {
        run(seed, false);
        if (const auto outcome = run(seed, true); !outcome.first) {
            EXPECT_EQ(run(seed, true), outcome);
            std::cout << "found by seed " << seed << '\n';
            return;
        }
    }
    ADD_FAILURE() << "no seed has found the bug";
}

void suffer(World& world, const RandomFaults& faults) {
    world.start_random_faults(faults);
    world.run_for(3s);
    world.heal();
    world.run_for(10s);
}

/// Sends an order again if it was not delivered. The bug also repeats one that is uncertain.
struct Resender {
    void step() {
        static_cast<void>(engine.wait(10ms));
        engine.poll(*this);
        if (!unsent.empty() && steady_now() >= due) {
            if (const SendResult result = engine.peer("exchange")->send(unsent.back()); result.accepted()) {
                sent[result.number] = unsent.back();
                unsent.pop_back();
                due = steady_now() + 10ms;
            }
        }
    }
    void on_message(const Message& /*message*/) {}
    void on_event(const Event& event) {
        for (auto number = event.first; event.kind == Kind::undelivered && number <= event.last; ++number) {
            (has_bug || event.certainty == Certainty::undelivered ? unsent : to_ask_about).push_back(sent.at(number));
        }
    }

    Engine& engine;
    bool has_bug;
    std::vector<std::string> unsent = numbers(300);
    std::vector<std::string> to_ask_about = {};
    std::map<std::uint64_t, std::string> sent = {};
    std::chrono::steady_clock::time_point due = {};
};

TEST(PlantedBug, IgnoringUncertainExecutesAnOrderTwice) {
    expect_found_and_repeated([](World& world, bool has_bug) {
        std::multiset<std::string> executed;
        world.start(node("exchange"),
                    [&](Engine& /*engine*/) { return [&](const Message& it) { executed.emplace(it.text()); }; });
        const auto desk = world.start(node("desk"), [=](Engine& engine) { return Resender{engine, has_bug}; });
        suffer(world, {.every = 200ms, .longest = 1s, .keep_running = {"desk"}});
        return std::ranges::all_of(numbers(300), [&](const std::string& order) {
            return executed.count(order) == 1 ||
                   (!executed.contains(order) && std::ranges::count(desk->to_ask_about, order) == 1);
        });
    });
}

/// Gives each order one result. The bug saves the snapshot before it sends that.
struct Service {
    void step() {
        if (const auto snapshot = has_subscribed ? std::nullopt : *engine.load_snapshot("orders")) {
            has_subscribed = engine.subscribe("orders", {.positions = {snapshot->position}}).has_value();
        }
        static_cast<void>(engine.wait());
        engine.poll([this](const Message& order) {
            const auto save = [&] {
                EXPECT_TRUE(engine.save_snapshot({"", "orders", order.epoch(), order.number() + 1}, {}));
            };
            has_bug ? save() : void();
            EXPECT_TRUE(results.set_cause(order.number()) && results.send(order.text()).accepted());
            has_bug ? void() : save();
        });
    }

    Engine& engine;
    bool has_bug;
    Publisher results = *engine.publish("results", {.submit = true, .service = "echo"});
    bool has_subscribed = false;
};

TEST(PlantedBug, ASnapshotBeforeItsResultsLosesAResult) {
    expect_found_and_repeated([](World& world, bool has_bug) {
        const std::vector<std::string> replicas = {"orders=service,copy", "results=store,copy"};
        world.start(with_journal(node("service"), replicas), [=](Engine& engine) { return Service{engine, has_bug}; });
        world.start(with_journal(node("copy"), replicas));
        const auto store = world.start(with_journal(node("store"), replicas), reader_of("results"));
        world.start(node("gateway"), [](Engine& engine) { return Counting(engine, "orders", {.submit = true}, 200); });
        suffer(world, {.kinds = BOWLINE_FAULT_PARTITION | BOWLINE_FAULT_CRASH,
                       .every = 100ms,
                       .longest = 300ms,
                       .keep_running = {"gateway", "store", "copy"}});
        return store->texts == numbers(200);
    });
}

/// Counts trades. The bug does not notice that it has missed some.
struct Position {
    void on_message(const Message& /*trade*/) { ++trades; }
    void on_event(const Event& event) {
        trades += event.kind == Kind::topic_gap && !has_bug ? event.last - event.first + 1 : 0;
    }

    bool has_bug;
    std::uint64_t trades = 0;
};

TEST(PlantedBug, IgnoringAGapMissesTrades) {
    expect_found_and_repeated([](World& world, bool has_bug) {
        Publisher trades = *world.start(node("feed")).engine().publish("trades", {.history_bytes = 64U << 10U});
        const auto risk = world.start(node("risk"), [=](Engine& engine) {
            reader_of("trades")(engine);
            return Position{has_bug};
        });
        world.start_random_faults({.keep_running = {"feed", "risk"}});
        for (int trade = 0; trade != 300; ++trade) {
            world.run_for(10ms);
            EXPECT_TRUE(trades.send(std::string(1000, 't')).accepted());
        }
        world.heal();
        world.run_for(10s);
        return risk->trades == 300;
    });
}

/// Books each trade under its number, and stores where to resume.
struct StoringClerk {
    enum class Bug : std::uint8_t { none, position_first, no_sync, books_at_exit };

    StoringClerk(Engine& engine, WorldStore its_store, Bug its_bug) : store(std::move(its_store)), bug(its_bug) {
        SubscribeOptions options{.from = From::first};
        if (TopicPosition stored{"feed", "trades"};
            std::istringstream(store.read("position")) >> stored.epoch >> stored.next) {
            options.positions = {stored};
        }
        EXPECT_TRUE(engine.subscribe("trades", options));
    }
    ~StoringClerk() { book(); }

    void on_message(const Message& trade) {
        unbooked.emplace_back(trade.text());
        if (bug == Bug::none || bug == Bug::no_sync) {
            book();
        }
        EXPECT_TRUE(store.write("position", std::to_string(trade.epoch()) + ' ' + std::to_string(trade.number() + 1)));
        if (bug == Bug::position_first) {
            book();
        }
    }
    void on_event(const Event& /*event*/) {}
    void book() {
        for (const std::string& trade : std::exchange(unbooked, {})) {
            EXPECT_TRUE(store.write(trade, "booked"));
        }
        if (bug != Bug::no_sync) {
            store.sync();
        }
    }

    WorldStore store;
    Bug bug;
    std::vector<std::string> unbooked;
};

template <StoringClerk::Bug kBug, bowline_fault kKind>
bool books_every_trade(World& world, bool has_bug) {
    const WorldStore store = world.store("clerk");
    world.start(node("feed"), [](Engine& engine) { return Counting(engine, "trades", {}, 300); });
    world.start(node("clerk"),
                [=](Engine& engine) { return StoringClerk(engine, store, has_bug ? kBug : StoringClerk::Bug::none); });
    suffer(world, {.kinds = kKind, .every = 100ms, .longest = 100ms, .keep_running = {"feed"}});
    world.stop("clerk");
    return std::ranges::all_of(numbers(300), [&](const std::string& trade) { return store.read(trade) == "booked"; });
}

TEST(PlantedBug, StoringThePositionFirstLosesATradeInACrashInsideAStep) {
    expect_found_and_repeated(books_every_trade<StoringClerk::Bug::position_first, BOWLINE_FAULT_CRASH_IN_STEP>);
}

TEST(PlantedBug, AMissingSyncLosesATradeInAPowerCut) {
    expect_found_and_repeated(books_every_trade<StoringClerk::Bug::no_sync, BOWLINE_FAULT_POWER_CUT_IN_STEP>);
}

TEST(PlantedBug, RelyingOnCleanupLosesTradesInACrash) {
    expect_found_and_repeated(books_every_trade<StoringClerk::Bug::books_at_exit, BOWLINE_FAULT_CRASH>);
}

}  // namespace
}  // namespace bowline::testing
