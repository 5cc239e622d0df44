# The promise up to the handler, between two processes, through the shared library.
partner = executable('partner', 'partner.cpp',
  link_with: shared_lib,
  include_directories: [public_include, include_directories('../../..')],
  override_options: ['optimization=0'],
  implicit_include_directories: false)
with_partner = {
  'link_with': shared_lib,
  'dependencies': [gtest, threads],
  'cpp_args': '-DBOWLINE_PARTNER="' + partner.full_path() + '"',
  'implicit_include_directories': false,
}
runs = {'suite': api_suites, 'timeout': 300, 'depends': partner}

test('promise', executable('promise-tests',
  files('answer_test.cpp', 'break_test.cpp', 'c_test.cpp', 'handler_test.cpp', 'log_test.cpp', 'reload_test.cpp',
    'sending_test.cpp', 'waiting_test.cpp'),
  include_directories: [public_include, include_directories('../../..')],
  override_options: unoptimized,
  kwargs: with_partner),
  args: omits_variants ? '--gtest_filter=-Modes/Promise.*/Dedicated:Modes/Answering.*/Dedicated' : [],
  kwargs: runs)

if not has_history
  test('promise-released', left_out, args: why_no_history, suite: api_suites)
  # Only for clang-tidy, which must find every source in some target.
  executable('promise-released', 'released_headers_test.cpp', build_by_default: false,
    include_directories: [public_include, include_directories('../../..')], kwargs: with_partner)
  subdir_done()
endif

# The released Config has another ABI tag, so the sanitizer would take its log callback for a function of another type.
released_args = is_sanitized ? cpp.get_supported_arguments('-fno-sanitize=function') : []
# The library tells a handler's calls from later ones by their stack frames, and inlining changes those.
foreach optimization : ['0', '1']
  name = 'promise-released-O' + optimization
  test(name, executable(name, 'released_headers_test.cpp',
    include_directories: include_directories('../../released/0.2.0/include', '../../..'),
    override_options: ['optimization=' + optimization],
    kwargs: with_partner + {'cpp_args': [with_partner['cpp_args'], released_args]}),
    kwargs: runs + (optimization == '0' ? {} : {'suite': api_suites + 'slow'}))
endforeach
