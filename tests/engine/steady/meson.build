# Counts the page faults, allocations, locks and system calls of an application's thread.
steady_node = executable('steady-node', 'steady_node.cpp', export_dynamic: true,
  kwargs: as_a_program + {'dependencies': threads, 'cpp_args': few_headers})
steady_test = files('steady_test.py')
if is_complete
  foreach name, suite : {'OnHost': ['dpdk'], 'OnOtherDevices': ['release']}
    # MALLOC_PERTURB_ would touch all that is allocated.
    test('steady-' + name, python, args: [steady_test, steady_node, bowline.full_path(), name],
      env: 'MALLOC_PERTURB_=0', depends: bowline, suite: suite, timeout: 300)
  endforeach
endif
steady_replicas = executable('steady-replicas', 'steady_replicas.cpp', export_dynamic: true,
  kwargs: as_a_program + {'dependencies': threads, 'cpp_args': few_headers})
if is_complete
  foreach mode : ['memory', 'synced']
    test('steady-replicas-' + mode, steady_replicas, args: mode, env: 'MALLOC_PERTURB_=0', suite: 'dpdk', timeout: 300,
      is_parallel: false)  # it takes 1.4 GiB
  endforeach
endif
