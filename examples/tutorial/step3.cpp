#include <iostream>
#include <string>

#include "orders.hpp"

void desk(bowline::Engine& engine, bowline::Peer exchange) {
    Orders orders{exchange};
    for (std::string order; std::getline(std::cin, order);) orders.waiting.push_back(order);
    for (orders.send(); !orders.done() && engine.wait(); orders.send()) engine.poll(orders);
}
