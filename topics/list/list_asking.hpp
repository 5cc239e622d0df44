#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory_resource>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "dataplane/topics/shared_state.hpp"
#include "protocol/topics/frames.hpp"
#include "protocol/topics/list_frames.hpp"
#include "topics/common/outbox.hpp"
#include "topics/common/permission_guard.hpp"

namespace bowline::topics {

/// Asks every peer, and the node itself, for a list of its topics, and keeps the answers (PROTOCOL.md §12.8).
///
/// A request stands until the next one, so a peer that comes up later is asked too. A peer is asked only when it has
/// ended its previous answer, so requests do not pile up for one that is stuck. Thread: the application's. Pure.
class ListAsking {
public:
    /// In one answer, over all of its topics.
    static constexpr std::size_t kSubscribersMax = std::size_t{1} << 20U;

    enum class State : std::uint8_t {
        pending,
        answered,  ///< also for a peer that uses no topics
        too_old,   ///< it uses topics, but does not know the request
        invalid,   ///< its answer was malformed or too long
    };
    struct Entry {
        std::string name;
        std::uint64_t epoch = 0;
        protocol::topics::TopicFigures figures = {};
        std::vector<protocol::topics::SubscriberFigures> subscribers = {};
    };

    /// What it keeps for a peer before the first request is allocated from `memory`.
    ListAsking(Outbox& outbox, const dataplane::topics::SharedState& shared_state, const PermissionGuard& guard,
               std::pmr::memory_resource* memory)
        : outbox_(outbox), shared_state_(shared_state), guard_(guard), sources_(memory) {}

    /// Forgets the answers to the previous request. The caller has checked the pattern.
    void request(std::string pattern);
    [[nodiscard]] bool has_request() const { return serial_ != 0; }
    [[nodiscard]] State state_of(PeerIndex peer) const;
    /// What has arrived so far, in the order in which the peer opened the topics. Valid until the next poll or request.
    [[nodiscard]] std::span<const Entry> topics_of(PeerIndex peer) const;

    void on_hello(PeerIndex peer, const HelloFrame& frame);
    void on_new_stream(PeerIndex peer);
    void forget(PeerIndex peer) { sources_.erase(peer); }
    /// Takes a frame of an answer. False if it is malformed, or if it was not asked for.
    template <typename Typed>
    bool on_answer(PeerIndex peer, const Typed& frame);

private:
    struct Answer {
        State state = State::pending;
        std::vector<Entry> topics = {};
        std::optional<protocol::topics::TopicId> last_topic = {};
        std::optional<Entry> unfinished = {};  ///< the last topic, until its figures have come
        bool keeps_last = false;
        std::size_t subscribers = 0;
    };
    struct Source {
        std::optional<bool> lists;  ///< as its hello on the present stream has said
        std::uint64_t asked = 0;    ///< the serial of the request that it is answering; 0: none
        Answer answer;
    };

    /// Whether a topic that a peer lists is kept.
    [[nodiscard]] bool is_believed(PeerIndex peer, std::string_view name) const;
    void ask_if_due(PeerIndex peer, Source& source);
    bool take(PeerIndex peer, Answer& answer, const protocol::topics::ListTopicFrame& frame) const;
    static bool take(PeerIndex peer, Answer& answer, const protocol::topics::ListFiguresFrame& frame);
    static bool take(PeerIndex peer, Answer& answer, const protocol::topics::ListSubscriberFrame& frame);
    static bool take(PeerIndex peer, Answer& answer, const protocol::topics::ListEndFrame& frame);

    Outbox& outbox_;
    const dataplane::topics::SharedState& shared_state_;
    const PermissionGuard& guard_;
    std::string pattern_;
    std::uint64_t serial_ = 0;
    std::pmr::map<PeerIndex, Source> sources_;
};

}  // namespace bowline::topics
