#include "testing/etcd.hpp"

#include <algorithm>
#include <optional>
#include <span>
#include <utility>

#include "engine/errors.hpp"
#include "engine/replicas/record_json.hpp"

namespace bowline::simulated {

namespace {

constexpr const char* kCutOff = "the simulated etcd cannot be reached";

class Records final : public engine::RecordStore {
public:
    Records(sim::SimRecordStore& store, Etcd::IsConnected is_connected)
        : store_(store), is_connected_(std::move(is_connected)) {}

    Outcomes read(std::span<const std::string> topics) override {
        Outcomes outcomes;
        for (const std::string& topic : topics) {
            outcomes.push_back(ask({topic}));
        }
        return outcomes;
    }
    Outcomes swap(std::span<const Swap> swaps) override {
        Outcomes outcomes;
        for (const Swap& it : swaps) {
            outcomes.push_back(ask({it.topic, engine::read_record(it.wanted), it.revision}));
        }
        return outcomes;
    }
    Outcomes try_write(std::span<const std::string> topics) override { return read(topics); }
    [[nodiscard]] std::string place_of(const std::string& topic) const override {
        return "the simulated record of " + topic;
    }

private:
    Result<Stored> ask(const topics::replicas::StoreRequest& request) {
        if (!is_connected_()) {
            return engine::system_error(kCutOff);
        }
        const topics::replicas::StoreAnswer answer = store_.apply(request);
        return Stored{answer.record ? engine::write_record(request.topic, *answer.record) : "", answer.revision};
    }

    sim::SimRecordStore& store_;
    Etcd::IsConnected is_connected_;
};

}  // namespace

class Etcd::Client final : public engine::MemberStore {
public:
    Client(Etcd& etcd, const Config& config, control::MemberEntry self, std::function<void()> has_entries,
           IsConnected is_connected)
        : etcd_(etcd),
          cluster_(config.cluster),
          lease_(Duration::ns(config.etcd_lease_ns)),
          self_(std::move(self)),
          has_entries_(std::move(has_entries)),
          is_connected_(std::move(is_connected)) {}

    Result<void> start() override {
        etcd_.clients_.push_back(this);
        etcd_.refresh();
        return {};
    }
    void stop() override {
        if (std::erase(etcd_.clients_, this) != 0) {
            is_connected_() ? void(etcd_.entries_.erase(self_.name)) : keep_entry();
            etcd_.refresh();
        }
        is_connected_ = [] { return false; };  // a stopped engine may outlive its node
    }
    void publish_key(const protocol::PublicKey& key) override { self_.public_key = key; }
    void set_peers(control::Registration::Peers /*peers*/) override {}  // only rivals need that, and a world has none
    std::optional<std::vector<control::MemberEntry>> take_entries() override {
        return std::exchange(is_news_, false) ? std::optional(seen_) : std::nullopt;
    }
    [[nodiscard]] engine::etcd::Status status() const override {
        return {.cluster = cluster_,
                .endpoint = "simulated",
                .trouble = is_connected_() ? "" : kCutOff,
                .conflict = {},
                .connected = is_connected_(),
                .revision = static_cast<std::uint64_t>(etcd_.revision_)};
    }

    /// Writes the node's entry, or lets its lease run out.
    void keep_entry() {
        const auto entry = etcd_.entries_.find(self_.name);
        const bool is_own = entry != etcd_.entries_.end() && entry->second.member.incarnation == self_.incarnation;
        if (is_connected_()) {
            self_.modified = self_.created = is_own ? self_.created : ++etcd_.revision_;
            etcd_.entries_[self_.name] = {self_, cluster_};
        } else if (is_own && entry->second.expires_at.is_never()) {
            entry->second.expires_at = etcd_.scheduler_.now() + lease_;
            etcd_.scheduler_.call_at(entry->second.expires_at, [&etcd = etcd_] { etcd.refresh(); });
        }
    }
    void expect(const std::string& node, const control::MemberEntry& peer) {
        if (node == self_.name && expected_.try_emplace(peer.name, peer).second) {
            read_entries();
        }
    }
    void read_entries() {
        std::vector<control::MemberEntry> entries;
        for (const auto& [name, entry] : etcd_.entries_) {
            if (entry.cluster == cluster_) {
                entries.push_back(entry.member);
            }
        }
        entries = is_connected_() ? entries : seen_;
        for (const auto& [name, entry] : expected_) {
            if (std::ranges::count(entries, name, &control::MemberEntry::name) == 0) {
                entries.push_back(entry);
            }
        }
        if (entries != seen_) {
            seen_ = std::move(entries);
            if (!std::exchange(is_news_, true)) {
                has_entries_();
            }
        }
    }

private:
    Etcd& etcd_;
    const std::string cluster_;
    const Duration lease_;
    control::MemberEntry self_;
    const std::function<void()> has_entries_;
    IsConnected is_connected_;
    std::vector<control::MemberEntry> seen_;
    std::map<std::string, control::MemberEntry> expected_;
    bool is_news_ = false;
};

std::unique_ptr<engine::RecordStore> Etcd::open_records(const Config& config, IsConnected is_connected) {
    return std::make_unique<Records>(records_[config.cluster], std::move(is_connected));
}

std::unique_ptr<engine::MemberStore> Etcd::open_members(const Config& config, control::MemberEntry self,
                                                        std::function<void()> has_entries, IsConnected is_connected) {
    return std::make_unique<Client>(*this, config, std::move(self), std::move(has_entries), std::move(is_connected));
}

void Etcd::expect(const std::string& node, const control::MemberEntry& peer) {
    for (Client* const client : clients_) {
        client->expect(node, peer);
    }
}

void Etcd::refresh() {
    std::erase_if(entries_, [this](const auto& entry) { return entry.second.expires_at <= scheduler_.now(); });
    for (Client* const client : clients_) {
        client->keep_entry();
    }
    for (Client* const client : clients_) {
        client->read_entries();
    }
    scheduler_.plan_all();
}

}  // namespace bowline::simulated
