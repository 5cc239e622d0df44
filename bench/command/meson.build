# `bowline bench`: its report; what it measures and how it runs both ends; and the helper program itself.
# tools/meson.build builds them, because the program has to be beside `bowline`.
bench_report_sources = files(
  'distribution.cpp',
  'page.cpp',
  'page_tables.cpp',
  'plots.cpp',
  'report.cpp',
  'statistics.cpp',
)
bench_runner_sources = files(
  'contestant.cpp',
  'core_distance.cpp',
  'cpu_watch.cpp',
  'ends.cpp',
  'journal.cpp',
  'machine.cpp',
  'matrix.cpp',
  'programs.cpp',
  'progress.cpp',
  'runner.cpp',
  'sampler.cpp',
  'side_by_side.cpp',
  'traffic.cpp',
  'wires.cpp',
)
bench_command_sources = files(
  'main.cpp',
  'trial.cpp',
  'trial_facts.cpp',
  'trial_kernel.cpp',
  'two_hosts.cpp',
)
