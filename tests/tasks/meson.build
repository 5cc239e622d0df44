# The scripts behind ./run. They need nothing that is built here.
test('tasks-packages', python, args: files('packages_test.py'), suite: 'tasks', timeout: 300)
test('tasks-jobs', python, args: files('jobs_test.py'), suite: 'tasks')
test('tasks-configure', python, args: files('configure_test.py'), suite: 'tasks', timeout: 300)
test('tasks-compiler', python, args: files('compiler_test.py'), suite: 'tasks', timeout: 300)
test('tasks-check', python, args: files('check_test.py'), suite: 'tasks', timeout: 300)
test('tasks-stages', python, args: files('stages_test.py'), suite: 'tasks', timeout: 300)
test('tasks-lint', python, args: files('lint_test.py'), suite: 'tasks', timeout: 300)
test('tasks-house-rules', python, args: files('house_rules_test.py'), suite: 'tasks')
test('tasks-guards', python, args: files('guards_test.py'), timeout: 120)
test('tasks-bench-page', python, args: files('bench_page_test.py'))
test('tasks-generate-docs', python, args: files('generate_docs_test.py'), suite: 'tasks', timeout: 300)

foreach name : ['plain', 'conda']
  test(name + '-build', files(name + '_build.sh'), suite: name, is_parallel: false, timeout: 3600)
endforeach
test('tidy', files('tidy_all.sh'), env: 'MALLOC_PERTURB_=0', suite: 'tidy', is_parallel: false, timeout: 1800)

# Both commands of the README. The builds are reused, except where the situation matters to a build.
test('situations', files('situations.sh'), suite: 'situations', timeout: 300)
foreach situation, options : {'container': [], 'user': [], 'archive': ['--cold'], 'memory': ['--cold'], 'busy': []}
  test('first-run-' + situation, files('first_run.sh'), args: options + [situation], env: 'MALLOC_PERTURB_=0',
    suite: 'situations', is_parallel: false, timeout: 3600)
endforeach
