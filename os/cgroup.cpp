#include "os/cgroup.hpp"

#include <algorithm>
#include <set>
#include <sstream>

#include "os/text_file.hpp"

namespace bowline::os {
namespace {

bool lists_controller(const std::string& list, const std::string& controller) {
    return (',' + list + ',').find(',' + controller + ',') != std::string::npos;
}

/// Adds the folder of `group` and those above it, as far as a mount of the group `top` at `place` shows them.
void add_groups(std::set<std::string>& folders, const std::string& place, const std::string& top,
                const std::string& group) {
    const std::string prefix = top == "/" ? "" : top;
    if (!(group + '/').starts_with(prefix + '/')) {
        return;
    }
    folders.insert(place);
    for (std::string path = group.substr(prefix.size()); path.size() > 1; path.erase(path.rfind('/'))) {
        folders.insert(place + path);
    }
}

/// The folders that may hold a limit of `controller` on this process. Not all of them exist.
std::set<std::string> groups_of(const std::string& controller) {
    std::string unified = "/";
    std::string separate;  // in version 1
    std::istringstream memberships = read_text_file("/proc/self/cgroup");
    for (std::string id, controllers, group; std::getline(memberships, id, ':') &&
                                             std::getline(memberships, controllers, ':') &&
                                             std::getline(memberships, group);) {
        if (controllers.empty()) {
            unified = group;
        } else if (lists_controller(controllers, controller)) {
            separate = group;
        }
    }
    // The usual places count too, since a sandbox may bind them there without listing the mounts.
    std::set<std::string> folders;
    add_groups(folders, "/sys/fs/cgroup", "/", unified);
    add_groups(folders, "/sys/fs/cgroup/" + controller, "/", separate);
    std::istringstream mounts = read_text_file("/proc/self/mountinfo");
    for (std::string line; std::getline(mounts, line);) {
        const std::size_t dash = line.find(" - cgroup");
        if (dash == std::string::npos) {
            continue;
        }
        std::string unused;
        std::string top;
        std::string place;
        std::string type;
        std::string options;
        std::istringstream(line) >> unused >> unused >> unused >> top >> place;
        std::istringstream(line.substr(dash)) >> unused >> type >> unused >> options;
        if (type == "cgroup2" || lists_controller(options, controller)) {
            add_groups(folders, place, top, type == "cgroup2" ? unified : separate);
        }
    }
    return folders;
}

/// The number after `name` in a file of the kernel's, or the file's first word; nothing if there is none.
std::optional<std::uint64_t> figure_in(const std::string& path, const std::string& name = "") {
    std::istringstream text = read_text_file(path);
    for (std::string word; !name.empty() && text >> word && word != name;) {
    }
    std::uint64_t figure = 0;
    return text >> figure ? std::optional(figure) : std::nullopt;
}

}  // namespace

std::uint64_t memory_left() {
    std::uint64_t least = figure_in("/proc/meminfo", "MemAvailable:").value_or(UINT64_MAX >> 10U) << 10U;
    for (const std::string& folder : groups_of("memory")) {
        const std::string stat = folder + "/memory.stat";
        // Version 1 also states the limit of groups that a container cannot see.
        const std::uint64_t limit = std::min({figure_in(folder + "/memory.max").value_or(UINT64_MAX),
                                              figure_in(folder + "/memory.high").value_or(UINT64_MAX),
                                              figure_in(folder + "/memory.limit_in_bytes").value_or(UINT64_MAX),
                                              figure_in(stat, "hierarchical_memory_limit").value_or(UINT64_MAX)});
        if (limit > INT64_MAX / 2) {
            continue;
        }
        const auto used = [&](const char* in_version_1, const char* in_version_2) {
            return figure_in(stat, in_version_1).value_or(figure_in(stat, in_version_2).value_or(0));
        };
        const std::uint64_t left = limit - std::min(limit, used("total_rss", "anon") + used("total_shmem", "shmem"));
        least = std::min(least, left);
    }
    return least;
}

std::optional<CpuQuota> cgroup_cpu_quota() {
    std::optional<CpuQuota> least;
    for (const std::string& folder : groups_of("cpu")) {
        std::int64_t quota_us = 0;  // without a quota, the files say "max" and -1
        std::uint64_t period_us = 0;
        if (!(read_text_file(folder + "/cpu.max") >> quota_us >> period_us)) {
            read_text_file(folder + "/cpu.cfs_quota_us") >> quota_us;
            read_text_file(folder + "/cpu.cfs_period_us") >> period_us;
        }
        if (quota_us <= 0 || period_us == 0) {
            continue;
        }
        const double cpus = static_cast<double>(quota_us) / static_cast<double>(period_us);
        if (!least || cpus < least->cpus) {
            least = CpuQuota{cpus, period_us, folder};
        }
    }
    return least;
}

}  // namespace bowline::os
