#include "testing/addresses.hpp"

#include <algorithm>
#include <string_view>

#include <fmt/format.h>

#include "engine/config/keys.hpp"
#include "engine/errors.hpp"
#include "protocol/joined.hpp"
#include "protocol/printable.hpp"

namespace bowline::simulated {

NodeId Addresses::find(const std::string& name) const {
    return static_cast<NodeId>(std::ranges::find(entries_, name, &Entry::name) - entries_.begin());
}

Result<void> Addresses::check(const std::string& name) const {
    if (name == "*" || find(name) != size()) {
        return {};
    }
    return engine::usage_error(fmt::format("this world has no '{}': start that node first, or use one of *, {}",
                                           protocol::excerpt(name), protocol::joined(entries_, ", ", &Entry::name)));
}

bool Addresses::may_carry(const Names& sources, const Names& destinations) const {
    const auto node_of = [this](const std::string& name) {
        const NodeId id = find(name);
        return id == size() || entries_[id].node.empty() ? name : entries_[id].node;
    };
    for (const std::string& from : sources) {
        for (const std::string& to : destinations) {
            if (find(to) != kDatagrams && (from == "*" || node_of(from) != node_of(to))) {
                return true;
            }
        }
    }
    return false;
}

Result<NodeId> Addresses::add(const std::string& name) {
    if (name.empty()) {
        return engine::usage_error(
            "key 'name' is missing: set it to the node's name, which also selects its [[node]] table");
    }
    NodeId id = find(name);
    if (!engine::is_legal_name(name) || id <= kDatagrams || name == "*") {
        return engine::usage_error(
            fmt::format("'{}' cannot name a node of a world: use 1 to 63 printable characters without space, other "
                        "than 'etcd', 'datagrams' and '*'",
                        protocol::excerpt(name)));
    }
    if (id == kNodesMax + 2) {
        if (released_.empty()) {
            return engine::usage_error(
                fmt::format("no room for '{}': a world has at most {} nodes, including peers that are only configured; "
                            "leave some out, or remove() those that have ended",
                            name, kNodesMax));
        }
        id = released_.front();
        released_.pop_front();
        entries_[id] = {name};
    } else if (id == size()) {
        entries_.push_back({name});
    }
    return id;
}

Result<void> Addresses::place(NodeId engine, const std::string& node) {
    Entry& entry = entries_[engine];
    if (!entry.node.empty() && entry.node != node) {
        return engine::usage_error(
            fmt::format("'{}' is the name of an engine on the node '{}': choose another name", entry.name, entry.node));
    }
    entry.node = node;
    std::erase(released_, engine);
    return {};
}

void Addresses::release(NodeId engine) {
    entries_[engine].node.clear();
    released_.push_back(engine);
}

bool Addresses::leads(NodeId from, NodeId to, const Names& sources, const Names& destinations) const {
    const auto is_among = [](const Entry& entry, const Names& names) {
        return names.empty() || std::ranges::any_of(names, [&](std::string_view name) {
                   return name == "*" || name == entry.name || name == entry.node;
               });
    };
    if (to >= size()) {
        return false;
    }
    const Entry& source = entries_[from];
    const Entry& destination = entries_[to];
    return is_among(source, sources) && is_among(destination, destinations) &&
           (source.node.empty() || source.node != destination.node);
}

}  // namespace bowline::simulated
