# One member has a lasting fault, in worlds with the default settings. Only main.cpp uses anything but the two shared
# libraries.
sick_member_tests = executable('sick-member-tests',
  files('desk.cpp', 'fitness_test.cpp', 'lag_test.cpp', 'link_test.cpp', 'liveness_test.cpp', 'main.cpp', 'observer_test.cpp',
    'pauses_test.cpp', 'unpolled_test.cpp', 'unread_test.cpp'),
  include_directories: '../..',
  dependencies: [testing_dep, gtest, gmock, json, protocol],
  cpp_args: '-DBOWLINE_PAGE_OF_PAUSES="' + meson.project_source_root() / 'docs/operate/SICK_MEMBERS.md' + '"',
  kwargs: as_users_test)

sick_test = {'env': unperturbed, 'timeout': 600}
sick_cases = is_sanitized or meson.is_cross_build() ? 'Unread.*:Observer.*:Fetch.*' : '-Each/Pauses.*'
test('sick-member', sick_member_tests, args: '--gtest_filter=' + sick_cases, suite: 'unit', kwargs: sick_test)
test('sick-member-pauses', sick_member_tests, args: '--gtest_filter=Each/Pauses.*', suite: 'explore', kwargs: sick_test)
if get_option('mutants')
  test('sick-member-mutants', python, args: [files('mutants_test.py'), sick_member_tests], suite: 'mutants',
    kwargs: sick_test)
endif
