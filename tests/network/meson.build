# Bounds on delays and rates on imperfect networks, in worlds with the default settings. Only main.cpp uses anything but
# the two shared libraries.
network_tests = executable('network-tests',
  files('../sick/main.cpp', 'bulk_test.cpp', 'cases.cpp', 'congestion_test.cpp', 'costs_test.cpp', 'experiment.cpp',
    'leader_test.cpp', 'lost_packet_test.cpp', 'multicast_test.cpp', 'outage_test.cpp', 'program.cpp',
    'random_loss_test.cpp', 'rival_test.cpp'),
  include_directories: '../..',
  dependencies: [testing_dep, gtest, json, protocol],
  cpp_args: '-DBOWLINE_PAGE_OF_COSTS="' + meson.project_source_root() / 'docs/reference/PERFORMANCE.md' + '"',
  kwargs: as_users_test)

test('network-bounds', network_tests, args: '--gtest_filter=-Costs.*', env: unperturbed, suite: 'explore',
  timeout: 600)
test('network-bounds-seeds', network_tests, args: '--gtest_filter=-Costs.*', env: unperturbed + ['BOWLINE_SEEDS=2-10'],
  suite: ['dpdk', 'slow'], timeout: 900)
test('network-costs', network_tests, args: '--gtest_filter=Costs.*', env: unperturbed, suite: ['dpdk', 'slow'],
  timeout: 600)
if get_option('mutants')
  test('network-mutants', python, args: [files('mutants_test.py'), network_tests], env: unperturbed, suite: 'mutants',
    timeout: 600)
endif
