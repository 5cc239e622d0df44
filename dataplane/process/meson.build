# What it takes to be a guest in somebody else's process, and in a file system that others tidy.
process_lib = static_library('bowline-process',
  files(
    'import_table.cpp',
    'kept_folder.cpp',
    'library_calls.cpp',
    'rights.cpp',
    'threads.cpp',
  ),
  include_directories: public_include,
  cpp_args: dataplane_args + isa_args,
  override_options: batched,
  implicit_include_directories: false,
  dependencies: threads)
process_dep = declare_dependency(link_with: process_lib, include_directories: public_include, dependencies: threads)
