limit = executable('limit',
  files('flood.cpp', 'main.cpp', 'ping.cpp', 'run.cpp', 'serve.cpp'),
  link_with: os_lib,
  dependencies: [dpdk_port_dep, protocol, cli11],
  include_directories: bench_include,
  cpp_args: all_args + isa_args,
  implicit_include_directories: false,
  install: true,
  install_dir: helpers_dir)
