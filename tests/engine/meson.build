config_tests = executable('config-tests',
  files(
    'config/address_test.cpp',
    'config/change_test.cpp',
    'config/config_test.cpp',
    'config/cpu_list_test.cpp',
    'config/etcd_test.cpp',
    'config/input_test.cpp',
    'config/keys_test.cpp',
    'lifecycle/sizing_test.cpp',
    'members/resolver_test.cpp',
    'members/roster_test.cpp',
    'observe/progress_watchdog_test.cpp',
    'observe/stall_test.cpp',
    'threads/control_inbox_test.cpp',
  ),
  link_with: report_lib,
  dependencies: [config, gtest, tbb, threads],
  cpp_args: engine_args + isa_args + ['-DBOWLINE_SOURCE_DIR="' + meson.project_source_root() + '"'],
  override_options: quick_to_compile,
  implicit_include_directories: false)
test('config', config_tests, timeout: 120)

sender_queue_tests = executable('sender-queue-tests', 'api/sender_queue_test.cpp',
  dependencies: [dataplane_dep, gtest, threads],
  include_directories: public_include,
  cpp_args: engine_args + isa_args,
  override_options: racing,
  implicit_include_directories: false)
test('sender-queue', sender_queue_tests, suite: ['unit', 'tsan'], timeout: 120)

# What stands in for calls that older systems lack. The test hides libcurl's newer options, and has its own resolver.
old_system_tests = executable('old-system-tests',
  files('../../engine/etcd/http.cpp', 'etcd_http_test.cpp'),
  dependencies: [config, curl, dataplane_dep, gtest, os_dep, threads],
  cpp_args: engine_args + isa_args,
  link_args: ['-Wl,--wrap=curl_easy_setopt'],
  override_options: unoptimized,
  export_dynamic: true,
  implicit_include_directories: false)
test('old-systems', old_system_tests, timeout: 120)

# An engine needs DPDK's EAL, which is incompatible with AddressSanitizer.
if get_option('b_sanitize') == 'none'
  engine_tests = executable('engine-tests',
    files('api/engine_test.cpp', 'observe/snapshot_taker_test.cpp'),
    dependencies: [engine_dep, gtest],
    cpp_args: engine_args + isa_args,
    override_options: unoptimized,
    implicit_include_directories: false)
  test('engine', engine_tests, suite: ['dpdk', 'devices'], timeout: 120)

  # Starts engines in forked children, so the parent must not run any DPDK code.
  memory_tests = executable('memory-tests',
    files('memory_test.cpp'),
    dependencies: [engine_dep, gtest],
    cpp_args: engine_args + isa_args,
    override_options: unoptimized,
    implicit_include_directories: false)
  test('memory', memory_tests, suite: 'dpdk', timeout: 120)

  restart_tests = executable('restart-tests',
    files('fork_test.cpp', 'idle_test.cpp', 'restart_test.cpp'),
    dependencies: [engine_dep, gtest, threads],
    include_directories: include_directories('../..'),
    cpp_args: engine_args + isa_args,
    override_options: unoptimized,
    implicit_include_directories: false)
  test('restart', restart_tests, suite: ['dpdk', 'devices'], timeout: 300)

  embedding_tests = executable('embedding-tests',
    files('embedding_test.cpp', 'waiting/waiter_test.cpp'),
    link_with: shared_lib,
    dependencies: [gtest, threads],
    include_directories: [public_include, include_directories('../..')],
    override_options: unoptimized,
    implicit_include_directories: false)
  test('embedding', embedding_tests, suite: ['dpdk', 'devices'], timeout: 300)

  subdir('promise')

  engine_threads_tests = executable('engine-threads-tests',
    files('threads_test.cpp'),
    dependencies: [engine_dep, gtest, threads],
    include_directories: include_directories('../..'),
    cpp_args: engine_args + isa_args,
    override_options: unoptimized,
    implicit_include_directories: false)
  test('engine-threads', engine_threads_tests, suite: 'dpdk', timeout: 300)
endif

# Tests the shared library as a C program sees it: C11, with bowline.h only.
if get_option('b_sanitize') == 'none'
  c_api_test = executable('c-api-test', 'c_api_test.c',
    link_with: shared_lib,
    include_directories: public_include,
    c_args: ['-D_POSIX_C_SOURCE=200809L', '-Wstrict-prototypes', '-Wmissing-prototypes', '-Wconversion'],
    dependencies: threads,
    implicit_include_directories: false)
  test('c-api', c_api_test, suite: ['dpdk', 'devices'], timeout: 120)
  test('python-processes', python, args: files('processes_test.py'),
    env: ['BOWLINE_LIBRARY=' + shared_lib.full_path()],
    depends: shared_lib,
    suite: 'dpdk', timeout: 120)
  test('python-example', python, args: [files('../../examples/python/hello.py'), '--self-test'],
    env: ['BOWLINE_LIBRARY=' + shared_lib.full_path()],
    depends: shared_lib,
    suite: 'dpdk', timeout: 60)
endif
