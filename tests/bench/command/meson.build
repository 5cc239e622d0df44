bench_tests = executable('bench-tests',
  files(
    'contestant_test.cpp',
    'distribution_test.cpp',
    'machine_test.cpp',
    'matrix_test.cpp',
    'report_test.cpp',
    'sampler_test.cpp',
    'side_by_side_test.cpp',
    'statistics_test.cpp',
    'tick_to_trade_test.cpp',
  ),
  link_with: [bench_lib, trading_reports_lib],
  dependencies: [config, fmt, json, gtest, threads],
  include_directories: include_directories('../../..'),
  cpp_args: tools_args,
  override_options: unoptimized,
  implicit_include_directories: false)
test('bench-report', bench_tests, suite: slow_if_sanitized, timeout: 120)
