#pragma once

#include <cstdint>
#include <string_view>

#include "protocol/mutant.hpp"
#include "protocol/named_enum.hpp"

namespace bowline::protocol {

// clang-format off
/// All mutants. Only code that chooses one includes this list, so a new entry recompiles little. A test checks that the
/// simulation catches each one.
BOWLINE_NAMED_ENUM(Mutant, std::uint16_t,
    none,
    // R1: admit, then acknowledge
    r1_ack_discarded,    ///< JGRP-126: data without a window is dropped but acknowledged
    r1_ack_over_gap,     ///< the cumulative ack covers out-of-order packets
    r1_ack_before_ring,  ///< a packet that does not fit in the window is acknowledged
    // R2: a conn-id opens one window
    r2_reopen_same_conn,  ///< a closed conn-id reopens its window
    r2_take_lower_conn,   ///< an earlier connection reopens a window
    // R3: the first seqno is explicit
    r3_guess_first,     ///< JGRP-348: the window opens at the first packet seen
    r3_say_first_once,  ///< only a connection's first packet carries the first seqno
    // R4: an ack is bound to what it acknowledges
    r4_any_conn_ack,           ///< JGRP-1873: an ack for an earlier connection is accepted
    r4_any_tag,                ///< a packet is accepted by slot, ignoring its tag
    r4_any_close,              ///< a CLOSE ends the open connections, even if it names others
    r4_close_acks_any_stream,  ///< a farewell acknowledges with the rcv_nxt of an earlier stream
    // R5: closing forgets nothing
    r5_no_tombstone,       ///< a closed window's rcv_nxt and conn-id are forgotten
    r5_dirty_taken_clean,  ///< memory that was dropped dirty is not flagged as such
    r5_sacked_is_done,     ///< SACKed packets are not retransmitted after the receiver drops them
    r5_memory_by_tag,      ///< every handshake forgets the stream
    r5_stale_greeting,     ///< a greeting that was written before the first data makes the sender abandon messages
    // R6: no window, no ack: ask
    r6_never_ask,       ///< the receiver never asks for the first seqno
    r6_admit_excluded,  ///< data from an out-of-view peer is admitted
    r6_ask_always,      ///< each packet without a window is answered
    // R7: rotation
    r7_same_conn,     ///< rotation keeps the conn-id
    r7_first_is_nxt,  ///< the new connection begins at snd_nxt
    r7_obey_stale,    ///< NEED_FIRST for an earlier conn-id also rotates
    // R8: restarts
    r8_replay,          ///< unacknowledged data is sent to the new incarnation
    r8_dead_comes_up,   ///< a restarted peer is readmitted under its old association first
    r8_reset_waits,     ///< a lost HELLO_ACK waits for its timer, even after a RESET
    r8_silent_restart,  ///< unacknowledged data is dropped without a report
    r8_stop_half_open,  ///< a stopping node does not wait for a handshake that it has answered
    r8_never_returns,   ///< a replaced process is refused even when its successor is gone
    r8_return_untold,   ///< a replaced process is not told that its stream was dropped
    r8_return_certain,  ///< it does not report the messages that were acknowledged and not handled
    // R9: deadlines
    r9_no_timeout,               ///< no retransmission timeout and no tail probe
    r9_one_gap,                  ///< only one gap is repaired per round trip
    r9_probe_hides_loss,         ///< a loss that a tail probe repairs counts as none
    r9_probe_counts_ack_delay,   ///< a tail probe waits for the ack delay three times
    r9_probe_never_wary,         ///< needless tail probes do not make the next ones wait longer
    r9_reply_waits_for_timer,    ///< a lost reply waits for its own tail probe, although the request has been repeated
    r9_probe_before_ack_is_due,  ///< a duplicate draws an early probe while the peer may still be delaying its ack
    r9_early_probe_is_last,      ///< no timed tail probe follows an early one
    r9_timer_before_backlog,     ///< a timer fires while acks wait in the device
    r9_sack_for_every_packet,    ///< each packet behind a gap gets an ack of its own
    r9_widen_per_packet,         ///< the reordering window grows with every spurious retransmission
    r9_timeout_is_final,         ///< what has timed out is repeated, although acks show that it is only late
    r9_timeout_repeats_many,     ///< a timeout repeats all that the congestion window allows, before any ack
    r9_backoff_outlasts_outage,  ///< a sender that hears its peer again still waits for its backed-off timeout
    r9_inbox_awaits_bell,        ///< messages that found no room stay in the inbox until the application sends again
    r9_channel_awaits_beat,      ///< a multicast channel whose window has opened sends only at its next heartbeat
    r9_never_give_up,            ///< the give-up time is ignored
    r9_any_ack_is_progress,      ///< any ack resets the give-up time, even if no data gets through
    r9_own_pause_counts,         ///< a node gives up after a pause of its own
    // R10: bounds
    r10_no_window_bound,  ///< both sender and receiver ignore the receive window
    // R11: only what is authenticated counts
    r11_nonce_reused,         ///< a retransmission does not get a fresh counter
    r11_header_left_out,      ///< the authentication tag does not cover the header
    r11_no_replay_window,     ///< a copy of a packet is accepted again
    r11_downgrade_taken,      ///< a secured node accepts plain packets
    r11_old_key_kept,         ///< a replaced session goes on receiving
    r11_replayed_init_taken,  ///< an INIT is answered whatever its ticket
    r11_stamp_forgotten,      ///< the stamp in a RESPONSE is ignored, so its sender's earlier INITs look new
    r11_greets_twice,         ///< an unsent HELLO does not give way to the one that comes with the keys
    r11_sends_after_jump,     ///< a session goes on sending after a jump of the clocks
    // R12: handled, or reported
    r12_acked_is_handled,         ///< an acknowledged message counts as handled
    r12_progress_untold,          ///< a receiver that catches up does not say so
    r12_early_reply_confirms,     ///< a reply that leaves inside the handler says that its batch is handled
    r12_heartbeat_tells_nothing,  ///< a lost word of progress is never repeated
    r12_any_stream,               ///< the progress in a dead sender's stream is told to its successor
    r12_send_overtakes_report,    ///< `on_undelivered = hold` lets a send through before the report is polled
    r12_death_is_certain,         ///< what a dead receiver had not confirmed is reported as undelivered
    r12_any_farewell_is_final,    ///< a farewell says where the application stopped, although it reads on
    r12_dead_waits_for_ever,      ///< unhandled messages of a peer that never returns are not reported
    r12_throw_drops_batch,        ///< what follows a throwing handler in its batch counts as handled
    r12_stops_before_hello,       ///< a stop does not wait for messages whose peer has not been met yet
    // R13: withdrawal
    r13_withdraws_sent,        ///< a message that has left can be withdrawn
    r13_withdrawn_leaves,      ///< a withdrawn message leaves if it shares a packet with an earlier one
    r13_skips_before_ack,      ///< the stream passes a withdrawn message while earlier ones are unacknowledged
    r13_no_seqno_skipped,      ///< the stream passes a withdrawn message without a jump in the seqnos
    r13_forces_closed_window,  ///< the stream passes a withdrawn message, and so sends one, into a closed window
    r13_reported_again,        ///< a later report includes withdrawn messages
    r13_never_expires,         ///< `expire_after` is ignored
    // Addresses
    greeted_in_one_family,      ///< a node with two addresses takes handshakes only at the first
    peer_by_ip_alone,           ///< of several peers at one IP address, the first gets the handshakes of all
    lone_peer_needs_its_port,   ///< a peer that is alone at its IP address is refused from another source port
    source_left_to_kernel,      ///< a node on a wildcard greets and answers from the address that the kernel prefers
    source_follows_any_hello,   ///< a HELLO that proves nothing moves the source address of a peer that is up
    source_outlives_peer,       ///< the address that a peer has asked stays in use while the peer is down
    named_peer_stays_if_heard,  ///< a peer keeps an address of its host name at which no handshake has completed
    // Nodes with the setting `advertise`
    published_peer_by_address,     ///< a greeting from such a node is taken only from the address that it advertises
    published_node_trusts_source,  ///< such a node takes greetings only from its peers' addresses
    published_keys_by_address,     ///< a key message is tried only with the key of the peer at its source address
    published_tag_by_address,      ///< an unknown tag from such a node gets a RESET only if its address is known
    published_reset_by_address,    ///< a RESET from such a node counts only if its address is known
    // Receive timestamps
    own_wait_is_congestion,  ///< the time that an ack lay in our own device counts as delay of the path
    // Swift with `swift_queue_delay`
    swift_spike_is_queue,    ///< one late ack shrinks the window
    swift_path_never_grows,  ///< the least delay is kept although the path has become longer
    swift_timeout_lasts,     ///< the window does not come back quickly after a timeout
    swift_latecomer_stays,   ///< a new flow takes the queue that it has found for the path's own delay
    // Shared memory (docs/operate/HOST.md)
    host_loss_waits,        ///< a dead neighbour stays in view until it has been silent for long enough
    host_loss_forgets,      ///< a lost link is taken for proof that the neighbour's stream has ended
    host_loss_overtakes,    ///< a link is dropped before the neighbour's last packets are read
    host_rubbish_stays,     ///< a ring with rubbish in it is kept
    host_heartbeats_apart,  ///< each neighbour gets its heartbeat at a time of its own
    // R14: logs
    log_any_tag,             ///< records are admitted under an association that has ended
    log_any_conn_cursor,     ///< an earlier connection's cursor acknowledges
    log_admits_unsaid,       ///< the application sees a record before the cursor says so
    log_consumed_unread,     ///< the cursor frees records that the application has not read
    log_reclaims_refused,    ///< the writer reuses records that were passed over and not admitted
    log_refusal_unseen,      ///< the writer does not notice that its records are passed over
    log_any_end_is_death,    ///< the cursor of a reader that has only hung up counts as final
    log_unmapped_early,      ///< a log is let go while a window or a ring points into it
    log_stale_word_stays,    ///< an earlier lap's bytes are left where they look like the next record
    log_rubbish_stays,       ///< a log with a destroyed record word is kept
    log_withdrawn_leaves,    ///< a withdrawn message is published with its record
    log_withdrawn_asks_no_ack,  ///< a stream that waits at a withdrawn message does not ask the reader for an ack
    log_closed_asks_no_ack,     ///< nor does one that waits there only for a closed window
    log_withdrawn_awaits_look,  ///< a withdrawn message that may be passed holds its stream until the next timed look
    log_wish_unanswered,     ///< a reader sends no ack when it has made the room that the writer has wished for
    log_late_wish_waits,     ///< a writer whose wish comes after the reader has finished waits for its timed look
    log_wish_answered_once,  ///< a wish whose answer has ended with a connection gets no other
    log_zero_cursor_ignored,  ///< a cursor whose position and limit have both wrapped to 0 counts as not yet written
    log_farewell_overtakes,  ///< a farewell is acted on before its sender's last records
    log_leftovers_count,     ///< what a stop throws away moves the cursor
    // R15: each number of a topic once, or a gap
    r15_gap_untold,          ///< skipped numbers are not reported
    r15_no_floor,            ///< a subscriber that returns is handed old numbers again
    r15_epoch_ignored,       ///< a restarted publisher's log is read on at the old number
    r15_overrun_unchecked,   ///< a reader hands out what it has copied without checking that it was still there
    r15_lone_unchecked,      ///< the same on the short cut for a lone message
    r15_part_survives_gap,   ///< the pieces of a skipped message are joined with those of the next
    r15_young_log_from_now,  ///< what is published before the two ends meet is passed over
    r15_reopened_log_from_now,  ///< the same for a journal that is published again before the first start
    r15_position_forgotten,  ///< a position is lost while its publisher begins a new epoch
    r15_old_packet_taken,    ///< the stream of topics admits a packet of any age
    r15_now_is_birth,        ///< `from now` gets messages that were published before the subscription
    // R16: subscriptions are state
    r16_opens_once,             ///< a subscription is not stated again on a new stream
    r16_offers_cut_short,       ///< offers that do not fit in one poll wait for something else to happen
    r16_own_offers_end_early,   ///< a node offers itself no topic behind one that it may not offer
    r16_deferred_frame_lost,    ///< the frame at which a poll stops reading is skipped
    r16_closes_once,            ///< nor is its end
    r16_lists_once,             ///< nor is a request for the list of topics
    r16_cursor_outlives_close,  ///< the publisher sends on to a subscriber that has left
    r16_progress_revives,       ///< a late word of progress brings back a subscriber that has left
    r16_refused_once,           ///< a subscriber that has read since a refusal is not told of the next
    r16_farewell_stays,         ///< a replica that returns after its farewell is not read again
    r16_sent_to_old_peer,       ///< the stream of topics goes to a peer that has not announced it
    // R17: only the named hold
    r17_anybody_holds,      ///< every subscriber holds the publisher back
    r17_holder_overrun,     ///< the log drops what a holder has not had
    r17_holds_from_afar,    ///< a named subscriber holds before it has caught up
    r17_restart_unholds,    ///< a hold ends when its subscriber restarts
    r17_hold_never_ends,    ///< `hold_limit` is ignored
    r17_unstored_released,  ///< a subscriber reports progress that its application has not stored
    r17_stop_unholds,       ///< a stop releases messages that were not stored
    r17_busy_progress_untold,  ///< progress that has waited for a pause in the messages is forgotten
    r17_pool_unshared,      ///< topics may take the packets that messages need
    r17_no_guarantee,       ///< stopped subscribers may take all the packets of topics
    // R18: the newest of each key
    r18_overrun_skips_keys,  ///< a subscriber that has been overrun gets no snapshot
    r18_joins_without_keys,  ///< nor does one that joins
    r18_skips_waiting_keys,  ///< a snapshot ends after messages that are not in their slots yet
    // R19: a topic never waits for nothing
    r19_no_timer,           ///< the stream of topics repeats a packet only when a later one shows its loss
    r19_gap_waits,          ///< a gap is told only with the next message
    r19_worker_not_told,  ///< an inline worker that has sent all of a topic is not told of its next message
    r19_own_feed_not_told,  ///< nor is a subscription of the publisher's own node
    r19_quiet_stays_quiet,  ///< a log that its readers have stopped polling is not announced at its next message
    r19_idle_stays_idle,    ///< readers are not told that an idle topic has a message again
    r19_end_needs_window,   ///< a stopping publisher tells its last number only within the stream
    r19_shared_log_gets_no_end,   ///< a farewell tells no last number to a subscriber that shares the log
    r19_unwanted_for_ever,  ///< a peer that began without topics never gets any
    // R20: synced is on the disk
    r20_written_is_synced,     ///< what has been written counts as synced
    r20_shows_unsynced,        ///< a topic that delivers `synced` shows what has only been written
    r20_failure_ignored,       ///< a topic that is to hold takes messages after its journal has failed
    r20_refusal_forgotten,     ///< it takes a shorter message than the one that it has refused for that
    r20_stop_leaves_unsynced,  ///< a stop does not wait for the journal
    r20_removed_file_synced,   ///< messages in a file that was removed count as synced
    r20_write_puts_off_sync,   ///< each write begins the wait for the next sync anew
    r20_waiter_gets_round,     ///< a sync that somebody waits for is left to the next round
    // R21: the journal misses nothing in silence
    r21_journal_overrun,  ///< the log drops what the journal has not had
    r21_gap_unrecorded,   ///< the publisher is not told what a full journal passes over
    r21_full_is_final,    ///< a journal that has been full never tries again
    r21_damage_untold,    ///< a replay passes over damage without a gap

    r21_clock_jump_believed,  ///< a clock that jumps forward makes retention delete young messages
    r21_unsynced_no_grace,    ///< a start has no grace period if the folder's messages were never synced
    r21_closed_log_kept,      ///< retention skips the logs that have no writer
    r21_busy_is_final,        ///< a temporary error ends the writer
    r21_busy_is_gap,          ///< a replay gives up after temporary errors
    r21_bad_block_ends,       ///< an unreadable block costs all the history after it
    r21_full_refuses,         ///< a full disk refuses a new topic
    // R22: history runs into live
    r22_never_replays,       ///< a subscriber behind the memory gets a gap
    r22_replays_once,        ///< one that falls behind again after a replay gets a gap
    r22_first_is_in_memory,  ///< "the oldest" is the oldest in memory
    r22_stays_in_files,      ///< a replay never goes back to the log
    r22_joins_at_end,        ///< a replay goes back to the log at its end, and not by number
    r22_time_ignored,        ///< a subscriber that asks for a time starts at the next message
    r22_future_time_sticks,  ///< timestamps do not follow a clock that is set back
    r22_time_of_copy,        ///< a time is looked up by when a replica copied a message
    // R23: a number is reused only in a new epoch
    r23_rewind_untold,         ///< a subscriber that has had lost messages is not told
    r23_position_trusted,      ///< a position beyond the end of its epoch is taken as it is
    r23_old_epoch_from_one,    ///< a position in an earlier epoch is opened at 1
    r23_epoch_list_cut,        ///< a recorder is told only the newest epoch
    r23_only_last_epoch,       ///< a position is held against the newest epoch's start alone
    r23_unknown_epoch_untold,  ///< a position in an epoch that the journal lacks gets no rewind
    r23_rewound_to_one,        ///< a subscriber is rewound further than to where two histories part
    // The journal's files (docs/reference/JOURNAL_FORMAT.md)
    store_synced_unsynced,    ///< `synced` moves without a sync
    store_folder_unsynced,    ///< the folder is not synced after a new segment
    store_roll_unsynced,      ///< a segment is left unsynced when the next one begins
    store_recovery_unsynced,  ///< what recovery finds in the cache counts as durable
    store_cache_believed,     ///< recovery reads the cache that a failed sync has left
    store_sync_retried,       ///< PostgreSQL, 2018: a writer goes on after a failed sync
    store_torn_is_damage,     ///< etcd 5230: a torn last batch is taken for damage
    store_damage_is_torn,     ///< a damaged last batch is cut off, and its numbers are used again
    store_marks_ignored,      ///< recovery cuts below the last synced mark
    store_stale_revived,      ///< a batch behind a cut is read as part of the log
    store_crc_unchecked,      ///< NATS 7549: a batch is handed out without being verified
    store_gap_untold,         ///< Chronicle 1509: a reader passes over what it cannot read
    store_retired_untold,     ///< a reader passes over what retention has removed
    store_epoch_kept,         ///< an unclean end opens no epoch
    store_full_is_final,      ///< etcd 2819: a full disk ends the writer
    store_one_head,           ///< only one copy of the head is kept up
    // R24: one source at a time
    r24_cast_before_caught_up,  ///< a subscriber is moved to the channel while the stream still owes it messages
    r24_hole_too_short,  ///< a subscriber returns to the channel behind a message that it lacks
    r24_resumes_at_sent,        ///< the stream goes on at the channel's end, and not at the subscriber's ack
    r24_resume_overrun,         ///< a subscriber whose ack is older than the log is taken for overrun
    r24_hole_passed,            ///< a channel's packets are queued as they come
    r24_overrun_is_cast,        ///< a channel that the log has overrun goes on without a break
    r24_inbox_unordered,        ///< the packets of channel and stream are read in any order
    r24_any_packet_size,        ///< a subscriber is put on a channel whose packets are too large for it
    // R25: only what was announced
    r25_any_source,       ///< a packet of another process is taken for the publisher's
    r25_any_topic,        ///< a packet of another topic is taken for the subscribed one's
    r25_any_report,       ///< a report from before the subscriber's last move counts
    r25_casts_with_keys,  ///< a node with security uses multicast
    // R26: missing multicast implies a timer
    r26_no_beat,           ///< nothing follows a channel's last packet
    r26_no_probe,          ///< a subscriber that does not acknowledge is not asked
    r26_asks_once,         ///< a lost request or repair is not asked for again
    r26_never_falls_back,  ///< a subscriber that hears no multicast stays on the channel
    r26_never_returns,     ///< one that hears it again stays on the stream
    r26_returns_only_caught_up,  ///< it returns only when its stream has caught up
    r26_resumes_at_first_heard,  ///< a paused channel resumes for one subscriber, and leaves the others behind
    r26_shares_for_ever,  ///< a packet that several lack is repaired by multicast, however often that fails
    // R27: multicast is bounded
    r27_no_budget,       ///< a subscriber gets all the repairs that it asks for
    r27_repairs_beside_rate,  ///< repairs take `multicast_rate` in addition to first transmissions
    r27_no_repair_window,  ///< any number of repairs may be under way to a subscriber
    r27_repairs_unshared,  ///< a packet that several lack is repaired for each of them
    r27_repair_repeated,  ///< a request is answered again while its repair is under way
    r27_streams_crowd_channel,  ///< after an outage of multicast, the streams take their full windows
    r27_short_window,  ///< a channel's window does not grow with the round trip
    r27_no_pace,         ///< `multicast_rate` is ignored
    r27_slowest_holds,   ///< any subscriber closes the channel's window
    r27_holder_unpaced,  ///< the channel leaves a holder behind
    r27_asks_before_b,   ///< a packet that one line has lost is asked for without waiting for the other
    r27_delay_ignored,   ///< a packet that a probe has overtaken is asked for, however long multicast takes
    // R28: a recording is a copy
    r28_unsynced_released,       ///< a message is reported as stored before it is synced
    r28_full_releases_unsynced,  ///< the same, only when the disk is full
    r28_full_drops,              ///< a recorder that should wait for room leaves messages out
    r28_gap_not_retried,         ///< a gap that the disk has refused waits for the next message
    r28_rollback_kept,           ///< messages that were rolled back stay in the recording
    r28_restart_overwrites,      ///< a topic that starts again at 1 replaces the recorded messages
    r28_oldest_log_resumed,      ///< a restarted recorder continues the oldest log of a topic
    r28_epochs_merged,           ///< the publisher's list of epochs is ignored
    r28_log_per_attempt,         ///< each attempt to create a log may leave an empty one
    r28_group_unsynced,          ///< the logs of a group count as synced without a sync of the file system
    r28_group_draft_unsynced,    ///< a group gives new logs their names before their files are durable
    r28_closed_file_synced,      ///< a file that was closed before its sync counts as synced
    // R29: a topic goes only where the rules allow
    r29_any_rule_allows,     ///< a later rule allows what the first matching rule does not
    r29_unmatched_is_open,   ///< a topic that no rule matches is open to all
    r29_names_offered,       ///< a topic is offered to a node that may not read it
    r29_open_unchecked,      ///< an open is accepted without a look at the rules
    r29_any_publisher,       ///< a subscriber takes a topic from any publisher
    r29_reader_stays,        ///< a subscriber that has lost its permission is still served
    r29_halt_waits,          ///< it is served until its worker gets to the command that halts it
    r29_feed_stays,          ///< a publisher that has lost its permission is still read
    r29_grant_not_offered,   ///< a node that has gained the permission is not offered the topic
    r29_withdrawn_once,      ///< a withdrawal that was lost with its stream is not repeated
    r29_grant_forgets,       ///< a reader is forgotten when it is allowed again, although it has not opened again
    r29_denied_end_once,     ///< the end is not repeated to a reader that may not have heard of its denial
    r29_log_stays_lent,      ///< a node that has lost its permission keeps the shared log
    r29_restricted_is_cast,  ///< a restricted topic gets a channel
    r29_channel_stays,       ///< a channel goes on after its topic has become restricted
    r29_names_listed,        ///< a list names a topic that the asking node may not read
    r29_any_list_believed,   ///< a list keeps the topics of a node that may not publish them
    r29_replica_unchecked,   ///< a replica that the rules exclude is still sent messages
    r29_forbidden_leads,     ///< a leader that has lost its permission keeps leading
    // R30: a subscriber gets exactly its keys
    r30_filtered_is_gap,      ///< the publisher does not say that it has left numbers out for their keys
    r30_gap_is_filtered,      ///< an overrun is passed off as filtering
    r30_filtered_untold,      ///< numbers that were filtered out wait for the next wanted message
    r30_subscriber_trusts,    ///< the subscriber does not filter for itself
    r30_added_too_early,      ///< new keys count as delivered before the publisher has them
    r30_mark_at_told,         ///< they count from the last number that was told, although later ones were filtered out
    r30_mark_before_passed,   ///< the numbers that were filtered out before an addition are told only after it
    r30_mark_before_snapshot,  ///< the same for those that a snapshot has left out
    r30_keys_sent_once,       ///< a key set is not sent again on a new stream
    r30_added_again_no_value,  ///< a key that is added again while values are awaited does not get its value again
    r30_stale_initial_value,  ///< an initial value follows a newer message of its key
    r30_request_sent_once,    ///< a request for initial values that was lost with its stream is not repeated
    r30_complete_too_early,   ///< initial values are called complete before the last has been delivered
    // R31: conflation drops only what is superseded
    r31_drops_newest,            ///< conflation keeps the oldest message of a key
    r31_drops_unkeyed,           ///< it drops messages without a key
    r31_unkeyed_superseded,      ///< an overrun that takes messages without a key is not a gap
    r31_no_lag,                  ///< messages are dropped before they have waited
    r31_pass_restarts,           ///< a pass is conflated again before it is done, so that busy keys starve
    r31_oldest_restored,         ///< a restarted publisher restores the oldest message of a key
    r31_replica_forgets_values,  ///< a restarted replica does not restore the newest message of each key
    // R32: a topic ends after its last message
    r32_ends_early,          ///< the end is told before the remaining messages
    r32_waits_for_nobody,    ///< a closed topic is freed before its subscribers have finished
    r32_end_sent_once,       ///< an end that was lost with its stream is not repeated
    r32_rest_untold,         ///< what a subscriber has not had when the topic is freed is no gap
    r32_unstarted_untold,    ///< a subscriber hears nothing of a topic that was freed before it could start
    r32_gone_before_hello,   ///< a young topic is freed before the peers have said hello
    r32_stops_before_hello,  ///< the publisher of a young topic stops before the peers have said hello
    r32_stops_before_open,   ///< it stops while an open is on its way
    r32_ends_before_values,  ///< the end is told while initial values are on their way
    r32_farewell_hides_end,  ///< a publisher's end is ignored after its farewell
    r32_end_outlives_offer,  ///< an end still counts when its journal is offered again without one
    r32_declined_end_untold,  ///< the last end is not owed to a subscriber whose own rules deny it the topic
    r32_refused_end_once,    ///< the last end is not repeated to a subscriber that was refused
    r32_farewell_end_twice,  ///< the end is told again if the publisher returns after a farewell
    // R33: committing
    r33_any_epoch_acks,      ///< Aeron 2147: a position from an earlier epoch counts as an acknowledgement
    r33_foreign_acks,  ///< an acknowledgement for another leader of the same epoch counts
    r33_state_taken_for_numbers,  ///< a steady replica reads only the numbers of a status whose state has changed
    r33_joiner_not_awaited,  ///< a replica that the leader has asked to add is not waited for
    r33_unsynced_acks,       ///< a replica acknowledges what it has not synced
    // R34: changing the in-sync set
    r34_evicts_before_swap,  ///< the leader stops waiting for a follower before the record says so
    r34_never_evicts,        ///< Aeron 1601: one hung follower stops the topic
    // R35: taking over
    r35_anybody_claims,  ///< a replica that is not in sync takes over
    r35_creates_unstored,  ///< a follower creates a lost record from messages that it has only in memory
    r35_creates_alone,   ///< a leader leaves its followers out of a lost record, so none can replace it
    r35_second_winner,   ///< a record counts although another replica has led its epoch
    r35_foreign_record_counts,   ///< a record counts in another etcd cluster than the one that it was written for
    r35_foreign_revision_swaps,  ///< a swap may use a revision that was read in another etcd cluster
    // R36: following
    r36_follows_older_epoch,  ///< a follower goes back to a leader that has been replaced
    r36_follows_two_leaders,  ///< a follower goes to and fro between two leaders of one epoch
    r36_no_truncation,        ///< KIP-279: a follower keeps messages that its leader does not have
    r36_asks_once,            ///< a follower waits for ever for the answer to a request that the leader has ignored
    // R37: forgetting
    r37_copy_survives,      ///< KIP-966: a replica that has lost messages keeps the id of its copy
    r37_damage_is_gap,      ///< NATS 7549: damage becomes a gap although another replica has the messages
    r37_restore_unnoticed,  ///< a folder that was restored in place keeps the id of its copy
    r37_stop_is_crash,      ///< a stop during a change of the epoch leaves the files open
    // R38: submitting
    r38_resumes_from_commit,  ///< a new leader tells a submitter to go on before it has committed its own log
    r38_table_not_sent,       ///< NATS 6486: a new replica lacks the submitters from before retention
    r38_forgets_silently,     ///< a restarted submitter that the topic has forgotten is taken for a new one
    r38_forgotten_resends,    ///< a running submitter that the topic has forgotten sends its messages again
    r38_newcomer_doubts,      ///< one that came after the topic last forgot a name reports its messages as uncertain
    r38_summary_late,         ///< retention waits for a summary that is stored only once a minute
    r38_trims_before_start,   ///< retention removes what the summary lacks before the replica has opened its log
    r38_gap_forgets,          ///< a follower that falls behind retention does not ask for the summary
    r38_forced_loss_untold,   ///< a submitter takes the older messages of a forced leader for those of another process
    // R39: subscribing
    r39_shows_uncommitted,    ///< Aeron 1898: a follower delivers all that it has
    r39_ahead_is_rewound,     ///< a subscriber that is ahead of a replica is told of a rewind
    r39_last_replica_leaves,  ///< the last replica stops before a subscriber has moved over to it
    r39_no_leader_untold,     ///< subscribers and submitters wait for a leader in silence
    r39_deposed_untold,       ///< a replaced leader lets subscribers and submitters believe that it leads
    r39_mark_always_waits,    ///< a follower's subscribers get each message a millisecond late
    r39_plain_mixed_in,       ///< a subscriber of a replicated topic reads an ordinary one of that name
    // R40: liveness
    r40_deaf_claims,        ///< TigerBeetle 476: a replica that hears nobody replaces a healthy leader
    r40_unreachable_stays,  ///< TigerBeetle 3528: a leader that no submitter reaches stays
    r40_service_counts,     ///< such a leader stays because its own service reaches it
    // R41: committed messages are kept
    r41_repair_truncates,     ///< a repair begins by deleting all that follows the damage
    r41_truncates_committed,  ///< a follower deletes committed messages that its leader lacks
    r41_commit_forgotten,     ///< a replica that is killed forgets what it knew to be committed
    r41_lacking_claims,       ///< a replica takes over although another has committed messages that it lacks
    r41_shorter_claims,       ///< a replica takes over although it hears an in-sync one that has more
    r41_forces_empty,         ///< an empty replica lets itself be forced without the flag
    r41_forces_worse,         ///< a replica lets itself be forced although it hears a better copy
    // R42: expiry and withdrawal
    r42_orders_expired,    ///< a leader puts a message in order that has expired on its way
    r42_orders_stalled,    ///< a leader that can commit nothing goes on putting expiring messages in order
    r42_drops_at_once,     ///< a submitter reports a withdrawn message without asking the leader
    r42_passes_withdrawn,  ///< a leader reads on beyond the number at which the submitter wants it to stop
    r42_orders_on_full_disk,  ///< a leader takes expiring messages although a disk that it needs takes none
    r42_resends_withdrawn,    ///< the stream retransmits a message that has been withdrawn since
    r42_round_for_each_range,  ///< each withdrawn range holds the later messages back for one commit
    // R43: results
    r43_only_committed_count,  ///< a leader takes a result again while its first copy is not committed
    r43_cause_without_epoch,   ///< after a forced leader, the results of new messages count as repeats
    r43_cause_by_history,      ///< after a forced leader, the results of old messages count as new
    r43_hole_untold,           ///< a service goes on in silence behind results that the topic has lost
    r43_forced_forgets,        ///< a forced leader whose log lacks a service's results takes them again
    // R44: snapshots
    r44_before_results,     ///< a snapshot is stored while results of earlier messages are not committed
    r44_damage_unnoticed,   ///< a damaged snapshot is loaded
    r44_loads_unusable,     ///< a replica whose log begins after its snapshot does not wait for a silent replica
    r44_only_own,           ///< a replica loads its own snapshot although another has a newer one
    r44_retention_ignores,  ///< retention removes messages that a snapshot needs
    r44_valid_by_commit_point,  ///< a forced leader gives up the snapshots beyond its stored commit point
    r44_joins_without,          ///< a follower counts as in sync before it has a snapshot that its log continues
    r44_forced_without,         ///< such a replica lets itself be forced
    r44_loads_past_results,     ///< a snapshot is loaded although the topic has lost results that came before it
    r44_busy_is_silent,         ///< a replica that is copying a snapshot is taken for dead
    r44_removes_newest,         ///< a replica removes a snapshot that no newer one has replaced
    r44_refetches_at_gap,       ///< a follower without a snapshot discards its log again at each gap of the leader's
    r44_trusts_old_list,        ///< a follower concludes from a list older than its gap that it can fetch no snapshot
    r44_list_outlasts_pause,    ///< a list of snapshots still counts after its sender was silent or excluded this replica
    r44_joins_unheard,          ///< a follower without a snapshot acknowledges while it does not hear its leader
    // R45: groups and priorities
    r45_joins_by_one_topic,  ///< a follower joins a group's in-sync set when it has caught up in one topic
    r45_copy_of_one_topic,   ///< a group's copy keeps its id although one of its topics may have lost messages
    r45_low_claims,          ///< a replica of low priority takes over like any other
    r45_low_stays,           ///< it goes on leading when another replica could
    // R46: an ingest's gaps and restarts
    r46_notices_stay_local,   ///< an ingest leaves them out of its records
    r46_notices_unread,       ///< a subscriber makes no events of them
    r46_notices_unrecorded,   ///< a recorder leaves them out of its copy
    r46_journal_ignored,      ///< a restarted ingest begins with the first number that it receives
    r46_unknown_start_untold, ///< one that cannot read its journal's last datagram says nothing of that
    r46_first_number_untold,  ///< one that has no journal to go on from does not say where it begins
    r46_stop_loss_untold,     ///< one that stops does not tell its subscribers what its topic had no room for
    // R47: a slot's next user
    r47_frees_unreported,  ///< a slot is freed while messages to its peer are neither handled nor reported
    r47_frees_unread,      ///< or while the application has not had all of the peer's messages and events
    r47_half_message,      ///< a stream that has stopped inside a long message is saved like any other
    r47_receiver_unsaved,  ///< a peer that returns has to begin its stream anew
    r47_conn_id_unsaved,   ///< the conn-ids for a peer that returns begin at 1 again
    r47_reader_unsaved,    ///< its messages are numbered like those of a new peer
    // R48: retired and restored keys
    r48_slot_kept,            ///< a retired key keeps its slot
    r48_restored_anyway,      ///< a key that the journal has retired is restored
    r48_restored_too_late,    ///< a key that is retired while the journal is being read is restored
    r48_snapshot_too_early,   ///< a subscriber gets the newest of each key while the journal is being read
    r48_values_too_early,     ///< it gets its initial values then
    // R49: freeing feeds
    r49_position_freed,      ///< a feed's position goes with the feed
    r49_freed_with_items,    ///< a feed is freed although the application has yet to get its items
    r49_close_forgotten,     ///< the close of a freed feed is not repeated
    r49_farewell_forgotten,  ///< a subscriber that has said farewell is owed nothing once its slot is freed
    r49_freed_not_denied,    ///< a withdrawal is ignored if the feed has been freed
    r49_denial_freed,        ///< a freed feed's position does not say that it was denied
    r49_denied_freed_slot,   ///< a permission that is lost while the slot is freed is not withdrawn
    r49_denied_on_return,    ///< nor is one that is lost between the return and the offer
    r49_denied_forgotten,    ///< nor is one whose withdrawal was unheard when the slot was freed
    r49_hold_begins_anew,    ///< a holder opens a freed feed with a new serial, which releases what it has not stored
    r49_stored_freed,        ///< a position that is stored while its feed is freed is never told
    r49_start_is_stored,     ///< a freed feed that starts again counts all earlier messages as stored
    r49_options_freed,       ///< a freed feed goes on with the options of the subscription that has inherited it
    r49_removal_is_final,    ///< a position is dropped after any farewell, although the publisher may return
    r49_first_end_is_final,  ///< a position is dropped after the first end, although the topic is still offered
    r49_untold_is_final,     ///< a position is dropped before the application has been told what it has missed there
    r49_offer_outlives_feed,  ///< a stopped publisher's offer is taken again after its feed has been freed
    r49_farewell_owes_no_close,  ///< a publisher that has said farewell hears of no cancel once its slot is freed
    // R50: frames that cannot leave
    r50_stream_kept,         ///< a stream goes on however many frames wait for it
    r50_frames_kept,         ///< the frames of a stream that has ended go on waiting
    r50_not_replaced,        ///< nobody asks for the next association
    // Membership (docs/operate/MEMBERSHIP.md)
    members_obey_source,       ///< a peer that answers is moved or removed on the source's word
    members_oldest_wins,       ///< the entry of a dead incarnation hides that of its successor
    members_move_in_use,       ///< a silent peer keeps its association when it is given another address
    members_revoked_stays,     ///< a key that the source has revoked counts again once the source forgets that
    members_withdrawn_listed,  ///< a key that a reload took away is taken from the source instead
    members_share_key,         ///< two names are proved by one key from the source
    // Ingests (docs/reference/details/INGEST.md)
    ingest_one_line_passes,  ///< a hole is given up as soon as one line has passed it
    ingest_drops_overlap,    ///< a datagram that begins with known numbers is taken for a copy
    ingest_believes_wild,    ///< a datagram far ahead is believed, although its line does not go on from there
    ingest_late_line_restarts,  ///< a line that brings only known numbers for a while is taken for a restart
    ingest_old_sender_counts,  ///< after a failover, a datagram of the old sender is taken for the new one's
    ingest_unsequenced_twice,  ///< each line's copy of an unsequenced datagram is published
    ingest_ends_holding,  ///< a datagram that is held at the end is neither published nor reported
    ingest_resume_repeats,  ///< after a restart of the node, the journal's numbers are published again
    ingest_damage_repeats,  ///< so are those that the journal has lost, if a late line brings them
    ingest_gap_before_retransmission,  ///< a hole that all lines have passed does not wait for a retransmission
    ingest_requests_unpaced,  ///< requests ignore `request_rate`
    ingest_requests_once,  ///< a request that gets no answer is not repeated
    ingest_overlap_whole,  ///< a datagram is published with the messages that were delivered before
    ingest_copies_restart,  ///< late copies of a run's first datagrams are taken for a restart
    ingest_heartbeat_twice,  ///< a heartbeat that one line brings twice is published twice
    ingest_open_loss_untold,  ///< a run that is first heard at a high number has no gap for its beginning
    ingest_night_ignored,  ///< a higher number continues a run, even after a night
    ingest_stale_send_time,  ///< the send times of the usual datagrams are not noted
    ingest_return_ignored,  ///< a line that returns in a later run stays in its own, if its numbers fit there
    ingest_source_backlog_restarts,  ///< what a source brings from before the journal's end can begin a run
    ingest_unsequenced_after_resume,  ///< a restarted merger publishes the journal's last unsequenced datagrams again
    ingest_unsequenced_forgotten,  ///< a source's copy of an unsequenced datagram that is forgotten is published
    ingest_heartbeat_from_backlog,  ///< a source's old heartbeats are published again
    ingest_source_night,  ///< a source that is read hours late is taken for a new day
    ingest_source_joins_early,  ///< a source that has been passed over is read on before the last restart
    ingest_source_break_untold,  ///< nothing says that every source may lack the end of a run
    ingest_source_not_awaited,  ///< a hole waits no longer for another node's topic than for a line
    // Bonds (docs/PROTOCOL.md)
    bond_only_listens,          ///< a member that receives counts as working, although it cannot send
    bond_silence_switches,      ///< the backup takes over although nobody has answered there
    bond_first_answer_wins,     ///< a neighbour that comes back while the backup is asked causes a switch-over
    bond_overrun_is_death,      ///< probes that the member has dropped itself count as lost
    bond_returns_at_once,       ///< the preferred member does not wait for the up-delay
    bond_backup_never_answers,  ///< a bond that is cut off leaves another bond's question on its backup unanswered
    bond_asks_other_network,    ///< a member that may be on an exchange's network is tried, and a proxy answers there
    bond_ignores_request,       ///< a request for the node's address does not show that a member is on its network
    bond_one_answer_decides,    ///< a member that reaches one neighbour stays active, although the other reaches more
    bond_asks_active_once,      ///< a neighbour that comes back during a survey counts only for the backup
    bond_overrules_operator,    ///< the probes undo a forced switch-over
    bond_limits_only_itself,    ///< the node's own ARP does not count towards the bond's limit
    bond_replies_one_by_one,    ///< many hosts that ask for the node's address wait for a reply each
    // Those that only whole engines show, in tests/mixed/workload_test.py
    engine_names_unused_slot,  ///< after a reload, a submitter asks for the name of a slot that has never had one
    engine_added_key_dropped,  ///< a key that is added while its topic is closed never gets its initial value
    engine_first_gap_unstored,  ///< a resumed recording has no gap for the lost beginning of a new topic
    r17_skip_overruns_holder,  ///< Publisher::skip() drops messages that a holder has yet to read
    r43_result_without_input,  ///< the results of a service's next input count as repeats
    r43_earlier_input_forgotten,  ///< a service that returns to an earlier input repeats its results
    r56_position_not_asked,       ///< a position in a topic that is not offered gets no answer
    r56_missed_topic_not_asked,   ///< a subscriber does not ask which topics were closed while it was cut off
    r56_closed_rest_not_asked,    ///< a subscriber that is behind at a close does not ask for the rest
    r56_missed_day_not_served,    ///< a subscriber that resumes is not owed the topics since its positions
    r56_lost_tail_untold,         ///< there is no topic_incomplete event
    // Those that only whole engines show, in tests/sick/mutants_test.py
    r44_fetch_begins_again,       ///< a fetch is dropped whenever its source pauses
    r51_deaf_peer_is_up,          ///< a peer that does not hear this node counts as alive
    r52_waits_behind_items,       ///< no frame is read while the application leaves items unread
    r52_kept_frame_lost,          ///< the frames that replication overtakes are dropped
    r52_ended_stream_waits,       ///< a peer's new stream is read only after the application's messages of its old one
    r52_ended_stream_dropped,     ///< the kept frames of a stream are left when the next one is read
    r52_items_close_window,       ///< packets that unread items point into are given back only when another comes
    r53_alone_is_fit,             ///< a replica that reaches only the store claims the lead, or evicts the other
    r53_awaits_evicted,           ///< an unfit leader goes on asking a follower that has left the in-sync set
    r53_busy_stream_is_late,      ///< commands are settled only when the stream is idle
    r53_disk_untried,             ///< a follower with a full disk takes over
    r53_distant_is_late,          ///< a leader takes distant followers for a fault of its link
    r53_rare_looks_are_blind,     ///< no stream counts as late if heartbeats put the looks more than 70 ms apart
    r53_late_link_is_fit,         ///< a leader keeps the lead although its link delays packets
    r53_lossy_link_is_fit,        ///< a leader keeps the lead although its link loses many packets
    r53_no_store_is_fit,          ///< a leader keeps the lead although only it lacks the store
    r53_slow_is_fit,              ///< a leader keeps the lead although commits wait for it alone
    r53_slow_leaders_take_turns,  ///< replicas that are all too slow pass the lead round
    r53_unfit_succeeds,           ///< an unfit leader hands over to a replica that is no better
    r53_unread_is_fit,            ///< a replica that cannot read the others' frames takes them for silent
    r54_lag_ignored,              ///< a follower stays in sync for as long as it advances at all
    r54_needed_stays_out,         ///< a follower that has failed before is kept out although commits need it
    r54_returns_at_once,          ///< a follower that keeps failing rejoins each time
    r54_rounds_untimed,           ///< a submitter's resume waits for a follower that lags
    r54_swaps_at_each_lag,        ///< followers that lag by turns replace each other each time
    r55_observer_gets_no_list,    ///< an observer is not told of the replicas' snapshots
    r57_send_does_not_poll,       ///< a program that only sends reaches nobody
    r57_pause_is_round_trip,      ///< the time in which a program does not poll counts as a round trip
    // Those that only whole engines show, in tests/network/mutants_test.py
    r9_outage_is_round_trip,    ///< an ack that was lost in an outage and is repeated later sets the timers
    swift_starves_beside_tcp,   ///< a flow that heeds only loss takes all of a deep buffer
    loss_is_never_random,       ///< every loss slows the stream down
    loss_throttles_feed,  ///< a loss on a path with jitter slows a sender that does not fill its window
    loss_never_lasts,           ///< a policer, which has no queue, does not slow the stream down
    loss_ignores_queue,         ///< losses from a full buffer count as random while they are rare
    loss_hides_in_timeout,      ///< a loss that a timeout repairs does not count
    loss_burst_is_queue,        ///< a random loss at the end of a burst throttles the stream
    loss_longer_path_is_queue,  ///< random losses count as congestion for ever once the path has become longer
    loss_limit_outlasts_calm,   ///< a stream that sends little stays limited long after the congestion
    bulk_takes_window,          ///< a replay or a catch-up may fill the whole window
    bulk_pause_is_queue,        ///< a peer that shares its CPU gets bulk at the least rate
    bulk_jitter_is_queue,       ///< bulk crawls on a path with jitter
    bulk_keeps_others_queue,    ///< bulk keeps up a queue that it has found, after its makers have left
    bulk_falls_behind,  ///< a reader that catches up yields even with what only keeps pace with its topic
    bulk_shares_with_live,  ///< behind a policer, bulk takes every other packet from a live topic
    catch_ups_take_no_turns,    ///< all subscribers of a multicast topic replay at once, however slow that makes each
    catch_ups_crowd_channel,    ///< bulk ignores that subscribers on a multicast channel wait behind its queue
    // Shortcuts, which stay on for these alone
    short_packet_drops_rest,  ///< the only packet of a poll counts as one message, although it has several
    short_glance_repeats,     ///< a glance does not move past the message that it has delivered
    short_frame_drops_rest,   ///< the frames behind the first in a lone packet of topics are not read
    short_run_drops_rest,     ///< a poll's only run counts as handled, although the handler has had a part of it
    short_ack_leaves_unsent,  ///< a peer with unsent messages counts as quiet, so the ack that makes room sends nothing
    count
)
// clang-format on

#ifdef BOWLINE_MUTANTS
/// The mutants of the shortcuts begin with this. The shortcuts are off for all others.
inline constexpr std::string_view kShortcutMutants = "short_";

/// Makes this the active mutant of all threads. Call it between runs.
inline void activate(Mutant mutant) {
    const std::string_view name = name_of(mutant);
    active_mutant = mutant == Mutant::none ? ActiveMutant{}
                                           : ActiveMutant{.hash = MutantName::hash_of(name),
                                                          .is_general = !name.starts_with(kShortcutMutants)};
}
#endif

/// The same by its name. False if this build has no such mutant.
inline bool activate([[maybe_unused]] std::string_view name) {
#ifdef BOWLINE_MUTANTS
    for (int number = 0; number < static_cast<int>(Mutant::count); ++number) {
        if (name == name_of(static_cast<Mutant>(number))) {
            activate(static_cast<Mutant>(number));
            return true;
        }
    }
#endif
    return false;
}

}  // namespace bowline::protocol
