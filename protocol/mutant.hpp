#pragma once

#include <cstdint>
#include <string_view>

namespace bowline::protocol {

/// Names a mutant: a deliberate violation of a rule (§9 of docs/PROTOCOL.md), modelled on a real or plausible bug. Only
/// a build with `-Dmutants=true` can activate one. In other builds mutated() is constant false and compiles away.
///
/// The name is text, so that its users need not include mutant_list.hpp. `./run lint rules` checks that it is listed.
struct MutantName {
    // NOLINTNEXTLINE(google-explicit-constructor): a caller writes only the name
    consteval MutantName(const char* name) : hash(hash_of(name)) {}

    /// FNV-1a.
    [[nodiscard]] static constexpr std::uint64_t hash_of(std::string_view name) {
        std::uint64_t result = 0xcbf29ce484222325;
        for (const char letter : name) {
            result = (result ^ static_cast<unsigned char>(letter)) * 0x100000001b3;
        }
        return result;
    }

    std::uint64_t hash;
};

#ifdef BOWLINE_MUTANTS
struct ActiveMutant {
    std::uint64_t hash = 0;   ///< 0 if there is none
    bool is_general = false;  ///< it is on the general path, where a shortcut could hide it
};
inline ActiveMutant active_mutant;

[[nodiscard]] inline bool mutated(MutantName name) { return active_mutant.hash == name.hash; }
[[nodiscard]] inline bool any_mutant() { return active_mutant.hash != 0; }
[[nodiscard]] inline bool mutates_general_path() { return active_mutant.is_general; }
#else
[[nodiscard]] constexpr bool mutated(MutantName /*name*/) { return false; }
[[nodiscard]] constexpr bool any_mutant() { return false; }
[[nodiscard]] constexpr bool mutates_general_path() { return false; }
#endif

}  // namespace bowline::protocol
