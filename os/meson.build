# The bottom layer: what the rest needs of Linux, as a guest in somebody else's process.
os_lib = static_library('bowline-os',
  files(
    'cgroup.cpp',
    'cpus.cpp',
    'cycle_clock.cpp',
    'descriptor.cpp',
    'kept_folder.cpp',
    'limits.cpp',
    'obstacle.cpp',
    'open_descriptors.cpp',
    'prefault.cpp',
    'reserve.cpp',
    'rights.cpp',
    'standard_descriptors.cpp',
    'threads.cpp',
    'unix_socket.cpp',
  ),
  include_directories: public_include,
  cpp_args: os_args + isa_args,
  override_options: cold,
  implicit_include_directories: false,
  dependencies: threads)
os_dep = declare_dependency(link_with: os_lib, include_directories: public_include, dependencies: threads)
