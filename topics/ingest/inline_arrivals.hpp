#pragma once

#include "protocol/time.hpp"

namespace bowline::topics {

class Ingests;

/// Ingests::take_inline_arrivals(), for the headers that nearly every file includes.
void take_inline_arrivals(Ingests& ingests, protocol::Time now, bool is_reading);

}  // namespace bowline::topics
