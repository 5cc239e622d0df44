#include "engine/etcd/session.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include <fmt/format.h>

#include "control/retry_pace.hpp"
#include "engine/config/etcd.hpp"
#include "engine/errors.hpp"
#include "os/memory_limit.hpp"
#include "os/threads.hpp"
#include "protocol/security/primitives.hpp"

namespace bowline::engine::etcd {

using control::LogLevel;
using control::Registration;
using protocol::Duration;
using protocol::Time;

namespace {

constexpr Duration kFarewell = Duration::ms(500);
constexpr Duration kWarnEvery = Duration::s(60);
/// A connection that breaks sooner, such as one whose watch is always cancelled, does not end the backoff.
constexpr Duration kLasting = Duration::s(1);
constexpr Duration kWhileWaiting = Duration::ms(20);
/// A node has etcd read this many entries per lease, on average, to find what its watch may have missed.
constexpr std::size_t kEntriesPerCheck = 32;

}  // namespace

Session::Session(const Config& config, control::MemberEntry self, const Clock& clock, Hooks hooks)
    : endpoints_(etcd_endpoints(config)),
      lease_time_(Duration::ns(config.etcd_lease_ns)),
      timeout_(Duration::ns(config.etcd_timeout_ns)),
      trusts_etcd_(config.public_keys_file.empty()),
      clock_(clock),
      hooks_(std::move(hooks)),
      random_(self.incarnation),
      http_(config),
      gateway_(config, http_),
      registration_(std::move(self), Duration::ns(config.suspect_after_ns) * 5) {
    status_.cluster = config.cluster;
    status_.endpoint = endpoints_.all().front();
    published_ = status_;
}

Result<void> Session::start() {
    thread_ = os::start_thread([this] { run(); });
    const std::chrono::nanoseconds patience((timeout_ + Duration::s(1)).ns());
    std::unique_lock lock(mutex_);
    if (!started_.wait_for(lock, patience, [this] { return start_outcome_.has_value(); })) {
        start_outcome_.emplace();
    }
    return *start_outcome_;
}

void Session::stop() {
    if (thread_.joinable()) {
        http_.interrupt();
        thread_.join();
    }
}

std::optional<std::vector<control::MemberEntry>> Session::take_entries() {
    const std::lock_guard lock(mutex_);
    return std::exchange(entries_, std::nullopt);
}

void Session::publish_key(const protocol::PublicKey& key) {
    const std::lock_guard lock(mutex_);
    public_key_ = key;
}

Status Session::status() const {
    const std::lock_guard lock(mutex_);
    return published_;
}

void Session::run() {
    for (std::size_t attempt = 0; !http_.interrupted(); ++attempt) {
        http_.pause(control::retry_pause(failures_ / endpoints_.size(), random_));
        // Each attempt begins with a new listing, which replaces one that is half changed.
        check_at_ = renew_at_ = Time();
        is_watching_ = false;
        Result<void> well;
        const bool had_memory = os::has_spare_memory() && os::try_allocating([&] {
                                    status_.endpoint = endpoints_.all()[attempt % endpoints_.size()];
                                    gateway_.use(status_.endpoint);
                                    while (well && !http_.interrupted()) {
                                        well = step();
                                    }
                                });
        const auto end_attempt = [&] {
            http_.close_stream();
            if (!http_.interrupted()) {
                http_.hang_up();
                on_failure(had_memory ? well.error() : os::no_memory());
            }
        };
        if (!os::try_allocating(end_attempt)) {
            std::this_thread::sleep_for(os::kMemoryPause);
        }
    }
    http_.resume(kFarewell);
    os::try_allocating([this] {
        if (lease_ != 0 && !gateway_.revoke(lease_)) {
            hooks_.log(LogLevel::info, "this node's entry stays in etcd until its lease expires");
        }
    });
}

Result<void> Session::step() {
    BOWLINE_TRY(check_at_ <= clock_.now() ? follow() : Result<void>());
    if (renew_at_ <= clock_.now()) {
        BOWLINE_TRY(keep_lease());
        BOWLINE_TRY(restore_revocations());
    }
    BOWLINE_TRY(settle_own_entry());
    on_success();

    const Time look_for_key_at = registration_.self().public_key ? clock_.now() + Duration::s(1) : Time::never();
    const Duration idle = std::min({check_at_, renew_at_, look_for_key_at}) - clock_.now();
    const Result<std::vector<control::EntryChange>> changes =
        gateway_.changes(registration_.is_waiting() ? std::min(idle, kWhileWaiting) : idle);
    BOWLINE_TRY(changes);
    // If this process was paused, a successor may have come and gone within these changes.
    const control::MemberEntry& self = registration_.self();
    if (std::ranges::any_of(*changes, [&](const control::EntryChange& change) {
            return change.entry && change.entry->name == self.name && change.entry->incarnation != self.incarnation;
        })) {
        registration_.refresh();
    }
    list_.apply(*changes);
    return {};
}

/// A watch can starve or lose events without a sign. If it has, it is replaced, starting from a new listing.
Result<void> Session::follow() {
    BOWLINE_TRY(is_watching_ && !endpoints_.has_majority() ? refuse_stray() : Result<void>());
    if (is_watching_ && !gateway_.reads_revocations()) {
        BOWLINE_TRY(gateway_.ask_for_revocations());
        is_watching_ = !gateway_.reads_revocations();
    }
    const Result<bool> current = is_watching_ ? is_current() : Result<bool>(false);
    BOWLINE_TRY(current);
    if (!*current) {
        BOWLINE_TRY(list());
        BOWLINE_TRY(gateway_.watch(list_.revision()));
        is_watching_ = true;
        if (peers_ == Registration::Peers::all_silent) {
            registration_.refresh();  // a successor may have come and gone while there was no watch
        }
    }
    check_at_ = clock_.now() + control::jittered(lease_time_, random_);
    return {};
}

/// Asks as little as it can: if every node read every entry, etcd's work would grow with the square of their number.
Result<bool> Session::is_current() {
    const Result<control::StoreVersion> version = gateway_.version();
    BOWLINE_TRY(version);
    if (list_.is_behind(*version) || version->revision == list_.complete_revision()) {
        return !list_.is_behind(*version);
    }
    const bool compares = ++counts_ * kEntriesPerCheck >= list_.size();
    const Result<Gateway::Listing> answer =
        compares ? gateway_.written_after(list_.complete_revision()) : gateway_.count();
    BOWLINE_TRY(answer);
    if (!compares) {
        return answer->count == list_.size();
    }
    counts_ = 0;
    return list_.confirm(answer->version, answer->count, answer->entries);
}

/// Or a node that starts after etcd has lost them would let their holders in. Nodes get here at random times, so the
/// first one usually does it for all.
Result<void> Session::restore_revocations() {
    if (revoked_.empty() || !gateway_.reads_revocations()) {
        return {};
    }
    std::set<protocol::KeyBytes> missing = revoked_;
    for (const control::MemberEntry& entry : list_.entries()) {
        if (entry.is_revocation) {
            missing.erase(entry.public_key->bytes);
        }
    }
    for (const protocol::KeyBytes& key : missing) {
        const Result<void> put =
            gateway_.put({.name = {}, .public_key = protocol::PublicKey{key}, .is_revocation = true}, 0);
        if (!put) {
            // Revoking may be reserved for another user.
            return put.error().kind == Error::Kind::configuration ? Result<void>() : put;
        }
    }
    return {};
}

void Session::note_revocations(const std::vector<control::MemberEntry>& entries) {
    for (const control::MemberEntry& entry : entries) {
        if (entry.is_revocation && revoked_.size() < control::MemberList::kEntriesMax &&
            revoked_.insert(entry.public_key->bytes).second) {
            hooks_.log(LogLevel::info, "the key " + protocol::to_hex(entry.public_key->bytes) + " is revoked");
        }
    }
    const std::optional<protocol::PublicKey>& own = registration_.self().public_key;
    if (!own || !revoked_.contains(own->bytes)) {
        own_key_revoked_.clear();
    } else if (own_key_revoked_.empty()) {
        own_key_revoked_ = "this node's key is revoked in cluster '" + status_.cluster +
                           "'; make another with `bowline key new FILE` and set `key` to it";
        hooks_.log(LogLevel::warning, own_key_revoked_);
    }
    const bool is_blind = own && trusts_etcd_ && !gateway_.reads_revocations();
    if (!std::exchange(has_warned_of_revocations_, is_blind) && is_blind) {
        hooks_.log(LogLevel::warning, gateway_.revocations_denied());
    }
}

/// Call when an endpoint is behind. No member of a sound etcd stays so, because reads are linearizable. So if no
/// endpoint has anything newer, etcd was emptied or restored from a backup. That is certain at once if our lease is
/// gone. But a backup may have the lease, and then only time tells.
bool Session::has_lost_history() {
    if (behind_since_.is_never()) {
        behind_since_ = clock_.now();
        unlisted_ = failures_ = 0;  // etcd answers again, so the other endpoints are asked anew, and soon
    }
    if (unlisted_ < endpoints_.size()) {
        return false;
    }
    if (clock_.now() - behind_since_ >= timeout_) {
        return true;
    }
    const Result<bool> known = gateway_.knows(lease_);
    return known && !*known;
}

/// A node that stayed with a stray member would find no new peer, and miss revoked keys.
Result<void> Session::refuse_stray() {
    if (endpoints_.size() == 1) {
        return {};
    }
    const std::vector<std::string>& all = endpoints_.all();
    std::vector<Result<ClusterId>> answers = gateway_.ask_clusters(all);
    Result<ClusterId>& own = answers[static_cast<std::size_t>(std::ranges::find(all, status_.endpoint) - all.begin())];
    if (!own) {  // it may only be slower than the others
        own = gateway_.ask_clusters({status_.endpoint}).front();
        BOWLINE_TRY(own);
    }
    for (const std::string& warning : endpoints_.update(answers)) {
        hooks_.log(LogLevel::warning, warning);
    }
    // A cluster lists its members even without a quorum, so fewer than most endpoints may be of no use.
    if (endpoints_.has_majority() && endpoints_.is_stray(status_.endpoint)) {
        ++status_.stale_answers;
        return system_error("it belongs to another etcd cluster than the other endpoints");
    }
    return {};
}

Result<void> Session::list() {
    const Result<Gateway::Listing> listing = gateway_.list();
    BOWLINE_TRY(listing);
    BOWLINE_TRY(!is_watching_ || list_.is_behind(listing->version) ? refuse_stray() : Result<void>());
    if (list_.is_behind(listing->version) && has_lost_history()) {
        hooks_.log(LogLevel::warning, fmt::format("etcd has lost its history (revision {} after {}); starting over",
                                                  listing->version.revision, list_.revision()));
        list_.forget_version();
        ++status_.resets;
    }
    if (!list_.replace(listing->version, listing->entries)) {
        ++status_.stale_answers;
        return system_error(
            fmt::format("it is behind, or of another etcd cluster (term {}, revision {}; {} was read before)",
                        listing->version.term, listing->version.revision, list_.revision()));
    }
    behind_since_ = Time::never();
    counts_ = 0;
    ++status_.listings;
    return {};
}

Result<void> Session::keep_lease() {
    const Result<bool> alive = lease_ != 0 ? gateway_.keep_alive(lease_) : Result<bool>(false);
    BOWLINE_TRY(alive);
    if (!*alive) {
        const Result<Gateway::LeaseId> granted = gateway_.grant();
        BOWLINE_TRY(granted);
        if (std::exchange(lease_, *granted) != 0) {
            hooks_.log(LogLevel::info, "this node's lease in etcd had ended; it has a new one");
        }
        ++status_.leases;
    }
    renew_at_ = clock_.now() + control::jittered(lease_time_ / 3, random_);
    return {};
}

Result<void> Session::settle_own_entry() {
    if (const std::lock_guard lock(mutex_); public_key_) {
        registration_.set_public_key(*public_key_);
    }
    if (hooks_.full_at) {
        registration_.set_full_at(hooks_.full_at());
    }
    if (hooks_.own_mac) {
        registration_.set_mac(hooks_.own_mac());
    }
    constexpr int rounds_max = 4;  // register, defend, withdraw, and nothing
    for (int round = 0; round < rounds_max; ++round) {
        const Registration::Action action = registration_.decide(clock_.now(), list_.entries(), peers_);
        // Here, since the rival may be gone by the next listing.
        if (std::exchange(status_.conflict, registration_.conflict()) != registration_.conflict()) {
            hooks_.log(LogLevel::warning, status_.conflict.empty()
                                              ? "the conflict has ended, and this node is registered"
                                              : status_.conflict);
        }
        if (action == Registration::Action::none) {
            return {};
        }
        BOWLINE_TRY(keep_lease());
        BOWLINE_TRY(action == Registration::Action::write ? gateway_.put(registration_.self(), lease_)
                                                          : gateway_.remove(registration_.self()));
        BOWLINE_TRY(list());
    }
    return system_error("this node's entry does not stay as it is written");
}

void Session::on_success() {
    if (!std::exchange(status_.connected, true)) {
        connected_at_ = clock_.now();
        status_.trouble.clear();
        has_explained_ = false;
        hooks_.log(std::exchange(has_warned_, false) ? LogLevel::warning : LogLevel::info,
                   "connected to etcd at " + status_.endpoint);
    }
    const Registration::State state = registration_.state();
    std::vector<control::MemberEntry> entries = list_.entries();
    note_revocations(entries);
    if (state != Registration::State::member) {
        std::erase_if(entries, [](const control::MemberEntry& entry) { return !entry.is_revocation; });
    }
    if (entries != handed_over_) {
        handed_over_ = std::vector(entries);  // unchanged if the copy fails
        {
            const std::lock_guard lock(mutex_);
            entries_ = std::move(entries);
        }
        hooks_.has_entries();
    }
    if (trusts_etcd_ && !own_key_revoked_.empty()) {
        return publish(Error{Error::Kind::configuration, own_key_revoked_});
    }
    switch (state) {
        case Registration::State::joining:
            return publish(std::nullopt);
        case Registration::State::member:
            return publish(Result<void>());
        case Registration::State::standing_by:
            return publish(Error{Error::Kind::system, "cluster '" + status_.cluster + "': " + status_.conflict});
    }
}

void Session::on_failure(const Error& error) {
    const Time now = clock_.now();
    const bool had_lasted = std::exchange(status_.connected, false) && now - connected_at_ > kLasting;
    failures_ = had_lasted ? 1 : failures_ + 1;
    ++unlisted_;
    ++status_.failures;
    status_.trouble = error.message;
    const std::string text = "etcd at " + status_.endpoint + ": " + error.message;
    if (error.kind == Error::Kind::configuration) {
        refusal_ = Error{error.kind, text};
    }
    const bool all_failed = failures_ >= endpoints_.size();
    // An etcd that comes back with another set-up must not hide behind the warning that it was away.
    const bool is_lasting = error.kind == Error::Kind::configuration || error.message.starts_with(kAboutGateway);
    const bool warns = (is_lasting && !std::exchange(has_explained_, true)) || warn_at_ <= now;
    if (warns) {
        warn_at_ = now + kWarnEvery;
        has_warned_ = true;
    }
    hooks_.log(warns ? LogLevel::warning : failures_ <= endpoints_.size() ? LogLevel::info : LogLevel::debug, text);
    publish(all_failed ? std::optional(refusal_ ? Result<void>(*refusal_) : Result<void>()) : std::nullopt);
}

void Session::publish(const std::optional<Result<void>>& start_outcome) {
    status_.revision = static_cast<std::uint64_t>(list_.revision());
    const std::lock_guard lock(mutex_);
    published_ = status_;
    if (start_outcome && !start_outcome_) {
        start_outcome_ = start_outcome;
        started_.notify_all();
    }
}

}  // namespace bowline::engine::etcd
