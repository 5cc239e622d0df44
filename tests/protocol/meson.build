subdir('wire')

protocol_tests = executable('protocol-tests',
  files(
    'check_test.cpp',
    'congestion/congestion_test.cpp',
    'congestion/fixed_test.cpp',
    'congestion/loss_limit_test.cpp',
    'congestion/swift_test.cpp',
    'handshake_test.cpp',
    'joined_test.cpp',
    'loss_detector_test.cpp',
    'multicast/group_delay_test.cpp',
    'multicast/prefix_test.cpp',
    'multicast/repair_budget_test.cpp',
    'named_enum_test.cpp',
    'number_set_test.cpp',
    'topics/frames_test.cpp',
    'topics/names_test.cpp',
    'topics/notices_test.cpp',
    'topics/permissions_test.cpp',
    'printable_test.cpp',
    'receive_stream_test.cpp',
    'receive_window_test.cpp',
    'ring_queue_test.cpp',
    'rtt_test.cpp',
    'security/primitives_test.cpp',
    'send_stream_swift_test.cpp',
    'send_stream_test.cpp',
    'send_window_test.cpp',
    'seqno_test.cpp',
    'settings_text_test.cpp',
    'stream_link_test.cpp',
    'wire_clock_test.cpp',
  ) + wire_tests,
  dependencies: [protocol, gtest, rapidcheck],
  cpp_args: protocol_args + isa_args,
  override_options: unoptimized,
  implicit_include_directories: false)
searches = 'StreamLink.WhateverIsLost*:LossDetector.FindsExactlyWhatOneList*'
if is_sanitized or meson.is_cross_build()
  searches += ':StreamLink.ACutIsOver*:HandshakePair.Converges*'
endif
test('protocol', protocol_tests, args: '--gtest_filter=-' + searches, timeout: 600, priority: 1)
test('protocol-searches', protocol_tests, args: '--gtest_filter=' + searches, suite: 'slow', timeout: 600)
