#pragma once

#include <algorithm>
#include <cstddef>
#include <vector>

#include "protocol/time.hpp"

namespace bowline::dataplane::ingest {

/// How long a hole waits for the lines that are other ingests' topics. Such a *source* loses nothing on its way, but
/// it can be late. So it is waited for while it delivers, and given up once it has been behind and silent for a time.
///
/// Thread: one. Pure; allocates only in the constructor.
class SourceWait {
public:
    SourceWait(std::size_t sources, protocol::Duration patience) : sources_(sources), patience_(patience) {}

    [[nodiscard]] std::size_t size() const { return sources_.size(); }
    void on_heard(std::size_t source, protocol::Time at) {
        sources_[source].heard_at = at;
        sources_[source].behind_since = protocol::Time::never();
    }
    /// Another line has brought numbers that it has not.
    void on_behind(std::size_t source, protocol::Time at) {
        sources_[source].behind_since = earlier(sources_[source].behind_since, at);
    }
    /// The ingest has not read it until then, so the wait for it begins anew.
    void on_unread(std::size_t source, protocol::Time at) { sources_[source].unread_at = at; }
    /// Until when it is waited for, at a hole that was seen at `hole_at`.
    [[nodiscard]] protocol::Time until(std::size_t source, protocol::Time hole_at) const {
        constexpr protocol::Duration kWaitMax = protocol::Duration::s(10);
        const Source& it = sources_[source];
        return earlier(std::max({it.heard_at, earlier(it.behind_since, hole_at), it.unread_at}) + patience_,
                       std::max(hole_at, it.unread_at) + kWaitMax);
    }

private:
    struct Source {
        protocol::Time heard_at = {};
        protocol::Time behind_since = protocol::Time::never();  ///< if that is since it was heard
        protocol::Time unread_at = {};
    };

    std::vector<Source> sources_;
    const protocol::Duration patience_;
};

}  // namespace bowline::dataplane::ingest
