#include "tools/share/feed_sockets.hpp"

#include <algorithm>
#include <cerrno>
#include <iterator>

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
                feed.memberships.add(feed.queue->sockets().front().fd.get(),
                                     {.ip = endpoint.first, .port = endpoint.second, .source = wish.first}, {member});
            }
        }
        std::ranges::move(feed.memberships.join(), std::back_inserter(warnings));
    }
    return warnings;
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
