wire_sources = files(
  'address.cpp',
  'control_body.cpp',
  'decoded.cpp',
  'ethernet.cpp',
  'header.cpp',
  'header_template.cpp',
  'ipv6.cpp',
  'listeners.cpp',
)
