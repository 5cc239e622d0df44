# The transports that `bowline bench` compares with the engine, each built if its library is found. Nothing else needs
# them.
iceoryx = [dependency('libacl', required: get_option('bench_peers'))]
foreach part : ['posh_roudi', 'posh', 'hoofs', 'platform']
  iceoryx += cpp.find_library('iceoryx_' + part, required: get_option('bench_peers'))
endforeach
# It has no pkg-config file, and its headers are in a folder named after the version.
foreach folder : run_command('sh', '-c', 'ls -d /usr/include/iceoryx/v2* /usr/local/include/iceoryx/v2*', check: false).stdout().split()
  iceoryx += declare_dependency(compile_args: '-isystem' + folder, dependencies: threads)
endforeach
peer_libraries = {
  'udp': [],
  'tcp': [],
  'enet': [dependency('libenet', required: get_option('bench_peers'))],
  'fabric': [dependency('libfabric', required: get_option('bench_peers'))],
  'iceoryx': iceoryx,
  'bowline': [engine_dep],
  'log': [transports_dep],
  'socket': [],
  'topics': [engine_dep],
  'trade': [engine_dep, declare_dependency(link_with: trading_lib, link_whole: hot_parts)],
  'ucx': [dependency('ucx', required: get_option('bench_peers'))],
  'zeromq': [dependency('libzmq', required: get_option('bench_peers'))],
}
peer_options = static_library('peer-options', 'options.cpp',
  dependencies: [cli11, protocol],
  include_directories: bench_include,
  cpp_args: isa_args,
  override_options: cold,
  implicit_include_directories: false,
  build_by_default: false)
# Only bench/products.sh uses this one, so it is not installed.
peer_library = executable('peer-library', 'library.cpp',
  link_with: [peer_options, os_lib],
  dependencies: dependency('dl'),
  include_directories: bench_include,
  override_options: hot + ['unity=off'],
  cpp_args: isa_args,
  implicit_include_directories: false,
  build_by_default: false)
bench_peers = []
foreach name, libraries : peer_libraries
  # The raw limits of `host` and `udp`, and the engine itself, need no other library.
  found = name in ['bowline', 'log', 'socket', 'topics', 'trade'] or not get_option('bench_peers').disabled()
  foreach library : libraries
    found = found and library.found()
  endforeach
  if found
    bench_peers += executable('peer-' + name,
      files(name + '.cpp'),
      link_with: [peer_options, os_lib],
      dependencies: libraries,
      include_directories: bench_include,
      override_options: hot + ['unity=off'],
      cpp_args: isa_args,
      implicit_include_directories: false,
      install: true,
      install_dir: helpers_dir)
    set_variable('peer_' + name, bench_peers[-1])
  endif
endforeach
