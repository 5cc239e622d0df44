#include "dataplane/capture/capture_input.hpp"

#include <algorithm>
#include <cstdint>
#include <cstring>

#define ZLIB_CONST
#include <zlib.h>
#include <zstd.h>
#include <zstd_errors.h>

#include "os/memory_limit.hpp"
#include "protocol/check.hpp"
#include "protocol/wire/bytes.hpp"

namespace bowline::dataplane {

namespace {

/// Reads any number of frames, which gzip calls members.
class CompressedInput : public CaptureInput {
public:
    CompressedInput(std::unique_ptr<CaptureInput> packed, const char* format)
        : CaptureInput(packed->name()), packed_(std::move(packed)), format_(format) {}

protected:
    enum class State : std::uint8_t { in_frame, after_frame, damaged, no_memory };
    struct Step {
        State state = State::in_frame;
        std::size_t taken = 0;
        std::size_t given = 0;
    };

private:
    virtual Step unpack(std::span<const std::byte> from, std::span<std::byte> into) = 0;

    Result<std::size_t> read_some(std::span<std::byte> into) final {
        // Within a frame, the library may have more to give without any new input.
        for (bool needs_input = state_ == State::after_frame; state_ < State::damaged; needs_input = true) {
            const Result<std::span<const std::byte>> from = packed_->peek(needs_input ? 1 : 0);
            BOWLINE_TRY(from);
            if (needs_input && from->empty()) {
                break;
            }
            const Step step = unpack(*from, into);
            packed_->skip(step.taken);
            state_ = step.state;
            if (step.given != 0) {
                return step.given;
            }
        }
        if (state_ == State::after_frame) {
            return std::size_t{0};
        }
        return error(state_ == State::no_memory ? std::string("no memory to decompress it: ") + os::kRaiseMemoryLimit
                                                : std::string("the ") + format_ + " data is damaged or truncated");
    }

    std::unique_ptr<CaptureInput> packed_;
    const char* format_;
    State state_ = State::after_frame;
};

class GzipInput final : public CompressedInput {
public:
    explicit GzipInput(std::unique_ptr<CaptureInput> packed) : CompressedInput(std::move(packed), "gzip") {}
    ~GzipInput() override { inflateEnd(&stream_); }

private:
    static constexpr int kGzipHeader = 16;

    Step unpack(std::span<const std::byte> from, std::span<std::byte> into) override {
        stream_.next_in = reinterpret_cast<const Bytef*>(from.data());
        stream_.avail_in = static_cast<uInt>(from.size());
        stream_.next_out = reinterpret_cast<Bytef*>(into.data());
        stream_.avail_out = static_cast<uInt>(into.size());
        const int status = is_ready_ ? inflate(&stream_, Z_NO_FLUSH) : Z_MEM_ERROR;
        Step step{State::in_frame, from.size() - stream_.avail_in, into.size() - stream_.avail_out};
        if (status == Z_STREAM_END) {
            step.state = State::after_frame;
            inflateReset(&stream_);
        } else if (status != Z_OK && status != Z_BUF_ERROR) {
            step.state = status == Z_MEM_ERROR ? State::no_memory : State::damaged;
        }
        return step;
    }

    z_stream stream_{};
    bool is_ready_ = inflateInit2(&stream_, MAX_WBITS + kGzipHeader) == Z_OK;
};

class ZstdInput final : public CompressedInput {
public:
    explicit ZstdInput(std::unique_ptr<CaptureInput> packed) : CompressedInput(std::move(packed), "zstd") {
        if (context_ != nullptr) {  // for `zstd --long=31`
            ZSTD_DCtx_setParameter(context_, ZSTD_d_windowLogMax,
                                   ZSTD_dParam_getBounds(ZSTD_d_windowLogMax).upperBound);
        }
    }
    ~ZstdInput() override { ZSTD_freeDCtx(context_); }

private:
    Step unpack(std::span<const std::byte> from, std::span<std::byte> into) override {
        if (context_ == nullptr) {
            return {State::no_memory};
        }
        ZSTD_inBuffer in{from.data(), from.size(), 0};
        ZSTD_outBuffer out{into.data(), into.size(), 0};
        const std::size_t status = ZSTD_decompressStream(context_, &out, &in);
        if (ZSTD_isError(status) != 0) {
            return {ZSTD_getErrorCode(status) == ZSTD_error_memory_allocation ? State::no_memory : State::damaged};
        }
        return {status == 0 ? State::after_frame : State::in_frame, in.pos, out.pos};
    }

    ZSTD_DCtx* context_ = ZSTD_createDCtx();
};

}  // namespace

Error capture_error(const std::string& name, const std::string& why) {
    return {Error::Kind::system, "'" + name + "': " + why};
}

Result<std::span<const std::byte>> CaptureInput::peek(std::size_t least) {
    constexpr std::size_t kBufferMin = 65536;
    if (end_ - begin_ < least) {
        buffer_.resize(std::max({buffer_.size(), least, kBufferMin}));
        std::memmove(buffer_.data(), buffer_.data() + begin_, end_ - begin_);
        end_ -= std::exchange(begin_, 0);
        while (end_ < least && !has_ended_) {
            const Result<std::size_t> read = read_some(std::span(buffer_).subspan(end_));
            BOWLINE_TRY(read);
            end_ += *read;
            has_ended_ = *read == 0;
        }
    }
    return std::span<const std::byte>(buffer_).subspan(begin_, end_ - begin_);
}

Result<std::unique_ptr<CaptureInput>> decompressed(std::unique_ptr<CaptureInput> input) {
    constexpr std::uint32_t kGzipMagic = 0x8B1F;
    const Result<std::span<const std::byte>> start = input->peek(4);
    BOWLINE_TRY(start);
    const std::uint32_t magic = start->size() < 4 ? 0 : protocol::wire::load_le32(start->data());
    if ((magic & 0xFFFFU) == kGzipMagic) {
        input = std::make_unique<GzipInput>(std::move(input));
    } else if (magic == ZSTD_MAGICNUMBER || (magic & ZSTD_MAGIC_SKIPPABLE_MASK) == ZSTD_MAGIC_SKIPPABLE_START) {
        input = std::make_unique<ZstdInput>(std::move(input));
    }
    return input;
}

}  // namespace bowline::dataplane
