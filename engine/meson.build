config_sources = files(
  'config/address.cpp',
  'config/address_rules.cpp',
  'config/change.cpp',
  'config/config.cpp',
  'config/cpu_list.cpp',
  'config/device.cpp',
  'config/etcd.cpp',
  'config/ingest.cpp',
  'config/ingest_keys.cpp',
  'config/ingest_lines.cpp',
  'config/keys.cpp',
  'config/multicast.cpp',
  'config/nodes.cpp',
  'config/origin.cpp',
  'config/paths.cpp',
  'config/peer.cpp',
  'config/permissions.cpp',
  'config/replicas.cpp',
  'config/security.cpp',
  'config/source.cpp',
  'config/spelling.cpp',
  'config/topic_names.cpp',
  'config/validate.cpp',
  'lifecycle/burst_sizing.cpp',
  'lifecycle/sizing.cpp',
  'members/resolver.cpp',
  'members/roster.cpp',
  'security/key_files.cpp',
  'security/secrets.cpp',
)
config_lib = static_library('bowline-config',
  config_sources,
  include_directories: public_include,
  dependencies: [fmt, tomlplusplus],
  link_with: [transports_lib, protocol_lib],
  cpp_args: engine_args + isa_args + few_headers,
  override_options: cold,
  implicit_include_directories: false)
config = declare_dependency(
  link_with: [config_lib, transports_lib, os_lib],
  include_directories: public_include,
  dependencies: [fmt, tomlplusplus])

# Operator reports and the control socket: a separate library, so that tools and tests can use it without DPDK.
report_lib = static_library('bowline-report',
  files(
    'observe/counter_reference.cpp',
    'observe/ingests_json.cpp',
    'observe/json_line.cpp',
    'observe/report_json.cpp',
    'observe/stall.cpp',
    'operate/ctl_call.cpp',
    'operate/ctl_server.cpp',
    'operate/ctl_socket.cpp',
  ),
  include_directories: public_include,
  dependencies: [dataplane_dep, fmt, json, os_dep],
  cpp_args: engine_args + isa_args,
  override_options: cold,
  implicit_include_directories: false)

engine_deps = [
  dataplane_dep, dpdk_port_dep, transports_dep, control_dep, topics_dep, config, crypto, curl, prometheus,
  spdlog, threads,
]
engine_options = {
  'include_directories': public_include,
  'dependencies': engine_deps + json,
  'cpp_args': engine_args + isa_args + ['-DBOWLINE_VERSION="' + meson.project_version() + '"'],
  'implicit_include_directories': false,
}

lifecycle_lib = static_library('bowline-lifecycle',
  files(
    'api/handover.cpp',
    'api/health.cpp',
    'api/replicas.cpp',
    'api/subscription.cpp',
    'api/topic_list.cpp',
    'ingest/capture_audit.cpp',
    'ingest/capture_thread.cpp',
    'ingest/ingest_log.cpp',
    'ingest/request_sender.cpp',
    'journal/bulk_thread.cpp',
    'journal/disk_schedule.cpp',
    'journal/journal_threads.cpp',
    'journal_reader/batch_builder.cpp',
    'journal_reader/logs.cpp',
    'journal_reader/successor.cpp',
    'journal_reader/timeline.cpp',
    'lifecycle/address_check.cpp',
    'lifecycle/node_setup.cpp',
    'lifecycle/reload.cpp',
    'lifecycle/start.cpp',
    'lifecycle/start_ingests.cpp',
    'lifecycle/stop.cpp',
    'members/discovery.cpp',
    'members/folder_members.cpp',
    'members/host_group.cpp',
    'multicast/setup.cpp',
    'security/resume_guard.cpp',
    'state.cpp',
    'threads/control_thread.cpp',
    'threads/dedicated_workers.cpp',
    'threads/workers.cpp',
    'topics/log_move.cpp',
    'topics/permissions.cpp',
    'topics/publishers.cpp',
    'topics/long_copy.cpp',
    'topics/replicas.cpp',
    'topics/topics.cpp',
    'transport/factory.cpp',
    'transport/host_transport.cpp',
    'transport/kernel_paths.cpp',
    'transport/machine_sizing.cpp',
  ),
  dpdk.found() ? files('transport/dpdk.cpp', 'transport/dpdk_options.cpp') : files('transport/no_dpdk.cpp'),
  override_options: cold,
  kwargs: engine_options)

services_lib = static_library('bowline-services',
  files(
    'etcd/credentials.cpp',
    'etcd/gateway.cpp',
    'etcd/session.cpp',
    'observe/admin.cpp',
    'observe/capture_switch.cpp',
    'observe/crash_dump.cpp',
    'observe/log.cpp',
    'observe/records.cpp',
    'observe/reporter.cpp',
    'observe/snapshot_taker.cpp',
    'observe/telemetry.cpp',
    'observe/topics_report.cpp',
    'operate/capture_desk.cpp',
    'operate/ctl_desk.cpp',
    'operate/metrics_socket.cpp',
    'operate/services.cpp',
    'replicas/record_json.cpp',
    'replicas/record_store.cpp',
    'replicas/store_thread.cpp',
  ),
  prometheus.found()
    ? files('operate/ingest_metrics.cpp', 'operate/metric_families.cpp', 'operate/metrics.cpp',
      'operate/series_limit.cpp', 'operate/topic_metrics.cpp')
    : files('operate/no_metrics.cpp'),
  curl.found() ? files('etcd/http.cpp') : files('etcd/no_http.cpp'),
  override_options: cold,
  kwargs: engine_options)

# Each of these instantiates the worker for one type of port and one mode, which is enough for one unit.
as_workers = engine_options + {'override_options': (is_sanitized ? hot : []) + ['unity=off']}
workers_lib = static_library('bowline-workers',
  files('transport/pool_workers.cpp'), dpdk.found() ? files('transport/dpdk_workers.cpp') : [],
  kwargs: as_workers)
dedicated_lib = static_library('bowline-dedicated',
  files('transport/pool_dedicated.cpp'), dpdk.found() ? files('transport/dpdk_dedicated.cpp') : [],
  kwargs: as_workers + {'override_options': hot + ['unity=off']})

engine_lib = static_library('bowline-engine',
  files(
    'api/answers.cpp',
    'api/arrival_time.cpp',
    'api/batch.cpp',
    'api/engine.cpp',
    'api/names.cpp',
    'api/ownership.cpp',
    'api/peer_group.cpp',
    'api/recorder.cpp',
    'api/sender.cpp',
    'api/thread_end.cpp',
    'api/topic.cpp',
    'api/turn.cpp',
    'compat/released_poll.cpp',
    'journal_reader/merge_track.cpp',
    'journal_reader/merged_reader.cpp',
    'journal_reader/reader.cpp',
    'threads/dedicated_worker.cpp',
    'threads/futex_alarm.cpp',
    'threads/poller.cpp',
    'threads/remote_poller.cpp',
    'topics/borrowed_logs.cpp',
    'topics/log_pages.cpp',
    'topics/own_logs.cpp',
    'topics/page_thread.cpp',
    'topics/topics_poller.cpp',
    'topics/topics_waiter.cpp',
    'waiting/inline_waiter.cpp',
    'waiting/waiter.cpp',
    'warming/dry_run.cpp',
  ),
  link_with: [workers_lib, lifecycle_lib, services_lib, report_lib, capture_reader_lib],
  override_options: hot,
  kwargs: engine_options)
inline_engine_dep = declare_dependency(link_with: engine_lib, include_directories: public_include, dependencies: engine_deps)
engine_dep = declare_dependency(link_with: dedicated_lib, dependencies: inline_engine_dep)

# The C API, which the command does not need.
c_api_lib = static_library('bowline-c-api',
  files(
    'c/batch.cpp',
    'c/config.cpp',
    'c/engine.cpp',
    'c/figures.cpp',
    'c/group.cpp',
    'c/handler.cpp',
    'c/items.cpp',
    'c/journal.cpp',
    'c/log_queue.cpp',
    'c/peer.cpp',
    'c/publisher.cpp',
    'c/request.cpp',
    'c/status.cpp',
    'c/subscription.cpp',
    'c/threads.cpp',
    'c/topic_list.cpp',
  ),
  link_with: [engine_lib, dedicated_lib],
  override_options: hot,
  kwargs: engine_options)

# The shared library: all layers in one file, exporting only the public functions. Bump the ABI version when programs
# linked against an older library would no longer run.
soversion = '1'
library_map = meson.current_source_dir() / 'bowline.map'
# Of an inline function that several units have compiled, the linker keeps the first copy. So the hot code comes first.
hot_parts = [workers_lib, topics_lib, transports_lib, journal_lib, dataplane_lib, protocol_lib, engine_lib,
  bowline_dpdk_lib, replicas_lib]
cold_parts = [lifecycle_lib, services_lib, report_lib, config_lib, control_lib, topics_cold_lib, dpdk_cold_lib,
  transports_cold_lib, capture_reader_lib, journal_cold_lib, os_lib, protocol_cold_lib]
library_parts = hot_parts + [dedicated_lib, c_api_lib] + cold_parts
library_deps = [dpdk, dpdk_drivers, fmt, crypto, curl, ipsec_mb, isal, libbpf, mnl, prometheus, spdlog, threads, zlib,
  zstd]
shared_lib = shared_library('bowline', 'compat/released_layouts.cpp',
  include_directories: public_include,
  cpp_args: engine_args + isa_args,
  implicit_include_directories: false,
  override_options: cold + ['unity=off'],
  link_whole: library_parts,
  # It stays after dlclose(): a name lookup that hangs outlives its engine, and DPDK's threads outlive them all.
  # The C API calls the exported C++ functions for each message, and does so without the procedure linkage table.
  link_args: ['-Wl,--version-script=' + library_map, '-Wl,-z,nodelete', '-Wl,-Bsymbolic-functions'],
  link_depends: library_map,
  dependencies: library_deps,
  version: soversion + '.0.0',
  soversion: soversion,
  install: true)
