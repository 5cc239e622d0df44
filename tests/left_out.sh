#!/bin/sh
# Takes the place of tests that a build cannot have, so that the summary names them. Usage: left_out.sh REASON
echo "left out: $1"
exit 77
