#include "dataplane/capture/capture.hpp"

#include <atomic>
#include <chrono>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>
#include <thread>
#include <vector>

#include <gtest/gtest.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "protocol/wire/header.hpp"

namespace bowline::dataplane {
namespace {

/// What the tests need of a pcapng file (draft-ietf-opsawg-pcapng §4.2, §4.3).
struct CaptureContents {
    struct Copy {
        std::uint64_t time_ns;
        std::string bytes;
        std::uint32_t flags;
    };
    std::vector<std::string> interfaces;  ///< whole blocks
    std::vector<Copy> copies;

    explicit CaptureContents(const std::string& path) {
        std::ifstream file(path, std::ios::binary);
        const std::string all(std::istreambuf_iterator<char>(file), {});
        const auto word = [&](std::size_t at) {
            std::uint32_t value = 0;
            std::memcpy(&value, &all.at(at + 3) - 3, sizeof value);
            return value;
        };
        for (std::size_t at = 0; at < all.size() && word(at + 4) != 0; at += word(at + 4)) {
            EXPECT_EQ(word(at + word(at + 4) - 4), word(at + 4));
            if (word(at) == 1) {
                interfaces.push_back(all.substr(at, word(at + 4)));
            } else if (word(at) == 6) {
                const std::size_t options = at + 28 + (word(at + 20) + 3) / 4 * 4;
                EXPECT_EQ(word(options), 0x0004'0002U);
                copies.push_back({std::uint64_t{word(at + 12)} << 32U | word(at + 16),
                                  all.substr(at + 28, word(at + 20)), word(options + 4)});
            }
        }
    }
};

std::uint64_t wall_clock_ns() {
    return static_cast<std::uint64_t>(
        std::chrono::nanoseconds(std::chrono::system_clock::now().time_since_epoch()).count());
}

/// A Bowline packet from 10.0.0.`from` to 10.0.0.`to`, without checksums.
std::string bowline_frame(char from, char to, protocol::wire::Type type) {
    std::string frame(42 + protocol::wire::kHeaderBytes, '\0');
    frame[12] = 0x08;
    frame[14] = 0x45;
    frame[17] = static_cast<char>(frame.size() - 14);
    frame[23] = 17;
    frame[26] = frame[30] = 10;
    frame[29] = from;
    frame[33] = to;
    frame[39] = static_cast<char>(frame.size() - 34);
    frame[42 + protocol::wire::offset::kType] = static_cast<char>(type);
    return frame;
}

class Capturing : public testing::Test {
protected:
    void TearDown() override { std::filesystem::remove(path); }

    Result<std::unique_ptr<Capture>> start(const CaptureOptions& options) {
        const auto set_tap = [this](FrameTap* to) {
            shown = to;
            return Result<void>();
        };
        return Capture::start(tap, set_tap, options);
    }
    void pass(const std::string& frame, bool outgoing = false) {
        tap.on_frame(std::as_bytes(std::span(frame)), outgoing);
    }
    static void await_end(const Capture& capture) {
        while (capture.running()) {
            std::this_thread::sleep_for(std::chrono::milliseconds(1));
        }
    }

    std::string path = std::filesystem::temp_directory_path() / ("bowline-capture-" + std::to_string(getpid()));
    CaptureTap tap;
    std::atomic<FrameTap*> shown{nullptr};
};

TEST_F(Capturing, AFrameHasItsBytesItsDirectionAndTheTimeOfTheWallClock) {
    pass("before the capture");
    const auto capture = start({.path = path});
    ASSERT_TRUE(capture) << capture.error().message;
    EXPECT_EQ(shown, &tap);
    const std::vector<std::string> frames = {std::string(61, 'a'), std::string(65'549, 'b'), std::string(64, 'c')};
    std::vector<std::uint64_t> times = {wall_clock_ns()};
    for (std::size_t i = 0; i < frames.size(); ++i) {
        pass(frames[i], i == 1);
        times.push_back(wall_clock_ns());
    }
    EXPECT_EQ((*capture)->stop().packets, frames.size());
    EXPECT_EQ(shown, nullptr);
    pass("after the capture");

    const CaptureContents file(path);
    ASSERT_EQ(file.interfaces.size(), 1U);
    EXPECT_NE(file.interfaces[0].find(std::string_view("\x09\0\x01\0\x09", 5)), std::string::npos) << "nanoseconds";
    ASSERT_EQ(file.copies.size(), frames.size());
    for (std::size_t i = 0; i < frames.size(); ++i) {
        EXPECT_EQ(file.copies[i].bytes, frames[i]);
        EXPECT_EQ(file.copies[i].flags, i == 1 ? 2U : 1U);
        EXPECT_GE(file.copies[i].time_ns, times[i]);
        EXPECT_LE(file.copies[i].time_ns, times[i + 1]);
    }
}

TEST_F(Capturing, TakesOnlyThePeersFramesOfTheTypes) {
    using protocol::wire::Type;
    const CaptureFilter filter{.peer_ip = *protocol::wire::IpAddress::parse("10.0.0.2"),
                               .types = 1U << static_cast<unsigned>(Type::ack)};
    const auto capture = start({.path = path, .filter = filter});
    ASSERT_TRUE(capture) << capture.error().message;
    for (const std::string& frame : {bowline_frame(1, 2, Type::ack), bowline_frame(1, 3, Type::ack),
                                     bowline_frame(2, 1, Type::data), bowline_frame(2, 1, Type::ack)}) {
        pass(frame);
        pass(frame.substr(0, 40));
    }
    EXPECT_EQ((*capture)->stop().missed, 0U);
    const CaptureContents file(path);
    ASSERT_EQ(file.copies.size(), 2U);
    EXPECT_EQ(file.copies[0].bytes, bowline_frame(1, 2, Type::ack));
    EXPECT_EQ(file.copies[1].bytes, bowline_frame(2, 1, Type::ack));
}

TEST_F(Capturing, EveryFrameIsWrittenOrCountedAsMissed) {
    const auto capture = start({.path = path, .queue_bytes = 4096});
    ASSERT_TRUE(capture) << capture.error().message;
    pass(std::string(5000, 'x'));
    const auto flood = [this] {
        for (int i = 0; i < 1000; ++i) {
            pass(std::string(200, 'y'));
        }
    };
    std::thread other(flood);
    flood();
    other.join();
    const CaptureFigures figures = (*capture)->stop();
    EXPECT_GE(figures.missed, 1U);
    EXPECT_EQ(figures.packets + figures.missed, 2001U);
    EXPECT_EQ(CaptureContents(path).copies.size(), figures.packets);
}

TEST_F(Capturing, CapturesComeAndGoWhileWorkersAreInTheTap) {
    const auto flood = [this](const std::stop_token& stop) {
        while (!stop.stop_requested()) {
            pass(std::string(300, 'z'));
        }
    };
    const std::jthread workers[] = {std::jthread(flood), std::jthread(flood)};
    for (int round = 0; round < 10; ++round) {
        const auto capture = start({.path = path, .queue_bytes = 1U << 14U});
        ASSERT_TRUE(capture) << capture.error().message;
        while ((*capture)->figures().packets == 0) {
            std::this_thread::yield();
        }
        const CaptureFigures figures = (*capture)->stop();
        EXPECT_EQ(CaptureContents(path).copies.size(), figures.packets);
    }
}

TEST_F(Capturing, EndsWhenNobodyAsksForItsFigures) {
    const auto capture = start({.path = path, .lease = std::chrono::milliseconds(1)});
    ASSERT_TRUE(capture) << capture.error().message;
    await_end(**capture);
    EXPECT_EQ(shown, nullptr);
    EXPECT_EQ((*capture)->figures().failure, "");
}

TEST_F(Capturing, AFileAtItsLimitEndsItAndNamesTheLimit) {
    const auto capture = start({.path = path});
    ASSERT_TRUE(capture) << capture.error().message;
    rlimit was{};
    ASSERT_EQ(getrlimit(RLIMIT_FSIZE, &was), 0);
    const rlimit low{1000, was.rlim_max};
    ASSERT_EQ(setrlimit(RLIMIT_FSIZE, &low), 0);
    pass(std::string(2000, 'x'));
    await_end(**capture);
    setrlimit(RLIMIT_FSIZE, &was);
    EXPECT_EQ((*capture)->figures().failure, "File too large: raise the node's limit (ulimit -f)");
    EXPECT_EQ((*capture)->figures().packets, 0U);
    EXPECT_EQ(shown, nullptr);
}

TEST_F(Capturing, RefusesWhatItCannotWriteAndSaysWhy) {
    const auto refusal = [this](const std::string& to) {
        const auto capture = start({.path = to});
        EXPECT_EQ(shown, nullptr);
        return capture ? "" : capture.error().message;
    };
    EXPECT_EQ(refusal("/dev/full"), "cannot write '/dev/full': No space left on device");
    ASSERT_EQ(mkfifo(path.c_str(), 0600), 0);
    EXPECT_EQ(refusal(path), "cannot write '" + path + "': it is a pipe or a link, and no file");
    std::filesystem::remove(path);
    std::filesystem::create_symlink(path + ".elsewhere", path);
    EXPECT_EQ(refusal(path), "cannot write '" + path + "': it is a pipe or a link, and no file");
}

TEST_F(Capturing, ATapThatIsRefusedIsTakenAwayFromThoseWhoHaveIt) {
    const auto refuse = [this](FrameTap* to) {
        shown = to;
        return Result<void>(Error{Error::Kind::system, "no callbacks"});
    };
    const auto capture = Capture::start(tap, refuse, {.path = path});
    ASSERT_FALSE(capture);
    EXPECT_EQ(capture.error().message, "no callbacks");
    EXPECT_EQ(shown, nullptr);
    pass("into a closed tap");
}

}  // namespace
}  // namespace bowline::dataplane
