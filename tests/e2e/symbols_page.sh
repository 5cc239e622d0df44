#!/usr/bin/env bash
# Follows docs/learn/SYMBOLS.md: runs its commands and checks their output.
exec "$(dirname "$0")/topics_page.sh" SYMBOLS.md
