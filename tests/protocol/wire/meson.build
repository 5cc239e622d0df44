wire_tests = files(
  'address_test.cpp',
  'bytes_test.cpp',
  'checksum_test.cpp',
  'control_body_test.cpp',
  'ethernet_test.cpp',
  'frame_test.cpp',
  'header_template_test.cpp',
  'header_test.cpp',
  'ipv6_test.cpp',
  'peek_test.cpp',
  'plain_packet_test.cpp',
  'sack_test.cpp',
)
