executable('wake', 'main.cpp',
  dependencies: bowline_dep,
  build_by_default: get_option('tests'),
  cpp_args: isa_args,
  implicit_include_directories: false)
