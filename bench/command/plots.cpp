#include "bench/command/plots.hpp"

#include <algorithm>
#include <cmath>

#include <fmt/format.h>

namespace bowline::tools {

namespace {

// One size for all line plots: the page lays them out side by side.
constexpr double kWidth = 560;
constexpr double kHeight = 300;
constexpr double kLeft = 84;
constexpr double kRight = 160;  // margin for labels
constexpr double kTop = 14;
constexpr double kBottom = 46;
constexpr double kPlotWidth = kWidth - kLeft - kRight;
constexpr double kPlotHeight = kHeight - kTop - kBottom;
constexpr double kLineHeight = 14;

struct Range {
    double least = HUGE_VAL;
    double most = 0;
};

Range range_of(const std::vector<PlotLine>& lines) {
    Range range;
    for (const PlotLine& line : lines) {
        for (const std::optional<double>& value : line.values) {
            if (value && *value > 0) {
                range = {std::min(range.least, *value), std::max(range.most, *value)};
            }
        }
    }
    return range;
}

/// Rounds `value` up to 1, 2 or 5 times a power of ten.
double round_step(double value) {
    const double power = std::pow(10, std::floor(std::log10(value)));
    for (const double step : {1.0, 2.0, 5.0}) {
        if (value <= step * power * 1.0001) {
            return step * power;
        }
    }
    return 10 * power;
}

/// Maps values to vertical positions and chooses the ticks.
class Axis {
public:
    Axis(Range range, bool logarithmic) : logarithmic_(logarithmic) {
        if (!logarithmic) {
            const double step = round_step(range.most / 5);
            to_ = step * std::ceil(range.most / step * 1.0001);
            for (double mark = 0; mark <= to_ * 1.0001; mark += step) {
                marks_.push_back(mark);
            }
            return;
        }
        from_ = std::log10(range.least) - 0.05;
        to_ = std::log10(range.most) + 0.05;
        const bool is_short = to_ - from_ < 2.2;
        for (double power = std::floor(from_); power <= to_; ++power) {
            for (const double step : {1.0, 2.0, 5.0}) {
                const double mark = std::log10(step) + power;
                if (mark >= from_ && mark <= to_ && (step < 1.5 || is_short)) {
                    marks_.push_back(std::pow(10, mark));
                }
            }
        }
    }
    [[nodiscard]] double y(double value) const {
        const double at = logarithmic_ ? std::log10(value) : value;
        return kTop + kPlotHeight * (1 - (at - from_) / (to_ - from_));
    }
    [[nodiscard]] const std::vector<double>& marks() const { return marks_; }

private:
    bool logarithmic_;
    double from_ = 0;
    double to_ = 1;
    std::vector<double> marks_;
};

struct Label {
    double y;
    const PlotLine* line;
};

/// Moves overlapping labels apart.
void spread(std::vector<Label>& labels) {
    std::sort(labels.begin(), labels.end(), [](const Label& a, const Label& b) { return a.y < b.y; });
    for (std::size_t i = 1; i < labels.size(); ++i) {
        labels[i].y = std::max(labels[i].y, labels[i - 1].y + kLineHeight);
    }
    double lowest = kTop + kPlotHeight + 4;
    for (auto label = labels.rbegin(); label != labels.rend(); ++label) {
        label->y = std::min(label->y, lowest);
        lowest = label->y - kLineHeight;
    }
}

std::string figure(const std::string& title, const std::string& svg) {
    return fmt::format("<figure><figcaption>{}</figcaption>{}</figure>\n", escaped(title), svg);
}

std::string axes(const LinePlot& plot, const Axis& axis, const std::function<double(std::size_t)>& x) {
    std::string svg;
    for (const double mark : axis.marks()) {
        const double y = axis.y(mark);
        svg += fmt::format(
            "<line class=grid x1=\"{:.0f}\" x2=\"{:.0f}\" y1=\"{:.1f}\" y2=\"{:.1f}\"/>"
            "<text x=\"{:.0f}\" y=\"{:.1f}\" text-anchor=\"end\">{}</text>",
            kLeft, kLeft + kPlotWidth, y, y, kLeft - 7, y + 4, escaped(plot.human(mark)));
    }
    for (std::size_t i = 0; i < plot.places.size(); i += plot.label_every) {
        svg += fmt::format("<text x=\"{:.1f}\" y=\"{:.0f}\" text-anchor=\"middle\">{}</text>", x(i),
                           kTop + kPlotHeight + 18, escaped(plot.places[i]));
    }
    return svg + fmt::format("<text class=quiet x=\"{:.1f}\" y=\"{:.0f}\" text-anchor=\"middle\">{}</text>",
                             kLeft + kPlotWidth / 2, kHeight - 8, escaped(plot.places_title));
}

}  // namespace

std::string escaped(const std::string& text) {
    std::string out;
    for (const char c : text) {
        switch (c) {
            case '<':
                out += "&lt;";
                break;
            case '>':
                out += "&gt;";
                break;
            case '&':
                out += "&amp;";
                break;
            case '"':
                out += "&quot;";
                break;
            default:
                out += c;
        }
    }
    return out;
}

std::string line_plot(const LinePlot& plot) {
    const Range range = range_of(plot.lines);
    if (!(range.most > 0)) {
        return "";
    }
    const Axis axis(range, plot.logarithmic);
    const auto x = [&](std::size_t i) {
        const auto last = static_cast<double>(std::max<std::size_t>(plot.places.size(), 2) - 1);
        return kLeft + 10 + (kPlotWidth - 20) * static_cast<double>(i) / last;
    };
    std::string svg = fmt::format("<svg viewBox=\"0 0 {:.0f} {:.0f}\" role=\"img\" aria-label=\"{}\">", kWidth, kHeight,
                                  escaped(plot.title));
    svg += axes(plot, axis, x);
    std::vector<Label> labels;
    // The first line matters most, so draw it on top.
    for (auto line = plot.lines.rbegin(); line != plot.lines.rend(); ++line) {
        std::string points;
        std::string dots;
        double y = 0;
        for (std::size_t i = 0; i < line->values.size(); ++i) {
            if (!line->values[i] || !(*line->values[i] > 0)) {
                continue;
            }
            y = axis.y(*line->values[i]);
            points += fmt::format("{:.1f},{:.1f} ", x(i), y);
            if (i % plot.label_every != 0) {
                continue;
            }
            dots += fmt::format("<circle cx=\"{:.1f}\" cy=\"{:.1f}\" r=\"3\"><title>{}, {}: {}</title></circle>", x(i),
                                y, escaped(line->name), escaped(plot.places[i]), escaped(plot.human(*line->values[i])));
        }
        if (!points.empty()) {
            svg += fmt::format("<g class=\"{}\"><polyline points=\"{}\"/>{}</g>", line->style, points, dots);
            labels.push_back({y + 4, &*line});
        }
    }
    spread(labels);
    for (const Label& label : labels) {
        svg += fmt::format("<text class=\"name {}\" x=\"{:.0f}\" y=\"{:.1f}\">{}</text>", label.line->style,
                           kLeft + kPlotWidth + 6, label.y, escaped(label.line->name));
    }
    return figure(plot.title, svg + "</svg>");
}

std::string bar_plot(const std::string& title, const std::vector<PlotBar>& bars, const Human& human) {
    double most = 0;
    for (const PlotBar& bar : bars) {
        most = std::max(most, bar.value);
    }
    if (!(most > 0)) {
        return "";
    }
    constexpr double left = 150;
    constexpr double room = 130;  // for the longest bar's value
    constexpr double row = 26;
    const double height = row * static_cast<double>(bars.size()) + 8;
    std::string svg = fmt::format("<svg viewBox=\"0 0 {:.0f} {:.0f}\" role=\"img\" aria-label=\"{}\">", kWidth, height,
                                  escaped(title));
    double y = 4;
    for (const PlotBar& bar : bars) {
        const double width = std::max(bar.value / most * (kWidth - left - room), 1.0);
        svg += fmt::format(
            "<text class=\"name {0}\" x=\"{1:.0f}\" y=\"{2:.0f}\" text-anchor=\"end\">{3}</text>"
            "<g class=\"{0}\"><rect x=\"{4:.0f}\" y=\"{5:.0f}\" width=\"{6:.1f}\" height=\"16\" rx=\"2\"/></g>"
            "<text x=\"{7:.1f}\" y=\"{2:.0f}\">{8} <tspan class=quiet>{9}</tspan></text>",
            bar.style, left - 8, y + 13, escaped(bar.name), left, y, width, left + width + 6, escaped(human(bar.value)),
            escaped(bar.note));
        y += row;
    }
    return figure(title, svg + "</svg>");
}

}  // namespace bowline::tools
