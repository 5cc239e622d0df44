#include "engine/config/cpu_list.hpp"

#include <algorithm>
#include <charconv>

#include "os/cpus.hpp"

namespace bowline::engine {

namespace {

constexpr int kCpuMost = 1023;

/// Parses and consumes the number at the start of `text`.
std::optional<int> take_cpu(std::string_view& text) {
    int cpu = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), cpu);
    if (error != std::errc() || cpu < 0 || cpu > kCpuMost) {
        return std::nullopt;
    }
    text.remove_prefix(static_cast<std::size_t>(end - text.data()));
    return cpu;
}

}  // namespace

std::optional<std::vector<int>> parse_cpu_list(std::string_view text) {
    std::vector<int> cpus;
    while (!text.empty()) {
        const std::optional<int> first = take_cpu(text);
        std::optional<int> last = first;
        if (first && text.starts_with('-')) {
            text.remove_prefix(1);
            last = take_cpu(text);
        }
        const bool goes_on = text.size() > 1 && text.front() == ',';
        if (!first || !last || *last < *first || (!text.empty() && !goes_on)) {
            return std::nullopt;
        }
        text.remove_prefix(goes_on ? 1 : 0);
        for (int cpu = *first; cpu <= *last; ++cpu) {
            if (std::ranges::find(cpus, cpu) != cpus.end()) {
                return std::nullopt;
            }
            cpus.push_back(cpu);
        }
    }
    return cpus;
}

std::vector<int> background_cpus_of(const Config& config) {
    const std::vector<int> named = parse_cpu_list(config.background_cpus).value_or(std::vector<int>());
    return named.empty() ? os::allowed_cpus() : named;
}

}  // namespace bowline::engine
