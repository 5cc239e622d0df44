# libbowline-testing: the simulated world of bowline/testing.h. The engines in it are those of libbowline. What it takes
# from the static libraries shares no state with it.
testing_map = meson.current_source_dir() / 'testing.map'
testing_lib = shared_library('bowline-testing',
  files('addresses.cpp', 'c_api.cpp', 'crashed_process.cpp', 'device.cpp', 'engine_slot.cpp', 'etcd.cpp', 'fault.cpp',
    'faults.cpp', 'links.cpp', 'machine.cpp', 'random_faults.cpp', 'scheduler.cpp', 'slow_links.cpp', 'stand_ins.cpp',
    'world.cpp', '../engine/replicas/record_json.cpp'),
  include_directories: public_include,
  cpp_args: all_args + layer_paths['testing'] + isa_args + ['-DBOWLINE_VERSION="' + meson.project_version() + '"'],
  implicit_include_directories: false,
  override_options: hot_simulated,
  dependencies: [sim_network_dep, sim_disk_dep, config, transports_dep, json],
  link_with: shared_lib,
  link_args: ['-Wl,--version-script=' + testing_map, '-Wl,-z,nodelete'],
  link_depends: testing_map,
  version: '1.0.0',
  soversion: '1',
  install_rpath: '$ORIGIN',
  install: true)
testing_dep = declare_dependency(link_with: [testing_lib, shared_lib], include_directories: public_include)
meson.override_dependency('bowline-testing', testing_dep)
