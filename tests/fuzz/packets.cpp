// What the network brings to a node without security. The input's first byte says what the rest is.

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
