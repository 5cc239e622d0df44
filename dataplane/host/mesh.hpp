#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <functional>
#include <initializer_list>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "bowline/result.hpp"
#include "dataplane/host/greeting.hpp"
#include "dataplane/host/group_folder.hpp"
#include "dataplane/host/link.hpp"
#include "dataplane/host/shared_memory.hpp"
#include "dataplane/host/topic_exports.hpp"
#include "os/kept_folder.hpp"

namespace bowline::dataplane::host {

/// A worker's BellWord in memory that neighbours can map.
struct SharedBells {
    static Result<SharedBells> make();

    os::Descriptor memory;
    Mapping mapping;
};

/// A link with what keeps it alive.
struct Connection {
    Connection(os::Descriptor connected, Mapping pair_memory, Mapping bell_memory, const Greeting& greeting);

    os::Descriptor socket;
    Mapping pair;
    Mapping bells;
    std::optional<Mapping> own_log;
    std::optional<Mapping> their_log;
    Greeting theirs;
    Link link;
};

/// Finds a process's neighbours in a host group, sets up a link with each, and notices when one dies. Whoever starts
/// later calls. It has a thread of its own, which never waits for a neighbour.
///
/// The caller numbers its neighbours by *place*. Thread: any.
class Mesh {
public:
    /// Who may have a place.
    struct Assignment {
        std::string name;  ///< of its socket; empty: nobody
        const SharedBells* bells = nullptr;
        std::uint32_t link_id = 0;
        std::uint16_t lane = 0;

        bool operator==(const Assignment&) const = default;
    };
    struct Options {
        Greeting own;
        std::string node;  ///< this member's name, if it is found by that and not by its addresses
        /// If set, every member without an address is a neighbour. Gives the assignment of one that has none yet, whose
        /// place is its link's id; nullopt: there is no room. Called with a lock held.
        std::function<std::optional<Assignment>(const std::string& node)> assignment_for;
        std::uint16_t peers_max = 0;  ///< for those that get no assignment
        /// For `share`: any caller gets one of this many places, which is also its link's id.
        std::uint32_t open_places = 0;
        const SharedBells* open_bells = nullptr;
        /// Whether to copy out of a neighbour's log before reading; nullopt: if it is another user's.
        std::optional<bool> copies_records;
        bool prefaults = false;          ///< a link's memory is touched when it is mapped, and is not given back
        bool expects_strangers = false;  ///< members learn of each other at different times, so one is no news
        std::function<void()> on_change = [] {};  ///< called with a lock held
    };
    struct Changes {
        std::map<std::uint32_t, std::shared_ptr<Connection>> places;  ///< as they are now; nullptr: no link
        std::vector<std::string> news;                                ///< warnings
    };
    struct Refuser {
        std::chrono::nanoseconds waited{};
        std::uint16_t slots = 0;  ///< 0: unknown
    };

    /// Takes the process's names in the folder. Callers wait until start().
    static Result<std::unique_ptr<Mesh>> open(const GroupFolder& folder, Options options);
    ~Mesh();
    /// Throws as os::start_thread() does.
    void start();

    /// Hangs up on whoever had the place before.
    void assign(std::uint32_t place, const Assignment& assignment);
    /// If the place has no link and no call, and `release()` then succeeds, its neighbour becomes a newcomer again.
    /// `release` is called with a lock held.
    [[nodiscard]] bool release_if_idle(std::uint32_t place, const std::function<bool()>& release);
    /// `assignment_for` may succeed now for a member for which it has failed.
    void call_refused();
    /// The members that are refused for lack of room, and how long each has waited.
    [[nodiscard]] std::map<std::string, std::chrono::nanoseconds> refused();
    /// The members that have no room for this one.
    [[nodiscard]] std::map<std::string, Refuser> refusers();
    /// `share`: hangs up on everybody, who then call again and learn the address.
    void start_over(protocol::wire::MacAddress mac);
    /// Waits until the place has a link or nobody is there to answer. True if it has.
    bool await(std::uint32_t place, std::chrono::milliseconds patience);
    /// Whether the place has a link or is getting one. True for every place until the folder has been read.
    [[nodiscard]] bool may_link(std::uint32_t place);

    /// Neighbours with which this member shares logs get these when they ask. Call set_exports() first.
    void set_exports(TopicExports exports);
    void export_log(std::uint16_t topic, os::Descriptor log);
    /// From now on only these places get the topic's log. Returns false if another place has already been given it.
    [[nodiscard]] bool restrict_log(std::uint16_t topic, std::function<bool(std::uint32_t place)> may_read);
    /// The place goes to another name. For the logs that it was given, `may_read` is then asked about kFormerPlace.
    void forget_borrower(std::uint32_t place);
    static constexpr std::uint32_t kFormerPlace = UINT32_MAX;
    /// Stops handing out the topic's log, and returns its descriptor. That is empty if it was not exported.
    [[nodiscard]] os::Descriptor withdraw_log(std::uint16_t topic);
    /// A socket on which the answer will come; empty unless the place has a link with logs.
    [[nodiscard]] os::Descriptor ask_for_topic(std::uint32_t place, std::uint16_t topic);

    [[nodiscard]] bool has_changes() const { return has_changes_.load(); }
    [[nodiscard]] Changes take_changes();

private:
    using Clock = std::chrono::steady_clock;
    enum class Source : std::uint8_t { nudge, listener, caller, place };
    struct Place {
        Assignment assignment;
        os::Descriptor call;                    ///< ours, not answered yet; or the socket of `half_made`
        std::shared_ptr<Connection> half_made;  ///< waits for the neighbour's log
        std::shared_ptr<Connection> connection;
    };

    /// When the folder is read again.
    struct NextLook {
        Clock::time_point at;
        Clock::duration pause{};
        bool is_first = true;
    };
    /// When a member was first and last given no assignment.
    struct Waiting {
        /// A place is often free a moment later, and nobody needs to hear of that.
        [[nodiscard]] bool is_refused() const { return last - first >= std::chrono::milliseconds(300); }

        Clock::time_point first;
        Clock::time_point last;
    };
    /// When a member first said that it has no room, and its limit.
    struct Full {
        Clock::time_point first;
        std::uint16_t slots = 0;
    };

    Mesh(GroupFolder folder, Options options)
        : folder_(std::move(folder)), kept_(folder_.path()), options_(std::move(options)) {}
    void run();
    bool watch(const os::Descriptor& socket, Source source, std::uint32_t number, std::uint32_t events) const;
    void look_around();
    void look_soon(Clock::duration delay);
    [[nodiscard]] bool keep_names();
    void meet(const std::string& name);
    [[nodiscard]] std::optional<std::uint32_t> assign_newcomer(const std::string& node);
    void call(std::uint32_t number);
    void call(std::uint32_t number, os::Descriptor socket);
    void accept_callers();
    void on_caller(int fd);
    void answer(os::Descriptor socket, const ReceivedGreeting& received);
    [[nodiscard]] std::optional<std::uint32_t> place_for(const ReceivedGreeting& received);
    void refuse(const os::Descriptor& socket, const ReceivedGreeting& received);
    void lend_topic(const os::Descriptor& socket, const ReceivedGreeting& received);
    void on_place(std::uint32_t number);
    [[nodiscard]] bool is_usable(const ReceivedGreeting& received, const std::string& who);
    bool greet(const os::Descriptor& socket, Greeting::Kind kind, const Assignment& assignment,
               std::initializer_list<int> memories = {}) const;
    void establish(std::uint32_t number, os::Descriptor socket, const ReceivedGreeting& received,
                   const os::Descriptor& pair);
    [[nodiscard]] bool offer_log(Connection& connection, const Assignment& assignment);
    void take_log(std::uint32_t number, std::shared_ptr<Connection> connection, const ReceivedGreeting& received);
    void complete(std::uint32_t number, std::shared_ptr<Connection> connection);
    void return_pages();
    void hang_up(std::uint32_t number);
    void unassign(std::uint32_t number);
    void report(const std::string& text);
    void tell(const std::string& text);
    void announce_change();

    const GroupFolder folder_;
    std::mutex mutex_;  ///< for everything below
    std::condition_variable stepped_;
    os::KeptFolder kept_;
    Options options_;
    os::Descriptor epoll_;
    os::Descriptor nudge_;
    std::vector<GroupFolder::Listener> listeners_;
    std::deque<os::Descriptor> callers_;  ///< that have not said who they are; oldest first
    std::map<std::uint32_t, Place> places_;
    std::multimap<std::string, std::uint32_t> by_name_;
    std::map<std::string, Waiting> waiting_;
    std::map<std::string, Full> full_;  ///< by the name of its socket
    NextLook look_;
    TopicExports exports_;
    Changes changes_;
    std::map<std::string, Clock::time_point> reported_;
    std::atomic<bool> has_changes_{false};
    bool ending_ = false;
    std::thread thread_;
};

}  // namespace bowline::dataplane::host
