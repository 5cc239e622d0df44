# Apart from the loops, since CLI11 takes long to optimize.
limit_options = static_library('limit-options', 'main.cpp',
  dependencies: [dpdk_port_dep, protocol, cli11],
  include_directories: bench_include,
  cpp_args: all_args + isa_args,
  override_options: cold,
  implicit_include_directories: false)
limit = executable('limit',
  files('flood.cpp', 'ping.cpp', 'run.cpp', 'serve.cpp', 'tick_to_trade.cpp'),
  link_with: [limit_options, os_lib, trading_reports_lib],
  override_options: hot,
  dependencies: [dpdk_port_dep, protocol, cli11],
  include_directories: bench_include,
  cpp_args: all_args + isa_args,
  implicit_include_directories: false,
  install: true,
  install_dir: helpers_dir)
