# The `bowline` command. Code shared by subcommands is a library, so that tests can use it without an engine.
tools_layer = meson.current_build_dir() / 'layers'
run_command('sh', '-c', 'mkdir -p "$1/bench" && ln -sfn "$2/tools" "$1/tools" && ln -sfn "$2/bench/command" "$1/bench/command"',
  'sh', tools_layer, meson.project_source_root(), check: true)
# The subcommands that send and receive messages use only the public API. Besides that and tools/, their include path
# has these general-purpose headers, which tools/support/ wraps. None of them may know about nodes, topics or journals.
general_headers = [
  'dataplane/capture/capture_input.hpp',
  'dataplane/capture/capture_reader.hpp',
  'dataplane/capture/capture_timeline.hpp',
  'dataplane/capture/ip_reassembly.hpp',
  'dataplane/capture/packet_source.hpp',
  'dataplane/capture/udp_payload.hpp',
  'dataplane/histogram.hpp',
  'os/cpus.hpp',
  'os/cycle_clock.hpp',
  'os/descriptor.hpp',
  'os/home.hpp',
  'os/memory_limit.hpp',
  'os/standard_descriptors.hpp',
  'os/threads.hpp',
  'processor/arm64.hpp',
  'processor/portable.hpp',
  'processor/processor.hpp',
  'processor/x86_64.hpp',
  'protocol/check.hpp',
  'protocol/joined.hpp',
  'protocol/letter_case.hpp',
  'protocol/near_word.hpp',
  'protocol/printable.hpp',
  'protocol/settings_text.hpp',
  'protocol/shell_word.hpp',
  'protocol/time.hpp',
  'protocol/wire/address.hpp',
  'protocol/wire/bytes.hpp',
  'protocol/wire/checksum.hpp',
]
general_layer = meson.project_build_root() / 'layers' / 'general'
run_command('sh', '-ec',
  'to=$1; from=$2; shift 2; rm -rf "$to"; for h; do mkdir -p "$to/${h%/*}"; ln -s "$from/$h" "$to/$h"; done',
  'sh', general_layer, meson.project_source_root(), general_headers, check: true)
# GCC 12 reports a false null dereference in CLI11's string vectors once they are inlined here.
command_args = isa_args + [
  '-I' + tools_layer, '-DBOWLINE_VERSION="' + meson.project_version() + '"', '-Wno-null-dereference']
tools_args = all_args + command_args
# At -O3, GCC 12 sees an overflow in fmt 9's fill_t, behind a check of the size.
fmt_args = cpp.get_supported_arguments('-Wno-stringop-overflow')
public_api_args = ['-I' + general_layer] + command_args + fmt_args

tools_options = {
  'cpp_args': tools_args + fmt_args + [
    '-DBOWLINE_ISA="' + get_option('isa') + '"',
    '-DBOWLINE_BUILD_TYPE="' + (get_option('dchecks') ? 'debug' : get_option('buildtype')) + '"',
    '-DBOWLINE_BUILD_FLAGS="-O@0@@1@@2@"'.format(get_option('optimization'), get_option('b_lto') ? ' -flto' : '',
      get_option('b_pgo') == 'use' ? ' -fprofile-use' : ''),
    # Helper locations: the installed path, and a relative one for relocated trees.
    '-DBOWLINE_HELPERS_DIR="' + get_option('prefix') / helpers_dir + '"',
    '-DBOWLINE_HELPERS_FROM_PREFIX="' + helpers_dir + '"'],
  'implicit_include_directories': false,
}
without_engine = tools_options + {'dependencies': [config, cli11, fmt, journal_dep, json, threads, zlib, zstd]}
with_few_headers = without_engine + {'cpp_args': tools_options['cpp_args'] + few_headers}
with_engine = tools_options + {'dependencies': [inline_engine_dep, fmt, json, ncurses]}
on_public_api = {
  'cpp_args': public_api_args,
  'include_directories': public_include,
  'dependencies': [cli11, fmt, json, threads, zlib, zstd],
  'implicit_include_directories': false,
}
on_public_api_with_few_headers = on_public_api + {'cpp_args': public_api_args + few_headers}

# — what `./run demo` needs: its first result does not wait for the other subcommands to compile —

# CLI11 is enough for one unit.
command_line_lib = static_library('bowline-command-line', 'cli/command_line.cpp', override_options: cold,
  kwargs: on_public_api_with_few_headers)
tools_lib = static_library('bowline-tools',
  files(
    'cli/examples.cpp',
    'cli/options.cpp',
    'cli/program.cpp',
    'output/json_object.cpp',
    'output/progress.cpp',
    'output/table.cpp',
    'process/cpu.cpp',
    'process/stop_flag.cpp',
    'session/disk_thread.cpp',
    'traffic/latency_report.cpp',
    'traffic/gone_topics.cpp',
    'traffic/message_json.cpp',
    'traffic/pipe_positions.cpp',
    'traffic/position_file.cpp',
    'traffic/symbol_list.cpp',
    'traffic/time_text.cpp',
    'traffic/topic_text.cpp',
  ),
  link_with: [command_line_lib, os_lib, protocol_lib],
  override_options: cold,
  kwargs: on_public_api)

# What messages are read from and written to.
traffic_lib = static_library('bowline-traffic',
  files(
    'traffic/cat_frames.cpp',
    'traffic/input_blocks.cpp',
    'traffic/output_stream.cpp',
  ),
  link_with: [tools_lib, capture_reader_lib],
  override_options: hot,
  kwargs: on_public_api_with_few_headers)

session_lib = static_library('bowline-session',
  files(
    'journal/log_text.cpp',
    'traffic/ingest_tally.cpp',
    'session/absence_warning.cpp',
    'session/peer_watch.cpp',
    'session/session.cpp',
    'traffic/cat.cpp',
    'traffic/request.cpp',
    'traffic/sub_options.cpp',
    'traffic/sub_report.cpp',
  ),
  link_with: traffic_lib,
  override_options: cold,
  kwargs: on_public_api)
unicast_commands_lib = static_library('bowline-unicast-commands',
  files(
    'traffic/cat_receive.cpp',
    'traffic/cat_send.cpp',
    'traffic/echo.cpp',
    'traffic/flood.cpp',
    'traffic/ping.cpp',
    'traffic/sink.cpp',
  ),
  link_with: session_lib,
  override_options: hot,
  kwargs: on_public_api)
topic_commands_lib = static_library('bowline-topic-commands',
  files(
    'traffic/message_sender.cpp',
    'traffic/playback.cpp',
    'traffic/playback_nodes.cpp',
    'traffic/pub.cpp',
    'traffic/publication.cpp',
    'traffic/published_topic.cpp',
    'traffic/sub.cpp',
    'traffic/sub_range.cpp',
    'traffic/sub_record.cpp',
    'traffic/topic_feed.cpp',
  ),
  link_with: session_lib,
  override_options: hot,
  kwargs: on_public_api)
share_lib = static_library('bowline-share',
  files('share/command.cpp', 'share/feed_sockets.cpp', 'share/group_sockets.cpp',
    'share/member_sockets.cpp', 'share/on_sockets.cpp'),
  dpdk.found() ? files('share/on_device.cpp') : [],
  link_with: session_lib,
  override_options: hot,
  kwargs: with_engine)
# Linked whole, so that they come before the cold code: see hot_parts.
hot_commands = [unicast_commands_lib, topic_commands_lib, share_lib, traffic_lib]
for_the_demo = with_engine + {'override_options': cold, 'build_by_default': false}
# The demo does not measure dedicated workers, and optimizing them takes long.
demo_workers_lib = static_library('bowline-demo-workers',
  '../engine/transport/pool_dedicated.cpp', dpdk.found() ? '../engine/transport/dpdk_dedicated.cpp' : [],
  build_by_default: false,
  override_options: unoptimized,
  kwargs: engine_options)
bowline_demo = executable('bowline-demo',
  link_whole: hot_parts + hot_commands + demo_workers_lib +
    static_library('bowline-demo-main', 'demo/demo_main.cpp', kwargs: for_the_demo),
  build_by_default: false,
  kwargs: with_engine)
# For `./run example`: the C++ API, from the same objects.
demo_library = shared_library('bowline-demo',
  link_whole: hot_parts + demo_workers_lib + cold_parts,
  link_args: '-Wl,--version-script=' + library_map,
  link_depends: library_map,
  dependencies: library_deps,
  build_by_default: false)

# — the other subcommands —

build_commit = vcs_tag(input: 'version/build_commit.cpp.in', output: 'build_commit.cpp',
  command: ['git', 'describe', '--always', '--dirty'], fallback: 'unknown')
# A unit of its own, since it is compiled again after every commit.
build_commit_lib = static_library('bowline-commit', build_commit, override_options: cold + ['unity=off'],
  kwargs: with_few_headers)
programs_lib = static_library('bowline-programs',
  files(
    '../bench/command/options.cpp',
    'cli/helper_program.cpp',
    'manual/completion.cpp',
    'manual/configuration_file.cpp',
    'manual/manual.cpp',
    'manual/roff.cpp',
    'process/child_process.cpp',
    'sim/options.cpp',
    'version/build_facts.cpp',
  ),
  link_with: [build_commit_lib, report_lib, tools_lib],
  override_options: cold,
  kwargs: without_engine)
operate_lib = static_library('bowline-operate',
  files(
    'operate/alerts.cpp',
    'operate/ctl_text.cpp',
    'operate/ingest_tables.cpp',
    'operate/machine_checks.cpp',
    'operate/multicast_tables.cpp',
    'operate/node_choice.cpp',
    'operate/node_client.cpp',
    'operate/node_sample.cpp',
    'operate/stale_files.cpp',
    'operate/stat_rows.cpp',
    'operate/topic_tables.cpp',
  ),
  link_with: programs_lib,
  override_options: cold,
  kwargs: without_engine)
capture_files_lib = static_library('bowline-capture-files',
  files(
    'traffic/capture_file.cpp',
    'traffic/looped_capture.cpp',
  ),
  link_with: traffic_lib,
  override_options: hot,
  kwargs: on_public_api_with_few_headers)

file_commands_lib = static_library('bowline-file-commands',
  files(
    'journal/cat.cpp',
    'journal/cat_range.cpp',
    'traffic/record.cpp',
    'traffic/replay.cpp',
  ),
  link_with: capture_files_lib,
  override_options: hot,
  kwargs: on_public_api)
topic_list_lib = static_library('bowline-topic-list',
  files('traffic/topic_list_report.cpp', 'traffic/topics.cpp'),
  link_with: session_lib,
  override_options: cold,
  kwargs: on_public_api)
doctor_lib = static_library('bowline-doctor',
  files(
    'operate/cloud_checks.cpp',
    'operate/diagnosis.cpp',
    'operate/doctor.cpp',
    'operate/etcd_checks.cpp',
    'operate/host_checks.cpp',
    'operate/journal_checks.cpp',
    'operate/multicast_check.cpp',
    'operate/peer_check.cpp',
    'operate/peer_probe.cpp',
    'operate/udp_checks.cpp',
  ),
  dpdk.found() ? files('operate/driver_checks.cpp') : [],
  link_with: operate_lib,
  override_options: cold,
  kwargs: with_engine)
# The only unit of the command that includes oneTBB.
verify_lib = static_library('bowline-verify', 'journal/verify.cpp', 'journal/in_parallel.cpp',
  link_with: session_lib,
  override_options: cold,
  kwargs: with_engine + {'dependencies': with_engine['dependencies'] + tbb})
commands_lib = static_library('bowline-commands',
  files(
    'journal/commands.cpp',
    'journal/list.cpp',
    'key/key.cpp',
    'key/key_revoke.cpp',
    'main.cpp',
    'manual/keys.cpp',
    'manual/pages.cpp',
    'operate/capture.cpp',
    'operate/config_reader.cpp',
    'operate/ctl.cpp',
    'operate/devices.cpp',
    'operate/node.cpp',
    'operate/node_printer.cpp',
    'operate/reload_signal.cpp',
    'operate/stat.cpp',
    'operate/stat_screen.cpp',
    'operate/unseal.cpp',
    'version/version.cpp',
  ),
  link_with: [doctor_lib, topic_list_lib, verify_lib],
  override_options: cold,
  kwargs: with_engine)
bowline = executable('bowline',
  link_whole: hot_parts + hot_commands + [dedicated_lib, file_commands_lib, capture_files_lib, commands_lib],
  install: true,
  kwargs: with_engine)

# — the helper programs, which `bowline` finds beside itself in a build tree (cli/helper_program.hpp) —

bench_report_lib = static_library('bowline-bench-report',
  bench_report_sources,
  link_with: programs_lib,
  override_options: cold,
  kwargs: without_engine)
bench_lib = static_library('bowline-bench-runner',
  bench_runner_sources,
  link_with: bench_report_lib,
  override_options: cold,
  kwargs: without_engine)
bench_command_lib = static_library('bowline-bench-command',
  bench_command_sources,
  link_with: bench_lib,
  override_options: cold,
  kwargs: without_engine)
# The only part that runs an engine. The responder's speed is part of what the NIC trial measures.
trial_node_lib = static_library('bowline-trial-node', '../bench/command/trial_node.cpp', '../bench/command/trial_trader.cpp',
  include_directories: include_directories('..'),
  link_with: [trading_lib, unicast_commands_lib],
  override_options: hot,
  kwargs: with_engine)
as_a_helper = tools_options + {'install': true, 'install_dir': helpers_dir}
bowline_bench = executable('bowline-bench',
  link_whole: hot_parts + dedicated_lib + [trial_node_lib, bench_command_lib],
  kwargs: as_a_helper)
bowline_sim = executable('bowline-sim',
  link_whole: [sim_lib, static_library('bowline-sim-main', 'sim/main.cpp', dependencies: [config, exhaustive_dep],
    link_with: programs_lib, override_options: cold, kwargs: tools_options)],
  kwargs: as_a_helper)
whole_command = [bowline, bowline_bench, bowline_sim]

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
