#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace bowline::tools {

/// The result of one `bowline doctor` check.
struct Finding {
    enum class Verdict : std::uint8_t {
        good,
        slows,        ///< the engine works, but slower or with more jitter
        unreachable,  ///< the engine starts but cannot reach this peer
        stops,        ///< the engine cannot start
        alert,        ///< the running node has another problem for which there is an alert
        earlier,      ///< it has had one since its start
    };

    [[nodiscard]] bool is_present_alert() const { return !alert.empty() && verdict != Verdict::earlier; }

    std::string check;  ///< `hugepages`, `link`, `peer b: arp`
    Verdict verdict = Verdict::good;
    std::string reason;      ///< human-readable observation
    std::string mend;        ///< command or setting that fixes it; empty: none needed or available
    std::string alert = {};  ///< the rule of monitoring/alerts.yml with this condition, if any
};
using Findings = std::vector<Finding>;
using Verdict = Finding::Verdict;

constexpr const char* to_string(Finding::Verdict verdict) {
    switch (verdict) {
        case Finding::Verdict::good:
            return "good";
        case Finding::Verdict::slows:
            return "slows";
        case Finding::Verdict::unreachable:
            return "unreachable";
        case Finding::Verdict::stops:
            return "stops";
        case Finding::Verdict::alert:
            return "alert";
        case Finding::Verdict::earlier:
            return "earlier";
    }
    return "?";
}

}  // namespace bowline::tools
