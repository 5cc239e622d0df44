#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "journal/fault.hpp"
#include "journal/log.hpp"

/// What the journal's files are called. `log` is the path of a log's own folder. Pure; any thread.
namespace bowline::journal {

/// How the name of a log's folder begins: for people, harmless in any file system, and not unique.
[[nodiscard]] std::string log_stem(const LogName& name);
[[nodiscard]] std::string log_path(const std::string& folder, const LogName& name, std::uint64_t id);
/// The id in the name of a log's folder; nothing for any other name.
[[nodiscard]] std::optional<std::uint64_t> id_in_name(std::string_view name);
/// The name or the path of a log's folder, up to its id.
[[nodiscard]] inline std::string_view without_id(std::string_view name) { return name.substr(0, name.rfind('.') + 1); }

[[nodiscard]] std::string segment_path(const std::string& log, std::uint64_t segment);
[[nodiscard]] std::optional<std::uint64_t> segment_in_name(std::string_view name);
/// `first`: the number of its first message.
[[nodiscard]] std::string patch_path(const std::string& log, std::uint64_t first);
[[nodiscard]] std::optional<std::uint64_t> patch_in_name(std::string_view name);
/// Where replicas keep the messages that a forced leader lacks.
[[nodiscard]] inline std::string discarded_path(const std::string& folder) { return folder + "/discarded"; }
/// Where replicas keep their topics' records. `folder` may also be a host group's.
[[nodiscard]] inline std::string replica_records_path(const std::string& folder) { return folder + "/replica-records"; }

[[nodiscard]] inline std::string lock_path(const std::string& folder) { return folder + "/lock"; }
[[nodiscard]] inline std::string head_path(const std::string& log, unsigned copy) {
    return log + (copy == 0 ? "/head.0" : "/head.1");
}
[[nodiscard]] inline std::string mark_path(const std::string& log) { return log + "/mark"; }
/// Of a segment until it is whole.
[[nodiscard]] inline std::string draft_path(const std::string& log) { return log + "/segment.new"; }

[[nodiscard]] std::string parent_of(std::string_view path);

/// "the journal's PATH `predicate`"
[[nodiscard]] Fault fault_at(Fault::Kind kind, const std::string& path, const std::string& predicate);

}  // namespace bowline::journal
