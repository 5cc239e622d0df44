if benchmark_dep.found()
  test('micro-bench', python, args: [files('micro_bench_test.py'), micro_bench], suite: 'slow', timeout: 300)
else
  test('micro-bench', left_out, args: 'needs Google Benchmark', suite: 'slow')
endif

# Valgrind does not know the newest instructions, which another `isa` may use.
if not (has_valgrind and get_option('buildtype') == 'release' and not get_option('dchecks') and isa == 'x86-64-v2')
  why = has_valgrind ? 'needs a release build for x86-64-v2' : 'needs Valgrind'
  test('instructions-and-ratios', left_out, args: why, suite: 'release')
  test('year-and-market-costs', left_out, args: why, suite: ['dpdk', 'slow'] + (has_valgrind ? [] : ['timing']))
  subdir_done()
endif

# Another compiler gives other counts, but must keep to the same ratios.
bounds_counts = cpp.get_id() == 'gcc' and cpp.version().startswith('16.') and ipsec_mb.found()
# MALLOC_PERTURB_ would fill all that is allocated, which Valgrind does byte by byte.
under_valgrind = {'env': ['MALLOC_PERTURB_=0'] + (bounds_counts ? [] : ['BOWLINE_ONLY_RATIOS=1']), 'suite': 'release',
  'timeout': 600}
through_the_api = {'dependencies': bowline_dep, 'include_directories': include_directories('../..'), 'cpp_args': isa_args}
with_dpdk = through_the_api + {'dependencies': [bowline_dep, dpdk]}

topic_instructions = [
  executable('topics-host', 'topics_host.cpp', kwargs: through_the_api),
  executable('topics-remote', 'topics_remote.cpp',
    dependencies: [dataplane_dep, topics_dep],
    include_directories: bench_include,
    cpp_args: dataplane_args + isa_args,
    implicit_include_directories: false)]
test('topic-instructions', python, args: [files('topic_instructions_test.py'), topic_instructions], kwargs: under_valgrind)
test('market-costs', python,
  args: [market_script, market_bench, '--only=bytes', '--only=memory'],
  kwargs: under_valgrind + {'suite': ['dpdk', 'slow']})
if prometheus.found()
  year = [files('year_test.py'), executable('year', 'year.cpp', kwargs: through_the_api)]
  test('year-short', python, args: [year, '300', '6000', '10000', '0.2'], kwargs: under_valgrind)
  test('year', python, args: [year, '10000', '100000', '1000000'], is_parallel: false,
    kwargs: under_valgrind + {'suite': ['dpdk', 'slow'], 'timeout': 3600})
endif
commit_host = executable('commit-host', 'commit_host.cpp', kwargs: through_the_api)
if is_complete
  test('costs', python, args: [files('costs_test.py'), meson.current_build_dir(), bowline],
    depends: [commit_host, executable('costs-host', 'costs_host.cpp', kwargs: through_the_api),
      executable('costs-memif', 'costs_memif.cpp', kwargs: with_dpdk)],
    priority: 1000,
    kwargs: under_valgrind)
endif

if not bounds_counts
  why = 'its bounds are for g++ 16 with libipsec-mb'
  foreach name : ['instructions', 'commit-instructions', 'longest-poll', 'lone-message', 'rare-order', 'reply-path', 'costs-counts',
    'topic-instructions-counts', 'capture-instructions', 'journal-instructions']
    test(name, left_out, args: why, suite: 'release')
  endforeach
  test('market-instructions', left_out, args: why, suite: ['dpdk', 'slow'])
  subdir_done()
endif

instructions = []
foreach name : ['instructions', 'instructions_waited']
  instructions += executable(name.replace('_', '-'), name + '.cpp',
    dependencies: dataplane_dep,
    include_directories: bench_include,
    cpp_args: dataplane_args + isa_args,
    implicit_include_directories: false)
endforeach
instructions += executable('instructions-host', 'instructions_host.cpp', kwargs: through_the_api)
test('instructions', python, args: [files('instructions_test.py'), instructions], kwargs: under_valgrind)
test('market-instructions', python, args: [files('market_instructions_test.py'), market_script, market_bench],
  kwargs: under_valgrind + {'suite': ['dpdk', 'slow']})
test('capture-instructions', python, args: [files('capture_instructions_test.py'), bowline], kwargs: under_valgrind)
test('journal-instructions', python,
  args: [files('journal_instructions_test.py'), executable('journal-reading', 'journal_reading.cpp', kwargs: through_the_api)],
  kwargs: under_valgrind)
test('commit-instructions', python, args: [files('commit_instructions_test.py'), commit_host], kwargs: under_valgrind)
if prometheus.found()
  test('longest-poll', python,
    args: [files('longest_poll_test.py'), executable('longest-poll', 'longest_poll.cpp', kwargs: through_the_api)],
    priority: 1000,  # the longest of its stage, so it starts before the tests of whole processes
    kwargs: under_valgrind)
endif
if dpdk.found()
  test('lone-message', python,
    args: [files('lone_message_test.py'), executable('lone-message', 'lone_message.cpp', kwargs: through_the_api)],
    kwargs: under_valgrind)
  test('rare-order', python,
    args: [files('rare_order_test.py'), executable('rare-order', 'rare_order.cpp', kwargs: with_dpdk)],
    kwargs: under_valgrind)
  reply_path = executable('reply-path', 'reply_path.cpp', kwargs: with_dpdk)
  test('reply-path', python, args: [files('reply_path_test.py'), reply_path], kwargs: under_valgrind)
endif
