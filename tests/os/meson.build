os_tests = executable('os-tests',
  files(
    '../processor/processor_test.cpp',
    'cpus_test.cpp',
    'cycle_clock_test.cpp',
    'descriptor_test.cpp',
    'epoll_wait_test.cpp',
    'prefault_test.cpp',
    'threads_test.cpp',
    'unix_socket_test.cpp',
  ),
  dependencies: [os_dep, gtest],
  cpp_args: os_args + isa_args,
  override_options: unoptimized,
  implicit_include_directories: false)
test('os', os_tests, suite: 'unit', timeout: 120)
