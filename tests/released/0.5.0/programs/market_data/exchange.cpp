// Stands in for the exchange: sends an ITCH file as MoldUDP64 to the lines of live.toml, on this machine only.
#include <array>
#include <cerrno>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <fstream>
#include <stdexcept>
#include <string>
#include <string_view>
#include <thread>

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include "itch.hpp"
#include "market.hpp"
#include "mold.hpp"

namespace {

void append_big_endian(std::string& bytes, std::uint64_t value, std::size_t size) {
    for (std::size_t left = size; left != 0; --left) {
        bytes += static_cast<char>(value >> (8 * (left - 1)));
    }
}

class TwoLines {
public:
    TwoLines() : socket_(socket(AF_INET, SOCK_DGRAM, 0)) {
        const in_addr loopback{htonl(INADDR_LOOPBACK)};
        if (setsockopt(socket_, IPPROTO_IP, IP_MULTICAST_IF, &loopback, sizeof loopback) != 0) {
            throw std::runtime_error(std::string("cannot send multicast: ") + std::strerror(errno));
        }
    }
    ~TwoLines() { close(socket_); }
    TwoLines(const TwoLines&) = delete;
    TwoLines& operator=(const TwoLines&) = delete;

    /// Each line leaves out another twentieth of the datagrams.
    void send(std::uint64_t number, std::uint64_t count, const std::string& messages) {
        std::string datagram = "EXAMPLE001";
        append_big_endian(datagram, number, mold::kNumber.size);
        append_big_endian(datagram, count, mold::kCount.size);
        datagram += messages;
        ++sent_;
        constexpr std::array kGroups = {"239.255.0.1", "239.255.0.2"};
        for (std::size_t line = 0; line < kGroups.size(); ++line) {
            const sockaddr_in to{AF_INET, htons(26477), {inet_addr(kGroups.at(line))}, {}};
            if (sent_ % 20 != 10 * line && sendto(socket_, datagram.data(), datagram.size(), 0,
                                                  reinterpret_cast<const sockaddr*>(&to), sizeof to) < 0) {
                throw std::runtime_error(std::string("cannot send: ") + std::strerror(errno));
            }
        }
    }

private:
    int socket_;
    std::uint64_t sent_ = 0;
};

}  // namespace

void play_exchange(const std::string& path, std::uint64_t rate) {
    std::ifstream file(path, std::ios::binary);
    if (!file) {
        throw std::runtime_error(path + ": " + std::strerror(errno));
    }
    itch::Reader reader(file, path);
    TwoLines lines;
    std::uint64_t number = 1;
    const Clock::time_point start = Clock::now();
    for (std::string_view message = reader.next(); !message.empty();) {
        std::string messages;
        std::uint64_t count = 0;
        for (; !message.empty() && messages.size() < 1200; message = reader.next(), ++count) {
            append_big_endian(messages, message.size(), 2);
            messages += message;
        }
        lines.send(number, count, messages);
        number += count;
        std::this_thread::sleep_until(start + std::chrono::microseconds(rate == 0 ? 0 : number * 1'000'000 / rate));
    }
    lines.send(number, mold::kEndOfSession, "");
}
