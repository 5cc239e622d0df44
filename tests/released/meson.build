# What released versions offered, run against this one: see "Compatibility" in CONTRIBUTING.md.
test('released-packets', executable('packets-tests', 'packets_test.cpp',
  dependencies: [control_dep, topics_dep, gtest],
  cpp_args: sim_args + isa_args + ['-DBOWLINE_RELEASED="' + meson.current_source_dir() + '"'],
  override_options: unoptimized,
  implicit_include_directories: false))

if is_sanitized or not is_complete
  subdir_done()
endif

released = {'suite': 'dpdk', 'timeout': 180}
as_a_user = {
  'link_with': [shared_lib, testing_lib],
  'dependencies': threads,
  'c_args': ['-std=c11', '-D_XOPEN_SOURCE=700'],
  'cpp_args': '-std=c++20',
  'override_options': ['optimization=0'],
  'implicit_include_directories': false,
}

with_library = released + {'depends': [shared_lib, testing_lib, bowline]}
environment = ['BOWLINE=' + bowline.full_path(), 'BOWLINE_LIBRARY=' + shared_lib.full_path(), 'PYTHONDONTWRITEBYTECODE=1']
todays_package = 'PYTHONPATH=' + meson.project_source_root() / 'python'

# Each of these takes the data of all releases in one run.
test('released-answers', python, args: [files('answers_test.py'), bowline], depends: whole_command,
  env: virtual_drivers, kwargs: released)
test('released-journals', python, args: files('journals_test.py'), env: environment + todays_package, kwargs: with_library)
test('released-replicas', python, args: [files('replicas_test.py'), 'InHostGroup'], env: environment + todays_package,
  kwargs: with_library)
test('released-replicas-etcd', python, args: [files('replicas_test.py'), 'InEtcd'], env: environment + todays_package,
  kwargs: with_library + {'suite': 'e2e'})
test('released-checksums', files('checksums.sh'), kwargs: released)
test('released-assembly', python, args: files('assemble_test.py'), env: environment, kwargs: released)

if not has_history
  foreach name, suite : {'programs-scenarios-configuration': 'dpdk', 'bindings': 'bindings', 'older-programs': 'old-releases'}
    test('released-' + name, left_out, args: why_no_history, suite: suite)
  endforeach
  subdir_done()
endif

# The rest takes each release as assemble.py has put it together.
assembled = meson.current_build_dir()
test('released-configuration', python, args: [files('configuration_test.py'), shared_lib, assembled], kwargs: released)
test('released-permissions', python, args: [files('permissions_test.py'), assembled], env: environment + todays_package,
  kwargs: with_library)

# The quick tests take the programs of the newest release alone.
newest = releases[-1]
slow = {'suite': 'old-releases'}

# A release in `changed_examples` keeps only those, and shares the others with the release before it.
example_sources = {}
changed_examples = {
  '0.4.0': {
    'market_data': ['market_data/feed.cpp', 'market_data/generate.cpp', 'market_data/main.cpp', 'market_data/screen.cpp',
      'market_data/strategy.cpp'],
    'matching_engine': ['matching_engine.cpp'],
    'order_gateway': ['order_gateway.cpp'],
  },
  '0.5.0': {
    'market_data': ['market_data/exchange.cpp', 'market_data/feed.cpp', 'market_data/generate.cpp', 'market_data/main.cpp',
      'market_data/screen.cpp', 'market_data/strategy.cpp'],
    'matching_engine': ['matching_engine.cpp'],
  },
}
changed_examples += {
  '0.6.0': changed_examples['0.5.0'] + {'order_gateway': ['order_gateway.cpp'], 'poll_loop': ['poll_loop.cpp']},
}
all_examples = {'hello-c': ['hello.c'], 'hello': ['hello.cpp'], 'market_data': ['market_data.cpp'],
  'order_gateway': ['order_gateway.cpp'], 'poll_loop': ['poll_loop.cpp'], 'request_reply': ['request_reply.cpp']}
example_scripts = {'0.3.0': ['market_data_released.sh'], '0.4.0': ['market_data.sh', 'matching_engine_released.sh'],
  '0.5.0': ['market_data.sh', 'matching_service_released.sh'], '0.6.0': ['market_data.sh', 'matching_engine.sh']}

foreach version, programs : {
  '0.1.0': {'cpp': 'whole_api.cpp', 'c': 'c_api_test.c'},
  '0.2.0': {'cpp': 'whole_api.cpp', 'c': 'c_api_test.c', 'c-rest': 'whole_api.c'},
  '0.3.0': {'cpp': 'whole_api.cpp', 'c': 'c_api_test.c', 'c-topics': 'c_topic_test.c', 'c-journal': 'c_journal_test.c'},
  '0.4.0': {'cpp': 'whole_api.cpp', 'c': 'c_api_test.c', 'c-topics': 'c_topic_test.c', 'c-journal': 'c_journal_test.c',
    'c-replicas': 'c_replica_test.c', 'c-rest': 'whole_api.c'},
  '0.5.0': {'cpp': 'whole_api.cpp', 'c-topics': 'c_topic_test.c', 'c-replicas': 'c_replica_test.c',
    'c-entries': 'c_entries_test.c', 'c-items': 'c_items_test.c', 'c-threads': 'c_threads_test.c'},
  '0.6.0': {'cpp': 'whole_api.cpp', 'c-topics': 'c_topic_test.c', 'c-journal': 'c_journal_test.c',
    'c-replicas': 'c_replica_test.c', 'c-world': 'c_world_test.c'},
}
  prefix = 'released-' + version
  age = version == newest ? {} : slow
  # Compiled with today's headers they test the API; with the release's own, the ABI, which holds within one soversion.
  abi_headers = soversion == '1' ? {'abi': include_directories(version / 'include')} : {}
  foreach kind, headers : {'api': public_include} + abi_headers
    foreach language, source : programs
      name = '-'.join(prefix, language, kind)
      # tests/engine/ has the successors of the C programs, and compiles those with today's headers.
      unit = configure_file(input: 'source.in', output: name + '-' + source,
        configuration: {'path': version / 'programs' / source})
      test(name, executable(name, unit, include_directories: headers, kwargs: as_a_user),
        kwargs: released + (kind == 'api' and language != 'cpp' ? slow : age))
    endforeach
  endforeach

  foreach name, sources : changed_examples.get(version, all_examples)
    paths = []
    foreach source : sources
      paths += configure_file(input: 'source.in', output: prefix + '-' + source.replace('/', '-'),
        configuration: {'path': version / 'programs' / source})
    endforeach
    example_sources += {name: paths}
  endforeach
  released_examples = []
  foreach name, sources : example_sources
    released_examples += executable(version + '-' + name, sources, include_directories: public_include, kwargs: as_a_user)
  endforeach
  is_before_topics = version.version_compare('<0.3.0')
  test(prefix + '-examples', files('examples.sh'),
    args: [meson.current_build_dir() / version + '-', 'examples.sh', example_scripts.get(version, [])],
    env: environment + ('EXAMPLES_OF_A_RELEASE=' + version) + (is_before_topics ? ['WITH_ADDRESSES=1'] : []),
    depends: released_examples + bowline, kwargs: released + slow + {'is_parallel': false})
  if is_before_topics
    test(prefix + '-ctypes', python, args: [assembled / version / 'programs/hello.py', '--self-test'],
      env: environment, kwargs: with_library + age)
  endif
  test(prefix + '-scenarios', files('scenarios.sh'), args: [bowline, assembled / version], depends: bowline_sim,
    kwargs: released + age)
  test(prefix + '-other-seeds', files('scenarios.sh'), args: [bowline, assembled / version, '20'], depends: bowline_sim,
    timeout: 1800, kwargs: slow)
endforeach

# From 0.3.0 on, a release's C++ program uses only what that release added. Those of the earlier ones use the rest of
# its headers, and so do the C programs that it has not changed.
if soversion == '1'
  foreach name, source : {
    '0.3.0-cpp-rest': '0.2.0/programs/whole_api.cpp',
    '0.4.0-cpp-rest': '0.2.0/programs/whole_api.cpp',
    '0.4.0-cpp-topics': '0.3.0/programs/whole_api.cpp',
    '0.5.0-cpp-rest': '0.2.0/programs/whole_api.cpp',
    '0.5.0-cpp-topics': '0.3.0/programs/whole_api.cpp',
    '0.5.0-cpp-symbols': '0.4.0/programs/whole_api.cpp',
    '0.5.0-c': '0.4.0/programs/c_api_test.c',
    '0.5.0-c-journal': '0.4.0/programs/c_journal_test.c',
    '0.5.0-c-rest': '0.4.0/programs/whole_api.c',
    '0.6.0-cpp-rest': '0.2.0/programs/whole_api.cpp',
    '0.6.0-cpp-topics': '0.3.0/programs/whole_api.cpp',
    '0.6.0-cpp-symbols': '0.4.0/programs/whole_api.cpp',
    '0.6.0-cpp-orders': '0.5.0/programs/whole_api.cpp',
    '0.6.0-c': '0.4.0/programs/c_api_test.c',
    '0.6.0-c-rest': '0.4.0/programs/whole_api.c',
    '0.6.0-c-entries': '0.5.0/programs/c_entries_test.c',
    '0.6.0-c-items': '0.5.0/programs/c_items_test.c',
    '0.6.0-c-threads': '0.5.0/programs/c_threads_test.c',
  }
    headers = include_directories(name.split('-')[0] / 'include')
    name = 'released-' + name + '-abi'
    unit = configure_file(input: 'source.in', output: name + '-' + source.split('/')[-1], configuration: {'path': source})
    test(name, executable(name, unit, include_directories: headers, kwargs: as_a_user), kwargs: released + slow)
  endforeach
endif

# The same for Python: with today's package, and with the release's own.
foreach version, local_peer : {
  '0.2.0': '0.2.0/programs/neighbour.py', '0.3.0': 'local_peer_test.py', '0.4.0': '0.4.0/programs/local_peer.py',
  '0.5.0': '0.4.0/programs/local_peer.py', '0.6.0': '0.4.0/programs/local_peer.py',
}
  prefix = 'released-' + version
  age = version == newest ? {} : slow
  released_package = 'PYTHONPATH=' + assembled / version / 'python'
  foreach kind, package : {'api': todays_package, 'abi': released_package}
    test(prefix + '-python-' + kind, python, args: assembled / version / 'programs/whole_api.py',
      env: environment + package, kwargs: with_library + age)
  endforeach
  test(prefix + '-shared-memory', python, args: files(local_peer),
    env: environment + released_package, kwargs: with_library + age)
endforeach
foreach name, earlier : {'0.4.0-python-rest': '0.3.0', '0.5.0-python-rest': '0.3.0', '0.5.0-python-symbols': '0.4.0',
  '0.6.0-python-rest': '0.3.0', '0.6.0-python-symbols': '0.4.0', '0.6.0-python-orders': '0.5.0'}
  released_package = 'PYTHONPATH=' + assembled / name.split('-')[0] / 'python'
  test('released-' + name + '-abi', python, args: assembled / earlier / 'programs/whole_api.py',
    env: environment + released_package, kwargs: with_library + slow)
endforeach

test('released-0.6.0-upgrade', files('../e2e/replicas/replicas_upgrade_service.sh'),
  env: environment + 'OLD_COMMIT=3514217d', kwargs: with_library + slow + {'timeout': 1800})

# And for Rust and Java. tests/bindings/ has the successors of these programs, and runs those on today's bindings.
foreach version : ['0.5.0', '0.6.0']
  foreach language : ['rust', 'java']
    foreach kind : ['api', 'abi']
      test('-'.join('released', version, language, kind), python,
        args: [files('bindings_test.py'), assembled / version, language, kind],
        env: environment, kwargs: with_library + (version == newest and kind == 'abi' ? {'suite': 'bindings'} : slow))
    endforeach
  endforeach
endforeach
