#!/usr/bin/env bash
# Follows docs/learn/REPLICAS.md: runs its commands and checks their output.
exec "$(dirname "$0")/../topics/topics_page.sh" REPLICAS.md
