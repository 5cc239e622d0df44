#include "engine/ingest/capture_thread.hpp"

#include <algorithm>
#include <cerrno>
#include <new>
#include <optional>
#include <utility>

#include <fmt/format.h>
#include <sys/eventfd.h>

#include "dataplane/capture/capture_timeline.hpp"
#include "dataplane/capture/merged_source.hpp"
#include "os/threads.hpp"
#include "protocol/check.hpp"
#include "protocol/printable.hpp"

namespace bowline::engine {

Result<IngestCapture> open_ingest_capture(std::span<const std::string> names,
                                          std::vector<dataplane::CaptureFile>& pipes) {
    const Result<std::vector<dataplane::CaptureFile>> files = dataplane::find_capture_files(names);
    BOWLINE_TRY(files);
    for (const dataplane::CaptureFile& file : *files) {
        if (!file.is_pipe) {
            continue;
        }
        if (std::ranges::count(pipes, file.id, &dataplane::CaptureFile::id) != 0) {
            return dataplane::capture_error(file.name,
                                            "another ingest reads this pipe too: give both the same 'capture'");
        }
        pipes.push_back(file);
    }
    auto wait = std::make_unique<dataplane::PipeWait>();
    wait->stop = os::Descriptor(::eventfd(0, EFD_CLOEXEC));
    if (!wait->stop) {
        return dataplane::capture_error(names.front(), os::explain_errno(errno));
    }
    Result<std::unique_ptr<dataplane::PacketSource>> source = dataplane::open_merged(*files, *wait);
    BOWLINE_TRY(source);
    return IngestCapture{std::move(wait), {names.front(), *std::move(source)}};
}

Result<void> check_ingest_capture(std::span<const std::string> names) {
    const Result<std::vector<dataplane::CaptureFile>> files = dataplane::find_capture_files(names);
    return files ? dataplane::check_capture_files(*files) : files.error();
}

CaptureThread::CaptureThread(Setup setup, topics::CapturePlayer& player) : setup_(std::move(setup)), player_(player) {
    setup_.capture.wait->on_silent = [this](const std::string& name) {
        setup_.log(control::LogLevel::warning,
                   fmt::format("the capture '{}' has brought nothing yet: check the program that writes to this pipe",
                               protocol::printable(name)));
    };
    thread_ = os::start_thread([this] {
        try {
            if (const Result<void> ending = read_all(); !is_ending_) {
                give_verdicts(ending);
            }
        } catch (const std::bad_alloc&) {
            std::ranges::fill(player_.failures(), "no memory");
            setup_.log(control::LogLevel::error, "no memory");
        }
        if (!is_ending_) {
            player_.end();
            setup_.wake();
        }
    });
    player_.on_room = [this] { room_.ring(); };
}

CaptureThread::~CaptureThread() {
    is_ending_ = true;
    room_.ring();
    ::eventfd_write(setup_.capture.wait->stop.get(), 1);
    thread_.join();
    player_.on_room = [] {};
}

topics::CapturePlayer::Captured* CaptureThread::await_room() {
    topics::CapturePlayer::Captured* slot = player_.queue().try_claim();
    while (slot == nullptr && !is_ending_) {
        room_.arm();
        if (slot = player_.queue().try_claim(); slot == nullptr && !is_ending_) {
            room_.sleep(protocol::Duration::s(1));
        }
    }
    return slot;
}

Result<void> CaptureThread::read_all() {
    // Its pipes are closed on return, so that their writers do not wait for a reader that has failed.
    dataplane::CaptureReader reader = std::move(setup_.capture.reader);
    dataplane::CaptureTimeline timeline(protocol::Duration::s(86'400).ns());
    const dataplane::OnPartial on_partial = std::bind_front(&CaptureAudit::count, &setup_.audit);
    while (!is_ending_) {
        const Result<std::optional<dataplane::CaptureReader::Datagram>> read = reader.next(on_partial);
        BOWLINE_TRY(read);
        if (!read->has_value()) {
            break;
        }
        const auto& [time_ns, payload, flow] = **read;
        const std::uint16_t line = setup_.audit.count(flow, dataplane::PacketSkip::none);
        if (line == dataplane::ingest::LineTable::kNoLine) {
            continue;
        }
        setup_.audit.check_format(line, payload);
        if (topics::CapturePlayer::Captured* const slot = await_room()) {
            slot->stamp_ns = time_ns;
            slot->at = protocol::Time::at_ns(timeline.due(time_ns));
            slot->size = static_cast<std::uint32_t>(payload.size());
            slot->line = line;
            std::copy_n(payload.data(), std::min(payload.size(), slot->bytes.size()), slot->bytes.data());
            player_.queue().publish();
            setup_.wake();
        }
    }
    return {};
}

void CaptureThread::give_verdicts(const Result<void>& ending) {
    auto failure = player_.failures().begin();
    for (const topics::Ingest* const ingest : player_.ingests()) {
        CaptureAudit::Verdict verdict = setup_.audit.judge(*ingest, ending);
        const std::string topic = ingest->figures(protocol::Time()).topic;
        if (!verdict.failure.empty()) {
            setup_.log(control::LogLevel::error, fmt::format("ingest '{}' has failed: {}", topic, verdict.failure));
        }
        for (const std::string& line : verdict.absent_lines) {
            setup_.log(control::LogLevel::warning,
                       fmt::format("ingest '{}': the capture has no datagram for the line {}: add its file to "
                                   "'capture', or leave the line out",
                                   topic, line));
        }
        *failure++ = std::move(verdict.failure);
    }
}

}  // namespace bowline::engine
