#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "journal/time_slice.hpp"

namespace bowline::journal {

/// The logs of which retention keeps only the name of their folder, and the time until which it has nothing to do for
/// them. Pure. Thread: that of the FolderRetention.
class WaitingLogs {
public:
    void add(std::string name, std::uint64_t until_ns) { logs_.insert_or_assign(std::move(name), until_ns); }
    /// Removes and returns the names that differ from `name` at most in their id.
    std::vector<std::string> take_namesakes(std::string_view name);
    /// Ends every wait.
    void make_all_due();

    /// Goes on through the names, and returns the next one that is due. Returns nothing at the end, after which it
    /// begins again, or when `slice` is over.
    std::optional<std::string> next_due(std::uint64_t now_ns, const TimeSlice& slice);
    /// Whether next_due() has begun, and has not reached the end.
    [[nodiscard]] bool is_searching() const { return !last_seen_.empty(); }

private:
    std::map<std::string, std::uint64_t, std::less<>> logs_;
    std::string last_seen_;
};

}  // namespace bowline::journal
