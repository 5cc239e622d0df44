#include "tests/mixed/features/list.hpp"

#include <vector>

namespace bowline::mixed {

// Each is in the file that has the feature's name.
using MakeFeature = std::unique_ptr<Feature>(Run& run);
MakeFeature make_requests;

std::span<const FeatureKind> feature_kinds() {
    static const std::vector<FeatureKind> all = {
        {"requests", make_requests, 25},
    };
    return all;
}

}  // namespace bowline::mixed
