#!/bin/sh
# embed.sh OBJECT: prints a C file that holds the compiled XDP program.
set -eu
bytes=$(od -An -v -tu1 "$1")
echo '_Alignas(8) const unsigned char kBowlineXdpObject[] = {'
echo "$bytes" | sed 's/[0-9][0-9]*/&,/g'
echo '};'
echo 'const unsigned kBowlineXdpObjectBytes = sizeof(kBowlineXdpObject);'
