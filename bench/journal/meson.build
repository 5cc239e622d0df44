bench_helpers += executable('journal-bench',
  files('main.cpp'),
  dependencies: [engine_dep, threads],
  include_directories: bench_include,
  cpp_args: isa_args,
  implicit_include_directories: false,
  install: true,
  install_dir: helpers_dir)
