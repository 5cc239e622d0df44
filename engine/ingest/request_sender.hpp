#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "control/controller.hpp"
#include "control/log.hpp"
#include "dataplane/ingest/requester.hpp"
#include "dataplane/udp/socket.hpp"
#include "engine/config/ingest_lines.hpp"
#include "protocol/time.hpp"
#include "protocol/wire/address.hpp"

namespace bowline::engine {

/// Sends the ingests' requests for retransmissions, and warns of servers that do not answer.
///
/// Thread: the control thread, once it follows this.
class RequestSender {
public:
    /// All that it refers to outlives the control thread.
    struct Setup {
        control::Controller& controller;
        std::span<const dataplane::udp::Socket> sockets;  ///< on `udp`. Otherwise the controller sends frames
        bool is_woken = true;                             ///< or it has to look for requests
        control::LogSink log;
    };

    explicit RequestSender(Setup setup) : setup_(std::move(setup)) {}

    void add(std::string topic, dataplane::ingest::Requester& requester, const IngestLines& lines);

    [[nodiscard]] bool has_requests() const;
    void tend(protocol::Time now);
    [[nodiscard]] protocol::Time next_deadline(protocol::Time now) const;

private:
    struct Server {
        protocol::wire::UdpAddress address;
        protocol::wire::UdpAddress own;                      ///< where it answers
        protocol::Time silent_at = protocol::Time::never();  ///< unless it has more than `answers` by then
        std::uint64_t answers = 0;
        protocol::Time warn_from = {};
    };
    struct Asker {
        std::string topic;
        dataplane::ingest::Requester* requester = nullptr;
        std::vector<Server> servers;
    };

    void send(protocol::Time now, Asker& asker, const dataplane::ingest::Requester::Request& request);
    void warn(protocol::Time now, const Asker& asker, Server& server, const std::string& text) const;

    Setup setup_;
    std::vector<Asker> askers_;
    protocol::Time busy_until_;  ///< a request is often followed by another
};

}  // namespace bowline::engine
