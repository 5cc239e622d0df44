#include "topics/replicas/submit/backlog.hpp"

#include <algorithm>
#include <utility>

#include "protocol/topics/records.hpp"

namespace bowline::topics::replicas {

std::uint64_t Backlog::first_above(std::uint64_t from, std::uint64_t stamp) {
    // The reader may have stood at the end of a segment that has been used again since.
    if (std::exchange(next_, from) != from || (reader_.has_next() && reader_.record() == nullptr)) {
        reader_.read(log_.writer.view(), {.first = from});
    }
    for (; reader_.has_next() && static_cast<std::uint64_t>(*protocol::topics::stamp_of(reader_.record())) <= stamp;
         ++next_) {
        reader_.pop(protocol::topics::word_of(reader_.record()).size());
    }
    return next_;
}

bool Backlog::withdraw(std::uint64_t first, std::uint64_t last) {
    withdrawn_[first] = std::max(withdrawn_[first], last);
    return !std::exchange(has_asked_, true);
}

Backlog::Wanted Backlog::wanted(std::uint64_t from, std::uint64_t expired_ns) {
    has_asked_ = false;
    Wanted wanted{.first = from};
    for (std::uint64_t before = 0; std::exchange(before, wanted.first) != wanted.first;) {
        for (; !withdrawn_.empty() && withdrawn_.begin()->first <= wanted.first; withdrawn_.erase(withdrawn_.begin())) {
            wanted.first = std::max(wanted.first, withdrawn_.begin()->second + 1);
        }
        if (const std::uint64_t good = expired_ns != 0 ? first_above(wanted.first, expired_ns) : 0;
            good > wanted.first) {
            wanted = {.first = good, .has_expired = true};
        }
    }
    wanted.end = withdrawn_.empty() ? 0 : withdrawn_.begin()->first;
    return wanted;
}

}  // namespace bowline::topics::replicas
