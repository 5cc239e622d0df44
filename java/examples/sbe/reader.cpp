// Decodes the orders of Writer.java in place, and prints three of them.
#include <exception>
#include <iostream>

#include "bowline/bowline.hpp"
#include "orders/Order.h"

static void print(const bowline::Message& message) {
    // SBE's decoders take a pointer that is not const, but only read through it. They throw if the message is too
    // short.
    char* const bytes = const_cast<char*>(message.text().data());
    const orders::MessageHeader header(bytes, message.text().size());
    if (header.templateId() != orders::Order::sbeTemplateId()) {
        return;
    }
    orders::Order order;
    order.wrapForDecode(bytes, header.encodedLength(), header.blockLength(), header.version(), message.text().size());
    std::cout << "order " << order.id() << ": " << order.side() << ' ' << order.getSymbolAsString() << " at "
              << order.priceInCents() << '\n';
}

int main() try {
    auto engine = bowline::Engine::start({.name = "reader", .device = "host"});
    if (!engine) {
        std::cerr << engine.error().message << '\n';
        return 1;
    }
    for (int count = 0; count < 3 && engine->wait();) {
        engine->poll([&](const bowline::Message& message) {
            print(message);
            ++count;
        });
    }
} catch (const std::exception& error) {
    std::cerr << error.what() << '\n';
    return 1;
}
