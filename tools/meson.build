# The `bowline` command. Code shared by subcommands is a library, so that tests can use it without an engine.
tools_layer = meson.current_build_dir() / 'layers'
run_command('sh', '-c', 'mkdir -p "$1" && ln -sfn "$2" "$1/tools"', 'sh', tools_layer, meson.current_source_dir(),
  check: true)
# GCC 12 reports a false null dereference in CLI11's string vectors once they are inlined here.
tools_args = all_args + isa_args + [
  '-I' + tools_layer, '-DBOWLINE_VERSION="' + meson.project_version() + '"', '-Wno-null-dereference']

build_facts_args = [
  '-DBOWLINE_ISA="' + get_option('isa') + '"', '-DBOWLINE_BUILD_TYPE="' + get_option('buildtype') + '"']

tools_lib = static_library('bowline-tools',
  files(
    'child_process.cpp',
    'command_line.cpp',
    'completion.cpp',
    'configuration_file.cpp',
    'cpu.cpp',
    'manual.cpp',
    'operate/ctl_text.cpp',
    'operate/machine_checks.cpp',
    'operate/multicast_tables.cpp',
    'operate/node_client.cpp',
    'operate/stale_files.cpp',
    'operate/stat_rows.cpp',
    'operate/topic_tables.cpp',
    'options.cpp',
    'progress.cpp',
    'roff.cpp',
    'stop_flag.cpp',
    'table.cpp',
  ),
  link_with: report_lib,
  dependencies: [config, cli11, fmt, json, threads],
  cpp_args: tools_args + build_facts_args,
  override_options: cold,
  implicit_include_directories: false)

# What messages are read from and written to.
traffic_lib = static_library('bowline-traffic',
  files(
    'traffic/capture_file.cpp',
    'traffic/capture_timeline.cpp',
    'traffic/cat_frames.cpp',
    'traffic/gzip_input.cpp',
    'traffic/input_blocks.cpp',
    'traffic/ip_reassembly.cpp',
    'traffic/latency_report.cpp',
    'traffic/log_copy.cpp',
    'traffic/looped_capture.cpp',
    'traffic/output_stream.cpp',
    'traffic/pcapng_source.cpp',
    'traffic/position_file.cpp',
    'traffic/time_text.cpp',
    'traffic/topic_text.cpp',
    'traffic/udp_payload.cpp',
  ),
  link_with: tools_lib,
  dependencies: [config, fmt, journal_dep, json, pcap, threads, zlib],
  cpp_args: tools_args,
  override_options: quick_to_compile,
  implicit_include_directories: false)

# The subcommands that `./run demo` uses, so that its first result does not wait for the others to compile.
first_commands_lib = static_library('bowline-first-commands',
  files(
    'peer_watch.cpp',
    'program.cpp',
    'session.cpp',
    'share/command.cpp',
    'share/group_sockets.cpp',
    'share/member_sockets.cpp',
    'share/on_sockets.cpp',
    'traffic/cat.cpp',
    'traffic/cat_receive.cpp',
    'traffic/cat_send.cpp',
    'traffic/echo.cpp',
    'traffic/flood.cpp',
    'traffic/ping.cpp',
    'traffic/playback.cpp',
    'traffic/pub.cpp',
    'traffic/publication.cpp',
    'traffic/published_topic.cpp',
    'traffic/sink.cpp',
    'traffic/sub.cpp',
    'traffic/sub_options.cpp',
    'traffic/sub_record.cpp',
    'traffic/sub_report.cpp',
    'traffic/topic_feed.cpp',
  ) + (dpdk.found() ? files('share/on_device.cpp') : []),
  link_with: traffic_lib,
  dependencies: [engine_dep, fmt, json],
  # At -O3, GCC 12 sees an overflow in fmt 9's fill_t, behind a check of the size.
  cpp_args: tools_args + cpp.get_supported_arguments('-Wno-stringop-overflow'),
  override_options: batched,
  implicit_include_directories: false)
bowline_demo = executable('bowline-demo', 'demo_main.cpp',
  link_with: first_commands_lib,
  dependencies: engine_dep,
  cpp_args: tools_args,
  implicit_include_directories: false,
  build_by_default: false)

subdir('bench')

bowline_sources = files(
  'bench/command.cpp',
  'bench/two_hosts.cpp',
  'journal/cat.cpp',
  'journal/commands.cpp',
  'journal/list.cpp',
  'journal/verify.cpp',
  'key.cpp',
  'key_revoke.cpp',
  'keys.cpp',
  'main.cpp',
  'operate/capture.cpp',
  'operate/cloud_checks.cpp',
  'operate/config_reader.cpp',
  'operate/ctl.cpp',
  'operate/devices.cpp',
  'operate/diagnosis.cpp',
  'operate/doctor.cpp',
  'operate/etcd_checks.cpp',
  'operate/host_checks.cpp',
  'operate/journal_checks.cpp',
  'operate/multicast_check.cpp',
  'operate/node.cpp',
  'operate/node_printer.cpp',
  'operate/peer_check.cpp',
  'operate/peer_probe.cpp',
  'operate/reload_signal.cpp',
  'operate/stat.cpp',
  'operate/stat_screen.cpp',
  'operate/udp_checks.cpp',
  'operate/unseal.cpp',
  'pages.cpp',
  'sim_command.cpp',
  'traffic/record.cpp',
  'traffic/replay.cpp',
  'version.cpp',
) + (dpdk.found() ? files('operate/driver_checks.cpp') : [])
bowline = executable('bowline', bowline_sources,
  link_with: [first_commands_lib, bench_lib],
  dependencies: [engine_dep, exhaustive_dep, fmt, json, ncurses],
  cpp_args: tools_args,
  override_options: batched,
  implicit_include_directories: false,
  install: true)

# Files that `bowline` generates from its command definitions and configuration key table.
docdir = get_option('datadir') / 'doc' / 'bowline'
pages = []
foreach page : [
  ['bowline.1', ['manual'], get_option('mandir') / 'man1'],
  ['bowline.toml.5', ['keys', '--man'], get_option('mandir') / 'man5'],
  ['bowline.bash', ['completion'], get_option('datadir') / 'bash-completion' / 'completions'],
  ['bowline.toml', ['keys', '--toml'], docdir / 'examples' / 'configuration'],
]
  pages += custom_target('page-' + '-'.join(page[1]),
    command: [bowline, page[1]],
    capture: true,
    output: page[0],
    install: true,
    install_dir: page[2])
endforeach
