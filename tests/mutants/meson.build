# Deliberately breaks each protocol rule in turn, in a build with mutants enabled.
if get_option('mutants')
  mutants_tests = executable('mutants-tests',
    files('../control/address_drills.cpp', '../sim/key_drills.cpp', '../sim/log_sequences.cpp', '../sim/members.cpp',
      '../journal/histories.cpp', '../sim/journal_sequences.cpp', '../sim/multicast_sequences.cpp',
      '../sim/inbox_drill.cpp', '../sim/path_drills.cpp', '../sim/replica_sequences.cpp',
      '../sim/topic_sequences.cpp', '../../engine/etcd/cluster_id.cpp', '../../engine/replicas/record_origin.cpp',
      'mutants_test.cpp'),
    dependencies: [sim_dep, gtest],
    cpp_args: all_args + isa_args + ['-DBOWLINE_SCENARIOS="' + meson.project_source_root() / 'tests/scenarios' + '"'],
    override_options: batched,
    implicit_include_directories: false)
  sequences = '*Sequences.Any*'
  # MALLOC_PERTURB_ would touch all that each of the many child processes allocates, which triples the time. The test
  # `sim-scenarios` runs the same scenarios with it.
  test('mutants', mutants_tests, args: '--gtest_filter=-' + sequences, env: 'MALLOC_PERTURB_=0', suite: 'mutants',
    timeout: 900)
  test('sequences', mutants_tests, args: '--gtest_filter=' + sequences, suite: ['mutants', 'slow'], timeout: 900)

  # Includes the check that the search detects broken rules. Not in the sanitized build: AddressSanitizer cannot track
  # restored memory snapshots.
  exhaustive_tests = executable('exhaustive-tests',
    files('../sim/exhaustive/exhaustive_test.cpp'),
    dependencies: [exhaustive_dep, gtest],
    cpp_args: sim_args + isa_args,
    implicit_include_directories: false)
  test('exhaustive', exhaustive_tests, suite: ['mutants', 'slow'], timeout: 900)
endif
