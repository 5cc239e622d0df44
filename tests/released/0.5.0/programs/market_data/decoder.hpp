// Turns ITCH messages into the Summary of their symbol.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "itch.hpp"
#include "market.hpp"

/// Most ITCH messages do not name their symbol. They have a *stock locate*, a number that the stock directory messages
/// assign at the start of the day. An execution has no price either, so the decoder remembers the open orders.
class Decoder {
public:
    /// Returns the summary after this message, or null if the directory has not named its stock.
    const Summary* apply(std::string_view message) {
        const auto field = [&](itch::Field which) { return itch::number(message, which); };
        const std::uint64_t locate = field(itch::kLocate);
        Summary& stock = stocks_[locate];
        const char type = message.front();
        if (locate == 0) {
            return &stock;
        }
        if (type == 'R') {
            stock.symbol = {};
            std::ranges::copy(itch::text(message, itch::kDirectoryStock), stock.symbol.begin());
        } else if (type == 'A' || type == 'F') {
            orders_[field(itch::kOrder)] = {field(itch::kPrice), field(itch::kShares)};
        } else if (type == 'U') {
            orders_.erase(field(itch::kOrder));
            orders_[field(itch::kNewOrder)] = {field(itch::kNewPrice), field(itch::kNewShares)};
        } else if (type == 'D') {
            orders_.erase(field(itch::kOrder));
        } else if (type == 'E' || type == 'C' || type == 'X') {
            const std::uint64_t shares = field(itch::kSharesTaken);
            const std::uint64_t price = take(field(itch::kOrder), shares);
            if (type == 'E' || (type == 'C' && itch::text(message, itch::kPrintable) == "Y")) {
                trade(stock, type == 'E' ? price : field(itch::kPrice), shares);
            }
        } else if (type == 'P') {
            trade(stock, field(itch::kPrice), field(itch::kShares));
        } else if (type == 'Q') {
            trade(stock, field(itch::kCrossPrice), field(itch::kCrossShares));
        }
        return stock.symbol.front() != '\0' ? &stock : nullptr;
    }

private:
    struct Order {
        std::uint64_t price = 0;
        std::uint64_t shares = 0;
    };

    /// Takes shares off an order. Returns its price, or 0 if the file does not have the order.
    std::uint64_t take(std::uint64_t reference, std::uint64_t shares) {
        Order& order = orders_[reference];
        const std::uint64_t price = order.price;
        order.shares -= std::min(shares, order.shares);
        if (order.shares == 0) {
            orders_.erase(reference);
        }
        return price;
    }

    static void trade(Summary& stock, std::uint64_t price, std::uint64_t shares) {
        if (price != 0 && shares != 0) {
            stock.last_price = price;
            stock.volume += shares;
            stock.turnover += price * shares;
        }
    }

    std::vector<Summary> stocks_ = std::vector<Summary>(65'536);  // by stock locate
    std::unordered_map<std::uint64_t, Order> orders_;
};
