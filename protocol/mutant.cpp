#include "protocol/mutant.hpp"

#include <array>
#include <cstddef>

namespace bowline::protocol {

const char* name_of(Mutant mutant) {
    static constexpr std::array names = {
        "none",
        "r1_ack_discarded",
        "r1_ack_over_gap",
        "r1_ack_before_ring",
        "r2_reopen_same_conn",
        "r2_take_lower_conn",
        "r3_guess_first",
        "r3_say_first_once",
        "r4_any_conn_ack",
        "r4_any_tag",
        "r4_any_close",
        "r4_close_acks_any_stream",
        "r5_no_tombstone",
        "r5_dirty_taken_clean",
        "r5_sacked_is_done",
        "r5_memory_by_tag",
        "r6_never_ask",
        "r6_admit_excluded",
        "r6_ask_always",
        "r7_same_conn",
        "r7_first_is_nxt",
        "r7_obey_stale",
        "r8_replay",
        "r8_dead_comes_up",
        "r8_reset_waits",
        "r8_silent_restart",
        "r9_no_timeout",
        "r9_one_gap",
        "r9_probe_hides_loss",
        "r9_probe_counts_ack_delay",
        "r9_probe_never_wary",
        "r9_reply_waits_for_timer",
        "r9_probe_before_ack_is_due",
        "r9_early_probe_is_last",
        "r9_timer_before_backlog",
        "r9_sack_for_every_packet",
        "r9_widen_per_packet",
        "r9_never_give_up",
        "r9_any_ack_is_progress",
        "r10_no_window_bound",
        "r11_nonce_reused",
        "r11_header_left_out",
        "r11_no_replay_window",
        "r11_downgrade_taken",
        "r11_old_key_kept",
        "r11_replayed_init_taken",
        "r11_stamp_forgotten",
        "r11_greets_twice",
        "r11_sends_after_jump",
        "greeted_in_one_family",
        "own_wait_is_congestion",
        "host_loss_waits",
        "host_loss_forgets",
        "host_loss_overtakes",
        "host_rubbish_stays",
        "host_heartbeats_apart",
        "members_obey_source",
        "members_oldest_wins",
        "members_move_in_use",
        "members_revoked_stays",
        "members_withdrawn_listed",
        "members_share_key",
    };
    static_assert(names.size() == static_cast<std::size_t>(Mutant::count));
    return names[static_cast<std::size_t>(mutant)];
}

}  // namespace bowline::protocol
