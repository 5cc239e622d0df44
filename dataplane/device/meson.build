# What can be known of a device without opening it, and so without DPDK.
device_lib = static_library('bowline-device',
  files(
    'device_check.cpp',
    'device_list.cpp',
    'device_spec.cpp',
    'hugepage_info.cpp',
    'pci_device.cpp',
  ),
  include_directories: public_include,
  cpp_args: dataplane_args + isa_args,
  override_options: cold,
  implicit_include_directories: false,
  dependencies: os_dep)
device_dep = declare_dependency(link_with: device_lib, dependencies: os_dep)
