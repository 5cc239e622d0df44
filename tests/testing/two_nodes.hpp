#pragma once

#include <functional>
#include <string>
#include <string_view>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "programs.hpp"

namespace bowline::testing {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

inline std::string refusal_of(const std::function<void()>& call) {
    try {
        call();
    } catch (const WorldError& error) {
        return error.what();
    }
    return "none";
}

struct TwoNodes : ::testing::Test {
    void SetUp() override {
        ASSERT_TRUE(world.run_until(
            [&] { return a->find(Kind::peer_up) != nullptr && b->find(Kind::peer_up) != nullptr; }, 1s));
    }
    void send(std::string_view text) const { EXPECT_TRUE(a.engine().peer("b")->send(text).accepted()); }
    bool arrives(std::size_t count) {
        return world.run_until([&] { return b->texts.size() == count; }, 20s);
    }

    World world;
    Node<Recorded> a = world.start(with_journal(node("a")), record);
    Node<Recorded> b = world.start(node("b"), record);
};

}  // namespace bowline::testing
