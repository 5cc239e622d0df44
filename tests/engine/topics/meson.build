# Publishers and subscribers, as running engines in one process.
engine_topics_tests = (
  executable('engine-topics-tests', 'delivery_test.cpp', 'guest_test.cpp', 'journal_test.cpp',
    '../api/request_test.cpp', '../api/thread_end_test.cpp', '../threads/inline_worker_test.cpp', 'figures_test.cpp',
    'return_test.cpp', 'log_pages_test.cpp', 'prefault_test.cpp', 'permissions_test.cpp', 'list_test.cpp',
    'positions_test.cpp', 'symbols_test.cpp', 'closing_test.cpp', '../api/health_test.cpp', '../api/recorder_test.cpp',
    'replicas_test.cpp',
    kwargs: as_a_library))
test('engine-topics', engine_topics_tests, suite: api_suites, timeout: 600, priority: 1)
