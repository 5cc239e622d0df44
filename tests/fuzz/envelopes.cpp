// What the network brings to a secured node: envelopes and key messages. The input's first byte says what the rest is.
// It may be a script that alters the traffic between secured nodes, with or without the peer's encryption keys.
//
// If the script has the encryption keys, the checks are those of `packets`. Otherwise no altered or replayed packet is
// accepted, and the oracle finds no violation of the delivery guarantee.

#include "conversation.hpp"
#include "input.hpp"
#include "protocol/security/open_envelope.hpp"
#include "protocol/wire/envelope.hpp"
#include "target.hpp"
#include "wire_checks.hpp"

int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace bowline::fuzz;
    using bowline::protocol::Security;
    enum class Kind : std::uint8_t { payload, script_of_peer, script_of_stranger, count };
    Input input(data, size);
    const auto kind = input.choice<Kind>();
    const Security level = input.u8() % 2 == 0 ? Security::sealed : Security::authenticated;
    if (kind == Kind::payload) {
        const ByteView payload = input.rest();
        check_payload(payload);
        // Nothing has been protected with this key.
        BOWLINE_CHECK(!bowline::protocol::open_envelope({}, level, bowline::protocol::wire::skip_key_message(payload)));
    } else {
        converse(level, kind == Kind::script_of_peer ? Author::peer : Author::stranger, input);
    }
    return 0;
}
