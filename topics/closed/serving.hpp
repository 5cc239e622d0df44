#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "topics/closed/disk_job.hpp"
#include "topics/closed/log_search.hpp"
#include "topics/publish/closer.hpp"

namespace bowline::topics {

/// Serves closed topics from the journal (R56). Each request gets a Topic of its own, which is offered only to that
/// subscriber, has an empty log, and is closing from the start. So it is replayed and ended like any other.
class Serving {
public:
    /// At a time. Each takes the id of a topic.
    static constexpr std::size_t kServedMax = 16;

    Serving(TopicContext& node, const ClosedTopicsHost& host, TopicTable& table, Offers& offers, Closer& closer)
        : node_(node), host_(host), table_(table), offers_(offers), closer_(closer) {}

    /// The peer has been told that this topic has a log at `path`, and may ask for it.
    void allow(PeerIndex peer, const std::string& name, const std::string& path) { paths_[peer][name] = path; }
    /// It is not going to ask for those.
    void forget_allowed(PeerIndex peer) { paths_.erase(peer); }
    /// False for a frame that no subscriber sends.
    bool on_request(PeerIndex peer, const protocol::topics::ServeFrame& frame);
    /// Call before the program's topic of that name is added.
    void on_publishing(Time now, std::string_view name);
    /// Has the peer repeat its request, if it has one.
    void interrupt(Time now, PeerIndex peer);
    void interrupt_all(Time now);
    /// Call once the Offers have forgotten the peer.
    void on_new_stream(Time now, PeerIndex peer);
    /// Call after Closer::serve().
    void serve(Time now);

private:
    /// Reads a log's head, after any recovery.
    struct Loading {
        Loading(const JournalFolder& its_folder, std::string its_path, std::uint64_t its_entropy)
            : folder(its_folder), path(std::move(its_path)), entropy(its_entropy) {}

        journal::Outcome<void> step();
        [[nodiscard]] bool is_done() const { return head.has_value(); }

        const JournalFolder& folder;
        const std::string path;
        const std::uint64_t entropy;
        std::optional<journal::Outcome<journal::Head>> head;
    };
    struct Request {
        PeerIndex peer = 0;
        std::string name;
        std::string path;
        AskedPosition position;
        bool wants_latest = false;
        Time asked_at = {};
        std::optional<DiskJob<Loading>> job = {};
        Label label = 0;  ///< of its topic, once it has one
        Topic* topic = nullptr;
        Time served_at = {};
    };
    using Requests = std::list<Request>;
    using Answered = protocol::topics::Answered;

    /// Nothing while it goes on.
    std::optional<Answered> advance(Time now, Request& request);
    bool begin(Time now, Request& request, const journal::Head& head);
    void make_room(Time now);
    [[nodiscard]] bool is_being_read(const Request& request) const;
    Requests::iterator finish(Time now, Requests::iterator request, Answered how);

    TopicContext& node_;
    const ClosedTopicsHost& host_;
    TopicTable& table_;
    Offers& offers_;
    Closer& closer_;
    std::map<PeerIndex, std::map<std::string, std::string, std::less<>>> paths_;
    Requests requests_;  ///< oldest first; one for each peer at most
    bool lacks_room_ = false;
};

}  // namespace bowline::topics
