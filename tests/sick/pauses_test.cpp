// Each lasting fault hits a follower and the leader of two, three and five replicas. The table of pauses in the manual
// has the bounds. A failure prints the row as it should now be.
#include <algorithm>
#include <array>
#include <fstream>
#include <sstream>

#include "tests/sick/desk.hpp"

namespace bowline::sick {
namespace {

constexpr Duration kFaultLasts = 4s;
constexpr double kUsualWaitMs = 25;
constexpr std::array kSteps = {2, 15, 30, 60, 150, 300, 400, 600, 1000, 1500, 2000, 3000};

struct LastingFault {
    const char* name;   ///< of the test
    const char* title;  ///< of its row
    std::function<void(Desk&, const std::string& node)> begin;
    bool keeps_pausing = false;
};

std::function<void(Desk&, const std::string&)> of_kind(bowline_fault kind, Duration time = {}) {
    return [=](Desk& desk, const std::string& node) { desk.begin(kind, node, time); };
}

/// An empty name stands for the node.
std::function<void(Desk&, const std::string&)> on_links(testing::FaultSpec fault, const std::string& from,
                                                        const std::string& to) {
    return [=](Desk& desk, const std::string& node) mutable {
        fault.nodes = {from.empty() ? node : from};
        fault.others = {to.empty() ? node : to};
        desk["gateway"].order_bytes = fault.bits_per_second != 0 ? 1000 : 64;
        desk.world.begin_fault(fault);
    };
}

std::function<void(Desk&, const std::string&)> reading(std::size_t poll_limit, Duration step) {
    return [=](Desk& desk, const std::string& node) {
        EXPECT_TRUE(desk[node].engine.subscribe("orders", {.from = From::first}));
        desk[node].poll_limit = poll_limit;
        desk.begin(BOWLINE_FAULT_SLOW_PROGRAM, node, step);
    };
}

std::vector<LastingFault> lasting_faults() {
    const testing::FaultSpec cut{.kind = BOWLINE_FAULT_ONE_WAY_CUT};
    const testing::FaultSpec narrow{.kind = BOWLINE_FAULT_SLOW_LINK, .bits_per_second = 500'000, .buffer_bytes = 8000};
    return {
        {"stop", "It stops cleanly", of_kind(BOWLINE_FAULT_RESTART)},
        {"crash", "It crashes", of_kind(BOWLINE_FAULT_CRASH)},
        {"pause", "It is suspended", of_kind(BOWLINE_FAULT_PAUSE)},
        {"pauses", "It stands still for 400 ms in every 500", [](Desk&, const std::string&) {}, true},
        {"stuck_program", "Its program does not poll", of_kind(BOWLINE_FAULT_STUCK_PROGRAM)},
        {"stuck_handler", "Its program polls every 5 ms, but takes no messages", reading(0, 5ms)},
        {"slow_handler", "Its program takes one message every 20 ms", reading(1, 20ms)},
        {"full_disk", "Its disk is full", of_kind(BOWLINE_FAULT_FULL_DISK)},
        {"slow_disk", "Its disk takes 200 ms for each write", of_kind(BOWLINE_FAULT_SLOW_DISK, 200ms)},
        {"isolation", "It reaches nothing", of_kind(BOWLINE_FAULT_PARTITION)},
        {"data_cut", "It reaches only etcd", of_kind(BOWLINE_FAULT_DATA_CUT)},
        {"etcd_cut", "It reaches all but etcd", of_kind(BOWLINE_FAULT_ETCD_CUT)},
        {"cut_out", "All its packets are lost", on_links(cut, "", "*")},
        {"cut_in", "All packets to it are lost", on_links(cut, "*", "")},
        {"cut_to_gateway", "Its packets to the only gateway are lost", on_links(cut, "", "gateway")},
        {"cut_from_gateway", "The only gateway's packets to it are lost", on_links(cut, "gateway", "")},
        {"loss_out", "A tenth of its packets is lost", on_links({.kind = BOWLINE_FAULT_LOSS, .share = 0.1}, "", "*")},
        {"heavy_loss", "Four tenths of the packets from and to it are lost",
         [](Desk& desk, const std::string& node) {
             on_links({.kind = BOWLINE_FAULT_LOSS, .share = 0.4}, "", "*")(desk, node);
             on_links({.kind = BOWLINE_FAULT_LOSS, .share = 0.4}, "*", "")(desk, node);
         }},
        {"narrow_out", "Its link sends at half the orders' rate", on_links(narrow, "", "*")},
        {"narrow_in", "Its link receives at half the orders' rate", on_links(narrow, "*", "")},
    };
}

struct Cell {
    double longest_ms = 0;
    bool lasts = false;  ///< orders still wait at the end

    [[nodiscard]] std::string text() const {
        const auto* const step = std::lower_bound(kSteps.begin(), kSteps.end(), longest_ms);
        return (step != kSteps.end() ? std::to_string(*step) : "4000") + (lasts ? " †" : "");
    }
};

Cell measure(const LastingFault& fault, std::size_t replicas, const std::string& node) {
    Desk desk(replicas);
    fault.begin(desk, node);
    Cell cell;
    for (Duration passed = {}; passed < kFaultLasts; passed += 500ms) {
        const double paused_ms = fault.keeps_pausing ? desk.pause(node, 400ms) : desk.longest_wait_in(400ms);
        const double wait_ms = std::max(paused_ms, desk.longest_wait_in(100ms));
        cell = {std::max(cell.longest_ms, wait_ms), wait_ms > kUsualWaitMs};
    }
    return cell;
}

std::vector<Cell> documented(const std::string& title) {
    std::ifstream page(BOWLINE_PAGE_OF_PAUSES);
    const std::string start = "| " + title + " |";
    std::vector<Cell> cells;
    for (std::string line; std::getline(page, line);) {
        std::istringstream rest(line.starts_with(start) ? line.substr(start.size()) : "");
        for (std::string cell; std::getline(rest, cell, '|');) {
            cells.push_back({std::stod(cell), cell.find("†") != std::string::npos});
        }
    }
    return cells;
}

class Pauses : public ::testing::TestWithParam<std::size_t> {};

// Guards R51, R52, R53, R54.
TEST_P(Pauses, AreThoseOfTheManual) {
    const LastingFault fault = lasting_faults().at(GetParam());
    std::vector<Cell> cells;
    std::string row = std::string("| ") + fault.title + " |";
    for (const char* const node : {"r2", "r1"}) {
        for (const std::size_t replicas : {2U, 3U, 5U}) {
            row += " " + cells.emplace_back(measure(fault, replicas, node)).text() + " |";
        }
    }
    const auto is_within = [](const Cell& cell, const Cell& bound) {
        return cell.longest_ms <= bound.longest_ms && (!cell.lasts || bound.lasts);
    };
    const std::vector<Cell> bounds = documented(fault.title);
    EXPECT_TRUE(std::equal(cells.begin(), cells.end(), bounds.begin(), bounds.end(), is_within)) << row;
}

INSTANTIATE_TEST_SUITE_P(Each, Pauses, ::testing::Range<std::size_t>(0, lasting_faults().size()),
                         [](const auto& it) { return std::string(lasting_faults().at(it.param).name); });

}  // namespace
}  // namespace bowline::sick
