#include "engine/replicas/record_json.hpp"

#include <algorithm>
#include <charconv>
#include <cstdint>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "engine/config/keys.hpp"

namespace bowline::engine {

namespace {

constexpr int kRecordFormat = 1;

/// 0 unless it is a string of hexadecimal digits.
std::uint64_t hexadecimal_in(const nlohmann::ordered_json& value) {
    const std::string text = value.is_string() ? value.get<std::string>() : "";
    std::uint64_t number = 0;
    return std::from_chars(text.data(), text.data() + text.size(), number, 16).ptr == text.data() + text.size() ? number
                                                                                                                : 0;
}

nlohmann::ordered_json parse_record(const std::string& text) {
    constexpr std::size_t kBytesMax = 4096;
    return nlohmann::ordered_json::parse(text.substr(0, kBytesMax), nullptr, false);
}

}  // namespace

std::string write_record(const std::string& topic, const topics::replicas::Record& record) {
    nlohmann::ordered_json in_sync = nlohmann::ordered_json::object();
    for (const topics::replicas::Member& member : record.in_sync) {
        in_sync[member.name] = fmt::format("{:016x}", member.copy);
    }
    return nlohmann::ordered_json{
        {"format", kRecordFormat},     {"topic", topic},          {"epoch", fmt::format("{:016x}", record.epoch)},
        {"version", record.version},   {"leader", record.leader}, {"process", fmt::format("{:016x}", record.process)},
        {"replicas", record.replicas}, {"in_sync", in_sync}}
        .dump();
}

std::optional<topics::replicas::Record> read_record(const std::string& text) {
    nlohmann::ordered_json json = parse_record(text);
    if (!json.is_object() || json["format"] != kRecordFormat || !json["version"].is_number_unsigned() ||
        !json["leader"].is_string() || !json["replicas"].is_array() || !json["in_sync"].is_object()) {
        return std::nullopt;
    }
    topics::replicas::Record record{.epoch = hexadecimal_in(json["epoch"]),
                                    .version = json["version"].get<std::uint64_t>(),
                                    .leader = json["leader"].get<std::string>(),
                                    .process = hexadecimal_in(json["process"]),
                                    .replicas = {},
                                    .in_sync = {}};
    for (const nlohmann::ordered_json& name : json["replicas"]) {
        record.replicas.push_back(name.is_string() ? name.get<std::string>() : "");
    }
    for (const auto& member : json["in_sync"].items()) {
        record.in_sync.push_back({member.key(), hexadecimal_in(member.value())});
    }
    const auto is_listed_once = [&](const std::string& name) {
        return is_legal_name(name) && std::ranges::count(record.replicas, name) == 1;
    };
    const bool is_sound = record.epoch != 0 && record.epoch >> 62U == 0 &&
                          record.replicas.size() >= topics::replicas::kReplicasMin &&
                          record.replicas.size() <= topics::replicas::kReplicasMax && is_listed_once(record.leader) &&
                          std::ranges::all_of(record.replicas, is_listed_once) &&
                          std::ranges::all_of(record.in_sync, is_listed_once, &topics::replicas::Member::name);
    return is_sound ? std::optional(record) : std::nullopt;
}

std::string etcd_cluster_in(const std::string& text) {
    nlohmann::ordered_json json = parse_record(text);
    return json.is_object() && json["etcd_cluster"].is_string() ? json["etcd_cluster"].get<std::string>() : "";
}

std::string with_etcd_cluster(const std::string& text, const std::string& cluster) {
    nlohmann::ordered_json json = parse_record(text);
    json["etcd_cluster"] = cluster;
    return json.dump();
}

}  // namespace bowline::engine
