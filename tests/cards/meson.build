# One guest with emulated cards for each script in cases/; run.py explains them.
card_cases = [
  'basics',
  'bond',
  'dpdk_bond',
  'frames',
  'hypervisors',
  'multicast',
  'outages',
  'share',
  'trial',
  'without_iommu',
  'workers',
  'xdp_bond',
  'xdp_frames',
  'xdp_modes',
]
foreach name : card_cases
  test('cards-' + name, files('run.py'), args: [name, '--bowline', bowline], depends: bowline_bench, suite: 'cards',
    is_parallel: false, timeout: 1500)
endforeach

# The tests of kernel devices under the kernels of Debian 12 and 13, and the privileges of af_xdp also under Linux 5.10.
kernel_tests = {
  'bond_paths': ['-k', 'without_options'],
  'ingest': ['-k', 'xdp_filter'],
  'kernel_devices': e2e_quick_part['kernel_devices'],
  'xdp_neighbours': ['privileges'],
  'xdp_sharing': ['vlan', 'on'],
}
foreach release, scripts : {'bullseye': {'xdp_neighbours': ['privileges']}, 'bookworm': kernel_tests, 'trixie': kernel_tests}
  foreach name, arguments : scripts
    test('cards-@0@-@1@'.format(release, name), files('on_kernel.py'), args: [release, e2e_scripts[name], arguments],
      env: e2e_environment, depends: bowline, suite: 'cards', is_parallel: false, timeout: 1500)
  endforeach
endforeach
