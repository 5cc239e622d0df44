#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "journal/disk.hpp"
#include "journal/fault.hpp"
#include "journal/format.hpp"
#include "journal/log.hpp"
#include "journal/log_view.hpp"
#include "journal/segment.hpp"

namespace bowline::journal {

/// What Reader::next() has found. A batch or a gap begins exactly where the one before has ended.
struct Item {
    enum class Kind : std::uint8_t {
        batch,       ///< `count` whole, verified records from number `first` on
        gap,         ///< `count` numbers from `first` on that the log cannot give
        end,         ///< `first` was not written when the call began; a later one may find more
        needs_room,  ///< the next batch takes a buffer of `bytes`; nothing has moved
        rewound,     ///< a new epoch has begun at `first`, below what was read; reading goes on there
    };
    Kind kind = Kind::end;
    std::uint64_t first = 0;
    std::uint64_t count = 0;
    std::uint64_t epoch = 0;    ///< to which `first` belongs
    std::uint64_t time_ns = 0;  ///< of a batch
    Bytes records = {};         ///< within the buffer; at its start, unless a seek has led into the batch
    std::size_t bytes = 0;
    GapCause cause = GapCause::recorded;
    std::string file = {};  ///< of a gap with is_harm()
};

/// Reads one log, also while it is written, and then also what is not synced yet. It takes no lock, writes nothing, and
/// keeps one descriptor. After a fault it stands where it stood.
///
/// Thread: one at a time.
class Reader {
public:
    /// `path`: LogInfo::path or Writer::path(). It stands at the log's oldest number. `disk` must outlive it.
    static Outcome<std::unique_ptr<Reader>> open(Disk& disk, const std::string& path);

    explicit Reader(LogView view);

    /// If the log's publisher delivers only synced messages, the reader then does the same. Call this before next().
    void respect_delivery() { respects_delivery_ = true; }
    /// Any number; the work is done by next(). One that retention has removed gives a gap.
    void seek(std::uint64_t number);
    /// The first number that is not older than `time_ns`, or the end. A message without a send time has the time of its
    /// batch. It does not move the reader.
    Outcome<std::uint64_t> number_at(std::uint64_t time_ns);
    /// A buffer of kBatchBytesMax is always enough. Its content is undefined outside Item::records.
    Outcome<Item> next(std::span<std::byte> buffer);
    /// The same with a buffer that grows, so never Item::Kind::needs_room.
    Outcome<Item> next_growing(std::vector<std::byte>& buffer);
    /// Gives up the descriptor. The next call opens the file again, and continues at the same place.
    void close_file();

    [[nodiscard]] std::uint64_t position() const { return number_; }
    [[nodiscard]] const LogName& name() const { return view_.head().name; }
    [[nodiscard]] std::uint64_t id() const { return view_.head().id; }
    /// As of the last call; valid until the next.
    [[nodiscard]] std::span<const Epoch> epochs() const { return view_.head().epochs; }
    [[nodiscard]] const Head& head() const { return view_.head(); }

private:
    /// Nothing: the reader has only moved.
    using Step = std::optional<Item>;

    Outcome<std::uint64_t> number_by_send_time(std::uint64_t time_ns);
    Outcome<Step> step(std::span<std::byte> buffer);
    /// For a replica's log: replaces a gap, or its end, by what a patch has.
    Outcome<Item> patch(Item gap, std::span<std::byte> buffer);
    Outcome<Step> locate();
    Outcome<Step> read_batch(const Probe& batch, std::uint64_t end, std::span<std::byte> buffer);
    /// No batch can be read at the offset.
    Outcome<Step> pass_rest(Shape shape);
    /// Nothing vouches for the next number.
    Outcome<Step> await_more();
    Outcome<Step> gap_to(std::uint64_t end, GapCause cause, std::uint64_t segment);
    Outcome<void> refresh();
    [[nodiscard]] Item item_here(Item::Kind kind) const;
    [[nodiscard]] bool stops_at_synced() const { return respects_delivery_ && head().publishing.delivers_synced; }

    LogView view_;
    bool respects_delivery_ = false;
    std::uint64_t number_;
    std::uint64_t epoch_serial_;      ///< of the last epoch that the position takes into account
    bool has_read_ = false;           ///< since the last seek
    std::optional<Stretch> stretch_;  ///< in which `number_` lies
    std::uint64_t located_at_ = 0;    ///< the number for which it was looked up
    bool is_stretch_stale_ = false;
    bool is_fresh_ = false;     ///< the view has been refreshed within this call
    std::uint64_t offset_ = 0;  ///< of the next batch in the stretch's segment
};

}  // namespace bowline::journal
