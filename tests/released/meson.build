# What released versions offered, run against this one: see "Compatibility" in CONTRIBUTING.md.
test('released-packets', executable('packets-tests', 'packets_test.cpp',
  dependencies: [protocol, gtest],
  cpp_args: protocol_args + isa_args + ['-DBOWLINE_RELEASED="' + meson.current_source_dir() + '"'],
  override_options: unoptimized,
  implicit_include_directories: false))

if is_sanitized or not is_complete
  subdir_done()
endif

released = {'suite': 'dpdk', 'timeout': 180}
as_a_user = {
  'link_with': shared_lib,
  'dependencies': threads,
  'c_args': '-D_XOPEN_SOURCE=700',
  'override_options': ['optimization=0'],
  'implicit_include_directories': false,
}

with_library = released + {'depends': [shared_lib, bowline]}
environment = ['BOWLINE=' + bowline.full_path(), 'BOWLINE_LIBRARY=' + shared_lib.full_path(), 'PYTHONDONTWRITEBYTECODE=1']
todays_package = 'PYTHONPATH=' + meson.project_source_root() / 'python'

# The quick tests take the programs of the newest release alone.
newest = '0.3.0'
slow = {'suite': 'old-releases'}

foreach version, programs : {
  '0.1.0': {'cpp': 'whole_api.cpp', 'c': 'c_api_test.c'},
  '0.2.0': {'cpp': 'whole_api.cpp', 'c': 'c_api_test.c', 'c-rest': 'whole_api.c'},
  '0.3.0': {'cpp': 'whole_api.cpp', 'c': 'c_api_test.c', 'c-topics': 'c_topic_test.c', 'c-journal': 'c_journal_test.c'},
}
  prefix = 'released-' + version
  age = version == newest ? {} : slow
  # Compiled with today's headers they test the API; with the release's own, the ABI, which holds within one soversion.
  abi_headers = soversion == '1' ? {'abi': include_directories(version / 'include')} : {}
  foreach kind, headers : {'api': public_include} + abi_headers
    foreach language, source : programs
      name = '-'.join(prefix, language, kind)
      # tests/engine/ has the successors of the C programs, and compiles those with today's headers.
      test(name, executable(name, version / 'programs' / source, include_directories: headers, kwargs: as_a_user),
        kwargs: released + (kind == 'api' and language != 'cpp' ? slow : age))
    endforeach
  endforeach

  released_examples = []
  foreach source : ['hello.c', 'hello.cpp', 'market_data.cpp', 'order_gateway.cpp', 'poll_loop.cpp', 'request_reply.cpp']
    released_examples += executable(version + '-' + source.replace('.cpp', '').replace('.', '-'),
      version / 'programs' / source, include_directories: public_include, kwargs: as_a_user)
  endforeach
  is_before_topics = version.version_compare('<0.3.0')
  test(prefix + '-examples', files('examples.sh'),
    args: [meson.current_build_dir() / version + '-', 'examples.sh', is_before_topics ? [] : 'market_data_released.sh'],
    env: is_before_topics ? ['WITH_ADDRESSES=1'] : [],
    depends: released_examples, kwargs: released + slow + {'is_parallel': false})
  if is_before_topics
    test(prefix + '-ctypes', python, args: [files(version / 'programs/hello.py'), '--self-test'],
      env: environment, kwargs: with_library + age)
  endif
  test(prefix + '-files', files('files.sh'), args: [bowline, version], depends: bowline_sim, kwargs: released + age)
endforeach

# The C++ program of 0.3.0 uses only what that release added. That of 0.2.0 uses the rest of its headers.
if soversion == '1'
  test('released-0.3.0-cpp-rest-abi', executable('released-0.3.0-cpp-rest-abi', '0.2.0/programs/whole_api.cpp',
    include_directories: include_directories('0.3.0/include'), kwargs: as_a_user), kwargs: released + slow)
endif

# The same for Python: with today's package, and with the release's own.
foreach version, local_peer : {'0.2.0': '0.2.0/programs/neighbour.py', '0.3.0': 'local_peer_test.py'}
  prefix = 'released-' + version
  age = version == newest ? {} : slow
  released_package = 'PYTHONPATH=' + meson.current_source_dir() / version / 'python'
  foreach kind, package : {'api': todays_package, 'abi': released_package}
    test(prefix + '-python-' + kind, python, args: files(version / 'programs/whole_api.py'),
      env: environment + package, kwargs: with_library + age)
  endforeach
  test(prefix + '-shared-memory', python, args: files(local_peer),
    env: environment + released_package, kwargs: with_library + age)
endforeach

# Each of these takes the data of all releases in one run.
test('released-answers', python, args: [files('answers_test.py'), bowline], depends: whole_command,
  env: virtual_drivers, kwargs: released)
test('released-configuration', python, args: [files('configuration_test.py'), shared_lib], kwargs: released)
test('released-journals', python, args: files('journals_test.py'), env: environment + todays_package, kwargs: with_library)
