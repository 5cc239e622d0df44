#!/usr/bin/env bash
# tshark with our dissector. Newer versions silently ignore a script that root gives them, so root becomes another user
# who may open every file.
set -euo pipefail
command=(tshark -X "lua_script:$(dirname "$0")/../../wireshark/bowline.lua" "$@")
reader=(setpriv --reuid 65534 --regid 65534 --clear-groups --inh-caps +dac_override --ambient-caps +dac_override)
if "${reader[@]}" true 2>/dev/null; then
    exec "${reader[@]}" "${command[@]}"
fi
exec "${command[@]}"
