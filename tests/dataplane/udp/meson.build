# fake_kernel.cpp stands between the transport and these calls.
faked = []
foreach name : ['bind', 'ioctl', 'recv', 'recvfrom', 'recvmmsg', 'recvmsg', 'sendmmsg', 'sendmsg', 'sendto', 'setsockopt',
  'socket']
  faked += '-Wl,--wrap=' + name
endforeach
udp_tests = executable('udp-tests',
  files('fake_kernel.cpp', 'groups_test.cpp', 'hotline_test.cpp', 'netlink_test.cpp', 'receiver_test.cpp',
    'send_news_test.cpp', 'sender_test.cpp', 'udp_transport_test.cpp'),
  dependencies: [transports_dep, gmock, gtest, threads],
  include_directories: include_directories('../../..'),
  cpp_args: isa_args,
  link_args: faked,
  override_options: unoptimized,
  implicit_include_directories: false)
test('udp-sockets', udp_tests, suite: ['unit', 'tsan'], timeout: 300)
