#pragma once

#include <cstddef>
#include <deque>
#include <string>
#include <vector>

#include "bowline/result.hpp"
#include "testing/fault.hpp"
#include "testing/scheduler.hpp"

namespace bowline::simulated {

/// The names in a world's network. Each has an address, which is a NodeId, and may be that of an engine on some node.
class Addresses {
public:
    [[nodiscard]] std::size_t size() const { return entries_.size(); }
    /// size() if that name has no address.
    [[nodiscard]] NodeId find(const std::string& name) const;
    /// Fails unless the name is `*` or has an address.
    [[nodiscard]] Result<void> check(const std::string& name) const;
    /// Whether packets can cross a link from one of `sources` to one of `destinations`, now or with further nodes.
    [[nodiscard]] bool may_carry(const Names& sources, const Names& destinations) const;

    /// Gives a name an address, unless it has one.
    Result<NodeId> add(const std::string& name);
    /// Says on which node that engine runs. Fails if another node has it.
    Result<void> place(NodeId engine, const std::string& node);
    /// Its node is gone. Another name gets the address once all others are taken.
    void release(NodeId engine);

    /// Whether the link between two addresses leads from one of `sources` to one of `destinations`. A node's name
    /// stands for all of its engines, and an empty list for `*`. Engines on one node need no link.
    [[nodiscard]] bool leads(NodeId from, NodeId to, const Names& sources, const Names& destinations) const;

private:
    struct Entry {
        std::string name;
        std::string node = {};  ///< empty: none has started it
    };

    std::vector<Entry> entries_ = {{"etcd"}, {"datagrams"}};  ///< by NodeId
    std::deque<NodeId> released_;                             ///< oldest first
};

}  // namespace bowline::simulated
