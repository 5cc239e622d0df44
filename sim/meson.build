# A library of its own, so that the journal's tests need not wait for the simulator's.
sim_disk_lib = static_library('bowline-sim-disk', 'journal/sim_disk.cpp',
  dependencies: journal_dep,
  cpp_args: sim_args + isa_args,
  implicit_include_directories: false)
sim_disk_dep = declare_dependency(link_with: sim_disk_lib, dependencies: journal_dep)
sim_network_lib = static_library('bowline-sim-network',
  files(
    'abort_note.cpp',
    'bottleneck.cpp',
    'envelope_audit.cpp',
    'forger.cpp',
    'multicast/groups.cpp',
    'multicast/repair_oracle.cpp',
    'network.cpp',
    'stations.cpp',
  ),
  dependencies: control_dep,
  cpp_args: sim_args + isa_args + few_headers,
  override_options: hot_simulated,
  implicit_include_directories: false)
sim_network_dep = declare_dependency(link_with: sim_network_lib, dependencies: control_dep)
# The rest is for `bowline sim`.
if not has_command
  subdir_done()
endif

tbb = dependency('tbb')
sim_deps = [sim_disk_dep, sim_network_dep, protocol, dataplane_dep, transports_dep, control_dep, topics_dep, fmt, tbb, threads]
sim_options = {
  'dependencies': sim_deps,
  'cpp_args': sim_args + isa_args,
  'implicit_include_directories': false,
}
# Reading and planning a scenario takes little of a test's time, except under a sanitizer.
simulator_setup = is_for_tests ? unoptimized : cold_simulated
if get_option('b_sanitize').contains('address')
  simulator_setup = batched
endif
sim_cold_lib = static_library('bowline-sim-cold',
  files(
    'explore_scenario.cpp',
    'isolated.cpp',
    'journal/plan.cpp',
    'journal/script.cpp',
    'multicast/counters.cpp',
    'multicast/plan.cpp',
    'node_counters.cpp',
    'ingest/exchange.cpp',
    'ingest/exchange_script.cpp',
    'ingest/ingest_end.cpp',
    'ingest/ingest_oracle.cpp',
    'ingest/plan.cpp',
    'recorder/plan.cpp',
    'recorder/recording_oracle.cpp',
    'recorder/simulated_recorder.cpp',
    'scenario/files.cpp',
    'scenario/keys.cpp',
    'scenario/lexer.cpp',
    'scenario/observe.cpp',
    'scenario/parse.cpp',
    'scenario/run.cpp',
    'scenario/scenario.cpp',
    'shrink.cpp',
    'topics/permission_plan.cpp',
    'topics/plan.cpp',
    'topics/script.cpp',
    'topics/selection_plan.cpp',
    'trace.cpp',
  ),
  override_options: simulator_setup,
  kwargs: sim_options)
sim_replicas_lib = static_library('bowline-sim-replicas',
  files('replicas/copy_oracle.cpp', 'replicas/plan.cpp', 'replicas/planner.cpp', 'replicas/replica_end.cpp',
    'replicas/replica_oracle.cpp', 'replicas/script.cpp', 'replicas/service.cpp', 'replicas/snapshot_oracle.cpp'),
  override_options: simulator_setup,
  kwargs: sim_options)
sim_lib = static_library('bowline-sim',
  files(
    'application.cpp',
    'content.cpp',
    'explore.cpp',
    'faults.cpp',
    'host_end.cpp',
    'journal/journal_end.cpp',
    'journal/journal_oracle.cpp',
    'journal/machine.cpp',
    'multicast/group_faults.cpp',
    'multicast/multicast_end.cpp',
    'needless_wait.cpp',
    'node.cpp',
    'node_state.cpp',
    'node_step.cpp',
    'poll_loop.cpp',
    'slot_rotation.cpp',
    'oracle.cpp',
    'packet_pool.cpp',
    'ranges.cpp',
    'scribble.cpp',
    'sim_port.cpp',
    'simulation.cpp',
    'topics/list_oracle.cpp',
    'topics/permission_oracle.cpp',
    'topics/selection_oracle.cpp',
    'topics/topic_end.cpp',
    'topics/topic_end_permissions.cpp',
    'topics/topic_oracle.cpp',
  ),
  link_with: [sim_cold_lib, sim_replicas_lib],
  override_options: hot_simulated,
  kwargs: sim_options)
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
  cpp_args: sim_args + isa_args,
  override_options: hot_simulated,
  implicit_include_directories: false)
sim_dep = declare_dependency(link_with: sim_lib, dependencies: sim_deps)
exhaustive_dep = declare_dependency(link_with: exhaustive_lib, dependencies: sim_dep)
