# Lets the pools poison free buffers; clang defines no macro for AddressSanitizer.
asan_args = get_option('b_sanitize').contains('address') ? ['-DBOWLINE_ASAN'] : []
sim_deps = [protocol, dataplane_dep, host_dep, control_dep, fmt, tbb, threads]
sim_lib = static_library('bowline-sim',
  files(
    'abort_note.cpp',
    'application.cpp',
    'bottleneck.cpp',
    'content.cpp',
    'envelope_audit.cpp',
    'explore.cpp',
    'explore_scenario.cpp',
    'faults.cpp',
    'forger.cpp',
    'host_end.cpp',
    'isolated.cpp',
    'network.cpp',
    'node.cpp',
    'node_counters.cpp',
    'oracle.cpp',
    'packet_pool.cpp',
    'ranges.cpp',
    'scenario/files.cpp',
    'scenario/keys.cpp',
    'scenario/lexer.cpp',
    'scenario/observe.cpp',
    'scenario/parse.cpp',
    'scenario/run.cpp',
    'scenario/scenario.cpp',
    'shrink.cpp',
    'sim_port.cpp',
    'simulation.cpp',
    'trace.cpp',
  ),
  dependencies: sim_deps,
  cpp_args: sim_args + isa_args + asan_args,
  override_options: batched,
  implicit_include_directories: false)
# A library of its own: snapshot.cpp replaces operator new, which must stay out of sanitized tests.
exhaustive_lib = static_library('bowline-exhaustive',
  files(
    'exhaustive/budget.cpp',
    'exhaustive/exhaustive.cpp',
    'exhaustive/search.cpp',
    'exhaustive/snapshot.cpp',
    'exhaustive/state.cpp',
    'exhaustive/world.cpp',
  ),
  dependencies: sim_deps,
  cpp_args: sim_args + isa_args + asan_args,
  override_options: batched,
  implicit_include_directories: false)
sim_dep = declare_dependency(link_with: sim_lib, dependencies: sim_deps)
exhaustive_dep = declare_dependency(link_with: exhaustive_lib, dependencies: sim_dep)
