# The tests of a directory share as few programs as they can, since each costs seconds to compile.
# docs/internals/TESTING.md explains the suites.
python = find_program('python3')
is_complete = dpdk.found() and curl.found() and prometheus.found()
# Threads race best when optimized, and ThreadSanitizer is what looks at that.
racing = get_option('b_sanitize').contains('thread') ? batched : unoptimized
# For unit tests that take too long for CI under a sanitizer. The stage `searches` runs them there.
slow_if_sanitized = is_sanitized ? ['slow'] : []
# `./run test` tries each feature once, and leaves out cases that only repeat it in another mode or with other inputs.
# The other builds have them: see the stages `asan`, `searches` and `optimized`.
omits_variants = is_for_tests and not is_sanitized
# The environment of a test that starts DPDK many times: see apart.sh. In the release build, all tests load all drivers.
virtual_drivers = is_for_tests ? ['BOWLINE_TEST_DRIVERS=virtual'] : []
subdir('bench')
subdir('os')
subdir('protocol')
subdir('journal')
subdir('control')
subdir('topics')
subdir('dataplane')
subdir('engine')
subdir('sim')
subdir('testing')
subdir('mutants')
subdir('tools')
subdir('bench/command')
subdir('tasks')
subdir('wireshark')
subdir('monitoring')
subdir('python')
subdir('released')
subdir('fuzz')
subdir('e2e')
subdir('bindings')
subdir('processor')
if is_complete
  subdir('chaos')
  subdir('cards')
  if not is_sanitized
    subdir('timing')
  endif
endif
