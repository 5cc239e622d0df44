#include "tools/manual/configuration_file.hpp"

#include <filesystem>
#include <regex>
#include <string>

#include <gtest/gtest.h>

#include "engine/config/keys.hpp"

namespace bowline::tools {
namespace {

TEST(ConfigurationFile, IsAConfigurationAsItStands) {
    const Result<Config> config = Config::parse(configuration_file(), "bowline.toml");
    ASSERT_TRUE(config) << config.error().message;
    const Result<void> valid = config->validate();
    EXPECT_TRUE(valid) << valid.error().message;
}

TEST(ConfigurationFile, HasEveryKeyWithItsDefault) {
    // Uncommenting a key must not change the configuration.
    const std::string all = std::regex_replace(configuration_file(), std::regex("\n# ([a-z_]+ = )"), "\n$1");
    const Result<Config> config = Config::parse(all, "bowline.toml");
    ASSERT_TRUE(config) << config.error().message;
    const Config defaults;
    for (const engine::Key& key : engine::config_keys()) {
        EXPECT_NE(all.find("\n" + std::string(key.name) + " = "), std::string::npos) << key.name;
        if (const std::string usual = engine::value_text(defaults, key); !usual.empty()) {
            EXPECT_EQ(engine::value_text(*config, key), usual) << key.name;
        }
    }
}

TEST(ConfigurationFile, HasOnlyTheTextOfALink) {
    const std::string file = configuration_file();
    EXPECT_NE(file.find("# The device to run on, such as `udp`"), std::string::npos);
    EXPECT_NE(file.find("If the file has `[[node]]` tables, it"), std::string::npos);
    EXPECT_EQ(file.find("]("), std::string::npos);
}

TEST(ConfigurationFile, TheExamplesAreConfigurations) {
    int files = 0;
    for (const auto& entry : std::filesystem::directory_iterator(BOWLINE_SOURCE_DIR "/examples/configuration")) {
        const Result<Config> config = Config::load(entry.path());
        ASSERT_TRUE(config) << config.error().message;
        const Result<void> valid = config->validate();
        EXPECT_TRUE(valid) << entry.path() << ": " << valid.error().message;
        ++files;
    }
    EXPECT_GT(files, 0);
}

}  // namespace
}  // namespace bowline::tools
