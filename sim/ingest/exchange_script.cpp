#include "sim/ingest/exchange_script.hpp"

#include <string_view>

#include <fmt/core.h>

#include "protocol/letter_case.hpp"
#include "protocol/settings_text.hpp"
#include "sim/scenario/lexer.hpp"

namespace bowline::sim {

ExchangeScript parse_exchange_script(LineReader& in) {
    const auto number = [&in](std::string_view what, std::uint64_t least, std::uint64_t most) {
        const std::uint64_t value = in.number(what, least);
        if (value > most) {
            in.fail(fmt::format("{} must be at most {}, not {}", what, most, value));
        }
        return value;
    };
    ExchangeScript script{.datagrams = number("the number of datagrams", 1, ExchangeScript::kDatagramsMax)};
    while (!in.done() && !in.failed()) {
        if (in.take("requests")) {
            script.answers_requests = true;
            continue;
        }
        const std::string key = protocol::lower_case(in.next());
        in.keyword("=");
        if (key == "size") {
            script.size = number(key, ExchangeScript::kBytesMin, ExchangeScript::kBytesMax);
        } else if (key == "session" || key == "lose") {
            (key == "lose" ? script.lose : script.session) = number(key, 0, ExchangeScript::kDatagramsMax);
        } else if (key == "loss_percent") {
            script.loss = number(key, 0, 100);
        } else if (key == "every" || key == "lag") {
            (key == "lag" ? script.lag : script.every) = in.duration(key);
        } else {
            in.fail_unknown("key", key, {"size", "session", "lose", "loss_percent", "every", "lag", "requests"});
        }
    }
    if (script.every > protocol::Duration::s(60)) {
        in.fail("'every' must be at most 60s");
    }
    return script;
}

std::string format(const ExchangeScript& script) {
    return fmt::format("{} size={} session={} lose={} loss_percent={} every={} lag={}{}", script.datagrams, script.size,
                       script.session, script.lose, script.loss, protocol::format_duration(script.every),
                       protocol::format_duration(script.lag), script.answers_requests ? " requests" : "");
}

}  // namespace bowline::sim
