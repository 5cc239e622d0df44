#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "tests/mixed/frame/feature.hpp"

namespace bowline::mixed {

/// Checks the unicast messages of one stream from one name to another, across their processes. The promise is that of
/// "Exactly once, or reported" in docs/learn/CONCEPTS.md.
class UnicastLedger {
public:
    UnicastLedger(Feature& feature, const std::string& stream, const std::string& sender, const std::string& receiver);

    // The sender's side. The numbers are those that its present process gets from its sends.
    [[nodiscard]] std::string next_payload(std::size_t size);
    /// Takes the result for the last payload, and returns whether that was accepted.
    bool on_send(SendResult result);
    void on_withdrawn(std::uint64_t number);
    void on_report(std::uint64_t first, std::uint64_t last, Certainty certainty);
    /// The sender's engine says that all messages up to this one are handled or reported.
    void on_handled(std::uint64_t last);
    void on_sender_stopped() { on_handled(UINT64_MAX); }
    void on_sender_ended();

    /// The receiver's side. Messages of other streams are ignored.
    void on_message(const Message& message);

    const std::string from;
    const std::string to;

private:
    struct Fate {
        Time sent = {};
        bool is_delivered = false;
        bool is_reported = false;
        bool must_not_arrive = false;
    };

    void forbid(std::uint64_t id);
    void fail(const std::string& cause, std::uint64_t id);

    Feature& feature_;
    std::string stream_;
    Flow& flow_;
    std::vector<Fate> fates_;                     ///< by id
    std::map<std::uint64_t, std::uint64_t> ids_;  ///< by number
    std::uint64_t handled_ = 0;                   ///< a number
    std::optional<std::uint64_t> last_delivered_;
    std::uint64_t& delivered_;
    std::uint64_t& reported_;
};

}  // namespace bowline::mixed
