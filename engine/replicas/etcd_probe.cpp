#include "engine/replicas/etcd_probe.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "engine/config/etcd.hpp"
#include "os/wall_clock.hpp"
#include "protocol/printable.hpp"

namespace bowline::engine {

namespace {

constexpr std::int64_t kProbeEverySeconds = 60;
constexpr std::int64_t kProbeAgainAfterSeconds = 5;

}  // namespace

EtcdProbe::EtcdProbe(const Config& config, protocol::LogSink log, Report report, const TaskPlace& place)
    : config_(config),
      log_(std::move(log)),
      report_(std::move(report)),
      http_(config),
      gateway_(config, http_),
      task_(place, {.name = "bowline-probe"}) {
    task_.start([this] { return step(); });
}

EtcdProbe::~EtcdProbe() {
    http_.interrupt();
    task_.end();
}

Task::Pause EtcdProbe::step() {
    task_.alarm().arm();
    // The node's start has just made connections, and may be followed by those of many others.
    if (std::exchange(pause_s_, kProbeEverySeconds) == 0) {
        return {protocol::Duration::s(kProbeAgainAfterSeconds)};
    }
    Risks risks;
    for (const etcd::CertificateFile& file : etcd::read_certificates(config_)) {
        judge(file.validity, fmt::format("the certificate in {} (`{}`)", protocol::printable(file.path), file.key),
              risks);
    }
    for (const std::string& endpoint : etcd_endpoints(config_)) {
        try_endpoint(endpoint, risks);
    }
    if (http_.interrupted()) {
        return {};
    }
    std::vector<std::string> sentences;
    for (const auto& [subject, sentence] : risks) {
        if (!reported_.contains(subject)) {
            log_(protocol::LogLevel::warning, sentence);
        }
        sentences.push_back(sentence);
    }
    if (risks.empty() && !reported_.empty()) {
        log_(protocol::LogLevel::info, "every etcd member takes a new connection again, and no certificate is due");
    }
    reported_ = std::move(risks);
    report_(std::move(sentences));
    return {protocol::Duration::s(pause_s_)};
}

void EtcdProbe::try_endpoint(const std::string& endpoint, Risks& risks) {
    gateway_.use(endpoint);
    const Result<control::StoreVersion> answer = gateway_.version();
    http_.hang_up();
    int& failures = failures_[endpoint];
    failures = answer ? 0 : std::min(failures + 1, 2);
    if (failures == 1) {  // it may be restarting
        pause_s_ = std::min(pause_s_, kProbeAgainAfterSeconds);
    } else if (!answer) {
        risks[endpoint] = fmt::format("a failover could not use the etcd member {}, where a new connection fails: {}",
                                      endpoint, answer.error().message);
    } else if (endpoint.starts_with("https:") && gateway_.certificate()) {
        judge(*gateway_.certificate(), "the certificate of the etcd member " + endpoint, risks);
    }
}

void EtcdProbe::judge(const etcd::Validity& validity, const std::string& what, Risks& risks) {
    const std::int64_t now_s = os::unix_time_ns() / 1'000'000'000;
    const std::int64_t left_s = validity.ends_s - now_s;
    if (left_s < 0) {
        risks[what + " has expired"] = what + " has expired, so a failover that needs a new connection fails; renew it";
    } else if (now_s >= validity.renewal_due_s()) {
        const std::string left = left_s >= 2 * 86'400 ? fmt::format("{} days", left_s / 86'400)
                                 : left_s >= 2 * 3600 ? fmt::format("{} hours", left_s / 3600)
                                                      : fmt::format("{} s", left_s);
        risks[what] = fmt::format("{} expires in {}, and failovers need it; renew it", what, left);
    }
    for (const std::int64_t change_s : {validity.renewal_due_s(), validity.ends_s + 1}) {
        pause_s_ = change_s > now_s ? std::min(pause_s_, change_s - now_s) : pause_s_;
    }
}

}  // namespace bowline::engine
