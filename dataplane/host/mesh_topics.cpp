// Part of Mesh: passing the logs of topics to neighbours.
#include <algorithm>
#include <functional>
#include <utility>

#include "dataplane/host/mesh.hpp"

namespace bowline::dataplane::host {

void Mesh::set_exports(TopicExports exports) {
    const std::lock_guard lock(mutex_);
    exports_ = std::move(exports);
}

void Mesh::export_log(std::uint16_t topic, os::Descriptor log) {
    const std::lock_guard lock(mutex_);
    exports_.logs[topic] = std::move(log);
}

bool Mesh::restrict_log(std::uint16_t topic, std::function<bool(std::uint32_t place)> may_read) {
    const std::lock_guard lock(mutex_);
    TopicReaders& readers = exports_.readers[topic];
    readers.may_read = std::move(may_read);
    return std::ranges::all_of(readers.borrowers, std::cref(readers.may_read));
}

void Mesh::forget_borrower(std::uint32_t place) {
    const std::lock_guard lock(mutex_);
    for (auto& [topic, readers] : exports_.readers) {
        if (readers.borrowers.erase(place) != 0) {
            readers.borrowers.insert(kFormerPlace);
        }
    }
}

os::Descriptor Mesh::withdraw_log(std::uint16_t topic) {
    const std::lock_guard lock(mutex_);
    exports_.readers[topic].borrowers.clear();
    auto exported = exports_.logs.extract(topic);
    return exported ? std::move(exported.mapped()) : os::Descriptor();
}

os::Descriptor Mesh::ask_for_topic(std::uint32_t place, std::uint16_t topic) {
    const std::lock_guard lock(mutex_);
    const auto found = places_.find(place);
    if (found == places_.end() || found->second.connection == nullptr || !found->second.connection->their_log) {
        return {};
    }
    Assignment assignment = found->second.assignment;
    assignment.lane = topic;
    os::Descriptor socket = folder_.connect(assignment.name);
    return socket && greet(socket, Greeting::Kind::topic, assignment) ? std::move(socket) : os::Descriptor();
}

/// Only a process that has a link with logs, and may read the topic, gets one. Any other just sees the socket close.
void Mesh::lend_topic(const os::Descriptor& socket, const ReceivedGreeting& received) {
    const auto is_linked = [&](const std::string& name) {
        const auto found = by_name_.find(name);
        const Connection* const connection =
            found != by_name_.end() ? places_.at(found->second).connection.get() : nullptr;
        return connection != nullptr && connection->own_log && pid_behind(connection->socket) == pid_behind(socket);
    };
    const auto log = exports_.logs.find(received.greeting.lane);
    const std::vector<std::string> names = received.greeting.names(received.node);
    const auto linked = std::ranges::find_if(names, is_linked);
    if (log == exports_.logs.end() || linked == names.end()) {
        return;
    }
    const std::uint32_t place = by_name_.find(*linked)->second;
    TopicReaders& readers = exports_.readers[log->first];
    if (readers.may_read && !readers.may_read(place)) {
        return;
    }
    readers.borrowers.insert(place);
    if (greet(socket, Greeting::Kind::topic_memory, {}, {log->second.get(), exports_.activity_ring.get()})) {
        greet(socket, Greeting::Kind::topic_memory, {}, {exports_.sleepers.get(), exports_.alarm.get()});
    }
}

}  // namespace bowline::dataplane::host
