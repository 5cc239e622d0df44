benchmark_dep = dependency('benchmark', method: 'pkg-config', required: false)
if benchmark_dep.found()
  micro_bench = executable('micro-bench',
    files(
      'cipher.cpp',
      'crossing.cpp',
      'deadlines.cpp',
      'main.cpp',
      'packing.cpp',
      'receive_window.cpp',
      'sack.cpp',
      'send_window.cpp',
      'share_hop.cpp',
      'spsc_ring.cpp',
      'wire_codec.cpp',
      'worker.cpp',
    ),
    dependencies: [dataplane_dep, transports_dep, benchmark_dep, threads],
    include_directories: bench_include,
    cpp_args: dataplane_args + isa_args,
    override_options: batched,
    implicit_include_directories: false)
endif
