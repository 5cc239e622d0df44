#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "bowline/engine.hpp"

// The text for a rejected send, in every language: what was refused, which limit applies, and what to do. It is made
// after the send has returned.

namespace bowline::detail {

/// What a peer or a topic accepts. Sizes are in bytes.
struct SendLimits {
    std::size_t queued_max = SIZE_MAX;  ///< through a Sender, whose queue may allow less than `message_max`
    std::size_t message_max = 0;
    std::size_t peers_message_max = SIZE_MAX;
    std::size_t claim_max = 0;
    std::size_t keyed_message_max = 0;
    std::size_t keys_max = 0;
    bool is_topic = false;
    bool is_submitted = false;
};

/// A text that needs no heap, since a program may keep sending to a peer that is down. What does not fit is cut off.
class RejectionText {
public:
    RejectionText& operator<<(std::string_view part);
    RejectionText& operator<<(std::size_t number);
    [[nodiscard]] std::string_view view() const { return {text_.data(), size_}; }

private:
    std::array<char, 2047> text_{};
    std::size_t size_ = 0;
};

/// Of an open topic.
SendLimits send_limits_of(const Publisher& publisher);

/// `size` is that of the message. Only the text of a failed journal allocates. Thread: the one that has sent.
RejectionText explain_rejection(const Peer& peer, SendStatus status, std::size_t size);
RejectionText explain_rejection(const Publisher& publisher, SendStatus status, std::size_t size);
RejectionText explain_rejection(const Sender& sender, SendStatus status, std::size_t size);

}  // namespace bowline::detail
