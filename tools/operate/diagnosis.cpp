#include "tools/operate/diagnosis.hpp"

#include <algorithm>
#include <cstdio>
#include <string_view>
#include <utility>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "engine/observe/json_line.hpp"
#include "protocol/printable.hpp"
#include "tools/operate/alerts.hpp"

namespace bowline::tools {

namespace {

using protocol::printable;

constexpr std::string_view kLongestCheck = "privilege and driver";
constexpr std::string_view kLongestPeerCheck = "peer : handshake";

}  // namespace

Diagnosis::Diagnosis(bool json, const Config& config) : json_(json), width_(kLongestCheck.size()) {
    for (const PeerConfig& peer : config.peers) {
        width_ = std::max(width_, kLongestPeerCheck.size() + peer.name.size());
    }
}

void Diagnosis::add(Finding finding) {
    show(finding);
    findings_.push_back(std::move(finding));
}

void Diagnosis::add(const Findings& findings) {
    for (const Finding& finding : findings) {
        add(finding);
    }
}

void Diagnosis::show(const Finding& finding) const {
    if (json_) {
        return;
    }
    fmt::print("{:<11}  {:<{}}  {}\n", to_string(finding.verdict), printable(finding.check), width_,
               printable(finding.reason) + (finding.alert.empty() ? "" : " (" + finding.alert + ")"));
    if (!finding.mend.empty()) {
        fmt::print("{:<11}  {:<{}}  -> {}\n", "", "", width_, printable(finding.mend));
    }
    std::fflush(stdout);
}

void Diagnosis::keep(const Findings& findings) { findings_.insert(findings_.end(), findings.begin(), findings.end()); }

std::ptrdiff_t Diagnosis::count(Verdict verdict) const {
    return std::ranges::count(findings_, verdict, &Finding::verdict);
}

void Diagnosis::finish() const {
    if (!json_) {
        fmt::print("An engine {} here: {} of {} checks stop it, {} slow it, {} keep it from a peer.\n",
                   stops() ? "would not start" : "would start", count(Verdict::stops), findings_.size(),
                   count(Verdict::slows), count(Verdict::unreachable));
        if (const std::ptrdiff_t alerts = std::ranges::count_if(findings_, &Finding::is_present_alert); alerts != 0) {
            fmt::print("The running node has {} alert{}: see docs/operate/MONITORING.md.\n", alerts,
                       alerts == 1 ? "" : "s");
        }
        return;
    }
    fmt::print("{}\n", engine::json_line({{"starts", !stops()}, {"checks", findings_json(findings_)}}));
}

}  // namespace bowline::tools
