journal_tests = executable('journal-tests',
  files(
    'age_test.cpp',
    'clock_steps_test.cpp',
    'folder_retention_test.cpp',
    'disk_errors_test.cpp',
    'format_test.cpp',
    'histories.cpp',
    'histories_test.cpp',
    'posix_disk_test.cpp',
    'posix_tasks_test.cpp',
    'reader_test.cpp',
    'recent_listing_test.cpp',
    'recorder/log_copy_test.cpp',
    'recorder/recorder_test.cpp',
    'writer_test.cpp',
  ),
  dependencies: [sim_disk_dep, gtest],
  cpp_args: sim_args + isa_args + ['-DBOWLINE_GOLDEN="' + meson.current_source_dir() / 'golden' + '"'],
  override_options: unoptimized,
  implicit_include_directories: false)
journal_long = 'Histories.KeepThemWithAPowerCut*:RealFiles.AThousandKills*'
test('journal-files', journal_tests, args: '--gtest_filter=-' + journal_long, suite: 'unit', timeout: 400)
# With the release build, since sanitizers make a fork and a history several times as slow.
test('journal-crashes', journal_tests, args: '--gtest_filter=' + journal_long, suite: ['dpdk', 'slow'], timeout: 300)
