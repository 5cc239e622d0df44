#include "topics/replicas/log/live_submitters.hpp"

namespace bowline::topics::replicas {

std::optional<std::uint64_t> LiveSubmitters::find(std::string_view name) const {
    const auto found = names_.find(name);
    return found != names_.end() ? std::optional(found->second.forgotten_up_to) : std::nullopt;
}

void LiveSubmitters::see(std::string_view name, std::uint64_t forgotten_up_to) {
    if (const auto found = names_.find(name); found != names_.end()) {
        found->second.is_seen = true;
        return;
    }
    ++newcomers_;
    if (names_.size() < kNamesMax) {
        names_.emplace(name, Entry{forgotten_up_to});
    }
}

void LiveSubmitters::end_round() {
    if (newcomers_ >= kGeneration) {
        newcomers_ = 0;
        std::erase_if(names_, [](const auto& it) { return !it.second.is_seen; });
        for (auto& [name, entry] : names_) {
            entry.is_seen = false;
        }
    }
}

void LiveSubmitters::write(WordWriter& out) const {
    out.add(newcomers_);
    out.add(names_.size());
    for (const auto& [name, entry] : names_) {
        out.add(name);
        out.add(entry.forgotten_up_to);
        out.add(entry.is_seen ? 1U : 0U);
    }
}

void LiveSubmitters::read(WordReader& in) {
    newcomers_ = in.number();
    std::uint64_t left = in.word();
    for (in.require(left <= kNamesMax); left != 0 && in.is_sound(); --left) {
        Entry& entry = names_[in.name()];
        entry = {in.number(), in.word() != 0};
    }
}

}  // namespace bowline::topics::replicas
