#pragma once

#include <cstdint>
#include <string>

#include "bowline/engine.hpp"
#include "bowline/result.hpp"
#include "tools/cli/options.hpp"
#include "tools/session/deadline.hpp"
#include "tools/session/session.hpp"

namespace bowline::tools {

// `bowline cat`: standard input to standard output, through two engines. The protocol is in cat_frames.hpp.

struct CatOptions {
    CommonOptions common;
    std::string to;
    std::string from;
    bool lines = false;
    std::uint64_t size = 0;           ///< bytes per block; 0: default
    Duration wait = Duration::s(10);  ///< timeout for an absent peer
    Duration timeout;                 ///< for the whole transfer; zero: none
};

/// Statistics of a completed transfer.
struct CatFigures {
    std::uint64_t bytes = 0;
    std::uint64_t messages = 0;
    double seconds = 0;
    std::uint64_t retransmits = 0;  ///< packets retransmitted by this end
    std::uint64_t packets = 0;      ///< data packets sent by this end
};

/// Sends standard input to the peer and waits until it has confirmed all of it.
Result<CatFigures> cat_send(Session& session, Peer peer, const CatOptions& options);

/// Waits for the peer's transfer and writes all of it to standard output.
Result<CatFigures> cat_receive(Session& session, Peer peer, const CatOptions& options);

}  // namespace bowline::tools
