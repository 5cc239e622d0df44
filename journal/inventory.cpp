#include "journal/inventory.hpp"

#include <algorithm>
#include <cstdint>
#include <span>
#include <string_view>

#include "journal/listing.hpp"
#include "journal/paths.hpp"
#include "journal/whole_file.hpp"

namespace bowline::journal {

Outcome<std::set<std::string>> read_inventory(Disk& disk, const std::string& folder) {
    constexpr std::uint64_t kBytesMax = std::uint64_t{256} << 20U;
    std::set<std::string> names;
    const auto file = disk.open(inventory_path(folder), Disk::Mode::read);
    if (file.is(Fault::Kind::absent)) {
        return names;
    }
    BOWLINE_TRY(file);
    const Outcome<std::uint64_t> size = (*file)->size();
    BOWLINE_TRY(size);
    std::string text(std::min(*size, kBytesMax), '\0');
    BOWLINE_TRY((*file)->read(0, std::as_writable_bytes(std::span(text)), {}));
    // A crash can leave zeros or half a line, and an editor can add spaces, CRs or a byte order mark.
    const auto is_separator = [](char c) {
        const auto code = static_cast<unsigned char>(c);
        return code <= ' ' || code > '~';
    };
    for (auto begin = text.begin(); begin != text.end();) {
        const auto end = std::find_if(begin, text.end(), is_separator);
        if (const std::string_view name(begin, end); id_in_name(name)) {
            names.emplace(name);
        }
        begin = std::find_if_not(end, text.end(), is_separator);
    }
    return names;
}

Outcome<void> add_to_inventory(Disk& disk, const std::string& folder, const std::set<std::string>& names) {
    if (names.empty()) {
        return {};
    }
    const std::string path = inventory_path(folder);
    const auto file =
        disk.open(path, disk.examine(path).is(Fault::Kind::absent) ? Disk::Mode::create : Disk::Mode::write);
    BOWLINE_TRY(file);
    const Outcome<std::uint64_t> size = (*file)->size();
    BOWLINE_TRY(size);
    char last = '\n';
    if (*size != 0) {
        BOWLINE_TRY((*file)->read(*size - 1, std::as_writable_bytes(std::span(&last, 1)), {}));
    }
    std::string lines = last == '\n' ? "" : "\n";
    for (const std::string& name : names) {
        lines += name + '\n';
    }
    const Bytes bytes = std::as_bytes(std::span(lines));
    return (*file)->write(*size, {&bytes, 1});
}

Outcome<void> complete_inventory(Disk& disk, const std::string& folder) {
    const auto known = read_inventory(disk, folder);
    BOWLINE_TRY(known);
    const auto entries = disk.list(folder);
    BOWLINE_TRY(entries);
    const std::string prefix = folder + '/';
    std::set<std::string> unknown;
    for (const std::string& name : *entries) {
        // Other names are not the writer's, and could not be read back.
        const bool is_plain = std::ranges::all_of(name, [](char c) { return c > ' ' && c <= '~'; });
        if (is_plain && !known->contains(name) && is_log(disk, prefix + name)) {
            unknown.insert(name);
        }
    }
    return add_to_inventory(disk, folder, unknown);
}

Outcome<void> remove_from_inventory(Disk& disk, const std::string& folder, const std::set<std::string>& names) {
    const auto known = read_inventory(disk, folder);
    BOWLINE_TRY(known);
    std::string lines;
    for (const std::string& name : *known) {
        lines += names.contains(name) ? "" : name + '\n';
    }
    return replace_file(disk, inventory_path(folder), std::as_bytes(std::span(lines)));
}

}  // namespace bowline::journal
