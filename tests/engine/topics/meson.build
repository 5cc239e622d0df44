# Publishers and subscribers, as running engines in one process.
engine_topics_tests = (
  executable('engine-topics-tests', 'delivery_test.cpp', 'guest_test.cpp', 'journal_test.cpp',
    '../api/request_test.cpp', '../api/thread_end_test.cpp', '../threads/inline_worker_test.cpp', 'figures_test.cpp',
    'return_test.cpp', 'log_pages_test.cpp', 'prefault_test.cpp', 'permissions_test.cpp', 'list_test.cpp',
    'positions_test.cpp', 'symbols_test.cpp', 'closing_test.cpp', '../api/health_test.cpp', '../api/recorder_test.cpp',
    'replicas_test.cpp',
    kwargs: as_a_library))
if get_option('b_sanitize').contains('thread')
  # These repeat the cases of dedicated mode with fewer threads.
  inline_cases = 'Ways/Topics.*/Inline*'
  test('engine-topics', engine_topics_tests, args: '--gtest_filter=-' + inline_cases, suite: threaded_suites,
    timeout: 600, priority: 1)
  test('engine-topics-inline', engine_topics_tests, args: '--gtest_filter=' + inline_cases, suite: api_suites,
    timeout: 600)
elif is_sanitized
  # CI runs these with ThreadSanitizer.
  dedicated_cases = 'Ways/Topics.*/Dedicated*'
  test('engine-topics', engine_topics_tests, args: '--gtest_filter=-' + dedicated_cases, suite: threaded_suites,
    timeout: 600, priority: 1)
  test('engine-topics-dedicated', engine_topics_tests, args: '--gtest_filter=' + dedicated_cases,
    suite: threaded_suites + 'slow', timeout: 600)
else
  test('engine-topics', engine_topics_tests, suite: threaded_suites, timeout: 600, priority: 1)
endif
