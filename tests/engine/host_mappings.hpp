#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <fstream>
#include <ios>
#include <sstream>
#include <string>
#include <vector>

namespace bowline::tests {

/// Memory that this process shares with a neighbour.
struct HostMapping {
    std::uintptr_t begin = 0;
    std::uintptr_t end = 0;
    std::string rights;  ///< such as "rw-s"
};

inline std::vector<HostMapping> host_mappings() {
    std::vector<HostMapping> mappings;
    std::ifstream maps("/proc/self/maps");
    for (std::string line; std::getline(maps, line);) {
        if (line.find("memfd:bowline-host") != std::string::npos) {
            HostMapping& mapping = mappings.emplace_back();
            char dash = 0;
            std::istringstream(line) >> std::hex >> mapping.begin >> dash >> mapping.end >> mapping.rights;
        }
    }
    return mappings;
}

/// "r--s" in a neighbour's log, "rw-s" in other shared memory, and else "private".
inline std::string place_of(const std::byte* bytes) {
    const auto address = std::bit_cast<std::uintptr_t>(bytes);
    for (const HostMapping& mapping : host_mappings()) {
        if (mapping.begin <= address && address < mapping.end) {
            return mapping.rights;
        }
    }
    return "private";
}

}  // namespace bowline::tests
