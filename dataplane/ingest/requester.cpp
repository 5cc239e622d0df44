#include "dataplane/ingest/requester.hpp"

#include <algorithm>
#include <utility>

#include "protocol/check.hpp"
#include "protocol/mutant.hpp"
#include "protocol/wire/bytes.hpp"

namespace bowline::dataplane::ingest {

Requester::Requester(Settings settings, protocol::Duration patience, const IngestCounters& counters)
    : settings_(std::move(settings)),
      counters_(counters),
      spacing_(protocol::Duration::ns(999'999'999 / settings_.rate + 1)),
      first_timeout_(std::max(patience / 20, protocol::Duration::us(100))),
      answers_(settings_.servers.size()) {
    BOWLINE_CHECK(!answers_.empty());
}

void Requester::follow(protocol::Time now, const Arbiter& arbiter) {
    now_ = std::max(now_, now);
    const std::optional<Arbiter::Hole> hole = arbiter.hole(now_);
    if (!hole) {
        asked_.reset();
        due_ = protocol::Time::never();
        return;
    }
    if (due_of(*hole) <= now) {
        ask(*hole);
    }
    due_ = due_of(*hole);
}

protocol::Time Requester::due_of(const Arbiter::Hole& hole) const {
    const protocol::Time wanted = asked_ == hole.first ? std::max(repeat_at_, now_) : now_;
    const std::int64_t burst = std::min(kBurst, settings_.rate);
    return protocol::mutated("ingest_requests_unpaced") ? wanted
                                                        : std::max(wanted, rested_at_ - spacing_ * (burst - 1));
}

void Requester::choose_server(bool is_repeat) {
    std::optional<std::size_t> heard;  // a slow one may have answered after it was left
    for (std::size_t server = 0; server < answers_.size(); ++server) {
        const std::uint64_t answers = answers_of(server);
        if (std::exchange(answers_[server], answers) != answers && heard != server_) {
            heard = server;
        }
    }
    if (is_repeat || heard || leave_at_ <= now_) {
        server_ = heard && !is_repeat ? *heard : (server_ + 1) % answers_.size();
        leave_at_ = protocol::Time::never();
    }
}

void Requester::ask(const Arbiter::Hole& hole) {
    constexpr std::size_t kNumberAt = 10;
    constexpr std::size_t kCountAt = 18;
    constexpr std::size_t kDoublingsMax = 2;
    const bool is_repeat = std::exchange(asked_, hole.first) == hole.first;
    choose_server(is_repeat);
    repeats_ = is_repeat ? repeats_ + 1 : 0;
    repeat_at_ = protocol::mutated("ingest_requests_once")
                     ? protocol::Time::never()
                     : now_ + first_timeout_ * (std::int64_t{1} << std::min(repeats_ / answers_.size(), kDoublingsMax));
    leave_at_ = earlier(leave_at_, repeat_at_);
    rested_at_ = std::max(rested_at_, now_) + spacing_;

    Request request{.server = static_cast<std::uint16_t>(server_)};
    std::ranges::copy(hole.next.first(kNumberAt), request.bytes.begin());
    protocol::wire::store_be32(&request.bytes[kNumberAt], static_cast<std::uint32_t>(hole.first >> 32U));
    protocol::wire::store_be32(&request.bytes[kNumberAt + 4], static_cast<std::uint32_t>(hole.first));
    protocol::wire::store_be16(&request.bytes[kCountAt],
                               static_cast<std::uint16_t>(std::min(hole.last - hole.first + 1, kMessagesMax)));
    if (requests_.try_push(request)) {
        count_.add();
        if (settings_.wake) {
            settings_.wake();
        }
    }
}

}  // namespace bowline::dataplane::ingest
