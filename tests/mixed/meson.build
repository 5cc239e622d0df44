# The mixed workload: see docs/internals/MIXED_WORKLOAD.md. Only search/ uses anything but the two shared libraries.
mixed_workload = executable('mixed-workload',
  files(
    'features/days.cpp',
    'features/forced_leader.cpp',
    'features/ingests.cpp',
    'features/journals.cpp',
    'features/keys.cpp',
    'features/list.cpp',
    'features/multicast.cpp',
    'features/names.cpp',
    'features/next_day.cpp',
    'features/observers.cpp',
    'features/operators.cpp',
    'features/positions.cpp',
    'features/recorders.cpp',
    'features/reloads.cpp',
    'features/replicas.cpp',
    'features/requests.cpp',
    'features/retention.cpp',
    'features/senders.cpp',
    'features/services.cpp',
    'features/snapshots.cpp',
    'features/topics.cpp',
    'features/unicast.cpp',
    'frame/configuration.cpp',
    'frame/fault.cpp',
    'frame/injector.cpp',
    'frame/payload.cpp',
    'frame/plan.cpp',
    'frame/process.cpp',
    'frame/run.cpp',
    'oracle/flow.cpp',
    'oracle/missing_tail.cpp',
    'oracle/reader_ledger.cpp',
    'oracle/recording_ledger.cpp',
    'oracle/replica_set.cpp',
    'oracle/replicated_log.cpp',
    'oracle/replicated_route.cpp',
    'oracle/submitter_ledger.cpp',
    'oracle/topic_ledger.cpp',
    'oracle/unicast_ledger.cpp',
    'roles/exchange.cpp',
    'roles/replicated.cpp',
    'roles/topics.cpp',
    'search/command_line.cpp',
    'search/main.cpp',
    'search/summary.cpp',
    'search/trial.cpp',
    '../../sim/isolated.cpp',
  ),
  include_directories: '../..',
  dependencies: [testing_dep, json, protocol],
  kwargs: as_users_test)

mixed_test = {'env': unperturbed, 'timeout': 600}
# A few counts are rare. If a change to the plans leaves one at 0, move the range to where it is raised.
mixed_seeds = is_sanitized or meson.is_cross_build() ? ['1-25'] : ['51-190', '--complete']
test('mixed', mixed_workload, args: mixed_seeds, kwargs: mixed_test)
# A subscription that is older than a topic gets all of the numbers that its publisher skips at once.
test('mixed-skip-at-the-start', mixed_workload, args: '5005588', kwargs: mixed_test)
test('mixed-read-during-a-send', mixed_workload, args: '6008690', kwargs: mixed_test)
# A leader must not take its only follower back at the moment when that pauses again.
test('mixed-pausing-follower', mixed_workload, args: ['701191', '--only', 'replicas,fault1'], kwargs: mixed_test)
# A leader with a lossy link hands over, although the losses silence its followers again and again.
test('mixed-lossy-leader', mixed_workload,
  args: ['1009394', '--only', 'replicas,services,snapshots,retention,observers,fault1'], kwargs: mixed_test)
# Rare outcomes that the manual allows.
foreach name, arguments : {
  'opening-on-full-disk': ['900198', 'unicast,journals,names,replicas,services,multicast,fault1,fault2'],
  'restart-without-etcd': ['1002901', 'replicas,forced_leader,fault1'],
  'return-without-etcd': ['1009197', 'replicas,forced_leader,fault1'],
  'start-while-cut-off': ['1008565', 'replicas,fault1,fault2'],
  'recorder-rewound-to-one': ['1006611', 'replicas,forced_leader,recorders,fault2'],
  'key-retired-for-a-while': ['1007814', 'unicast,keys,fault3'],
  'snapshot-before-lost-results': ['2000453', 'replicas,services,snapshots,forced_leader'],
  'reader-after-close-on-full-disk': ['2004066', 'journals,fault1,fault2'],
}
  test('mixed-' + name, mixed_workload, args: [arguments[0], '--only', arguments[1]], kwargs: mixed_test)
endforeach
if get_option('mutants')
  test('mixed-finds', python, args: [files('workload_test.py'), mixed_workload], suite: 'mutants', kwargs: mixed_test)
endif
test('mixed-new-seeds', mixed_workload, args: 'new:1000', suite: 'new-seeds', verbose: true, kwargs: mixed_test)
test('mixed-rate', mixed_workload, args: ['1-200', '--rate', '2'], suite: 'timing', is_parallel: false, kwargs: mixed_test)
