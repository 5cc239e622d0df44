#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace bowline::tools {

// Inline SVG charts, coloured by the page's CSS classes c-engine, c-raw, c-0, c-1, ... Pure.

/// Formats a value for an axis or bar label.
using Human = std::function<std::string(double)>;

struct PlotLine {
    std::string name;
    std::string style;                          ///< CSS class
    std::vector<std::optional<double>> values;  ///< one per x position
};

struct LinePlot {
    std::string title;
    std::string places_title;         ///< x-axis title
    std::vector<std::string> places;  ///< x-axis labels, left to right, evenly spaced
    std::vector<PlotLine> lines;
    bool logarithmic = false;
    Human human;
    std::size_t label_every = 1;  ///< the places in between have no label and no dot
};
/// Empty when no line has a value.
[[nodiscard]] std::string line_plot(const LinePlot& plot);

struct PlotBar {
    std::string name;
    std::string style;
    double value = 0;
    std::string note;  ///< shown after the value
};
/// Horizontal bars starting at 0. Empty if no value is positive.
[[nodiscard]] std::string bar_plot(const std::string& title, const std::vector<PlotBar>& bars, const Human& human);

/// Escapes text for HTML.
[[nodiscard]] std::string escaped(const std::string& text);

}  // namespace bowline::tools
