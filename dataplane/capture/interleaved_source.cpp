#include "dataplane/capture/interleaved_source.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <tuple>
#include <utility>
#include <vector>

namespace bowline::dataplane {

namespace {

class InterleavedSource final : public PacketSource {
public:
    InterleavedSource(std::unique_ptr<PacketSource> source, bool is_pipe)
        : source_(std::move(source)), bytes_min_(is_pipe ? 0 : kFileBytesMin) {}

    Result<std::optional<CapturedPacket>> next() override {
        while (!ending_ && !is_due()) {
            Result<std::optional<CapturedPacket>> read = source_->next();
            if (!read || !read->has_value()) {
                ending_ = std::move(read);
            } else if (heads_.empty() && (*read)->interfaces == 1) {
                return read;
            } else {
                keep(**read);
            }
        }
        if (heads_.empty()) {
            return ending_.value_or(std::optional<CapturedPacket>());
        }
        return std::optional(take_earliest());
    }

private:
    static constexpr std::int64_t kAheadNs = 5'000'000'000;
    static constexpr std::size_t kFileBytesMin = std::size_t{16} << 20U;
    static constexpr std::size_t kBytesMax = std::size_t{256} << 20U;

    struct Kept {
        CapturedPacket packet;
        std::vector<std::byte> bytes;
        std::uint64_t rank = 0;  ///< in the file
    };
    /// The time and the rank of an interface's first packet, and that interface.
    using Head = std::tuple<std::int64_t, std::uint64_t, std::uint32_t>;

    static Head head_of(const Kept& kept) { return {kept.packet.time_ns, kept.rank, kept.packet.interface}; }

    [[nodiscard]] bool is_due() const {
        return !heads_.empty() && (heads_.size() >= last_.interfaces || bytes_ > kBytesMax ||
                                   (bytes_ >= bytes_min_ && last_.time_ns - std::get<0>(*heads_.begin()) > kAheadNs));
    }

    void keep(const CapturedPacket& packet) {
        std::deque<Kept>& queue = queues_[packet.interface];
        queue.push_back({packet, {packet.bytes.begin(), packet.bytes.end()}, read_++});
        if (queue.size() == 1) {
            heads_.insert(head_of(queue.front()));
        }
        bytes_ += sizeof(Kept) + packet.bytes.size();
        last_ = packet;
    }

    CapturedPacket take_earliest() {
        std::deque<Kept>& queue = queues_[std::get<2>(heads_.extract(heads_.begin()).value())];
        given_ = std::move(queue.front());
        queue.pop_front();
        if (!queue.empty()) {
            heads_.insert(head_of(queue.front()));
        }
        bytes_ -= sizeof(Kept) + given_.bytes.size();
        given_.packet.bytes = given_.bytes;
        return given_.packet;
    }

    const std::unique_ptr<PacketSource> source_;
    const std::size_t bytes_min_;
    std::map<std::uint32_t, std::deque<Kept>> queues_;  ///< by interface
    std::set<Head> heads_;
    std::size_t bytes_ = 0;
    std::uint64_t read_ = 0;
    CapturedPacket last_;  ///< that was read; its bytes are not used
    Kept given_;
    std::optional<Result<std::optional<CapturedPacket>>> ending_;
};

}  // namespace

std::unique_ptr<PacketSource> interleave(std::unique_ptr<PacketSource> source, bool is_pipe) {
    return std::make_unique<InterleavedSource>(std::move(source), is_pipe);
}

}  // namespace bowline::dataplane
