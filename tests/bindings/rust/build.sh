#!/usr/bin/env bash
# Makes FOLDER/program: see ../run.py.
set -euo pipefail
source "$(dirname "$0")/cargo.sh"
enter_copy "$1"
cargo build --quiet --offline --manifest-path tests/bindings/rust/Cargo.toml
printf '#!/usr/bin/env bash\nLD_LIBRARY_PATH=%q exec %q "$@"\n' "$BOWLINE_LIB_DIR" \
    "$1/target/${CARGO_BUILD_TARGET:-.}/debug/bowline-behaviours" >"$1/program"
chmod +x "$1/program"
