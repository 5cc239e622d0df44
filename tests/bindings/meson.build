# What the languages have in common, and the tests of Rust and Java. Those of Python are in tests/python/.
if is_complete and not is_sanitized
  environment = ['BOWLINE=' + bowline.full_path(), 'BOWLINE_LIBRARY=' + shared_lib.full_path()]
  quick = {'env': environment, 'depends': [bowline, shared_lib, testing_lib], 'suite': 'bindings',
    'timeout': 600}

  test('java', files('java/test.sh'), kwargs: quick)
  test('java-examples', files('java/examples.sh'), args: 'quick', kwargs: quick)
  test('java-all-examples', files('java/examples.sh'), kwargs: quick + {'suite': ['new-projects', 'slow']})
  test('java-new-project', files('java/new_project.sh'), env: environment[0], depends: [bowline, shared_lib] + installed,
    suite: ['new-projects', 'slow'], timeout: 600)

  test('bindings-behaviours', python, args: [files('run.py'), meson.current_build_dir()], kwargs: quick)
  test('bindings-all-pairs', python, args: [files('run.py'), meson.current_build_dir() / 'all', '--all'],
    kwargs: quick + {'suite': ['new-projects', 'slow']})
  test('bindings-event-kinds', python, args: files('event_kinds_test.py'), suite: 'bindings')
  test('bindings-left-out', python, args: files('left_out.py'), suite: 'bindings')
  test('examples-beside-others', python, args: files('examples_test.py'), is_parallel: false,
    kwargs: quick + {'suite': ['new-projects', 'slow']})
  test('rust-examples', python, args: [files('examples_test.py'), 'Rust.test_prices', 'Rust.test_order_flow'], kwargs: quick)
  test('rust-crate', files('rust/crate.sh'), kwargs: quick + {'depends': [shared_lib, testing_lib]})
  test('rust-tokio', files('rust/tokio.sh'), env: environment, depends: shared_lib, suite: ['new-projects', 'slow'],
    timeout: 600)
  test('rust-new-project', files('rust/new_project.sh'), env: environment, depends: [bowline, shared_lib] + installed,
    suite: ['new-projects', 'slow'], timeout: 600)
endif

# run.py builds these. Here they are for clang-tidy.
static_library('roles', 'c/roles.c', 'cpp/roles.cpp',
  include_directories: public_include,
  build_by_default: false,
  implicit_include_directories: false)
