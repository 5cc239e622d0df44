# Microbenchmarks and the helpers for `bowline bench` (command/): raw device limits, workers without a device, and other
# messaging transports.
bench_include = include_directories('..')
subdir('scale')
bench_helpers = [bowline_bench, scale] # run by `bowline bench`
if dpdk.found()
  subdir('limit')
  subdir('ingest')
  bench_helpers += limit
endif
# What `./run demo` builds.
demo_programs = [bowline_demo] + (dpdk.found() ? [limit] : [])
alias_target('demo', demo_programs)
subdir('journal')
subdir('peers')
bench_helpers += [journal_bench] + bench_peers
subdir('market')
subdir('micro')
subdir('wake')
