#include "dataplane/topics/key_set.hpp"

#include <atomic>
#include <cstdint>
#include <memory>
#include <memory_resource>
#include <set>
#include <thread>
#include <vector>

#include <gtest/gtest.h>

#include "protocol/random.hpp"

namespace bowline::dataplane::topics {
namespace {

TEST(KeySet, AgreesWithASetOfTheStandardLibrary) {
    constexpr std::uint64_t kKeyOfErasedMarker = 0xF1DE'83E1'9937'733D;
    KeySet keys(std::pmr::new_delete_resource());
    std::set<std::uint64_t> expected;
    protocol::Random random(1);
    for (int step = 0; step < 20'000; ++step) {
        const std::uint64_t drawn = random.below(300);
        const std::uint64_t key = drawn == 1 ? kKeyOfErasedMarker : drawn << (drawn % 2 * 48);
        ASSERT_EQ(keys.contains(key), expected.contains(key)) << key;
        if (random.below(2) == 0) {
            keys.reserve(1);
            ASSERT_EQ(keys.insert(key), expected.insert(key).second);
        } else {
            ASSERT_EQ(keys.erase(key), expected.erase(key) == 1);
        }
    }
    std::pmr::vector<std::uint64_t> listed;
    keys.append_to(listed);
    EXPECT_EQ(listed.size(), keys.size());
    EXPECT_EQ(std::set(listed.begin(), listed.end()), expected);
}

// Guards R30.
TEST(KeySet, AnotherThreadFindsAKeyWhileOthersComeAndGo) {
    KeySet keys(std::pmr::new_delete_resource());
    keys.insert(7);
    std::atomic<bool> is_done = false;
    std::thread reader([&] {
        do {
            ASSERT_TRUE(keys.contains(7));
            ASSERT_FALSE(keys.contains(8));
        } while (!is_done);
    });
    std::vector<std::shared_ptr<const void>> replaced;
    for (std::uint64_t key = 10; key < 20'000; ++key) {
        replaced.push_back(keys.reserve(1));
        keys.insert(key);
        keys.erase(key / 2 + 10);
    }
    is_done = true;
    reader.join();
}

}  // namespace
}  // namespace bowline::dataplane::topics
