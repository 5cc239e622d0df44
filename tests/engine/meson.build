config_tests = executable('config-tests',
  files(
    'config/address_test.cpp',
    'config/advertise_test.cpp',
    'config/change_test.cpp',
    'config/config_test.cpp',
    'config/cpu_list_test.cpp',
    'config/etcd_test.cpp',
    'config/ingest_lines_test.cpp',
    'config/ingest_test.cpp',
    'config/input_test.cpp',
    'config/keys_test.cpp',
    'config/multicast_test.cpp',
    'config/nodes_test.cpp',
    'config/permissions_test.cpp',
    'config/replicas_test.cpp',
    'config/spelling_test.cpp',
    'lifecycle/burst_sizing_test.cpp',
    'lifecycle/sizing_test.cpp',
    'members/resolver_test.cpp',
    'members/roster_test.cpp',
    'batch_names_test.cpp',
    'observe/progress_watchdog_test.cpp',
    'observe/stall_test.cpp',
    '../../engine/etcd/cluster_id.cpp',
    '../../engine/etcd/endpoints.cpp',
    '../../engine/replicas/record_home.cpp',
    '../../engine/replicas/record_origin.cpp',
    '../../engine/replicas/record_store.cpp',
    'etcd/endpoints_test.cpp',
    'replicas/folder_store_test.cpp',
    'replicas/record_home_test.cpp',
    'replicas/record_origin_test.cpp',
    'threads/control_inbox_test.cpp',
    'threads/joined_groups_test.cpp',
  ),
  prometheus.found()
    ? files('../../engine/operate/series_limit.cpp', '../../engine/operate/topic_metrics.cpp',
      '../../engine/operate/ingest_metrics.cpp', 'operate/series_limit_test.cpp', 'operate/topic_metrics_test.cpp')
    : [],
  include_directories: '../..',
  link_with: report_lib,
  dependencies: [config, gtest, gmock, journal_dep, prometheus, threads],
  cpp_args: engine_args + isa_args + ['-DBOWLINE_SOURCE_DIR="' + meson.project_source_root() + '"'],
  override_options: unoptimized,
  implicit_include_directories: false)
# Other cases run the same code on smaller inputs.
test('config', config_tests, args: '--gtest_filter=-*LinearTime' + (omits_variants ? ':*.ADamaged*' : ''), timeout: 120)
test('config-large', config_tests, args: '--gtest_filter=*LinearTime', suite: 'slow', timeout: 300)

sender_queue_tests = executable('sender-queue-tests',
  files('../../engine/api/ownership.cpp', '../../engine/threads/futex_alarm.cpp', 'api/sender_queue_test.cpp'),
  dependencies: [dataplane_dep, gtest, threads],
  include_directories: public_include,
  cpp_args: engine_args + isa_args,
  override_options: racing,
  implicit_include_directories: false)
test('sender-queue', sender_queue_tests, suite: ['unit', 'tsan'], timeout: 120)

foreach name : ['handler-errors', 'standard-library']
  test(name, python, timeout: 60,
    args: [files('api/' + name.underscorify() + '_test.py'), meson.project_source_root() / 'include', cpp.cmd_array()])
endforeach

# What stands in for calls that older systems lack. The test hides libcurl's newer options, and has its own resolver.
if curl.found()
  old_system_tests = executable('old-system-tests',
    files('../../engine/etcd/http.cpp', 'etcd_http_test.cpp'),
    dependencies: [config, curl, dataplane_dep, gtest, os_dep, threads],
    cpp_args: engine_args + isa_args,
    link_args: ['-Wl,--wrap=curl_easy_setopt'],
    override_options: unoptimized,
    export_dynamic: true,
    implicit_include_directories: false)
  test('old-systems', old_system_tests, timeout: 120)
endif

# What stands in for the libraries that a small build leaves out. Not built, but clang-tidy reads it.
static_library('stand-ins',
  files('../../engine/etcd/no_http.cpp', '../../engine/operate/no_metrics.cpp', '../../engine/transport/no_dpdk.cpp'),
  override_options: batched,
  build_by_default: false,
  kwargs: engine_options)

# The tests of running engines. DPDK's EAL excludes sanitizers, so the folders that have those are built without it.
if is_sanitized and dpdk.found()
  subdir_done()
endif
api_suites = is_sanitized ? ['unit', 'tsan-api'] : ['dpdk']
# The sanitizers run them all without DPDK, so the small build takes those that go through the whole library once.
broad_suites = api_suites + (is_sanitized ? [] : ['small'])
as_a_library = {
  'link_with': c_api_lib,
  'dependencies': [engine_dep, gtest, threads],
  'include_directories': include_directories('../..'),
  'cpp_args': engine_args + isa_args,
  'override_options': unoptimized,
  'implicit_include_directories': false,
}
as_a_program = {
  'link_with': shared_lib,
  'dependencies': [gtest, threads],
  'include_directories': [public_include, include_directories('../..')],
  'override_options': unoptimized,
  'implicit_include_directories': false,
}

# Every unit costs seconds to compile, so these are two programs. Each runs in several processes, since DPDK's memory
# cannot grow for a later engine. A new test suite runs in `fork-and-idle` or `embedding` unless a filter names it.
engine_tests = executable('engine-tests',
  files(
    'api/arrival_time_test.cpp',
    'api/engine_test.cpp',
    'fork_test.cpp',
    'idle_test.cpp',
    'journal/disk_schedule_test.cpp',
    'journal_reader/merged_reader_test.cpp',
    'journal_reader/reader_test.cpp',
    'observe/snapshot_taker_test.cpp',
    'reflector_main.cpp',
    'threads_test.cpp',
    'warming/dry_run_test.cpp',
    'warming/send_now_test.cpp',
  ),
  dpdk.found() ? files('memory_test.cpp', 'restart_test.cpp') : [],
  kwargs: as_a_library + {'dependencies': as_a_library['dependencies'] + [sim_disk_dep]})
whole_engine = 'EngineTest.*:SnapshotTakerTest.*'
engine_parts = {
  # ThreadSanitizer would rightly report Reporter::peek(), which answers for an inline worker that a busy machine holds up.
  'engine': {'filter': whole_engine, 'suite': (is_sanitized ? ['unit'] : broad_suites) + 'devices'},
  'engine-dedicated': {'filter': whole_engine, 'suite': broad_suites, 'env': ['BOWLINE_TEST_DEDICATED=1']},
  'engine-threads': {'filter': 'ThreadsTest.*', 'suite': api_suites},
  'arrival-times': {'filter': 'ArrivalTime*:Ways/ArrivalTime*', 'suite': api_suites + 'devices'},
  'warming': {'filter': 'DryRun.*:WarmTimer.*:Modes/Warming.*:Modes/SendNow.*', 'suite': api_suites + 'devices'},
  'journal-reader': {'filter': 'DiskSchedule.*:JournalMerging.*:JournalReading.*', 'suite': api_suites},
}
if dpdk.found()
  engine_parts += {
    # Starts engines in forked children, so the parent must not run any DPDK code.
    'memory': {'filter': 'Memory.*', 'suite': 'dpdk'},
    'restart': {'filter': 'LiveThreads.*:Restart.*:FreshEngine.*', 'suite': ['dpdk', 'devices'], 'env': virtual_drivers},
  }
endif
elsewhere = omits_variants ? ['Modes/ForkTest.*/1'] : []  # dedicated mode
foreach name, part : engine_parts
  test(name, engine_tests, args: '--gtest_filter=' + part['filter'], env: part.get('env', []), suite: part['suite'],
    timeout: 300)
  elsewhere += part['filter']
endforeach
test('fork-and-idle', engine_tests, args: '--gtest_filter=-' + ':'.join(elsewhere), suite: api_suites + 'devices',
  timeout: 300)

embedding_tests = executable('embedding-tests',
  files(
    'api/everyday_test.cpp',
    'built_without_test.cpp',
    'embedding_test.cpp',
    'members/folder_members_test.cpp',
    'members/slot_reuse_test.cpp',
    'reflector_main.cpp',
    'several_engines_test.cpp',
    'waiting/waiter_test.cpp',
  ),
  kwargs: as_a_program)
several_engines = 'ConfigFields.*:SeveralOnOneAddress.*:Devices/SeveralEngines.*'
several_engines += is_complete ? '' : ':BuiltWithout.*'
without_addresses = 'Modes/WithoutAddresses.*'
elsewhere = [several_engines, without_addresses] + (omits_variants ? ['Mode/Embedded.*/1'] : [])  # dedicated mode
test('embedding', embedding_tests, args: '--gtest_filter=-' + ':'.join(elsewhere),
  env: virtual_drivers, suite: api_suites + 'devices', timeout: 300)
test('several-engines', embedding_tests, args: '--gtest_filter=' + several_engines, suite: broad_suites, timeout: 300)
test('without-addresses', embedding_tests, args: '--gtest_filter=' + without_addresses, suite: api_suites, timeout: 300)
subdir('log')
subdir('promise')
subdir('topics')
if not is_sanitized  # a sanitizer has its own heap, and takes page faults for its own records
  subdir('steady')
endif

# Tests the shared library as a C program sees it: C11, with its C headers only.
as_c = {
  'link_with': shared_lib,
  'link_language': is_sanitized ? 'cpp' : 'c',  # for the sanitizer's part that checks C++
  'include_directories': public_include,
  'c_args': ['-D_XOPEN_SOURCE=700', '-Wstrict-prototypes', '-Wmissing-prototypes', '-Wconversion'],
  'dependencies': threads,
  'implicit_include_directories': false,
}
c_api_test = executable('c-api-test', 'c_api_test.c', kwargs: as_c)
test('c-api', c_api_test, suite: broad_suites + 'devices', timeout: 120)
test('c-entries', executable('c-entries-test', 'c_entries_test.c', kwargs: as_c), suite: broad_suites, timeout: 300)
test('c-items', executable('c-items-test', 'c_items_test.c', kwargs: as_c), suite: broad_suites, timeout: 300)
test('c-journal', executable('c-journal-test', 'c_journal_test.c', kwargs: as_c), suite: broad_suites, timeout: 300)
test('c-replicas', executable('c-replica-test', 'c_replica_test.c', kwargs: as_c), suite: broad_suites, timeout: 300)
test('c-threads', executable('c-threads-test', 'c_threads_test.c', kwargs: as_c), suite: broad_suites, timeout: 300)
test('c-topics', executable('c-topic-test', 'c_topic_test.c', kwargs: as_c), suite: broad_suites, timeout: 300)

if not is_sanitized
  crowd_test = executable('crowd-test', 'crowd_test.cpp', kwargs: as_a_program)
  # MALLOC_PERTURB_ would touch all that is allocated.
  test('crowd', crowd_test, args: '6',
    env: 'MALLOC_PERTURB_=0', suite: ['dpdk', 'slow'], timeout: 300)
  test('trim', executable('trim-tests', 'lifecycle/trim_test.cpp', kwargs: as_a_program),
    env: 'MALLOC_PERTURB_=0', suite: ['dpdk', 'slow'], timeout: 300)
  test('footprint', executable('footprint-test', 'footprint_test.c',
    link_with: shared_lib,
    include_directories: public_include,
    c_args: '-D_XOPEN_SOURCE=700',
    implicit_include_directories: false),
    env: 'MALLOC_PERTURB_=0',  # it would touch all that is allocated
    suite: broad_suites)
endif

if dpdk.found()
  test('python-processes', python, args: files('processes_test.py'),
    env: ['BOWLINE_LIBRARY=' + shared_lib.full_path()],
    depends: shared_lib,
    suite: ['dpdk', 'slow'], timeout: 120)
endif
