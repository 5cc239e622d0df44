#include "tools/traffic/gone_topics.hpp"

#include <algorithm>

namespace bowline::tools {

void GoneTopics::add(const TopicPosition& position) {
    gone_[{position.publisher, position.topic}] = {++last_serial_, position.next};
}

void GoneTopics::on_started(const std::string& publisher, const std::string& topic) {
    gone_.erase({publisher, topic});
    news_.erase({publisher, topic});
}

GoneTopics::Choice GoneTopics::choose(const std::vector<TopicPosition>& positions) {
    Choice choice;
    std::map<Name, Entry> before = std::exchange(gone_, {});
    std::vector<std::pair<std::uint64_t, std::size_t>> by_age;
    for (std::size_t index = 0; index != positions.size(); ++index) {
        const TopicPosition& position = positions[index];
        const Name name = before.empty() && news_.empty() ? Name() : Name(position.publisher, position.topic);
        if (auto known = before.extract(name); known && known.mapped().next == position.next) {
            if (known.mapped().serial > dropped_to_) {
                by_age.emplace_back(known.mapped().serial, index);
            }
            gone_.insert(gone_.end(), std::move(known));
        } else if (news_.contains(name) || news_.contains({name.first, ""})) {
            add(position);
            by_age.emplace_back(last_serial_, index);
        } else {
            choice.live.push_back(index);
        }
    }
    news_.clear();
    std::ranges::sort(by_age);
    const std::size_t surplus = by_age.size() - std::min(by_age.size(), kKept);
    choice.has_dropped = surplus != 0;
    dropped_to_ = surplus != 0 ? by_age[surplus - 1].first : dropped_to_;
    for (std::size_t rank = surplus; rank != by_age.size(); ++rank) {
        choice.gone.push_back(by_age[rank].second);
    }
    return choice;
}

}  // namespace bowline::tools
