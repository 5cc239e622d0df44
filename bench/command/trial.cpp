#include "bench/command/trial.hpp"

#include <array>
#include <chrono>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <thread>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "bench/command/machine.hpp"
#include "bench/command/report.hpp"
#include "bench/command/trial_facts.hpp"
#include "bench/command/trial_kernel.hpp"
#include "bench/command/trial_node.hpp"
#include "engine/config/multicast.hpp"
#include "engine/observe/json_line.hpp"
#include "protocol/printable.hpp"
#include "protocol/settings_text.hpp"
#include "tools/cli/errors.hpp"
#include "tools/output/progress.hpp"
#include "tools/output/standard_error.hpp"
#include "tools/process/child_process.hpp"
#include "tools/process/stop_flag.hpp"

namespace bowline::tools {

namespace {

using Json = nlohmann::ordered_json;

/// A run of `bowline ping` or `bowline flood`.
struct TrialMeasurement {
    const char* name;
    const char* subcommand;
    const char* size;
    const char* rate = nullptr;
};
constexpr std::array<TrialMeasurement, 5> kTrialMeasurements = {{
    {"round trip, 64 B", "ping", "64"},
    {"round trip, 1 KiB", "ping", "1KiB"},
    {"round trip, 64 B, 10k/s", "ping", "64", "10k"},
    {"rate, 64 B", "flood", "64"},
    {"rate, 16 KiB", "flood", "16KiB"},
}};

constexpr std::array kTrialChecks = {"delivery", "sharing", "multicast", "switch_over"};

constexpr std::array kLossCounters = {"retransmits",        "spurious_retransmits", "timeouts",
                                      "device_rx_missed",   "device_rx_errors",     "device_tx_errors",
                                      "device_rx_no_buffer"};

/// What a child process has left behind.
struct StepOutcome {
    Json printed = Json::object();
    std::vector<std::string> log;
    std::string error;  ///< empty: it has succeeded
};

void print_step(std::string_view name, std::string_view text) {
    fmt::print("{:<25}{}\n", name, protocol::printable(text));
    std::fflush(stdout);
}

std::string measurement_text(const Json& result) {
    if (!result.contains("rtt_ns")) {
        return fmt::format("{}/s, {} of payload, {} of {} packets retransmitted",
                           human_count(result.value("msgs_per_s", 0.0)),
                           human_bits_per_s(result.value("payload_bits_per_s", 0.0)),
                           result.value("retransmits", std::uint64_t{0}), result.value("packets", std::uint64_t{0}));
    }
    std::string text;
    for (const char* name : {"p50", "p99", "p99.9", "max"}) {
        text += fmt::format("{}{} {}", text.empty() ? "" : "  ", name, human_ns(result.at("rtt_ns").value(name, 0.0)));
    }
    return text;
}

std::string loss_text(const Json& counters) {
    std::string text;
    for (const char* name : kLossCounters) {
        if (const auto count = counters.find(name); count != counters.end() && *count != 0) {
            text += fmt::format("{}{}={}", text.empty() ? "" : " ", name, count->dump());
        }
    }
    return text.empty() ? "none" : text;
}

/// Why a child has ended with a status other than 0. If the last line of its log says why, that line is removed.
std::string take_failure(int status, StepOutcome& outcome) {
    constexpr int kKilled = 128;
    if (status > kKilled) {
        return fmt::format("the process was ended by signal {} ({})", status - kKilled, strsignal(status - kKilled));
    }
    if (outcome.printed.contains("error") || outcome.log.empty()) {
        return outcome.printed.value("error", fmt::format("exit code {}", status));
    }
    std::string last = std::move(outcome.log.back());
    outcome.log.pop_back();
    return last;
}

class Trial {
public:
    explicit Trial(const TrialSetup& setup)
        : setup_(setup),
          side_(setup.is_responder ? "responder" : "initiator"),
          file_(setup.is_responder ? "nic-trial-responder.json" : "nic-trial.json"),
          log_path_(setup.scratch + "/step.err"),
          time_(fmt::format("{}ns", setup.time.ns())),
          wait_(fmt::format("{}ms", setup.device.wait_ms)) {
        const std::chrono::nanoseconds now = std::chrono::system_clock::now().time_since_epoch();
        report_["verdict"] = "unfinished";
        report_["error"] = nullptr;
        report_["when"] = engine::json_time(now.count(), engine::TimeDigits::microseconds);
        for (const char* check : kTrialChecks) {
            report_[check]["verdict"] = "not_checked";
        }
        report_["steps"] = Json::array();
        report_["initiator"] = nullptr;
        report_["responder"] = nullptr;
    }

    Result<void> run() {
        describe_machine();
        // Finds an unusable --output before the user has waited for the results.
        if (const Result<void> saved = write_json(report_, setup_.output, file_); !saved) {
            return usage_error(saved.error().message + "; choose another directory with --output");
        }
        for (const Json& warning : report_[side_]["warnings"]) {
            print_step("warning", warning.get<std::string>());
        }
        if (setup_.is_responder) {
            std::error_code ignored;  // a responder keeps a report only if it fails
            std::filesystem::remove(std::filesystem::path(setup_.output) / file_, ignored);
            respond();
            return has_failed() ? conclude() : Result<void>();
        }
        initiate();
        return conclude();
    }

private:
    [[nodiscard]] bool has_failed() const { return !report_.at("error").is_null(); }

    void describe_machine() {
        Json& own = report_[side_];
        own["version"] = run_child({setup_.bowline, "version", "--json"}, step_limit()).printed;
        own["machine"] = machine_facts({setup_.device.cpu});
        own["nic"] = nic_facts(setup_.config);
        own["settings"] = shareable_settings(setup_.config);
        own["warnings"] = machine_warnings({setup_.device.cpu});
        for (const std::string& warning : device_warnings(own["nic"].value("numa_node", -1), setup_.device.cpu)) {
            own["warnings"].push_back(warning);
        }
    }

    void respond() {
        const std::string facts = setup_.scratch + "/facts.json";
        std::ofstream(facts) << engine::json_line(report_[side_]);
        print_step("responding", fmt::format("to '{}' on {}; now start the trial on the other machine",
                                             setup_.device.peer, setup_.device.device));
        constexpr std::chrono::hours kUntilStopped(24 * 365);
        if (run_node("responder", {"respond", "--facts", facts, "--log", log_path_}, kUntilStopped)) {
            print_step("finished", "the other machine has the verdict and the report");
        } else {
            diagnose();
        }
    }

    void initiate() {
        print_step("waiting", fmt::format("for '{}' on {}, up to {}", setup_.device.peer, setup_.device.device,
                                          protocol::format_duration(protocol::Duration::ms(setup_.device.wait_ms))));
        if (run_node("delivery", {"check", "--time", time_}, step_limit())) {
            print_step("delivery", fmt::format("passed: {} messages came back once, in order and intact",
                                               report_["delivery"]["returned"].dump()));
        }
        for (const TrialMeasurement& measurement : kTrialMeasurements) {
            if (!has_failed()) {
                run_measurement(measurement);
            }
        }
        if (measure_tick_to_trade("tick to trade, plain", {})) {
            measure_tick_to_trade("tick to trade, desk", {"--desk", setup_.scratch + "/journal"});
        }
        check_sharing();
        check_multicast();
        check_switch_over();
        if (has_failed()) {
            diagnose();  // while the responder still answers probes
        }
        if (!report_["responder"].is_object()) {
            return;
        }
        report_["responder"].erase("counters");  // those from before the first step would show no loss
        if (!stop_requested()) {
            run_node("responder's counters", {"finish"}, step_limit());
        }
        for (const char* side : {"initiator", "responder"}) {
            if (report_[side].contains("counters")) {
                print_step(fmt::format("loss at the {}", side), loss_text(report_[side]["counters"]));
            }
        }
        judge_silent_kernel();
    }

    [[nodiscard]] std::string kernel_address() const {
        const Json& responder = report_.at("responder");
        return responder.is_object() ? responder.value("/nic/kernel_address"_json_pointer, "") : "";
    }

    void check_sharing() {
        if (has_failed() || kernel_address().empty() || !run_node("sharing", {"sharing"}, step_limit())) {
            return;
        }
        const Json& found = report_["sharing"];
        if (found.contains("flows_sent")) {
            print_step("sharing",
                       fmt::format("passed: the kernel at {} answers, and the node has heard {} of {} flows",
                                   kernel_address(), found["flows_arrived"].dump(), found["flows_sent"].dump()));
        } else if (found["verdict"] == "passed") {
            print_step("sharing", fmt::format("passed: the kernel at {} answers", kernel_address()));
        }
    }

    /// A firewall can be the reason, too. The responder's node has ended by now.
    void judge_silent_kernel() {
        const auto address = protocol::wire::IpAddress::parse(kernel_address());
        if (has_failed() || !address || report_["sharing"].value("kernel_answers", true)) {
            return;
        }
        if (!kernel_answers(*address, setup_.config.port, [] {})) {
            return print_step("sharing", fmt::format("not checked: the kernel at {} never answers", kernel_address()));
        }
        report_["sharing"]["verdict"] = "failed";
        StepOutcome outcome;
        outcome.error = fmt::format("the kernel at {} answers only while no node runs there", kernel_address());
        record("sharing", outcome);
    }

    void check_multicast() {
        if (!has_failed() && engine::uses_multicast(setup_.config) &&
            run_node("multicast", {"multicast"}, step_limit())) {
            print_step("multicast", "passed: a topic has travelled by multicast in both directions");
        }
    }

    void check_switch_over() {
        if (has_failed() || !report_[side_]["nic"].contains("members")) {
            return;
        }
        const std::string ready = setup_.scratch + "/ready";
        std::jthread prompter([&](const std::stop_token& stop) {
            for (std::error_code ignored; !stop.stop_requested();
                 std::this_thread::sleep_for(std::chrono::milliseconds(20))) {
                if (std::filesystem::exists(ready, ignored)) {
                    return print_step("switch-over",
                                      "pull the cable of this machine's first member now. If nothing "
                                      "happens, put it back and pull the other");
                }
            }
        });
        if (!run_node("switch-over", {"bond", "--time", time_, "--ready", ready}, step_limit())) {
            return;
        }
        const Json& found = report_["switch_over"];
        print_step("switch-over", found["verdict"] != "passed"
                                      ? "not checked: the active member has kept its link"
                                      : fmt::format("passed: no message was lost, and the longest pause was {}",
                                                    human_ns(found.value("pause_ns", 0.0))));
    }

    /// Runs `trial-node`, and adds what it has found to the report. Returns whether it has succeeded.
    bool run_node(const char* name, CommandLine words, std::chrono::milliseconds limit) {
        const StepOutcome outcome = run_internal("trial-node", std::move(words), limit);
        for (const char* part : {"delivery", "sharing", "multicast", "switch_over", "initiator", "responder"}) {
            if (outcome.printed.contains(part)) {
                report_[part].update(outcome.printed.at(part));
            }
        }
        return record(name, outcome);
    }

    void run_measurement(const TrialMeasurement& measurement) {
        CommandLine words = {setup_.bowline, measurement.subcommand, setup_.device.peer, "--json"};
        words.insert(words.end(), {"--size", measurement.size, "--time", time_, "--wait", wait_});
        if (measurement.rate != nullptr) {
            words.insert(words.end(), {"--rate", measurement.rate});
        }
        StepOutcome outcome = run_engine(words, step_limit());
        // ping and flood advise starting `bowline echo` or `bowline sink`, which a trial does not use.
        if (const std::size_t advice = outcome.error.find("; does `bowline "); advice != std::string::npos) {
            outcome.error.replace(advice, std::string::npos, "; check the link, and what the responder has printed");
        }
        if (record(measurement.name, outcome)) {
            report_["steps"].back()["result"] = outcome.printed;
            print_step(measurement.name, measurement_text(outcome.printed));
        }
    }

    /// Returns whether there is a result.
    bool measure_tick_to_trade(const char* name, CommandLine words) {
        if (has_failed()) {
            return false;
        }
        words.insert(words.end(), {"--time", time_});
        StepOutcome outcome;
        if (report_["responder"].contains("plays_exchange")) {
            outcome = run_internal("trial-trader", std::move(words), step_limit());
        } else {
            outcome.printed["not_measured"] = "the responder has an older version of Bowline";
        }
        if (!record(name, outcome)) {
            return false;
        }
        if (const std::string reason = outcome.printed.value("not_measured", ""); !reason.empty()) {
            report_["steps"].back()["not_measured"] = reason;
            print_step(name, "not measured: " + reason);
            return false;
        }
        report_["steps"].back()["result"] = outcome.printed;
        const std::uint64_t lost = outcome.printed.value("lost", std::uint64_t{0});
        print_step(name, measurement_text(outcome.printed) + (lost == 0 ? "" : fmt::format("  ticks lost {}", lost)));
        return true;
    }

    /// Adds a step to the report. Returns whether it has succeeded.
    bool record(const char* name, const StepOutcome& outcome) {
        Json& step = report_["steps"].emplace_back();
        step["name"] = name;
        step["log"] = outcome.log;
        if (outcome.error.empty()) {
            return true;
        }
        step["error"] = outcome.error;
        if (!has_failed()) {
            report_["error"] = outcome.error;
        }
        print_step(name, stop_requested() ? "interrupted" : "FAILED");
        for (const std::string& line : outcome.log) {
            say("{}\n", line);
        }
        return false;
    }

    void diagnose() {
        if (stop_requested()) {
            return;
        }
        const Json checks =
            run_engine({setup_.bowline, "doctor", "--json"}, step_limit()).printed.value("checks", Json::array());
        report_[side_]["doctor"] = checks;
        for (const Json& check : checks) {
            if (check.at("verdict") == "stops" || check.at("verdict") == "unreachable") {
                const std::string fix = check.value("mend", "");
                print_step("doctor", check.value("check", "") + ": " + check.value("reason", "") +
                                         (fix.empty() ? "" : " -> " + fix));
            }
        }
    }

    Result<void> conclude() {
        report_["verdict"] = !has_failed() ? "passed" : stop_requested() ? "unfinished" : "failed";
        print_step("verdict", report_.value("verdict", ""));
        const Result<void> saved = write_json(report_, setup_.output, file_);
        print_step("report", saved ? fmt::format("{}/{}: please attach it to an issue", setup_.output, file_)
                                   : saved.error().message);
        return has_failed() ? system_error(report_.value("error", "")) : saved;
    }

    /// Only a process that hangs takes this long: the children have time limits of their own.
    [[nodiscard]] std::chrono::milliseconds step_limit() const {
        return std::chrono::minutes(10) +
               std::chrono::milliseconds(3 * setup_.device.wait_ms + setup_.time.ns() / 1'000'000);
    }

    [[nodiscard]] StepOutcome run_internal(const char* subcommand, CommandLine words,
                                           std::chrono::milliseconds limit) const {
        words.insert(words.begin(),
                     {std::filesystem::read_symlink("/proc/self/exe").string(), setup_.bowline, subcommand});
        words.insert(words.end(), {"--wait", wait_});
        return run_engine(std::move(words), limit);
    }

    [[nodiscard]] StepOutcome run_engine(CommandLine words, std::chrono::milliseconds limit) const {
        words.insert(words.end(), setup_.device.node_options.begin(), setup_.device.node_options.end());
        return run_child(words, limit);
    }

    [[nodiscard]] StepOutcome run_child(const CommandLine& command, std::chrono::milliseconds limit) const {
        const std::string out = setup_.scratch + "/step.out";
        StepOutcome outcome;
        Result<ChildProcess> child = ChildProcess::start(command, out, log_path_);
        if (!child) {
            outcome.error = child.error().message;
            return outcome;
        }
        const Result<int> status = child->wait(limit);
        child->stop(std::chrono::seconds(10));
        outcome.log = log_tail(log_path_);
        // Some drivers print to standard output too.
        std::ifstream lines(out);
        for (std::string line; std::getline(lines, line);) {
            if (Json printed = Json::parse(line, nullptr, false); printed.is_object()) {
                outcome.printed = std::move(printed);
            }
        }
        if (!status || *status != 0) {
            outcome.error = status ? take_failure(*status, outcome) : status.error().message;
        }
        return outcome;
    }

    const TrialSetup& setup_;
    const char* side_;  // this machine's field of the report
    const char* file_;
    std::string log_path_;  // standard error of the running child
    std::string time_;
    std::string wait_;
    Json report_;
};

}  // namespace

Result<void> run_trial(const TrialSetup& setup) {
    if (setup.config.message_max < kTrialMessageMax) {
        return usage_error(fmt::format("the trial sends messages of up to {0}: add -o message_max={0} on both machines",
                                       protocol::format_size(kTrialMessageMax)));
    }
    if (setup.config.views == Config::Views::etcd || setup.config.views == Config::Views::external) {
        return usage_error("the trial needs a fixed peer: leave out the setting `views`, and those for etcd");
    }
    return Trial(setup).run();
}

}  // namespace bowline::tools
