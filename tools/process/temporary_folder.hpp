#pragma once

#include <cstdlib>
#include <filesystem>
#include <string>

namespace bowline::tools {

/// A directory in TMPDIR or in `parent`, removed on destruction.
class TemporaryFolder {
public:
    /// `name` is the name prefix. path() is empty if creation fails.
    explicit TemporaryFolder(const std::string& name, const std::filesystem::path& parent = {}) {
        std::error_code failed;
        std::string pattern =
            ((parent.empty() ? std::filesystem::temp_directory_path(failed) : parent) / (name + ".XXXXXX")).string();
        if (!failed && mkdtemp(pattern.data()) != nullptr) {
            path_ = pattern;
        }
    }
    TemporaryFolder(const TemporaryFolder&) = delete;
    TemporaryFolder& operator=(const TemporaryFolder&) = delete;
    ~TemporaryFolder() {
        std::error_code ignored;
        if (!path_.empty()) {
            std::filesystem::remove_all(path_, ignored);
        }
    }
    [[nodiscard]] const std::string& path() const { return path_; }

private:
    std::string path_;
};

}  // namespace bowline::tools
