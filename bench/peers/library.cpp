// A peer program whose transport is in a shared library, so that this harness can time a product in another language,
// such as bench/iceoryx2. The environment variable BOWLINE_PEER_LIBRARY names the library, which has these C functions:
//
//   void* peer_open(const char* folder, bool serves, uint32_t size)  connects; or prints an error and returns null
//   bool peer_send(void* end, const void* message, uint32_t size)    transmits the whole message, or none of it
//   void peer_receive(void* end, Deliver deliver, void* context)     calls `deliver` for each message, which may send
//   const char* peer_setting()                                       describes the setup, for the report
//   void peer_close(void* end)
//
// For --subscribers it needs these two as well. The server opens that many subscribers, and peer_receive() is the
// first.
//
//   void* peer_open_topic(const char* folder, bool serves, uint32_t size, uint32_t subscribers)
//   void peer_receive_as(void* end, uint32_t subscriber, Deliver deliver, void* context)
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <memory>
#include <string>
#include <type_traits>

#include <dlfcn.h>

#include "bench/peers/options.hpp"
#include "bench/peers/peer.hpp"

namespace bowline::bench {
namespace {

class Library {
public:
    static constexpr bool kSendsWhileReceiving = true;

    explicit Library(const PeerOptions& options)
        : receive_as_(options.subscribers > 1 ? function<ReceiveAs>("peer_receive_as") : nullptr),
          end_(open(options), function<void(void*)>("peer_close")) {
        if (!end_) {
            throw PeerError("the library could not connect");
        }
    }

    bool send(const std::byte* message, std::uint32_t size) { return send_(end_.get(), message, size); }
    static void progress() {}

    template <typename OnMessage>
    void receive(OnMessage&& on_message) {
        receive_(end_.get(), deliver<std::remove_reference_t<OnMessage>>, &on_message);
    }
    template <typename OnMessage>
    void receive_as(std::uint32_t subscriber, OnMessage&& on_message) {
        receive_as_(end_.get(), subscriber, deliver<std::remove_reference_t<OnMessage>>, &on_message);
    }
    static bool has_subscribers() { return dlsym(load(), "peer_open_topic") != nullptr; }

    [[nodiscard]] std::string setting() const { return function<const char*()>("peer_setting")(); }

private:
    using Deliver = void (*)(void* context, const std::byte* message, std::uint32_t size);

    template <typename OnMessage>
    static void deliver(void* context, const std::byte* message, std::uint32_t size) {
        (*static_cast<OnMessage*>(context))(message, size);
    }

    [[nodiscard]] void* open(const PeerOptions& options) const {
        const char* const folder = options.folder.c_str();
        const bool serves = options.role == PeerOptions::Role::serve;
        return options.subscribers > 1
                   ? function<OpenTopic>("peer_open_topic")(folder, serves, options.size, options.subscribers)
                   : function<Open>("peer_open")(folder, serves, options.size);
    }

    static void* load() {
        const char* const path = std::getenv("BOWLINE_PEER_LIBRARY");
        void* const library = path != nullptr ? dlopen(path, RTLD_NOW) : nullptr;
        if (library == nullptr) {
            throw PeerError(std::string("BOWLINE_PEER_LIBRARY must name a shared library: ") +
                            (path != nullptr ? dlerror() : "it is not set"));
        }
        return library;
    }
    template <typename Function>
    Function* function(const char* name) const {
        void* const found = dlsym(library_, name);
        if (found == nullptr) {
            throw PeerError(std::string("BOWLINE_PEER_LIBRARY: the library has no function ") + name);
        }
        return reinterpret_cast<Function*>(found);
    }

    using Open = void*(const char*, bool, std::uint32_t);
    using OpenTopic = void*(const char*, bool, std::uint32_t, std::uint32_t);
    using Send = bool(void*, const std::byte*, std::uint32_t);
    using Receive = void(void*, Deliver, void*);
    using ReceiveAs = void(void*, std::uint32_t, Deliver, void*);
    void* library_ = load();
    Send* send_ = function<Send>("peer_send");
    Receive* receive_ = function<Receive>("peer_receive");
    ReceiveAs* receive_as_;
    std::unique_ptr<void, void (*)(void*)> end_;
};

}  // namespace
}  // namespace bowline::bench

int main(int argc, char** argv) {
    return bowline::bench::run_peer<bowline::bench::Library>(argc, argv, "a transport in a shared library");
}
