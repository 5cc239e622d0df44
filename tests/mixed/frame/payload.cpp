#include "tests/mixed/frame/payload.hpp"

#include <algorithm>
#include <charconv>
#include <stdexcept>

#include "tests/mixed/frame/text.hpp"

namespace bowline::mixed {

std::string make_payload(std::string_view stream, std::uint64_t id, std::size_t size) {
    std::string payload = text(stream, " ", id, " ", size, " ");
    const std::size_t wanted = std::max(size, payload.size());
    while (payload.size() < wanted) {
        payload += payload;
    }
    payload.resize(wanted);
    return payload;
}

std::optional<std::uint64_t> payload_id(std::string_view stream, std::string_view payload) {
    if (!payload.starts_with(stream) || !payload.substr(stream.size()).starts_with(' ')) {
        return std::nullopt;
    }
    std::uint64_t id = 0;
    std::size_t size = 0;
    const char* const end = payload.data() + payload.size();
    if (const char* const space = std::from_chars(payload.data() + stream.size() + 1, end, id).ptr; space != end) {
        std::from_chars(space + 1, end, size);
    }
    if (size > payload.size() || payload != make_payload(stream, id, size)) {
        throw std::runtime_error(text("message ", id, " of ", stream, " has been changed"));
    }
    return id;
}

}  // namespace bowline::mixed
