#!/usr/bin/env bash
# Follows docs/learn/SYMBOLS.md, and the reference's example of conflation: runs their commands and checks the output.
"$(dirname "$0")/../topics/topics_page.sh" ../reference/details/TOPICS.md "Gaps in conflation" || exit
exec "$(dirname "$0")/../topics/topics_page.sh" SYMBOLS.md
