#include "dataplane/dpdk/eal/environment.hpp"

#include <algorithm>
#include <atomic>
#include <cstring>
#include <forward_list>
#include <utility>

#include <unistd.h>

namespace bowline::dataplane::dpdk {
namespace {

std::vector<char*> copy_environment() {
    std::vector<char*> entries;
    for (char** entry = environ; entry != nullptr && *entry != nullptr; ++entry) {
        entries.push_back(*entry);
    }
    return entries;
}

void publish_environment(std::vector<char*> entries) {
    static auto* const published = new std::forward_list<std::vector<char*>>;  // never destroyed
    entries.push_back(nullptr);
    std::atomic_ref(environ).store(published->emplace_front(std::move(entries)).data());
}

bool is_same_variable(const char* ours, const char* other) {
    return std::strncmp(ours, other, std::strcspn(ours, "=") + 1) == 0;
}

}  // namespace

ExpectedVariables::ExpectedVariables(std::initializer_list<const char*> entries) {
    std::vector<char*> all = copy_environment();
    for (const char* const entry : entries) {
        if (std::ranges::none_of(all, [&](const char* other) { return is_same_variable(entry, other); })) {
            added_.push_back(entry);
            all.push_back(const_cast<char*>(entry));
        }
    }
    publish_environment(std::move(all));
}

void ExpectedVariables::remove(bool only_unused) const {
    std::vector<char*> all = copy_environment();
    for (const char* const ours : added_) {
        std::erase_if(all,
                      [&](const char* other) { return only_unused ? other == ours : is_same_variable(ours, other); });
    }
    publish_environment(std::move(all));
}

}  // namespace bowline::dataplane::dpdk
