# Whole processes under random faults: docs/internals/CHAOS.md.
test('chaos-checker', python, args: files('checker_test.py'))
test('chaos-journal-checker', python, args: files('journal_checker_test.py'))
test('chaos-loop-disk', python, args: files('loop_disk_test.py'))

chaos_node = executable('chaos-node', 'node.cpp',
  link_with: shared_lib,
  include_directories: public_include,
  dependencies: threads,
  override_options: ['optimization=1'],
  implicit_include_directories: false)
foreach medium : ['host', 'network']
  test('chaos-' + medium, files('chaos.sh'),
    args: medium,
    suite: 'chaos',
    is_parallel: false,
    timeout: 400,
    env: ['BOWLINE=' + meson.project_build_root() / 'tools' / 'bowline', 'CHAOS_NODE=' + chaos_node.full_path()],
    depends: [bowline, chaos_node])
endforeach

test('chaos-journal', files('journal.sh'),
  suite: 'chaos',
  is_parallel: false,
  timeout: 400,
  env: ['BOWLINE=' + bowline.full_path(), 'BOWLINE_LIBRARY=' + shared_lib.full_path()],
  depends: [bowline, shared_lib])

test('chaos-exchange', files('exchange.sh'),
  suite: 'chaos',
  is_parallel: false,
  timeout: 900,
  env: ['BOWLINE=' + bowline.full_path(), 'EXAMPLES=' + meson.project_build_root() / 'examples'],
  depends: [bowline, examples])

test('chaos-replicas', files('replicas.sh'),
  suite: 'chaos',
  is_parallel: false,
  timeout: 400,
  env: ['BOWLINE=' + bowline.full_path()],
  depends: bowline)
