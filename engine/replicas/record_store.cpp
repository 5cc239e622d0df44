#include "engine/replicas/record_store.hpp"

#include <chrono>
#include <cstddef>
#include <span>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "control/replicas/frames.hpp"
#include "engine/config/etcd.hpp"
#include "engine/etcd/gateway.hpp"
#include "journal/posix_disk.hpp"
#include "journal/whole_file.hpp"

namespace bowline::engine {

namespace {

class EtcdRecordStore final : public RecordStore {
public:
    explicit EtcdRecordStore(const Config& config)
        : prefix_("/bowline/" + config.cluster + "/replicas/"),
          endpoints_(etcd_endpoints(config)),
          http_(config),
          gateway_(config, http_) {}

    /// A swap may be repeated at another endpoint, since it succeeds at most once.
    Result<Stored> exchange(const std::string& topic, const std::optional<std::string>& wanted,
                            std::uint64_t revision) override {
        for (std::size_t tries = 1;; ++tries, ++current_) {
            gateway_.use(endpoints_[current_ % endpoints_.size()]);
            const Result<etcd::Gateway::Value> value =
                wanted ? gateway_.swap(prefix_ + topic, revision, *wanted) : gateway_.get(prefix_ + topic);
            if (value) {
                return Stored{value->text, value->revision};
            }
            http_.hang_up();
            if (tries == endpoints_.size() || http_.interrupted()) {
                return Error{value.error().kind, "etcd: " + value.error().message};
            }
        }
    }
    [[nodiscard]] std::string place_of(const std::string& topic) const override {
        return "etcd's key " + prefix_ + topic;
    }
    void interrupt() override { http_.interrupt(); }

private:
    const std::string prefix_;
    const std::vector<std::string> endpoints_;
    std::size_t current_ = 0;
    etcd::Http http_;
    etcd::Gateway gateway_;
};

/// A file is replaced as a whole, so only a swap takes the lock.
class FolderRecordStore final : public RecordStore {
public:
    explicit FolderRecordStore(std::string folder) : folder_(std::move(folder)) {}

    Result<Stored> exchange(const std::string& topic, const std::optional<std::string>& wanted,
                            std::uint64_t revision) override {
        const journal::Outcome<Stored> stored =
            wanted ? swap(place_of(topic), *wanted, revision) : read(place_of(topic));
        return stored ? Result<Stored>(*stored) : Error{Error::Kind::system, stored.fault().message};
    }
    [[nodiscard]] std::string place_of(const std::string& topic) const override {
        return fmt::format("{}/{:016x}.json", folder_, control::replicas::hash_of(topic));
    }

private:
    journal::Outcome<Stored> read(const std::string& path) {
        constexpr std::size_t kBytesMax = 8192;
        const auto file = disk_.open(path, journal::Disk::Mode::read);
        if (file.is(journal::Fault::Kind::absent)) {
            return Stored();
        }
        BOWLINE_TRY(file);
        std::string text(kBytesMax, '\0');
        const journal::Outcome<std::size_t> size = (*file)->read(0, std::as_writable_bytes(std::span(text)), {});
        BOWLINE_TRY(size);
        text.resize(*size);
        return Stored{text, control::replicas::hash_of(text) | 1U};
    }
    journal::Outcome<Stored> swap(const std::string& path, const std::string& wanted, std::uint64_t revision) {
        BOWLINE_TRY(disk_.make_folder(folder_));
        const auto lock = journal::repeat_while([](const auto& it) { return it.is(journal::Fault::Kind::locked); },
                                                kPatience, [&] { return disk_.lock(path + ".lock"); });
        BOWLINE_TRY(lock);
        journal::Outcome<Stored> before = read(path);
        if (!before || before->revision != revision) {
            return before;
        }
        BOWLINE_TRY(journal::replace_file(disk_, path, std::as_bytes(std::span(wanted))));
        return read(path);
    }

    static constexpr std::chrono::milliseconds kPatience{500};
    const std::string folder_;
    journal::PosixDisk disk_{kPatience};
};

}  // namespace

std::unique_ptr<RecordStore> make_etcd_store(const Config& config) { return std::make_unique<EtcdRecordStore>(config); }

std::unique_ptr<RecordStore> make_folder_store(const std::string& group_folder) {
    return std::make_unique<FolderRecordStore>(group_folder + "/replica-records");
}

}  // namespace bowline::engine
