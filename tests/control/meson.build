control_tests = executable('control-tests',
  files(
    'address_drills.cpp',
    'clock_watch_test.cpp',
    'controller_address_test.cpp',
    'controller_frames_test.cpp',
    'controller_hostile_test.cpp',
    'controller_ipv6_test.cpp',
    'controller_pair_test.cpp',
    'controller_peers_test.cpp',
    'controller_ports_test.cpp',
    'controller_scale_test.cpp',
    'controller_senders_test.cpp',
    'controller_test.cpp',
    'controller_views_test.cpp',
    'deadline_queue_test.cpp',
    'link/kernel_link_test.cpp',
    'link/multicast_listener_test.cpp',
    'link/next_hops_test.cpp',
    'liveness_test.cpp',
    'members_test.cpp',
    'named_peers_test.cpp',
    'token_bucket_test.cpp',
  ),
  dependencies: [control_dep, gtest],
  cpp_args: control_args + isa_args,
  override_options: unoptimized,
  implicit_include_directories: false)
if is_sanitized
  # Other cases run the same code with fewer peers.
  large = 'ControllerScale.*'
  test('control', control_tests, args: '--gtest_filter=-' + large, suite: 'unit', timeout: 300)
  test('control-large', control_tests, args: '--gtest_filter=' + large, suite: 'slow', timeout: 300)
else
  test('control', control_tests, suite: 'unit', timeout: 300)
endif
