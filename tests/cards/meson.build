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
