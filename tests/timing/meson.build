# Benchmarks with a bound. With BOWLINE_TIMING=1 these tests also assert upper bounds on wall-clock and CPU time, which
# hold only for the release build on a quiet machine.
timed = {
  'bond': [e2e_scripts['bond'], ['trial', 'af_xdp']],
  'bond_paths': [e2e_scripts['bond_paths'], ['-k', 'Streams']],
  'config': [config_tests, '--gtest_filter=*LinearTime'],
  'control': [control_tests, '--gtest_filter=ControllerScale.APeerCosts*'],
  'crowd': [crowd_test, '6'],
  'device': [device_tests, '--gtest_filter=HugepageTurn.*'],
  'embedding': [embedding_tests, '--gtest_filter=*AnIdleEngineSleeps*'],
  'empty-pool': [with_engine_tests, '--gtest_filter=EmptyPoolTest.*'],
  'etcd': [files('../e2e/etcd/etcd.sh'), ['-k', 'first_message', '-k', 'share_their_requests']],
  'idle-sleep': [engine_tests, '--gtest_filter=IdleSleep.*'],
  'market': [python, [market_script, market_bench, '--only=age']],
  'operating': [python, [files('../tools/operating_test.py'), bowline.full_path(), 'Hangup', 'ManyPeers']],
  'python': [python, [files('../strict_unittest.py', '../python/asyncio_test.py'), '-k', 'an_idle_engine_sleeps']],
  'sim': [sim_tests, '--gtest_filter=*LinearTime'],
  'steady': [python, [steady_test, steady_node, bowline.full_path(), 'KeepsAhead']],
  'tools': [tools_tests, '--gtest_filter=*LinearTime'],
  'udp_loopback': [files('../e2e/udp/udp_loopback.sh'), 'a_waiting_program_sleeps_and_is_woken'],
  'udp_shared_link': [e2e_scripts['udp_shared_link'], 'quick'],
}
foreach scenario : ['embedded', 'goodput_under_loss', 'idle', 'moody_card', 'observe', 'replay']
  timed += {scenario: [e2e_scripts[scenario], []]}
endforeach
foreach name, command : timed
  test('timing-' + name, command[0], args: command[1],
    env: e2e_environment + ['BOWLINE_TIMING=1', 'MALLOC_PERTURB_=0', 'PYTHONDONTWRITEBYTECODE=1',
      'BOWLINE_LIBRARY=' + shared_lib.full_path(), 'PYTHONPATH=' + meson.project_source_root() / 'python'],
    depends: [bowline, shared_lib, embedded, steady_node] + e2e_needs.get(name, []),
    workdir: meson.project_source_root(),
    suite: 'timing',
    is_parallel: false,
    timeout: e2e_seconds.get(name, 300))
endforeach
