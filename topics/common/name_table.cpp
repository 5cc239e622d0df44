#include "topics/common/name_table.hpp"

#include <bit>
#include <cstring>
#include <functional>
#include <new>

namespace bowline::topics {

NameTable::Search NameTable::search(std::string_view name) const {
    Search at{.found = end_ != kRoot ? kRoot : 0};
    for (std::size_t hash = std::hash<std::string_view>()(name); at.found != 0 && text(at.found) != name;
         hash = std::rotr(hash, 1)) {
        at.parent = at.found;
        at.child_at = hash % 2 * sizeof(NameId);
        std::memcpy(&at.found, entry_in(pages_, at.parent) + at.child_at, sizeof(NameId));
    }
    return at;
}

NameId NameTable::add(std::string_view name) {
    const Search at = search(name);
    if (at.found != 0 || name.empty()) {
        return at.found;
    }
    const std::size_t units = (kMarksAt + 1 + name.size() + kUnitBytes) / kUnitBytes;
    const std::size_t first = end_ % kPageUnits + units <= kPageUnits ? end_ : pages_.size() * kPageUnits;
    if (first + units > UINT32_MAX) {
        throw std::bad_alloc();  // after 32 GiB
    }
    pages_.resize(first / kPageUnits + 1);
    end_ = first + units;
    const auto id = static_cast<NameId>(first);
    name.copy(entry_in(pages_, id) + kMarksAt + 1, name.size());
    if (at.parent != 0) {
        std::memcpy(entry_in(pages_, at.parent) + at.child_at, &id, sizeof id);
    }
    return id;
}

std::string_view NameTable::text(NameId id) const {
    return id != 0 && id < end_ ? entry_in(pages_, id) + kMarksAt + 1 : std::string_view();
}

void NameTable::mark(NameId id, Mark what) {
    char& marks = entry_in(pages_, id)[kMarksAt];
    marks = static_cast<char>(static_cast<unsigned char>(marks) | static_cast<unsigned>(what));
}

bool NameTable::has_mark(std::string_view name, Mark what) const {
    const NameId id = find(name);
    return id != 0 && (static_cast<unsigned char>(entry_in(pages_, id)[kMarksAt]) & static_cast<unsigned>(what)) != 0;
}

}  // namespace bowline::topics
