# `bowline bench`: what it measures, how it runs both ends, and its report. What needs DPDK is compiled with the command,
# so that tests can link this library without it.
build_commit = vcs_tag(input: 'build_commit.cpp.in', output: 'build_commit.cpp',
  command: ['git', 'describe', '--always', '--dirty'], fallback: 'unknown')
# Apart from the batch, which would be compiled again after every commit.
build_commit_lib = static_library('bowline-commit', build_commit,
  dependencies: [config, json],
  cpp_args: tools_args,
  implicit_include_directories: false)
bench_lib = static_library('bowline-bench',
  files(
    'contestant.cpp',
    'core_distance.cpp',
    'cpu_watch.cpp',
    'journal.cpp',
    'machine.cpp',
    'matrix.cpp',
    'page.cpp',
    'page_tables.cpp',
    'plots.cpp',
    'programs.cpp',
    'report.cpp',
    'runner.cpp',
    'sampler.cpp',
    'statistics.cpp',
    'wires.cpp',
  ),
  link_with: [build_commit_lib, tools_lib],
  dependencies: [config, fmt, json, threads],
  cpp_args: tools_args + build_facts_args + [
    '-DBOWLINE_BUILD_FLAGS="-O@0@@1@@2@"'.format(get_option('optimization'), get_option('b_lto') ? ' -flto' : '',
      get_option('b_pgo') == 'use' ? ' -fprofile-use' : ''),
    # Helper locations: the installed path, and a relative one for relocated trees.
    '-DBOWLINE_HELPERS_DIR="' + get_option('prefix') / helpers_dir + '"',
    '-DBOWLINE_HELPERS_FROM_PREFIX="' + helpers_dir + '"'],
  override_options: cold,
  implicit_include_directories: false)
