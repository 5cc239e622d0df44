#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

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
    struct Swap {
        std::string topic;
        std::uint64_t revision = 0;
        std::string wanted;
    };
    /// One for each topic of a call, in their order. No call names a topic twice.
    using Outcomes = std::vector<Result<Stored>>;

    virtual ~RecordStore() = default;

    virtual Outcomes read(std::span<const std::string> topics) = 0;
    /// Stores each text whose topic still has that revision. Returns what the topics have afterwards. After an error,
    /// a swap may still take effect.
    virtual Outcomes swap(std::span<const Swap> swaps) = 0;
    /// Fails where a swap would, and changes no record. It returns no texts.
    virtual Outcomes try_write(std::span<const std::string> topics) = 0;
    /// Where that topic's text is, for an operator.
    [[nodiscard]] virtual std::string place_of(const std::string& topic) const = 0;
    /// Makes the present call and later ones return soon.
    virtual void interrupt() {}
};

/// In files within a host group's folder.
std::unique_ptr<RecordStore> make_folder_store(const std::string& group_folder);

}  // namespace bowline::engine
