#!/usr/bin/env bash
# demo.sh [SCENE…]: plays the scenes of tools/demo/ with the command that $BOWLINE names. `./run demo` builds that first.
set -euo pipefail
cd "$(dirname "$0")/../.."
source tools/tasks/demo_room.sh

check_room_for_scenes
BOWLINE=${BOWLINE:-build/tools/bowline} PYTHONPATH=tools exec python3 -B -S -X utf8 -m demo "$@"
