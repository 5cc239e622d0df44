tools_tests = executable('tools-tests',
  files(
    '../../tools/operate/cloud_checks.cpp',
    '../../tools/operate/peer_check.cpp',
    '../engine/operate/ctl_call_test.cpp',
    '../engine/operate/ctl_server_test.cpp',
    '../engine/operate/ctl_socket_test.cpp',
    'capture_formats_test.cpp',
    'cli/command_line_test.cpp',
    'cli/options_test.cpp',
    'manual/configuration_file_test.cpp',
    'manual/roff_test.cpp',
    'operate/ctl_text_test.cpp',
    'operate/machine_checks_test.cpp',
    'operate/peer_check_test.cpp',
    'operate/stale_files_test.cpp',
    'operate/stat_rows_test.cpp',
    'operate/topic_tables_test.cpp',
    'output/shell_word_test.cpp',
    'output/table_test.cpp',
    'process/child_process_test.cpp',
    'process/cpu_test.cpp',
    'session/disk_thread_test.cpp',
    'session/node_kind_test.cpp',
    'traffic/capture_file_test.cpp',
    'traffic/capture_timeline_test.cpp',
    'traffic/cat_frames_test.cpp',
    'traffic/flood_frames_test.cpp',
    'traffic/fresh_batches_test.cpp',
    'traffic/input_blocks_test.cpp',
    'traffic/output_stream_test.cpp',
    'traffic/pipe_positions_test.cpp',
    'traffic/position_file_test.cpp',
    'traffic/symbol_list_test.cpp',
    'traffic/time_text_test.cpp',
    'traffic/topic_text_test.cpp',
  ),
  link_with: [capture_files_lib, operate_lib],
  dependencies: [config, control_dep, topics_dep, fmt, json, gtest, rapidcheck, sim_disk_dep, threads, zlib, zstd],
  cpp_args: tools_args + ['-DBOWLINE_SOURCE_DIR="' + meson.project_source_root() + '"'],
  override_options: unoptimized,
  implicit_include_directories: false)
# With sanitizers, the commands would be compiled for this test alone.
test('tools', tools_tests, args: omits_variants ? '--gtest_filter=-*.ADamaged*:*LinearTime' : [],
  suite: slow_if_sanitized, timeout: is_sanitized ? 400 : 120)

bowline_on_public_api = executable('bowline-on-public-api', 'public_api_main.cpp',
  link_with: [unicast_commands_lib, topic_commands_lib, topic_list_lib, file_commands_lib, shared_lib],
  override_options: unoptimized,
  kwargs: on_public_api)
# `pub` reads its input to the end, and meson would pass on its own, which may be a terminal.
test('commands-on-public-api', find_program('sh'),
  args: ['-c', 'echo message | "$0" pub md --device host --name public-api', bowline_on_public_api],
  depends: bowline_on_public_api, suite: 'dpdk', timeout: 120)

# These tests start an engine and thus DPDK's EAL, which is incompatible with AddressSanitizer.
if dpdk.found() and get_option('b_sanitize') == 'none'
  with_engine_tests = executable('tools-with-engine-tests',
    files('empty_pool_test.cpp', 'session/peer_watch_test.cpp', 'traffic/topic_feed_test.cpp',
      'traffic/topic_list_report_test.cpp'),
    link_with: [session_lib, unicast_commands_lib, topic_commands_lib, topic_list_lib],
    dependencies: [engine_dep, json, gtest, threads],
    include_directories: include_directories('../..'),
    cpp_args: tools_args,
    override_options: unoptimized,
    implicit_include_directories: false)
  test('empty-pool', with_engine_tests, args: '--gtest_filter=-Describe.*', suite: 'dpdk', timeout: 120)
  test('describe', with_engine_tests, args: '--gtest_filter=Describe.*', suite: 'dpdk', timeout: 120)
endif

test('command', python, args: [files('command_test.py'), bowline], depends: whole_command, suite: ['dpdk', 'small'],
  timeout: 120)
test('deps', python, args: [files('deps_test.py'), meson.project_build_root()], suite: 'release', timeout: 120,
  workdir: meson.project_source_root())
test('documents', python, args: [files('documents_test.py'), bowline], suite: 'dpdk', timeout: 120,
  workdir: meson.project_source_root())
test('journal-command', python, args: [files('journal_command_test.py'), bowline], suite: 'dpdk', timeout: 300)
test('letter-case', python, args: [files('letter_case_test.py'), bowline], suite: ['dpdk', 'small'], timeout: 120)
test('obstacles', python, args: [files('obstacles_test.py'), bowline], suite: 'dpdk', timeout: 120)
test('journal-time', python, args: [files('journal_time_test.py'), bowline], suite: 'dpdk', timeout: 120,
  env: ['BOWLINE_LIBRARY=' + shared_lib.full_path(), 'PYTHONPATH=' + meson.project_source_root() / 'python',
    'PYTHONDONTWRITEBYTECODE=1'], depends: shared_lib)
test('help-examples', python, args: [files('examples_test.py'), bowline], depends: whole_command, suite: 'dpdk',
  timeout: 300)
test('help-examples-bench', python, args: [files('examples_test.py'), bowline, 'bench'],
  depends: [whole_command, bench_helpers], suite: ['dpdk', 'slow'], is_parallel: false, timeout: 600)
test('pages', python, args: [files('pages_test.py'), bowline], suite: 'dpdk', timeout: 120)
test('trial', python, args: [files('trial_test.py'), bowline, 'TrialTest'], depends: bowline_bench,
  suite: ['dpdk', 'small'], is_parallel: false, timeout: 120)
bench_parts = {
  'bench-udp': {'class': 'UdpTest', 'suite': ['dpdk', 'small'], 'needs': peer_socket},
  'bench-harness': {'class': 'HarnessTest', 'suite': ['dpdk', 'small', 'slow'], 'needs': peer_bowline},
  'bench-journal': {'class': 'JournalTest', 'suite': ['dpdk', 'slow'], 'needs': journal_bench},
}
if dpdk.found()
  test('operating', python,
    args: [files('operating_test.py'), bowline, omits_variants ? ['Hangup', 'Output', 'Monitoring'] : []],
    suite: 'dpdk', timeout: 240, env: virtual_drivers, workdir: meson.project_source_root())
  test('trial-memif', python, args: [files('trial_test.py'), bowline, 'MemifTest'], depends: bowline_bench,
    suite: 'dpdk', is_parallel: false, timeout: 240, env: virtual_drivers)
  bench_parts += {
    'bench': {'class': 'TwoHostsTest', 'suite': ['dpdk', 'slow']},
    'bench-virtio': {'class': 'VirtioTest', 'suite': 'dpdk', 'needs': [limit, peer_topics]},
    'bench-tick-to-trade': {'class': 'TickToTradeTest', 'suite': 'dpdk', 'needs': [limit, peer_trade]},
    'bench-traffic': {'class': 'TrafficTest', 'suite': 'dpdk', 'timeout': 400,
      'needs': [limit, peer_bowline, peer_log, peer_socket, peer_trade]},
    'bench-products': {'class': 'ProductsTest', 'suite': ['new-projects', 'slow'], 'timeout': 900,
      'needs': [limit, peer_bowline, peer_library, peer_log, peer_socket, peer_trade]},
    'bench-side-by-side': {'class': 'SideBySideTest', 'suite': ['dpdk', 'slow']},
    'bench-matrix': {'class': 'BenchTest', 'suite': ['dpdk', 'slow']},
  }
endif
foreach name, part : bench_parts
  test(name, python, args: [files('bench_test.py'), bowline, part['class']], suite: part['suite'],
    depends: [bowline_bench, part.get('needs', bench_helpers)],
    is_parallel: false, timeout: part.get('timeout', 180))
endforeach
