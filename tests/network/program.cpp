#include "tests/network/program.hpp"

#include <algorithm>
#include <cmath>
#include <cstring>
#include <limits>
#include <utility>

namespace bowline::network {

double Tally::wait_ms(double share, const std::string& receiver) const {
    std::vector<Duration> all;
    for (const auto& [name, its_waits] : waits) {
        if (receiver.empty() || name == receiver) {
            all.insert(all.end(), its_waits.begin(), its_waits.end());
        }
    }
    if (all.empty() || outstanding != 0 || missed != 0) {
        return std::numeric_limits<double>::infinity();
    }
    const auto found = all.begin() + static_cast<std::ptrdiff_t>(share * static_cast<double>(all.size() - 1));
    std::nth_element(all.begin(), found, all.end());
    return in_ms(*found);
}

void Program::step() {
    send();
    const bool is_held_back = floods || !due.empty() || to_archive != 0;
    const Duration longest = is_held_back ? 200us : 1s;
    static_cast<void>(engine.wait(rate != 0 ? std::min(longest, next_due - world.elapsed()) : longest));
    engine.poll(*this, 4096);
}

void Program::send() {
    const Duration now = world.elapsed();
    while (rate != 0 && next_due <= now) {
        add_message(next_due);
        const double uniform = static_cast<double>(world.random() >> 11U) * 0x1p-53;
        next_due += Duration(std::llround(-std::log(1 - uniform) / rate * 1e9));
    }
    for (;; due.pop_front()) {
        if (floods && due.empty()) {
            add_message(now);
        }
        if (due.empty()) {
            break;
        }
        std::memcpy(bytes.data(), &due.front(), sizeof(Duration));
        if (!(peer ? peer.send(bytes) : topic.send(bytes)).accepted()) {
            break;
        }
    }
    while (to_archive != 0 && archive.send(std::string(kLargeMessage, 'x')).accepted()) {
        --to_archive;
    }
}

void Program::add_message(Duration time) {
    due.push_back(time);
    tally.outstanding += readers;
}

void Program::on_message(const Message& message) {
    if (message.topic() == kArchive) {
        ASSERT_EQ(message.number(), ++replayed);
        return;
    }
    if (name.starts_with('r')) {
        return;  // a replica subscribes only to have a position for its snapshot
    }
    // A replicated topic keeps its numbers when another replica leads.
    const std::string sender(message.topic().empty() ? message.peer().name() : "a1");
    EXPECT_EQ(std::exchange(last_numbers[sender], message.number()) + 1, message.number()) << name;
    ++tally.messages[sender];
    --tally.outstanding;
    Duration was_due = {};
    std::memcpy(&was_due, message.bytes().data(), sizeof was_due);
    if (was_due >= tally.began) {
        tally.waits[name].push_back(world.elapsed() - was_due);
    }
}

void Program::on_event(const Event& event) {
    if (event.kind == Event::Kind::topic_gap) {
        const std::uint64_t count = event.last - event.first + 1;
        tally.missed += count;
        tally.outstanding -= static_cast<std::int64_t>(count);
        last_numbers["a1"] = event.last;
    }
    tally.takeovers += event.kind == Event::Kind::leadership_gained ? 1U : 0U;
}

}  // namespace bowline::network
