# One test program per directory, named in `meson test` after the layer it tests.
python = find_program('python3')
# Sanitizer builds compile tests unoptimized, which halves compile time. Our libraries stay optimized, as do tests that
# simulate heavily or race threads.
quick_to_compile = batched + (get_option('b_sanitize') == 'none' ? [] : ['optimization=0'])
subdir('bench')
subdir('protocol')
subdir('control')
subdir('dataplane')
subdir('engine')
subdir('sim')
subdir('mutants')
subdir('tools')
subdir('wireshark')
subdir('released')
subdir('e2e')
subdir('cards')
