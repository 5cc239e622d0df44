#include "histories.hpp"

#include <algorithm>
#include <cstddef>
#include <deque>
#include <memory>
#include <stdexcept>
#include <utility>
#include <vector>

#include "journal/folder.hpp"
#include "journal/listing.hpp"
#include "journal/paths.hpp"
#include "journal/reader.hpp"
#include "journal/writer.hpp"
#include "protocol/random.hpp"
#include "records.hpp"
#include "sim/journal/sim_disk.hpp"

namespace bowline::journal::test {
namespace {

void promise(bool is_kept, const char* what, std::uint64_t number = 0) {
    if (!is_kept) {
        throw std::runtime_error(std::string(what) + " (" + std::to_string(number) + ")");
    }
}

class History {
public:
    History(std::uint64_t seed, std::optional<std::uint64_t> cut_at, Rolling rolling)
        : random_(seed), disk_(seed), cut_at_(cut_at), rolling_(rolling) {
        options_.name = {"orders", "gateway"};
        options_.is_recorder = seed % 3 == 0;
        options_.segment_bytes = std::uint64_t{512} << random_.below(6);
        options_.retain_bytes = random_.below(4) == 0 ? 6000 : 0;
        options_.retain_age_ns = random_.below(4) == 0 ? 150 : 0;
        harm_ = static_cast<Harm>(seed % 8 < 4 ? 0 : seed % 8 - 3);
        disk_.set_garbling(harm_ == Harm::garbling);
        is_harmed_ = harm_ == Harm::garbling;
    }

    HistoryResult run(int steps) {
        try {
            for (int step = 0; step < steps; ++step) {
                if (cut_at_ && disk_.changes() <= *cut_at_) {
                    disk_.crash_after(*cut_at_ - disk_.changes(), Crash::power_cut);
                }
                writer_ ? act() : start();
                if (rolling_ == Rolling::early && writer_ && writer_->should_roll_early(true)) {
                    roll_early();
                }
                if (cut_at_ && disk_.changes() > *cut_at_) {
                    steps = std::min(steps, step + 5);  // enough to recover, write, and recover again
                }
            }
            result_.changes = disk_.changes();
            disk_.crash(Crash::power_cut);
            stop();
            disk_.set_capacity(UINT64_MAX);
            for (int starts = 0; !writer_; ++starts) {
                promise(starts < 4, "the log cannot be opened any more");
                start();
            }
        } catch (const std::runtime_error& broken) {
            result_.failure = broken.what();
        }
        return result_;
    }

private:
    using Crash = sim::SimDisk::Crash;
    enum class Harm : std::uint8_t { none, flips, garbling, zeros, files };
    /// Of a number.
    struct Fact {
        std::uint64_t epoch = 0;  ///< 0: a gap
        std::uint64_t time_ns = 0;
    };

    [[nodiscard]] std::uint64_t end() const { return facts_.size(); }

    void act() {
        now_ns_ += random_.below(20);
        const std::uint64_t choice = random_.below(100);
        if (choice < 45) {
            write();
        } else if (choice < 62) {
            went_well(writer_->sync());
        } else if (choice < 68) {
            keep_from_ = std::max(keep_from_, random_.below(end() + 8));
            went_well(writer_->retain(now_ns_, keep_from_));
        } else if (choice < 74) {
            check_reading(*follower_, choice < 71 ? UINT64_MAX : end());
        } else if (choice < 78) {
            options_.is_recorder ? begin_epoch() : check_all();
        } else if (choice < 82) {
            is_closing_ = true;
            is_closed_ = went_well(writer_->close());
            stop();
        } else if (choice < 90) {
            crash(random_.below(2) == 0 ? Crash::kill : Crash::power_cut);
        } else if (choice < 93) {
            disk_.crash_after(random_.below(12), Crash::kill);
        } else if (choice < 96) {
            may_fail_ = true;
            choice == 93 ? disk_.fail_write_after(random_.below(4)) : disk_.fail_sync_after(random_.below(3));
        } else {
            const std::uint64_t room = random_.below(2) == 0 ? 0 : random_.below(2000);
            disk_.set_capacity(choice < 98 ? disk_.used() + room : UINT64_MAX);
        }
    }

    void write() {
        std::deque<std::vector<std::byte>> runs;
        std::uint64_t time_ns = writer_->figures().last_time_ns;
        for (std::uint64_t batches = 1 + random_.below(4); batches > 0; --batches) {
            if (random_.below(12) == 0) {
                facts_.resize(end() + 1 + random_.below(400));
                writer_->skip_to(end());
                continue;
            }
            const std::uint64_t count = 1 + random_.below(6);
            const std::uint64_t clock_ns = now_ns_ - random_.below(30);
            time_ns = std::max(time_ns, clock_ns);
            writer_->append(end(), count, runs.emplace_back(records_of(writer_->epoch(), end(), count)), clock_ns);
            facts_.resize(end() + count, {writer_->epoch(), time_ns});
        }
        const auto written = writer_->write();
        if (written.is(Fault::Kind::full)) {
            promise(!writer_->fault(), "a full disk has ended the writer");
            facts_.resize(writer_->written());
            if (disk_.is_down()) {
                stop();
            }
        } else if (went_well(written)) {
            promise(writer_->written() == end(), "not all is written");
        }
    }

    void roll_early() {
        const auto rolled = writer_->roll_early(now_ns_, random_.below(2) == 0);
        if (rolled.is(Fault::Kind::full)) {
            promise(!writer_->fault(), "a full disk has ended the writer");
            if (disk_.is_down()) {
                stop();
            }
        } else if (went_well(rolled)) {
            promise(!writer_->should_roll_early(true), "an empty segment is to be followed by another");
            ++result_.early_rolls;
        }
    }

    void begin_epoch() {
        check_reading(*follower_);
        const std::uint64_t first = std::max<std::uint64_t>(end() + 5 - std::min(end(), random_.below(25)), 1);
        facts_.resize(std::max(end(), first));
        rewinding_to_ = first;
        const std::uint64_t epoch = ++epochs_;
        if (went_well(writer_->begin_epoch(epoch, first))) {
            promise(writer_->epoch() == epoch && writer_->synced() == first, "the epoch has not begun");
            rewind();
            check_reading(*follower_);
        }
    }

    void rewind() {
        facts_.resize(*rewinding_to_);
        promised_ = std::min(promised_, end());
        rewinding_to_.reset();
        epoch_ = writer_->epoch();
    }

    bool went_well(const Outcome<void>& outcome) {
        if (!outcome) {
            promise(disk_.is_down() || may_fail_, outcome.fault().message.c_str());
            // It goes on if it can, as a careless program would.
            if (!disk_.is_down() && writer_->sync()) {
                promised_ = writer_->synced();
                disk_.crash(Crash::power_cut);
            }
            stop();
            return false;
        }
        promised_ = writer_->synced();
        return true;
    }

    void stop() {
        follower_.reset();
        writer_.reset();
        folder_.reset();
        disk_.restart();
    }

    void crash(Crash how) {
        disk_.crash(how);
        stop();
        if (harm_ == Harm::flips) {
            // No writer was storing the head, so its other copy is whole.
            const std::vector<std::string> targets = {"head.0", "head.1", "mark", ".seg", newest(), newest()};
            const std::string& target = targets[random_.below(targets.size())];
            is_harmed_ = (disk_.flip_random_bit(target) && target.ends_with(".seg")) || is_harmed_;
        } else if ((harm_ == Harm::zeros && how == Crash::kill && !may_fail_) || harm_ == Harm::files) {
            harm_a_segment();
        }
    }

    [[nodiscard]] std::vector<std::string> segments() const {
        std::vector<std::string> paths = disk_.files();
        std::erase_if(paths, [](const std::string& path) { return !path.ends_with(".seg"); });
        return paths;
    }

    [[nodiscard]] std::string newest() const { return segments().empty() ? ".seg" : segments().back(); }

    void harm_a_segment() {
        const std::vector<std::string> paths = segments();
        if (paths.empty()) {
            return;
        }
        const std::string& path = random_.below(2) == 0 ? paths.back() : paths[random_.below(paths.size())];
        std::vector<std::byte> bytes = disk_.content(path);
        const std::size_t at = random_.below(std::min<std::size_t>(bytes.size(), 3000) + 1);
        is_harmed_ = true;
        if (harm_ == Harm::zeros) {
            std::fill_n(bytes.data() + at, std::min(bytes.size() - at, kSectorBytes), std::byte{0});
            // Zeros look like a write that never happened. Only the mark says otherwise, so it is written back.
            disk_.put(mark_path(path_), disk_.content(mark_path(path_)));
        } else if (random_.below(2) == 0) {
            bytes.resize(at);
        } else {
            promise(disk_.remove(path) && (disk_.sync_folder(path_) || may_fail_), "cannot remove a segment");
            return;
        }
        disk_.put(path, std::move(bytes));
    }

    void start() {
        const auto before = describe(disk_, path_);
        promise(before || path_.empty(), "the log cannot be described");
        options_.epoch = ++epochs_;
        options_.seed = random_.next();
        options_.now_ns = now_ns_;
        auto folder = Folder::open(disk_, "/var/desk");
        auto writer = folder ? Writer::open(**folder, options_) : folder.fault();
        if (!writer) {
            promise(!writer.is(Fault::Kind::full) || path_.empty(), "recovery needs room");
            promise(disk_.is_down() || may_fail_ || writer.is(Fault::Kind::full), writer.fault().message.c_str());
            is_closed_ = false;
            disk_.restart();
            return;
        }
        folder_ = std::move(*folder);
        writer_ = std::move(*writer);
        promise(!before || may_fail_ || before->end == writer_->end(), "a reader found another end than recovery");
        check_recovery();
        follower_ = open_reader();
        check_all();
    }

    std::unique_ptr<Reader> open_reader() {
        auto reader = Reader::open(disk_, path_);
        promise(static_cast<bool>(reader), reader.fault().message.c_str());
        return std::move(*reader);
    }

    void check_recovery() {
        if (rewinding_to_ && writer_->epoch() != epoch_) {
            rewind();
        }
        rewinding_to_.reset();
        const std::uint64_t found = writer_->end();
        promise(path_.empty() || (writer_->path() == path_ && !writer_->recovery().is_new), "the log is gone");
        promise(found >= promised_, "synced numbers will be used again", found);
        promise(found <= end() || is_harmed_, "numbers have been made up", found);
        promise(!writer_->recovery().gap || is_harmed_, "recovery sees harm where there is none");
        if (is_closed_) {
            promise(found == end() && writer_->epoch() == epoch_, "a clean end was not kept");
        } else if (!options_.is_recorder && !is_closing_) {
            promise(writer_->epoch() != epoch_, "an unclean end has opened no epoch");
            promise(path_.empty() || end_of_epoch(writer_->epochs(), epoch_) == found, "the old epoch ends elsewhere");
        }
        result_.cuts += found < end() ? 1U : 0U;
        facts_.resize(found);
        promised_ = found;
        path_ = writer_->path();
        is_closed_ = is_closing_ = false;
        epoch_ = writer_->epoch();
    }

    /// Until it is told of the end, or stands at `until`.
    void check_reading(Reader& reader, std::uint64_t until = UINT64_MAX) {
        std::vector<std::byte> buffer;
        for (std::uint64_t number = reader.position(); number < until;) {
            const auto item = reader.next_growing(buffer);
            promise(static_cast<bool>(item), item.fault().message.c_str());
            if (item->kind == Item::Kind::rewound) {
                promise(item->first == end() && item->first < number, "a rewind to the wrong number", item->first);
                number = item->first;
                continue;
            }
            promise(item->first == number, "a number is passed over in silence", number);
            if (item->kind == Item::Kind::end) {
                promise(number >= promised_ && number <= end(), "the end is wrong", number);
                promise(number == end() || facts_[number].epoch == 0, "what is written cannot be read", number);
                return;
            }
            promise(item->count > 0 && number + item->count <= end(), "numbers beyond the end", number);
            item->kind == Item::Kind::batch ? check_batch(*item) : check_gap(*item);
            number += item->count;
        }
    }

    void check_batch(const Item& item) {
        promise(are_equal(item.records, records_of(item.epoch, item.first, item.count)), "wrong bytes", item.first);
        promise(item.epoch == epoch_of(writer_->epochs(), item.first + item.count - 1).id, "a dead epoch", item.first);
        // With the next segment gone, a recorder's own earlier copy of a message may stand in.
        if (!is_harmed_ || !options_.is_recorder) {
            for (std::uint64_t number = item.first; number < item.first + item.count; ++number) {
                promise(facts_[number].epoch == item.epoch, "a message that is not the log's", number);
                promise(facts_[number].time_ns == item.time_ns, "a wrong time", number);
            }
        }
        result_.messages_read += item.count;
    }

    void check_gap(const Item& item) {
        if (item.cause == GapCause::recorded) {
            for (std::uint64_t number = item.first; number < item.first + item.count; ++number) {
                promise(facts_[number].epoch == 0, "a message is called a recorded gap", number);
            }
        } else if (item.cause == GapCause::retired) {
            promise(options_.retain_bytes + options_.retain_age_ns > 0 && item.first + item.count <= keep_from_,
                    "retention has taken too much", item.first);
        } else {
            promise(is_harmed_, "a gap without harm", item.first);
            ++result_.harm_gaps;
        }
    }

    void check_all() {
        const auto reader = open_reader();
        reader->seek(1);
        check_reading(*reader);
        reader->seek(std::max<std::uint64_t>(promised_ - std::min(promised_, random_.below(40)), 1));
        check_reading(*reader);

        const std::uint64_t time_ns = now_ns_ - random_.below(300);
        const auto found = reader->number_at(time_ns);
        promise(static_cast<bool>(found), found.fault().message.c_str());
        for (std::uint64_t number = writer_->figures().first; number < end() && !is_harmed_; ++number) {
            promise(facts_[number].epoch == 0 || (facts_[number].time_ns >= time_ns) == (number >= *found),
                    "a time leads to the wrong number", *found);
        }
    }

    protocol::Random random_;
    sim::SimDisk disk_;
    std::optional<std::uint64_t> cut_at_;
    Rolling rolling_;
    WriterOptions options_;
    Harm harm_ = Harm::none;
    std::unique_ptr<Folder> folder_;
    std::unique_ptr<Writer> writer_;
    std::unique_ptr<Reader> follower_;
    HistoryResult result_;

    std::vector<Fact> facts_ = {Fact()};  ///< by number
    std::string path_;
    std::uint64_t promised_ = 1;  ///< what the writer has last called synced
    std::uint64_t now_ns_ = 1000;
    std::uint64_t epochs_ = 0;
    std::uint64_t epoch_ = 0;
    std::uint64_t keep_from_ = 0;
    std::optional<std::uint64_t> rewinding_to_;
    bool is_closing_ = false;
    bool is_closed_ = false;
    bool is_harmed_ = false;
    bool may_fail_ = false;
};

}  // namespace

HistoryResult run_history(std::uint64_t seed, int steps, std::optional<std::uint64_t> cut_at, Rolling rolling) {
    return History(seed, cut_at, rolling).run(steps);
}

std::string first_failing_history(std::uint64_t seeds) {
    for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
        if (const HistoryResult result = run_history(seed, 60); !result.failure.empty()) {
            return "history " + std::to_string(seed) + ": " + result.failure;
        }
    }
    return {};
}

}  // namespace bowline::journal::test
