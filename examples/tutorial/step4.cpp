#include <string>

#include <poll.h>
#include <unistd.h>

#include "orders.hpp"

void desk(bowline::Engine& engine, bowline::Peer exchange) {
    const bowline::Result<int> descriptor = engine.descriptor();
    Orders orders{exchange};
    std::string line;
    for (bool more = true; descriptor && (more || !orders.done());) {
        const int input = more && orders.waiting.empty() ? STDIN_FILENO : -1;
        pollfd ready[] = {{*descriptor, POLLIN, 0}, {input, POLLIN, 0}};
        if (poll(ready, 2, -1) > 0 && ready[1].revents != 0) {
            char bytes[4096];
            const ssize_t count = read(input, bytes, sizeof bytes);
            more = count > 0;
            for (ssize_t i = 0; i < count; ++i) {
                if (bytes[i] == '\n') {
                    orders.waiting.push_back(line);
                    line.clear();
                } else {
                    line += bytes[i];
                }
            }
        }
        engine.poll(orders);
        orders.send();
    }
}
