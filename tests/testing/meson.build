# These use only the two shared libraries, as a user's tests do.
as_users_test = {'override_options': unoptimized, 'implicit_include_directories': false}
world_tests = executable('world-tests',
  files('../../examples/tutorial/orders_test.cpp', 'planted_bugs_test.cpp', 'reload_test.cpp', 'world_test.cpp',
    'abort_test.cpp', 'crash_points_test.cpp', 'faults_test.cpp', 'machines_test.cpp', 'operators_test.cpp',
    'slow_links_test.cpp', 'closed_topics_test.cpp', 'feed_sources_test.cpp',
    '../../examples/tutorial/tally_test.cpp'),
  dependencies: [testing_dep, gtest, gmock],
  cpp_args: '-DBOWLINE_EXAMPLES="' + meson.project_source_root() / 'examples' + '"',
  kwargs: as_users_test)
matching_engine_test = executable('matching-engine-test', '../../examples/matching_engine_test.cpp',
  dependencies: [testing_dep, gtest], kwargs: as_users_test + {'override_options': hot})
quiet_minute = executable('quiet-minute', 'quiet_minute.cpp', dependencies: testing_dep, kwargs: as_users_test)

unperturbed = ['MALLOC_PERTURB_=0']
test('world', world_tests, args: '--gtest_filter=World.*:TwoNodes.*:Reloading.*', suite: ['unit', 'tsan-api'], timeout: 300)
test('world-faults', world_tests, env: unperturbed, suite: 'unit', timeout: 300,
  args: '--gtest_filter=WorldDeathTest.*:PartialFault.*:SlowLink.*:CrashInStep.*:TwoEngines.*:Operator.*:ClosedTopics.*')
test('world-feed-sources', world_tests, args: '--gtest_filter=FeedSources.*:PitchSources.*:SourceSeeds.*', env: unperturbed,
  suite: 'unit', timeout: 300)
test('world-from-c', executable('c-world-test', 'c_world_test.c', dependencies: testing_dep))
test('world-planted-bugs', world_tests, args: '--gtest_filter=PlantedBug.*', env: unperturbed, suite: 'explore',
  timeout: 300)
foreach seeds, suites : {'1-5': ['explore'], '1-1000': ['dpdk', 'slow']}
  with_seeds = {'env': unperturbed + ['BOWLINE_SEEDS=' + seeds], 'suite': suites, 'timeout': 900}
  test('world-seeds-' + seeds, world_tests, args: '--gtest_filter=Seeds.*:Desk.*:Tally.*', kwargs: with_seeds)
  test('matching-engine-seeds-' + seeds, matching_engine_test, kwargs: with_seeds)
endforeach
test('world-system-calls', find_program('no_system_calls.sh'), args: quiet_minute, env: unperturbed, suite: 'release')
test('quiet-minute', quiet_minute, args: '1000', env: unperturbed, suite: 'timing', is_parallel: false)
