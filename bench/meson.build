# Microbenchmarks and the helpers for `bowline bench`: raw device limits, workers without a device, and other messaging
# transports.
bench_include = include_directories('..')
subdir('limit')
subdir('scale')
bench_helpers = [limit, scale] # run by `bowline bench`
subdir('peers')
subdir('micro')
subdir('wake')
