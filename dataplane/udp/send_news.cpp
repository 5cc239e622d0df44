#include "dataplane/udp/send_news.hpp"

#include <cerrno>
#include <cstddef>
#include <system_error>

namespace bowline::dataplane::udp {
namespace {

constexpr std::chrono::minutes kRepeatAfter{1};
constexpr std::size_t kLinesMax = 32;  ///< within that time

std::string advice_for(const SendFailure& failure) {
    switch (failure.error) {
        case EMSGSIZE:
            return "the path does not carry packets of " + std::to_string(failure.packet_bytes) +
                   " bytes: lower mtu (ip route get " + failure.destination.to_string() + " may show the path's)";
        case ENETUNREACH:
        case EHOSTUNREACH:
        case ENETDOWN:
            return "check the interface, its address and the routes (ip route get " + failure.destination.to_string() +
                   ")";
        case EPERM:
        case EACCES:
            return "a firewall or a route of this machine forbids it, or it is a broadcast address";
        case EINVAL:
        case EADDRNOTAVAIL:
            return failure.source.is_unspecified()
                       ? "check this machine's addresses and routes"
                       : "check that this machine has " + failure.source.to_string() + ", and a route from there";
        case EAFNOSUPPORT:
            return std::string("this node has no ") + failure.destination.family() + " address";
        case ECONNREFUSED:
            return "no node listens on that port";
        case ENOBUFS:
        case ENOMEM:
            return "the kernel is short of memory, or the interface's queue is full";
        default:
            return "the packets count as lost";
    }
}

}  // namespace

std::optional<std::string> SendNews::tell(Time now, const SendFailure& failure) {
    std::erase_if(told_at_, [now](const auto& told) { return now - told.second >= kRepeatAfter; });
    if (told_at_.size() == kLinesMax ||
        !told_at_.try_emplace({failure.destination, failure.error, failure.only_as_train}, now).second) {
        return std::nullopt;
    }
    const std::string why = std::generic_category().message(failure.error);
    if (failure.only_as_train) {
        return "the route to " + failure.destination.to_string() + " refuses UDP segmentation (" + why +
               "): packets go there one by one, which is slower";
    }
    return "cannot send to " + failure.destination.to_string() + " port " + std::to_string(failure.port) + ": " + why +
           "; " + advice_for(failure);
}

}  // namespace bowline::dataplane::udp
