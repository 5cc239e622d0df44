# Whole processes over real devices, one scenario per file. Exit status 77: skipped for lack of a privilege (a failure
# in CI).
# The scripts of each folder, with their time limits in seconds. helpers/ has what they share.
e2e_folders = {
  'commands': {
    'bad_input': 300,
    'closed_descriptors': 120,
    'commands_on_udp': 120,
    'ctl': 180,
    'doctor': 180,
    'idle': 60,
    'reload': 60,
    'replay': 120,
    'run_dir': 60,
    'stop_signals': 120,
  },
  'devices': {
    'bond': 400,
    'bond_paths': 400,
    'interface_returns': 240,
    'kernel_devices': 180,
    'memif_cat': 300,
    'memif_faults': 120,
    'moody_card': 180,
    'unready_machine': 60,
    'virtio_user': 600,
    'workers': 240,
    'xdp_neighbours': 300,
    'xdp_sharing': 400,
  },
  'etcd': {
    'etcd': 800,
  },
  'examples': {
    'demo_scenes': 120,
    'desk': 600,
    'desk_manifests': 600,
    'examples': 120,
    'matching_engine': 120,
    'market_data': 120,
  },
  'guest': {
    'embedded': 180,
    'guest': 400,
  },
  'host': {
    'host': 400,
  },
  'ingest': {
    'captures': 300,
    'ingest': 400,
    'ingest_release': 1800,
    'ingest_queues': 400,
    'nassau': 300,
    'retransmissions': 200,
    'sources': 300,
  },
  'install': {
    'clang': 600,
    'hugepage_setup': 60,
    'install': 400,
    'packages': 180,
  },
  'journal': {
    'journal': 300,
    'journal_catch_up': 600,
    'journal_disk': 300,
    'journal_file_systems': 300,
    'journal_orders': 600,
    'journal_page': 200,
    'journal_remount': 120,
    'positions': 120,
  },
  'manual': {
    'quick_start': 120,
    'tuning_page': 200,
    'tutorial': 400,
  },
  'multicast': {
    'multicast': 600,
    'multicast_page': 200,
    'multicast_recovery': 600,
    'multicast_released': 1800,
    'multicast_switch': 600,
  },
  'network': {
    'addresses': 120,
    'containers': 300,
    'ipv6': 240,
    'kernel_neighbour': 180,
    'narrow_path': 120,
    'vlan': 120,
  },
  'observe': {
    'capture': 300,
    'monitoring': 400,
    'observe': 180,
    'observe_journal': 180,
    'observe_multicast': 180,
    'observe_topics': 180,
  },
  'python': {
    'python': 300,
  },
  'replicas': {
    'replicas': 300,
    'replicas_files': 400,
    'replicas_orders': 400,
    'replicas_page': 200,
    'replicas_page_cache': 200,
    'replicas_released': 1800,
    'replicas_stopping': 200,
    'replicas_upgrade': 1800,
    'replicas_upgrade_service': 1800,
    'replicas_users': 200,
  },
  'security': {
    'key_advice': 60,
    'permissions': 180,
    'permissions_page': 120,
    'security': 240,
  },
  'symbols': {
    'symbols': 600,
    'symbols_network': 180,
    'symbols_page': 200,
    'symbols_released': 1800,
  },
  'topics': {
    'listing_topics': 180,
    'topics': 300,
    'topics_network': 300,
    'topics_page': 200,
  },
  'udp': {
    'udp': 120,
    'udp_batches': 180,
    'udp_loopback': 300,
    'udp_network': 400,
    'udp_released': 1800,
    'udp_routes': 120,
    'udp_shared_link': 300,
  },
  'unicast': {
    'goodput_under_loss': 1200,
    'pause': 120,
    'peer_restart': 180,
    'seed_bugs': 180,
    'veth_cat_loss': 480,
  },
}
e2e_seconds = {}
e2e_scripts = {}
foreach folder, limits : e2e_folders
  e2e_seconds += limits
  foreach scenario : limits.keys()
    e2e_scripts += {scenario: files(folder / scenario + '.sh')}
  endforeach
endforeach
e2e_alone = ['goodput_under_loss', 'hugepage_setup', 'workers']
e2e_slow = ['clang', 'goodput_under_loss', 'multicast', 'multicast_switch', 'observe_journal', 'observe_multicast',
  'multicast_recovery', 'observe_topics', 'tutorial', 'udp_loopback', 'udp_network']
e2e_other_suite = {'install': 'packages', 'packages': 'packages', 'udp_released': 'old-releases',
  'symbols_released': 'old-releases', 'replicas_released': 'old-releases', 'replicas_upgrade': 'old-releases',
  'replicas_upgrade_service': 'old-releases', 'ingest_release': 'old-releases', 'desk_manifests': 'manifests',
  'multicast_released': 'old-releases', 'nassau': 'nassau'}
# These scripts try many variants of one feature. They are slow, and the quick tests run them with these arguments.
e2e_quick_part = {
  'bond': ['stream', 'a', 'b', 'af_xdp'],
  'bond_paths': ['-k', 'on_af_xdp', '-k', 'operators_see', '-k', 'separate_networks', '-k', 'once_behind_share',
    '-k', 'the_operator_insists', '-k', 'arp_stays_below'],
  'containers': ['quick'],
  'desk': ['quick'],
  'doctor': ['quick'],
  'etcd': ['-k', 'join_stop_die_restart_move', '-k', 'operators_see', '-k', 'tls_with', '-k', 'a_password_from',
    '-k', 'killed_and_restarted', '-k', 'is_revoked_by_its_key', '-k', '.Keys.', '-k', '.Released.', '-k', '.Topics.',
    '-k', '.Udp.', '-k', 'takes_over_on_udp', '-k', 'a_swap_is_repeated', '-k', 'a_full_etcd_is', '-k', 'many_topics_share',
    '-k', 'has_the_lease', '-k', 'a_swap_at_a_stray', '-k', 'restore_with_another_id', '-k', 'deleted_as_advised',
    '-k', 'the_first_site_is_lost'],
  'guest': ['-k', 'while_the_engine_starts', '-k', 'nothing_of_the_services', '-k', 'only_dpdk_has_them',
    '-k', 'the_process_is_restored', '-k', '.State.', '-k', 'all_services_go_on', '-k', '.Limits.',
    '-k', 'relative_paths', '-k', 'root_finds', '-k', 'on_one_interface'],
  'host': ['-k', 'streams_are_on_a_log', '-k', 'a_stopped_reader', '-k', 'a_capture_shows', '-k', 'need_only_a_name',
    '-k', 'mistakes_are_explained', '-k', 'the_killed_come_back', '-k', 'only_those_who_hold_them',
    '-k', 'a_port_is_taken', '-k', 'does_not_apply_is_refused', '-k', 'uses_both_ways', '-k', 'which_users_may_join',
    '-k', 'operators_see_it', '-k', 'wrong_groups'],
  'interface_returns': ['recreated', 'af_packet', 'inline'],
  'kernel_devices': ['generic_xdp'],
  'memif_cat': ['quick'],
  'memif_faults': ['third_process'],
  'monitoring': ['quick'],
  'observe': ['quick'],
  'python': ['package'],
  'replay': ['quick'],
  'replicas': ['quick'],
  'security': ['-k', 'secret_key_files', '-k', 'the_doctor', '-k', 'a_reload', '-k', 'is_revoked', '-k', 'a_crash',
    '-k', 'a_stream_across_new_keys'],
  'symbols': ['quick'],
  'topics': ['quick'],
  'udp_shared_link': ['quick'],
  'virtio_user': ['unicast', '1', '1500'],
  'xdp_neighbours': ['privileges'],
  'xdp_sharing': ['sixteen_peers'],
}
e2e_slow += e2e_quick_part.keys()
e2e_devices = ['capture', 'embedded', 'interface_returns', 'kernel_devices', 'memif_cat', 'memif_faults', 'moody_card',
  'observe', 'unready_machine', 'veth_cat_loss', 'workers']
e2e_devices += ['bond', 'bond_paths', 'virtio_user', 'xdp_neighbours', 'xdp_sharing']
e2e_slow += ['embedded', 'moody_card', 'peer_restart', 'journal', 'journal_catch_up', 'journal_disk', 'journal_orders']
e2e_slow += ['journal_file_systems', 'tuning_page']
# These need neither DPDK, etcd nor metrics.
e2e_small = ['commands_on_udp', 'demo_scenes', 'topics', 'udp', 'udp_loopback']
# CI runs these on the release build too.
e2e_release = ['journal_page', 'topics', 'tuning_page', 'veth_cat_loss']
# These depend on what the drivers do to a process, or on the machine as a user finds it.
e2e_all_drivers = ['bad_input', 'closed_descriptors', 'containers', 'doctor', 'guest', 'quick_start', 'unready_machine']
e2e_all_drivers += ['virtio_user']
embedded = executable('embedded', 'guest/embedded.c',
  link_with: shared_lib,
  include_directories: public_include,
  c_args: '-D_POSIX_C_SOURCE=200809L',
  dependencies: threads,
  implicit_include_directories: false)
landlord = executable('landlord', 'guest/landlord.cpp',
  link_with: shared_lib,
  include_directories: public_include,
  dependencies: threads,
  override_options: ['optimization=0'],
  implicit_include_directories: false)
e2e_environment = [
  'BOWLINE=' + bowline.full_path(),
  'EMBEDDED=' + embedded.full_path(),
  'EXAMPLES=' + meson.project_build_root() / 'examples',
]
installed = [static_lib, testing_lib, bowline_sim] + bench_helpers + pages
e2e_needs = {'bond': bowline_bench, 'xdp_sharing': bowline_bench,
  'embedded': embedded, 'examples': examples, 'guest': landlord, 'install': installed,
  'journal_orders': examples, 'market_data': examples, 'matching_engine': examples, 'positions': examples,
  'packages': installed, 'replicas': examples}
foreach scenario, seconds : e2e_seconds
  if not is_complete and scenario not in e2e_small
    continue
  endif
  variables = e2e_environment + (scenario in e2e_all_drivers ? [] : virtual_drivers)
  test(scenario, e2e_scripts[scenario],
    suite: [e2e_other_suite.get(scenario, 'e2e')] + (scenario in e2e_slow ? ['slow'] : [])
      + (scenario in e2e_devices ? ['devices'] : [])
      + (scenario in e2e_small ? ['small'] : []) + (scenario in e2e_release ? ['release'] : []),
    is_parallel: scenario not in e2e_alone,
    priority: scenario in e2e_alone ? 0 : seconds,  # the longest start first
    timeout: seconds,
    env: variables,
    depends: [bowline, shared_lib] + e2e_needs.get(scenario, []))
  if scenario in e2e_quick_part
    test(scenario + '-quick', e2e_scripts[scenario], args: e2e_quick_part[scenario], suite: 'e2e', priority: seconds,
      timeout: seconds, env: variables, depends: [bowline, shared_lib] + e2e_needs.get(scenario, []))
  endif
endforeach
if is_complete
  test('demo', python, args: files('examples/demo_test.py'), env: 'BOWLINE=' + bowline_demo.full_path(),
    depends: demo_programs, suite: 'release', is_parallel: false, timeout: 900)
  if benchmark_dep.found()
    test('readme', files('manual/readme.sh'), env: e2e_environment, depends: [bowline, micro_bench] + bench_helpers,
      suite: ['e2e', 'slow'], is_parallel: false, timeout: 400)
  else
    test('readme', left_out, args: 'needs Google Benchmark', suite: ['e2e', 'slow'])
  endif
  test('run-example', files('examples/run_example.sh'), depends: [bowline_demo, demo_library], suite: 'release',
    is_parallel: false, timeout: 300)
endif
