#include "engine/ingest/request_sender.hpp"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <system_error>

#include <fmt/format.h>

#include "dataplane/udp/line_sockets.hpp"

namespace bowline::engine {

void RequestSender::add(std::string topic, dataplane::ingest::Requester& requester, const IngestLines& lines) {
    askers_.push_back({std::move(topic), &requester, {}});
    for (const auto& [address, line] : lines.servers) {
        askers_.back().servers.push_back({.address = address, .own = {lines.all[line].ip, lines.all[line].port}});
    }
}

bool RequestSender::has_requests() const {
    return std::ranges::any_of(askers_, [](const Asker& asker) { return !asker.requester->requests().empty(); });
}

protocol::Time RequestSender::next_deadline(protocol::Time now) const {
    return setup_.is_woken ? protocol::Time::never() : now < busy_until_ ? now : now + protocol::Duration::ms(5);
}

void RequestSender::tend(protocol::Time now) {
    using Request = dataplane::ingest::Requester::Request;
    for (Asker& asker : askers_) {
        for (std::size_t i = 0; i < asker.servers.size(); ++i) {
            Server& server = asker.servers[i];
            if (const std::uint64_t answers = asker.requester->answers_of(i); answers != server.answers) {
                server.answers = answers;
                server.silent_at = protocol::Time::never();
            } else if (server.silent_at <= now) {
                server.silent_at = protocol::Time::never();
                warn(now, asker, server,
                     fmt::format("has not answered for a second: check 'request_servers', and that a firewall lets its "
                                 "answers reach UDP port {}",
                                 server.own.port));
            }
        }
        // If this thread was held up, the older ones are out of date, and would leave faster than their pace.
        if (auto& requests = asker.requester->requests(); setup_.controller.takes_notice() && requests.look() != 0) {
            Request latest;
            requests.pop_each([&](const Request& request) { latest = request; });
            send(now, asker, latest);
        }
    }
}

void RequestSender::send(protocol::Time now, Asker& asker, const dataplane::ingest::Requester::Request& request) {
    Server& server = asker.servers[request.server];
    busy_until_ = now + protocol::Duration::ms(20);
    if (setup_.sockets.empty()) {
        if (!setup_.controller.link().send_to_server(server.own.port, server.address, request.bytes)) {
            const control::OwnAddress& own = setup_.controller.local().address;
            return warn(now, asker, server,
                        fmt::format("cannot be reached: {} does not answer {}; check 'request_servers', and the node's "
                                    "'gateway' and 'vlan'",
                                    own.next_hop(server.address.ip, false).value_or(server.address.ip).to_string(),
                                    server.address.ip.is_v6() ? "neighbour discovery" : "ARP"));
        }
    } else if (const int error =
                   dataplane::udp::send_from_line(setup_.sockets, server.own, server.address, request.bytes)) {
        return warn(now, asker, server,
                    "cannot be reached: " + std::generic_category().message(error) +
                        "; check 'request_servers', and this machine's routes (ip route)");
    }
    server.silent_at = earlier(server.silent_at, now + protocol::Duration::s(1));
}

void RequestSender::warn(protocol::Time now, const Asker& asker, Server& server, const std::string& text) const {
    if (now >= server.warn_from) {
        server.warn_from = now + protocol::Duration::s(60);
        setup_.log(control::LogLevel::warning, fmt::format("ingest '{}': the request server {} {}", asker.topic,
                                                           server.address.to_string(0), text));
    }
}

}  // namespace bowline::engine
