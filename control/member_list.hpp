#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "control/member_entry.hpp"

namespace bowline::control {

/// The point in a store's history that an answer comes from.
struct StoreVersion {
    std::uint64_t cluster_id = 0;
    std::uint64_t term = 0;
    std::int64_t revision = 0;
};

/// A write or deletion in the store.
struct EntryChange {
    std::string key;
    std::int64_t revision = 0;
    std::optional<MemberEntry> entry;  ///< nullopt: deleted
};

/// The local copy of a store's entries. It never goes back in time, and its revision advances only by what was read.
/// Sans-IO; one thread.
class MemberList {
public:
    /// Two for each possible peer, since an entry outlives a crash.
    static constexpr std::size_t kEntriesMax = 65'536;

    /// True if `version` is older than what was read before, or from another store.
    [[nodiscard]] bool is_behind(const StoreVersion& version) const;
    /// Takes a complete listing. Returns false, and changes nothing, if it is behind.
    bool replace(const StoreVersion& version, std::span<const EntryChange> listing);
    /// Takes changes from a watch, in order, skipping those already known.
    void apply(std::span<const EntryChange> changes);
    /// Holds the copy against a store that has `count` entries, of which `written` are those written after
    /// complete_revision(). If they agree, the copy is complete up to `version`.
    [[nodiscard]] bool confirm(const StoreVersion& version, std::size_t count, std::span<const EntryChange> written);
    /// The store has lost its history, so the next listing counts whatever its version.
    void forget_version() { version_ = {}; }

    [[nodiscard]] std::int64_t revision() const { return version_.revision; }
    /// No change up to this revision has been missed. Beyond a revision without a change, nobody can tell whether that
    /// was lost, or another user of the store wrote.
    [[nodiscard]] std::int64_t complete_revision() const { return complete_; }
    [[nodiscard]] std::size_t size() const { return entries_.size(); }
    [[nodiscard]] std::vector<MemberEntry> entries() const;

private:
    void store(const EntryChange& change);

    StoreVersion version_;
    std::int64_t complete_ = 0;
    std::map<std::string, MemberEntry> entries_;
};

}  // namespace bowline::control
