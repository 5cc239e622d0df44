// What the network brings to a node without security. The input's first byte says what the rest is. It is a packet, a
// frame or a script. A script alters what a peer sends to a running node, or produces topic frames and writes to a
// shared topic log, or produces multicast data, repairs and reports.
//
// Encoding an accepted packet gives the original bytes. The fast path agrees with the general decoder. Worker and
// controller keep their invariants, leak no buffer, and communicate again after the peer has restarted. A subscriber
// gets each sequence number once and in order. A list of topics has only printable names.

#include "conversation.hpp"
#include "draft.hpp"
#include "input.hpp"
#include "target.hpp"
#include "topic_checks.hpp"
#include "wire_checks.hpp"

int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace bowline::fuzz;
    // The decoders alone take a hundred inputs in the time of one conversation.
    enum class Kind : std::uint8_t { payload, frame, script, topics, multicast, count };
    Input input(data, size);
    const auto kind = input.choice<Kind>();
    if (kind == Kind::payload) {
        check_payload(input.rest());
    } else if (kind == Kind::frame) {
        const ByteView frame = input.rest();
        check_frame(frame);
        Draft mended(frame);
        mended.mend_checksums();
        check_frame(mended.frame());
    } else if (kind == Kind::topics) {
        use_topics(input);
    } else if (kind == Kind::multicast) {
        use_multicast(input);
    } else {
        converse(bowline::protocol::Security::none, Author::peer, input);
    }
    return 0;
}
