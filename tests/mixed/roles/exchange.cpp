#include "tests/mixed/roles/exchange.hpp"

#include <algorithm>
#include <utility>

namespace bowline::mixed {
namespace {

std::string little_endian(std::uint64_t value, std::size_t width) {
    std::string bytes;
    for (; bytes.size() < width; value >>= 8U) {
        bytes += static_cast<char>(value & 0xFFU);
    }
    return bytes;
}

std::string big_endian(std::uint64_t value, std::size_t width) {
    const std::string bytes = little_endian(value, width);
    return {bytes.rbegin(), bytes.rend()};
}

}  // namespace

Exchange::Exchange(Run& run, Random random, const std::string& topic)
    : run_(run),
      random_(random),
      ingest_{.topic = topic,
              .format = random_.pick({"moldudp64", "moldudp64", "pitch"}),
              .lines = {"233.252.0.1:5000"},
              .wait_ns = Duration(2ms).count(),
              .history_bytes = 64U << 10U,
              .buffer_bytes = 64U << 10U},
      loss_percent_(random_.pick({0U, 5U, 25U})) {
    if (random_.percent(75)) {
        ingest_.lines.emplace_back("233.252.0.2:5000");
        frames_lines_differently_ = random_.percent(50);
    }
    if (random_.percent(30)) {
        ingest_.retransmission_lines = {"233.252.0.3:5000"};
        ingest_.retransmission_wait_ns = Duration(5ms).count();
    }
    run.at(kStartUp / 2, [this] { send_burst(); });
}

Duration Exchange::longest_hole() const {
    return Duration(ingest_.retransmission_lines.empty() ? ingest_.wait_ns : ingest_.retransmission_wait_ns);
}

const Datagram* Exchange::find(std::string_view bytes) const {
    const auto found = sent_.find(bytes);
    return found == sent_.end() ? nullptr : &found->second;
}

std::uint64_t Exchange::id_of(std::uint64_t session, std::uint64_t number) const {
    return first_ids_.at(session) + number - 1;
}

void Exchange::send_burst() {
    if (run_.now() >= kTrafficEnds) {
        return;
    }
    // An ingest believes a session only once a line goes on in it, so no datagram of its first burst is lost.
    if (ingest_.format == "moldudp64" && next_id_ > first_ids_.back() && random_.percent(2)) {
        first_ids_.push_back(next_id_);
    }
    const std::uint64_t first = std::exchange(next_id_, next_id_ + random_.between(1, 12));
    const std::vector<Datagram> datagrams = frame(first, next_id_);
    for (const std::string& line : random_.shuffled(ingest_.lines)) {
        send_on(line, frames_lines_differently_ ? frame(first, next_id_) : datagrams);
    }
    for (const std::string& line : ingest_.retransmission_lines) {
        const std::vector<Datagram> again = frame(first, next_id_);  // they may be wider than a hole
        send_on(line, {again.begin(), again.end() - 1});
    }
    run_.at(run_.now() + random_.between(10ms, 150ms), [this] { send_burst(); });
}

/// Divides messages into datagrams, and adds a heartbeat.
std::vector<Datagram> Exchange::frame(std::uint64_t first, std::uint64_t end) {
    std::vector<Datagram> datagrams;
    for (; datagrams.empty() || datagrams.back().count != 0; first += datagrams.back().count) {
        datagrams.push_back({first_ids_.size() - 1, first, std::min(random_.between(1, 4), end - first)});
    }
    return datagrams;
}

void Exchange::send_on(const std::string& line, std::vector<Datagram> datagrams) {
    const bool begins_session = datagrams.front().first == first_ids_.back();
    if (!begins_session) {
        std::erase_if(datagrams,
                      [this](const Datagram& it) { return it.count != 0 && random_.percent(loss_percent_); });
    }
    if (!begins_session && datagrams.size() > 2 && random_.percent(10)) {
        datagrams.insert(datagrams.begin() + 2, Datagram(datagrams.front()));
        if (ingest_.lines.size() == 1) {  // with two lines, a hole that both have passed is a gap at once
            std::swap(datagrams[0], datagrams[1]);
        }
    }
    for (const Datagram& datagram : datagrams) {
        const std::string& bytes = sent_.emplace(encode(datagram), datagram).first->first;
        run_.world().send_datagram(line, std::as_bytes(std::span(bytes)));
        for (Datagram rest = datagram; rest.count > 1;) {
            rest = {rest.session, rest.first + 1, rest.count - 1};
            sent_.emplace(encode(rest), rest);
        }
        for (Flow* const flow : flows) {
            for (std::uint64_t id = datagram.first; id < datagram.first + datagram.count; ++id) {
                flow->on_sent(id);
            }
        }
    }
}

std::string Exchange::encode(const Datagram& datagram) const {
    const bool is_pitch = ingest_.format == "pitch";
    std::string body;
    for (std::uint64_t id = datagram.first; id < datagram.first + datagram.count; ++id) {
        const std::string message = make_payload("tick", id, id % 5 * 40);
        body += (is_pitch ? little_endian(1 + message.size(), 1) : big_endian(message.size(), 2)) + message;
    }
    const std::uint64_t number = datagram.first - first_ids_[datagram.session] + 1;
    if (is_pitch) {
        constexpr std::uint64_t kHeaderBytes = 8;
        constexpr std::uint64_t kUnit = 1;
        return little_endian(kHeaderBytes + body.size(), 2) + little_endian(datagram.count, 1) +
               little_endian(kUnit, 1) + little_endian(number, 4) + body;
    }
    return text("SESSION", 100 + datagram.session) + big_endian(number, 8) + big_endian(datagram.count, 2) + body;
}

}  // namespace bowline::mixed
