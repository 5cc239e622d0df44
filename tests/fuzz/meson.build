# libFuzzer targets (docs/internals/FUZZING.md). run.py knows their seeds and how long they run.
fuzzable = cpp.get_id() == 'clang' and get_option('b_sanitize').contains('address')
coverage_args = (get_option('fuzz_search') ? [] : [fuzz_counters]) + ['-fsanitize-coverage=trace-cmp']
fuzz_options = {
  'include_directories': public_include,
  'cpp_args': tools_args + (fuzzable ? coverage_args : []),
  'override_options': batched,
  'implicit_include_directories': false,
  'build_by_default': false,
}
conversation_lib = static_library('fuzz-conversation',
  files('conversation.cpp', 'draft.cpp', 'insider.cpp', 'wire_checks.cpp'),
  dependencies: sim_dep,
  kwargs: fuzz_options)
fuzz_targets = {
  # Not from tools_lib, which is not optimized here and has no traced comparisons.
  'captures': {
    'sources': capture_reader_sources + files('../../tools/traffic/capture_file.cpp', '../../tools/session/disk_thread.cpp'),
    'dependencies': [protocol, os_dep, fmt, zlib, zstd],
  },
  # report_lib is not optimized either. A search makes up for half a minute of compiling, and a test does not.
  'control_requests': (get_option('fuzz_search') ?
    {'sources': files('../../engine/operate/ctl_call.cpp'), 'dependencies': [protocol, fmt, json]} :
    {'link_with': report_lib}),
  'envelopes': {'link_with': conversation_lib, 'dependencies': sim_dep},
  'ingest': {'dependencies': [config, dataplane_dep]},
  'journal': {'dependencies': sim_disk_dep},
  'permissions': {'dependencies': config},
  'packets': {'sources': files('topic_checks.cpp'), 'link_with': conversation_lib, 'dependencies': sim_dep},
  'scenarios': {'dependencies': sim_dep},
  'shared_memory': {'sources': files('greeting_checks.cpp', 'log_checks.cpp', 'neighbours.cpp'),
    'dependencies': [dataplane_dep, transports_dep]},
}
foreach name, needs : fuzz_targets
  if fuzzable
    program = executable('fuzz-' + name, name + '.cpp', link_args: '-fsanitize=fuzzer', kwargs: fuzz_options + needs)
    test('fuzz-' + name, python, args: [files('run.py'), program], suite: 'fuzz', timeout: 600)
  else
    # Nothing asks for it, but it tells clang-tidy how the sources are compiled.
    static_library('fuzz-' + name, name + '.cpp', kwargs: fuzz_options + needs)
  endif
endforeach
