#pragma once

namespace bowline::topics {

/// A part of a Feed cannot be assigned, so only its own functions change it.
class FeedPart {
public:
    FeedPart() = default;
    FeedPart(const FeedPart&) = delete;
    FeedPart& operator=(const FeedPart&) = delete;
};

}  // namespace bowline::topics
