#include "topics/replicas/leader/submissions.hpp"

#include <algorithm>
#include <array>
#include <cstring>
#include <string_view>
#include <vector>

#include "protocol/printable.hpp"

namespace bowline::topics::replicas {

using protocol::topics::RecordWord;
using protocol::topics::Submission;

void Submissions::count_up() {
    up_ = static_cast<std::uint64_t>(
        std::ranges::count_if(clients_, [this](const auto& entry) { return node_.common->is_up[entry.first]; }));
}

bool Submissions::has_gateways() const {
    return std::ranges::any_of(clients_, [this](const auto& entry) {
        const auto& [peer, client] = entry;
        return node_.common->is_up[peer] &&
               ((client.service.empty() && peer != node_.self() && set_.at(peer) == nullptr) ||
                protocol::mutated("r40_service_counts"));
    });
}

void Submissions::remove(PeerIndex peer) {
    std::erase_if(busy_, [peer](const Entry* entry) { return entry->first == peer; });
    if (const auto gone = clients_.extract(peer); gone && gone.mapped().results != nullptr) {
        gone.mapped().results->instances.erase(peer);
    }
    count_up();
    review();
}

void Submissions::on_liveness(PeerIndex peer) {
    const auto found = clients_.find(peer);
    if (found == clients_.end()) {
        return;
    }
    if (TakenResults* const results = found->second.results.get()) {
        node_.common->is_up[peer] ? void(results->instances.insert(peer)) : void(results->instances.erase(peer));
    }
    count_up();
    review();
}

void Submissions::on_heartbeat() {
    review();
    if (!log_.summary().may_forget()) {
        return;
    }
    for (const auto& [peer, client] : clients_) {
        if (node_.common->is_up[peer]) {
            log_.live_submitters().see(name_of(peer, client), log_.summary().forgotten_up_to());
        }
    }
    log_.live_submitters().end_round();
}

void Submissions::on_rules() {
    for (auto& [peer, client] : clients_) {
        client.is_permitted.reset();
    }
    review();
}

bool Submissions::on_frame(PeerIndex peer, const SubmitterJoinFrame& frame) {
    remove(peer);
    if (!frame.is_valid()) {
        return false;
    }
    const Terms terms{Duration::ns(frame.expire_after_ns), std::string(frame.service)};
    Client& client = clients_.try_emplace(peer, frame.run, terms, node_.memory).first->second;
    if (terms.is_service() && frame.input != 0 && !protocol::mutated("r43_result_without_input")) {
        client.causes = {.input = frame.input, .earlier_name = Summary::earlier_name(client.service, frame.input)};
    }
    count_up();
    return true;
}

Submissions::Client* Submissions::wake(PeerIndex peer) {
    const auto found = clients_.find(peer);
    if (found == clients_.end()) {
        return nullptr;
    }
    mark_busy(*found);
    node_.serve_by(Time());
    return &found->second;
}

bool Submissions::on_frame(PeerIndex peer, const SubmitterLeaveFrame& frame) {
    if (const auto found = clients_.find(peer); found != clients_.end() && found->second.run == frame.run) {
        remove(peer);
    } else {
        wake(peer);
    }
    return true;
}

bool Submissions::on_frame(PeerIndex peer, const SubmitterStopFrame& frame) {
    if (Client* const client = wake(peer); client != nullptr && client->is_in(Client::Phase::reading, frame.serial)) {
        client->end = frame.end;
        client->phase = client->end <= client->reader.taken_end() ? Client::Phase::joined : client->phase;
    }
    return true;
}

bool Submissions::on_frame(PeerIndex peer, const RecalledFrame& frame) {
    if (const auto found = clients_.find(peer); found != clients_.end() && found->second.log == frame.log) {
        Client& client = *wake(peer);
        client.phase = client.phase == Client::Phase::reading ? Client::Phase::joined : client.phase;
    }
    return true;
}

bool Submissions::on_frame(PeerIndex peer, const SubmitterSkipFrame& frame) {
    Client* const client = wake(peer);
    if (client == nullptr || !client->is_in(Client::Phase::resumed, frame.serial)) {
        return true;
    }
    for (std::size_t index = 0; index != frame.count(); ++index) {
        if (client->skipped.size() == kSkippedRangesMax) {
            client->phase = Client::Phase::joined;
            return false;
        }
        client->skipped.push_back(frame.range(index));
    }
    return true;
}

Submissions::Origin Submissions::origin_of(PeerIndex peer, const Client& client) const {
    const std::size_t node_at = client.terms.is_service() ? client.service.size() + 1 : 0;
    const std::size_t besides = node_at + (client.causes.input != 0 ? Submission::kInputFromEnd : 0);
    const std::string_view node =
        node_.name_of(peer).substr(0, Submission::kBytesMax - Submission::kNameOffset - besides);
    Origin origin{
        .size = Submission::bytes_for(besides + node.size()),
        .timed_size = client.terms.is_service() ? 0 : Submission::bytes_for(node.size() + Submission::kWaitBytes),
        .input = client.causes.input};
    origin.store_input();
    protocol::wire::store_le64(
        &origin.bytes[8], client.causes.epoch != 0 ? run_for_epoch(client.service, client.causes.epoch) : client.run);
    std::memcpy(&origin.bytes[Submission::kNameOffset], client.service.c_str(), node_at);
    std::memcpy(&origin.bytes[Submission::kNameOffset + node_at], node.data(), node.size());
    return origin;
}

void Submissions::Origin::store_input() {
    if (input != 0) {
        protocol::wire::store_le64(&bytes[size - Submission::kInputFromEnd], input << 16U | Submission::kInput);
    }
}

Submissions::Origin Submissions::Origin::retiring() const {
    Origin marked{
        .size = Submission::kBytesMax, .timed_size = timed_size != 0 ? Submission::kBytesMax : 0, .input = input};
    std::copy_n(bytes.begin(), size - (input != 0 ? Submission::kInputFromEnd : 0), marked.bytes.begin());
    marked.store_input();
    protocol::wire::store_le16(&marked.bytes[Submission::kRetirementOffset], Submission::kRetirement);
    return marked;
}

bool Submissions::on_frame(PeerIndex peer, const SubmitterStartFrame& frame) {
    Client* const client = wake(peer);
    if (client == nullptr || !client->is_in(Client::Phase::resumed, frame.serial)) {
        return true;
    }
    if (!frame.is_valid()) {
        return false;
    }
    client->phase = Client::Phase::reading;
    client->log = frame.log;
    client->first = frame.first;
    client->end = frame.end;
    client->causes.epoch = client->terms.is_service() ? frame.cause_epoch : 0;
    client->causes.known_epoch = std::max(client->causes.known_epoch, frame.cause_epoch);
    client->told.number = client->terms.is_service() ? 0 : frame.first - 1;
    client->told.at = 0;
    client->origin = origin_of(peer, *client);
    client->reader.expect(frame.first);
    std::reverse(client->skipped.begin(), client->skipped.end());
    return true;
}

bool Submissions::on_records(PeerIndex peer, const Frame& frame) {
    const auto found = clients_.find(peer);
    if (found == clients_.end() || !found->second.reads(frame.topic)) {
        return true;
    }
    Client& client = found->second;
    mark_busy(*found);
    const bool is_sound = client.reader.take(frame);
    return append(peer, client, client.reader, SIZE_MAX) && is_sound;
}

void Submissions::end_leading() {
    review();
    for (auto& [peer, client] : clients_) {
        client.results.reset();
        const Client::Phase before = std::exchange(client.phase, Client::Phase::joined);
        if (before != Client::Phase::joined && !protocol::mutated("r39_deposed_untold")) {
            self_.send(peer, ResignedFrame{.run = client.run});
        }
    }
}

[[gnu::noinline]] void Submissions::mark_all_busy() {
    must_review_ = has_terms_ = false;
    for (Entry& entry : clients_) {
        auto& [peer, client] = entry;
        if (!node_.common->is_up[peer] && client.is_permitted && client.phase > Client::Phase::waiting &&
            client.told.at >= client.told.final_at && set_.old_replica() == nullptr) {
            continue;
        }
        if (!client.is_permitted) {
            client.is_permitted =
                client.terms.are_permitted(node_.guard.rules(), node_.name_of(peer), self_.settings().topic);
        }
        has_terms_ = has_terms_ || !client.is_plain;
        mark_busy(entry);
    }
}

[[gnu::flatten, gnu::noinline]] void Submissions::serve() {
    if (must_review_) [[unlikely]] {
        mark_all_busy();
    }
    if (has_terms_) {
        commit_.time_last();
    }
    std::size_t kept = 0;
    for (std::size_t next = 0; next != busy_.size();) {  // which may grow
        Entry* const entry = busy_[next++];
        entry->second.is_busy = serve(entry->first, entry->second);
        busy_[kept] = entry;
        kept += entry->second.is_busy ? 1U : 0U;
    }
    busy_.erase(busy_.begin() + static_cast<std::ptrdiff_t>(kept), busy_.end());
}

[[gnu::noinline]] void Submissions::mark_instances_busy(const TakenResults& results) {
    for (const PeerIndex peer : results.instances) {
        if (const auto found = clients_.find(peer); found != clients_.end()) {
            found->second.told.final_at = log_.last();
            mark_busy(*found);
        }
    }
}

/// This node's own submitter stays busy, since it sends no frames of records.
bool Submissions::serve(PeerIndex peer, Client& client) {
    if (const Other* const old = client.is_plain || !*client.is_permitted ? nullptr : set_.old_replica();
        old != nullptr || !*client.is_permitted) [[unlikely]] {
        deny(peer, client, old);
        return false;
    }
    serve_client(peer, client);
    if (client.phase != Client::Phase::reading) {
        return client.phase != Client::Phase::resumed;
    }
    if (client.told.at < log_.summary().number()) [[unlikely]] {  // its stream is blocked
        return node_.common->is_up[peer];
    }
    return client.told.at < client.told.final_at || peer == node_.self();
}

[[gnu::noinline]] void Submissions::deny(PeerIndex peer, Client& client, const Other* old) {
    if (std::exchange(client.phase, Client::Phase::denied) != Client::Phase::denied) {
        self_.send(peer, SubmitterDeniedFrame{.run = client.run,
                                              .old_replica = old != nullptr ? old->name : std::string_view()});
    }
}

[[gnu::noinline]] void Submissions::begin_waiting(PeerIndex peer, Client& client) {
    client.phase = Client::Phase::waiting;
    client.wait.round = commit_.begin_round();
    client.wait.mark = protocol::mutated("r38_resumes_from_commit") ? 0 : log_.next() - 1;
    node_.serve_by(Time());  // it may be the only in-sync replica
    if (client.terms.is_service()) {
        const auto instance = std::ranges::find_if(clients_, [&](const auto& it) {
            return it.second.results != nullptr && it.second.service == client.service &&
                   !protocol::mutated("r43_only_committed_count");
        });
        client.results = instance != clients_.end() ? instance->second.results : std::make_shared<TakenResults>();
        if (node_.common->is_up[peer]) {
            client.results->instances.insert(peer);
        }
    }
}

template <typename Typed>
[[gnu::noinline]] void Submissions::send_with_results(PeerIndex peer, const Client& client, Typed frame) const {
    static_assert(6 + LastResults::kWords <= protocol::topics::kBodyWordsMax);  // a `resume` has six other words
    const auto results = log_.summary().results_of(name_of(peer, client)).words();
    frame.results = Words(results);
    self_.send(peer, frame);
}

[[gnu::noinline]] void Submissions::resume(PeerIndex peer, Client& client) {
    const Summary::Latest latest = log_.summary().latest(name_of(peer, client));
    if (client.terms.is_service()) {
        const Summary& summary = log_.summary();
        client.results->begin(summary.latest(client.service).input, summary.results_of(client.service));
        client.results->begin_earlier(client.causes.input, summary.results_of(client.causes.earlier_name));
        client.causes.known_epoch = summary.results_of(name_of(peer, client)).highest_epoch();
    }
    client.skipped.clear();
    // If the oldest message that was still good has expired on its way, the next such message would do so too.
    const std::int64_t life_ns = client.terms.expire_after.ns();
    const std::int64_t margin_ns = 2 * std::min(std::exchange(client.late_ns, 0), life_ns / 4);
    const std::int64_t expired_ns = client.terms.expires() ? node_.host.wall_ns() - life_ns + margin_ns : 0;
    client.phase = Client::Phase::resumed;
    client.serial = self_.next_serial();
    ResumeFrame frame{.run = client.run,
                      .serial = client.serial,
                      .latest_run = latest.run,
                      .latest_number = latest.number,
                      .has_forgotten = log_.summary().has_forgotten(),
                      .expired_ns = static_cast<std::uint64_t>(std::max<std::int64_t>(expired_ns, 0))};
    if (client.terms.is_service()) {
        return send_with_results(peer, client, frame);
    }
    frame.commit = log_.summary().number();
    frame.known_from = log_.summary().known_from(name_of(peer, client));
    self_.send(peer, frame);
}

/// A submitter is told where to go on only when all that the log had at its arrival is committed, and the followers
/// have confirmed since then that this node still leads. So the answer is final.
void Submissions::serve_client(PeerIndex peer, Client& client) {
    if (client.phase == Client::Phase::joined || client.phase == Client::Phase::denied) {
        begin_waiting(peer, client);
    }
    const Summary& summary = log_.summary();
    if (client.phase == Client::Phase::waiting &&
        (commit_.is_confirmed(client.wait.round) || protocol::mutated("r38_resumes_from_commit")) &&
        summary.number() >= client.wait.mark && log_.has_room() && !holds_back(client)) {
        resume(peer, client);
    }
    if (client.phase != Client::Phase::reading) {
        return;
    }
    if (Submitter* const own = peer == node_.self() ? own_submitter_() : nullptr) {
        constexpr std::size_t kBytesPerPoll = 32'768;
        RecordReader& reader = own->local_reader();
        append(peer, client, reader, kBytesPerPoll);
        reader.has_next() ? node_.serve_by(Time()) : own->await_next(node_.mask);
    }
    if (client.told.at == summary.number()) {
        return;
    }
    if (const Summary::Latest latest = client.service.empty() && summary.newest().run == client.run
                                           ? summary.newest()
                                           : summary.latest(name_of(peer, client));
        client.terms.is_service() ? latest.at > client.told.number
                                  : latest.run == client.run && latest.number > client.told.number) {
        if (self_.is_blocked(peer, client.told.blocked_since)) {  // only the last one would count
            return;
        }
        if (client.terms.is_service()) {
            client.told.number = latest.at;
            send_with_results(peer, client, CommittedFrame{.run = client.run, .number = latest.number});
        } else {
            client.told.number = latest.number;
            self_.send(peer, CommittedFrame{.run = client.run, .number = client.told.number});
        }
    }
    client.told.at = summary.number();
}

[[gnu::noinline]] bool Submissions::holds_back(const Client& client) const {
    return client.terms.expires() && commit_.is_stalled(client.terms.expire_after) &&
           !protocol::mutated("r42_orders_stalled");
}

/// Only an instance can tell whether a later epoch's results make its own obsolete, so it is resumed to hear of those.
Submissions::Step Submissions::step_for_result(Client& client, const std::byte* record) {
    const ResultId id{client.causes.epoch, result_number_of(record)};
    if (id.number >= kStampOfOtherEpoch) {
        return id.number < protocol::topics::kNumberLimit ? Step::resume : Step::refuse;
    }
    const LastResults* const last = client.results->last(client.causes.input);
    if (last == nullptr) [[unlikely]] {  // the results of which it was told have since turned out to be another input's
        return Step::resume;
    }
    if (id.number > last->new_above(id.epoch)) {
        return id.epoch == 0 || last->highest_epoch() <= client.causes.known_epoch ? Step::take : Step::resume;
    }
    if (client.results->compare_from <= self_.now() && client.results->differs(client.causes.input, id, record)) {
        client.results->compare_from = self_.now() + Duration::s(1);
        for (const auto& [peer, instance] : clients_) {
            if (instance.results == client.results && instance.phase != Client::Phase::denied &&
                client.results->is_latest(instance.causes.input)) {
                self_.send(peer, ResultsDifferFrame{.run = instance.run, .number = id.number});
            }
        }
    }
    return Step::pass_over;
}

Submissions::Step Submissions::step_for(Client& client, const RecordReader& reader, std::int64_t now_ns) {
    if (reader.record() == nullptr) {  // the submitter has counted messages as decided that the leader had yet to read
        return client.terms.is_service() || !client.skipped.empty() ? Step::resume : Step::refuse;
    }
    if (!client.is_plain && !protocol::topics::word_of(reader.record()).is_stamped()) {
        return Step::refuse;
    }
    if (!protocol::mutated("r42_passes_withdrawn")) {
        if (reader.number() == client.end) {
            return Step::resume;
        }
        if (!client.skipped.empty() && client.skipped.back().first <= reader.number()) {
            if (client.skipped.back().second <= reader.number()) {
                client.skipped.pop_back();
            }
            return Step::pass_over;
        }
    }
    if (client.terms.is_service()) {
        return step_for_result(client, reader.record());
    }
    if (!client.terms.expires() || protocol::mutated("r42_orders_expired")) {
        return Step::take;
    }
    const std::int64_t expired_ns = now_ns - client.terms.expire_after.ns();
    const std::int64_t sent_ns = std::max<std::int64_t>(*protocol::topics::stamp_of(reader.record()), 0);
    client.late_ns = sent_ns <= expired_ns && reader.number() == client.first ? expired_ns - sent_ns + 1 : 0;
    return sent_ns <= expired_ns ? Step::resume : Step::take;
}

/// If the journal is too far behind, or the client's terms say so, the rest is dropped, and the submitter is resumed
/// later. So a leader never leaves out a message on its own, and only the submitter has to know which are missing.
template <bool kHasTerms>
bool Submissions::append_run(PeerIndex peer, Client& client, RecordReader& reader, std::size_t bytes_max) {
    const bool is_result = kHasTerms && client.results != nullptr;
    const std::int64_t now_ns = node_.host.wall_ns();
    topics::Topic* const stage = self_.is_leading_log() && !(kHasTerms && holds_back(client)) ? &log_.stage() : nullptr;
    bool is_sound = true;
    for (std::size_t bytes = 0; bytes < bytes_max && reader.has_next();) {
        const std::byte* const record = reader.record();
        const RecordWord given = record != nullptr ? protocol::topics::word_of(record) : RecordWord();
        const Step step = kHasTerms ? step_for(client, reader, now_ns) : record != nullptr ? Step::take : Step::refuse;
        // The last message of a key counts as too long here, so that other messages need no test for that.
        const std::uint32_t length =
            (given.value & (RecordWord::kSubmissionMask | RecordWord::kLengthMask)) - given.trailer_bytes();
        const bool is_unusual = step == Step::refuse || length > message_max_;
        if (is_unusual && (step == Step::refuse || given.length() > message_max_ ||
                           !protocol::topics::retires_key(record))) [[unlikely]] {
            client.phase = Client::Phase::resumed;  // and no start has this serial, so nothing more is read
            client.serial = self_.next_serial();
            is_sound = false;
            break;
        }
        if (step == Step::pass_over) {
            reader.pop(given.size());
            bytes += given.size();
            continue;
        }
        const auto store = [&](std::uint32_t message_bytes, const Origin& origin) __attribute__((always_inline)) {
            const bool is_timed = given.is_stamped() && origin.timed_size != 0;
            const std::uint32_t origin_size = is_timed ? origin.timed_size : origin.size;
            const RecordWord word = RecordWord::of_submission(message_bytes, given.is_keyed(), origin_size);
            std::byte* const to =
                stage != nullptr && step == Step::take ? node_.publishing.writer.reserve(*stage, word) : nullptr;
            if (to == nullptr) [[unlikely]] {
                return false;
            }
            const std::uint64_t number = is_result ? result_number_of(record) : reader.number();
            const std::size_t trailer_at = word.message_offset() + message_bytes;
            protocol::wire::store_le32(to + word.size() - 4, 0);  // the padding
            dataplane::copy_message(to + RecordWord::kBytes, record + RecordWord::kBytes,
                                    trailer_at - RecordWord::kBytes);
            protocol::wire::store_le64(to + trailer_at, static_cast<std::uint64_t>(now_ns));
            dataplane::copy_message(to + trailer_at + RecordWord::kStampBytes, origin.bytes.data(), origin_size);
            if (is_timed) {
                protocol::wire::store_le64(
                    to + trailer_at + RecordWord::kStampBytes + origin_size - Submission::kInputFromEnd,
                    Submission::wait_word(*protocol::topics::stamp_of(record), now_ns));
            }
            protocol::wire::store_le64(to + trailer_at + RecordWord::kStampBytes, number);
            node_.publishing.writer.commit_record(*stage, word, std::nullopt);
            if (is_result) {
                client.results->add(client.causes.input, {client.causes.epoch, number}, record);
            }
            reader.pop(given.size());
            bytes += word.size();
            return true;
        };
        if (is_unusual ? !store(given.length(), client.origin.retiring()) : !store(length, client.origin))
            [[unlikely]] {
            client.phase = Client::Phase::joined;
            break;
        }
    }
    client.told.final_at = log_.last();
    if (is_result) {
        mark_instances_busy(*client.results);
    }
    node_.host.wake();
    (client.phase == Client::Phase::reading && peer != node_.self()) ? node_.advance_soon() : node_.serve_by(Time());
    return is_sound;
}

void Submissions::check_invariants() const {
    for (const auto& [peer, client] : clients_) {
        BOWLINE_CHECK((self_.leads() || client.phase == Client::Phase::joined) && client.wait.round <= commit_.round());
        BOWLINE_CHECK(std::ranges::count(busy_, peer, &Entry::first) == (client.is_busy ? 1 : 0));
        BOWLINE_CHECK(client.is_busy || must_review_ || client.phase > Client::Phase::waiting);
    }
}

}  // namespace bowline::topics::replicas
