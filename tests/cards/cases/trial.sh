# shellcheck shell=bash disable=SC2154
# The two commands of docs/operate/NIC_TRIAL.md pass, and the report describes both NICs.
# cards: e1000e

# from_page PEER CARD: becomes the page's command that has this peer. The settings are those of write_config.
from_page() {
    local words
    read -ra words < <(sed -n "/^# bowline bench --trial .*--peer $1=/ { s/^# //; s/pci:[^ ]*/pci:$2/p }" /NIC_TRIAL.md)
    exec "${words[@]}" --time 200ms --wait "${patience}s" -o packet_pool=2048 -o window=64 -o send_queue=64 \
        -o memory=32MiB -o retain_time=600s -o give_up=600s
}

# report_has COUNT PATTERN
report_has() {
    (($(grep -c "$2" bench-report/nic-trial.json) == $1))
}

step "the trial passes, and the responder exits by itself"
from_page a "$card_b" >b.log 2>&1 &
responder_pid=$!
(from_page b "$card_a")
wait "$responder_pid"

step "the report has the results and both NICs"
cat bench-report/nic-trial.json
report_has 2 '"verdict": "passed"'
report_has 5 '"rtt_ns"'
report_has 2 '"msgs_per_s"'
report_has 2 '"driver": ".*net_'
report_has 2 "\"kernel_driver\": \"$driver\""
report_has 2 "\"pci_device\": \"$(<"/sys/bus/pci/devices/$card_a/device")\""
report_has 2 '"device_rx_missed"'
