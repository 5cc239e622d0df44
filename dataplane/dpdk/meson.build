# The only directory that sees DPDK. eal.hpp and device.hpp hide it; the inline dpdk_port.hpp does not. Two drivers are
# called directly, to create virtual devices on open and to pair rings.
dpdk_drivers = []
foreach driver : ['rte_bus_vdev', 'rte_net_ring']
  # Beside the rest of this DPDK: the system may have another.
  dpdk_drivers += cpp.find_library(driver, dirs: dpdk.get_variable('libdir'))
endforeach
bowline_dpdk_lib = static_library('bowline-dpdk',
  files(
    'card_clock.cpp',
    'card_events.cpp',
    'card_traits.cpp',
    'checksum_hooks.cpp',
    'device.cpp',
    'device_keeper.cpp',
    'dpdk_log.cpp',
    'dpdk_port.cpp',
    'driver_port.cpp',
    'driver_port_card.cpp',
    'driver_port_queues.cpp',
    'driver_thread.cpp',
    'eal.cpp',
    'eal_reuse.cpp',
    'fanout_group.cpp',
    'firmware.cpp',
    'flow_isolation.cpp',
    'flow_rules.cpp',
    'fork_guard.cpp',
    'found_port.cpp',
    'interface_watch.cpp',
    'interrupt_thread.cpp',
    'kernel_socket.cpp',
    'lazy_pool.cpp',
    'memif_link.cpp',
    'memif_socket.cpp',
    'packet_capture.cpp',
    'packet_pool.cpp',
    'port_io.cpp',
    'queue_hooks.cpp',
    'receive_filters.cpp',
    'ring_pair.cpp',
    'rx_timestamps.cpp',
    'rx_wake.cpp',
    'slow_start.cpp',
    'telemetry.cpp',
    'telemetry_socket.cpp',
    'xdp_memory.cpp',
  ),
  dependencies: [dpdk, dpdk_drivers, device_dep],
  include_directories: public_include,
  # Interrupt handles and rte_pcapng are marked experimental in DPDK 22.11; later releases keep them.
  cpp_args: dataplane_args + isa_args + ['-DALLOW_EXPERIMENTAL_API'],
  override_options: batched,
  implicit_include_directories: false)
dpdk_port_dep = declare_dependency(
  link_with: bowline_dpdk_lib,
  include_directories: public_include,
  dependencies: [dpdk, dpdk_drivers, device_dep])
