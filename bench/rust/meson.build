# compare_rust.py builds this, and the Rust program beside it. Both use the shared library.
executable('round-trip', 'round_trip.cpp',
  link_with: shared_lib,
  include_directories: public_include,
  build_by_default: false,
  implicit_include_directories: false)
