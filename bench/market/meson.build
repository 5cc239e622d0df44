market_script = files('run.py')
has_valgrind = cpp.has_header('valgrind/callgrind.h')
if not has_valgrind
  market_bench = disabler()
  subdir_done()
endif
market_bench = executable('market-bench', 'age.cpp', 'bytes.cpp', 'costs.cpp', 'main.cpp',
  dependencies: [bowline_dep, threads],
  include_directories: bench_include,
  build_by_default: get_option('tests'),
  override_options: hot,
  cpp_args: isa_args,
  implicit_include_directories: false)
