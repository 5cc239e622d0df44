#include <algorithm>
#include <chrono>
#include <cstdio>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include <fmt/chrono.h>
#include <fmt/format.h>
#include <nlohmann/json.hpp>
#include <poll.h>
#include <unistd.h>

#include "engine/observe/json_line.hpp"
#include "os/local_time.hpp"
#include "protocol/joined.hpp"
#include "tools/cli/command.hpp"
#include "tools/cli/options.hpp"
#include "tools/operate/alerts.hpp"
#include "tools/operate/answer_fields.hpp"
#include "tools/operate/node_choice.hpp"
#include "tools/operate/node_sample.hpp"
#include "tools/operate/stat_rows.hpp"
#include "tools/operate/stat_screen.hpp"
#include "tools/operate/topic_tables.hpp"
#include "tools/process/stop_flag.hpp"

namespace bowline::tools {

namespace {

using Json = nlohmann::ordered_json;
using Clock = std::chrono::steady_clock;

constexpr std::chrono::seconds kRefreshPatience{2};  // key presses can be delayed this long
constexpr std::chrono::seconds kPrintPatience{10};

struct StatOptions {
    NodeChoice node;
    std::string sort = "name";
    Duration interval = Duration::s(1);
    bool once = false;
    bool json = false;
};

// Polls the node and tracks the changes between replies.
class Watch {
public:
    Watch(std::string path, std::chrono::seconds patience) : path_(std::move(path)), patience_(patience) {}

    Result<void> look() {
        Result<NodeSample> sample = sample_node(path_, patience_);
        if (!sample) {
            *this = Watch(path_, patience_);  // restart the rates
            return sample.error();
        }
        const NodeSample before = std::exchange(latest_, *std::move(sample));
        const double seconds = std::chrono::duration<double>(latest_.time - before.time).count();
        rates_ = node_rates(before.answers, latest_.answers, seconds);
        rows_ = stat_rows(section(before.answers, "peers"), peers(), seconds);
        add_submissions(rows_, rates_);

        if (marks_.empty() || latest_.time - marks_.back().time >= kAlertSpan) {
            marks_.push_back(latest_);
        }
        if (marks_.size() > 2) {
            marks_.pop_front();
        }
        alerts_ = find_alerts(marks_.front(), latest_);
        return {};
    }
    [[nodiscard]] std::vector<StatRow> rows(StatOrder order) const {
        std::vector<StatRow> rows = rows_;
        sort_rows(rows, order);
        return rows;
    }
    /// See node_rates().
    [[nodiscard]] const Json& topics() const { return rates_; }
    [[nodiscard]] const Findings& alerts() const { return alerts_; }
    [[nodiscard]] std::string node() const { return peers().value("node", "?"); }
    [[nodiscard]] std::uint64_t view() const { return count(peers(), "view"); }

private:
    [[nodiscard]] const Json& peers() const { return section(latest_.answers, "peers"); }

    std::string path_;
    std::chrono::seconds patience_;
    NodeSample latest_;
    std::deque<NodeSample> marks_;  ///< the last two that are kAlertSpan apart, however short the interval is
    std::vector<StatRow> rows_;
    Json rates_ = Json::object();
    Findings alerts_;
};

std::chrono::milliseconds ms_of(Duration duration) { return std::chrono::milliseconds(duration.ns() / 1'000'000); }

// Non-terminal output: one table or object after one interval, or a JSON object after every interval.
Result<void> print(Watch& watch, const StatOptions& options, StatOrder order) {
    if (const Result<void> looked = watch.look(); !looked) {
        return looked.error();
    }
    while (!stop_requested()) {
        if (::poll(nullptr, 0, static_cast<int>(ms_of(options.interval).count())) != 0) {
            break;  // interrupted by a signal
        }
        if (const Result<void> looked = watch.look(); !looked) {
            return looked.error();
        }
        const std::vector<StatRow> rows = watch.rows(order);
        if (options.json) {
            Json line = {{"node", watch.node()}, {"view", watch.view()}, {"peers", stat_json(rows)}};
            line.update(watch.topics());
            if (!watch.alerts().empty()) {
                line["alerts"] = findings_json(watch.alerts());
            }
            fmt::print("{}\n", engine::json_line(line));
        } else {
            fmt::print("{}{}{}", stat_text(rows), alerts_text(watch.alerts()), topic_rates_text(watch.topics()));
        }
        if (options.once || std::fflush(stdout) != 0) {
            break;
        }
    }
    return {};
}

std::string keys_line(StatOrder order) {
    std::string line = "q quit   sort by:";
    for (const StatOrderName& known : stat_orders()) {
        line += fmt::format(fmt::runtime(known.order == order ? "  [{} {}]" : "  {} {}"), known.key, known.word);
    }
    return line;
}

// Display settings chosen from the keyboard.
struct View {
    StatOrder order = StatOrder::name;
    std::size_t first = 0;
    bool quit = false;

    void press(int key, std::size_t page, std::size_t rows) {
        const auto known = std::ranges::find(stat_orders(), key, [](const StatOrderName& o) { return int{o.key}; });
        if (known != stat_orders().end()) {
            order = known->order;
        }
        const std::size_t last = rows > page ? rows - page : 0;
        const std::size_t step = key == StatScreen::page_up || key == StatScreen::page_down ? page : 1;
        if (key == StatScreen::down || key == StatScreen::page_down) {
            first = first + step;
        } else if (key == StatScreen::up || key == StatScreen::page_up) {
            first -= std::min(first, step);
        }
        first = std::min(first, last);
        quit = key == 'q' || key == 'Q';
    }
};

Result<void> show(Watch& watch, const StatOptions& options, StatOrder order) {
    if (const Result<void> looked = watch.look(); !looked) {
        return looked.error();  // fail before taking over the screen
    }
    const Result<std::unique_ptr<StatScreen>> screen = StatScreen::open();
    if (!screen) {
        return screen.error();
    }
    View view{.order = order};
    std::string trouble;
    Clock::time_point next = Clock::now() + ms_of(options.interval);
    while (!view.quit && !stop_requested()) {
        const std::vector<StatRow> rows = watch.rows(view.order);
        const std::string head = trouble.empty()
                                     ? fmt::format("{}   view {}   {} peers   {} alerts   {:%H:%M:%S}   every {}ms",
                                                   watch.node(), watch.view(), rows.size(),
                                                   std::ranges::count_if(watch.alerts(), &Finding::is_present_alert),
                                                   os::local_time(std::time(nullptr)), ms_of(options.interval).count())
                                     : trouble;
        const std::string text = stat_text(rows, (*screen)->width()) + alerts_text(watch.alerts(), (*screen)->width()) +
                                 topic_rates_text(watch.topics());
        (*screen)->draw(head, text, view.first, keys_line(view.order));
        const auto left = std::chrono::ceil<std::chrono::milliseconds>(next - Clock::now());
        const int key = (*screen)->wait_key(std::max(left, std::chrono::milliseconds(0)));
        view.press(key, (*screen)->page(), static_cast<std::size_t>(std::ranges::count(text, '\n')) - 1);
        if (Clock::now() >= next) {
            const Result<void> looked = watch.look();
            trouble = looked ? "" : looked.error().message;  // the node may come back
            next = Clock::now() + ms_of(options.interval);
        }
    }
    return {};
}

Result<void> run(const StatOptions& options) {
    const std::optional<StatOrder> order = stat_order_of(options.sort);
    if (!order) {
        const std::string known = protocol::joined(stat_orders(), ", ", &StatOrderName::word);
        return Error{Error::Kind::configuration, fmt::format("--sort {}: must be one of {}", options.sort, known)};
    }
    if (options.interval < Duration::ms(50) || options.interval > Duration::s(3600)) {
        return Error{Error::Kind::configuration, "--interval: must be 50ms to 1h"};
    }
    const bool plain = options.once || options.json;
    if (!plain && (::isatty(STDOUT_FILENO) == 0 || ::isatty(STDIN_FILENO) == 0)) {
        return Error{Error::Kind::configuration, "this is no terminal: add --once or --json"};
    }
    const Result<std::string> path = options.node.find();
    if (!path) {
        return path.error();
    }
    Watch watch(*path, plain ? kPrintPatience : kRefreshPatience);
    return plain ? print(watch, options, *order) : show(watch, options, *order);
}

void bind(Command& command, StatOptions& options) {
    options.node.bind(command);
    command.add_option("--sort", options.sort,
                       "sort by name, sent, received, rtt, loss, in-flight, back-pressure or stalled; largest first");
    add_duration(command, "--interval", options.interval, "sampling interval for rates");
    command.add_flag("--once", options.once, "print one table after an interval, then exit");
    command.add_flag("--json", options.json, "print a JSON object after each interval instead of drawing the screen");
    command.footer(
        "Queries the node's control socket, as `bowline ctl` does. The bottom line of the screen lists the\n"
        "keyboard commands.");
}

}  // namespace

void add_stat(Command& root, Run& chosen) {
    add_command<StatOptions>(root, chosen, "stat", "watch the peers and topics of a running node", bind, run);
}

}  // namespace bowline::tools
