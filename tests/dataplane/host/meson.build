host_tests = executable('host-tests',
  files('host_port_test.cpp', 'mesh_test.cpp'),
  dependencies: [host_dep, gtest],
  cpp_args: tools_args,
  override_options: batched,
  implicit_include_directories: false)
test('host', host_tests, suite: ['unit', 'tsan'], timeout: 300)

# In the release build, where a fork is cheap.
killed_tests = executable('host-killed-tests',
  files('killed_test.cpp'),
  dependencies: [host_dep, gtest],
  cpp_args: tools_args,
  implicit_include_directories: false)
test('host-killed', killed_tests, suite: 'dpdk', is_parallel: false, timeout: 300)
