#pragma once

#include <cstddef>

#include "bowline/config.hpp"
#include "tools/operate/finding.hpp"

namespace bowline::tools {

/// Collects and prints what `bowline doctor` finds: text line by line as it becomes known, JSON as one object at the
/// end.
class Diagnosis {
public:
    /// The names of the peers decide the width of a column.
    Diagnosis(bool json, const Config& config);

    /// show() and keep() in one.
    void add(Finding finding);
    void add(const Findings& findings);
    void show(const Finding& finding) const;
    void keep(const Findings& findings);

    [[nodiscard]] bool stops() const { return count(Finding::Verdict::stops) > 0; }
    /// Prints the summary, or the JSON object.
    void finish() const;

private:
    [[nodiscard]] std::ptrdiff_t count(Finding::Verdict verdict) const;

    bool json_;
    std::size_t width_;
    Findings findings_;
};

}  // namespace bowline::tools
