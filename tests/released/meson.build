# What released versions offered, run against this one: see "Compatibility" in CONTRIBUTING.md.
test('released-packets', executable('packets-tests', 'packets_test.cpp',
  dependencies: [protocol, gtest],
  cpp_args: protocol_args + isa_args + ['-DBOWLINE_RELEASED="' + meson.current_source_dir() + '"'],
  override_options: quick_to_compile,
  implicit_include_directories: false))

if is_sanitized or not is_complete
  subdir_done()
endif

released = {'suite': 'dpdk', 'timeout': 180}
as_a_user = {
  'link_with': shared_lib,
  'dependencies': threads,
  'c_args': '-D_POSIX_C_SOURCE=200809L',
  'override_options': ['optimization=0'],
  'implicit_include_directories': false,
}

with_library = released + {'depends': [shared_lib, bowline]}
environment = ['BOWLINE=' + bowline.full_path(), 'BOWLINE_LIBRARY=' + shared_lib.full_path(), 'PYTHONDONTWRITEBYTECODE=1']

foreach version, programs : {
  '0.1.0': {'cpp': 'whole_api.cpp', 'c': 'c_api_test.c'},
  '0.2.0': {'cpp': 'whole_api.cpp', 'c': 'c_api_test.c', 'c-rest': 'whole_api.c'},
}
  prefix = 'released-' + version
  # The quick tests take the newest release alone.
  age = version == '0.2.0' ? {} : {'suite': ['dpdk', 'slow']}
  # Compiled with today's headers they test the API; with the release's own, the ABI, which holds within one soversion.
  abi_headers = soversion == '1' ? {'abi': include_directories(version / 'include')} : {}
  foreach kind, headers : {'api': public_include} + abi_headers
    foreach language, source : programs
      name = '-'.join(prefix, language, kind)
      test(name, executable(name, version / 'programs' / source, include_directories: headers, kwargs: as_a_user),
        kwargs: released + age)
    endforeach
  endforeach

  released_examples = []
  foreach source : ['hello.c', 'hello.cpp', 'market_data.cpp', 'order_gateway.cpp', 'poll_loop.cpp', 'request_reply.cpp']
    released_examples += executable(version + '-' + source.replace('.cpp', '').replace('.', '-'),
      version / 'programs' / source, include_directories: public_include, kwargs: as_a_user)
  endforeach
  test(prefix + '-examples', files('examples.sh'), args: meson.current_build_dir() / version + '-',
    depends: released_examples, kwargs: released + {'suite': ['dpdk', 'slow'], 'is_parallel': false})
  test(prefix + '-ctypes', python, args: [files(version / 'programs/hello.py'), '--self-test'],
    env: environment, kwargs: with_library + age)
endforeach

# The same for Python: with today's package, and with the release's own.
released_package = 'PYTHONPATH=' + meson.current_source_dir() / '0.2.0/python'
foreach kind, package : {'api': 'PYTHONPATH=' + meson.project_source_root() / 'python', 'abi': released_package}
  test('released-0.2.0-python-' + kind, python, args: files('0.2.0/programs/whole_api.py'),
    env: environment + package, kwargs: with_library)
endforeach
test('released-0.2.0-shared-memory', python, args: files('0.2.0/programs/neighbour.py'),
  env: environment + released_package, kwargs: with_library)

test('released-answers', python, args: [files('answers_test.py'), bowline], kwargs: released)
test('released-configuration', python, args: [files('configuration_test.py'), shared_lib], kwargs: released)
test('released-files', files('files.sh'), args: bowline, kwargs: released)
