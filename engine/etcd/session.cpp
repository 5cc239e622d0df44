#include "engine/etcd/session.hpp"

#include <algorithm>
#include <chrono>
#include <csignal>
#include <utility>

#include <fmt/format.h>

#include "control/retry_pace.hpp"
#include "engine/config/etcd.hpp"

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

}  // namespace

Session::Session(const Config& config, control::MemberEntry self, const Clock& clock, Hooks hooks)
    : endpoints_(etcd_endpoints(config)),
      lease_time_(Duration::ns(config.etcd_lease_ns)),
      timeout_(Duration::ns(config.etcd_timeout_ns)),
      clock_(clock),
      hooks_(std::move(hooks)),
      random_(self.incarnation),
      http_(config),
      gateway_(config, http_),
      registration_(std::move(self), Duration::ns(config.suspect_after_ns) * 5) {
    status_.cluster = config.cluster;
    status_.endpoint = endpoints_.front();
    published_ = status_;
}

Result<void> Session::start() {
    thread_ = std::thread([this] { run(); });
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
    // TLS may write to a closed socket, and the application may not be ignoring the signal.
    sigset_t pipe;
    sigemptyset(&pipe);
    sigaddset(&pipe, SIGPIPE);
    pthread_sigmask(SIG_BLOCK, &pipe, nullptr);

    for (std::size_t attempt = 0; !http_.interrupted(); ++attempt) {
        http_.pause(control::retry_pause(failures_ / endpoints_.size(), random_));
        status_.endpoint = endpoints_[attempt % endpoints_.size()];
        gateway_.use(status_.endpoint);
        list_at_ = renew_at_ = Time();
        Result<void> well;
        while (well && !http_.interrupted()) {
            well = step();
        }
        http_.close_stream();
        if (!http_.interrupted()) {
            on_failure(well.error());
        }
    }
    http_.resume(kFarewell);
    if (lease_ != 0 && !gateway_.revoke(lease_)) {
        hooks_.log(LogLevel::info, "this node's entry stays in etcd until its lease expires");
    }
}

Result<void> Session::step() {
    // A watch can starve or lose events without a sign, so it is regularly replaced, starting from a new listing.
    if (list_at_ <= clock_.now()) {
        if (Result<void> listed = list(); !listed) {
            return listed;
        }
        if (Result<void> watching = gateway_.watch(list_.revision()); !watching) {
            return watching;
        }
        list_at_ = clock_.now() + control::jittered(lease_time_, random_);
    }
    if (Result<void> kept = renew_at_ <= clock_.now() ? keep_lease() : Result<void>(); !kept) {
        return kept;
    }
    if (Result<void> settled = settle_own_entry(); !settled) {
        return settled;
    }
    on_success();

    const Time look_for_key_at = registration_.self().public_key ? clock_.now() + Duration::s(1) : Time::never();
    const Duration idle = std::min({list_at_, renew_at_, look_for_key_at}) - clock_.now();
    const Result<std::vector<control::EntryChange>> changes =
        gateway_.changes(registration_.is_waiting() ? std::min(idle, kWhileWaiting) : idle);
    if (!changes) {
        return changes.error();
    }
    list_.apply(*changes);
    return {};
}

Result<void> Session::list() {
    const Result<Gateway::Listing> listing = gateway_.list();
    if (!listing) {
        return listing.error();
    }
    // A member that lags still knows our lease, since it asks its leader. If the lease is gone and no endpoint has
    // anything newer, etcd was emptied or restored from a backup.
    if (list_.is_behind(listing->version) && unlisted_ > endpoints_.size()) {
        if (const Result<bool> known = gateway_.knows(lease_); known && !*known) {
            hooks_.log(LogLevel::warning, fmt::format("etcd has lost its history (revision {} after {}); starting over",
                                                      listing->version.revision, list_.revision()));
            list_.forget_version();
            ++status_.resets;
        }
    }
    if (!list_.replace(listing->version, listing->entries)) {
        ++status_.stale_answers;
        return Error{Error::Kind::system,
                     fmt::format("it is behind, or of another etcd cluster (term {}, revision {}; {} was read before)",
                                 listing->version.term, listing->version.revision, list_.revision())};
    }
    unlisted_ = 0;
    ++status_.listings;
    return {};
}

Result<void> Session::keep_lease() {
    const Result<bool> alive = lease_ != 0 ? gateway_.keep_alive(lease_) : Result<bool>(false);
    if (!alive) {
        return alive.error();
    }
    if (!*alive) {
        const Result<Gateway::LeaseId> granted = gateway_.grant();
        if (!granted) {
            return granted.error();
        }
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
    if (hooks_.own_mac) {
        registration_.set_mac(hooks_.own_mac());
    }
    constexpr int rounds_max = 4;  // register, defend, withdraw, and nothing
    for (int round = 0; round < rounds_max; ++round) {
        const Registration::Action action = registration_.decide(clock_.now(), list_.entries(), peers_);
        // Here, since the rival may be gone by the next listing.
        if (std::exchange(status_.conflict, registration_.conflict()) != registration_.conflict() &&
            !status_.conflict.empty()) {
            hooks_.log(LogLevel::warning, status_.conflict);
        }
        if (action == Registration::Action::none) {
            return {};
        }
        Result<void> done = keep_lease();
        if (done) {
            done = action == Registration::Action::write ? gateway_.put(registration_.self(), lease_)
                                                         : gateway_.remove(registration_.self());
        }
        if (Result<void> listed = done ? list() : done; !listed) {
            return listed;
        }
    }
    return Error{Error::Kind::system, "this node's entry does not stay as it is written"};
}

void Session::on_success() {
    if (!std::exchange(status_.connected, true)) {
        connected_at_ = clock_.now();
        status_.trouble.clear();
        hooks_.log(std::exchange(has_warned_, false) ? LogLevel::warning : LogLevel::info,
                   "connected to etcd at " + status_.endpoint);
    }
    const Registration::State state = registration_.state();
    std::vector<control::MemberEntry> entries =
        state == Registration::State::member ? list_.entries() : std::vector<control::MemberEntry>();
    if (entries != handed_over_) {
        handed_over_ = entries;
        {
            const std::lock_guard lock(mutex_);
            entries_ = std::move(entries);
        }
        hooks_.has_entries();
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
    const bool warns = warn_at_ <= now;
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
