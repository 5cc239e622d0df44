# The journal's files (docs/reference/JOURNAL_FORMAT.md).
journal_options = {
  'dependencies': [protocol, os_dep, isal, fmt],
  'cpp_args': journal_args + isa_args,
  'implicit_include_directories': false,
}
journal_cold_lib = static_library('bowline-journal-cold',
  files(
    'clock_monitor.cpp',
    'clock_steps.cpp',
    'folder.cpp',
    'folder_retention.cpp',
    'head_file.cpp',
    'listing.cpp',
    'log.cpp',
    'log_view.cpp',
    'marks.cpp',
    'paths.cpp',
    'posix_clocks.cpp',
    'posix_disk.cpp',
    'recorder/recorder.cpp',
    'retention.cpp',
    'tail.cpp',
    'timeline.cpp',
    'writer_clock.cpp',
    'writer_checks.cpp',
    'writer_group.cpp',
    'writer_open.cpp',
  ),
  override_options: cold_simulated,
  kwargs: journal_options)
journal_lib = static_library('bowline-journal',
  files(
    'format.cpp',
    'reader.cpp',
    'recorder/log_copy.cpp',
    'segment.cpp',
    'writer.cpp',
  ),
  link_with: journal_cold_lib,
  override_options: hot_simulated,
  kwargs: journal_options)
journal_dep = declare_dependency(link_with: journal_lib, dependencies: [protocol, isal])
