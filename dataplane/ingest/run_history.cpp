#include "dataplane/ingest/run_history.hpp"

#include <algorithm>

namespace bowline::dataplane::ingest {

/// The count of the records, if it has none.
std::size_t RunHistory::index_of(Run run) const {
    for (std::size_t index = records_.size(); index-- != 0;) {
        if (records_[index].run == run) {
            return index;
        }
    }
    return records_.size();
}

const RunHistory::Record* RunHistory::find(Run run) const {
    const std::size_t index = index_of(run);
    return index != records_.size() ? &records_[index] : nullptr;
}

const RunHistory::Record* RunHistory::before(Run run) const {
    const std::size_t index = index_of(run);
    return index != records_.size() && index != 0 ? &records_[index - 1] : nullptr;
}

const RunHistory::Record* RunHistory::after(Run run, std::uint64_t session) const {
    const auto found =
        std::ranges::find_if(records_, [&](const Record& it) { return it.run > run && it.session == session; });
    return found != records_.end() ? &*found : nullptr;
}

const RunHistory::Record* RunHistory::before(Run run, std::uint64_t session) const {
    const auto found = std::find_if(records_.rbegin(), records_.rend(),
                                    [&](const Record& it) { return it.run < run && it.session == session; });
    return found != records_.rend() ? &*found : nullptr;
}

void RunHistory::add(const Record& record) {
    if (records_.size() == kRecordsMax) {
        records_.erase(records_.begin());
    }
    records_.insert(std::ranges::upper_bound(records_, record.run, {}, &Record::run), record);
}

void RunHistory::open(Record record, protocol::Time ended_at) {
    if (!records_.empty()) {
        records_.back().ended_at = ended_at;
        if (!record.first.is_after(back().top)) {  // the exchange's clock has not gone on, so it cannot order the runs
            for (Record& old : records_) {
                old.first.sent_ns = old.top.sent_ns = 0;
            }
        }
    }
    record.run = newest_ += kStep;
    add(record);
}

void RunHistory::note(Run run, Mark mark) {
    if (const std::size_t index = index_of(run); index != records_.size()) {
        Record& record = records_[index];
        mark.sent_ns = record.first.sent_ns != 0 ? mark.sent_ns : 0;
        record.first = mark.number < record.first.number ? mark : record.first;
        record.top = mark.end > record.top.end ? mark : record.top;
    }
}

void RunHistory::raise_high(Run run, std::uint64_t high) {
    if (const std::size_t index = index_of(run); index != records_.size()) {
        records_[index].high = std::max(records_[index].high, high);
    }
}

bool RunHistory::has(const Mark& mark) const {
    const auto is_it = [&](const Mark& it) { return it.number == mark.number && it.sent_ns == mark.sent_ns; };
    return std::ranges::any_of(records_, [&](const Record& it) { return is_it(it.first) || is_it(it.top); });
}

Run RunHistory::for_new_line(const Datagram& datagram, const Mark& mark, std::uint64_t high) const {
    // Several runs may begin with the same bytes. Too early a one cannot lead to a false restart.
    const std::uint32_t fingerprint = fingerprint_of(datagram);
    if (back().fingerprint != fingerprint ||
        (high > mark.end + kReorderMax && datagram.at > back().began_at + kCopyWithin)) {
        for (const Record& record : records_) {
            if (record.fingerprint == fingerprint && record.session == datagram.header.session) {
                return record.run;
            }
        }
    }
    const Record* found = nullptr;
    bool is_older = false;
    for (std::size_t index = records_.size(); index-- != 0;) {
        const Record& record = records_[index];
        const bool is_its_session = record.session == datagram.header.session;
        if (record.first.is_after(mark) && (!is_its_session || mark.number > record.first.number + kReorderMax)) {
            is_older = true;
        } else if (is_its_session && found == nullptr) {
            found = &record;
        } else if (is_its_session) {
            // The number is far too high for the newest run, and suits one that has only just ended.
            const bool is_late = found->run == newest_ && !mark.is_after(found->first) &&
                                 mark.number > 2 * high + kReorderMax && mark.number <= record.high + kReorderMax &&
                                 datagram.at <= record.ended_at + kLagTimeMax;
            return is_late ? record.run : found->run;
        }
    }
    if (found != nullptr) {
        return found->run;
    }
    // A wrong send time must not shut a line out for ever.
    if (is_older && datagram.at <= back().began_at + kLagTimeMax) {
        return kBygone;
    }
    return datagram.header.session == back().session ? newest_ : 0;
}

Run RunHistory::for_restarted_line(const LineTracker& line, const Datagram& datagram, const Mark& mark,
                                   protocol::Duration wait) const {
    if (line.run() != 0 && line.run() + kStep < records_.front().run && line.heard_at > records_.front().began_at) {
        return line.run() / kStep * kStep + kStep;  // it lags by more runs than have a record
    }
    const Record* const next = after(line.run(), datagram.header.session);
    if (next == nullptr) {
        return 0;
    }
    const Record* const own = find(line.run());
    const protocol::Time left_at = earlier(line.heard_at, own != nullptr ? own->ended_at : next->began_at);
    const protocol::Time reached = left_at + (datagram.at - line.heard_at);  // by the fastest line's times
    // From the very end of one run to the beginning of another, it has missed a third only if it is in step now.
    const bool is_seamless = own != nullptr && line.high() >= own->high && mark.number < kLowNumbers;
    Run run = next->run;
    for (const Record& record : records_) {
        if (record.run > run && record.session == next->session && record.began_at <= reached &&
            !record.first.is_after(mark) &&
            (!is_seamless || record.top.number <= mark.end || datagram.at - record.began_at <= wait)) {
            run = record.run;
        }
    }
    return run;
}

Run RunHistory::begun_before(const Datagram& datagram, const Mark& mark) const {
    const auto found = std::find_if(records_.rbegin(), records_.rend(), [&](const Record& it) {
        return it.session == datagram.header.session && it.first.sent_ns != 0 && !it.first.is_after(mark);
    });
    return found != records_.rend() ? found->run : 0;
}

Run RunHistory::by_send_time(const Datagram& datagram, const Mark& mark) {
    std::size_t index = records_.size();
    while (index != 0 && records_[index - 1].first.is_after(mark)) {
        --index;
    }
    if (index == records_.size()) {
        return mark.begins_anew_after(back().top) ? 0 : newest_;
    }
    const Record& next = records_[index];
    const bool fits_next = mark.end <= next.first.number;
    if (index == 0) {
        return fits_next ? next.run : kBygone;
    }
    const Record& before = records_[index - 1];
    if (!mark.is_after(before.top)) {
        return before.run;
    }
    const bool fits_before = mark.number >= before.top.end;
    if (fits_next && (!fits_before || next.first.sent_ns - mark.sent_ns < mark.sent_ns - before.top.sent_ns)) {
        return next.run;
    }
    const Run between = before.run + (next.run - before.run) / 2;
    if (fits_before || between == before.run) {
        return before.run;
    }
    add({.run = between,
         .session = datagram.header.session,
         .first = mark,
         .top = mark,
         .began_at = next.began_at,
         .ended_at = next.began_at});
    return between;
}

}  // namespace bowline::dataplane::ingest
