#include "engine/operate/series_limit.hpp"

#include <utility>

namespace bowline::engine {

void SeriesLimit::update(const std::vector<std::string>& names, Time now) {
    std::map<std::string, Time> chosen;
    std::vector<const std::string*> waiting;
    for (const std::string& name : names) {
        if (is_chosen(name)) {
            chosen.emplace(name, now);
        } else {
            waiting.push_back(&name);
        }
    }
    const bool needs_reserved_places = names.size() <= limit_ && last_seen_.size() + waiting.size() > limit_;
    for (const auto& [name, seen] : last_seen_) {
        if (!needs_reserved_places && now - seen < kReserved) {
            chosen.emplace(name, seen);  // no effect on one that exists
        }
    }
    for (auto next = waiting.begin(); next != waiting.end() && chosen.size() < limit_; ++next) {
        chosen.emplace(**next, now);
    }
    last_seen_ = std::move(chosen);
}

}  // namespace bowline::engine
