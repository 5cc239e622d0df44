#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "bowline/result.hpp"

/// Touching memory before it is used, so that its user takes no page fault.
namespace bowline::os {

enum class PageAccess : std::uint8_t { read, write };

/// Maps every page of `memory` for that access. The content does not change, so other threads may use it meanwhile.
void touch_pages(std::span<const std::byte> memory, PageAccess access);

/// Maps the code and the constants of the program and its libraries, and the variables of Bowline itself.
void touch_code();

/// While one of these is on, the parts that the calling thread constructs touch the memory that they reserve. It is how
/// the setting `prefault` reaches them. Scopes nest, and the innermost one counts.
class PrefaultScope {
public:
    explicit PrefaultScope(bool is_on);
    ~PrefaultScope();
    PrefaultScope(const PrefaultScope&) = delete;
    PrefaultScope& operator=(const PrefaultScope&) = delete;

    [[nodiscard]] static bool is_on();
    /// Touches `memory` if the scope is on, unless the machine lacks the memory for this or an earlier call.
    static void touch(std::span<const std::byte> memory, PageAccess access = PageAccess::write);
    /// The same for the room that a vector has reserved.
    template <typename Element>
    static void touch_capacity(const std::vector<Element>& reserved) {
        touch(std::as_bytes(std::span(reserved.data(), reserved.capacity())));
    }

    /// Whether `bytes` more can be touched. If not, result() is an error from now on.
    bool has_room_for(std::uint64_t bytes);
    /// An error if something was left out. `advice` names the settings that make it smaller.
    [[nodiscard]] Result<void> result(const char* advice) const;

private:
    bool is_on_;
    PrefaultScope* outer_;
    std::optional<std::uint64_t> available_;  ///< when the scope first needed to know
    std::uint64_t touched_ = 0;
    std::uint64_t refused_ = 0;
};

}  // namespace bowline::os
