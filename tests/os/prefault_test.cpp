#include "os/prefault.hpp"

#include <algorithm>
#include <cstddef>
#include <span>
#include <string>
#include <vector>

#include <gtest/gtest.h>
#include <sys/mman.h>

namespace bowline::os {
namespace {

class Prefault : public testing::Test {
protected:
    static constexpr std::size_t kPage = 4096;
    static constexpr std::size_t kPages = 200;  // more than one step

    Prefault() { madvise(memory.data(), memory.size(), MADV_NOHUGEPAGE); }
    ~Prefault() override { munmap(memory.data(), memory.size()); }

    [[nodiscard]] std::ptrdiff_t resident_pages() const {
        std::vector<unsigned char> pages(kPages);
        EXPECT_EQ(mincore(memory.data(), memory.size(), pages.data()), 0);
        return std::ranges::count(pages, 1);
    }

    const std::span<std::byte> memory{static_cast<std::byte*>(mmap(nullptr, kPages* kPage, PROT_READ | PROT_WRITE,
                                                                   MAP_PRIVATE | MAP_ANONYMOUS, -1, 0)),
                                      kPages* kPage};
};

TEST_F(Prefault, TouchesEachPageOfARangeAndKeepsItsContent) {
    memory[kPage + 7] = std::byte{42};
    touch_pages(memory.subspan(kPage + 7, 150 * kPage), PageAccess::write);
    EXPECT_EQ(resident_pages(), 151);
    EXPECT_EQ(memory[kPage + 7], std::byte{42});
}

TEST_F(Prefault, TheInnermostScopeCounts) {
    PrefaultScope::touch(memory);
    const PrefaultScope outer(true);
    {
        const PrefaultScope inner(false);
        PrefaultScope::touch(memory);
    }
    EXPECT_EQ(resident_pages(), 0);
    PrefaultScope::touch(memory);
    EXPECT_EQ(resident_pages(), kPages);
    EXPECT_TRUE(outer.result(""));
}

TEST_F(Prefault, TouchesNothingMoreOnceMemoryIsShort) {
    PrefaultScope scope(true);
    EXPECT_FALSE(scope.has_room_for(std::uint64_t{1} << 50U));
    PrefaultScope::touch(memory);
    EXPECT_EQ(resident_pages(), 0);
    const std::string message = scope.result("ask for less").error().message;
    EXPECT_TRUE(message.starts_with("'prefault' needs at least 1073741824 MiB of memory, but only ")) << message;
    EXPECT_TRUE(message.ends_with(" MiB are available: ask for less, or set 'prefault' to 'off'")) << message;
}

}  // namespace
}  // namespace bowline::os
