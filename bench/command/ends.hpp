#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include <nlohmann/json.hpp>

#include "bench/command/contestant.hpp"
#include "bowline/result.hpp"
#include "os/descriptor.hpp"
#include "tools/process/child_process.hpp"
#include "tools/process/temporary_folder.hpp"
#include "tools/traffic/turns.hpp"

namespace bowline::tools {

/// Gives a contestant's command lines for the folder and the port that it has got.
using MakeCommands = std::function<BenchCommands(const BenchSetup&)>;

/// The two processes of one contestant, with a folder of their own. Between turns both are stopped with SIGSTOP, so
/// that none of their threads takes a CPU. tools/traffic/turns.hpp is the client's side.
///
/// The destructor ends them, and removes the folder and whatever in /dev/shm is named after it. After an error, which
/// includes the words of both ends, nothing else may be called.
class Ends {
public:
    explicit Ends(BenchSetup setup);
    Ends(const Ends&) = delete;
    Ends& operator=(const Ends&) = delete;
    ~Ends();

    /// Returns null if the client has accepted the offer of turns, and is ready. Otherwise it has measured one sample
    /// and exited, and this returns its figures.
    Result<nlohmann::ordered_json> start(const MakeCommands& make, bool offers_turns);
    Result<void> take(Turn turn);
    /// Of the turns since the last call.
    Result<nlohmann::ordered_json> figures();
    /// Lets the client exit. Returns the object that it prints then, or null.
    Result<nlohmann::ordered_json> finish();

private:
    enum class Answer : std::uint8_t { ready, figures, exited };

    Result<void> launch(const BenchCommands& commands, bool offers_turns);
    Result<void> ask(const std::string& line, Answer expected);
    /// Reads the client's output up to that answer, or up to its exit with status 0.
    Result<Answer> await(Answer expected);
    bool take_lines_until(Answer expected);
    void signal(int number) const;
    void stop();
    Error failure(std::string message);

    BenchSetup setup_;
    TemporaryFolder folder_;
    std::optional<ChildProcess> server_;
    std::optional<ChildProcess> client_;
    os::Descriptor to_client_;
    os::Descriptor from_client_;
    std::string unread_;
    std::string other_output_;        ///< its beginning, for an error
    nlohmann::ordered_json printed_;  ///< the latest line that was a JSON object
};

}  // namespace bowline::tools
