#include "dataplane/capture/ip_reassembly.hpp"

#include <algorithm>
#include <cstdlib>
#include <iterator>

namespace bowline::dataplane {

namespace {

constexpr std::size_t kPartialsMax = 256;
constexpr std::size_t kDatagramMax = 65535;
constexpr std::int64_t kTimeoutNs = 30'000'000'000;
// A fast sender reuses IPv4's 16-bit id well within the timeout, so leftovers also expire after this many fragments.
constexpr std::uint64_t kDistanceMax = 16384;

}  // namespace

bool IpReassembly::Partial::insert(const IpFragment& fragment, std::span<const std::byte> piece) {
    const std::size_t end = fragment.offset + piece.size();
    const auto after = pieces.lower_bound(fragment.offset);
    if (after != pieces.end() && (after->first < end || fragment.last)) {
        return after->first == fragment.offset && std::ranges::equal(after->second, piece);
    }
    const bool overlaps =
        after != pieces.begin() && std::prev(after)->first + std::prev(after)->second.size() > fragment.offset;
    if (overlaps || (total != 0 && end > total)) {
        return false;
    }
    pieces.try_emplace(after, fragment.offset, piece.begin(), piece.end());
    bytes += piece.size();
    if (fragment.last) {
        total = end;
    }
    if (fragment.offset == 0) {
        protocol = fragment.protocol;
    }
    return true;
}

void IpReassembly::give_up(std::list<Partial>::iterator partial, const OnPartial& on_partial) {
    if (on_partial) {
        on_partial(partial->flow, PacketSkip::fragment);
    }
    partials_.erase(partial);
}

void IpReassembly::finish(const OnPartial& on_partial) {
    while (!partials_.empty()) {
        give_up(partials_.begin(), on_partial);
    }
}

std::optional<UdpPayload> IpReassembly::add(std::int64_t time_ns, const UdpPayload& packet,
                                            const OnPartial& on_partial) {
    const IpFragment& fragment = packet.fragment;
    const std::span<const std::byte> bytes = packet.bytes;
    ++seen_;
    if (bytes.empty() || fragment.offset + bytes.size() > kDatagramMax) {
        return std::nullopt;
    }
    auto partial =
        std::find_if(partials_.begin(), partials_.end(), [&](const Partial& p) { return p.key == fragment.key; });
    if (partial != partials_.end()) {
        const bool expired =
            std::abs(time_ns - partial->started_ns) > kTimeoutNs || seen_ - partial->started_at > kDistanceMax;
        // Either way the id has been reused, and this fragment starts a new datagram.
        if (expired || !partial->insert(fragment, bytes)) {
            give_up(partial, on_partial);
            partial = partials_.end();
        }
    }
    if (partial == partials_.end()) {
        if (partials_.size() == kPartialsMax) {
            give_up(std::prev(partials_.end()), on_partial);
        }
        partials_.push_front({.key = fragment.key, .started_ns = time_ns, .started_at = seen_});
        partial = partials_.begin();
        partial->insert(fragment, bytes);
    }
    if (fragment.offset == 0) {
        partial->flow = packet.flow;
    }
    if (partial->bytes != partial->total) {
        return std::nullopt;
    }
    datagram_.clear();
    for (const auto& [offset, piece] : partial->pieces) {
        datagram_.insert(datagram_.end(), piece.begin(), piece.end());
    }
    used_ += partial->pieces.size();
    const UdpPayload payload = find_reassembled_payload(datagram_, partial->protocol, partial->flow);
    partials_.erase(partial);
    return payload;
}

}  // namespace bowline::dataplane
