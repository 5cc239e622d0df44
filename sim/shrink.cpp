#include "sim/shrink.hpp"

#include <algorithm>
#include <cctype>
#include <initializer_list>
#include <variant>
#include <vector>

namespace bowline::sim {

namespace {

const Action* action_of(const Statement& statement) { return std::get_if<Action>(&statement.what); }

bool is_disk(const Action& action, std::initializer_list<DiskDeed::Kind> kinds) {
    return action.kind == Action::Kind::disk && std::ranges::count(kinds, action.disk.kind) != 0;
}

bool is_for_replicas(const Action& action, std::initializer_list<ReplicaDeed::Kind> kinds) {
    return action.kind == Action::Kind::replicas && std::ranges::count(kinds, action.topic.replicas.kind) != 0;
}

/// Whether `fault` may last for ever without `action`.
bool ends(const Action& action, const Action& fault) {
    using Kind = Action::Kind;
    using Disk = DiskDeed::Kind;
    using Replicas = ReplicaDeed::Kind;
    const auto is_one_of = [&](std::initializer_list<Kind> kinds) {
        return std::ranges::count(kinds, fault.kind) != 0;
    };
    if (action == fault || (action.node != fault.node && action.node != kNoNode)) {
        return false;
    }
    switch (action.kind) {
        case Kind::heal:
            return fault.kind == Kind::cut && fault.link == action.link;
        case Kind::resume:
            return fault.kind == Kind::pause;
        case Kind::unstall:
            return fault.kind == Kind::stall;
        case Kind::restore:
            return fault.kind == Kind::exhaust;
        case Kind::release:
            return fault.kind == Kind::hold;
        case Kind::view:
            return action.node == kNoNode && fault.kind == Kind::view;
        case Kind::permit:  // the last rules of a node stay as long as any earlier ones
            return fault.kind == Kind::permit && fault.time < action.time;
        case Kind::clear:
            return is_one_of({Kind::drop, Kind::dup, Kind::corrupt, Kind::delay, Kind::hold});
        case Kind::restart:
            return is_one_of({Kind::crash, Kind::stop, Kind::exit, Kind::die, Kind::tear}) ||
                   is_disk(fault, {Disk::power_cut, Disk::kill, Disk::restore, Disk::restore_in_place, Disk::revert});
        default:
            return (is_disk(action, {Disk::free}) && is_disk(fault, {Disk::full})) ||
                   (is_disk(action, {Disk::ready}) && is_disk(fault, {Disk::busy})) ||
                   (is_for_replicas(action, {Replicas::store_up}) &&
                    is_for_replicas(fault, {Replicas::store_down, Replicas::store_mute}));
    }
}

class Shrinker {
public:
    Shrinker(Scenario scenario, const std::function<bool(const Scenario&)>& fails, const std::function<bool()>& is_over)
        : best_(std::move(scenario)), fails_(fails), is_over_(is_over) {}

    Scenario run() {
        for (bool better = true; better && !is_over_();) {
            better = drop_actions();
            better = drop_from(&Scenario::settings) || better;
            better = drop_from(&Scenario::links) || better;
            better = drop_last_node() || better;
            better = send_less() || better;
            better = publish_less() || better;
        }
        return std::move(best_);
    }

private:
    bool attempt(Scenario candidate) {
        if (is_over_() || candidate == best_ || !fails_(candidate)) {
            return false;
        }
        best_ = std::move(candidate);
        return true;
    }

    /// Tries removing chunks of `part`: halves, quarters and so on. `removable` decides which elements may go.
    template <typename Element, typename Removable>
    bool drop_chunks(std::vector<Element> Scenario::*part, Removable&& removable) {
        bool any = false;
        for (std::size_t chunk = std::max<std::size_t>((best_.*part).size() / 2, 1);; chunk /= 2) {
            for (std::size_t from = 0; from < (best_.*part).size() && !is_over_();) {
                Scenario candidate = best_;
                std::vector<Element>& elements = candidate.*part;
                const auto first = elements.begin() + static_cast<std::ptrdiff_t>(from);
                const auto last =
                    elements.begin() + static_cast<std::ptrdiff_t>(std::min(from + chunk, elements.size()));
                elements.erase(std::remove_if(first, last, removable), last);
                if (attempt(std::move(candidate))) {
                    any = true;
                } else {
                    from += chunk;
                }
            }
            if (chunk == 1) {
                return any;
            }
        }
    }
    template <typename Element>
    bool drop_from(std::vector<Element> Scenario::*part) {
        return drop_chunks(part, [](const Element&) { return true; });
    }

    bool drop_actions() {
        return drop_chunks(&Scenario::statements, [this](const Statement& statement) {
            const Action* const action = action_of(statement);
            // Runs and expectations detect the failure, and a topic may wait for ever for a replica or an operator.
            if (action == nullptr || is_for_replicas(*action, {ReplicaDeed::Kind::keep, ReplicaDeed::Kind::force})) {
                return false;
            }
            return std::ranges::none_of(best_.statements, [action](const Statement& other) {
                const Action* const fault = action_of(other);
                return fault != nullptr && ends(*action, *fault);
            });
        });
    }

    bool drop_last_node() {
        const auto last = static_cast<NodeId>(best_.nodes.size() - 1);
        const auto is_replica = [last](const Statement& statement) {
            const Action* const action = action_of(statement);
            return action != nullptr && std::ranges::count(action->topic.replicas.nodes, last) != 0;
        };
        if (last < 2 || std::ranges::any_of(best_.statements, is_replica)) {
            return false;
        }
        Scenario candidate = best_;
        candidate.nodes.pop_back();
        std::erase_if(candidate.settings, [&](const Setting& setting) { return setting.node == last; });
        const auto names_last = [&](const LinkRef& link) { return link.from == last || link.to == last; };
        std::erase_if(candidate.links, [&](const LinkSetting& link) { return names_last(link.change.link); });
        std::erase_if(candidate.statements, [&](const Statement& statement) {
            if (const Action* action = action_of(statement)) {
                return action->node == last || action->peer == last || names_last(action->link) ||
                       names_last(action->change.link);
            }
            const auto* expectation = std::get_if<Expectation>(&statement.what);
            return expectation != nullptr &&
                   (expectation->node == last || expectation->peer == last || names_last(expectation->link));
        });
        for (Statement& statement : candidate.statements) {
            if (auto* action = std::get_if<Action>(&statement.what)) {
                std::erase(action->members, last);
                std::erase(action->topic.hold.nodes, last);
            }
        }
        return attempt(std::move(candidate));
    }

    bool send_less() {
        bool any = false;
        for (std::size_t i = 0; i < best_.statements.size() && !is_over_(); ++i) {
            const Action* const action = action_of(best_.statements[i]);
            if (action == nullptr || action->kind != Action::Kind::send) {
                continue;
            }
            const auto with = [&](std::uint64_t count, std::uint32_t size) {
                Scenario candidate = best_;
                auto& changed = std::get<Action>(candidate.statements[i].what);
                changed.count = count;
                changed.size = size;
                return attempt(std::move(candidate));
            };
            const std::uint64_t count = action->count;
            const std::uint32_t size = action->size;
            any = (count > 1 && (with(1, size) || with(count / 2, size))) || any;
            any = (size != 32 && with(std::get<Action>(best_.statements[i].what).count, 32)) || any;
        }
        return any;
    }

    bool publish_less() {
        bool any = false;
        for (std::size_t i = 0; i < best_.statements.size(); ++i) {
            const auto halved = [&] {
                Scenario candidate = best_;
                TopicDeed& deed = std::get<Action>(candidate.statements[i].what).topic;
                std::uint64_t& count = deed.kind == TopicDeed::Kind::publish ? deed.count : deed.replicas.count;
                count = (count + 1) / 2;
                return candidate;
            };
            const Action* const action = action_of(best_.statements[i]);
            if (action != nullptr &&
                (action->kind == Action::Kind::publish || is_for_replicas(*action, {ReplicaDeed::Kind::submit}))) {
                while (attempt(halved())) {
                    any = true;
                }
            }
        }
        return any;
    }

    Scenario best_;
    const std::function<bool(const Scenario&)>& fails_;
    const std::function<bool()>& is_over_;
};

}  // namespace

Scenario shrink(Scenario scenario, const std::function<bool(const Scenario&)>& fails,
                const std::function<bool()>& is_over) {
    return Shrinker(std::move(scenario), fails, is_over).run();
}

std::string failure_class(const std::string& failure) {
    // In text like "at 17.3us, node 0 with 1: message 4 was ...", locations and numbers change during shrinking.
    std::string words;
    const std::size_t colon = failure.find(": ");
    for (const char c :
         failure.starts_with("at ") && colon != std::string::npos ? failure.substr(colon + 2) : failure) {
        if (c == ';' || c == '\n') {
            break;
        }
        if (std::isdigit(static_cast<unsigned char>(c)) == 0 && c != '.') {
            words += c;
        }
    }
    return words;
}

}  // namespace bowline::sim
