#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "protocol/topics/records.hpp"
#include "topics/replicas/epochs.hpp"
#include "topics/replicas/log/live_submitters.hpp"
#include "topics/replicas/services/last_results.hpp"
#include "topics/replicas/words.hpp"

namespace bowline::topics::replicas {

/// What a replica has derived from the committed messages, and keeps when retention removes them: how far each
/// submitter has got (R38), and the topic's histories. Only committed messages count, so it is never rolled back.
class Summary {
public:
    /// Beyond so many names, the submitter that has been silent for longest is forgotten, but a live() one last.
    static constexpr std::size_t kSubmittersMax = 4096;

    /// A submitter's latest message.
    struct Latest {
        /// A service whose messages up to `at` are unknown, but had no results beyond results_of().
        [[nodiscard]] bool is_upper_bound() const { return number == 0 && at != 0; }

        std::uint64_t run = 0;
        std::uint64_t number = 0;  ///< the submitter's own
        std::uint64_t at = 0;      ///< in the log
        std::uint64_t input = 0;   ///< of a service: that of its latest result that has one
    };

    Summary() = default;
    Summary(Summary&&) = default;
    Summary& operator=(Summary&&) = default;

    /// It covers the messages up to this one.
    [[nodiscard]] std::uint64_t number() const { return number_; }
    [[nodiscard]] bool has_forgotten() const { return has_forgotten_; }
    /// It knows the submitter of every later message.
    [[nodiscard]] std::uint64_t forgotten_up_to() const { return forgotten_up_to_; }
    /// If it does not know that name, then no message from this one on has it.
    [[nodiscard]] std::uint64_t known_from(std::string_view submitter) const {
        return live_.find(submitter).value_or(forgotten_up_to_) + 1;
    }
    /// Whether it has so many names that live() has to be kept up to date.
    [[nodiscard]] bool may_forget() const { return submitters_.size() >= kSubmittersMax / 2; }
    [[nodiscard]] LiveSubmitters& live() { return live_; }
    /// False if no message that it covers has a key.
    [[nodiscard]] bool may_have_keys() const { return may_have_keys_; }
    /// For one of version 0.4.0, which did not note that.
    void clear_may_have_keys() { may_have_keys_ = false; }
    /// Zeros for a name that it does not know.
    [[nodiscard]] Latest latest(std::string_view submitter) const;
    /// Of whoever has submitted the last message, without a search. Zeros if that is not at hand.
    [[nodiscard]] Latest newest() const { return recent_ != nullptr ? *recent_ : Latest(); }
    /// `service`: its name as a submitter, or its earlier_name().
    [[nodiscard]] LastResults results_of(std::string_view service) const;
    /// Whether the entry under the service's own name counts for that input. Otherwise the one under earlier_name()
    /// does.
    [[nodiscard]] bool is_latest(std::string_view service, std::uint64_t input) const {
        const std::uint64_t known = input != 0 ? latest(service).input : 0;
        return known == 0 || known == input;
    }
    /// No submitter has such a name, so older releases keep that entry without using it.
    [[nodiscard]] static std::string earlier_name(std::string_view service, std::uint64_t input);
    [[nodiscard]] const Epochs& histories() const { return histories_; }
    /// 0: none yet.
    [[nodiscard]] std::uint64_t history() const { return histories_.empty() ? 0 : histories_.back().epoch; }

    /// Takes the committed message with that number, unless it covers that already.
    void add(std::uint64_t number, const std::byte* record) {
        if (number <= number_) {
            return;
        }
        number_ = number;
        may_have_keys_ = may_have_keys_ || protocol::topics::word_of(record).is_keyed();
        if (const std::byte* const submission = protocol::topics::submission_in(record)) {
            const std::uint64_t run = protocol::wire::load_le64(submission + 8);
            // An even run is a result's epoch, which the topics of a replica group have in common.
            if (recent_ == nullptr || recent_->run != run ||
                (run % 2 == 0 && recent_->input != protocol::topics::input_of(record))) [[unlikely]] {
                recent_ = &entry_of(record, number);
            }
            recent_->number = protocol::wire::load_le64(submission);
            recent_->at = number;
        }
    }
    /// The messages before `end` cannot be read. Any submitter may have had one among them.
    void skip_to(std::uint64_t end);
    /// Goes on in a later history, which agrees with the present one below `first`, in a log that ends before `end`
    /// and lacks nothing from `whole_from` on.
    void begin_history(std::uint64_t history, std::uint64_t first, std::uint64_t end, std::uint64_t whole_from);

    void write(WordWriter& out) const;
    [[nodiscard]] static Summary read(WordReader& in);
    /// The same for the part that older releases lack, and that therefore comes last in a file or a frame.
    void write_results(WordWriter& out) const;
    void read_results(WordReader& in);
    void check_invariants() const;

private:
    /// For the next message, which has that number in the log. The entry gets its run and its input.
    Latest& entry_of(const std::byte* record, std::uint64_t number);
    /// Does nothing unless there is an entry called `from`.
    void rename(const std::string& from, const std::string& to);
    void forget_oldest();
    void find_oldest();
    /// The lowest is forgotten first.
    [[nodiscard]] std::uint64_t rank_of(std::string_view submitter, const Latest& latest) const;
    /// Keeps only the upper bounds that cover the messages before `end`.
    void forget_submitters(std::uint64_t end);

    std::uint64_t number_ = 0;
    bool has_forgotten_ = false;
    bool may_have_keys_ = false;
    Epochs histories_;
    std::map<std::string, Latest, std::less<>> submitters_;
    /// Of the services among those, apart from the results of their latest run.
    std::map<std::string, LastResults, std::less<>> earlier_results_;
    Latest* recent_ = nullptr;
    std::uint64_t forgotten_up_to_ = 0;
    LiveSubmitters live_;
    /// The next to be forgotten, from the back, each with its rank when it was found. So few commits search all names.
    std::vector<std::pair<std::uint64_t, std::string>> oldest_;
};

}  // namespace bowline::topics::replicas
