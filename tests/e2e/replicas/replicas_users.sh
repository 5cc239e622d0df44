#!/usr/bin/env bash
# Replicas of two users in one host group, whose directory is set up as docs/operate/HOST.md says.
source "$(dirname "$0")/../helpers/lib.sh"
need_bowline
need_rights users
need_command setpriv
declare -A users=([r1]=60101 [r2]=60102)
traders=60100
records=$work/group/replica-records

chmod 755 "$work"
cp "$BOWLINE" "$work/bowline" # the build may be in a private directory
install -d -m 770 -g "$traders" "$work/group"

as_its_user() {
    umask 077
    exec setpriv --reuid "${users[$1]}" --regid "${users[$1]}" --groups "$traders" env -u TMPDIR "$work/bowline" "${@:2}"
}
replica() {
    install -d -m 700 -o "${users[$1]}" "$work/$1"
    start "$1" as_its_user "$1" node --json --name "$1" --device "host:$work/group" -o "journal=$work/$1/journal" \
        -o replicas=orders=r1,r2 -o "control_socket=$work/$1/socket"
}
# shows NODE REGEX: whether its answer to `replicas` matches.
shows() {
    [[ $("$BOWLINE" ctl --socket "$work/$1/socket" replicas --json 2>&1) =~ $2 ]]
}
await_health() {
    local name
    for name in r1 r2; do
        wait_for 60 "$name to be healthy" shows "$name" '"error":null.*"up":true,"in_sync":true.*"up":true,"in_sync":true'
    done
}

step "each takes over from the other"
replica r1
replica r2
for turn in r1:r2 r2:r1; do
    await_health
    kill_hard "${turn%:*}"
    wait_for 60 "${turn#*:} to lead" shows "${turn#*:}" "\"leader\":\"${turn#*:}\""
    replica "${turn%:*}"
done
await_health

step "a replica that may only read the record says so"
chown -R 0 "$records"
chmod -R g-w "$records"
wait_for 60 "the error" shows r2 "cannot write $records.*as root, give"

step "the owner mends the permissions that Bowline 0.4.0 has left"
chown -R "${users[r1]}:${users[r1]}" "$records"
chmod -R go+rX "$records"
await_health
kill_hard r1
wait_for 60 "r2 to lead" shows r2 '"leader":"r2"'
