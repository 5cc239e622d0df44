#!/usr/bin/env bash
# Whoever is refused a key file can follow the advice and then use it.
source "$(dirname "$0")/../helpers/lib.sh"
need_bowline
need_rights users
need_command setpriv

user=24101
key=$work/key
chmod 755 "$work"
"$BOWLINE" key new "$key" >/dev/null
# The user may be unable to enter the folder of the build, but can run the command through a descriptor.
show_as() { setpriv --reuid "$1" --regid "$1" --groups 24102 /proc/self/fd/9 key show "$key" 9<"$BOWLINE" 2>&1; }

# follow OWNER:GROUP MODE WHO_ASKS: afterwards the asker and the user can both read the key.
follow() {
    local said command argument
    chown "$1" "$key"
    chmod "$2" "$key"
    said=$(show_as "$3") && fail "a key of $1 with mode $2 is taken"
    while read -r command argument; do
        "$command" "$argument" "$key"
    done < <(grep -oE 'ch(mod|own) [0-9]+' <<<"$said")
    { show_as "$3" && show_as $user; } >/dev/null || fail "a key of $1 with mode $2 is of no use after: $said"
}

for mode in 644 660 600 777; do
    for owner in 0:$user 0:24102 0:0 24103:$user; do
        follow "$owner" $mode $user
    done
done
follow $user:$user 644 $user
follow $user:$user 200 $user
follow 0:$user 644 0
follow $user:$user 644 0
