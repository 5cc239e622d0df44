#!/usr/bin/env bash
# Release 0.5.0, which is built from the history, reads the topic and the journal of an ingest that has gaps and restarts.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/release.sh"
need_bowline

with_library=yes build_release 068af87d -Ddpdk=disabled -Dmetrics=disabled
library=$(dirname "$BOWLINE")/../engine/libbowline.so.1
BOWLINE=$BOWLINE OLD_BOWLINE=$OLD_BOWLINE BOWLINE_LIBRARY=$library PYTHONPATH=$source_root/python TMPDIR=$work \
    python3 -B "$source_root/tests/python/ingest_test.py" Ingest.test_a_release_gets_the_same_messages_and_numbers
