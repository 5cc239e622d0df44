#!/bin/sh
# Runs a test with a GoogleTest report file of its own, in the directory that GTEST_OUTPUT names. GoogleTest would give
# the same name to two runs of one program that overlap.

# A filter that has gone stale fails the test, since GoogleTest would pass.
case " $* " in
    *" --gtest_filter="*) python3 -S "$(dirname "$0")/gtest_filter.py" "$@" || exit 1 ;;
esac
case ${1##*/} in
    python* | *.py | *.sh) unset GTEST_OUTPUT ;; # a script judges the programs that it starts, which may fail on purpose
    *) GTEST_OUTPUT=$GTEST_OUTPUT${1##*/}_$$.json ;;
esac
# More negative patterns, for the whole stage. The last filter among the arguments counts, and else the variable.
if [ -n "${BOWLINE_CASES_LEFT_OUT:-}" ]; then
    export GTEST_FILTER="-$BOWLINE_CASES_LEFT_OUT"
    for word; do
        case $word in
            --gtest_filter=*-*) set -- "$@" "$word:$BOWLINE_CASES_LEFT_OUT" ;;
            --gtest_filter=*) set -- "$@" "$word-$BOWLINE_CASES_LEFT_OUT" ;;
        esac
    done
fi
exec "$@"
