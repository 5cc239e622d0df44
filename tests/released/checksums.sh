#!/usr/bin/env bash
# What is kept of each release has not been edited.
set -euo pipefail
for release in "$(dirname "$0")"/[0-9]*/; do
    (cd "$release" && sha256sum --quiet --check SHA256SUMS)
done
