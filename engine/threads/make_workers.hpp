#pragma once

#include <memory>
#include <utility>

#include "engine/threads/inline_worker.hpp"
#include "engine/threads/poll_path.hpp"

namespace bowline::engine {

/// Its port is `P(source, queue)`.
template <dataplane::Port P, typename Source, typename Queue>
Result<std::unique_ptr<Workers>> make_inline_worker(const WorkerSetup& setup, Poller::Kind kind, Source& source,
                                                    Queue& queue) {
    auto worker = std::make_unique<InlineWorker<P>>(setup, kind, source, queue);
    if (!worker->owners_poller().serve(setup, kind, source)) {
        return no_address_space(setup.config);
    }
    return std::unique_ptr<Workers>(std::move(worker));
}

/// Decides between inline and dedicated mode, for good.
template <dataplane::Port P, typename Source, typename Queue, typename MakeDedicated>
Result<std::unique_ptr<Workers>> make_workers(const WorkerSetup& setup, Poller::Kind inline_kind, Source& source,
                                              Queue queue, MakeDedicated make_dedicated) {
    return setup.config.mode == Config::Mode::inline_ ? make_inline_worker<P>(setup, inline_kind, source, queue)
                                                      : make_dedicated();
}

}  // namespace bowline::engine
