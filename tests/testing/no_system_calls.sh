#!/usr/bin/env bash
# A world starts no thread, opens nothing, never sleeps and takes no randomness. Usage: no_system_calls.sh QUIET-MINUTE
set -euo pipefail
calls=$(strace --follow-forks "$1" 2>&1 >/dev/null | sed -n '/the world begins/,/a simulated minute/ s/(.*//p' | sort -u)
echo "$calls"
grep -qx mmap <<<"$calls"
# Memory, the program's own output and figures, the wake-up of std::call_once, the handler for aborts, and the thread's id and CPUs.
others=$(grep -vxE 'brk|mmap|munmap|mremap|madvise|write|getrusage|clock_gettime|futex|rt_sigaction|gettid|sched_getaffinity' <<<"$calls" || true)
[[ -z $others ]] || { echo "unexpected system calls: $others" && exit 1; }
