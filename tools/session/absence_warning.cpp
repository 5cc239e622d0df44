#include "tools/session/absence_warning.hpp"

#include <algorithm>
#include <cstddef>
#include <map>
#include <utility>

#include <fmt/format.h>

#include "tools/session/node_kind.hpp"
#include "tools/session/session.hpp"
#include "tools/support/system.hpp"

namespace bowline::tools {

namespace {

constexpr std::chrono::seconds kWarnOfAbsenceAfter(5);
/// A node that discovers its peers may be alone on purpose, so a short command does not warn of that.
constexpr std::chrono::seconds kWarnOfNobodyAfter(1);

std::string advice_on_absence(const Engine& node, const Config& config) {
    if (config.views == Config::Views::etcd) {
        return fmt::format("Check that each peer is running and reachable, with the same `etcd` and the cluster '{}'",
                           config.cluster);
    }
    if (uses_device(config, "host")) {
        return fmt::format("Check that each peer is running in the same host group as this node ({})", node.describe());
    }
    return fmt::format(
        "Check that each peer is running, on the same network, with this node ('{}', {}) among its peers", config.name,
        own_address_text(config));
}

/// A node that plays a capture without waiting for subscribers needs no peer.
bool is_backtest(const Config& config) {
    return std::ranges::any_of(config.ingests, [&](const IngestConfig& it) {
        return !it.capture.empty() && it.wait_for == 0 && (it.node.empty() || it.node == config.name);
    });
}

std::string list_of_absent(const std::map<std::string, std::string>& absent) {
    constexpr std::size_t kListedMax = 16;
    std::string list;
    std::size_t listed = 0;
    for (const auto& [name, address] : absent) {
        if (listed++ == kListedMax) {
            return fmt::format("{} and {} more", list, absent.size() - kListedMax);
        }
        list += fmt::format("{}'{}'{}", list.empty() ? "" : ", ", name,
                            address.empty() ? "" : fmt::format(" ({})", address));
    }
    return list;
}

}  // namespace

AbsenceWarning::AbsenceWarning(Engine& engine, const Config& config, std::string only)
    : engine_(engine),
      only_(std::move(only)),
      advice_(advice_on_absence(engine, config) + advice_on_shared_interface(config, ". ")),
      expects_company_(discovers_peers(config) && !is_backtest(config)),
      thread_(start_thread([this, ended = warns_at_end_.get_future().share()] {
          if (ended.wait_for(kWarnOfAbsenceAfter) == std::future_status::timeout || ended.get()) {
              try_allocating([this] { warn(); });
          }
      })) {}

void AbsenceWarning::end(bool warns) {
    if (thread_.joinable()) {
        warns_at_end_.set_value(warns);
        thread_.join();
    }
}

void AbsenceWarning::warn() const {
    Result<Health> health = engine_.health();
    if (!health) {
        return;
    }
    std::map<std::string, std::string>& absent = health->unseen_peers;
    std::erase_if(absent, [this](const auto& peer) { return !only_.empty() && peer.first != only_; });
    const std::string& trouble = health->device_error;
    const std::string advice = trouble.empty() ? advice_ : fmt::format("The device has a problem: {}", trouble);
    if (absent.size() == 1) {
        engine_.log(Config::LogLevel::warning,
                    fmt::format("peer {} has not come up. {}", list_of_absent(absent), advice));
    } else if (!absent.empty()) {
        engine_.log(Config::LogLevel::warning,
                    fmt::format("peers {} have not come up. {}", list_of_absent(absent), advice));
    } else if (expects_company_ && !health->has_seen_peer &&
               std::chrono::steady_clock::now() - start_ >= kWarnOfNobodyAfter) {
        engine_.log(Config::LogLevel::warning, fmt::format("no peer has come up. {}", advice));
    }
}

}  // namespace bowline::tools
