#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "journal/disk.hpp"
#include "journal/fault.hpp"

namespace bowline::journal {

/// How long a caller that has nothing else to do waits for a temporary error to end.
inline constexpr std::chrono::milliseconds kBusyPatience = std::chrono::seconds(5);

/// Repeats `call` while `is_busy` holds for its result, but no longer than `patience`. Returns the last result.
template <typename Call, typename IsBusy>
auto repeat_while(IsBusy is_busy, std::chrono::milliseconds patience, Call call) {
    for (const auto deadline = std::chrono::steady_clock::now() + patience;;) {
        auto result = call();
        if (!is_busy(result) || std::chrono::steady_clock::now() >= deadline) {
            return result;
        }
        std::this_thread::sleep_for(std::chrono::milliseconds(2));
    }
}

/// The same for a call that returns an Outcome.
template <typename Call>
auto repeat_while_busy(Call call) {
    return repeat_while([](const auto& outcome) { return outcome.is(Fault::Kind::busy); }, kBusyPatience, call);
}

/// Real files, as a guest uses them: no signal is raised, and neither a descriptor nor the lock reaches a child. The
/// files that it opens may outlive it.
class PosixDisk final : public Disk {
public:
    PosixDisk() = default;
    /// `patience`: how long opening or reading a file waits before it returns Fault::Kind::busy. No call waits for a
    /// free descriptor, because the caller may be the one that has to close some.
    explicit PosixDisk(std::chrono::milliseconds patience) : patience_(patience) {}

    Outcome<std::unique_ptr<File>> open(const std::string& path, Mode mode) override;
    Outcome<FileStatus> examine(const std::string& path) override;
    bool is_short_of_descriptors() override;
    Outcome<std::vector<std::string>> list(const std::string& folder) override;
    Outcome<void> make_folder(const std::string& folder) override;
    Outcome<void> sync_folder(const std::string& folder) override;
    Outcome<void> rename(const std::string& from, const std::string& to) override;
    Outcome<void> remove(const std::string& path) override;
    Outcome<std::unique_ptr<Lock>> lock(const std::string& path) override;
    bool is_locked(const std::string& path) override;
    std::uint64_t changed_ns(const std::string& path, Syncing syncing) override;
    std::uint64_t created_ns(const std::string& path) override;
    std::optional<ClockReading> read_clocks() override;
    std::unique_ptr<TaskRunner> make_task_runner() override;

private:
    std::chrono::milliseconds patience_ = kBusyPatience;
};

}  // namespace bowline::journal
