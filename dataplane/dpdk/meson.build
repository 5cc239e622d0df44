# The only directory that sees DPDK. eal.hpp and device.hpp hide it; the inline dpdk_port.hpp does not. Two drivers are
# called directly, to create virtual devices on open and to pair rings.
dpdk_drivers = [cpp.find_library('rte_bus_vdev'), cpp.find_library('rte_net_ring')]
bowline_dpdk_lib = static_library('bowline-dpdk',
  files(
    'device.cpp',
    'device_check.cpp',
    'device_keeper.cpp',
    'device_list.cpp',
    'device_spec.cpp',
    'dpdk_log.cpp',
    'dpdk_port.cpp',
    'driver_port.cpp',
    'driver_sockets.cpp',
    'driver_thread.cpp',
    'eal.cpp',
    'eal_reuse.cpp',
    'fanout_group.cpp',
    'firmware.cpp',
    'flow_rules.cpp',
    'fork_guard.cpp',
    'found_port.cpp',
    'hugepage_info.cpp',
    'interface_watch.cpp',
    'interrupt_thread.cpp',
    'memif_link.cpp',
    'memif_socket.cpp',
    'packet_capture.cpp',
    'packet_pool.cpp',
    'process_limits.cpp',
    'ring_pair.cpp',
    'telemetry.cpp',
    'telemetry_socket.cpp',
    'xdp_memory.cpp',
  ),
  dependencies: [dpdk, dpdk_drivers, threads],
  include_directories: public_include,
  # Interrupt handles and rte_pcapng are marked experimental in DPDK 22.11; later releases keep them.
  cpp_args: dataplane_args + isa_args + ['-DALLOW_EXPERIMENTAL_API'],
  implicit_include_directories: false)
dpdk_port_dep = declare_dependency(
  link_with: bowline_dpdk_lib,
  include_directories: public_include,
  dependencies: [dpdk, dpdk_drivers, threads])
