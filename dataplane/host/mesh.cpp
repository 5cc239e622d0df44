#include "dataplane/host/mesh.hpp"

#include <algorithm>
#include <array>
#include <cerrno>

#include <poll.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include "dataplane/no_room.hpp"
#include "os/memory_limit.hpp"
#include "os/prefault.hpp"
#include "os/run_path.hpp"
#include "os/threads.hpp"
#include "os/unix_socket.hpp"
#include "protocol/check.hpp"

namespace bowline::dataplane::host {
namespace {

using Kind = Greeting::Kind;

// Looking at the folder only mends what has gone wrong: a refused call, a removed socket.
constexpr std::chrono::milliseconds kLookPauseMin{5};
constexpr std::chrono::milliseconds kLookPauseMax{1000};
constexpr std::size_t kSilentCallersMax = 32;
constexpr std::size_t kReportsPerMinute = 32;

bool has_hung_up(const os::Descriptor& socket) {
    pollfd polled{.fd = socket.get(), .events = POLLRDHUP, .revents = 0};
    return ::poll(&polled, 1, 0) > 0;
}

}  // namespace

Result<SharedBells> SharedBells::make() {
    Result<os::Descriptor> memory = make_shared_memory(sizeof(BellWord));
    Result<Mapping> mapping = memory ? Mapping::map(*memory, sizeof(BellWord)) : memory.error();
    BOWLINE_TRY(mapping);
    return SharedBells{*std::move(memory), *std::move(mapping)};
}

Connection::Connection(os::Descriptor connected, Mapping pair_memory, Mapping bell_memory, const Greeting& greeting)
    : socket(std::move(connected)),
      pair(std::move(pair_memory)),
      bells(std::move(bell_memory)),
      theirs(greeting),
      link(pair.as<PairMemory>(), theirs.kind == Kind::call ? 0 : 1, bells.as<BellWord>(), theirs.bell_class,
           socket.get()) {}

// — other threads —

Result<std::unique_ptr<Mesh>> Mesh::open(const GroupFolder& folder, Options options) {
    std::unique_ptr<Mesh> mesh(new Mesh(folder, std::move(options)));
    mesh->epoll_ = os::Descriptor(::epoll_create1(EPOLL_CLOEXEC));
    mesh->nudge_ = os::Descriptor(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK));
    if (!mesh->epoll_ || !mesh->nudge_ || !mesh->watch(mesh->nudge_, Source::nudge, 0, EPOLLIN | EPOLLET)) {
        return Error{Error::Kind::system, os::explain_errno(errno)};
    }
    mesh->options_.own.set_node_bytes(mesh->options_.node.size());
    for (const std::string& name : mesh->options_.own.names(mesh->options_.node)) {
        Result<GroupFolder::Listener> listener = folder.listen(name);
        BOWLINE_TRY(listener);
        mesh->listeners_.push_back(*std::move(listener));
    }
    mesh->kept_ = os::KeptFolder(folder.path());  // which may be new
    return mesh;
}

void Mesh::start() {
    thread_ = os::start_thread([this] { os::outlast_memory_shortage([this] { run(); }); });
}

Mesh::~Mesh() {
    if (thread_.joinable()) {
        {
            const std::lock_guard lock(mutex_);
            ending_ = true;
            look_soon({});
        }
        thread_.join();
    }
    for (const GroupFolder::Listener& listener : listeners_) {
        folder_.leave(listener);
    }
}

void Mesh::assign(std::uint32_t place, const Assignment& assignment) {
    const std::lock_guard lock(mutex_);
    if (const auto known = places_.find(place); known != places_.end()) {
        if (known->second.assignment == assignment) {
            return;
        }
        hang_up(place);
        unassign(place);
    }
    if (!assignment.name.empty()) {
        places_[place].assignment = assignment;
        by_name_.emplace(assignment.name, place);
        look_soon({});
    }
}

bool Mesh::release_if_idle(std::uint32_t place, const std::function<bool()>& release) {
    const std::lock_guard lock(mutex_);
    const auto known = places_.find(place);
    const bool is_busy = known != places_.end() && (known->second.call || known->second.connection != nullptr);
    if (is_busy || changes_.places.contains(place) || !release()) {
        return false;
    }
    if (known != places_.end()) {
        unassign(place);
    }
    return true;
}

void Mesh::call_refused() {
    const std::lock_guard lock(mutex_);
    if (!waiting_.empty()) {
        look_soon({});
    }
}

std::map<std::string, std::chrono::nanoseconds> Mesh::refused() {
    const std::lock_guard lock(mutex_);
    std::map<std::string, std::chrono::nanoseconds> all;
    for (const auto& [node, waiting] : waiting_) {
        if (waiting.is_refused()) {
            all.emplace(node, Clock::now() - waiting.first);
        }
    }
    return all;
}

std::map<std::string, Mesh::Refuser> Mesh::refusers() {
    const std::lock_guard lock(mutex_);
    std::map<std::string, Refuser> all;
    for (const auto& [name, full] : full_) {
        all.emplace(node_of_socket(name).value_or(name), Refuser{Clock::now() - full.first, full.slots});
    }
    return all;
}

void Mesh::start_over(protocol::wire::MacAddress mac) {
    const std::lock_guard lock(mutex_);
    options_.own.mac = mac;
    for (const auto& [number, place] : places_) {
        hang_up(number);
    }
}

bool Mesh::await(std::uint32_t place, std::chrono::milliseconds patience) {
    std::unique_lock lock(mutex_);
    stepped_.wait_for(lock, patience, [&] { return !look_.is_first && !places_.at(place).call; });
    return places_.at(place).connection != nullptr;
}

bool Mesh::may_link(std::uint32_t place) {
    const std::lock_guard lock(mutex_);
    const auto known = places_.find(place);
    return look_.is_first || (known != places_.end() && (known->second.call || known->second.connection != nullptr));
}

Mesh::Changes Mesh::take_changes() {
    const std::lock_guard lock(mutex_);
    has_changes_ = false;
    return std::exchange(changes_, {});
}

// — the mesh's thread —

void Mesh::run() {
    std::unique_lock lock(mutex_);
    // If memory ran out in the previous run, it may have dropped a hang-up, which epoll reports only once.
    for (auto place = places_.begin(); place != places_.end() && !ending_; ++place) {
        on_place(place->first);
    }
    while (!ending_) {
        if (look_.at <= Clock::now()) {
            look_around();
            return_pages();
        }
        stepped_.notify_all();
        const auto pause = std::chrono::ceil<std::chrono::milliseconds>(look_.at - Clock::now());
        std::array<epoll_event, 16> events{};
        lock.unlock();
        const int count =
            ::epoll_wait(epoll_.get(), events.data(), events.size(), std::max(0, static_cast<int>(pause.count())));
        lock.lock();
        const os::PrefaultScope new_links(options_.prefaults);
        // An event may be stale by now, so each handler looks for itself.
        for (const epoll_event& event : std::span(events.data(), static_cast<std::size_t>(std::max(count, 0)))) {
            const auto source = static_cast<Source>(event.data.u64 >> 32U);
            const auto number = static_cast<std::uint32_t>(event.data.u64);
            if (source == Source::listener) {
                accept_callers();
            } else if (source == Source::caller) {
                on_caller(static_cast<int>(number));
            } else if (source == Source::place && places_.contains(number)) {
                on_place(number);
            }
        }
    }
}

bool Mesh::watch(const os::Descriptor& socket, Source source, std::uint32_t number, std::uint32_t events) const {
    epoll_event event{.events = events, .data = {.u64 = static_cast<std::uint64_t>(source) << 32U | number}};
    return ::epoll_ctl(epoll_.get(), EPOLL_CTL_MOD, socket.get(), &event) == 0 ||
           ::epoll_ctl(epoll_.get(), EPOLL_CTL_ADD, socket.get(), &event) == 0;
}

void Mesh::look_soon(Clock::duration delay) {
    look_.pause = {};
    if (const Clock::time_point at = Clock::now() + delay; at < look_.at) {
        look_.at = at;
        ::eventfd_write(nudge_.get(), 1);
    }
}

void Mesh::look_around() {
    look_.pause = std::clamp<Clock::duration>(4 * look_.pause, kLookPauseMin, kLookPauseMax);
    look_.at = Clock::now() + look_.pause;
    const bool is_first = std::exchange(look_.is_first, false);
    if (!keep_names()) {
        return;
    }
    const std::optional<std::vector<std::string>> names = folder_.names();
    if (!names) {
        return report("cannot read '" + folder_.path() + "': " + os::explain_errno(errno));
    }
    std::erase_if(waiting_, [&](const auto& it) { return std::ranges::count(*names, socket_name(it.first)) == 0; });
    std::erase_if(full_, [&](const auto& it) { return std::ranges::count(*names, it.first) == 0; });
    for (const std::string& name : *names) {
        if (options_.assignment_for) {
            meet(name);
        } else if (options_.open_places == 0) {
            const auto [first, last] = by_name_.equal_range(name);
            std::for_each(first, last, [this](const auto& entry) { call(entry.second); });
        } else if (is_first && name != kShareSocket && !node_of_socket(name)) {
            greet(folder_.connect(name), Kind::knock, {});
        }
    }
}

/// Cleaners of /tmp remove old sockets and folders. This also resumes listening after a shortage of descriptors. False
/// if the folder cannot be used.
bool Mesh::keep_names() {
    const Result<std::string> kept = kept_.keep();
    if (!kept) {
        report("new neighbours cannot call: " + kept.error().message);
    } else if (!kept->empty()) {
        tell(*kept);
    }
    for (GroupFolder::Listener& listener : listeners_) {
        if (kept && !folder_.has(listener)) {
            if (Result<GroupFolder::Listener> again = folder_.listen_again(listener.name)) {
                listener = *std::move(again);
                tell("the socket " + listener.name + " had been removed from '" + folder_.path() + "', and is back");
            } else {
                report("its socket has been removed, so new neighbours cannot call: " + again.error().message);
            }
        }
        watch(listener.socket, Source::listener, 0, EPOLLIN);
    }
    return kept.has_value();
}

bool Mesh::greet(const os::Descriptor& socket, Kind kind, const Assignment& assignment,
                 std::initializer_list<int> memories) const {
    Greeting ours = options_.own;
    ours.kind = kind;
    ours.bell_class = assignment.link_id % kBellClasses;
    ours.lane = assignment.lane;
    return send_greeting(socket, ours, memories, options_.node);
}

/// Calls whoever has a socket under a node's name. Only the living get a place, and the dead are cleared away: a name,
/// unlike an address, may never be used again.
void Mesh::meet(const std::string& name) {
    const std::optional<std::string> node = node_of_socket(name);
    const auto known = by_name_.find(name);
    const Place* const place = known != by_name_.end() ? &places_.at(known->second) : nullptr;
    if (!node || *node == options_.node || (place != nullptr && (place->call || place->connection != nullptr))) {
        return;
    }
    os::Descriptor socket = folder_.connect(name);
    if (!socket && errno == ECONNREFUSED) {
        folder_.remove_if_dead(name);
    } else if (!socket && errno != ENOENT) {
        report("cannot call " + describe_socket(name) + ": " + os::explain_errno(errno));
    } else if (socket) {
        if (const std::optional<std::uint32_t> number = place != nullptr ? known->second : assign_newcomer(*node)) {
            call(*number, std::move(socket));
        }
    }
}

std::optional<std::uint32_t> Mesh::assign_newcomer(const std::string& node) {
    const std::optional<Assignment> assignment = options_.assignment_for(node);
    if (!assignment) {
        Waiting& waiting = waiting_.try_emplace(node, Waiting{Clock::now(), {}}).first->second;
        waiting.last = Clock::now();
        if (waiting.is_refused()) {
            report("no room for peer '" + node + "': all " + std::to_string(options_.peers_max) +
                   " peer slots are in use; stop another member, or raise `peers_max` and restart");
        }
        return std::nullopt;
    }
    waiting_.erase(node);
    places_[assignment->link_id].assignment = *assignment;
    return by_name_.emplace(assignment->name, assignment->link_id)->second;
}

void Mesh::call(std::uint32_t number) {
    if (const Place& place = places_.at(number); !place.call && place.connection == nullptr) {
        call(number, folder_.connect(place.assignment.name));
    }
}

/// `socket` is empty, with errno, if it could not connect.
void Mesh::call(std::uint32_t number, os::Descriptor socket) {
    Place& place = places_.at(number);
    if (socket && greet(socket, Kind::call, place.assignment, {place.assignment.bells->memory.get()}) &&
        watch(socket, Source::place, number, EPOLLIN)) {
        place.call = std::move(socket);
    } else if (errno != ECONNREFUSED && errno != ENOENT && errno != EPIPE && errno != ECONNRESET) {
        report("cannot call " + describe_socket(place.assignment.name) + ": " + os::explain_errno(errno));
    }
}

void Mesh::accept_callers() {
    for (const GroupFolder::Listener& listener : listeners_) {
        os::Descriptor socket(::accept4(listener.socket.get(), nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK));
        if (socket && !folder_.admits(socket)) {
            report("another user's process calls, and is refused: for a group of several users, make a folder in " +
                   os::run_path(GroupFolder::kCommonRoot));
        } else if (socket && watch(socket, Source::caller, static_cast<std::uint32_t>(socket.get()), EPOLLIN)) {
            if (callers_.size() == kSilentCallersMax) {
                callers_.pop_front();
            }
            on_caller(callers_.emplace_back(std::move(socket)).get());
        } else if (errno != EAGAIN && errno != ECONNABORTED) {
            report("cannot take a neighbour's call: " + os::explain_errno(errno));
            watch(listener.socket, Source::listener, 0, 0);
        }
    }
}

bool Mesh::is_usable(const ReceivedGreeting& received, const std::string& who) {
    if (received.outcome == ReceivedGreeting::Outcome::other_version) {
        report(who + " has version " + std::to_string(received.greeting.version) +
               " of the shared memory and this process has " + std::to_string(Greeting::kVersion) +
               ": upgrade the older one");
    } else if (received.outcome == ReceivedGreeting::Outcome::malformed) {
        report(who + " has sent something that is not a greeting");
    } else if (received.outcome == ReceivedGreeting::Outcome::no_descriptors) {
        report("cannot link with " + who + ": " + os::explain_errno(EMFILE));
    }
    return received.outcome == ReceivedGreeting::Outcome::valid;
}

void Mesh::on_caller(int fd) {
    const auto caller = std::ranges::find(callers_, fd, &os::Descriptor::get);
    if (caller == callers_.end()) {
        return;
    }
    const ReceivedGreeting received = receive_greeting(*caller);
    if (received.outcome == ReceivedGreeting::Outcome::not_yet) {
        return;
    }
    os::Descriptor socket = std::move(*caller);
    callers_.erase(caller);
    if (received.outcome == ReceivedGreeting::Outcome::other_version) {
        greet(socket, Kind::other_version, {});
    }
    if (!is_usable(received, "process " + std::to_string(pid_behind(socket)))) {
        return;
    }
    if (received.greeting.kind == Kind::knock) {
        look_soon(kLookPauseMin);
    } else if (received.greeting.kind == Kind::call && received.greeting.address_count != 0) {
        answer(std::move(socket), received);
    } else if (received.greeting.kind == Kind::topic) {
        lend_topic(socket, received);
    }
}

std::optional<std::uint32_t> Mesh::place_for(const ReceivedGreeting& received) {
    const Greeting& caller = received.greeting;
    for (const std::string& name : caller.names(received.node)) {
        for (auto [at, last] = by_name_.equal_range(name); at != last; ++at) {
            if (places_.at(at->second).assignment.lane == caller.lane) {
                return at->second;
            }
        }
    }
    if (!received.node.empty()) {
        const bool is_welcome = options_.assignment_for && received.node != options_.node && caller.lane == 0;
        return is_welcome ? assign_newcomer(received.node) : std::nullopt;
    }
    for (std::uint32_t number = 0; number < options_.open_places; ++number) {
        if (places_[number].connection == nullptr) {
            unassign(number);
            places_[number].assignment = {caller.names().front(), options_.open_bells, number, caller.lane};
            return by_name_.emplace(caller.names().front(), number)->second;
        }
    }
    return std::nullopt;
}

void Mesh::refuse(const os::Descriptor& socket, const ReceivedGreeting& received) {
    if (const auto waiting = waiting_.find(received.node); waiting == waiting_.end()) {
        greet(socket, Kind::not_a_peer, {});
    } else if (waiting->second.is_refused()) {
        greet(socket, Kind::no_room, {.name = {}, .lane = options_.peers_max});
    }
    if (!received.node.empty()) {
        return;  // it may call everybody, so it is no sign of a mistake
    }
    const std::string name = received.greeting.names().front();
    if (options_.open_places != 0) {
        report("no room for " + name + ": at most " + std::to_string(options_.open_places) + " workers share a device");
    } else if (!options_.expects_strangers) {
        report(name + " calls, which is the address of no configured peer. To accept it, add a peer with that address");
    }
}

void Mesh::answer(os::Descriptor socket, const ReceivedGreeting& received) {
    const std::string name = received.greeting.names(received.node).front();
    const std::optional<std::uint32_t> number = place_for(received);
    if (!number) {
        return refuse(socket, received);
    }
    on_place(*number);  // the caller's predecessor may have died a moment ago
    Place& place = places_.at(*number);
    // Of two calls that cross, the one from the lower name counts.
    if (place.connection != nullptr || place.half_made != nullptr || (place.call && listeners_.front().name < name)) {
        greet(socket, Kind::linked_already, {});
        return;
    }
    const Result<os::Descriptor> pair = make_shared_memory(sizeof(PairMemory));
    if (!pair) {
        return report("cannot link with " + describe_socket(name) + ": " + pair.error().message);
    }
    establish(*number, std::move(socket), received, *pair);
}

void Mesh::on_place(std::uint32_t number) {
    Place& place = places_.at(number);
    if (place.connection != nullptr && has_hung_up(place.connection->socket)) {
        hang_up(number);
    }
    if (!place.call) {
        return;
    }
    const ReceivedGreeting received = receive_greeting(place.call);
    if (received.outcome == ReceivedGreeting::Outcome::not_yet) {
        return;
    }
    os::Descriptor socket = std::move(place.call);
    std::shared_ptr<Connection> half_made = std::move(place.half_made);
    if (!is_usable(received, describe_socket(place.assignment.name))) {
        return;
    }
    if (half_made != nullptr) {
        half_made->socket = std::move(socket);
        take_log(number, std::move(half_made), received);
    } else if (received.greeting.kind == Kind::accept) {
        establish(number, std::move(socket), received, received.memories.back());
    } else if (received.greeting.kind == Kind::not_a_peer && place.assignment.name == kShareSocket) {
        report("`bowline share` has no room for another process");
    } else if (received.greeting.kind == Kind::not_a_peer && !options_.expects_strangers) {
        report(describe_socket(place.assignment.name) + " does not have this node's " +
               (options_.node.empty() ? "address" : "name") + " among its peers: add it there");
    } else if (received.greeting.kind == Kind::no_room) {
        const std::uint16_t slots = received.greeting.lane;  // 0 from releases up to 0.5.0
        full_.try_emplace(place.assignment.name, Full{Clock::now()}).first->second.slots = slots;
        report(no_room_text(describe_socket(place.assignment.name), slots));
    }
}

void Mesh::establish(std::uint32_t number, os::Descriptor socket, const ReceivedGreeting& received,
                     const os::Descriptor& pair) {
    Place& place = places_.at(number);
    Result<Mapping> rings = Mapping::map(pair, sizeof(PairMemory));
    Result<Mapping> bells = rings ? Mapping::map(received.memories.front(), sizeof(BellWord)) : rings.error();
    if (!bells) {
        return report("cannot link with " + describe_socket(place.assignment.name) + ": " + bells.error().message);
    }
    if (received.greeting.kind == Kind::call) {
        std::ranges::for_each(rings->as<PairMemory>().towards, &RingMemory::format);
        if (!greet(socket, Kind::accept, place.assignment, {place.assignment.bells->memory.get(), pair.get()})) {
            return;
        }
    }
    place.call = {};
    std::shared_ptr<Connection> connection =
        std::make_shared<Connection>(std::move(socket), *std::move(rings), *std::move(bells), received.greeting);
    Link& link = connection->link;
    link.id = place.assignment.link_id;
    const std::uint32_t bytes_max =
        std::min({options_.own.packet_bytes_max, received.greeting.packet_bytes_max, kPacketBytesMax});
    using Checksums = Greeting::Checksums;
    const auto [less, more] = std::minmax({options_.own.checksums(), received.greeting.checksums()});
    (less != Checksums::unknown && more == Checksums::wanted ? link.checked_bytes_max : link.packet_bytes_max) =
        bytes_max;
    if (less == Checksums::unknown && options_.own.checksums() == Checksums::wanted &&
        place.assignment.name != kShareSocket) {
        report(place.assignment.name +
               " has a version without checksums in shared memory, so `integrity` does not hold for it: upgrade it");
    }
    // A record has no checksum, since its reader would have to copy it first.
    if (!options_.own.offers_log() || !received.greeting.offers_log() || link.checked_bytes_max != 0) {
        complete(number, std::move(connection));
    } else if (offer_log(*connection, place.assignment) && watch(connection->socket, Source::place, number, EPOLLIN)) {
        place.call = std::move(connection->socket);
        place.half_made = std::move(connection);
    }
}

/// False if the neighbour has gone.
bool Mesh::offer_log(Connection& connection, const Assignment& assignment) {
    const Result<os::Descriptor> memory = make_shared_memory(kLogBytes);
    const Result<os::Descriptor> reading = memory ? read_only(*memory) : memory.error();
    Result<Mapping> mapping = reading ? Mapping::map(*memory, kLogBytes) : reading.error();
    if (!mapping) {
        report("no log for " + describe_socket(assignment.name) +
               ", so its messages take a slower way: " + mapping.error().message);
        return greet(connection.socket, Kind::no_log, assignment);
    }
    connection.own_log = *std::move(mapping);
    return greet(connection.socket, Kind::log, assignment, {reading->get()});
}

void Mesh::take_log(std::uint32_t number, std::shared_ptr<Connection> connection, const ReceivedGreeting& received) {
    if (received.greeting.kind == Kind::log && connection->own_log) {
        Result<Mapping> mapping = Mapping::map(received.memories.front(), kLogBytes, Mapping::Access::read);
        if (!mapping) {
            return report("cannot link with " + describe_socket(places_.at(number).assignment.name) + ": " +
                          mapping.error().message);
        }
        connection->their_log = *std::move(mapping);
        // Processes of one user can write each other's memory anyway.
        const std::optional<ucred> writer = os::credentials_behind(connection->socket);
        connection->link.add_logs(&connection->own_log->as<std::byte>(), &connection->their_log->as<std::byte>(),
                                  options_.copies_records.value_or(!writer || writer->uid != ::geteuid()));
    }
    complete(number, std::move(connection));
}

void Mesh::complete(std::uint32_t number, std::shared_ptr<Connection> connection) {
    watch(connection->socket, Source::place, number, EPOLLRDHUP | EPOLLONESHOT);
    changes_.places[number] = connection;  // first, because it allocates
    places_.at(number).connection = std::move(connection);
    full_.erase(places_.at(number).assignment.name);
    announce_change();
}

/// Here, because freeing pages would stall a worker.
void Mesh::return_pages() {
    for (const auto& [number, place] : places_) {
        if (place.connection != nullptr && place.connection->their_log && !options_.prefaults) {
            place.connection->link.log.out.return_pages(Mapping::remove_pages);
        }
    }
}

void Mesh::hang_up(std::uint32_t number) {
    Place& place = places_.at(number);
    place.call = {};
    place.half_made = nullptr;
    if (place.connection != nullptr) {
        changes_.places[number] = nullptr;  // first, because it allocates
        const std::shared_ptr<Connection> ended = std::move(place.connection);
        ended->link.say_goodbye(has_hung_up(ended->socket));
        ::shutdown(ended->socket.get(), SHUT_RDWR);  // it stays open until the worker lets go
        announce_change();
        look_soon(kLookPauseMin);
        if (ended->link.broken) {
            report(describe_socket(place.assignment.name) +
                   " has written rubbish into the memory that it shares with this process: linking anew");
        }
    }
}

void Mesh::unassign(std::uint32_t number) {
    const auto [first, last] = by_name_.equal_range(places_.at(number).assignment.name);
    if (const auto at = std::find_if(first, last, [&](const auto& entry) { return entry.second == number; });
        at != last) {
        by_name_.erase(at);
    }
    places_.erase(number);
}

void Mesh::report(const std::string& text) {
    const Clock::time_point now = Clock::now();
    std::erase_if(reported_, [&](const auto& entry) { return now - entry.second > std::chrono::minutes(1); });
    if (reported_.size() < kReportsPerMinute && reported_.emplace(text, now).second) {
        tell(text);
    }
}

void Mesh::tell(const std::string& text) {
    changes_.news.push_back(text);
    announce_change();
}

void Mesh::announce_change() {
    has_changes_ = true;
    options_.on_change();
}

}  // namespace bowline::dataplane::host
