# Whole processes over real devices, one scenario per file; `./run test` runs them serially. Exit status 77: skipped for
# lack of a privilege (a failure in CI).
e2e_seconds = {
  'addresses': 120,
  'bad_input': 300,
  'capture': 300,
  'closed_descriptors': 120,
  'ctl': 180,
  'doctor': 180,
  'etcd': 600,
  'examples': 120,
  'goodput_under_loss': 1200,
  'hugepage_setup': 60,
  'idle': 60,
  'install': 180,
  'interface_returns': 240,
  'kernel_devices': 180,
  'kernel_neighbour': 180,
  'market_data': 120,
  'memif_cat': 300,
  'memif_faults': 120,
  'narrow_path': 120,
  'observe': 180,
  'packages': 180,
  'pause': 120,
  'peer_restart': 180,
  'quick_start': 120,
  'reload': 60,
  'replay': 120,
  'seed_bugs': 180,
  'stop_signals': 120,
  'unready_machine': 60,
  'veth_cat_loss': 480,
  'vlan': 120,
  'workers': 240,
}
foreach scenario, seconds : e2e_seconds
  test(scenario, files(scenario + '.sh'),
    suite: 'e2e',
    is_parallel: false,
    timeout: seconds,
    env: [
      'BOWLINE=' + meson.project_build_root() / 'tools' / 'bowline',
      'EXAMPLES=' + meson.project_build_root() / 'examples',
    ],
    depends: [bowline, examples, shared_lib] + (scenario in ['install', 'packages'] ? [static_lib] + bench_helpers + pages : []))
endforeach
test('demo', files('../../run'), args: 'demo', suite: 'e2e', is_parallel: false, timeout: 900)
