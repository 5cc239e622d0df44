topics_tests = executable('topics-tests',
  files(
    'common/work_budget_test.cpp',
    'list/list_test.cpp',
    'multicast/channel_test.cpp',
    'poll/manager_test.cpp',
    'poll/permissions_test.cpp',
    'replicas/follower/follower_test.cpp',
    'replicas/leader/commit_test.cpp',
    'replicas/leader/hand_over_test.cpp',
    'replicas/leader/in_sync_set_test.cpp',
    'replicas/leader/leader_test.cpp',
    'replicas/leader/submissions_test.cpp',
    'replicas/local_replica_test.cpp',
    'replicas/log/replica_log_test.cpp',
    'replicas/log/shown_topic_test.cpp',
    'replicas/log/summary_test.cpp',
    'replicas/operate/orders_test.cpp',
    'replicas/operate/trouble_test.cpp',
    'replicas/record/candidate_test.cpp',
    'replicas/record/record_keeper_test.cpp',
    'replicas/replica_set_test.cpp',
    'replicas/submit/submitter_test.cpp',
    'subscribe/conflator_test.cpp',
  ),
  dependencies: [topics_dep, sim_disk_dep, gtest],
  cpp_args: sim_args + isa_args,
  override_options: unoptimized,
  implicit_include_directories: false)
if is_sanitized
  # Other cases run the same code with fewer subscribers or messages.
  large = 'Multicast.Sixteen*:Conflating.IsFullOnly*'
  test('topics-layer', topics_tests, args: '--gtest_filter=-' + large, suite: 'unit', timeout: 300)
  test('topics-layer-large', topics_tests, args: '--gtest_filter=' + large, suite: 'slow', timeout: 300)
else
  test('topics-layer', topics_tests, suite: 'unit', timeout: 300)
endif
