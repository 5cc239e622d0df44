#pragma once

// The devices of the API's tests: DPDK's if the build has it. The builds with sanitizers have not, since EAL excludes
// them.

#include <string>

#include "tests/tools/scratch_folder.hpp"

namespace bowline::tests {

#ifdef BOWLINE_DPDK
inline constexpr bool kHasDpdk = true;
#else
inline constexpr bool kHasDpdk = false;
#endif

/// One on which nobody answers.
inline std::string lonely_device() {
    if (kHasDpdk) {
        return "null";
    }
    static const tools::ScratchFolder folder;
    return "host:" + folder.path();
}

/// One end of a link between two processes. `role` is that of a memif.
inline std::string paired_device(const std::string& folder, const std::string& role = "auto") {
    return kHasDpdk ? "memif:" + folder + "/m,role=" + role : "host:" + folder;
}

}  // namespace bowline::tests
