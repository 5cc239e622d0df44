#include "topics/closed/serving.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include <fmt/core.h>

namespace bowline::topics {

namespace {

constexpr Duration kTryServingAgain = Duration::ms(100);
/// While others wait, a subscriber keeps its topic for this long.
constexpr Duration kServingTurn = Duration::s(10);
/// A request that has not been served by then is refused, so that its subscriber can ask other questions.
constexpr Duration kServingPatience = Duration::s(30);

}  // namespace

journal::Outcome<void> Serving::Loading::step() {
    journal::Outcome<journal::Head> loaded = folder.load_closed(path, entropy);
    if (loaded.may_pass()) {
        return loaded.fault();
    }
    head = std::move(loaded);
    return {};
}

bool Serving::on_request(PeerIndex peer, const protocol::topics::ServeFrame& frame) {
    if (!frame.is_valid() || std::ranges::count(requests_, peer, &Request::peer) != 0) {
        return false;
    }
    const auto& allowed = paths_[peer];
    if (const auto found = allowed.find(frame.name); found != allowed.end()) {
        requests_.push_back({peer,
                             found->first,
                             found->second,
                             {frame.epoch, frame.next, frame.wants_end},
                             frame.wants_latest,
                             table_.now()});
        table_.look_soon();
    } else {
        node_.outbox.send(peer, protocol::topics::AnsweredFrame{Answered::in_part});
    }
    return true;
}

bool Serving::is_being_read(const Request& request) const {
    return request.label != 0 && table_.labelled(request.label) != nullptr && request.topic->phase < Topic::Phase::gone;
}

Serving::Requests::iterator Serving::finish(Time now, Requests::iterator request, Answered how) {
    if (is_being_read(*request)) {
        closer_.end_now(now, *request->topic);
    }
    if (offers_.greeted().contains(request->peer)) {
        node_.outbox.send(request->peer, protocol::topics::AnsweredFrame{how});
    }
    return requests_.erase(request);
}

/// A head that has been read by now is outdated too.
void Serving::on_publishing(Time now, std::string_view name) {
    for (auto request = requests_.begin(); request != requests_.end();) {
        request = request->name == name ? finish(now, request, Answered::later) : std::next(request);
    }
}

void Serving::interrupt(Time now, PeerIndex peer) {
    if (const auto found = std::ranges::find(requests_, peer, &Request::peer); found != requests_.end()) {
        finish(now, found, Answered::later);
    }
}

void Serving::interrupt_all(Time now) {
    while (!requests_.empty()) {
        finish(now, requests_.begin(), Answered::later);
    }
}

void Serving::on_new_stream(Time now, PeerIndex peer) {
    interrupt(now, peer);
    forget_allowed(peer);
}

void Serving::serve(Time now) {
    lacks_room_ = false;
    for (auto request = requests_.begin(); request != requests_.end();) {
        const std::optional<Answered> how = advance(now, *request);
        request = how ? finish(now, request, *how) : std::next(request);
    }
    if (lacks_room_) {
        make_room(now);
    }
}

std::optional<Serving::Answered> Serving::advance(Time now, Request& request) {
    if (request.label != 0) {
        return is_being_read(request) ? std::nullopt : std::optional(Answered::fully);
    }
    if (node_.guard.judge(node_.self(), request.peer, request.name, false) != Denial::none) {
        return Answered::in_part;
    }
    if (now >= request.asked_at + kServingPatience) {
        node_.warn(
            fmt::format("'{}' is waiting for the closed topic '{}'; if this goes on, see whether the journal's disk is "
                        "full or slow, and whether this node has too many open topics",
                        node_.name_of(request.peer), request.name));
        return Answered::later;
    }
    table_.look_by(request.asked_at + kServingPatience);
    if (const Topic* const open = table_.find(request.name)) {  // the peer has its offer, or its journal is closing
        return open->phase < Topic::Phase::gone ? std::optional(Answered::fully) : std::nullopt;
    }
    if (!request.job) {
        request.job.emplace(host_.folder, request.path, host_.entropy());
    }
    if (!request.job->serve(now, node_, host_)) {
        return std::nullopt;
    }
    const journal::Outcome<journal::Head>& head = *request.job->work().head;
    if (!head) {
        node_.warn(fmt::format("the closed topic '{}' cannot be served to '{}': {}", request.name,
                               node_.name_of(request.peer), head.fault().message));
        return Answered::in_part;
    }
    if (request.position.is_complete_in(*head)) {
        return Answered::complete;
    }
    if (request.wants_latest && !head->publishing.has_ended) {  // it keeps its position, for the restored values
        return Answered::in_part;
    }
    lacks_room_ = !begin(now, request, *head) || lacks_room_;
    return std::nullopt;
}

bool Serving::begin(Time now, Request& request, const journal::Head& head) {
    const auto is_served = [](const Topic* topic) { return topic->is_served(); };
    if (std::cmp_greater_equal(std::ranges::count_if(table_.closing(), is_served), kServedMax) ||
        !table_.has_room_for_program()) {
        return false;
    }
    const TopicSettings settings{
        .shape = {.history_bytes = dataplane::topics::kHistoryBytesMin, .keys_max = 0, .keyed_message_max = 0},
        .hold_for = {},
        .served = ServedTo{request.peer, head.publishing.has_ended}};
    const std::size_t ids_used = table_.ids_used();
    const auto make = [&](std::span<std::byte> memory, JournalLink& link) -> Topic& {
        request.topic = &table_.add(now, request.name, settings, memory, head.epochs.back().id, {.link = &link});
        return *request.topic;
    };
    if (!host_.attach(request.path, head, settings.shape, make)) {
        return false;
    }
    request.label = request.topic->label;
    request.served_at = now;
    request.topic->closing.is_abandoned = true;  // no handle of the program refers to it
    request.topic->closing.flags = head.publishing.has_failed ? protocol::topics::kEndFailed : std::uint8_t{0};
    offers_.on_added(now, *request.topic, request.topic->id == ids_used);
    table_.close(*request.topic);
    return true;
}

/// A subscriber that does not poll must not keep the others waiting for ever.
void Serving::make_room(Time now) {
    const auto has_had_turn = [&](const Request& it) {
        return is_being_read(it) && it.served_at + kServingTurn <= now;
    };
    if (const auto oldest = std::ranges::find_if(requests_, has_had_turn); oldest != requests_.end()) {
        finish(now, oldest, Answered::later);
    }
    table_.look_by(now + kTryServingAgain);
}

}  // namespace bowline::topics
