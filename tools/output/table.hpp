#pragma once

#include <string>
#include <vector>

namespace bowline::tools {

/// Aligned text columns, two spaces apart, with no trailing spaces. All-numeric columns are right-aligned.
class Table {
public:
    explicit Table(std::vector<std::string> titles) : rows_{std::move(titles)} {}

    /// Adds a row with one cell per title. Empty cells are shown as `-`.
    void add(std::vector<std::string> cells);
    [[nodiscard]] bool empty() const { return rows_.size() == 1; }
    [[nodiscard]] std::string text() const;

private:
    std::vector<std::vector<std::string>> rows_;
};

}  // namespace bowline::tools
