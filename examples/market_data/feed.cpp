// Publishes ITCH from a file or from an exchange on one topic, with each message's symbol as its message key.
#include <cerrno>
#include <chrono>
#include <cinttypes>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <cstring>
#include <fstream>
#include <stdexcept>
#include <string>
#include <string_view>

#include "bowline/bowline.hpp"
#include "decoder.hpp"
#include "itch.hpp"
#include "market.hpp"
#include "mold.hpp"

namespace {

/// Closing a topic does not wait for a screen that counts as down, so that one would never hear of the day's end. A
/// busy machine can pause a process for longer than the default of one second. One that dies is still noticed at once.
bowline::Config feed_config(const std::string& device) {
    bowline::Config config{.name = "feed", .device = device};
    config.set_suspect_after(std::chrono::minutes(1));
    return config;
}

class Feed {
public:
    explicit Feed(const std::string& device)
        : engine_(value_of(bowline::Engine::start(feed_config(device)))),
          // The feed waits for the strategy, which needs every message of its symbols. It never waits for a screen.
          topic_(value_of(engine_.publish(
              kTopic, {.hold_for = {"strategy"}, .keys_max = 65'536, .keyed_message_max = 128, .timestamps = true}))) {}

    void await_subscribers(std::uint64_t count) {
        while (topic_.subscribers().size() < count) {
            poll(std::chrono::milliseconds(100));
        }
    }

    void publish(const Summary& summary, std::string_view message) {
        bytes_.resize(sizeof summary);
        std::memcpy(bytes_.data(), &summary, sizeof summary);
        bytes_ += message;
        // A system event has no message key, so every subscriber gets it.
        const std::string_view symbol = summary.symbol.data();
        for (;;) {
            const bowline::SendResult sent =
                symbol.empty() ? topic_.send(bytes_) : topic_.send_keyed(bowline::symbol_key(symbol), bytes_);
            if (sent) {
                return;
            }
            if (sent.status != bowline::SendStatus::back_pressured) {
                throw std::runtime_error("cannot publish: " + topic_.explain(sent.status, bytes_.size()));
            }
            poll(std::chrono::milliseconds(100));
        }
    }

    void poll_until(Clock::time_point time) {
        for (poll({}); Clock::now() < time;) {
            poll(std::chrono::microseconds(200));
        }
    }

    /// Returns when the subscribers have had the rest, and a `topic_ended` event.
    void close() {
        if (const bowline::Result<void> closing = topic_.close(); !closing) {
            throw std::runtime_error(closing.error().message);
        }
        while (!is_closed_) {
            poll(std::chrono::milliseconds(100));
        }
    }

private:
    void poll(std::chrono::nanoseconds sleep) {
        if (sleep.count() != 0) {
            value_of(engine_.wait(sleep));
        }
        engine_.poll([](const bowline::Message&) {},
                     [this](const bowline::Event& event) {
                         is_closed_ = is_closed_ || event.kind == bowline::Event::Kind::topic_closed;
                     });
    }

    bowline::Engine engine_;
    bowline::Publisher topic_;
    std::string bytes_;
    bool is_closed_ = false;
};

/// Takes the datagrams of an ingest apart. The ingest has put them in order, and has checked their lengths.
class Session {
public:
    explicit Session(Feed& market) : market_(market) {}

    void on_datagram(const bowline::Message& message) {
        if (message.topic().empty()) {
            return;  // any node can send to this one
        }
        std::string_view rest = message.text();
        const std::uint64_t first = itch::number(rest, mold::kNumber);
        const std::uint64_t count = itch::number(rest, mold::kCount);
        has_ended = has_ended || count == mold::kEndOfSession;
        rest.remove_prefix(mold::kHeaderBytes);
        for (std::uint64_t number = first; number < first + count && !has_ended; ++number) {
            const std::string_view one = rest.substr(2, itch::number(rest, {0, 2}));
            rest.remove_prefix(2 + one.size());
            if (number >= next_) {  // a datagram may overlap the one before
                next_ = number + 1;
                publish(one);
            }
        }
    }

    /// A real feed handler would ask the exchange for the missing messages, or for a snapshot.
    static void on_event(const bowline::Event& event) {
        using Kind = bowline::Event::Kind;
        if (event.kind == Kind::ingest_gap || event.kind == Kind::ingest_restarted || event.kind == Kind::topic_gap) {
            throw std::runtime_error(std::string(event.name()) + " " + std::to_string(event.first) + " " +
                                     std::to_string(event.last) + ": the order book would be wrong from here on");
        }
    }

    bool has_ended = false;
    std::uint64_t published = 0;

private:
    void publish(std::string_view message) {
        const bool is_itch = !message.empty() && itch::size_of(message.front()) == message.size();
        const Summary* const summary = is_itch ? decoder_.apply(message) : nullptr;
        if (summary == nullptr) {
            throw std::runtime_error("message " + std::to_string(next_ - 1) +
                                     " is not ITCH 5.0 of a known stock; start this program before the day begins");
        }
        market_.publish(*summary, message);
        ++published;
    }

    Feed& market_;
    Decoder decoder_;
    std::uint64_t next_ = 0;
};

}  // namespace

void feed(const std::string& device, const std::string& path, std::uint64_t subscribers, std::uint64_t rate) {
    std::ifstream file(path == "-" ? "/dev/stdin" : path, std::ios::binary);
    if (!file) {
        throw std::runtime_error(path + ": " + std::strerror(errno));
    }
    itch::Reader reader(file, path);
    std::string_view message = reader.next();  // a wrong file fails before anybody waits
    Feed market(device);
    market.await_subscribers(subscribers);

    Decoder decoder;
    std::uint64_t count = 0;
    for (const Clock::time_point start = Clock::now(); !message.empty(); message = reader.next()) {
        const Summary* const summary = decoder.apply(message);
        if (summary == nullptr) {
            reader.fail("no stock directory message has named this stock; the file must begin with the day");
        }
        market.publish(*summary, message);
        if (++count % 100 == 0) {
            market.poll_until(start + std::chrono::microseconds(rate == 0 ? 0 : count * 1'000'000 / rate));
        }
    }
    market.close();
    std::printf("published %" PRIu64 " messages\n", count);
}

void live(const std::string& device, const std::string& path, std::uint64_t subscribers) {
    const bowline::Config config = value_of(bowline::Config::load(path));
    if (config.ingests.size() != 1 || config.ingests.front().format != "moldudp64") {
        throw std::runtime_error(path + ": it must have one [[ingest]], with the format moldudp64");
    }
    Feed market(device);
    market.await_subscribers(subscribers);

    // A second engine has the exchange's network, and reads its own ingest like any other topic.
    bowline::Engine engine = value_of(bowline::Engine::start(config));
    value_of(engine.subscribe(config.ingests.front().topic));
    std::puts("listening");
    std::fflush(stdout);
    Session session(market);
    while (!session.has_ended) {
        value_of(engine.wait(std::chrono::milliseconds(1)));
        engine.poll([&session](const bowline::Message& message) { session.on_datagram(message); },
                    [&session](const bowline::Event& event) {
                        Session::on_event(event);
                        session.has_ended =
                            session.has_ended || event.kind == bowline::Event::Kind::topic_ended;  // of a capture
                    });
        market.poll_until({});
    }
    market.close();
    std::printf("published %" PRIu64 " messages\n", session.published);
}
