#!/usr/bin/env bash
# An ingest recovers a lossy feed from Nassau, an independent implementation of MoldUDP64. Maven needs its registry.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/pub_sub.sh"
need_bowline
need_root "a network namespace"
need_command mvn java javac
version=1.0.0
export CLASSPATH=$build_root/nassau/nassau-core-$version.jar
if [[ ! -f $CLASSPATH ]]; then
    mvn -B -q dependency:copy "-Dartifact=com.paritytrading.nassau:nassau-core:$version" \
        "-DoutputDirectory=${CLASSPATH%/*}" >"$work/maven.err" 2>&1 || fail "Maven could not fetch Nassau"
fi
enter_own_network "$@"
BOWLINE=$BOWLINE TMPDIR=$work python3 "$(dirname "$0")/nassau_test.py" "$@"
