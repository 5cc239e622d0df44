// The raw limit of `device = "host"`: its log, read in place, with no connection, numbers or checks.
#include <algorithm>
#include <array>
#include <atomic>

#include <fcntl.h>

#include "bench/peers/exchange.hpp"
#include "dataplane/copy_message.hpp"
#include "dataplane/host/shared_memory.hpp"
#include "dataplane/log/writer.hpp"
#include "os/prefault.hpp"
#include "protocol/wire/frame.hpp"

namespace bowline::bench {
namespace {

namespace host = dataplane::host;
namespace wire = protocol::wire;

/// Each end makes the log that it writes, and opens the other's through /proc.
class BareLog {
public:
    explicit BareLog(const PeerOptions& options)
        : theirs_(meet(options)), readers_(options.role == PeerOptions::Role::serve ? 1 : options.subscribers) {
        // Or the tail of a cold start would be that of the kernel's page faults.
        os::touch_pages(ours_.as<Memory>().log, os::PageAccess::write);
        os::touch_pages(theirs_.as<Memory>().log, os::PageAccess::read);
        in_.fill(dataplane::LogReader(theirs_.as<Memory>().log.data()));
        out_.attach(ours_.as<Memory>().log.data());
    }

    bool send(const std::byte* message, std::uint32_t size) {
        const std::uint32_t bytes = wire::kFrameHeaderBytes + size;
        if ((used_ + bytes > kRecordBytes || !out_.fits(used_ + bytes)) && !begin_record(bytes)) [[unlikely]] {
            return false;
        }
        std::byte* const frame = out_.content() + used_;
        dataplane::copy_message(frame + wire::encode_whole_frame(frame, size), message, size);
        used_ += bytes;
        return true;
    }
    void progress() {
        if (used_ == 0) {
            return;
        }
        out_.publish(dataplane::RecordKind::data, used_);
        used_ = 0;
    }

    template <typename OnMessage>
    void receive(OnMessage&& on_message) {
        receive_as(0, on_message);
    }
    template <typename OnMessage>
    void receive_as(std::uint32_t subscriber, OnMessage&& on_message) {
        dataplane::LogReader& in = in_[subscriber];
        const dataplane::RecordWord word = in.peek();
        if (!in.is_next(word)) {
            return;
        }
        if (word.kind() == dataplane::RecordKind::jump) {
            static_cast<void>(in.jump(word));
            ours_.as<Memory>().cursors[subscriber].store(in.position(), std::memory_order_release);
            return;
        }
        word.length() < kRecordBytes / 2 ? in.prefetch(word) : in.load_lines(word);
        for (wire::FrameReader frames({in.content(), word.length()}); !frames.done();) {
            const wire::Frame frame = frames.next();
            on_message(frame.bytes, frame.length);
        }
        in.pass(word);
    }

    [[nodiscard]] static std::string setting() { return "bare log"; }

private:
    static constexpr std::uint32_t kRecordBytes = 8U << 10U;  // as the engine's
    struct Memory {
        std::array<std::byte, dataplane::kLogBytes> log;
        std::array<std::atomic<dataplane::LogPosition>, kSubscribersMax> cursors;  ///< in the other log
    };

    bool begin_record(std::uint32_t bytes) {
        progress();
        if (out_.fits(bytes)) {
            return true;
        }
        dataplane::LogPosition read_by_all = out_.backlog_bytes();
        for (std::uint32_t i = 0; i < readers_; ++i) {
            const dataplane::LogPosition cursor = theirs_.as<Memory>().cursors[i].load(std::memory_order_acquire);
            read_by_all = std::min(read_by_all, cursor - out_.tail());
        }
        out_.reclaim(out_.tail() + read_by_all);
        return out_.next_segment(budget_);
    }
    template <typename T>
    static T or_throw(Result<T> result) {
        return result ? *std::move(result) : throw PeerError(result.error().message);
    }
    host::Mapping meet(const PeerOptions& options) {
        if (options.size > wire::kFrameLengthMax) {
            throw PeerError("--size: at most " + std::to_string(wire::kFrameLengthMax));
        }
        for (std::atomic<dataplane::LogPosition>& cursor : ours_.as<Memory>().cursors) {
            cursor = dataplane::kFirstLogPosition;
        }
        const std::string path = "/proc/" + std::to_string(getpid()) + "/fd/" + std::to_string(memory_.get());
        const std::vector<char> other = exchange_addresses(options, path.data(), path.size());
        const os::Descriptor opened(open(std::string(other.begin(), other.end()).c_str(), O_RDONLY | O_CLOEXEC));
        return or_throw(host::Mapping::map(opened, sizeof(Memory), host::Mapping::Access::read));
    }

    os::Descriptor memory_ = or_throw(host::make_shared_memory(sizeof(Memory)));
    host::Mapping ours_ = or_throw(host::Mapping::map(memory_, sizeof(Memory)));
    host::Mapping theirs_;
    std::uint32_t readers_;  ///< of our log
    std::array<dataplane::LogReader, kSubscribersMax> in_;
    dataplane::LogWriter out_;
    std::uint32_t used_ = 0;  ///< of the open record
    std::uint32_t budget_ = 2 * dataplane::kSegments;
};

}  // namespace
}  // namespace bowline::bench

int main(int argc, char** argv) { return bowline::bench::run_peer<bowline::bench::BareLog>(argc, argv, "a bare log"); }
