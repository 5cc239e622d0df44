#!/usr/bin/env bash
# An ingest recovers a lossy feed from Nassau, an independent implementation of MoldUDP64. Maven needs its registry.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/pub_sub.sh"
need_bowline
may network || leave_out "$lacking_right" # Maven needs the machine's network first
need_command mvn java javac
if [[ -z ${in_own_network:-} ]]; then
    mvn -B -q -f "$(dirname "$0")/pom.xml" dependency:build-classpath "-Dmdep.outputFile=$work/class-path" \
        >"$work/maven.err" 2>&1 || fail "Maven could not fetch Nassau"
    CLASSPATH=$(<"$work/class-path")
    export CLASSPATH
fi
enter_own_network "$@"
BOWLINE=$BOWLINE TMPDIR=$work python3 "$(dirname "$0")/nassau_test.py" "$@"
