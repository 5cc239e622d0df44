# In the release build, where a fork is cheap.
killed_tests = executable('host-killed-tests',
  files('killed_test.cpp'),
  dependencies: [transports_dep, gtest],
  cpp_args: tools_args,
  override_options: cold,
  implicit_include_directories: false)
test('host-killed', killed_tests, suite: ['dpdk', 'slow'], is_parallel: false, timeout: 300)
