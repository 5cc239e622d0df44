# The static library, for programs that must run without a Bowline library installed.
static_lib = static_library('bowline',
  link_whole: library_parts,
  install: true)

# Provides `dependency('bowline')` when this tree is a subproject. The public headers have no dependencies, so DPDK's
# compiler flags (including an old instruction set) are not propagated.
bowline_dep = declare_dependency(
  link_with: c_api_lib,
  include_directories: public_include,
  dependencies: declare_dependency(dependencies: library_deps).partial_dependency(link_args: true, links: true))
meson.override_dependency('bowline', bowline_dep)

# For pkg-config. List the static library's dependencies explicitly: as a required package, DPDK would pass its compiler
# flags to all users, even those of the shared library. Only a static libdbus needs libsystemd, and Debian does not
# install the two together. The same goes for much of what a static libcurl needs.
static_needs = run_command(find_program('pkg-config'), '--static', '--libs', dpdk.found() ? ['libdpdk', 'libbpf'] : [],
  'spdlog', 'fmt', tomlplusplus.type_name() == 'pkgconfig' ? ['tomlplusplus'] : [],
  check: true).stdout().strip().replace('-lsystemd', '')
static_needs += (curl.found() ? ' -lcurl' : '') + ' -lcrypto' + (ipsec_mb.found() ? ' -lIPSec_MB' : '') + ' -lisal -lz -lzstd'
static_needs += prometheus.found() ? ' -lprometheus-cpp-pull -lprometheus-cpp-core' : ''
facts = {'version': meson.project_version(), 'soversion': soversion, 'static_needs': static_needs}
# Relative paths, so that the installation can be moved.
foreach name : ['prefix', 'includedir']
  facts += {name + '_from_libdir': run_command('realpath', '--canonicalize-missing', '--no-symlinks',
    '--relative-to', get_option('prefix') / get_option('libdir'), get_option('prefix') / get_option(name),
    check: true).stdout().strip()}
endforeach
foreach name, folder : {
  'bowline.pc': 'pkgconfig',
  'bowline-shared.pc': 'pkgconfig',
  'bowline-testing.pc': 'pkgconfig',
  'bowline-config.cmake': 'cmake/bowline',
  'bowline-config-version.cmake': 'cmake/bowline',
}
  configure_file(input: name + '.in', output: name, configuration: facts, install_dir: get_option('libdir') / folder)
endforeach
if dpdk.found()
  install_data('bowline-static-libs', install_dir: get_option('bindir'))
endif
