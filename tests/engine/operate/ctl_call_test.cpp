#include "engine/operate/ctl_call.hpp"

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "../../bad_input.hpp"
#include "protocol/printable.hpp"

namespace bowline::engine {
namespace {

std::string error_of(std::string_view line) {
    const Result<CtlCall> call = parse_call(line);
    EXPECT_FALSE(call) << line;
    if (!call) {
        EXPECT_EQ(call.error().kind, Error::Kind::configuration) << line;
    }
    return call ? "" : call.error().message;
}

TEST(CtlCall, OfEveryCommandSurvivesTheWire) {
    for (const CtlCommand& command : control_commands()) {
        CtlCall call;
        call.command = command.name;
        call.peer = command.argument == CtlArgument::peer ? "b \"quoted\"" : "";
        if (command.argument == CtlArgument::members) {
            call.members = {"a", "b"};
        }
        if (command.argument == CtlArgument::pattern) {
            call.pattern = "md.>";
        }
        for (const std::string_view field : command.fields) {
            if (!field.empty()) {
                call.names[std::string(field)] = "b \"quoted\"";
            }
        }
        call.reset = command.argument == CtlArgument::reset;
        const std::string line = write_call(call);
        EXPECT_EQ(line.find('\n'), std::string::npos);
        const Result<CtlCall> parsed = parse_call(line);
        ASSERT_TRUE(parsed) << line << ": " << parsed.error().message;
        EXPECT_EQ(*parsed, call) << line;
    }
}

TEST(CtlCall, NeedsNoResetAndTakesAnEmptyView) {
    const Result<CtlCall> counters = parse_call(R"({"command":"counters"})");
    ASSERT_TRUE(counters);
    EXPECT_FALSE(counters->reset);
    const Result<CtlCall> view = parse_call(R"({"command":"install-view","members":[]})");
    ASSERT_TRUE(view);
    EXPECT_TRUE(view->members.empty());
}

TEST(CtlCall, ForTopicsHasAPatternOnlyIfOneIsGiven) {
    const Result<CtlCall> all = parse_call(R"({"command":"topics"})");
    ASSERT_TRUE(all);
    EXPECT_FALSE(all->pattern);
    EXPECT_EQ(write_call(*all), R"({"command":"topics"})") << "released nodes refuse the field";
    EXPECT_EQ(error_of(R"({"command":"topics","pattern":7})"),
              "topics: 'pattern' must be a pattern of topics, such as 'orders.>'");
}

TEST(CtlCall, ThatIsNoObjectIsRefused) {
    for (const char* line :
         {"", "{", "peers", "[]", "\"peers\"", "null", "{\"command\":\"peers\"} x", "\xff\xfe", "{\"a\":1,}"}) {
        EXPECT_NE(error_of(line).find("a JSON object on a line"), std::string::npos) << line;
    }
    EXPECT_NE(error_of(std::string(60'000, '[')).find("a JSON object"), std::string::npos)
        << "deep, and not followed down";
}

TEST(CtlCall, ErrorsNameWhatIsWrong) {
    EXPECT_NE(error_of("{}").find("'command' is missing; it is one of peers, connections, view"), std::string::npos);
    EXPECT_NE(error_of(R"({"command":7})").find("'command' is missing"), std::string::npos);
    EXPECT_NE(error_of(R"({"command":"reboot"})").find("there is no command 'reboot'"), std::string::npos);
    EXPECT_EQ(error_of(R"({"command":"rotate"})"), "rotate: 'peer' is missing: a peer's name");
    EXPECT_EQ(error_of(R"({"command":"rotate","peer":7})"), "rotate: 'peer' must be a peer's name");
    EXPECT_EQ(error_of(R"({"command":"peers","peer":"b"})"), "peers: unknown field 'peer'");
    EXPECT_EQ(error_of(R"({"command":"peers","":true})"), "peers: unknown field ''");
    EXPECT_EQ(error_of(R"({"command":"counters","reset":1})"), "counters: 'reset' must be true or false");
    EXPECT_EQ(error_of(R"({"command":"install-view"})"), "install-view: 'members' is missing: a list of names");
    EXPECT_EQ(error_of(R"({"command":"install-view","members":["a",1]})"),
              "install-view: 'members' must be a list of names");
}

TEST(CtlCall, RefusalsAreAnswersToo) {
    const auto answer = nlohmann::json::parse(write_refusal({Error::Kind::misuse, "no\nnot \xff"}));
    EXPECT_EQ(answer["ok"], false);
    EXPECT_EQ(answer["kind"], "misuse");
    EXPECT_EQ(answer["error"], "no\nnot \xEF\xBF\xBD") << "what is not UTF-8 is replaced";
}

TEST(CtlCall, ManyKeysAndDeepNestingTakeLinearTime) {
    const auto parse = [](std::size_t size) {
        std::string line = "{\"a\":" + std::string(size, '[') + std::string(size, ']');
        for (std::size_t i = 0; i < size; ++i) {
            line += ",\"" + std::to_string(i) + "\":0";
        }
        EXPECT_FALSE(parse_call(line + '}'));
    };
    bad_input::expect_linear(32'000, parse);
}

TEST(CtlCall, ADamagedRequestIsReadOrRefusedInOneLine) {
    for (const char* good : {R"({"command":"install-view","members":["a","b\n"]})",
                             R"({"command":"events","after":[1,20]})", R"({"command":"view","\u001b":1})"}) {
        for (std::uint32_t seed = 0; seed < 2000; ++seed) {
            const Result<CtlCall> call = parse_call(bad_input::damaged(good, seed));
            ASSERT_TRUE(call ? parse_call(write_call(*call)).has_value() : protocol::is_printable(call.error().message))
                << seed;
        }
    }
}

}  // namespace
}  // namespace bowline::engine
