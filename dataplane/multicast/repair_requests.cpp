#include "dataplane/multicast/repair_requests.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "protocol/check.hpp"
#include "protocol/mutant.hpp"

namespace bowline::dataplane::multicast {

using protocol::Duration;
using protocol::Time;

namespace {

std::size_t bit_of(protocol::multicast::PacketNumber packet) {
    return static_cast<std::size_t>(packet & (RepairRequests::kSpan - 1));
}

}  // namespace

bool RepairRequests::take(Batch& batch, PacketNumber packet) {
    const bool had_it = batch.packets[bit_of(packet)];
    batch.packets[bit_of(packet)] = false;
    batch.count -= had_it ? 1 : 0;
    return had_it;
}

void RepairRequests::on_report(Time now, PacketNumber acked, Serial echo, Duration rtt) {
    for (PacketNumber packet = acked_; packet < std::min(acked, end_); ++packet) {
        wanted_[bit_of(packet)] = false;
        take(older_, packet);
        take(newer_, packet);
    }
    if (std::exchange(acked_, acked) != acked) {
        acked_at_ = now;
    }
    const auto has_ended = [&](const Batch& batch) {
        return batch.count == 0 ||
               (echo == protocol::multicast::kNoSerials ? now - batch.sent_at >= rtt
                                                        : protocol::multicast::has_reached(echo, batch.serial));
    };
    while (in_flight() != 0 && has_ended(older_)) {
        older_ = std::exchange(newer_, {});
    }
}

/// If the last repairs are lost, no echo shows that. The first missing packet is then sent again, and its echo does.
/// Repairs that wait in a queue arrive one by one, so the ack of their subscriber never stands still for long.
bool RepairRequests::ask(Time now, PacketNumber packet, Duration rtt) {
    for (Batch* const batch : {&older_, &newer_}) {
        if (batch->packets[bit_of(packet)]) {
            const Duration age = now - batch->sent_at;
            const bool seems_lost = packet == acked_ && age >= rtt && now - acked_at_ >= age / 4;
            if (!seems_lost && !protocol::mutated("r27_repair_repeated")) {
                return false;
            }
            take(*batch, packet);
        }
    }
    if (wanted_[bit_of(packet)]) {
        return false;
    }
    wanted_[bit_of(packet)] = true;
    first_ = std::min(first_, packet);
    end_ = std::max(end_, packet + 1);
    return true;
}

std::optional<RepairRequests::PacketNumber> RepairRequests::next() {
    for (first_ = std::max(first_, acked_); first_ < end_; ++first_) {
        if (wanted_[bit_of(first_)]) {
            return first_;
        }
    }
    return std::nullopt;
}

void RepairRequests::on_sent(Time now, PacketNumber packet, Serial serial) {
    wanted_[bit_of(packet)] = false;
    newer_.packets[bit_of(packet)] = true;
    if (newer_.count++ == 0 || protocol::multicast::has_reached(serial, newer_.serial)) {
        newer_.serial = serial;
    }
    newer_.sent_at = now;
}

void RepairRequests::check_invariants() const {
    BOWLINE_DCHECK(end_ <= acked_ + kSpan);
    BOWLINE_DCHECK(end_ > acked_ || in_flight() == 0);
    BOWLINE_DCHECK(older_.count >= 0 && newer_.count >= 0);
}

}  // namespace bowline::dataplane::multicast
