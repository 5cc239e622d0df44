#!/usr/bin/env bash
# Follows docs/learn/JOURNAL.md: runs its commands and checks their output.
exec "$(dirname "$0")/../topics/topics_page.sh" JOURNAL.md
