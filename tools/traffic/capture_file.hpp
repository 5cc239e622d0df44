#pragma once

#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "bowline/result.hpp"
#include "tools/support/captures.hpp"
#include "tools/support/ip.hpp"

namespace bowline::tools {

struct CloseFile {
    void operator()(std::FILE* file) const { std::fclose(file); }
};
using UniqueFile = std::unique_ptr<std::FILE, CloseFile>;

/// `-` is standard input. A file on a disk is read through read_from_disk(). Fails as open_packets() does.
Result<CaptureReader> open_capture(const std::string& path);

/// Writes messages as UDP datagrams into a pcapng file (draft-ietf-opsawg-pcapng), with times in nanoseconds.
class CaptureWriter {
public:
    struct Flow {
        IpAddress src_ip;
        IpAddress dst_ip;        ///< of the same family
        std::uint16_t port = 0;  ///< source and destination
    };
    /// Maximum UDP payload; longer messages are truncated.
    static constexpr std::size_t kPayloadMax = 65507;

    /// Overwrites an existing file.
    static Result<CaptureWriter> create(const std::string& path);

    /// Never waits for a disk, so a handler may call it.
    void write(std::int64_t time_ns, const Flow& flow, std::span<const std::byte> payload);
    /// Call this between polls. Once enough is buffered, writes it through wait_for_disk().
    void flush_some();
    /// True once a write has failed; nothing more is written.
    [[nodiscard]] bool is_full() const { return error_ != 0; }
    /// Succeeds only if all data was written.
    Result<void> close();

private:
    CaptureWriter(std::string path, UniqueFile file) : path_(std::move(path)), file_(std::move(file)) {}

    void write_block();
    void write_pending();

    std::string path_;
    UniqueFile file_;
    std::vector<std::byte> block_;
    std::vector<std::byte> pending_;
    bool is_on_disk_ = false;
    int error_ = 0;  ///< errno of the first failure
};

}  // namespace bowline::tools
