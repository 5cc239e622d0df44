#pragma once

#include <memory>
#include <utility>

#include "engine/threads/inline_worker.hpp"
#include "engine/threads/poll_path.hpp"

namespace bowline::engine {

/// Decides between inline and dedicated mode, for good. An inline worker's port is `P(source, queue)`.
template <dataplane::Port P, typename Source, typename Queue, typename MakeDedicated>
Result<std::unique_ptr<Workers>> make_workers(const WorkerSetup& setup, Poller::Kind inline_kind, Source& source,
                                              Queue queue, MakeDedicated make_dedicated) {
    if (setup.config.mode == Config::Mode::inline_) {
        auto worker = std::make_unique<InlineWorker<P>>(setup, inline_kind, source, queue);
        if (!worker->owners_poller().serve(setup, inline_kind, source)) {
            return no_address_space(setup.config);
        }
        return std::unique_ptr<Workers>(std::move(worker));
    }
    return make_dedicated();
}

}  // namespace bowline::engine
