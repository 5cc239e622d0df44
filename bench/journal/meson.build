journal_bench = executable('journal-bench',
  files('durable.cpp', 'main.cpp'),
  dependencies: [engine_dep, threads],
  include_directories: bench_include,
  override_options: hot + ['unity=off'],
  cpp_args: isa_args,
  implicit_include_directories: false,
  install: true,
  install_dir: helpers_dir)
