#pragma once

/// Which of the optional parts this command has (meson_options.txt).
namespace bowline::tools {

#ifdef BOWLINE_DPDK
inline constexpr bool kBuiltWithDpdk = true;
#else
inline constexpr bool kBuiltWithDpdk = false;
#endif

#ifdef BOWLINE_ETCD
inline constexpr bool kBuiltWithEtcd = true;
#else
inline constexpr bool kBuiltWithEtcd = false;
#endif

#ifdef BOWLINE_METRICS
inline constexpr bool kBuiltWithMetrics = true;
#else
inline constexpr bool kBuiltWithMetrics = false;
#endif

}  // namespace bowline::tools
