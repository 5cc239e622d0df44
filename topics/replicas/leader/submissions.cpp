#include "topics/replicas/leader/submissions.hpp"

#include <algorithm>
#include <array>
#include <cstring>
#include <string_view>

namespace bowline::topics::replicas {

using protocol::topics::RecordWord;
using protocol::topics::Submission;

std::uint64_t Submissions::submitters_up() const {
    return static_cast<std::uint64_t>(
        std::ranges::count_if(clients_, [this](const auto& entry) { return node_.is_up[entry.first]; }));
}

bool Submissions::on_frame(PeerIndex peer, const Frame& frame) {
    const std::uint64_t word = topics::word_in(frame.bytes, 0);
    if (frame.kind == FrameKind::submitter_join) {
        clients_.erase(peer);
        clients_.try_emplace(peer, word, node_.memory);
        return true;
    }
    const auto found = clients_.find(peer);
    if (found == clients_.end()) {
        return true;
    }
    Client& client = found->second;
    if (frame.kind == FrameKind::submitter_leave && word == client.run) {
        clients_.erase(found);
    } else if (frame.kind == FrameKind::submitter_start && client.phase == Client::Phase::resumed &&
               word == client.serial) {
        const std::uint64_t first = topics::word_in(frame.bytes, 1);
        if (first == 0 || first >= protocol::topics::kNumberLimit) {
            return false;
        }
        client.phase = Client::Phase::reading;
        client.log = frame.topic;
        client.told = first - 1;
        client.told_at = 0;
        client.reader.expect(first);
    }
    return true;
}

std::optional<bool> Submissions::on_records(PeerIndex peer, const Frame& frame) {
    const auto found = clients_.find(peer);
    if (found == clients_.end() || found->second.phase != Client::Phase::reading || found->second.log != frame.topic) {
        return std::nullopt;
    }
    Client& client = found->second;
    const bool is_sound = client.reader.take(frame);
    return append(peer, client, client.reader, SIZE_MAX) && is_sound;
}

void Submissions::end_leading() {
    for (auto& [peer, client] : clients_) {
        if (std::exchange(client.phase, Client::Phase::joined) != Client::Phase::joined &&
            !protocol::mutated(protocol::Mutant::r39_deposed_untold)) {
            self_.send(peer, FrameKind::resigned, {client.run});
        }
    }
}

void Submissions::serve() {
    const bool has_rules = node_.guard.rules().has_rules();
    for (auto& [peer, client] : clients_) {
        const bool is_denied =
            has_rules && !node_.guard.rules().may_publish(node_.name_of(peer), self_.settings().topic);
        if (is_denied && client.phase != Client::Phase::denied) {
            client.phase = Client::Phase::denied;
            self_.send(peer, FrameKind::submitter_denied, {client.run});
        } else if (!is_denied) {
            serve_client(peer, client);
        }
    }
}

/// A submitter is told where to go on only when all that the log had at its arrival is committed, and the followers
/// have confirmed since then that this node still leads. So the answer is final.
void Submissions::serve_client(PeerIndex peer, Client& client) {
    if (client.phase == Client::Phase::joined || client.phase == Client::Phase::denied) {
        client.phase = Client::Phase::waiting;
        client.round = commit_.begin_round();
        client.mark = protocol::mutated(protocol::Mutant::r38_resumes_from_commit) ? 0 : log_.next() - 1;
        node_.serve_by(Time());  // it may be the only in-sync replica
    }
    const Summary& summary = log_.summary();
    const bool is_confirmed =
        commit_.is_confirmed(client.round) || protocol::mutated(protocol::Mutant::r38_resumes_from_commit);
    if (client.phase == Client::Phase::waiting && is_confirmed && summary.number() >= client.mark && log_.has_room()) {
        const Summary::Latest latest = summary.latest(node_.name_of(peer));
        client.phase = Client::Phase::resumed;
        client.serial = self_.next_serial();
        self_.send(peer, FrameKind::resume,
                   {client.run, client.serial, latest.run, latest.number, summary.has_forgotten() ? 1U : 0U});
    }
    if (client.phase != Client::Phase::reading) {
        return;
    }
    if (Submitter* const own = peer == node_.self() ? own_submitter_() : nullptr) {
        constexpr std::size_t kBytesPerPoll = 32'768;
        append(peer, client, own->local_reader(), kBytesPerPoll);
        own->local_reader().has_next() ? node_.serve_by(Time()) : own->await_next();
    }
    if (client.told_at == summary.number()) {
        return;
    }
    if (const Summary::Latest latest = summary.latest(node_.name_of(peer));
        latest.run == client.run && latest.number > client.told) {
        if (self_.is_blocked(peer, client.blocked_since)) {  // only the last one would count
            return;
        }
        client.told = latest.number;
        self_.send(peer, FrameKind::committed, {client.run, client.told});
    }
    client.told_at = summary.number();
}

/// If the journal is too far behind, the rest is dropped, and the submitter is resumed later.
[[gnu::flatten]] bool Submissions::append(PeerIndex peer, Client& client, RecordReader& reader, std::size_t bytes_max) {
    if (!reader.has_next()) {
        return true;
    }
    const std::string_view name = node_.name_of(peer);
    const std::uint32_t submission_bytes = Submission::bytes_for(name.size());
    std::array<std::byte, RecordWord::kStampBytes + Submission::kBytesMax> trailer{};
    std::byte* const submission = &trailer[RecordWord::kStampBytes];
    protocol::wire::store_le64(trailer.data(), static_cast<std::uint64_t>(node_.host.wall_ns()));
    protocol::wire::store_le64(submission + 8, client.run);
    std::memcpy(submission + Submission::kNameOffset, name.data(), name.size());
    topics::Topic* const stage = self_.is_leading_log() ? &log_.stage() : nullptr;
    const std::size_t message_max =
        std::min(kMessageMax, self_.settings().history_bytes / dataplane::topics::kSegments - 128);
    bool is_sound = true;
    for (std::size_t bytes = 0; bytes < bytes_max && reader.has_next();) {
        const std::byte* const record = reader.record();
        const RecordWord given = record != nullptr ? protocol::topics::word_of(record) : RecordWord();
        if (record == nullptr || given.length() > message_max) [[unlikely]] {
            client.phase = Client::Phase::resumed;  // and no start has this serial, so nothing more is read
            client.serial = self_.next_serial();
            is_sound = false;
            break;
        }
        const RecordWord word = RecordWord::of_submission(given.length(), given.is_keyed(), submission_bytes);
        std::byte* const to = stage != nullptr ? node_.publishing.writer.reserve(*stage, word) : nullptr;
        if (to == nullptr) [[unlikely]] {
            client.phase = Client::Phase::joined;
            break;
        }
        const std::size_t trailer_at = word.message_offset() + given.length();
        protocol::wire::store_le32(to + word.size() - 4, 0);  // the padding
        std::memcpy(to + RecordWord::kBytes, record + RecordWord::kBytes, trailer_at - RecordWord::kBytes);
        std::memcpy(to + trailer_at, trailer.data(), word.trailer_bytes());
        protocol::wire::store_le64(to + trailer_at + RecordWord::kStampBytes, reader.number());
        node_.publishing.writer.commit_record(*stage, word, std::nullopt);
        reader.pop(given.size());
        bytes += word.size();
    }
    node_.host.wake();
    node_.serve_by(Time());
    return is_sound;
}

void Submissions::check_invariants() const {
    for (const auto& [peer, client] : clients_) {
        BOWLINE_CHECK((self_.leads() || client.phase == Client::Phase::joined) && client.round <= commit_.round());
    }
}

}  // namespace bowline::topics::replicas
