#!/usr/bin/env bash
# Makes FOLDER/program: see ../run.py.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
python=$(python3 -c 'import sys; print(sys.executable)')
printf '#!/usr/bin/env bash\nPYTHONPATH=%q exec %q -B %q "$@"\n' "$here/../../../python" "$python" "$here/behaviours.py" \
    >"$1/program"
chmod +x "$1/program"
