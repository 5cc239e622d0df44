#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "testing/scheduler.hpp"

namespace bowline::simulated {

/// The values behind a testing::WorldStore. They are not on the SimDisk, where a journal's sync of the whole file
/// system would hide a program's missing sync.
class Store {
public:
    void write(const std::string& key, std::string value) {
        unsynced_[key].push_back(std::exchange(values_[key], std::move(value)));
    }
    [[nodiscard]] std::string read(const std::string& key) const {
        const auto found = values_.find(key);
        return found != values_.end() ? found->second : "";
    }
    void sync() { unsynced_.clear(); }
    /// Each key keeps its synced value, its latest one, or any earlier one, each with the same chance.
    void cut_power(Scheduler& scheduler) {
        for (const auto& [key, earlier] : unsynced_) {
            if (const auto lot = scheduler.entropy() % 3; lot != 0) {
                values_[key] = earlier[lot == 1 ? 0 : scheduler.entropy() % earlier.size()];
            }
        }
        unsynced_.clear();
    }

private:
    std::map<std::string, std::string> values_;
    /// The values that each key has lost since the last sync.
    std::map<std::string, std::vector<std::string>> unsynced_;
};

}  // namespace bowline::simulated
