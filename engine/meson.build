# What every program of ours needs of the machine, with or without an engine.
system_lib = static_library('bowline-system',
  files('cycle_clock.cpp', 'standard_descriptors.cpp'),
  include_directories: public_include,
  cpp_args: engine_args + isa_args,
  implicit_include_directories: false)

config_sources = files(
  'config/address.cpp',
  'config/change.cpp',
  'config/config.cpp',
  'config/cpu_list.cpp',
  'config/etcd.cpp',
  'config/keys.cpp',
  'config/paths.cpp',
  'config/peer.cpp',
  'config/security.cpp',
  'config/source.cpp',
  'config/validate.cpp',
  'roster.cpp',
  'security/key_files.cpp',
  'security/secrets.cpp',
  'sizing.cpp',
)
config_lib = static_library('bowline-config',
  config_sources,
  include_directories: public_include,
  dependencies: [tomlplusplus],
  link_with: protocol_lib,
  cpp_args: engine_args + isa_args,
  override_options: batched,
  implicit_include_directories: false)
config = declare_dependency(
  link_with: [config_lib, system_lib],
  include_directories: public_include,
  dependencies: [tomlplusplus])

# Operator reports and the control socket: a separate library, so that tools and tests can use it without DPDK.
report_lib = static_library('bowline-report',
  files(
    'counter_reference.cpp',
    'json_line.cpp',
    'operate/ctl_call.cpp',
    'operate/ctl_server.cpp',
    'operate/ctl_socket.cpp',
    'report_json.cpp',
    'stall.cpp',
  ),
  include_directories: public_include,
  dependencies: [dataplane_dep, fmt, json, process_dep],
  cpp_args: engine_args + isa_args,
  override_options: quick_to_compile,
  implicit_include_directories: false)

engine_lib = static_library('bowline-engine',
  files(
    'address_check.cpp',
    'admin.cpp',
    'batch.cpp',
    'c/batch.cpp',
    'c/config.cpp',
    'c/engine.cpp',
    'c/figures.cpp',
    'c/group.cpp',
    'c/peer.cpp',
    'c/request.cpp',
    'c/status.cpp',
    'capture_switch.cpp',
    'control_thread.cpp',
    'crash_dump.cpp',
    'dedicated_worker.cpp',
    'device_options.cpp',
    'discovery.cpp',
    'engine.cpp',
    'etcd/credentials.cpp',
    'etcd/gateway.cpp',
    'etcd/http.cpp',
    'etcd/session.cpp',
    'group.cpp',
    'host_group.cpp',
    'log.cpp',
    'names.cpp',
    'operate/capture_desk.cpp',
    'operate/ctl_desk.cpp',
    'operate/metric_families.cpp',
    'operate/metrics.cpp',
    'operate/services.cpp',
    'ownership.cpp',
    'parker.cpp',
    'records.cpp',
    'reload.cpp',
    'security/resume_guard.cpp',
    'sender.cpp',
    'snapshot_taker.cpp',
    'start.cpp',
    'state.cpp',
    'telemetry.cpp',
    'waiter.cpp',
  ),
  link_with: report_lib,
  include_directories: public_include,
  dependencies: [json, dataplane_dep, dpdk_port_dep, host_dep, control_dep, config, crypto, curl, prometheus, spdlog, tbb, threads],
  cpp_args: engine_args + isa_args + ['-DBOWLINE_VERSION="' + meson.project_version() + '"'],
  override_options: batched,
  implicit_include_directories: false)
engine_dep = declare_dependency(
  link_with: engine_lib,
  include_directories: public_include,
  dependencies: [dataplane_dep, dpdk_port_dep, host_dep, control_dep, config, crypto, curl, prometheus, spdlog, tbb, threads])

# The shared library: all layers in one file, exporting only the public functions. Bump the ABI version when programs
# linked against an older library would no longer run.
soversion = '1'
library_map = meson.current_source_dir() / 'bowline.map'
library_parts = [engine_lib, report_lib, config_lib, system_lib, control_lib, bowline_dpdk_lib, host_lib,
  process_lib, dataplane_lib, protocol_lib]
library_deps = [dpdk, dpdk_drivers, fmt, crypto, curl, ipsec_mb, prometheus, spdlog, tbb, threads]
shared_lib = shared_library('bowline', 'abi_v1.cpp',
  include_directories: public_include,
  cpp_args: isa_args,
  implicit_include_directories: false,
  link_whole: library_parts,
  link_args: ['-Wl,--version-script=' + library_map],
  link_depends: library_map,
  dependencies: library_deps,
  version: soversion + '.0.0',
  soversion: soversion,
  install: true)
