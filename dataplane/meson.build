dataplane_lib = static_library('bowline-dataplane',
  files(
    'deadline_wheel.cpp',
    'event_log.cpp',
    'flight_recorder.cpp',
    'large_buffer.cpp',
    'log/writer.cpp',
    'message_buffer.cpp',
    'message_reader.cpp',
    'multicast/catch_up_turns.cpp',
    'multicast/channel.cpp',
    'multicast/context.cpp',
    'multicast/packet_dispatcher.cpp',
    'multicast/receiver.cpp',
    'multicast/repair_requests.cpp',
    'multicast/repairer.cpp',
    'multicast/sender.cpp',
    'multicast/subscriber_tracker.cpp',
    'peer.cpp',
    'peer_memory.cpp',
    'pool/packet_pool.cpp',
    'pool/pool_cache.cpp',
    'pool_shares.cpp',
    'report_ledger.cpp',
    'topics/bulk_gate.cpp',
    'topics/cursor.cpp',
    'topics/cursor_selecting.cpp',
    'topics/cursor_snapshot.cpp',
    'topics/key_index.cpp',
    'topics/key_set.cpp',
    'topics/log_writer.cpp',
    'topics/scheduler.cpp',
    'topics/scheduler_multicast.cpp',
    'topics/shared_state.cpp',
    'window_pool.cpp',
    'worker/key_table.cpp',
    'worker/window_lender.cpp',
  ),
  files('ingest/arbiter.cpp', 'ingest/framing.cpp', 'ingest/joining_rules.cpp', 'ingest/line_tracker.cpp',
    'ingest/reorder_buffer.cpp', 'ingest/requester.cpp', 'ingest/restart_rules.cpp', 'ingest/run_finder.cpp',
    'ingest/run_history.cpp'),
  include_directories: public_include,
  cpp_args: dataplane_args + isa_args,
  override_options: hot_simulated,
  implicit_include_directories: false,
  dependencies: [os_dep, protocol])
dataplane_dep = declare_dependency(link_with: dataplane_lib, dependencies: [os_dep, protocol])

# Shared memory, kernel sockets, capturing, and what can be known of a device without opening it. They need no DPDK, so
# the simulator and the sanitizers run them too.
transports_options = {
  'include_directories': public_include,
  'cpp_args': dataplane_args + isa_args,
  'implicit_include_directories': false,
  'dependencies': dataplane_dep,
}
transports_cold_lib = static_library('bowline-transports-cold',
  files(
    'bond/arp_limiter.cpp',
    'bond/choice.cpp',
    'bond/monitor.cpp',
    'bond/survey.cpp',
    'capture/capture.cpp',
    'capture/pcapng_writer.cpp',
    'device/bond_options.cpp',
    'device/device_check.cpp',
    'device/device_list.cpp',
    'device/device_rings.cpp',
    'device/device_spec.cpp',
    'device/device_spelling.cpp',
    'device/ethtool.cpp',
    'device/hugepage_info.cpp',
    'device/kernel_listeners.cpp',
    'device/link_facts.cpp',
    'device/pci_device.cpp',
    'host/greeting.cpp',
    'host/group_folder.cpp',
    'host/mesh.cpp',
    'host/mesh_topics.cpp',
    'host/shared_memory.cpp',
    'udp/line_sockets.cpp',
    'udp/memberships.cpp',
    'udp/netlink.cpp',
    'udp/routing_table.cpp',
    'udp/send_news.cpp',
    'udp/socket.cpp',
    'udp/udp_transport.cpp',
  ),
  override_options: cold,
  kwargs: transports_options)
transports_lib = static_library('bowline-transports',
  files(
    'capture/capture_filter.cpp',
    'capture/capture_tap.cpp',
    'capture/frame_queue.cpp',
    'host/listeners.cpp',
    'host/routes.cpp',
    'host/link_poller.cpp',
    'udp/group_routes.cpp',
    'udp/hotline.cpp',
    'udp/queue.cpp',
    'udp/receiver.cpp',
    'udp/sender.cpp',
  ),
  link_with: transports_cold_lib,
  override_options: hot_simulated,
  kwargs: transports_options)
transports_dep = declare_dependency(link_with: transports_lib, dependencies: dataplane_dep)

capture_reader_sources = files('capture/capture_input.cpp', 'capture/capture_reader.cpp', 'capture/capture_timeline.cpp',
  'capture/ip_reassembly.cpp', 'capture/packet_source.cpp', 'capture/pcap_source.cpp', 'capture/pcapng_source.cpp',
  'capture/udp_payload.cpp')
capture_reader_lib = static_library('bowline-capture-reader',
  capture_reader_sources,
  files('capture/capture_files.cpp', 'capture/interleaved_source.cpp', 'capture/merged_source.cpp'),
  override_options: hot,
  kwargs: transports_options + {'dependencies': [protocol, os_dep, fmt, zlib, zstd]})

if dpdk.found()
  subdir('dpdk')
else
  bowline_dpdk_lib = []
  dpdk_cold_lib = []
  dpdk_drivers = []
  dpdk_port_dep = []
endif
