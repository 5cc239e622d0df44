#include "address_drills.hpp"

#include <cstdint>

#include "named_bench.hpp"

namespace bowline::control::test {

namespace {

/// A node on a wildcard whose peer has asked 10.0.0.1.
struct AskedNode : Bench {
    AskedNode() : Bench(kernel_node("m"), {{.name = name("a"), .ip = ip("10.0.0.2"), .static_mac = {}}}) {
        controller().start(now);
        run_for(Duration());
        tag = associate(kA, hello_of(kA, 77, 1, 5), via_kernel("10.0.0.2", "10.0.0.1"));
    }
    /// Empty if the worker sends from `source`.
    std::string sends_from(const std::string& source, const char* when) {
        run_for(Duration());
        const std::string found = said(Command::Kind::set_endpoints).back()->endpoints.src_ip.to_string();
        return found == source ? "" : "packets leave from " + found + ", not " + source + ", " + when + ". ";
    }

    std::uint32_t tag = 0;
};

}  // namespace

std::string drill_unproved_hello() {
    AskedNode bench;
    bench.notice(Notice::Kind::frame, Bench::hello_frame(wire::Type::hello, bench.hello_of(kA, 78, 1, 6),
                                                         bench.via_kernel("10.0.0.2", "10.0.9.1")));
    std::string failure = bench.sends_from("10.0.0.1", "after a mere HELLO");
    if (bench.sent(wire::Type::hello_ack).back()->parsed.src_ip != ip("10.0.9.1")) {
        failure += "the answer does not leave from the address that was asked. ";
    }
    bench.notice(Notice::Kind::associated, kA, bench.said(Command::Kind::expect).back()->association.local_tag);
    return failure + bench.sends_from("10.0.9.1", "after its handshake");
}

std::string drill_source_while_down() {
    AskedNode bench;
    for (int i = 0; i < 300; ++i) {
        bench.activity(kA).last_sent_ns = bench.now.ns();
        bench.run_for(Duration::ms(10));
    }
    std::string failure = bench.sends_from("0.0.0.0", "while the peer is silent");
    bench.activity(kA).last_heard_ns = bench.now.ns();
    bench.notice(Notice::Kind::heard, kA);
    failure += bench.sends_from("10.0.0.1", "when it is heard again");
    bench.notice(
        Notice::Kind::close,
        Bench::close_frame(wire::CloseReason::orderly_stop, 0, bench.tag, bench.via_kernel("10.0.0.2", "10.0.0.1")),
        kA);
    return failure + bench.sends_from("0.0.0.0", "after it has stopped");
}

std::string drill_heard_from_the_old_address() {
    NamedBench bench({named("a", "web")});
    bench.dns["web"] = {"10.0.0.2", "10.0.0.3"};
    bench.pass(Duration::ms(10));
    bench.meet(kA, "10.0.0.2");
    bench.pass(Duration::s(1), kA);
    for (int i = 0; i < 500 && bench.where(kA) == "10.0.0.2"; ++i) bench.pass(Duration::ms(10));
    if (bench.where(kA) != "10.0.0.3") return "the second address is not tried";
    bench.activity(kA).last_heard_ns = bench.now.ns();
    bench.notice(Notice::Kind::heard, kA);
    for (int i = 0; i < 1000 && bench.where(kA) == "10.0.0.3"; ++i) bench.pass(Duration::ms(10), kA);
    return bench.where(kA) == "10.0.0.2" ? "" : "the peer stays at an address where nobody answers";
}

}  // namespace bowline::control::test
