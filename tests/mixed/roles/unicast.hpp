#pragma once

#include "tests/mixed/oracle/unicast_ledger.hpp"

namespace bowline::mixed {

/// Sends a ledger's messages through a Peer.
class UnicastSender : public Role {
public:
    UnicastSender(Process& process, UnicastLedger& ledger, Pace& pace)
        : process_(process), ledger_(ledger), pace_(pace), peer_(must(process.engine().peer(ledger.to))) {}
    ~UnicastSender() override { ledger_.on_sender_ended(); }

    void on_event(const Event& event) override {
        if (event.kind == Event::Kind::undelivered && event.peer == peer_) {
            ledger_.on_report(event.first, event.last, event.certainty);
        }
    }
    void step() override {
        ledger_.on_handled(peer_.status().handled);
        pace_.attempt(process_, [this] { return send(); });
    }
    void on_stopped() override { ledger_.on_sender_stopped(); }

protected:
    /// Returns whether the message was accepted.
    virtual bool send() { return ledger_.on_send(peer_.send(ledger_.next_payload(0))); }

    Process& process_;
    UnicastLedger& ledger_;
    Pace& pace_;
    Peer peer_;
};

/// Receives a ledger's messages. It also checks that the sender's numbers are consecutive, apart from `gap` events.
class UnicastReceiver : public Role {
public:
    UnicastReceiver(Process& /*process*/, UnicastLedger& ledger, Feature& feature)
        : ledger_(ledger), feature_(feature) {}

    void on_message(const Message& message) override {
        if (message.topic().empty()) {
            ledger_.on_message(message);
            advance(message.peer(), message.number(), message.number());
        }
    }
    void on_event(const Event& event) override {
        if (event.kind == Event::Kind::gap) {
            advance(event.peer, event.first, event.last);
        } else if (event.restarted() && event.peer.name() == ledger_.from) {
            next_.reset();
        }
    }

private:
    void advance(Peer peer, std::uint64_t first, std::uint64_t last) {
        if (peer.name() != ledger_.from) {
            return;
        }
        if (next_ && first != *next_) {
            feature_.fail(Rule::delivery, "a receiver's numbers are not consecutive",
                          text(ledger_.to, " gets ", first, " from ", ledger_.from, " instead of ", *next_));
        }
        next_ = last + 1;
    }

    UnicastLedger& ledger_;
    Feature& feature_;
    std::optional<std::uint64_t> next_;  ///< a receiver may join at any number
};

}  // namespace bowline::mixed
