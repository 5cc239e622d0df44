# For `promtool test rules`: what fires at any time while processes and topics begin and end. `1x3` is four samples, `_`
# is none, and `stale` ends a series. tests/python/metrics_test.py checks that nodes give such series.
rule_files: [../../monitoring/alerts.yml]
evaluation_interval: 15s
tests:
  - name: a publisher starts, works, closes its topic, and is taken out of the job
    interval: 15s
    input_series:
      - {series: 'up{job="bowline",instance="feed"}', values: 0 0 1x97 stale}
      - {series: 'bowline_answering{job="bowline",instance="feed"}', values: _ _ 0 1x96 stale}
      - {series: 'bowline_device_link_up{job="bowline",instance="feed"}', values: _ _ 0 1x96 stale}
      - {series: 'bowline_bond_member_path_down{job="bowline",instance="feed",device="af_xdp:eth1"}', values: _ _ 1 0x96 stale}
      - {series: 'bowline_bond_member_up{job="bowline",instance="feed",device="af_xdp:eth1"}', values: _ _ 0 1x96 stale}
      - {series: 'bowline_etcd_connected{job="bowline",instance="feed"}', values: _ _ 0 0 1x95 stale}
      - {series: 'bowline_etcd_revision{job="bowline",instance="feed"}', values: _ _ 0 0 7x95 stale}
      - {series: 'bowline_etcd_failures_total{job="bowline",instance="feed"}', values: _ _ 1x97 stale}
      - {series: 'bowline_peer_up{job="bowline",instance="feed",peer="risk"}', values: _ _ 0x7 1x88 0 stale}
      - {series: 'bowline_peer_stopped{job="bowline",instance="feed",peer="risk"}', values: _ _ 0x96 1 stale}
      - series: 'bowline_peer_stalled{job="bowline",instance="feed",peer="risk",reason="no_answer"}'
        values: _ _ 1x8 0x88 stale
      - series: 'bowline_peer_sent_packets_total{job="bowline",instance="feed",peer="risk"}'
        values: _ _ 5+1000x30 30005x66 stale
      - {series: 'bowline_peer_lost_packets_total{job="bowline",instance="feed",peer="risk"}', values: _ _ 4x97 stale}
      - {series: 'bowline_peer_retransmits_total{job="bowline",instance="feed",peer="risk"}', values: _ _ 4x97 stale}
      - {series: 'bowline_peer_timeouts_total{job="bowline",instance="feed",peer="risk"}', values: _ _ 0x97 stale}
      - series: 'bowline_peer_spurious_retransmits_total{job="bowline",instance="feed",peer="risk"}'
        values: _ _ 0x97 stale
      - {series: 'bowline_overall_topics{job="bowline",instance="feed"}', values: _ _ 0 1x29 0x66 stale}
      - series: 'bowline_overall_topic_back_pressured_total{job="bowline",instance="feed"}'
        values: _ _ 0x8 9x88 stale
      - series: 'bowline_overall_subscriber_topics{job="bowline",instance="feed",peer="risk"}'
        values: _x10 1x22 0x66 stale
      - series: 'bowline_overall_subscriber_max_lag_messages{job="bowline",instance="feed",peer="risk"}'
        values: _x10 90000 20000 3x20 0x66 stale
      - series: 'bowline_overall_subscriber_handled_messages{job="bowline",instance="feed",peer="risk"}'
        values: _x10 0+1000x22 0x66 stale
      - {series: 'bowline_overall_feed_messages_missed_total{job="bowline",instance="feed"}', values: _ _ 0x97 stale}
      - {series: 'bowline_overall_journal_full_topics{job="bowline",instance="feed"}', values: _x3 0x96 stale}
      - {series: 'bowline_overall_journal_failed_topics{job="bowline",instance="feed"}', values: _x3 0x96 stale}
      - series: 'bowline_overall_journal_max_sync_lag_seconds{job="bowline",instance="feed"}'
        values: _x3 6 0.01x28 0x66 stale
      - {series: 'bowline_overall_journal_read_errors_total{job="bowline",instance="feed"}', values: _x3 0x96 stale}
    promql_expr_test:
      - expr: group by (alertname, instance) (last_over_time(ALERTS{alertstate="firing"}[1h]))
        eval_time: 30m
        exp_samples: []

  - name: a replica leads, is upgraded and returns as a follower, and its submitter ends
    interval: 15s
    input_series:
      - {series: 'bowline_answering{job="bowline",instance="r1"}', values: 1x19 stale _ 1x98}
      - {series: 'bowline_overall_topics{job="bowline",instance="r1"}', values: 0 1x18 stale _ 0 1x97}
      - {series: 'bowline_overall_subscriber_topics{job="bowline",instance="r1",peer="risk"}', values: _ 1x18 stale}
      - {series: 'bowline_replica_leads{job="bowline",instance="r1",topic="orders"}', values: 0 1x18 stale _ 0x98}
      - series: 'bowline_replica_has_leader{job="bowline",instance="r1",topic="orders"}'
        values: 0 1x18 stale _ 0 1x97
      - {series: 'bowline_replica_error{job="bowline",instance="r1",topic="orders"}', values: 1 0x18 stale _ 0x98}
      - series: 'bowline_replica_leader_changes_total{job="bowline",instance="r1",topic="orders"}'
        values: 0 1x18 stale _ 0 1x97
      - series: 'bowline_replica_in_sync{job="bowline",instance="r1",topic="orders",replica="r2"}'
        values: 0 0 1x17 stale _ 0 1x97
      - {series: 'bowline_replica_leads{job="bowline",instance="r2",topic="orders"}', values: 0x19 1x100}
      - series: 'bowline_replica_slow{job="bowline",instance="r2",topic="orders",replica="r1"}'
        values: 0x19 1 0x99
      - {series: 'bowline_failover_risks{job="bowline",instance="r2"}', values: 0x119}
      - series: 'bowline_submitter_commit_seconds_count{job="bowline",instance="gateway",topic="orders"}'
        values: 0+100x30 3000x9 stale
      - series: 'bowline_submitter_commit_seconds_sum{job="bowline",instance="gateway",topic="orders"}'
        values: 0+0.1x19 2.3+0.1x10 3.3x9 stale
      - series: 'bowline_replica_in_sync{job="bowline",instance="r2",topic="orders",replica="r1"}'
        values: 0 1x18 0x2 1x97
      - {series: 'bowline_feed_has_leader{job="bowline",instance="risk",topic="orders"}', values: 0 1x18 0 1x40 stale}
      - series: 'bowline_submitter_has_leader{job="bowline",instance="gateway",topic="orders"}'
        values: 0 1x18 0 1x20 stale
      - series: 'bowline_submitter_dropped_messages_total{job="bowline",instance="gateway",topic="orders"}'
        values: 0x19 250x20 stale
      - series: 'bowline_submitter_results_missing_total{job="bowline",instance="gateway",topic="orders"}'
        values: 0x40 stale
      - series: 'bowline_submitter_results_differ_total{job="bowline",instance="gateway",topic="orders"}'
        values: 0x40 stale
    promql_expr_test:
      - expr: group by (alertname, instance) (last_over_time(ALERTS{alertstate="firing"}[1h]))
        eval_time: 30m
        exp_samples: []

  - name: a publisher restarts without topics, and another with a topic to which its subscriber does not return
    interval: 15s
    input_series:
      - {series: 'bowline_answering{job="bowline",instance="evening"}', values: 1x9 stale 1x109}
      - {series: 'bowline_overall_topics{job="bowline",instance="evening"}', values: 1x9 stale 0x109}
      - {series: 'bowline_overall_subscriber_topics{job="bowline",instance="evening",peer="risk"}', values: 1x9 stale}
      - {series: 'bowline_answering{job="bowline",instance="feed"}', values: 1x9 stale 1x109}
      - {series: 'bowline_overall_topics{job="bowline",instance="feed"}', values: 1x9 stale 1x109}
      - {series: 'bowline_overall_subscriber_topics{job="bowline",instance="feed",peer="risk"}', values: 1x9 stale}
    promql_expr_test:
      - expr: group by (alertname, instance) (last_over_time(ALERTS{alertstate="firing"}[1h]))
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="BowlineSubscriberStopped",instance="feed"}', value: 1}

  - name: a publisher restarts long after it has closed the topic of a subscriber
    interval: 15s
    input_series:
      - {series: 'bowline_answering{job="bowline",instance="feed"}', values: 1x79 stale 1x39}
      - {series: 'bowline_overall_topics{job="bowline",instance="feed"}', values: 2x9 1x69 stale 1x39}
      - {series: 'bowline_overall_subscriber_topics{job="bowline",instance="feed",peer="risk"}', values: 1x9 0x69 stale}
    promql_expr_test:
      - expr: group by (alertname, instance) (last_over_time(ALERTS{alertstate="firing"}[1h]))
        eval_time: 30m
        exp_samples: []

  - name: a gap and a read error come before the first scrape
    interval: 15s
    input_series:
      - {series: 'bowline_overall_feed_messages_missed_total{job="bowline",instance="new"}', values: _x4 40x116}
      - series: 'bowline_overall_feed_messages_missed_total{job="bowline",instance="back"}'
        values: 0x9 stale _x30 40x79
      - {series: 'bowline_overall_journal_read_errors_total{job="bowline",instance="feed"}', values: _x4 1x116}
    promql_expr_test:
      - expr: group by (alertname, instance) (last_over_time(ALERTS{alertstate="firing"}[1h]))
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="BowlineMessagesMissed",instance="new"}', value: 1}
          - {labels: '{alertname="BowlineMessagesMissed",instance="back"}', value: 1}
          - {labels: '{alertname="BowlineJournalReadErrors",instance="feed"}', value: 1}

  - name: a failed scrape does not bring an old gap back
    interval: 15s
    input_series:
      - {series: 'bowline_overall_feed_messages_missed_total{job="bowline",instance="feed"}', values: 40x39 stale 40x79}
    alert_rule_test:
      - {eval_time: 10m15s, alertname: BowlineMessagesMissed, exp_alerts: []}
      - {eval_time: 15m, alertname: BowlineMessagesMissed, exp_alerts: []}

  - name: one node's peer is overloaded, and another's network drops packets
    interval: 15s
    input_series:
      - {series: 'bowline_peer_sent_packets_total{job="bowline",instance="patient",peer="risk"}', values: 0+1000x120}
      - {series: 'bowline_peer_lost_packets_total{job="bowline",instance="patient",peer="risk"}', values: 0+180x120}
      - {series: 'bowline_peer_retransmits_total{job="bowline",instance="patient",peer="risk"}', values: 0+160x120}
      - {series: 'bowline_peer_timeouts_total{job="bowline",instance="patient",peer="risk"}', values: 0+120x120}
      - series: 'bowline_peer_spurious_retransmits_total{job="bowline",instance="patient",peer="risk"}'
        values: 0+40x120
      - {series: 'bowline_peer_sent_packets_total{job="bowline",instance="feed",peer="risk"}', values: 0+1000x120}
      - {series: 'bowline_peer_lost_packets_total{job="bowline",instance="feed",peer="risk"}', values: 0+50x120}
      - {series: 'bowline_peer_retransmits_total{job="bowline",instance="feed",peer="risk"}', values: 0+50x120}
      - {series: 'bowline_peer_timeouts_total{job="bowline",instance="feed",peer="risk"}', values: 0+2x120}
      - {series: 'bowline_peer_spurious_retransmits_total{job="bowline",instance="feed",peer="risk"}', values: 0+1x120}
    promql_expr_test:
      - expr: group by (alertname, instance) (last_over_time(ALERTS{alertstate="firing"}[1h]))
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="BowlinePacketLoss",instance="feed"}', value: 1}

  - name: an ingest starts before the exchange, and then hears both lines
    interval: 15s
    input_series:
      - {series: 'bowline_ingest_line_silence_seconds{instance="feed",topic="itch",line="a"}', values: 0+15x40 0x79}
      - {series: 'bowline_ingest_line_silence_seconds{instance="feed",topic="itch",line="b"}', values: 0+15x40 0x79}
      - {series: 'bowline_ingest_line_packets_total{instance="feed",topic="itch",line="a"}', values: 0x40 9+9x79}
      - {series: 'bowline_ingest_line_packets_total{instance="feed",topic="itch",line="b"}', values: 0x40 9+9x79}
      - {series: 'bowline_ingest_line_malformed_total{instance="feed",topic="itch",line="a"}', values: 0x120}
      - {series: 'bowline_ingest_line_silence_seconds{instance="feed",topic="itch",line="r"}', values: 0+15x120}
      - {series: 'bowline_ingest_line_for_retransmissions{instance="feed",topic="itch",line="r"}', values: 1x120}
      - {series: 'bowline_ingest_topic_live{instance="feed",topic="itch"}', values: 1x120}
      - {series: 'bowline_ingest_topic_sources_left{instance="desk",topic="itch"}', values: 0 1 2x118}
      - {series: 'bowline_ingest_topic_gaps_total{instance="feed",topic="itch"}', values: 0x120}
    promql_expr_test:
      - expr: group by (alertname, instance) (last_over_time(ALERTS{alertstate="firing"}[1h]))
        eval_time: 30m
        exp_samples: []

  - name: a large node has many configured peers and many ingests
    interval: 1m
    input_series:
      - {series: 'bowline_table_used_entries{instance="feed",table="configured_peers"}', values: 100x30}
      - {series: 'bowline_table_limit_entries{instance="feed",table="configured_peers"}', values: 116x30}
      - {series: 'bowline_omitted_ingest_gaps_total{instance="feed",topic="*",line="*"}', values: 0x30}
      - {series: 'bowline_omitted_ingests_deaf{instance="feed",topic="*",line="*"}', values: 200x10 0x19}
      - {series: 'bowline_omitted_ingest_dead_lines{instance="feed",topic="*",line="*"}', values: 0x30}
    promql_expr_test:
      - expr: group by (alertname, instance) (last_over_time(ALERTS{alertstate="firing"}[1h]))
        eval_time: 30m
        exp_samples: []
