#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "topics/replicas/words.hpp"

namespace bowline::topics::replicas {

/// The submitters that have been connected lately, which a Summary forgets last (R38). A name stays until kGeneration
/// others have come since it was last seen, so it outlasts a new stream and a restart of either node.
class LiveSubmitters {
public:
    static constexpr std::size_t kGeneration = 256;
    static constexpr std::size_t kNamesMax = 4096;

    [[nodiscard]] bool is_empty() const { return names_.empty(); }
    /// Summary::forgotten_up_to() when the name was added. Nothing if it is not among them.
    [[nodiscard]] std::optional<std::uint64_t> find(std::string_view name) const;

    /// Call for each that is connected, and then end_round(). Only a new name allocates.
    void see(std::string_view name, std::uint64_t forgotten_up_to);
    void end_round();
    void erase(const std::string& name) { names_.erase(name); }

    void write(WordWriter& out) const;
    void read(WordReader& in);

private:
    struct Entry {
        std::uint64_t forgotten_up_to = 0;
        bool is_seen = true;  ///< in this generation
    };

    std::map<std::string, Entry, std::less<>> names_;
    std::uint64_t newcomers_ = 0;  ///< in this generation
};

}  // namespace bowline::topics::replicas
