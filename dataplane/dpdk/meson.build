# The only directory that sees DPDK. eal.hpp and device.hpp hide it; the inline dpdk_port.hpp does not. Two drivers are
# called directly, to create virtual devices on open and to pair rings.
dpdk_drivers = []
foreach driver : ['rte_bus_vdev', 'rte_net_ring']
  # Beside the rest of this DPDK: the system may have another.
  dpdk_drivers += cpp.find_library(driver, dirs: dpdk.get_variable('libdir'))
endforeach
subdir('xdp')
dpdk_options = {
  'dependencies': [dpdk, dpdk_drivers, libbpf, libxdp, transports_dep],
  'include_directories': public_include,
  # Interrupt handles are marked experimental in DPDK 22.11; later releases keep them.
  'cpp_args': dataplane_args + isa_args + ['-DALLOW_EXPERIMENTAL_API'],
  'implicit_include_directories': false,
}
dpdk_cold_lib = static_library('bowline-dpdk-cold',
  files(
    'bond/bond_keeper.cpp',
    'bond/dpdk_bond.cpp',
    'cards/card_events.cpp',
    'cards/card_traits.cpp',
    'cards/firmware.cpp',
    'cards/flow_rules.cpp',
    'cards/found_port.cpp',
    'cards/port_io.cpp',
    'cards/receive_filters.cpp',
    'device.cpp',
    'device_keeper.cpp',
    'driver_port.cpp',
    'driver_port_card.cpp',
    'driver_port_queues.cpp',
    'eal/dpdk_log.cpp',
    'eal/driver_thread.cpp',
    'eal/eal.cpp',
    'eal/eal_reuse.cpp',
    'eal/environment.cpp',
    'eal/fork_guard.cpp',
    'eal/import_table.cpp',
    'eal/interrupt_thread.cpp',
    'eal/library_calls.cpp',
    'eal/slow_start.cpp',
    'eal/telemetry.cpp',
    'eal/telemetry_socket.cpp',
    'kernel/fanout.cpp',
    'kernel/interface_watch.cpp',
    'kernel/kernel_socket.cpp',
    'memif/memif_link.cpp',
    'memif/memif_socket.cpp',
    'pool/mbuf_pool.cpp',
    'ring_pair.cpp',
    'xdp/xdp_filter.cpp',
    'xdp/xdp_memory.cpp',
    'xdp/xdp_port.cpp',
  ),
  xdp_array,
  override_options: cold,
  kwargs: dpdk_options)
bowline_dpdk_lib = static_library('bowline-dpdk',
  files(
    'arrival_stamps.cpp',
    'bond/bond_queue.cpp',
    'cards/card_clock.cpp',
    'cards/checksum_hooks.cpp',
    'cards/flow_isolation.cpp',
    'cards/rx_timestamps.cpp',
    'dpdk_port.cpp',
    'kernel/kernel_copies.cpp',
    'memif/memif_rings.cpp',
    'pool/lazy_pool.cpp',
    'queue_alarm.cpp',
    'queue_hooks.cpp',
    'tap_hooks.cpp',
    'xdp/xdp_socket.cpp',
  ),
  link_with: dpdk_cold_lib,
  override_options: hot,
  kwargs: dpdk_options)
dpdk_port_dep = declare_dependency(
  link_with: bowline_dpdk_lib,
  include_directories: public_include,
  dependencies: [dpdk, dpdk_drivers, transports_dep])
