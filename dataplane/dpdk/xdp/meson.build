# The XDP program is compiled for BPF, and its object file becomes an array in the library.
libbpf = dependency('libbpf', version: '>=1.0', include_type: 'system')
# Only its inline functions for rings: see docs/adr/0033-af-xdp-shares-its-interface.md.
libxdp = dependency('libxdp', include_type: 'system').partial_dependency(compile_args: true, includes: true)
bpf_clang = find_program('clang-14', 'clang-19', 'clang', required: false, native: true)
if not bpf_clang.found() or not run_command(bpf_clang, '-print-targets', check: false).stdout().contains('bpf')
  error('The XDP program of af_xdp needs clang with its target bpf, even if g++ compiles the rest: ' +
    'install clang (./run deps build), or leave out the DPDK devices with -Ddpdk=disabled')
endif
xdp_object = custom_target('xdp-object',
  input: 'xdp_program.bpf.c',
  output: 'xdp_program.bpf.o',
  # libbpf learns the tables from the debug information.
  command: [bpf_clang, '--target=bpf', '-mcpu=v2', '-O2', '-g', '-Wall', '-Wextra', '-ffreestanding', '-fno-stack-protector',
    '-fdebug-compilation-dir=.', '-idirafter', libbpf.get_variable('includedir'),
    '-idirafter', '/usr/include/' + build_machine.cpu_family() + '-linux-gnu', '-c', '@INPUT@', '-o', '@OUTPUT@'])
xdp_array = custom_target('xdp-array',
  input: xdp_object,
  output: 'xdp_object.c',
  command: [find_program('embed.sh'), '@INPUT@'],
  capture: true)
