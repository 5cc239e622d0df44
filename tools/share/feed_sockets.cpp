#include "tools/share/feed_sockets.hpp"

#include <algorithm>
#include <cerrno>
#include <iterator>

#include "engine/transport/kernel_paths.hpp"
#include "os/descriptor.hpp"

namespace bowline::tools {

std::vector<std::string> FeedSockets::set(const Wanted& wanted) {
    std::erase_if(feeds_, [&](const auto& entry) {
        const auto found = wanted.find(entry.first);
        // The kernel lets a socket that names sources not take all of them as well.
        const auto takes_all = [](const std::set<Wish>& wishes) {
            return std::ranges::any_of(wishes, [](const Wish& wish) { return wish.first.is_unspecified(); });
        };
        const bool stays = found != wanted.end() &&
                           (entry.second.joined.empty() || takes_all(entry.second.joined) || !takes_all(found->second));
        if (!stays && entry.second.queue != nullptr) {
            port_.erase(entry.first);
            missed_by_closed_ += dataplane::udp::drops_of(entry.second.queue->sockets().front());
        }
        return !stays;
    });
    std::vector<std::string> warnings;
    for (const auto& [endpoint, wishes] : wanted) {
        Feed& feed = feeds_[endpoint];
        if (const std::string failure = feed.queue == nullptr ? open(endpoint, feed) : ""; !failure.empty()) {
            if (std::exchange(feed.failure, failure) != failure) {
                warnings.push_back(failure);
            }
            continue;
        }
        for (const auto& [source, member] : wishes) {  // any source sorts first
            const bool takes_all = !feed.joined.empty() && feed.joined.begin()->first.is_unspecified();
            if (const Wish wish{takes_all ? feed.joined.begin()->first : source, member};
                feed.joined.insert(wish).second) {
                const dataplane::ingest::Line line{.ip = endpoint.first, .port = endpoint.second, .source = wish.first};
                feed.memberships.add(feed.queue->sockets().front().fd.get(), line, {member});
                for (const auto& warning :
                     engine::line_warnings({&line, 1}, {&member, 1}, options_.line_buffer_bytes)) {
                    if (told_remedies_.insert(warning.remedy).second) {
                        warnings.push_back(warning.problem + ": " + warning.remedy);
                    }
                }
            }
        }
        std::ranges::move(feed.memberships.join(), std::back_inserter(warnings));
    }
    return warnings;
}

std::uint64_t FeedSockets::missed() const {
    std::uint64_t missed = missed_by_closed_;
    for (const auto& [endpoint, feed] : feeds_) {
        missed += feed.queue != nullptr ? dataplane::udp::drops_of(feed.queue->sockets().front()) : 0;
    }
    return missed;
}

std::string FeedSockets::open(const MemberSockets::Endpoint& endpoint, Feed& feed) {
    Result<dataplane::udp::Socket> socket =
        dataplane::udp::open_line_socket({endpoint.first, endpoint.second}, options_);
    if (!socket) {
        return socket.error().message;
    }
    socket->is_for_groups = endpoint.first.is_multicast();  // a unicast line may also send requests
    std::vector<dataplane::udp::Socket> sockets;
    sockets.push_back(*std::move(socket));
    Result<std::unique_ptr<dataplane::udp::Queue>> queue = dataplane::udp::Queue::make(std::move(sockets), nullptr);
    if (!queue) {
        return queue.error().message;
    }
    if (!port_.set(endpoint, queue->get())) {
        return "cannot watch the socket for a line: " + os::explain_errno(errno);
    }
    feed.queue = *std::move(queue);
    return {};
}

}  // namespace bowline::tools
