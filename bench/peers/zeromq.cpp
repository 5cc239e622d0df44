// ZeroMQ over TCP: a pair of sockets, or for several subscribers XPUB and XSUB, which also carry the server's replies.
#include <utility>
#include <vector>

#include <zmq.h>

#include "bench/peers/peer.hpp"

namespace bowline::bench {
namespace {

class ZeroMq {
public:
    explicit ZeroMq(const PeerOptions& options) : context_(zmq_ctx_new()), is_topic_(options.subscribers > 1) {
        const bool serves = options.role == PeerOptions::Role::serve;
        for (std::uint32_t i = 0; i < options.subscribers; ++i) {
            if (serves || i == 0) {
                open(!is_topic_ ? ZMQ_PAIR : serves ? ZMQ_XSUB : ZMQ_XPUB);
            }
            const std::string at =
                "tcp://" + subscriber_address(options.address, i) + ":" + std::to_string(options.port);
            if ((serves ? zmq_bind : zmq_connect)(sockets_.back().socket, at.c_str()) != 0) {
                throw PeerError(at + ": " + zmq_strerror(zmq_errno()));
            }
        }
        zmq_msg_init(&message_);
        if (is_topic_ && !serves) {
            await_subscriptions(options);
        }
    }
    ZeroMq(const ZeroMq&) = delete;
    ZeroMq& operator=(const ZeroMq&) = delete;
    ~ZeroMq() {
        zmq_msg_close(&message_);
        for (const zmq_pollitem_t& item : sockets_) {
            zmq_close(item.socket);
        }
        zmq_ctx_term(context_);
    }

    bool send(const std::byte* message, std::uint32_t size) {
        sent_ = zmq_send(sockets_.front().socket, message, size, ZMQ_DONTWAIT) >= 0;
        return sent_;
    }

    void progress() {}

    template <typename OnMessage>
    void receive(OnMessage&& on_message) {
        // ZeroMQ's I/O thread shares this core, so sleep when idle.
        if (!std::exchange(sent_, false) || wait(0) == 0) {
            wait(1);
        }
        receive_as(0, on_message);
    }
    template <typename OnMessage>
    void receive_as(std::uint32_t subscriber, OnMessage&& on_message) {
        void* const socket = sockets_[subscriber].socket;
        for (int i = 0; i < kMessagesPerTurn && zmq_msg_recv(&message_, socket, ZMQ_DONTWAIT) >= 0; ++i) {
            on_message(static_cast<const std::byte*>(zmq_msg_data(&message_)),
                       static_cast<std::uint32_t>(zmq_msg_size(&message_)));
        }
    }

    [[nodiscard]] std::string setting() const {
        return std::string(is_topic_ ? "ZMQ_XPUB with ZMQ_XPUB_NODROP, and a ZMQ_XSUB for each subscriber,"
                                     : "ZMQ_PAIR") +
               " over TCP, one I/O thread, which shares its process's core; the application waits in zmq_poll, "
               "since the library wakes it";
    }

private:
    static constexpr int kMessagesPerTurn = 256;

    void open(int type) {
        void* const socket = zmq_socket(context_, type);
        sockets_.push_back({socket, 0, ZMQ_POLLIN, 0});
        const auto set = [socket](int option, int value) { zmq_setsockopt(socket, option, &value, sizeof(value)); };
        set(ZMQ_SNDHWM, 10'000);
        set(ZMQ_RCVHWM, 10'000);
        set(ZMQ_LINGER, 0);
        if (type == ZMQ_XPUB) {
            set(ZMQ_XPUB_NODROP, 1);
            set(ZMQ_XPUB_VERBOSE, 1);  // each subscription is received, although all are alike
        } else if (type == ZMQ_XSUB) {
            const char subscribe_to_all = 1;
            zmq_send(socket, &subscribe_to_all, 1, 0);
        }
    }

    int wait(long ms) { return zmq_poll(sockets_.data(), static_cast<int>(sockets_.size()), ms); }

    void await_subscriptions(const PeerOptions& options) {
        for (std::uint32_t i = 0; i < options.subscribers; ++i) {
            if (wait(static_cast<long>(options.wait_seconds * 1000)) <= 0 ||
                zmq_msg_recv(&message_, sockets_.front().socket, 0) < 0) {
                throw PeerError("a subscriber does not answer: does `serve` run, with the same --subscribers?");
            }
        }
    }

    void* context_;
    bool is_topic_;
    std::vector<zmq_pollitem_t> sockets_;  ///< one, or one for each of the server's subscribers
    zmq_msg_t message_{};
    bool sent_ = false;
};

}  // namespace
}  // namespace bowline::bench

int main(int argc, char** argv) { return bowline::bench::run_peer<bowline::bench::ZeroMq>(argc, argv, "ZeroMQ"); }
