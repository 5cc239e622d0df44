subdir('wire')

protocol_lib = static_library('bowline-protocol',
  files(
    'check.cpp',
    'congestion/congestion.cpp',
    'congestion/swift.cpp',
    'handshake.cpp',
    'key_rule.cpp',
    'loss_detector.cpp',
    'multicast/prefix.cpp',
    'mutant.cpp',
    'near_word.cpp',
    'printable.cpp',
    'receive_stream.cpp',
    'receive_window.cpp',
    'security/aes_gcm.cpp',
    'security/key_message.cpp',
    'security/noise.cpp',
    'security/open_envelope.cpp',
    'security/primitives.cpp',
    'send_stream.cpp',
    'settings_text.cpp',
    'topics/names.cpp',
  ) + wire_sources,
  dependencies: [crypto, ipsec_mb],
  cpp_args: protocol_args + isa_args,
  implicit_include_directories: false)
protocol = declare_dependency(link_with: protocol_lib)
