# Publishers and subscribers, as running engines in one process.
engine_topics_tests = (
  executable('engine-topics-tests', 'delivery_test.cpp', 'guest_test.cpp', 'journal_test.cpp',
    '../api/request_test.cpp', '../api/thread_end_test.cpp', '../threads/inline_worker_test.cpp', 'figures_test.cpp',
    'return_test.cpp', 'log_pages_test.cpp', 'prefault_test.cpp', 'permissions_test.cpp', 'list_test.cpp',
    'positions_test.cpp', 'symbols_test.cpp', 'closing_test.cpp', '../api/health_test.cpp', '../api/recorder_test.cpp',
    'replicas_test.cpp', 'back_pressure_test.cpp',
    kwargs: as_a_library))
# Between them, `./run test` and the stage `asan` take every way in both modes.
variants = ''
if omits_variants
  variants = 'Ways/Topics.*/Dedicated*:Ways/JournaledTopics.*/Dedicated*:Ways/ListedTopics.*/Dedicated*'
  variants += ':Ways/Topics.*/InlineHostStream'
elif is_sanitized
  variants = 'Ways/Topics.*/InlineUdp:Ways/ListedTopics.*/Inline*'
  test('engine-topics-variants', engine_topics_tests, args: '--gtest_filter=' + variants, suite: api_suites + 'slow',
    timeout: 600)
endif
test('engine-topics', engine_topics_tests, args: variants == '' ? [] : '--gtest_filter=-' + variants,
  suite: api_suites, timeout: 600, priority: 1)
