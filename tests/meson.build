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
# The releases are put together in released/ of the build folder. Meson does that again when one of these files changes.
releases = ['0.1.0', '0.2.0', '0.3.0', '0.4.0', '0.5.0', '0.6.0']
import('fs').read('released/by_chance.txt')
foreach version : releases
  import('fs').read('released' / version / 'SHA256SUMS')
endforeach
assembly = run_command(python, files('released/assemble.py'), meson.current_build_dir() / 'released', check: false)
assert(assembly.returncode() in [0, 77], assembly.stderr())
has_history = assembly.returncode() == 0
why_no_history = assembly.stdout().strip()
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
if curl.found() # most seeds have settings for etcd
  subdir('mixed')
  subdir('sick')
  subdir('network')
else
  test('whole-engine-seeds', left_out, args: 'needs a build with etcd', suite: ['explore', 'mutants', 'new-seeds'])
endif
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

# Each stage reports what the conditions in these folders have taken from it. A sanitizer's build lacks DPDK on purpose.
if not is_complete and (not is_sanitized or missing.length() > 0)
  lacked = (dpdk.found() ? [] : ['DPDK']) + (curl.found() ? [] : ['etcd']) + (prometheus.found() ? [] : ['metrics'])
  why = 'needs a build with ' + ' and '.join(lacked)
  test('other-tests', left_out, args: why, suite: ['unit', 'dpdk', 'e2e', 'bindings', 'release'])
  test('other-slow-tests', left_out, args: why, suite: ['slow', 'dpdk', 'e2e', 'old-releases', 'pythons', 'manifests',
    'packages', 'new-projects', 'nassau', 'chaos', 'cards', 'timing'])
endif
if not fuzzable
  test('fuzz-targets', left_out, args: 'needs a build by clang with AddressSanitizer', suite: 'fuzz')
endif
if not get_option('mutants')
  test('all-mutants', left_out, args: 'needs a build with -Dmutants=true', suite: 'mutants')
endif
