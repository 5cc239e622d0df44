#include <string>

#include "engine/c/handles.hpp"
#include "engine/config/keys.hpp"

using bowline::Config;
using bowline::Result;
using bowline::c_abi::fail;
using bowline::c_abi::fail_null;
using bowline::c_abi::guarded;
using bowline::c_abi::set_number;
using bowline::c_abi::status_of;

namespace {

bowline_status hand_out(Result<Config> made, bowline_config** config) {
    BOWLINE_RETURN_UNLESS_OK(status_of(made));
    *config = new bowline_config{*std::move(made)};
    return BOWLINE_OK;
}

}  // namespace

extern "C" {

bowline_status bowline_config_create(bowline_config** config) {
    BOWLINE_RETURN_IF_NULL(config);
    *config = nullptr;
    return guarded([&] { return hand_out(Config(), config); });
}

bowline_status bowline_config_load(const char* path, bowline_config** config) {
    BOWLINE_RETURN_IF_NULL(config);
    *config = nullptr;
    BOWLINE_RETURN_IF_NULL(path);
    return guarded([&] { return hand_out(Config::load(path), config); });
}

bowline_status bowline_config_parse(const char* text, const char* source, bowline_config** config) {
    BOWLINE_RETURN_IF_NULL(config);
    *config = nullptr;
    BOWLINE_RETURN_IF_NULL(text);
    BOWLINE_RETURN_IF_NULL(source);
    return guarded([&] { return hand_out(Config::parse(text, source), config); });
}

void bowline_config_destroy(bowline_config* config) { delete config; }

bowline_status bowline_config_set(bowline_config* config, const char* key, const char* value) {
    BOWLINE_RETURN_IF_NULL(config);
    BOWLINE_RETURN_IF_NULL(key);
    BOWLINE_RETURN_IF_NULL(value);
    return guarded([&] { return status_of(config->config.set(key, value)); });
}

bowline_status bowline_config_get(const bowline_config* config, const char* key, char* buffer, size_t capacity,
                                  size_t* length) {
    set_number(length, 0);
    if (config == nullptr || key == nullptr || (buffer == nullptr && capacity > 0)) {
        return fail_null(config == nullptr ? "config" : key == nullptr ? "key" : "buffer");
    }
    return guarded([&] {
        const bowline::engine::Key* const known = bowline::engine::find_key(key);
        if (known == nullptr) {
            return fail(BOWLINE_CONFIGURATION,
                        "key '" + std::string(key) + "': unknown key; `bowline keys` lists them");
        }
        return bowline::c_abi::store_text(value_text(config->config, *known),
                                          "key '" + std::string(key) + "': the value", {buffer, capacity}, length);
    });
}

bowline_status bowline_config_set_log(bowline_config* config, bowline_on_log on_log, void* context) {
    static_assert(BOWLINE_LOG_DEBUG == static_cast<int>(Config::LogLevel::debug));
    BOWLINE_RETURN_IF_NULL(config);
    return guarded([&] {
        config->config.on_log = nullptr;
        if (on_log != nullptr) {
            config->config.on_log = [on_log, context](Config::LogLevel level, std::string_view line) {
                on_log(context, static_cast<bowline_log_level>(level), std::string(line).c_str());
            };
        }
        return BOWLINE_OK;
    });
}

bowline_status bowline_config_validate(const bowline_config* config) {
    BOWLINE_RETURN_IF_NULL(config);
    return guarded([&] { return status_of(config->config.validate()); });
}

}  // extern "C"
