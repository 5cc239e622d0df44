# The static library, for programs that must run without a Bowline library installed.
static_lib = static_library('bowline',
  link_whole: library_parts,
  install: true)

# Provides `dependency('bowline')` when this tree is a subproject. The public headers have no dependencies, so DPDK's
# compiler flags (including an old instruction set) are not propagated.
bowline_dep = declare_dependency(
  link_with: engine_lib,
  include_directories: public_include,
  dependencies: declare_dependency(dependencies: library_deps).partial_dependency(link_args: true, links: true))
meson.override_dependency('bowline', bowline_dep)

# For pkg-config. List the static library's dependencies explicitly: as a required package, DPDK would pass its compiler
# flags to all users, even those of the shared library. Only a static libdbus needs libsystemd, and Debian does not
# install the two together. The same goes for much of what a static libcurl needs.
static_needs = run_command(find_program('pkg-config'), '--static', '--libs', 'libdpdk', 'spdlog', 'fmt', 'tbb',
  check: true).stdout().strip().replace('-lsystemd', '') + ' -lcurl -lcrypto'
foreach name : ['bowline', 'bowline-shared']
  configure_file(input: name + '.pc.in', output: name + '.pc',
    configuration: {
      'prefix': get_option('prefix'),
      'libdir': '${prefix}' / get_option('libdir'),
      'includedir': '${prefix}' / get_option('includedir'),
      'version': meson.project_version(),
      'static_needs': static_needs,
    },
    install_dir: get_option('libdir') / 'pkgconfig')
endforeach
