# A compiler and the libraries for a build without root, on any distribution: see docs/operate/INSTALL.md.
name: bowline
channels:
  - conda-forge
  - nodefaults
dependencies:
  - gxx=16
  - binutils
  - sysroot_linux-64=2.28  # the oldest glibc on which the programs run
  - meson>=1.0
  - ninja
  - pkg-config
  - python>=3.10
  - cli11=2
  - fmt=12
  - isa-l
  - libcurl
  - ncurses
  - nlohmann_json=3
  - openssl=3
  - prometheus-cpp=1
  - spdlog>=1.15  # old packages contain another version of fmt
  - tbb-devel
  - tomlplusplus=3
  - zlib
  - zstd
variables:
  PKG_CONFIG: pkg-config.bin  # the script pkg-config would also find the system's libraries
