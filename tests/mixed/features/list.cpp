#include "tests/mixed/features/list.hpp"

#include <vector>

namespace bowline::mixed {

// Each is in the file that has the feature's name.
using MakeFeature = std::unique_ptr<Feature>(Run& run);
// NOLINTBEGIN(readability-redundant-declaration): a batch of sources may have some of those files before this one
MakeFeature make_unicast;
MakeFeature make_requests;
MakeFeature make_senders;
MakeFeature make_topics;
MakeFeature make_keys;
MakeFeature make_journals;
MakeFeature make_positions;
MakeFeature make_days;
MakeFeature make_names;
MakeFeature make_replicas;
MakeFeature make_services;
MakeFeature make_snapshots;
MakeFeature make_next_day;
MakeFeature make_operators;
MakeFeature make_forced_leader;
MakeFeature make_ingests;
MakeFeature make_recorders;
MakeFeature make_retention;
MakeFeature make_observers;
MakeFeature make_multicast;
MakeFeature make_reloads;
// NOLINTEND(readability-redundant-declaration)

std::span<const FeatureKind> feature_kinds() {
    static const std::vector<FeatureKind> all = {
        {"unicast", make_unicast, 30},
        {"requests", make_requests, 20},
        {"senders", make_senders, 15},
        {"topics", make_topics, 20},
        {"keys", make_keys, 20},
        {"journals", make_journals, 20},
        {"positions", make_positions, 20},
        {"days", make_days, 15},
        {"names", make_names, 10},
        {"replicas", make_replicas, 40},
        {"services", make_services, 50, "replicas"},
        {"snapshots", make_snapshots, 60, "services"},
        {"next_day", make_next_day, 20, "services"},
        {"operators", make_operators, 25, "replicas"},
        {"forced_leader", make_forced_leader, 15, "replicas"},
        {"ingests", make_ingests, 15},
        {"recorders", make_recorders, 20},
        {"retention", make_retention, 50, "snapshots"},
        {"observers", make_observers, 20, "replicas"},
        // These change every node that the earlier features use.
        {"multicast", make_multicast, 20},
        {"reloads", make_reloads, 20},
    };
    return all;
}

}  // namespace bowline::mixed
