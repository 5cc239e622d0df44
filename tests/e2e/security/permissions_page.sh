#!/usr/bin/env bash
# Follows docs/operate/PERMISSIONS.md.
exec "$(dirname "$0")/../topics/topics_page.sh" ../operate/PERMISSIONS.md
