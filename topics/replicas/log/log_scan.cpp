#include "topics/replicas/log/log_scan.hpp"

#include <algorithm>
#include <optional>

namespace bowline::topics::replicas {

namespace {

void restore_if_newest(topics::Topic& topic, const std::byte* record, std::uint64_t number) {
    dataplane::topics::TopicWriter& writer = topic.writer;
    const std::optional<std::uint64_t> key = protocol::topics::key_of(record);
    if (!key) {
        return;
    }
    if (protocol::topics::word_of(record).size() > writer.view().shape().slot_bytes() ||
        !writer.has_room_for_key(*key)) {
        topic.replica.has_slotless_keys = true;
    } else if (const std::optional<std::uint32_t> slot = writer.find_slot(*key);
               !slot || writer.view().number_in(*slot) < number) {
        writer.restore(record, number);
    }
}

}  // namespace

void LogScan::attach(const topics::Topic& stage, PeerIndex self) {
    if (const std::uint64_t oldest = stage.journal->oldest; next_ < oldest) {
        next_ = oldest;
        has_gap_ = true;
    }
    if (is_running()) {
        const auto nobody = static_cast<PeerIndex>(self + 1);  // the node's own queue serves the shown topic
        reader_.read(stage.writer.view(),
                     {.first = next_,
                      .wants_replay = true,
                      .replay = &stage.journal->reader(nobody, std::pmr::new_delete_resource()).queue});
    }
}

void LogScan::detach(std::uint64_t end) {
    reader_.expect(1);
    end_ = std::min(end_, end);
}

bool LogScan::step(topics::Topic* shown) {
    constexpr std::size_t kBytesPerPoll = 32'768;
    std::size_t bytes = 0;
    while (is_running() && bytes < kBytesPerPoll && reader_.has_next()) {
        const std::byte* const record = reader_.record();
        const std::size_t size = record != nullptr ? protocol::topics::word_of(record).size() : 0;
        next_ = record != nullptr ? reader_.number() + 1 : reader_.gap_end();
        has_gap_ = has_gap_ || record == nullptr;
        if (record != nullptr && shown != nullptr && reader_.number() < shown->journal->first) {
            restore_if_newest(*shown, record, reader_.number());
        }
        reader_.pop(size);
        bytes += size;
    }
    if (!is_running()) {
        reader_.expect(1);
    }
    return bytes >= kBytesPerPoll;
}

}  // namespace bowline::topics::replicas
