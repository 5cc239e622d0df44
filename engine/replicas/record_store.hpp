#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "bowline/config.hpp"
#include "bowline/result.hpp"

namespace bowline::engine {

/// Keeps a short text for each replicated topic, and changes it only by compare-and-swap.
///
/// Thread: one, except for interrupt(). Each call blocks.
class RecordStore {
public:
    struct Stored {
        std::string text;
        std::uint64_t revision = 0;  ///< 0: there is none
    };

    virtual ~RecordStore() = default;

    /// Stores `wanted`, if given, provided that the topic still has that revision. Returns what it has afterwards.
    /// After an error, the swap may still take effect.
    virtual Result<Stored> exchange(const std::string& topic, const std::optional<std::string>& wanted,
                                    std::uint64_t revision) = 0;
    /// Fails where a swap would, and changes no record.
    virtual Result<void> try_write(const std::string& topic) = 0;
    /// Where that topic's text is, for an operator.
    [[nodiscard]] virtual std::string place_of(const std::string& topic) const = 0;
    /// Makes the present call and later ones return soon.
    virtual void interrupt() {}
};

/// In the etcd of the configuration, whose files have absolute paths.
std::unique_ptr<RecordStore> make_etcd_store(const Config& config);
/// In locked files within a host group's folder.
std::unique_ptr<RecordStore> make_folder_store(const std::string& group_folder);

}  // namespace bowline::engine
