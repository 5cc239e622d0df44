// Engine::reload: reconfigures a running engine. The calling thread works out which changes can be applied and queues
// them as one request; the control thread applies them.
#include "engine/lifecycle/reload.hpp"

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <spdlog/logger.h>

#include "bowline/engine.hpp"
#include "engine/config/address.hpp"
#include "engine/config/change.hpp"
#include "engine/config/nodes.hpp"
#include "engine/config/origin.hpp"
#include "engine/config/paths.hpp"
#include "engine/config/peer.hpp"
#include "engine/config/spelling.hpp"
#include "engine/errors.hpp"
#include "engine/observe/log.hpp"
#include "engine/operate/serving.hpp"
#include "engine/security/key_files.hpp"
#include "engine/simulation/simulated_machine.hpp"
#include "engine/state.hpp"
#include "engine/topics/topics.hpp"
#include "os/memory_limit.hpp"
#include "protocol/check.hpp"
#include "protocol/letter_case.hpp"
#include "protocol/printable.hpp"

namespace bowline {

using dataplane::PeerIndex;
using detail::EngineState;

namespace {

bool is_same(const PeerConfig& a, const PeerConfig& b, std::uint16_t own_port) {
    return engine::canonical_address(a.address, own_port) == engine::canonical_address(b.address, own_port) &&
           protocol::same_word(a.mac, b.mac);
}

/// Fails if there are too few free slots for the new peers. The slots of all removed peers are then freed.
Result<void> check_slots(engine::Roster& roster, const std::vector<PeerConfig>& wanted) {
    std::vector<std::string_view> without_slot;
    for (const PeerConfig& peer : wanted) {
        if (!roster.number_of(peer.name)) {
            without_slot.push_back(peer.name);
        }
    }
    const std::size_t free = roster.slots().free_count();
    if (without_slot.size() <= free) {
        return {};
    }
    roster.slots().note_shortage();
    const std::size_t missing = without_slot.size() - free;
    const std::size_t kept = roster.capacity() - free - (wanted.size() - without_slot.size());
    return engine::usage_error(
        "no room for peer '" + std::string(without_slot[free]) + "'" +
        (missing > 1 ? " and " + std::to_string(missing - 1) + " more" : "") + ": this engine has " +
        std::to_string(roster.capacity()) + " peer slots" +
        (kept > 0 ? ", " + std::to_string(kept) + " of them still in use for other peers; " : "; ") +
        (kept >= missing ? "remove those first and reload again a moment later, or " : "") +
        "raise 'peers_max' and restart");
}

/// Reserves slots for the new peers, and returns the changes, removals first. Requires SlotTable::keep_slots().
Result<std::vector<control::PeerChange>> changes_of(EngineState& engine, const std::vector<PeerConfig>& wanted) {
    BOWLINE_TRY(check_slots(engine.roster, wanted));
    std::unordered_map<std::string_view, const PeerConfig*> running(engine.config.peers.size());
    for (const PeerConfig& peer : engine.config.peers) {
        running.emplace(peer.name, &peer);
    }
    std::vector<control::PeerChange> arriving;
    for (const PeerConfig& peer : wanted) {
        const auto known = running.extract(peer.name);
        if (!known.empty() && is_same(*known.mapped(), peer, engine.config.port)) {
            continue;
        }
        const std::optional<PeerIndex> number = engine.roster.reserve(peer.name);
        if (!number) {
            return engine.roster.no_room_for(peer.name);
        }
        arriving.push_back({.peer = *number, .spec = engine::peer_spec(peer)});
    }
    std::vector<control::PeerChange> changes;
    for (const PeerConfig& peer : engine.config.peers) {
        if (running.contains(peer.name)) {
            changes.push_back({.peer = *engine.roster.number_of(peer.name), .spec = {}});
        }
    }
    changes.insert(changes.end(), arriving.begin(), arriving.end());
    return changes;
}

/// Checks that the existing packet pool is large enough for this many peers.
Result<void> check_packets(const EngineState& engine, Config merged) {
    merged.packet_pool = engine.sizing.shares.pool_pkts;
    const Result<engine::Sizing> sizing = engine::size_engine(merged);
    return sizing ? Result<void>() : Result<void>(sizing.error());
}

/// With `views = "host"` the folder says who the peers are, and one in the configuration is only waited for.
Result<void> apply_peers(EngineState& engine, const Config& merged, const std::optional<control::Keyring>& keyring) {
    const auto kept = engine.roster.slots().keep_slots();
    const bool follows_folder = engine.roster.follows_folder();
    BOWLINE_TRY(follows_folder ? engine.roster.expect_configured(merged.peers) : Result<void>());
    const Result<std::vector<control::PeerChange>> changes =
        follows_folder ? std::vector<control::PeerChange>() : changes_of(engine, merged.peers);
    BOWLINE_TRY(changes);
    if (!changes->empty() || keyring) {
        BOWLINE_TRY(check_packets(engine, merged));
        BOWLINE_TRY(
            engine.post({.kind = engine::ControlRequest::Kind::change_peers, .changes = *changes, .keyring = keyring}));
    }
    // Any request that names a new peer reaches the control thread after this one.
    for (const control::PeerChange& change : *changes) {
        change.spec ? engine.roster.configure(change.peer, *change.spec) : engine.roster.remove(change.peer);
    }
    return {};
}

/// Requires the lock of `engine.reloading`.
Result<std::vector<ConfigChange>> apply_config(EngineState& engine, const Config& given) {
    BOWLINE_TRY(given.validate());
    const Result<Config> adapted =
        engine.machine() != nullptr && !engine.stop.is_done() ? engine.machine()->adapt(given) : given;
    BOWLINE_TRY(adapted);
    const Config& wanted = *adapted;
    std::vector<ConfigChange> differences = engine::compare_configs(engine.config, wanted);
    Config merged = engine::merge_configs(engine.config, wanted);
    const bool in_part = std::any_of(differences.begin(), differences.end(),
                                     [](const ConfigChange& change) { return change.needs_restart; });
    if (Result<void> valid = in_part ? merged.validate() : Result<void>(); !valid) {
        // For example, peers in a subnet that this node can only move to by restarting.
        return engine::usage_error(valid.error().message + ", given that keys which need a restart keep their values");
    }
    std::optional<control::Keyring> keyring;
    if (engine.secrets) {
        Result<control::Keyring> loaded =
            engine::load_keyring(engine::with_files_in(engine.secrets->directory, merged), engine.config.peers);
        BOWLINE_TRY(loaded);
        keyring = *std::move(loaded);
    }
    BOWLINE_TRY(apply_peers(engine, merged, keyring));

    // Nothing can fail from here on.
    if (keyring) {
        std::ranges::move(engine::compare_keyrings(merged, engine.secrets->keyring, *keyring),
                          std::back_inserter(differences));
        if (engine.runtime->discovery != nullptr) {
            engine.runtime->discovery->session().publish_key(keyring->own.public_key());
        }
        engine.secrets->keyring = *std::move(keyring);
    }
    engine.config.security = merged.security;
    engine.config.key = merged.key;
    engine.config.public_keys = std::move(merged.public_keys);
    engine.config.public_keys_file = merged.public_keys_file;
    engine.config.peers = std::move(merged.peers);
    if (engine::Topics* const topics = engine.topics.get();
        topics != nullptr && engine.config.permissions != merged.permissions) {
        topics->publishers.set_permissions(merged.permissions);
    }
    engine.config.permissions = std::move(merged.permissions);
    engine.config.log_level = merged.log_level;
    engine.config.log_format = merged.log_format;
    engine::configure_logger(*engine.logger, engine.config);
    if (!engine.stop.is_done()) {  // DPDK may belong to the next engine
        engine::route_driver_log(engine.config, engine::make_driver_log_sink(*engine.logger, engine.config));
    }
    engine.records->format_dump(engine.config);
    for (const std::string& warning : engine::warnings_about_rules(wanted)) {
        engine::make_log_sink(engine.logger)(control::LogLevel::warning, warning);
    }
    return differences;
}

Result<engine::Reloaded> reload_origin(EngineState& engine) try {
    std::unique_lock lock(engine.reloading.mutex);
    if (engine.reloading.given == nullptr || engine.reloading.given->origin->path.empty()) {
        return Error{Error::Kind::misuse,
                     "this program has no file to read again: its configuration did not come from Config::load(), or "
                     "it is C++ that was compiled against Bowline 0.2.0 or older; restart it to apply changes"};
    }
    const std::shared_ptr<const detail::ConfigOrigin> origin = engine.reloading.given->origin;
    const std::string name = engine.reloading.given->name;
    lock.unlock();  // a slow disk must not hold up the owner
    Result<Config> wanted = engine::read_origin(*origin, name);
    BOWLINE_TRY(wanted);
    lock.lock();
    if (engine.stop.has_begun()) {
        return Error{Error::Kind::misuse, detail::kStoppedEngine};
    }
    if (engine.reloading.given->origin != origin) {
        return Error{Error::Kind::system, "the program has loaded a configuration meanwhile: try again"};
    }
    std::vector<std::string> overruled = engine::keep_settings(*engine.reloading.given, *wanted);
    Result<std::vector<ConfigChange>> changes = apply_config(engine, *wanted);
    if (!changes) {
        return Error{changes.error().kind, protocol::printable(origin->path) + ": " + changes.error().message};
    }
    return engine::Reloaded{*std::move(changes), std::move(overruled), engine.config.log_format};
} catch (const std::bad_alloc&) {
    return os::no_memory();
}

}  // namespace

Result<std::vector<ConfigChange>> Engine::reload(const Config& wanted) try {
    BOWLINE_TRY(detail::check_owned_handle(state_.get()));
    detail::Reloading& reloading = state_->reloading;
    const std::lock_guard lock(reloading.mutex);
    const Config config = engine::normalized(wanted);
    std::unique_ptr<Config> given;
    if (wanted.origin != nullptr || reloading.given != nullptr) {
        given = std::make_unique<Config>(config);
        given->origin = wanted.origin != nullptr ? wanted.origin : reloading.given->origin;
    }
    Result<std::vector<ConfigChange>> changes = apply_config(*state_, config);
    BOWLINE_TRY(changes);
    reloading.given = std::move(given);
    if (engine::Topics* const topics = state_->topics.get(); topics != nullptr && !state_->stop.has_begun()) {
        topics->publishers.apply_permissions();
    }
    return changes;
} catch (const std::bad_alloc&) {
    return os::no_memory();
}

Result<std::vector<ConfigChange>> Engine::reload_file() {
    BOWLINE_TRY(detail::check_handle(state_.get()));
    Result<engine::Reloaded> reloaded = reload_origin(*state_);
    return reloaded ? Result<std::vector<ConfigChange>>(std::move(reloaded->changes)) : reloaded.error();
}

Result<engine::Reloaded> detail::reload_for_operator(EngineState& engine) {
    Result<engine::Reloaded> reloaded = reload_origin(engine);
    if (reloaded) {
        for (const ConfigChange& change : reloaded->changes) {
            engine.logger->info(
                fmt::format("ctl reload: {}{}", change.what, change.needs_restart ? ": needs a restart" : ""));
        }
    } else {
        engine.logger->info(fmt::format("ctl reload: the configuration stays as it is: {}", reloaded.error().message));
    }
    const std::lock_guard lock(engine.reloading.mutex);
    engine.reloading.news = reloaded;
    engine.reloading.has_news = true;
    return reloaded;
}

std::optional<Result<engine::Reloaded>> engine::take_ctl_reload(const Engine& engine) {
    detail::Reloading& reloading = detail::Access::pointer(engine)->reloading;
    if (!reloading.has_news.load(std::memory_order_relaxed)) {
        return std::nullopt;
    }
    const std::lock_guard lock(reloading.mutex);
    reloading.has_news = false;
    return std::exchange(reloading.news, std::nullopt);
}

}  // namespace bowline
