#include "bench/limit/run.hpp"

#include <cstdio>

#include "bench/limit/exchange.hpp"
#include "dataplane/dpdk/cards/firmware.hpp"

namespace bowline::bench {

volatile std::sig_atomic_t stop_requested = 0;

namespace {

/// Makes a driver's text safe inside a JSON string.
std::string plain(const std::string& text) {
    std::string out;
    for (const char c : text) {
        if (c >= ' ' && c <= '~' && c != '"' && c != '\\') {
            out += c;
        }
    }
    return out;
}

}  // namespace

bool meet(const LimitOptions& options, const Clock& clock, DpdkPort& port) {
    const bool met =
        ask(clock, port, MessageKind::ping, 0, options.wait_seconds, [](const std::byte* frame, std::size_t n) {
            const bool answered = kind_in(frame, static_cast<std::uint32_t>(n)) == MessageKind::pong;
            if (answered) {
                frame_headers.answer_to(frame);
            }
            return answered;
        });
    if (!met && stop_requested == 0) {
        std::fprintf(stderr,
                     "limit: no answer within %g seconds: is `limit pong` or `limit serve` running at the other "
                     "end of '%s'?\n",
                     options.wait_seconds, options.device.c_str());
    }
    return met;
}

bool take_leave(const LimitOptions& options, const Clock& clock, DpdkPort& port) {
    if (!options.leave) {
        return true;
    }
    const bool left = ask(clock, port, MessageKind::leave, options.next, options.wait_seconds,
                          [](const std::byte* frame, std::size_t n) {
                              return kind_in(frame, static_cast<std::uint32_t>(n)) == MessageKind::left;
                          });
    if (!left) {
        std::fprintf(stderr, "limit: the other end did not answer the request to exit: is it gone?\n");
    }
    return left;
}

std::string device_json(const Device& device) {
    const dataplane::dpdk::DeviceInfo& info = device.info();
    return ",\"device\":{\"name\":\"" + plain(info.name) + "\",\"driver\":\"" + plain(info.driver) +
           "\",\"firmware\":\"" + plain(dataplane::dpdk::firmware_of(device)) +
           "\",\"numa_node\":" + std::to_string(info.numa_node) + ",\"mtu\":" + std::to_string(info.mtu) +
           ",\"descriptors\":" + std::to_string(info.rx_descriptors) + "}";
}

int run_role(const LimitOptions& options, Device& device, DpdkPort& port) {
    frame_headers.set_source(device.info().mac.bytes);
    switch (options.role) {
        case LimitOptions::Role::ping:
            return ping(options, device, port);
        case LimitOptions::Role::pong:
            return pong(options, port);
        case LimitOptions::Role::flood:
            return flood(options, device, port);
        case LimitOptions::Role::sink:
            return sink(options, port);
        case LimitOptions::Role::serve:
            return serve(options, port);
        case LimitOptions::Role::tick:
            return send_ticks(options, device, port);
        case LimitOptions::Role::trade:
            return send_orders(options, port);
    }
    return 2;
}

}  // namespace bowline::bench
