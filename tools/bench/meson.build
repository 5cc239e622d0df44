# `bowline bench`: its report; what it measures and how it runs both ends; and the helper program itself.
bench_report_lib = static_library('bowline-bench-report',
  files(
    'distribution.cpp',
    'page.cpp',
    'page_tables.cpp',
    'plots.cpp',
    'report.cpp',
    'statistics.cpp',
  ),
  link_with: programs_lib,
  override_options: cold,
  kwargs: without_engine)
bench_lib = static_library('bowline-bench-runner',
  files(
    'contestant.cpp',
    'core_distance.cpp',
    'cpu_watch.cpp',
    'journal.cpp',
    'machine.cpp',
    'matrix.cpp',
    'programs.cpp',
    'runner.cpp',
    'sampler.cpp',
    'side_by_side.cpp',
    'wires.cpp',
  ),
  link_with: bench_report_lib,
  override_options: cold,
  kwargs: without_engine)
bench_command_lib = static_library('bowline-bench-command',
  files(
    'main.cpp',
    'trial.cpp',
    'trial_facts.cpp',
    'two_hosts.cpp',
  ),
  link_with: bench_lib,
  override_options: cold,
  kwargs: without_engine)
# The only part that runs an engine. The responder's speed is part of what the NIC trial measures.
trial_node_lib = static_library('bowline-trial-node', 'trial_node.cpp',
  link_with: unicast_commands_lib,
  override_options: hot,
  kwargs: with_engine)
