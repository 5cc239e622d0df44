#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

#include <fmt/format.h>
#include <unistd.h>

#include "tools/output/progress.hpp"
#include "tools/session/keep_polling.hpp"
#include "tools/traffic/cat.hpp"
#include "tools/traffic/cat_frames.hpp"
#include "tools/traffic/output_stream.hpp"

namespace bowline::tools {

namespace {

// Limit on buffered output. Above it we stop reading from the engine, which closes the sender's window.
constexpr std::size_t kPendingMax = 4 * 1024 * 1024;
constexpr std::size_t kMessagesPerTurn = 256;

class CatReceiver {
public:
    CatReceiver(Session& session, Peer peer, const CatOptions& options)
        : session_(session),
          peer_(peer),
          options_(options),
          watch_(peer),
          deadline_(options.timeout),
          output_(STDOUT_FILENO) {}

    Result<CatFigures> run() {
        const DiskThread disk = keep_polling(session_.engine);
        Result<void> well;
        while (well && phase_ != Phase::done) {
            const std::size_t taken = session_.engine.poll(*this, output_.pending() > kPendingMax ? 0 : limit_);
            const bool collects = taken != 0 && output_.pending() < output_.bytes_worth_collecting();
            const std::size_t written = collects ? 0 : output_.flush_some();
            well = advance();
            progress_.update(figures_.bytes);
            idle_.turn(taken + written);
        }
        progress_.clear();
        if (!well) {
            output_.flush_some();
            tell(well.error().message);
            return well.error();
        }
        return figures_;
    }

    void on_event(const Event& event) { watch_.on_event(event); }

    void on_message(const Message& message) {
        // A successor of the sender must not spoil a transfer that has arrived whole.
        if (!(message.peer() == peer_) || (phase_ >= Phase::ended && watch_.failure())) {
            return;
        }
        if (const auto data = decode_data(message.bytes())) {
            on_data(*data);
        } else if (const auto frame = decode_control(message.bytes())) {
            on_frame(*frame);
        } else if (phase_ != Phase::waiting) {
            failure_ = "the sender sent a message that is not part of the transfer";
        }
    }

private:
    enum class Phase { waiting, receiving, ended, confirming, done };

    void on_data(std::span<const std::byte> data) {
        if (phase_ == Phase::waiting) {
            return;  // left over from a transfer to a previous receiver
        }
        if (phase_ != Phase::receiving) {
            failure_ = "data arrived after the end of the transfer";
            return;
        }
        output_.write_in_handler(data);
        figures_.bytes += data.size();
        ++figures_.messages;
    }

    void on_frame(const CatFrame& frame) {
        if (frame.kind == CatKind::begin && phase_ == Phase::waiting) {
            id_ = frame.id;
            phase_ = Phase::receiving;
            // Read no more per turn than the output may buffer, whatever the message size.
            limit_ =
                std::clamp<std::size_t>(kPendingMax / std::max<std::uint64_t>(frame.bytes, 1), 1, kMessagesPerTurn);
            start_ = std::chrono::steady_clock::now();
            reply_ = encode({CatKind::ready, id_, 0, 0, {}});
        } else if (frame.kind == CatKind::end && phase_ == Phase::receiving && frame.id == id_) {
            phase_ = Phase::ended;
            if (frame.bytes != figures_.bytes || frame.messages != figures_.messages) {
                failure_ = fmt::format("the sender sent {} bytes in {} messages, but {} in {} have arrived",
                                       frame.bytes, frame.messages, figures_.bytes, figures_.messages);
            }
        } else if (phase_ != Phase::waiting) {
            failure_ = "the sender sent a frame out of sequence";
        }
    }

    // Runs between turns: handles replies, the confirmation and completion.
    Result<void> advance() {
        if (!output_.error().empty()) {
            return system_error("cannot write standard output: " + output_.error());
        }
        if (!failure_.empty()) {
            return system_error(failure_);
        }
        if (phase_ == Phase::ended && output_.pending() == 0 && reply_.empty()) {
            reply_ = encode({CatKind::confirm, id_, figures_.bytes, figures_.messages, {}});
            phase_ = Phase::confirming;
            figures_.seconds = std::chrono::duration<double>(std::chrono::steady_clock::now() - start_).count();
        }
        if (Result<void> sent = send_reply(); !sent) {
            return sent;
        }
        // All data is written, so only the sender can still have doubts. One that has its confirmation leaves at once,
        // and the network may lose its last ack and its farewell.
        if (phase_ == Phase::confirming &&
            ((reply_.empty() && peer_.status().acknowledged >= reply_number_) || watch_.gone(options_.wait))) {
            phase_ = Phase::done;
            return {};
        }
        return may_go_on();
    }

    Result<void> may_go_on() {
        if (phase_ == Phase::waiting) {
            watch_.reset();  // discard events from an earlier sender
            if (stop_requested()) {
                return interrupted_error("before the sender began");
            }
        } else if (phase_ == Phase::receiving) {
            if (Result<void> well = still_well(watch_, options_.wait, "before everything had arrived"); !well) {
                return well;
            }
        } else if (stop_requested()) {  // what has arrived is written out, whatever becomes of the sender
            return interrupted_error("before everything was written and confirmed");
        }
        return deadline_.check();
    }

    Result<void> send_reply() {
        if (reply_.empty()) {
            return {};
        }
        const SendResult sent = peer_.send(reply_);
        if (sent) {
            reply_number_ = sent.number;
            reply_.clear();
            return {};
        }
        const bool again = sent.status == SendStatus::back_pressured || sent.status == SendStatus::excluded;
        return again ? Result<void>()
                     : system_error(fmt::format("a reply to '{}' was refused: {}", peer_.name(),
                                                peer_.explain(sent.status, reply_.size())));
    }

    // Sends a refusal if the sender is still listening. Stopping the engine flushes it.
    void tell(const std::string& why) {
        if (phase_ == Phase::waiting || watch_.failure()) {
            return;
        }
        reply_ = encode({CatKind::refuse, id_, 0, 0, why});
        for (std::size_t turn = 0; turn < 1000 && !reply_.empty() && send_reply(); ++turn) {
            session_.engine.poll(*this, 0);
        }
    }

    Session& session_;
    Peer peer_;
    const CatOptions& options_;
    PeerWatch watch_;
    Deadline deadline_;
    OutputStream output_;
    ProgressLine progress_;
    IdleBackoff idle_;
    Phase phase_ = Phase::waiting;
    std::size_t limit_ = kMessagesPerTurn;
    std::uint64_t id_ = 0;
    std::vector<std::byte> reply_;  // not yet accepted
    std::uint64_t reply_number_ = 0;
    std::string failure_;
    CatFigures figures_;
    std::chrono::steady_clock::time_point start_;
};

}  // namespace

Result<CatFigures> cat_receive(Session& session, Peer peer, const CatOptions& options) {
    return CatReceiver(session, peer, options).run();
}

}  // namespace bowline::tools
