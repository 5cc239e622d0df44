// A client sends requests to a server. Each gets one callback, and the server acts on each at most once and in order.
// It never acts on one that the client was told is safe to send again (bowline/request.hpp).
#include <set>

#include "bowline/request.hpp"
#include "tests/mixed/frame/feature.hpp"

namespace bowline::mixed {
namespace {

struct RequestsFeature : Feature {
    explicit RequestsFeature(Run& its_run);

    void check_end() override {
        for (const std::uint64_t id : undelivered) {
            if (served.contains(id)) {
                fail(Rule::delivery, "an undelivered request was served", text("request ", id));
            }
        }
    }

    std::vector<std::string> nodes = random.shuffled(run.plan().nodes);
    std::string client = nodes[0];
    std::string server = nodes[1];
    Flow& flow = add_flow({.name = "replies", .from = server, .to = client, .links = 2});
    Pace pace{random.split(), 120ms, 3};
    std::uint64_t last_id = 0;
    std::set<std::uint64_t> served;
    std::set<std::uint64_t> undelivered;
    std::uint64_t& answered = counter("answered");
    std::uint64_t& unanswered = counter("ended without an answer");
};

class RequestClient : public Role {
public:
    RequestClient(Process& process, RequestsFeature& feature) : process_(process), feature_(feature) {}
    ~RequestClient() override { feature_.flow.forget(1, feature_.last_id); }

    void on_message(const Message& message) override { requests_.on_message(message); }
    void on_event(const Event& event) override { requests_.on_event(event); }
    void step() override {
        requests_.expire();
        while (feature_.pace.is_due(process_)) {
            send(++feature_.last_id);
        }
        if (requests_.open() != 0) {
            process_.wake_at(feature_.run.now() + requests_.time_left());
        }
    }

private:
    void send(std::uint64_t id) {
        const Peer server = must(process_.engine().peer(feature_.server));
        feature_.flow.on_sent(id);
        if (requests_.send(server, make_payload("request", id), 2 * kSuspectAfter,
                           [this, id](const Reply& reply) { on_reply(id, reply); })) {
            open_.insert(id);
        } else {
            feature_.undelivered.insert(id);
            feature_.flow.on_lost(id);
        }
    }

    void on_reply(std::uint64_t id, const Reply& reply) {
        if (open_.erase(id) == 0) {
            feature_.fail(Rule::delivery, "a request has a second callback", text("request ", id));
        }
        if (!reply) {
            if (reply.certainty == Certainty::undelivered) {
                feature_.undelivered.insert(id);
            }
            ++feature_.unanswered;
            return feature_.flow.on_lost(id);
        }
        if (payload_id("reply", as_text(reply.bytes)) != id) {
            feature_.fail(Rule::delivery, "a request has the reply to another", text("request ", id));
        }
        ++feature_.answered;
        feature_.flow.on_delivered(id);
    }

    Process& process_;
    RequestsFeature& feature_;
    Requests requests_;
    std::set<std::uint64_t> open_;
};

class RequestServer : public Role {
public:
    RequestServer(Process& /*process*/, RequestsFeature& feature) : feature_(feature) {}

    void on_message(const Message& message) override {
        const std::optional<Request> request = Request::from(message);
        if (!request) {
            return;
        }
        const std::uint64_t id = payload_id("request", as_text(request->bytes)).value();
        if (!feature_.served.empty() && id <= *feature_.served.rbegin()) {
            feature_.fail(Rule::delivery, "a request is repeated or out of order", text("request ", id));
        }
        feature_.served.insert(id);
        request->answer(make_payload("reply", id, id % 8 == 0 ? 2000 : 40));
    }

private:
    RequestsFeature& feature_;
};

RequestsFeature::RequestsFeature(Run& its_run) : Feature(its_run, "requests") {
    run.node(client).add_role<RequestClient>(*this);
    run.node(server).add_role<RequestServer>(*this);
}

}  // namespace

std::unique_ptr<Feature> make_requests(Run& run) { return std::make_unique<RequestsFeature>(run); }

}  // namespace bowline::mixed
