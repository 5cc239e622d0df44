# Whole processes over real devices, one scenario per file. Exit status 77: skipped for lack of a privilege (a failure
# in CI).
e2e_seconds = {
  'addresses': 120,
  'bad_input': 300,
  'capture': 300,
  'clang': 600,
  'closed_descriptors': 120,
  'commands_on_udp': 120,
  'ctl': 180,
  'doctor': 180,
  'embedded': 180,
  'etcd': 600,
  'examples': 120,
  'goodput_under_loss': 1200,
  'guest': 400,
  'host': 400,
  'hugepage_setup': 60,
  'idle': 60,
  'install': 400,
  'interface_returns': 240,
  'ipv6': 240,
  'journal': 300,
  'journal_catch_up': 600,
  'journal_disk': 300,
  'journal_orders': 600,
  'journal_page': 200,
  'kernel_devices': 180,
  'kernel_neighbour': 180,
  'key_advice': 60,
  'market_data': 120,
  'memif_cat': 300,
  'memif_faults': 120,
  'moody_card': 180,
  'multicast': 600,
  'multicast_page': 200,
  'multicast_switch': 600,
  'narrow_path': 120,
  'observe': 180,
  'observe_journal': 180,
  'observe_multicast': 180,
  'observe_topics': 180,
  'packages': 180,
  'pause': 120,
  'peer_restart': 180,
  'python': 300,
  'quick_start': 120,
  'reload': 60,
  'replay': 120,
  'security': 240,
  'seed_bugs': 180,
  'stop_signals': 120,
  'topics': 300,
  'topics_network': 300,
  'topics_page': 200,
  'tutorial': 400,
  'udp': 120,
  'udp_loopback': 300,
  'udp_network': 400,
  'udp_released': 1800,
  'unready_machine': 60,
  'veth_cat_loss': 480,
  'vlan': 120,
  'workers': 240,
}
e2e_alone = ['embedded', 'examples', 'goodput_under_loss', 'hugepage_setup', 'moody_card', 'peer_restart',
  'quick_start', 'stop_signals', 'workers']
e2e_slow = ['clang', 'goodput_under_loss', 'multicast', 'multicast_switch', 'observe_journal', 'observe_multicast',
  'observe_topics', 'packages', 'tutorial', 'udp_loopback', 'udp_network', 'udp_released']
e2e_devices = ['capture', 'embedded', 'interface_returns', 'kernel_devices', 'memif_cat', 'memif_faults', 'moody_card',
  'observe', 'unready_machine', 'veth_cat_loss', 'workers']
e2e_slow += ['journal', 'journal_catch_up', 'journal_disk', 'journal_orders']
# These need neither DPDK, etcd nor metrics.
e2e_small = ['commands_on_udp', 'topics', 'udp', 'udp_loopback']
embedded = executable('embedded', 'embedded.c',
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
installed = [static_lib] + bench_helpers + pages
e2e_needs = {'embedded': embedded, 'examples': examples, 'guest': landlord, 'install': installed,
  'journal_orders': examples, 'market_data': examples,
  'packages': installed}
foreach scenario, seconds : e2e_seconds
  if not is_complete and scenario not in e2e_small
    continue
  endif
  test(scenario, files(scenario + '.sh'),
    suite: ['e2e'] + (scenario in e2e_slow ? ['slow'] : []) + (scenario in e2e_devices ? ['devices'] : [])
      + (scenario in e2e_small ? ['small'] : []),
    is_parallel: scenario not in e2e_alone,
    priority: scenario in e2e_alone ? 0 : seconds,  # the longest start first
    timeout: seconds,
    env: [
      'BOWLINE=' + meson.project_build_root() / 'tools' / 'bowline',
      'EMBEDDED=' + embedded.full_path(),
      'EXAMPLES=' + meson.project_build_root() / 'examples',
    ],
    depends: [bowline, shared_lib] + e2e_needs.get(scenario, []))
endforeach
if is_complete
  test('demo', files('../../run'), args: 'demo', depends: bowline_demo, suite: 'e2e', is_parallel: false, timeout: 900)
endif
