#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <string>
#include <vector>

namespace bowline::engine {

/// Chooses which of a changing set of things, such as topics, get series of their own: at most `limit`, first come,
/// first served. One that has been chosen stays chosen for as long as it exists.
class SeriesLimit {
public:
    using Time = std::chrono::steady_clock::time_point;
    /// How long the place of one that has disappeared is reserved, so that a subscriber keeps it over a restart. The
    /// reservation ends early if all that exist would then have a place.
    static constexpr std::chrono::minutes kReserved{10};

    explicit SeriesLimit(std::size_t limit) : limit_(limit) {}

    /// Tells the names of all that exist now, each once. Free places go to the earliest in the list.
    void update(const std::vector<std::string>& names, Time now);
    [[nodiscard]] bool is_chosen(const std::string& name) const { return last_seen_.contains(name); }

private:
    std::size_t limit_;
    std::map<std::string, Time> last_seen_;  ///< of the chosen
};

}  // namespace bowline::engine
