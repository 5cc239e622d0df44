#include "dataplane/dpdk/eal/telemetry.hpp"

#include <algorithm>
#include <cctype>
#include <charconv>
#include <chrono>
#include <exception>
#include <mutex>
#include <set>
#include <utility>

#include <rte_telemetry.h>

#include "dataplane/dpdk/dpdk_version.hpp"
#include "dataplane/dpdk/eal/telemetry_socket.hpp"

namespace bowline::dataplane::dpdk {
namespace {

struct Commands {
    std::mutex mutex;
    std::vector<TelemetryCommand> list;
    std::set<std::string> registered;  // DPDK cannot unregister a command: a removed one returns nothing
};

Commands& commands() {
    static Commands* c = new Commands;  // never destroyed: DPDK's thread may outlive static destruction
    return *c;
}

/// DPDK allows only these characters in names.
std::string legal_name(std::string name) {
    std::ranges::replace_if(
        name, [](unsigned char c) { return std::isalnum(c) == 0 && c != '_' && c != '/'; }, '_');
    return name.substr(0, RTE_TEL_MAX_STRING_LEN - 1);
}

static_assert(kTelemetryTextMax < RTE_TEL_MAX_STRING_LEN);

std::string legal_text(const std::string& text) {
    return text.size() <= kTelemetryTextMax ? text : text.substr(0, kTelemetryTextMax - 3) + "...";
}

/// DPDK's buffer of 16 KiB, less room for the command's name and for `more`.
constexpr std::size_t kPageBytes = 16 * 1024 - 256;

/// As JSON, with the separator that follows.
std::size_t encoded_bytes(const std::string& text) {
    return text.size() + 3 +
           static_cast<std::size_t>(std::ranges::count_if(text, [](char c) { return c == '"' || c == '\\'; }));
}

std::size_t encoded_bytes(const TelemetryField& field) {
    std::size_t bytes = encoded_bytes(field.name);
    if (const auto* number = std::get_if<std::uint64_t>(&field.value)) {
        return bytes + std::to_string(*number).size() + 1;
    }
    if (const auto* text = std::get_if<std::string>(&field.value)) {
        return bytes + encoded_bytes(*text);
    }
    for (const TelemetryField& inner : std::get<TelemetryFields>(field.value)) {
        bytes += encoded_bytes(inner);
    }
    return bytes + 3;
}

/// Keeps the entries from `first` on that fit in an answer. True if more follow; there is room to say so then.
template <typename Entry>
bool keep_page(std::vector<Entry>& entries, std::size_t first, std::size_t entries_max) {
    entries.erase(entries.begin(), entries.begin() + static_cast<std::ptrdiff_t>(std::min(first, entries.size())));
    const std::size_t room = entries.size() <= entries_max ? entries_max : entries_max - 1;
    std::size_t bytes = 0;
    for (std::size_t i = 0; i < entries.size(); ++i) {
        bytes += encoded_bytes(entries[i]);
        if (i == room || bytes > kPageBytes) {
            entries.resize(i);
            return true;
        }
    }
    return false;
}

/// `a-b` and `a.b` have the same legal name, and a reader would see only one of them.
void make_names_distinct(TelemetryFields& fields) {
    std::set<std::string> taken;
    for (TelemetryField& field : fields) {
        field.name = legal_name(field.name);
        while (!taken.insert(field.name).second) {
            field.name += "_" + std::to_string(taken.size());
        }
    }
}

void cut_to_page(TelemetryAnswer& answer, const std::string& command, std::string_view parameters) {
    std::size_t first = 0;  // also if the parameter is no number
    std::from_chars(parameters.data(), parameters.data() + parameters.size(), first);
    if (auto* list = std::get_if<std::vector<std::string>>(&answer)) {
        if (keep_page(*list, first, RTE_TEL_MAX_ARRAY_ENTRIES)) {
            list->push_back("more: " + command + "," + std::to_string(first + list->size()));
        }
        return;
    }
    TelemetryFields& fields = std::get<TelemetryFields>(answer);
    if (fields.size() == 1 && fields.front().name == "error") {
        return;  // skipping it would look like the last page
    }
    make_names_distinct(fields);
    if (keep_page(fields, first, RTE_TEL_MAX_DICT_ENTRIES)) {
        fields.push_back({.name = "more", .value = command + "," + std::to_string(first + fields.size())});
    }
}

void add_fields(rte_tel_data* to, const TelemetryFields& fields) {
    rte_tel_data_start_dict(to);
    for (const TelemetryField& field : fields) {
        const std::string name = legal_name(field.name);
        if (const auto* number = std::get_if<std::uint64_t>(&field.value)) {
            version::add_number(to, name.c_str(), *number);
        } else if (const auto* text = std::get_if<std::string>(&field.value)) {
            rte_tel_data_add_dict_string(to, name.c_str(), legal_text(*text).c_str());
        } else if (rte_tel_data* inner = rte_tel_data_alloc(); inner != nullptr) {
            add_fields(inner, std::get<TelemetryFields>(field.value));
            if (rte_tel_data_add_dict_container(to, name.c_str(), inner, 0) != 0) {  // DPDK frees it on success
                rte_tel_data_free(inner);
            }
        }
    }
}

int answer(const char* command, const char* parameters, rte_tel_data* out) {
    Commands& all = commands();
    const std::lock_guard lock(all.mutex);
    const auto found = std::ranges::find(all.list, std::string_view(command), &TelemetryCommand::name);
    if (found == all.list.end()) {
        return -1;
    }
    try {
        const std::string_view given = parameters != nullptr ? parameters : "";
        TelemetryAnswer said = found->answer(given);
        if (found->paged) {
            cut_to_page(said, found->name, given);
        }
        if (const auto* list = std::get_if<std::vector<std::string>>(&said)) {
            rte_tel_data_start_array(out, RTE_TEL_STRING_VAL);
            for (const std::string& text : *list) {
                rte_tel_data_add_array_string(out, legal_text(text).c_str());
            }
        } else {
            add_fields(out, std::get<TelemetryFields>(said));
        }
    } catch (const std::exception&) {
        return -1;  // out of memory: exceptions must not propagate through DPDK
    }
    return 0;
}

}  // namespace

Telemetry::Telemetry(std::vector<TelemetryCommand> list) {
    Commands& all = commands();
    const std::lock_guard lock(all.mutex);
    all.list = std::move(list);
    for (const TelemetryCommand& command : all.list) {
        if (all.registered.insert(command.name).second) {
            rte_telemetry_register_cmd(command.name.c_str(), answer, command.help.c_str());
        }
    }
    socket_keeper_.repeat([] {
        keep_telemetry_socket();
        return std::chrono::seconds(1);
    });
}

Telemetry::~Telemetry() {
    socket_keeper_.repeat({});
    socket_keeper_.call([] {}, std::chrono::seconds(2));  // so that it is idle, and can be joined
    Commands& all = commands();
    const std::lock_guard lock(all.mutex);
    all.list.clear();
}

}  // namespace bowline::dataplane::dpdk
