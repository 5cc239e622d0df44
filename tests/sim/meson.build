sim_tests = executable('sim-tests',
  files(
    'bottleneck_test.cpp',
    'congestion_test.cpp',
    'cost_test.cpp',
    'explore_test.cpp',
    'inbox_drill.cpp',
    'inbox_drill_test.cpp',
    'key_drills.cpp',
    'key_drills_test.cpp',
    'key_exchange_test.cpp',
    'log_test.cpp',
    'loss_test.cpp',
    'lossless_test.cpp',
    'members.cpp',
    'members_test.cpp',
    'multicast_test.cpp',
    'network_test.cpp',
    'oracle_test.cpp',
    'path_drills.cpp',
    'path_drills_test.cpp',
    'reconfiguration_test.cpp',
    'recovery_test.cpp',
    'restart_test.cpp',
    'scenario/files_test.cpp',
    'scenario/parse_test.cpp',
    'scenario/run_test.cpp',
    'security_test.cpp',
    'shrink_test.cpp',
    'sim_port_test.cpp',
  ),
  dependencies: [sim_dep, gtest, rapidcheck],
  cpp_args: sim_args + isa_args + [
    '-DBOWLINE_SCENARIOS="' + meson.project_source_root() / 'tests' / 'scenarios' + '"'],
  override_options: is_for_tests and not is_sanitized ? unoptimized : batched,
  implicit_include_directories: false)
searches = 'Explore.TwoThousandSeedsKeepTheContract:KeyExchange.SurvivesAnyTwoFaults*:Multicast.AHundred*'
searches += ':Members.AHundred*:LossCost.AnEndlessStream*'
variants = ':*.ADamaged*:*LinearTime:Multicast.Sixteen*:Milliseconds/OneWayCut.*/2:Explore.AHundredMoreSeeds*'
# In two parts, which run side by side. The longest tests start first.
whole_runs = 'Explore.*:ScenarioFiles.*'
omitted_cases = searches + (omits_variants ? variants : '')
if meson.is_cross_build()  # under emulation, each scenario runs once, and with-x86-traces has the seeds
  whole_runs = 'ScenarioFiles.*'
  omitted_cases += ':Explore.*:ScenarioFiles.Shortcuts*'
endif
foreach name, filter : {'sim': '-' + whole_runs + ':' + omitted_cases, 'sim-scenarios': whole_runs + '-' + omitted_cases}
  test(name, sim_tests, args: '--gtest_filter=' + filter, suite: slow_if_sanitized, timeout: 600, priority: 2)
endforeach
test('sim-searches', sim_tests, args: '--gtest_filter=' + searches, suite: 'slow', timeout: 2400, priority: 3)

# A short exploration, through the command.
explored = {'depends': bowline_sim, 'suite': 'explore', 'timeout': 300}
test('explore-seeds', bowline, args: ['sim', '--seeds', '1..500'], kwargs: explored)
test('explore-more-seeds', bowline, args: ['sim', '--seeds', '501..2000'],
  kwargs: explored + {'suite': ['explore', 'slow']})
test('explore-replicas', bowline, args: ['sim', '--seeds', '1000001..1000050'], env: 'MALLOC_PERTURB_=0',
  kwargs: explored)
test('explore-more-replicas', bowline, args: ['sim', '--seeds', '1000051..1001000'], env: 'MALLOC_PERTURB_=0',
  kwargs: explored + {'suite': ['explore', 'slow']})
test('explore-operators', bowline, args: ['sim', '--seeds', '2000001..2000020'], env: 'MALLOC_PERTURB_=0',
  kwargs: explored)
test('explore-more-operators', bowline, args: ['sim', '--seeds', '2000021..2000300'], env: 'MALLOC_PERTURB_=0',
  kwargs: explored + {'suite': ['explore', 'slow']})
test('explore-order-flow', bowline, args: ['sim', '--seeds', '2900001..2900020'], env: 'MALLOC_PERTURB_=0',
  kwargs: explored)
# A forced leader ends before it has shown a message, and the next one keeps the messages from before both.
test('explore-unseen-forced-leader', bowline, args: ['sim', '--seeds', '2956623..2956623'], env: 'MALLOC_PERTURB_=0',
  kwargs: explored)
test('explore-more-order-flow', bowline, args: ['sim', '--seeds', '2900021..2900300'], env: 'MALLOC_PERTURB_=0',
  kwargs: explored + {'suite': ['explore', 'slow']})
test('explore-operated-groups', bowline, args: ['sim', '--seeds', '2950001..2950010'], env: 'MALLOC_PERTURB_=0',
  kwargs: explored)
test('explore-exhaustive', bowline, args: ['sim', '--exhaustive', '--budget', 'small'], kwargs: explored)
test('seeds', executable('seeds-tests', 'seeds_test.cpp', dependencies: [sim_dep, gtest], cpp_args: sim_args + isa_args,
  override_options: unoptimized, implicit_include_directories: false), suite: 'dpdk')

test('seed-ranges', python, args: [files('new_seeds.py'), '--list'], suite: 'explore')
test('new-seeds', python, args: [files('new_seeds.py'), bowline], env: 'MALLOC_PERTURB_=0', depends: bowline_sim,
  suite: 'new-seeds', is_parallel: false, verbose: true, timeout: 3600)
