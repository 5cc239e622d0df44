project('bowline', 'c', 'cpp',
  version: '0.6.0+dev',
  license: 'Apache-2.0',
  meson_version: '>=1.0.0',
  default_options: ['warning_level=3', 'buildtype=release', 'b_ndebug=false', 'default_library=static'])

cpp = meson.get_compiler('cpp')

# Debian 12's meson has no option for these standards, and its compilers know some only by their draft names. With a
# single dash, meson would warn about the flag.
add_project_arguments(cpp.first_supported_argument('--std=c++23', '--std=c++2b'), language: 'cpp')
add_project_arguments(meson.get_compiler('c').first_supported_argument('--std=c23', '--std=c2x'), language: 'c')
if cpp.get_id() == 'clang' and cpp.version().version_compare('<16')
  # It takes the wrong branch of the `if consteval` in libstdc++, so std::is_constant_evaluated() is true at run time.
  add_project_arguments('-U__cpp_if_consteval', language: 'cpp')
endif

add_project_arguments(
  cpp.get_supported_arguments(
    '-Wconversion', '-Wsign-conversion', '-Wshadow', '-Wold-style-cast', '-Wcast-align', '-Wimplicit-fallthrough',
    '-Wnon-virtual-dtor', '-Woverloaded-virtual', '-Wno-psabi',
    # False positive on std::string's operator+ in GCC 12 (GCC bug 105651).
    '-Wno-restrict'),
  language: 'cpp')
# GCC's SLP vectorizer merges stores to adjacent header fields into vectors that are then read back field by field, and
# each read stalls until the store leaves the store buffer. That made the message path take 1.5 times as long.
add_project_arguments(cpp.get_supported_arguments('-fno-tree-slp-vectorize'), language: 'cpp')
# __FILE__ without the checkout's place, so that the same sources give the same objects in any folder.
add_project_arguments('-fmacro-prefix-map=' + meson.global_build_root() + '/=', language: 'cpp')
if get_option('dchecks') or get_option('debug') and get_option('optimization') == '0'
  # The second has the standard library check its bounds. Only meson 1.4 and later would ask for that by itself.
  add_project_arguments('-DBOWLINE_DCHECKS', '-D_GLIBCXX_ASSERTIONS=1', language: 'cpp')
else
  # From version 1.4 on, meson would turn on the standard library's bounds checks, also on the hot path.
  add_project_arguments('-U_GLIBCXX_ASSERTIONS', language: 'cpp')
endif

if get_option('b_sanitize').contains('address')
  add_project_arguments('-DBOWLINE_ASAN', language: 'cpp')
endif

if get_option('mutants')
  add_project_arguments('-DBOWLINE_MUTANTS', language: 'cpp')
endif

# What libFuzzer steers by. All threads write the same counters, so the unit tests would pay a fifth more for them.
fuzz_counters = '-fsanitize-coverage=inline-8bit-counters,pc-table'
if get_option('fuzz_search')
  add_project_arguments(fuzz_counters, language: 'cpp')
endif

# Enforce layering: each layer has its own include path, with one symlink per layer it may use. Any other include fails
# to resolve.
layer_paths = {}
foreach layer : ['processor', 'os', 'protocol', 'journal', 'dataplane', 'control', 'topics', 'poll', 'sim', 'engine', 'testing',
  'python']
  dir = meson.current_build_dir() / 'layers' / layer
  run_command('sh', '-c', 'mkdir -p "$1" && ln -sfn "$2" "$1/$3"', 'sh', dir, meson.current_source_dir() / layer, layer,
    check: true)
  layer_paths += {layer: ['-I' + dir]}
endforeach
os_args = layer_paths['processor'] + layer_paths['os']
protocol_args = layer_paths['processor'] + layer_paths['protocol']
journal_args = os_args + protocol_args + layer_paths['journal']
dataplane_args = os_args + protocol_args + layer_paths['dataplane']
control_args = dataplane_args + layer_paths['control']
topics_args = dataplane_args + layer_paths['journal'] + layer_paths['topics']
poll_args = topics_args + layer_paths['poll']
sim_args = poll_args + layer_paths['control'] + layer_paths['sim']
engine_args = poll_args + layer_paths['control'] + layer_paths['engine']
all_args = sim_args + layer_paths['engine']

# DPDK's pkg-config selects an old instruction set. Ours overrides it and is the same for every target.
is_x86 = host_machine.cpu_family() == 'x86_64'
isa = get_option('isa')
if isa == 'auto'
  isa = {'x86_64': 'x86-64-v2', 'aarch64': 'armv8-a+crc'}.get(host_machine.cpu_family(), '')
endif
isa_args = isa != '' ? ['-march=' + isa] : []
isa_args += host_machine.cpu_family() == 'aarch64' ? ['-moutline-atomics'] : []
# A fused multiply-add rounds differently, and a seed must give the same run on every processor.
add_project_arguments('-ffp-contract=off', language: 'cpp')

# In position-independent code GCC otherwise inlines no exported function, not even within its own source.
add_project_arguments(cpp.get_id() == 'gcc' ? ['-fno-semantic-interposition'] : [], language: 'cpp')
# With the same flags, targets can share a precompiled header (tools/tasks/compiler.sh).
add_project_arguments('-pthread', isa_args, language: 'cpp')

# How each kind of code is compiled: see "Build times" in CONTRIBUTING.md. A unity build reads the headers and
# instantiates the templates once for all files of a target.
is_release = get_option('optimization') in ['2', '3']
is_sanitized = get_option('b_sanitize') != 'none'
batched = get_option('batched') ? ['unity=on', 'unity_size=100'] : []
unoptimized = batched + ['optimization=0']
# The builds for tests have -O1. There, optimizing most code would take longer than its tests run.
is_for_tests = get_option('optimization') == '1' and get_option('dchecks')
if is_for_tests and cpp.get_id() == 'clang'
  # Less inlining and a simpler code generator: the simulator takes less time to compile, and a little more to run.
  add_project_arguments('-mllvm', '-inline-threshold=25', '-mllvm', '-fast-isel', language: 'cpp')
  if host_machine.cpu_family() == 'aarch64'
    # After that generator, this pass discards the status of a store-exclusive, so a failed exchange counts as done.
    add_project_arguments('-mllvm', '-aarch64-enable-dead-defs=false', language: 'cpp')
  endif
endif
# Hot code runs for every message or packet.
hot = is_for_tests ? unoptimized : batched
# Cold code is the rest: settings, start and stop, reports, command lines.
cold = is_release ? batched + ['optimization=g'] : hot
# What the simulator runs is optimized for the tests too. It does not run under ThreadSanitizer.
hot_simulated = batched
cold_simulated = is_release ? batched + ['optimization=s'] : batched
if get_option('b_sanitize').contains('thread')
  cold_simulated = cold
endif
if not get_option('optimize_cold')
  cold = unoptimized
  cold_simulated = unoptimized
endif

# For a unit of the upper layers that reads so few headers that precompiled ones would slow GCC down.
few_headers = ['-DBOWLINE_FEW_HEADERS=1']

# Helper programs that only `bowline` runs.
helpers_dir = get_option('libexecdir') / 'bowline'

dpdk = dependency('libdpdk', include_type: 'system', version: '>=22.11', required: get_option('dpdk'))
libbpf = []
if dpdk.found()
  libbpf = dependency('libbpf', version: '>=1.0', include_type: 'system', required: get_option('dpdk'))
  libxdp = dependency('libxdp', include_type: 'system', required: get_option('dpdk'))
  bpf_clang = find_program('clang-14', 'clang-19', 'clang', required: false, native: true)
  compiles_bpf = bpf_clang.found() and run_command(bpf_clang, '-print-targets', check: false).stdout().contains('bpf')
  get_option('dpdk').require(compiles_bpf,
    error_message: 'the XDP program of af_xdp needs clang with its target bpf, even if g++ compiles the rest')
  if not (libbpf.found() and libxdp.found() and compiles_bpf)
    dpdk = dependency('', required: false)
    libbpf = []
  endif
endif
threads = dependency('threads')
# Before 2.34, glibc has some functions in libraries of their own, and its headers may lack some socket options.
if not cpp.has_function('dlsym')
  add_project_dependencies(threads, cpp.find_library('dl'), cpp.find_library('rt'), language: ['c', 'cpp'])
  add_project_arguments('-DIPV6_MULTICAST_ALL=29', '-DUDP_SEGMENT=103', '-DUDP_GRO=104', language: 'cpp')
endif
fmt = dependency('fmt')
spdlog = dependency('spdlog')
tomlplusplus = dependency('tomlplusplus', required: false, allow_fallback: true)
if not tomlplusplus.found()
  # Its headers are enough, and conda-forge has only those.
  cpp.has_header('toml++/toml.h', required: true)
endif
json = dependency('nlohmann_json')
curl = dependency('libcurl', version: '>=7.76', required: get_option('etcd'))
crypto = dependency('libcrypto', version: '>=3.0')
zlib = dependency('zlib')
zstd = dependency('libzstd', version: '>=1.4')
ipsec_mb = cpp.find_library('IPSec_MB', has_headers: 'intel-ipsec-mb.h', required: get_option('ipsec_mb').require(is_x86))
if not ipsec_mb.found()
  add_project_arguments('-DBOWLINE_OPENSSL_GCM', language: 'cpp')
endif
isal = dependency('libisal')
prometheus = dependency('prometheus-cpp-pull', required: get_option('metrics'))
# Where prometheus-cpp contains its HTTP server, it need not install that server's header.
if prometheus.found() and not (cpp.has_header('prometheus/civetweb.h', dependencies: prometheus)
    or cpp.has_header('civetweb.h', dependencies: prometheus, required: get_option('metrics')))
  prometheus = dependency('', required: false)
endif
python_headers = dependency('python3', version: '>=3.10', method: 'pkg-config', include_type: 'system',
  required: get_option('python').disable_auto_if(meson.is_subproject()))

# What is left out although no option says so. ./run shows missing.txt, and looks again while it is not empty.
missing = []
foreach name, feature : {
  'dpdk': [dpdk, 'This build has only the devices udp and host. The others need DPDK 22.11 or later, libbpf, libxdp and clang.'],
  'etcd': [curl, 'This build cannot use etcd, which needs libcurl 7.76 or later.'],
  'metrics': [prometheus, 'This build has no endpoint for Prometheus, which needs prometheus-cpp and civetweb.h.'],
}
  if feature[0].found()
    add_project_arguments('-DBOWLINE_' + name.to_upper(), language: ['c', 'cpp'])
  elif get_option(name).auto()
    missing += feature[1]
  endif
endforeach
if not python_headers.found() and get_option('python').auto() and not meson.is_subproject()
  missing += 'This build has no extension module for the Python package, which needs the headers of Python 3.10 or later.'
endif

has_command = get_option('command').enabled() or (get_option('command').auto() and not meson.is_subproject())
has_tests = has_command and get_option('tests')
if has_tests
  gtest = dependency('gtest_main', required: false)
  gmock = dependency('gmock', required: false)
  rapidcheck = cpp.find_library('rapidcheck', required: false)
  has_tests = gtest.found() and gmock.found() and rapidcheck.found() and cpp.has_header('asio/version.hpp')
  missing += has_tests ? [] : ['This build has no tests, which need GoogleTest, GoogleMock, RapidCheck and Asio.']
endif
configure_file(output: 'missing.txt', capture: true,
  command: ['sh', '-c', 'for line; do echo "$line"; done', 'sh', missing])
foreach sentence : missing
  warning(sentence)
endforeach

subdir('include')
subdir('os')
subdir('protocol')
subdir('journal')
subdir('dataplane')
subdir('control')
subdir('topics')
subdir('python')
subdir('engine')
subdir('sim')
subdir('testing')
subdir('packaging')

if not has_command
  subdir_done()
endif

cli11 = dependency('CLI11')
# Its compile flags only define macros that C++ compilers imply, and would need another precompiled header.
ncurses = dependency('ncurses').partial_dependency(link_args: true, links: true)

subdir('bench/command')
subdir('bench/tick_to_trade')
subdir('tools')
subdir('bench')
subdir('service')
subdir('examples')

install_data('hugepage-setup/hugepage-setup', install_dir: get_option('sbindir'))
configure_file(input: 'hugepage-setup/hugepage-setup.8.in', output: 'hugepage-setup.8',
  configuration: {'version': meson.project_version()},
  install_dir: get_option('mandir') / 'man8')
install_data('README.md', 'CHANGELOG.md', install_dir: docdir)
install_subdir('docs', install_dir: docdir)
install_subdir('examples', install_dir: docdir, exclude_files: ['meson.build', 'desk/.gitignore'],
  exclude_directories: ['desk/journals', 'desk/keys'])
# What the pages link to and the examples need, in the same places as in the source tree.
install_subdir('tests/scenarios', install_dir: docdir / 'tests')
install_subdir('rust', install_dir: docdir, exclude_directories: ['target'], exclude_files: ['Cargo.lock'])
install_data('monitoring/alerts.yml', run_command('tools/tasks/linked_files.py', check: true).stdout().split(),
  install_dir: docdir, preserve_path: true)
install_data('monitoring/alerts.yml', 'monitoring/dashboard.json',
  install_dir: get_option('datadir') / 'bowline' / 'monitoring')
# Where Wireshark and tshark look for dissectors.
install_data('wireshark/bowline.lua', install_dir: get_option('libdir') / 'wireshark' / 'plugins')

# Takes the place of tests that this build cannot have. Its argument is the reason.
left_out = find_program('tests/left_out.sh')
if has_tests
  subdir('tests')
elif get_option('tests')
  test('all', left_out, args: 'needs GoogleTest, GoogleMock, RapidCheck and Asio', suite: 'unit')
endif
