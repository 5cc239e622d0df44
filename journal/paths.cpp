#include "journal/paths.hpp"

#include <cstddef>

#include "protocol/printable.hpp"

namespace bowline::journal {
namespace {

constexpr std::string_view kHexDigits = "0123456789abcdef";
constexpr std::string_view kPatchSuffix = ".patch";
constexpr std::size_t kHexWidth = 16;
constexpr std::size_t kSlugBytesMax = 64;
constexpr std::string_view kSegmentSuffix = ".seg";

std::string to_hex(std::uint64_t value) {
    std::string text(kHexWidth, '0');
    for (std::size_t i = kHexWidth; i-- > 0; value >>= 4U) {
        text[i] = kHexDigits[value & 15U];
    }
    return text;
}

std::optional<std::uint64_t> from_hex(std::string_view text) {
    std::uint64_t value = 0;
    for (const char digit : text) {
        const std::size_t worth = kHexDigits.find(digit);
        if (worth == std::string_view::npos) {
            return std::nullopt;
        }
        value = value << 4U | worth;
    }
    return value;
}

std::string slug_of(std::string_view name) {
    std::string slug;
    for (const char c : name.substr(0, kSlugBytesMax)) {
        if (c >= 'A' && c <= 'Z') {
            slug += static_cast<char>(c - 'A' + 'a');
        } else if ((c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || (!slug.empty() && (c == '.' || c == '-'))) {
            slug += c;
        } else {
            slug += '_';
        }
    }
    return slug;
}

std::optional<std::uint64_t> number_in_name(std::string_view name, std::string_view suffix) {
    if (name.size() != kHexWidth + suffix.size() || !name.ends_with(suffix)) {
        return std::nullopt;
    }
    return from_hex(name.substr(0, kHexWidth));
}

}  // namespace

std::string log_stem(const LogName& name) { return slug_of(name.topic) + '@' + slug_of(name.publisher) + '.'; }

std::string log_path(const std::string& folder, const LogName& name, std::uint64_t id) {
    return folder + '/' + log_stem(name) + to_hex(id);
}

std::optional<std::uint64_t> id_in_name(std::string_view name) {
    if (name.size() <= kHexWidth || name[name.size() - kHexWidth - 1] != '.' || !name.contains('@')) {
        return std::nullopt;
    }
    return from_hex(name.substr(name.size() - kHexWidth));
}

std::string segment_path(const std::string& log, std::uint64_t segment) {
    return log + '/' + to_hex(segment) + std::string(kSegmentSuffix);
}

std::optional<std::uint64_t> segment_in_name(std::string_view name) { return number_in_name(name, kSegmentSuffix); }

std::string patch_path(const std::string& log, std::uint64_t first) {
    return log + '/' + to_hex(first) + std::string(kPatchSuffix);
}

std::optional<std::uint64_t> patch_in_name(std::string_view name) { return number_in_name(name, kPatchSuffix); }

std::string parent_of(std::string_view path) {
    const std::size_t slash = path.rfind('/', path.find_last_not_of('/'));
    if (slash == std::string_view::npos) {
        return ".";
    }
    return slash == 0 ? "/" : std::string(path.substr(0, slash));
}

Fault fault_at(Fault::Kind kind, const std::string& path, const std::string& predicate) {
    return {kind, "the journal's " + protocol::printable(path) + ' ' + predicate};
}

}  // namespace bowline::journal
