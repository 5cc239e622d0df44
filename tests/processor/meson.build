# What the stage `arm64` runs besides the unit tests and the API tests: see tools/tasks/arm64.sh.
# processor_test.cpp is a part of os-tests.
if not meson.is_cross_build() or not is_complete
  subdir_done()
endif
emulated = {
  'env': ['BOWLINE=' + bowline.full_path(), 'BOWLINE_LIBRARY=' + shared_lib.full_path(), 'MALLOC_PERTURB_=0'],
  'depends': [bowline, bowline_sim, shared_lib],
  'suite': 'arm64',
  'timeout': 600,
}
foreach part : ['traces', 'sealed', 'stored']
  test('with-x86-' + part, files('with_x86.sh'), args: part, kwargs: emulated)
endforeach
foreach language : ['java', 'python', 'rust']
  test('emulated-' + language, files('binding.sh'), args: language, kwargs: emulated)
endforeach
test('store-exclusives', files('store_exclusives.sh'), kwargs: emulated)
test('without-dpdk', files('without_dpdk.sh'), kwargs: emulated)
foreach kib : ['16', '64']
  test('pages-of-' + kib + '-KiB', files('page_size.sh'), args: kib, kwargs: emulated)
endforeach
