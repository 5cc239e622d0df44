// iceoryx: a publisher and a polled subscriber each way, over shared memory.
#include <cstring>
#include <deque>
#include <optional>

#include <iceoryx_hoofs/log/logmanager.hpp>
#include <iceoryx_posh/internal/roudi/roudi.hpp>
#include <iceoryx_posh/popo/untyped_publisher.hpp>
#include <iceoryx_posh/popo/untyped_subscriber.hpp>
#include <iceoryx_posh/roudi/iceoryx_roudi_components.hpp>
#include <iceoryx_posh/runtime/posh_runtime_single_process.hpp>

#include "bench/peers/exchange.hpp"
#include "bench/peers/peer.hpp"

namespace bowline::bench {
namespace {

/// The longest queue that iceoryx has, or 16 MiB of messages.
std::uint32_t queue_length(std::uint32_t message_bytes) { return std::clamp((16U << 20U) / message_bytes, 1U, 256U); }

/// iceoryx's daemon, as threads of the serving end. A machine can have only one, so this fails beside a user's own.
class Daemon {
public:
    explicit Daemon(std::uint32_t message_bytes)
        : components_(config(message_bytes)),
          roudi_(components_.rouDiMemoryManager, components_.portManager,
                 iox::roudi::RouDi::RoudiStartupParameters(iox::roudi::MonitoringMode::OFF, false)),
          runtime_("bowline-bench-server") {}

private:
    static iox::RouDiConfig_t config(std::uint32_t message_bytes) {
        // A full queue, and the chunks that the ends hold.
        const std::uint32_t chunks = queue_length(message_bytes) + 8;
        iox::mepoo::MePooConfig pools;
        pools.addMemPool({(std::max(message_bytes, kWordBytes) + 63) / 64 * 64, chunks});
        const auto group = iox::posix::PosixGroup::getGroupOfCurrentProcess().getName();
        iox::RouDiConfig_t made;
        made.m_sharedMemorySegments.push_back({group, group, pools});
        return made;
    }

    iox::roudi::IceOryxRouDiComponents components_;
    iox::roudi::RouDi roudi_;
    iox::runtime::PoshRuntimeSingleProcess runtime_;
};

class Iceoryx {
public:
    explicit Iceoryx(const PeerOptions& options) {
        iox::log::LogManager::GetLogManager().SetDefaultLogLevel(iox::log::LogLevel::kError,
                                                                 iox::log::LogLevelOutput::kHideLogLevel);
        const bool serves = options.role == PeerOptions::Role::serve;
        if (serves) {
            daemon_ = std::make_unique<Daemon>(options.size);
        } else {
            exchange_addresses(options, "", 0);  // waits for our own daemon, so as never to join another
            iox::runtime::PoshRuntime::initRuntime("bowline-bench-client");
        }
        const iox::capro::ServiceDescription to_server("bowline", "bench", "to-server");
        const iox::capro::ServiceDescription to_client("bowline", "bench", "to-client");
        iox::popo::SubscriberOptions subscribing;
        subscribing.queueCapacity = queue_length(options.size);
        subscribing.queueFullPolicy = iox::popo::QueueFullPolicy::BLOCK_PRODUCER;
        for (std::uint32_t i = 0; i < (serves ? options.subscribers : 1); ++i) {
            subscribers_.emplace_back(serves ? to_server : to_client, subscribing);
        }
        iox::popo::PublisherOptions publishing;
        publishing.subscriberTooSlowPolicy = iox::popo::ConsumerTooSlowPolicy::WAIT_FOR_CONSUMER;
        publisher_.emplace(serves ? to_client : to_server, publishing);
        if (serves) {
            exchange_addresses(options, "", 0);
        }
    }

    bool send(const std::byte* message, std::uint32_t size) {
        auto chunk = publisher_->loan(size);
        if (chunk.has_error()) {
            return false;
        }
        std::memcpy(chunk.value(), message, size);
        publisher_->publish(chunk.value());
        return true;
    }

    void progress() {}

    template <typename OnMessage>
    void receive(OnMessage&& on_message) {
        receive_as(0, on_message);
    }
    template <typename OnMessage>
    void receive_as(std::uint32_t subscriber, OnMessage&& on_message) {
        iox::popo::UntypedSubscriber& port = subscribers_[subscriber];
        for (int i = 0; i < kMessagesPerTurn; ++i) {
            const auto chunk = port.take();
            if (chunk.has_error()) {
                return;
            }
            on_message(static_cast<const std::byte*>(chunk.value()),
                       iox::mepoo::ChunkHeader::fromUserPayload(chunk.value())->userPayloadSize());
            port.release(chunk.value());
        }
    }

    [[nodiscard]] static std::string setting() {
        return "untyped publisher and subscriber, polled; a full queue blocks the publisher; one copy into the loaned "
               "chunk; RouDi runs in the serving process";
    }

private:
    static constexpr int kMessagesPerTurn = 256;

    std::unique_ptr<Daemon> daemon_;
    std::deque<iox::popo::UntypedSubscriber> subscribers_;
    std::optional<iox::popo::UntypedPublisher> publisher_;
};

}  // namespace
}  // namespace bowline::bench

int main(int argc, char** argv) { return bowline::bench::run_peer<bowline::bench::Iceoryx>(argc, argv, "iceoryx"); }
