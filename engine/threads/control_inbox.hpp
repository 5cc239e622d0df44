#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "control/keyring.hpp"
#include "control/peer_change.hpp"
#include "dataplane/control_messages.hpp"

namespace bowline::engine {

class Answer;

/// A request from the application or an operator to the control thread.
struct ControlRequest {
    enum class Kind : std::uint8_t {
        install_view,  ///< uses `peers`
        change_peers,  ///< uses `changes` and `keyring`
        exclude,       ///< uses `peer`
        close,         ///< uses `peer`
        rotate,        ///< uses `peer`
        rekey,         ///< uses `peer`
        forget,        ///< uses `peer`
        switch_over,   ///< uses `member` and `is_forced`
        view,          ///< control thread state only
        report,        ///< `view` plus worker statistics
        peek,          ///< `report`, read directly from an inline worker that does not run
    };

    Kind kind = Kind::view;
    dataplane::PeerIndex peer = dataplane::kNoPeer;
    std::vector<dataplane::PeerIndex> peers{};
    std::vector<control::PeerChange> changes{};
    std::optional<control::Keyring> keyring{};
    std::string member{};
    bool is_forced = false;
    std::shared_ptr<Answer> answer{};                  ///< nullptr: no waiter; results arrive as events
    protocol::Time made_at = protocol::Time::never();  ///< when `peer` and `peers` still had their slots
};

/// Bounded multi-producer queue of requests to the control thread. When it is full, requests are refused and counted.
/// The caller wakes the control thread after posting.
class ControlInbox {
public:
    static constexpr std::size_t kCapacity = 256;

    enum class Posted : std::uint8_t { yes, full, closed };

    // — any thread —

    Posted post(ControlRequest request) {
        if (closed_.load(std::memory_order_seq_cst)) {
            return Posted::closed;
        }
        {
            const std::lock_guard lock(mutex_);
            if (queue_.size() >= kCapacity) {
                refused_.fetch_add(1, std::memory_order_relaxed);
                return Posted::full;
            }
            queue_.push_back(std::move(request));
        }
        posted_.store(true, std::memory_order_seq_cst);
        // If the inbox closed meanwhile, the control thread's final drain may have missed this request.
        return closed_.load(std::memory_order_seq_cst) ? Posted::closed : Posted::yes;
    }
    [[nodiscard]] std::uint64_t refused() const { return refused_.load(std::memory_order_relaxed); }

    // — control thread —

    /// True if a request was posted since the last call; then take() until empty. Otherwise costs one load.
    bool check() {
        return posted_.load(std::memory_order_seq_cst) && posted_.exchange(false, std::memory_order_seq_cst);
    }
    /// Leaves the remaining requests for the next check().
    void check_again() { posted_.store(true, std::memory_order_relaxed); }
    /// Like check(), but leaves the flag set. Called before sleeping.
    [[nodiscard]] bool has_posted() const { return posted_.load(std::memory_order_seq_cst); }
    bool take(ControlRequest& request) {
        const std::lock_guard lock(mutex_);
        if (queue_.empty()) {
            return false;
        }
        request = std::move(queue_.front());
        queue_.pop_front();
        return true;
    }
    /// Refuses further requests; drain the rest with take().
    void close() { closed_.store(true, std::memory_order_seq_cst); }

private:
    std::mutex mutex_;  ///< no message waits for it: requests are rare, and check() does not take it
    std::deque<ControlRequest> queue_;
    std::atomic<std::uint64_t> refused_{0};
    std::atomic<bool> posted_{false};
    std::atomic<bool> closed_{false};
};

}  // namespace bowline::engine
