#!/usr/bin/env bash
# The library as g++ has compiled it for arm64, without DPDK.
set -euo pipefail
cd "$(dirname "$0")/../../build-arm64-small/tests"
unset LD_LIBRARY_PATH # meson names the library of build-arm64 there
os/os-tests --gtest_filter='Processor.*'
engine/c-api-test
engine/c-topic-test
