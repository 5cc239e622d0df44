device_tests = executable('device-tests',
  files('../bond/bond_test.cpp', 'device_list_test.cpp', 'device_spec_test.cpp'),
  dependencies: [transports_dep, gtest, threads],
  include_directories: public_include,
  cpp_args: dataplane_args + isa_args,
  override_options: unoptimized,
  implicit_include_directories: false)
test('device', device_tests, suite: 'unit', timeout: 120)
