// Writes an invented day in ITCH 5.0, for those who have no file of Nasdaq's. It is the same on every machine.
#include <array>
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <fstream>
#include <random>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

#include "itch.hpp"
#include "market.hpp"

namespace {

class Exchange {
public:
    explicit Exchange(std::ofstream& file) : file_(file) {}

    void system_event(char code) {
        begin('S', 0);
        put(itch::kEventCode, std::string(1, code));
        write();
    }

    /// A few well-known symbols, and then XAAA, XAAB and so on.
    void list_stocks() {
        constexpr std::array kKnown = {"AAPL", "MSFT", "NVDA", "AMZN", "TSLA", "META", "GOOG", "INTC"};
        const auto letter = [](std::size_t index) { return static_cast<char>('A' + index % 26); };
        for (std::size_t i = 0; i < kStocks; ++i) {
            const std::size_t n = i - kKnown.size();
            const std::string symbol = i < kKnown.size() ? std::string(kKnown.at(i))
                                                         : std::string{'X', letter(n / 676), letter(n / 26), letter(n)};
            stocks_.push_back({symbol, (20 + below(400)) * 10'000});
            begin('R', i + 1);
            put({itch::kDirectoryStock.at, 28}, symbol);  // leaves the stock's attributes blank
            put(itch::kRoundLot, 100);
            write();
        }
    }

    /// Adds an order, or executes or deletes an open one.
    void step() {
        if (orders_.empty() || below(2) == 0) {
            return add_order();
        }
        Order& chosen = orders_[below(orders_.size())];
        const bool is_executed = below(3) == 0;
        begin(is_executed ? 'E' : 'D', chosen.locate);
        put(itch::kOrder, chosen.reference);
        if (is_executed) {
            put(itch::kSharesTaken, chosen.shares);
        }
        write();
        chosen = orders_.back();
        orders_.pop_back();
    }

private:
    static constexpr std::size_t kStocks = 2000;

    struct Stock {
        std::string symbol;
        std::uint64_t price;
    };
    struct Order {
        std::uint64_t reference;
        std::uint64_t locate;
        std::uint64_t shares;
    };

    std::uint64_t below(std::uint64_t limit) { return random_() % limit; }

    void add_order() {
        const std::uint64_t index = below(below(below(kStocks) + 1) + 1);  // the first stocks are the busiest
        Stock& stock = stocks_[index];
        stock.price = stock.price - 500 + 100 * below(11) + (stock.price < 10'000 ? 500 : 0);
        orders_.push_back({++references_, index + 1, 100 * (1 + below(10))});
        begin('A', index + 1);
        put(itch::kOrder, references_);
        put(itch::kSide, below(2) == 0 ? "B" : "S");
        put(itch::kShares, orders_.back().shares);
        put(itch::kStock, stock.symbol);
        put(itch::kPrice, stock.price);
        write();
    }

    void begin(char type, std::uint64_t locate) {
        message_.assign(itch::size_of(type), '\0');
        message_.front() = type;
        put(itch::kLocate, locate);
        put(itch::kTime, time_ += below(20'000));
    }
    void put(itch::Field field, std::uint64_t value) {
        for (std::size_t i = field.size; i != 0; --i, value >>= 8U) {
            message_[field.at + i - 1] = static_cast<char>(value & 0xFFU);
        }
    }
    void put(itch::Field field, std::string_view text) {
        for (std::size_t i = 0; i < field.size; ++i) {
            message_[field.at + i] = i < text.size() ? text[i] : ' ';
        }
    }
    void write() { file_ << '\0' << static_cast<char>(message_.size()) << message_; }

    std::ofstream& file_;
    std::mt19937_64 random_;
    std::vector<Stock> stocks_;
    std::vector<Order> orders_;
    std::uint64_t references_ = 0;
    std::uint64_t time_ = 34'200'000'000'000;  // 09:30
    std::string message_;
};

}  // namespace

void generate(const std::string& path, std::uint64_t messages) {
    std::ofstream file(path, std::ios::binary);
    Exchange exchange(file);
    exchange.system_event('O');  // start of messages
    exchange.list_stocks();
    exchange.system_event('Q');  // start of market hours
    for (std::uint64_t i = 0; i < messages && file; ++i) {
        exchange.step();
    }
    exchange.system_event('M');  // end of market hours
    exchange.system_event('C');  // end of messages
    if (!file.flush()) {
        throw std::runtime_error(path + ": " + std::strerror(errno));
    }
}
