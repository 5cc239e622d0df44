# shellcheck shell=bash disable=SC2154,SC2034 # work comes from lib.sh; medium and mend are the script's
# Runs `bowline doctor` and reads its findings. Sourced after lib.sh.

# diagnose STATUS OPTIONS…: runs doctor as node a over $medium; its JSON goes to $work/report.
diagnose() {
    local expected=$1 status=0
    shift
    ("$medium" a doctor --json "$@") >"$work/report" 2>"$work/doctor.err" || status=$?
    ((status == expected)) || fail "doctor ended with $status, expected $expected: $(cat "$work/report")"
}

# finds CHECK VERDICT [REASON]: the report must have this finding, with a matching reason. Sets $mend to its fix.
finds() {
    mend=$(
        python3 -S - "$work/report" "$@" <<'END'
import json, re, sys
path, check, verdict, *reason = sys.argv[1:]
report = json.load(open(path))
found = [c for c in report["checks"] if c["check"] == check]
if not found or found[0]["verdict"] != verdict or (reason and not re.search(reason[0], found[0]["reason"])):
    sys.exit(f"expected {check}: {verdict} {reason}, found {found or report}")
print(found[0]["mend"])
END
    ) || fail "doctor has not found what is wrong"
}
