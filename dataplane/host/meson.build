# Shared memory between the processes of one machine. It needs no DPDK, so the simulator and the sanitizers run it too.
host_lib = static_library('bowline-host',
  files(
    'greeting.cpp',
    'group_folder.cpp',
    'listeners.cpp',
    'mesh.cpp',
    'mesh_topics.cpp',
    'ring_copier.cpp',
    'routes.cpp',
    'shared_memory.cpp',
    'switchboard.cpp',
  ),
  include_directories: public_include,
  cpp_args: dataplane_args + isa_args,
  override_options: batched,
  implicit_include_directories: false,
  dependencies: dataplane_dep)
host_dep = declare_dependency(link_with: host_lib, include_directories: public_include, dependencies: dataplane_dep)
