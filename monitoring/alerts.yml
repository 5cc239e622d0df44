# Prometheus alert rules for Bowline nodes. docs/operate/MONITORING.md says how to load them, and what to do about each
# alert. The rules for topics use the metrics bowline_overall_*, which cover every topic, however many there are.
groups:
  - name: bowline-nodes
    rules:
      - alert: BowlineNodeDown
        expr: up{job=~".*bowline.*"} == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Prometheus cannot read the metrics of {{ $labels.instance }}."
          runbook: docs/operate/MONITORING.md#bowlinenodedown

      - alert: BowlineNotPolling
        expr: bowline_answering == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The application of {{ $labels.instance }} does not poll, or its worker is stuck."
          runbook: docs/operate/MONITORING.md#bowlinenotpolling

      - alert: BowlineLinkDown
        expr: bowline_device_link_up == 0
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "The network link of {{ $labels.instance }} is down."
          runbook: docs/operate/MONITORING.md#bowlinelinkdown

      - alert: BowlineBondMemberDown
        expr: bowline_bond_member_up == 0
        for: 30s
        labels:
          severity: warning
        annotations:
          summary: "The member {{ $labels.device }} of the bond of {{ $labels.instance }} has no link."
          runbook: docs/operate/MONITORING.md#bowlinebondmemberdown

      - alert: BowlineBondPathDown
        expr: bowline_bond_member_path_down == 1
        for: 30s
        labels:
          severity: warning
        annotations:
          summary: "The member {{ $labels.device }} of the bond of {{ $labels.instance }} fails its probes."
          runbook: docs/operate/MONITORING.md#bowlinebondpathdown

      # A node that does not use etcd has the same metrics, and all of them are 0.
      - alert: BowlineEtcdDisconnected
        expr: bowline_etcd_connected == 0 and (bowline_etcd_revision > 0 or bowline_etcd_failures_total > 0)
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} gets no updates from etcd."
          runbook: docs/operate/MONITORING.md#bowlineetcddisconnected

      # By default, a node has 16 spare slots for any number of configured peers.
      - alert: BowlineTableFilling
        expr: >-
          bowline_table_used_entries / bowline_table_limit_entries >= 0.8
          unless bowline_table_limit_entries{table="configured_peers"} - bowline_table_used_entries >= 4
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "The table {{ $labels.table }} of {{ $labels.instance }} is at least 80% full."
          runbook: docs/operate/MONITORING.md#bowlinetablefilling

  - name: bowline-peers
    rules:
      # A node keeps listing a peer that has left for good, so this rule only looks at peers that were up recently.
      # One that has shut down cleanly is taken for a command that somebody has run, unless it was up for an hour.
      - alert: BowlinePeerDown
        expr: |
          bowline_peer_up == 0 and max_over_time(bowline_peer_up[15m]) == 1
          unless (
            bowline_peer_stopped == 1
            unless (bowline_peer_up offset 1h == 1 and min_over_time(bowline_peer_up[45m] offset 15m) == 1)
          )
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has lost its peer {{ $labels.peer }}."
          runbook: docs/operate/MONITORING.md#bowlinepeerdown

      - alert: BowlinePeerStalled
        expr: |
          bowline_peer_stalled{reason=~"no_answer|device_full|pool_empty|peer_not_reading"} == 1
          and ignoring (reason) bowline_peer_up == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} cannot send to {{ $labels.peer }}: {{ $labels.reason }}."
          runbook: docs/operate/MONITORING.md#bowlinepeerstalled

      # A packet is also declared lost if its acknowledgement is late, as when the peer's machine is overloaded. The last
      # condition leaves out the retransmissions that a timeout has caused, or that have proved needless.
      - alert: BowlinePacketLoss
        expr: |
          rate(bowline_peer_lost_packets_total[5m]) / rate(bowline_peer_sent_packets_total[5m]) > 0.01
          and increase(bowline_peer_lost_packets_total[5m]) > 10
          unless (
            rate(bowline_peer_retransmits_total[5m])
            - rate(bowline_peer_timeouts_total[5m])
            - rate(bowline_peer_spurious_retransmits_total[5m])
          ) / rate(bowline_peer_sent_packets_total[5m]) <= 0.01
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "More than 1% of the packets from {{ $labels.instance }} to {{ $labels.peer }} are lost."
          runbook: docs/operate/MONITORING.md#bowlinepacketloss

  - name: bowline-topics
    rules:
      # Either messages are waiting and the subscriber handles none, or it has disappeared. A publisher that does not
      # poll learns of no progress, so its figures are ignored. The series of a subscriber whose topics were closed or
      # have another leader, or that has cancelled, stay at 0. A restart ends them, so a node that has no topic, or only
      # follows, is left out.
      - alert: BowlineSubscriberStopped
        expr: |
          (
            (
              bowline_overall_subscriber_max_lag_messages > 0
              and changes(bowline_overall_subscriber_handled_messages[1m]) == 0
            )
            or
            (
              max_over_time(bowline_overall_subscriber_topics[15m]) > 0
              unless bowline_overall_subscriber_topics
              unless ignoring (peer) (
                bowline_overall_topics == 0
                or bowline_overall_topics == count without (topic) (bowline_replica_leads == 0)
              )
            )
          )
          and ignoring (peer) bowline_answering == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.peer }} has stopped reading the topics of {{ $labels.instance }}."
          runbook: docs/operate/MONITORING.md#bowlinesubscriberstopped

      - alert: BowlineSubscriberLagging
        expr: bowline_overall_subscriber_max_lag_messages > 10000
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.peer }} is more than 10,000 messages behind on a topic of {{ $labels.instance }}."
          runbook: docs/operate/MONITORING.md#bowlinesubscriberlagging

      - alert: BowlinePublisherBackPressured
        expr: rate(bowline_overall_topic_back_pressured_total[1m]) > 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "A subscriber or the journal keeps {{ $labels.instance }} from publishing."
          runbook: docs/operate/MONITORING.md#bowlinepublisherbackpressured

      # increase() does not see what was counted before a process's first scrape, such as a gap right at its start.
      - alert: BowlineMessagesMissed
        expr: |
          increase(bowline_overall_feed_messages_missed_total[5m]) > 0
          or (
            bowline_overall_feed_messages_missed_total > 0
            unless bowline_overall_feed_messages_missed_total
            == last_over_time(bowline_overall_feed_messages_missed_total[1h] offset 5m)
          )
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has missed messages of a topic."
          runbook: docs/operate/MONITORING.md#bowlinemessagesmissed

  - name: bowline-journal
    rules:
      - alert: BowlineJournalFull
        expr: bowline_overall_journal_full_topics > 0
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "The journal of {{ $labels.instance }} has no room on its disk."
          runbook: docs/operate/MONITORING.md#bowlinejournalfull

      - alert: BowlineJournalFailed
        expr: bowline_overall_journal_failed_topics > 0
        labels:
          severity: critical
        annotations:
          summary: "An error has ended the journal of a topic of {{ $labels.instance }}."
          runbook: docs/operate/MONITORING.md#bowlinejournalfailed

      - alert: BowlineJournalSlow
        expr: |
          bowline_overall_journal_max_sync_lag_seconds > 5
          and bowline_overall_journal_full_topics == 0
          and bowline_overall_journal_failed_topics == 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "Messages of {{ $labels.instance }} wait more than 5 seconds to be synced."
          runbook: docs/operate/MONITORING.md#bowlinejournalslow

      - alert: BowlineJournalReadErrors
        expr: |
          increase(bowline_overall_journal_read_errors_total[15m]) > 0
          or (
            bowline_overall_journal_read_errors_total > 0
            unless bowline_overall_journal_read_errors_total
            == last_over_time(bowline_overall_journal_read_errors_total[1h] offset 15m)
          )
        labels:
          severity: warning
        annotations:
          summary: "A replay could not read the journal of {{ $labels.instance }}."
          runbook: docs/operate/MONITORING.md#bowlinejournalreaderrors

  - name: bowline-replicas
    rules:
      - alert: BowlineReplicaNoLeader
        expr: bowline_replica_has_leader == 0
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} hears no leader of {{ $labels.topic }}."
          runbook: docs/operate/MONITORING.md#bowlinereplicanoleader

      # This one also fires if no replica is left to raise the one above.
      - alert: BowlineLeaderUnreachable
        expr: bowline_feed_has_leader == 0 or bowline_submitter_has_leader == 0
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} reaches no leader of {{ $labels.topic }}."
          runbook: docs/operate/MONITORING.md#bowlineleaderunreachable

      - alert: BowlineSubmissionsDropped
        expr: increase(bowline_submitter_dropped_messages_total[2m]) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Submissions of {{ $labels.instance }} to {{ $labels.topic }} keep being dropped."
          runbook: docs/operate/MONITORING.md#bowlinesubmissionsdropped

      - alert: BowlineResultsMissing
        expr: |
          increase(bowline_submitter_results_missing_total[15m]) > 0
          or (
            bowline_submitter_results_missing_total > 0
            unless bowline_submitter_results_missing_total
            == last_over_time(bowline_submitter_results_missing_total[1h] offset 15m)
          )
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.topic }} may lack results of the service on {{ $labels.instance }}."
          runbook: docs/operate/MONITORING.md#bowlineresultsmissing

      - alert: BowlineResultsDiffer
        expr: |
          increase(bowline_submitter_results_differ_total[15m]) > 0
          or (
            bowline_submitter_results_differ_total > 0
            unless bowline_submitter_results_differ_total
            == last_over_time(bowline_submitter_results_differ_total[1h] offset 15m)
          )
        labels:
          severity: critical
        annotations:
          summary: "The service on {{ $labels.instance }} and another instance disagree in {{ $labels.topic }}."
          runbook: docs/operate/MONITORING.md#bowlineresultsdiffer

      - alert: BowlineReplicaOutOfSync
        expr: bowline_replica_in_sync == 0 and ignoring (replica) bowline_replica_leads == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "The replica {{ $labels.replica }} of {{ $labels.topic }} is down or not in sync."
          runbook: docs/operate/MONITORING.md#bowlinereplicaoutofsync

      - alert: BowlineReplicaSlow
        expr: bowline_replica_slow == 1
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "Commits of {{ $labels.topic }} keep waiting for the replica {{ $labels.replica }}."
          runbook: docs/operate/MONITORING.md#bowlinereplicaslow

      - alert: BowlineCommitsSlow
        expr: rate(bowline_submitter_commit_seconds_sum[2m]) / rate(bowline_submitter_commit_seconds_count[2m]) > 0.05
        for: 3m
        labels:
          severity: warning
        annotations:
          summary: "Submissions of {{ $labels.instance }} to {{ $labels.topic }} wait long for their commits."
          runbook: docs/operate/MONITORING.md#bowlinecommitsslow

      - alert: BowlineFailoverAtRisk
        expr: bowline_failover_risks > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The next failover may not reach etcd from {{ $labels.instance }}."
          runbook: docs/operate/MONITORING.md#bowlinefailoveratrisk

      - alert: BowlineReplicaError
        expr: bowline_replica_error == 1
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "The replica of {{ $labels.topic }} on {{ $labels.instance }} needs attention."
          runbook: docs/operate/MONITORING.md#bowlinereplicaerror

      - alert: BowlineLeaderUnstable
        expr: increase(bowline_replica_leader_changes_total[10m]) > 5
        labels:
          severity: warning
        annotations:
          summary: "The leader of {{ $labels.topic }} has changed more than five times in ten minutes."
          runbook: docs/operate/MONITORING.md#bowlineleaderunstable

  - name: bowline-ingests
    rules:
      # A feed is silent at night. So a line counts as dead if another of its ingest is heard, or if it has been lately.
      - alert: BowlineIngestLineDead
        expr: |
          bowline_ingest_line_silence_seconds > 30
          and (
            min_over_time(bowline_ingest_line_silence_seconds[15m]) < 5
              and increase(bowline_ingest_line_packets_total[15m]) > 0
            or bowline_ingest_line_silence_seconds
              and ignoring (line) min without (line) (
                bowline_ingest_line_silence_seconds unless bowline_ingest_line_for_retransmissions == 1
              ) < 5
          )
          unless bowline_ingest_line_for_retransmissions == 1
          or bowline_omitted_ingest_dead_lines > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} hears nothing on the line {{ $labels.line }} of {{ $labels.topic }}."
          runbook: docs/operate/MONITORING.md#bowlineingestlinedead

      - alert: BowlineIngestDeaf
        expr: |
          sum without (line) (
            bowline_ingest_line_packets_total - bowline_ingest_line_malformed_total
            unless bowline_ingest_line_for_retransmissions == 1
          ) == 0
          and bowline_ingest_topic_live == 1
          or bowline_omitted_ingests_deaf > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has never heard a line of {{ $labels.topic }}."
          runbook: docs/operate/MONITORING.md#bowlineingestdeaf

      - alert: BowlineIngestLastSource
        expr: bowline_ingest_topic_sources_left <= 1
        for: 30s
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has at most one working source for {{ $labels.topic }}."
          runbook: docs/operate/MONITORING.md#bowlineingestlastsource

      - alert: BowlineIngestGap
        expr: increase(bowline_ingest_topic_gaps_total[5m]) > 0 or increase(bowline_omitted_ingest_gaps_total[5m]) > 0
        labels:
          severity: critical
        annotations:
          summary: "No line has brought some of the exchange's messages for {{ $labels.topic }} to {{ $labels.instance }}."
          runbook: docs/operate/MONITORING.md#bowlineingestgap
