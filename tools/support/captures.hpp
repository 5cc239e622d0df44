#pragma once

#include "dataplane/capture/capture_reader.hpp"
#include "dataplane/capture/capture_timeline.hpp"

/// Reading pcap and pcapng files.
namespace bowline::tools {

using dataplane::capture_error;
using dataplane::CaptureInput;
using dataplane::CaptureReader;
using dataplane::CaptureTimeline;
using dataplane::open_packets;
using dataplane::PacketSkip;

}  // namespace bowline::tools
