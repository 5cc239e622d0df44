# shellcheck shell=bash disable=SC2154 # work and source_root come from lib.sh
# Follows a page of the manual with console_page.py, as far as this process may. Sourced after lib.sh.

# follow_page PAGE [HEADING]: its nodes meet no others. The commands for root need the right `network`, and ${also_needs:-}.
follow_page() {
    local follow=(python3 -B "$source_root/tests/e2e/helpers/console_page.py")
    local -x BOWLINE_RUN_DIR=$work/.run
    mkdir -p "$BOWLINE_RUN_DIR/bowline-host/default"
    if may network ${also_needs:+"$also_needs"}; then
        unshare --mount --net sh -c 'mount -t tmpfs -o mode=755 tmpfs /run && ip link set lo up && exec "$@"' sh "${follow[@]}" "$@"
    else
        "${follow[@]}" --unprivileged "$lacking_right" "$@"
    fi
}
