dataplane_tests = executable('dataplane-tests',
  files(
    'block_pool_test.cpp',
    'deadline_wheel_test.cpp',
    'doorbell_listener_test.cpp',
    'doorbells_test.cpp',
    'event_log_test.cpp',
    'event_ring_test.cpp',
    'histogram_test.cpp',
    'ingest/arbiter_test.cpp',
    'ingest/format_test.cpp',
    'ingest/framing_test.cpp',
    'ingest/requester_test.cpp',
    'large_buffer_test.cpp',
    'log/log_test.cpp',
    'message_ages_test.cpp',
    'message_reader_test.cpp',
    'peer_test.cpp',
    'pool_shares_test.cpp',
    'receive_ring_test.cpp',
    'remote_application_test.cpp',
    'send_ring_test.cpp',
    'spread_test.cpp',
    'spsc_ring_test.cpp',
    'steering_port_test.cpp',
    'watched_inboxes_test.cpp',
    'worker/acks_test.cpp',
    'worker/commands_test.cpp',
    'worker/envelopes_test.cpp',
    'worker/fast_path_test.cpp',
    'worker/handled_test.cpp',
    'worker/key_table_test.cpp',
    'worker/log_link_test.cpp',
    'worker/pack_test.cpp',
    'worker/receive_test.cpp',
    'worker/record_test.cpp',
    'worker/room_test.cpp',
    'worker/send_test.cpp',
    'worker/snapshot_test.cpp',
    'worker/timers_test.cpp',
    'worker/views_test.cpp',
  ),
  dependencies: [dataplane_dep, gtest, rapidcheck],
  cpp_args: dataplane_args + isa_args,
  override_options: unoptimized,
  implicit_include_directories: false)
searches = 'WorkerFastPath.SendsAndHandsOutTheSameToTheByteAsWithoutIt'
if is_sanitized
  searches += ':WorkerCommands.AnyNumberOfAssociations*'
endif
test('dataplane', dataplane_tests, args: '--gtest_filter=-' + searches, suite: 'unit', timeout: 600, priority: 1)
test('dataplane-searches', dataplane_tests, args: '--gtest_filter=' + searches, suite: ['unit', 'slow'], timeout: 600)

# Tests of state shared between threads, also meant for ThreadSanitizer.
dataplane_thread_tests = executable('dataplane-thread-tests',
  files(
    'capture/capture_test.cpp',
    'capture/frame_queue_test.cpp',
    'dedicated_test.cpp',
    'event_log_threads_test.cpp',
    'host/host_port_test.cpp',
    'host/mesh_test.cpp',
    'message_buffer_test.cpp',
    'pool/pool_cache_test.cpp',
    'ring_threads_test.cpp',
    'steering_threads_test.cpp',
    'topics/busy_streams_test.cpp',
    'topics/cursor_test.cpp',
    'topics/key_set_test.cpp',
  ),
  dependencies: [dataplane_dep, gtest, threads, transports_dep],
  cpp_args: tools_args,
  override_options: racing,
  implicit_include_directories: false)
test('dataplane-threads', dataplane_thread_tests, suite: ['unit', 'tsan'], timeout: 300)

# A separate executable, since it replaces operator new and counts calls to the malloc family.
dataplane_allocation_tests = executable('dataplane-allocation-tests',
  files(
    'allocation_counter.cpp',
    'steady_state_test.cpp',
  ),
  dependencies: [dataplane_dep, gtest],
  cpp_args: dataplane_args + isa_args,
  link_args: ['-Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc,--wrap=aligned_alloc,--wrap=posix_memalign'],
  override_options: unoptimized,
  implicit_include_directories: false)
test('dataplane-allocation', dataplane_allocation_tests, suite: 'unit', timeout: 300)

subdir('conformance')
subdir('device')
if dpdk.found()
  subdir('dpdk')
endif
subdir('host')
subdir('udp')
