// Nasdaq TotalView-ITCH 5.0, as far as this example needs it. In a file, each message follows its length of two bytes.
// Numbers are big-endian, and prices have four decimal places.
#pragma once

#include <cstddef>
#include <cstdint>
#include <istream>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>

namespace itch {

/// Where a field is in its message.
struct Field {
    std::size_t at;
    std::size_t size;
};

// Every message begins with its type, and has these two fields.
constexpr Field kLocate{1, 2};  // today's number of the stock; 0 if the message is about the whole market
constexpr Field kTime{5, 6};    // nanoseconds since midnight

constexpr Field kEventCode{11, 1};       // S: system event
constexpr Field kDirectoryStock{11, 8};  // R: stock directory
constexpr Field kRoundLot{21, 4};
constexpr Field kOrder{11, 8};  // A, F: add order. P: trade of a hidden order. E, C, X, D and U refer to an order
constexpr Field kSide{19, 1};
constexpr Field kShares{20, 4};
constexpr Field kStock{24, 8};
constexpr Field kPrice{32, 4};        // also in C
constexpr Field kSharesTaken{19, 4};  // E: executed. C: executed at another price. X: cancelled in part
constexpr Field kPrintable{31, 1};    // C: `N` if a cross will report these shares
constexpr Field kNewOrder{19, 8};     // U: replace
constexpr Field kNewShares{27, 4};
constexpr Field kNewPrice{31, 4};
constexpr Field kCrossShares{11, 8};  // Q: an auction's result
constexpr Field kCrossPrice{27, 4};

/// The size of a message of this type, or 0 if there is no such type.
constexpr std::size_t size_of(char type) {
    constexpr std::string_view kTypes = "SRHYLVWKJhAFECXDUPQBINO";
    constexpr std::size_t kSizes[] = {12, 39, 25, 20, 26, 35, 12, 28, 35, 21, 36, 40,
                                      31, 36, 23, 19, 35, 44, 40, 19, 50, 20, 48};
    const std::size_t index = kTypes.find(type);
    return index == std::string_view::npos ? 0 : kSizes[index];
}

inline std::uint64_t number(std::string_view message, Field field) {
    std::uint64_t value = 0;
    for (const char byte : message.substr(field.at, field.size)) {
        value = value << 8U | static_cast<unsigned char>(byte);
    }
    return value;
}

/// Without the spaces that fill the field.
inline std::string_view text(std::string_view message, Field field) {
    const std::string_view padded = message.substr(field.at, field.size);
    return padded.substr(0, padded.find_last_not_of(' ') + 1);
}

/// Reads the messages of a file, and throws if it is not ITCH 5.0 or is truncated.
class Reader {
public:
    Reader(std::istream& input, std::string name) : input_(input), name_(std::move(name)) {}

    /// Returns the next message, which is valid until the next call, or an empty one at the end.
    std::string_view next() {
        offset_ = end_;
        if (input_.peek() == std::istream::traits_type::eof()) {
            if (offset_ == 0 || input_.bad()) {
                fail(input_.bad() ? "cannot read the file" : "the file is empty");
            }
            return {};
        }
        const std::size_t size = number(read(2), {0, 2});
        if (size == 0 && input_.peek() == std::istream::traits_type::eof()) {
            return {};  // marks the end of the session
        }
        if (offset_ == 0 && size == 0x1F8B) {
            fail("the file is compressed; use `zcat FILE | market_data feed - ...`");
        }
        const int type = input_.peek();
        if (type == std::istream::traits_type::eof()) {
            return read(size);  // which fails
        }
        // Some programs, such as the R package RITCH, write 0 for every length.
        const std::size_t expected = size_of(static_cast<char>(type));
        if (expected == 0 || (size != 0 && size != expected)) {
            fail("this is not an ITCH 5.0 message behind its length of two bytes");
        }
        return read(expected);
    }

    /// Throws an error about the current message.
    [[noreturn]] void fail(const std::string& what) const {
        throw std::runtime_error(name_ + ": at byte " + std::to_string(offset_) + ": " + what);
    }

private:
    std::string_view read(std::size_t size) {
        buffer_.resize(size);
        if (!input_.read(buffer_.data(), static_cast<std::streamsize>(size))) {
            fail("the file ends within a message; it is truncated");
        }
        end_ += size;
        return buffer_;
    }

    std::istream& input_;
    std::string name_;
    std::string buffer_;
    std::uint64_t offset_ = 0;  // of the current message
    std::uint64_t end_ = 0;
};

}  // namespace itch
