# Running engines that talk through logs.
test('engine-log',
  executable('engine-log-tests', 'messages_test.cpp', 'one_mapping_test.cpp',
    link_args: '-Wl,--wrap=mmap64,--wrap=munmap,--wrap=madvise',
    kwargs: as_a_library),
  args: omits_variants ? '--gtest_filter=-Modes/OnTheLog.*/Dedicated' : [],
  suite: api_suites, timeout: 600)

if not is_sanitized
  log_killed_test = executable('log-killed-test', 'killed_test.cpp', kwargs: as_a_program)
  # MALLOC_PERTURB_ would touch all that is allocated, at every start.
  test('log-killed', log_killed_test, args: '50', env: 'MALLOC_PERTURB_=0', suite: 'dpdk', timeout: 300)
  test('log-killed-often', log_killed_test, args: '2000', env: 'MALLOC_PERTURB_=0', suite: ['dpdk', 'slow'],
    timeout: 900)
endif
