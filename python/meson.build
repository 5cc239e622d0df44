# The package's extension module. It uses only Python's stable ABI, so one file serves every version from 3.10 on.
# bowline/_extension.py looks for it here, and where it is installed.
python_module = []
if python_headers.found()
  python_module = shared_module('_native',
    files('native/conflation.cpp', 'native/inbox.cpp', 'native/intake.cpp', 'native/items.cpp', 'native/lane.cpp',
      'native/lane_type.cpp', 'native/library.cpp', 'native/module.cpp', 'native/reader.cpp', 'native/sending.cpp',
      'native/watched_list.cpp'),
    name_prefix: '',
    name_suffix: 'abi3.so',
    include_directories: public_include,
    cpp_args: layer_paths['python'] + '-DPy_LIMITED_API=0x030A0000',
    implicit_include_directories: false,
    gnu_symbol_visibility: 'inlineshidden',
    override_options: hot,
    dependencies: python_headers.partial_dependency(compile_args: true, includes: true),
    install_dir: get_option('libdir') / 'bowline',
    install: true)
endif
