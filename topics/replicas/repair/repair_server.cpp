#include "topics/replicas/repair/repair_server.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "journal/reader.hpp"
#include "topics/replicas/words.hpp"

namespace bowline::topics::replicas {

namespace {

constexpr std::size_t kAnswerHeaderBytes = 32;

journal::Outcome<RepairAnswer> read_for_repair(journal::Disk& disk, const std::string& log, journal::Patch wanted,
                                               std::size_t bytes_wanted) {
    const std::uint64_t end = wanted.first + wanted.count;
    RepairAnswer answer{.kind = RepairAnswer::Kind::lacks, .patch = std::move(wanted)};
    journal::Patch& patch = answer.patch;
    const auto reader = journal::Reader::open(disk, log);
    if (reader.may_pass()) {
        return reader.fault();
    }
    if (!reader) {
        return answer;
    }
    std::vector<std::byte> buffer;
    for ((*reader)->seek(patch.first); (*reader)->position() < end && patch.records.size() < bytes_wanted;) {
        const journal::Outcome<journal::Item> item = (*reader)->next_growing(buffer);
        BOWLINE_TRY(item);
        const std::uint64_t count = std::min(item->count, end - item->first);
        if (item->kind == journal::Item::Kind::gap && patch.records.empty()) {
            patch.count = count;
            answer.kind = item->cause == journal::GapCause::retired ? RepairAnswer::Kind::retired
                          : journal::is_harm(item->cause)           ? RepairAnswer::Kind::damaged
                                                                    : RepairAnswer::Kind::lacks;
        }
        if (item->kind != journal::Item::Kind::batch || item->epoch != patch.epoch) {
            break;
        }
        const journal::Bytes records = item->records.first(*journal::bytes_of_records(item->records, count));
        patch.time_ns = patch.records.empty() ? item->time_ns : patch.time_ns;
        patch.records.insert(patch.records.end(), records.begin(), records.end());
        patch.count = item->first + count - patch.first;
        answer.kind = RepairAnswer::Kind::messages;
    }
    return answer;
}

}  // namespace

std::vector<std::byte> RepairAnswer::encode() const {
    WordWriter out;
    for (const std::uint64_t word :
         {static_cast<std::uint64_t>(kind), patch.count, patch.time_ns, patch.records.size()}) {
        out.add(word);
    }
    out.bytes.insert(out.bytes.end(), patch.records.begin(), patch.records.end());
    return std::move(out.bytes);
}

std::optional<RepairAnswer> RepairAnswer::decode(std::span<const std::byte> bytes, std::uint64_t epoch,
                                                 std::uint64_t first) {
    WordReader in(bytes);
    const std::uint64_t kind = in.word();
    RepairAnswer answer{.kind = Kind::lacks, .patch = {epoch, first, in.number(), in.word()}};
    const std::uint64_t size = in.word();
    if (!in.is_sound() || kind > static_cast<std::uint64_t>(Kind::damaged) || answer.patch.count == 0 ||
        size > bytes.size() - kAnswerHeaderBytes) {
        return std::nullopt;
    }
    answer.kind = static_cast<Kind>(kind);
    const journal::Bytes records = bytes.subspan(kAnswerHeaderBytes, size);
    if (answer.kind == Kind::messages && journal::bytes_of_records(records, answer.patch.count) != size) {
        return std::nullopt;
    }
    answer.patch.records.assign(records.begin(), records.end());
    return answer;
}

bool RepairServer::on_request(PeerIndex peer, const RepairRequestFrame& frame) {
    if (!frame.is_valid()) {
        return false;
    }
    Request& request = requests_[peer];
    request.serial = frame.serial;
    request.job.start(files_, [wanted = journal::Patch{frame.epoch, frame.first, frame.end - frame.first, 0},
                               bytes = bytes_wanted_](journal::Disk& disk, journal::Writer& writer) {
        return read_for_repair(disk, writer.path(), wanted, bytes);
    });
    return true;
}

/// After a fault there is no answer, and the peer asks again.
void RepairServer::answer() {
    for (auto next = requests_.begin(); next != requests_.end();) {
        auto& [peer, request] = *next;
        const std::optional<journal::Outcome<RepairAnswer>> read = request.job.take();
        if (read && *read) {
            files_.node.send_in_pieces(
                peer, RepairFrame{.key = key_, .epoch = (*read)->patch.epoch, .serial = request.serial},
                (*read)->encode());
        }
        next = read ? requests_.erase(next) : std::next(next);
    }
}

}  // namespace bowline::topics::replicas
