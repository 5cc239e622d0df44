#include "journal/whole_file.hpp"

#include "journal/paths.hpp"

namespace bowline::journal {

Outcome<std::vector<std::byte>> read_whole(Disk& disk, const std::string& path, std::uint64_t bytes_max) {
    const auto file = disk.open(path, Disk::Mode::read);
    if (file.is(Fault::Kind::absent) || file.is(Fault::Kind::unreadable)) {
        return std::vector<std::byte>();
    }
    BOWLINE_TRY(file);
    const Outcome<std::uint64_t> size = (*file)->size();
    BOWLINE_TRY(size);
    std::vector<std::byte> bytes(*size <= bytes_max ? *size : 0);
    const Outcome<std::size_t> read = (*file)->read(0, bytes, {});
    if (read.is(Fault::Kind::unreadable)) {
        return std::vector<std::byte>();
    }
    BOWLINE_TRY(read);
    return bytes;
}

Outcome<void> write_whole(Disk& disk, const std::string& path, Bytes bytes) {
    const auto file = disk.open(path, Disk::Mode::create);
    BOWLINE_TRY(file);
    BOWLINE_TRY((*file)->write(0, {&bytes, 1}));
    return (*file)->sync();
}

Outcome<void> replace_file(Disk& disk, const std::string& path, Bytes bytes) {
    BOWLINE_TRY(write_whole(disk, path + ".new", bytes));
    BOWLINE_TRY(disk.rename(path + ".new", path));
    return disk.sync_folder(parent_of(path));
}

}  // namespace bowline::journal
