#include "engine/topics/own_logs.hpp"

#include <array>
#include <cerrno>
#include <utility>

#include <fcntl.h>
#include <unistd.h>

#include "dataplane/large_buffer.hpp"
#include "engine/errors.hpp"
#include "os/limits.hpp"

namespace bowline::engine {

Result<std::unique_ptr<OwnLogs>> OwnLogs::open(dataplane::host::Mesh* mesh) {
    std::unique_ptr<OwnLogs> logs(new OwnLogs(mesh));
    dataplane::host::TopicExports exports;
    const Result<Memory> activity_ring = logs->allocate(sizeof(dataplane::topics::ActivityRing), exports.activity_ring);
    BOWLINE_TRY(activity_ring);
    logs->activity_ring_ =
        static_cast<dataplane::topics::ActivityRing*>(static_cast<void*>(activity_ring->bytes.data()));
    logs->activity_memory_ = activity_ring->keep;
    if (mesh != nullptr) {
        BOWLINE_TRY(logs->open_alarm(exports));
        mesh->set_exports(std::move(exports));
    }
    return logs;
}

Result<void> OwnLogs::open_alarm(dataplane::host::TopicExports& exports) {
    namespace host = dataplane::host;
    Result<os::Descriptor> memory = host::make_shared_memory(sizeof(host::Sleepers));
    Result<host::Mapping> mapping = memory ? host::Mapping::map(*memory, sizeof(host::Sleepers)) : memory.error();
    BOWLINE_TRY(mapping);
    std::array<int, 2> ends{};
    if (::pipe2(ends.data(), O_CLOEXEC | O_NONBLOCK) != 0) {
        return Error{Error::Kind::system, "no pipe: " + os::explain_errno(errno)};
    }
    alarm_in_ = os::Descriptor(ends[0]);
    alarm_out_ = os::Descriptor(ends[1]);
    // Opened anew, or a neighbour could make our end block.
    Result<os::Descriptor> theirs = host::read_only(alarm_in_);
    BOWLINE_TRY(theirs);
    sleepers_ = &mapping->as<host::Sleepers>();
    sleepers_memory_ = std::make_shared<host::Mapping>(*std::move(mapping));
    exports.sleepers = *std::move(memory);
    exports.alarm = *std::move(theirs);
    return {};
}

Result<OwnLogs::Memory> OwnLogs::allocate(std::size_t bytes, os::Descriptor& reading) {
    namespace host = dataplane::host;
    if (mesh_ == nullptr) {
        dataplane::LargeBuffer buffer(bytes);
        const std::span<std::byte> memory = buffer.bytes();
        if (memory.empty()) {
            return Error{Error::Kind::system, "no address space: " + os::explain_errno(ENOMEM)};
        }
        return Memory{memory, std::make_shared<dataplane::LargeBuffer>(std::move(buffer))};
    }
    const Result<os::Descriptor> memory = host::make_shared_memory(bytes);
    Result<os::Descriptor> read_only = memory ? host::read_only(*memory) : memory.error();
    Result<host::Mapping> mapping = read_only ? host::Mapping::map(*memory, bytes) : read_only.error();
    BOWLINE_TRY(mapping);
    const std::span<std::byte> mapped(&mapping->as<std::byte>(), bytes);
    reading = *std::move(read_only);
    return Memory{mapped, std::make_shared<host::Mapping>(*std::move(mapping))};
}

Result<OwnLogs::Memory> OwnLogs::add(protocol::topics::TopicId topic, std::size_t bytes) {
    os::Descriptor reading;
    Result<Memory> memory = allocate(bytes, reading);
    // Sharing a log takes a descriptor for as long as the node runs. The last ones are left to the journal, the peers
    // and the application. Local peers then get the topic in packets.
    constexpr protocol::topics::TopicId kFewTopics = 16;
    const unsigned spared = topic < kFewTopics ? 64 : 384;
    if (memory && mesh_ != nullptr && os::descriptor_shortage(spared).empty()) {
        mesh_->export_log(topic, std::move(reading));
    }
    return memory;
}

/// Some kernels report an edge only if the pipe was empty.
[[gnu::noinline]] void OwnLogs::ring() const {
    char byte = 0;
    [[maybe_unused]] const ssize_t taken = ::read(alarm_in_.get(), &byte, 1);
    [[maybe_unused]] const ssize_t written = ::write(alarm_out_.get(), &byte, 1);
}

}  // namespace bowline::engine
