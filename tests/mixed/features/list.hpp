#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string_view>

namespace bowline::mixed {

class Feature;
class Run;

struct FeatureKind {
    std::string_view name;
    std::unique_ptr<Feature> (*make)(Run& run);
    std::uint64_t percent;        ///< how many of the seeds that have `needs` draw it
    std::string_view needs = {};  ///< an earlier feature
};

/// All features, in the order in which they are set up.
std::span<const FeatureKind> feature_kinds();

}  // namespace bowline::mixed
