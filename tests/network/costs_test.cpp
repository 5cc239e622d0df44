// Measures the table of what loss and delay cost, and compares it with the manual's. With BOWLINE_RENEW_PAGE=1, it
// writes the table into the page instead.
#include <algorithm>
#include <array>
#include <cmath>
#include <cstdlib>
#include <fstream>
#include <iostream>
#include <iterator>
#include <sstream>

#include "tests/network/experiment.hpp"

namespace bowline::network {
namespace {

constexpr const char* kTableHead =
    "| round trip | device | order, p50 | order, p99 with 1% loss | flood | with 0.1% loss | with 1% loss |\n"
    "|---|---|---|---|---|---|---|\n";
/// Any change to the engine changes which packets a seed loses.
constexpr double kTolerance = 1.3;

/// With two significant digits.
std::string with_unit(double figure, const char* unit) {
    const double step = std::pow(10, std::floor(std::log10(figure)) - 1);
    std::ostringstream text;
    text << std::round(figure / step) * step << ' ' << unit;
    return text.str();
}

/// The median of three seeds.
std::string cell(Layout layout, double (*measure)(const Layout&), const char* unit) {
    std::array<double, 3> figures{};
    for (double& figure : figures) {
        figure = measure(layout);
        ++layout.run.seed;
    }
    std::sort(figures.begin(), figures.end());
    return " " + with_unit(figures[1], unit) + " |";
}

double order_ms(const Layout& layout) {
    Experiment it(layout);
    it.send_at_rate(1000);
    it.run_for(1s);
    return layout.loss == 0 ? it.measure(1s).wait_ms(0.5) : it.measure(30s).wait_ms(0.99);
}

double flood_mbit(const Layout& layout) {
    Experiment it(layout);
    it.flood();
    it.run_for(100ms + 50 * layout.round_trip);
    return it.goodput_in(200ms + 100 * layout.round_trip);
}

std::string measured_rows() {
    std::string rows;
    for (const Duration round_trip : {200us, 8000us, 70'000us}) {
        for (const Device device : {Device::udp, Device::nic}) {
            Layout layout{.run = {.device = device}, .round_trip = round_trip, .port = kGbit};
            rows += "| " + text_of(round_trip) + (device == Device::udp ? " | udp |" : " | NIC |");
            for (const double loss : {0.0, 0.01}) {
                layout.loss = loss;
                rows += cell(layout, order_ms, "ms");
            }
            layout.message_bytes = kLargeMessage;
            for (const double loss : {0.0, 0.001, 0.01}) {
                layout.loss = loss;
                rows += cell(layout, flood_mbit, "Mbit/s");
            }
            rows += '\n';
        }
    }
    return rows;
}

/// Whether the words are the same, and the numbers are within the tolerance.
bool agree(const std::string& one, const std::string& other) {
    using Words = std::istream_iterator<std::string>;
    std::istringstream these(one);
    std::istringstream those(other);
    return std::equal(Words(these), Words(), Words(those), Words(), [](const std::string& a, const std::string& b) {
        const double ratio = std::strtod(a.c_str(), nullptr) / std::max(std::strtod(b.c_str(), nullptr), 1e-9);
        return a == b || (ratio <= kTolerance && ratio >= 1 / kTolerance);
    });
}

TEST(Costs, AreThoseOfTheManual) {
    std::ostringstream read;
    read << std::ifstream(BOWLINE_PAGE_OF_COSTS).rdbuf();
    std::string page = read.str();
    const std::size_t head = page.find(kTableHead);
    ASSERT_NE(head, std::string::npos) << BOWLINE_PAGE_OF_COSTS " has no table that begins with\n" << kTableHead;
    const std::size_t start = head + std::string(kTableHead).size();
    const std::size_t length = page.find("\n\n", start - 1) + 1 - start;

    const std::string rows = measured_rows();
    std::cout << kTableHead << rows;
    if (std::getenv("BOWLINE_RENEW_PAGE") != nullptr) {
        ASSERT_TRUE(std::ofstream(BOWLINE_PAGE_OF_COSTS) << page.replace(start, length, rows) << std::flush);
        return;
    }
    EXPECT_TRUE(agree(rows, page.substr(start, length)))
        << BOWLINE_PAGE_OF_COSTS " has other figures. If the change is intended, run this with BOWLINE_RENEW_PAGE=1.";
}

}  // namespace
}  // namespace bowline::network
