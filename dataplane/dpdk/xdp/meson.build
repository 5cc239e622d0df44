# The XDP program is compiled for BPF, and its object file becomes an array in the library.
# Of libxdp, only the inline functions for rings are used: see docs/adr/0033-af-xdp-shares-its-interface.md.
libxdp = libxdp.partial_dependency(compile_args: true, includes: true)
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
