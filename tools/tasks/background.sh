# shellcheck shell=bash
# Named background jobs that end with the script. Sourced by the tasks, which call end_jobs on exit.

declare -A job_pids=() job_niceness=()

# start_job NAME NICENESS COMMAND…: each job has a session of its own, so that it can be ended as a whole. Where the
# kernel shares the CPUs between sessions first (autogroups), only the session's niceness counts.
start_job() {
    # Only root can take a process's niceness back.
    local niceness=$((EUID == 0 || $2 < 5 ? $2 : 5))
    # shellcheck disable=SC2016 # expanded by the inner shell
    setsid env --default-signal=INT,QUIT sh -c '
        [ "$0" = 0 ] || { echo "$0" >/proc/self/autogroup; } 2>/dev/null
        exec nice -n "$@"' "$2" "$niceness" "${@:3}" </dev/null &
    job_pids[$1]=$!
    job_niceness[$1]=$niceness
}

# nice_threads_of SESSION: prints those that are nicer than this script.
nice_threads_of() {
    { cat /proc/[0-9]*/task/*/stat || true; } |
        awk -v session="$1" -v ours="$(nice)" '{ pid = $1; sub(/^.*\) /, ""); if ($4 == session && $17 > ours) print pid }'
}

# hurry PID: ends a job's niceness, or other people's work could starve it while we wait.
hurry() {
    local pids=''
    # A job that has just started is not nice yet.
    while kill -0 "$1" && pids=$(nice_threads_of "$1") && [[ -z $pids ]]; do
        sleep 0.1
    done
    # shellcheck disable=SC2086 # a list of words
    renice --priority "$(nice)" --pid $pids || true
    # The kernel takes ten such requests a second from users other than root.
    for _ in 1 2 3; do
        ! echo 0 >"/proc/$1/autogroup" || break
        sleep 0.1
    done
}

# await_job NAME: returns its status.
await_job() {
    local status=0
    [[ ${job_niceness[$1]} == 0 ]] || hurry "${job_pids[$1]}" &>/dev/null
    wait "${job_pids[$1]}" || status=$?
    unset "job_pids[$1]"
    return "$status"
}

# Gives the jobs ten seconds to clean up.
end_jobs() {
    local pid deadline=$((SECONDS + 10))
    for pid in "${job_pids[@]}"; do
        kill -TERM -- "-$pid" 2>/dev/null || true
    done
    for pid in "${job_pids[@]}"; do
        while kill -0 -- "-$pid" 2>/dev/null && ((SECONDS < deadline)); do
            sleep 0.05
        done
        kill -KILL -- "-$pid" 2>/dev/null || true
    done
    job_pids=()
}
