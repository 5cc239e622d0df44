#pragma once

#include <optional>

#include "engine/api/thread_end.hpp"
#include "engine/state.hpp"

namespace bowline::detail {

/// Moves an engine from one owner thread to another. In between, the engine is as if its owner had ended.
///
/// No peer group may be open, since one that closes gives its peers to the owner.
class Handover {
public:
    explicit Handover(EngineState& engine) : engine_(engine) {}

    /// Thread: the owner, outside a handler.
    void detach();
    /// Any thread. False if the engine has an owner.
    [[nodiscard]] bool attach();

private:
    /// nullptr: from the calling thread to nobody.
    void give_to(const void* thread);
    void leave();

    EngineState& engine_;
    std::optional<ThreadEnd> owners_end_;  ///< replaces that of the engine, which watches only the first owner
};

}  // namespace bowline::detail
