topics_tests = executable('topics-tests',
  files(
    'common/work_budget_test.cpp',
    'list/list_test.cpp',
    'multicast/channel_test.cpp',
    'poll/manager_test.cpp',
    'poll/permissions_test.cpp',
    'replicas/summary_test.cpp',
    'subscribe/conflator_test.cpp',
  ),
  dependencies: [topics_dep, gtest],
  cpp_args: topics_args + isa_args,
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
