#!/usr/bin/env bash
# Builds and runs the Tokio example. Tokio comes from Cargo's registry.
source "$(dirname "$0")/../../e2e/helpers/lib.sh"
source "$(dirname "$0")/cargo.sh"
need_command cargo clippy-driver
enter_copy "$work"

step "more questions at once than one poll delivers"
# This runs clippy on the example while it builds it, so Tokio is compiled only once.
CLIPPY_ARGS=-Dwarnings RUSTC_WORKSPACE_WRAPPER=clippy-driver cargo build --quiet --manifest-path examples/rust_tokio/Cargo.toml
export DEVICE=host:$work/host
start quotes "$work/target/debug/bowline-tokio-example" quotes
python() { PYTHONPATH=$source_root/python python3 -B -c "import bowline, os; $1"; }
python 'engine = bowline.Engine(name="visitor", device=os.environ["DEVICE"], control_socket="none")
engine.peer("quotes").send(b"not from the desk")
assert engine.peer("quotes").flush(60)'
mapfile -t symbols < <(seq 20000)
start desk "$work/target/debug/bowline-tokio-example" desk "${symbols[@]}"
finish_ok desk 60
finish_ok quotes 60
sort -n "$work/desk.out" | cmp - <(printf '%s 101.25\n' "${symbols[@]}") || fail "not every task has got its answer"

step "a desk that reads no answers is back-pressured, and later gets them all"
start quotes "$work/target/debug/bowline-tokio-example" quotes
python 'engine = bowline.Engine(name="desk", device=os.environ["DEVICE"], control_socket="none")
quotes = engine.peer("quotes")
while not quotes.status().up:
    engine.poll(0.1)
try:
    while quotes.send(b"x" * 10000, timeout=1) < 30000:
        pass
    raise SystemExit("300 MB of questions were taken")
except bowline.BackPressured:
    while quotes.status().delivered < quotes.status().sent:
        assert engine.poll(60)'
finish_ok quotes 60
