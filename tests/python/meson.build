# The package from the tree, on this build's library. tests/e2e/python/python.sh has its older tests, on an installed package.
environment = [
  'BOWLINE=' + bowline.full_path(),
  'BOWLINE_LIBRARY=' + shared_lib.full_path(),
  'PYTHONPATH=' + meson.project_source_root() / 'python',
  'PYTHONDONTWRITEBYTECODE=1',
]
if is_complete
  foreach part : ['asyncio', 'bulk', 'cost', 'days', 'engine', 'extension', 'ingest', 'interrupts', 'journal', 'loops',
    'metrics', 'order', 'programs', 'replicas', 'requests', 'retiring', 'services', 'spelling', 'starts', 'stops',
    'surface', 'symbols', 'threads', 'topics', 'world', 'world_faults']
    test('python-' + part, python, args: files(part + '_test.py'), env: environment,
      depends: [bowline, shared_lib, testing_lib], suite: 'dpdk', timeout: 180)
  endforeach
  test('python-tables', python, args: [files('tables_test.py'), 'Pandas'], env: environment,
    depends: [bowline, shared_lib], suite: 'dpdk', timeout: 180)
  foreach part : ['advice', 'alerts', 'everyday', 'limits', 'symbols']
    test('command-' + part, python, args: files('../tools/' + part + '_test.py'), env: environment,
      depends: [bowline, shared_lib], suite: 'dpdk', timeout: 180)
  endforeach
  foreach part, suite : {'Days': 'dpdk', 'Syncs': 'release'}
    test('command-' + part.to_lower(), python, args: [files('../tools/days_test.py'), part], env: environment,
      depends: [bowline, shared_lib], suite: suite, timeout: 180)
  endforeach
  recording_test = files('../tools/recording_test.py')
  test('recording', python, args: [recording_test, 'Recordings', 'StalledDisk'], env: environment,
    depends: [bowline, shared_lib], suite: 'dpdk', timeout: 180)
  test('recording-large', python, args: [recording_test, 'LargeRecordings'], env: environment,
    depends: [bowline, shared_lib], suite: ['dpdk', 'slow'], timeout: 600)
  # The versions that python/pyproject.toml lists. CI runs the latest.
  foreach version : ['3.10', '3.11', '3.12', '3.13', '3.14', '3.15']
    test('python-' + version, files('on_version.sh'), args: version, env: environment, priority: 1000,
      depends: [bowline, shared_lib, testing_lib], suite: version == '3.15' ? 'bindings' : ['pythons', 'slow'],
      timeout: 900)
  endforeach
  test('python-pip', files('pip.sh'), suite: ['new-projects', 'slow'], timeout: 900)
elif not (dpdk.found() or curl.found() or prometheus.found() or is_sanitized)
  test('python-wheel', files('wheel.sh'), args: shared_lib, env: environment[0], depends: bowline, suite: 'small',
    timeout: 180)
endif
