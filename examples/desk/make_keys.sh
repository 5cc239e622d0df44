#!/bin/sh
# Creates a secret key in keys/ for each node of a configuration file, and lists the public keys in keys/public.txt.
# A node that already has a key keeps it. Usage: make_keys.sh [FILE]
set -eu

bowline=${BOWLINE:-bowline}
file=${1:-desk.toml}
names=$(sed -n "s/^[[:space:]]*name *= *[\"']\([^\"']*\)[\"'].*/\1/p" "$file")
if [ -z "$names" ]; then
    echo "make_keys.sh: $file has no line such as: name = \"feed\"" >&2
    exit 1
fi
mkdir -p keys
for name in $names; do
    [ -e "keys/$name.key" ] || "$bowline" key new "keys/$name.key" >/dev/null
done
for file in keys/*.key; do
    "$bowline" key show "$file" --name "$(basename "$file" .key)"
done >keys/public.txt.new
mv keys/public.txt.new keys/public.txt
