// The raw limit of `device = "host"`: its rings, with one packet a message, read in place, and nothing else.
#include <cstring>

#include <fcntl.h>

#include "bench/peers/exchange.hpp"
#include "dataplane/host/link.hpp"
#include "dataplane/host/shared_memory.hpp"

namespace bowline::bench {
namespace {

namespace host = dataplane::host;

/// Each end makes the ring that it reads, and opens the other's through /proc.
class BareRing {
public:
    explicit BareRing(const PeerOptions& options) : theirs_(meet(options)) {}

    bool send(const std::byte* message, std::uint32_t size) {
        std::byte* const at = out_.try_claim(size);
        if (at != nullptr) {
            std::memcpy(at, message, size);
            out_.publish(size, in_.taken());
        }
        return at != nullptr;
    }
    void progress() {}

    template <typename OnMessage>
    void receive(OnMessage&& on_message) {
        std::uint32_t count = 0;
        for (host::SlotWord word = in_.peek(); in_.is_next(word) && count < host::kSlots / 2;
             word = in_.peek(), ++count) {
            on_message(word.length() <= host::kInlineBytes ? in_.short_packet() : in_.long_packet(word.length()),
                       word.length());
            in_.pop();
            out_.on_taken(word.taken());
        }
        if (count != 0) {
            in_.release();
        }
    }

    [[nodiscard]] static std::string setting() { return "bare rings"; }

private:
    template <typename T>
    static T or_throw(Result<T> result) {
        return result ? *std::move(result) : throw PeerError(result.error().message);
    }
    host::Mapping meet(const PeerOptions& options) {
        if (options.size > host::kPacketBytesMax) {
            throw PeerError("--size: at most " + std::to_string(host::kPacketBytesMax));
        }
        ours_.as<host::RingMemory>().format();
        const std::string path = "/proc/" + std::to_string(getpid()) + "/fd/" + std::to_string(memory_.get());
        const std::vector<char> other = exchange_addresses(options, path.data(), path.size());
        const os::Descriptor opened(open(std::string(other.begin(), other.end()).c_str(), O_RDWR | O_CLOEXEC));
        return or_throw(host::Mapping::map(opened, sizeof(host::RingMemory)));
    }

    os::Descriptor memory_ = or_throw(host::make_shared_memory(sizeof(host::RingMemory)));
    host::Mapping ours_ = or_throw(host::Mapping::map(memory_, sizeof(host::RingMemory)));
    host::Mapping theirs_;
    host::RingReader in_{ours_.as<host::RingMemory>()};
    host::RingWriter out_{theirs_.as<host::RingMemory>()};
};

}  // namespace
}  // namespace bowline::bench

int main(int argc, char** argv) { return bowline::bench::run_peer<bowline::bench::BareRing>(argc, argv, "bare rings"); }
