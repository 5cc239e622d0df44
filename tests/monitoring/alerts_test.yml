# For `promtool test rules`: when each alert fires, when it does not, and when it ends. `1x3` is four samples.
rule_files: [../../monitoring/alerts.yml]
evaluation_interval: 15s
tests:
  - name: a node cannot be scraped, and other jobs do not count
    interval: 15s
    input_series:
      - series: 'up{job="bowline",instance="feed"}'
        values: 1x3 0x7 1x3
      - series: 'up{job="database",instance="db"}'
        values: 0x15
    alert_rule_test:
      - {eval_time: 1m45s, alertname: BowlineNodeDown, exp_alerts: []}
      - eval_time: 2m
        alertname: BowlineNodeDown
        exp_alerts:
          - exp_labels: {severity: critical, job: bowline, instance: feed}
            exp_annotations:
              summary: "Prometheus cannot read the metrics of feed."
              runbook: docs/operate/MONITORING.md#bowlinenodedown
      - {eval_time: 3m, alertname: BowlineNodeDown, exp_alerts: []}

  - name: the application stops polling
    interval: 15s
    input_series:
      - series: 'bowline_answering{job="bowline",instance="feed"}'
        values: 1 0 1 1 0x7 1
    alert_rule_test:
      - {eval_time: 1m45s, alertname: BowlineNotPolling, exp_alerts: []}
      - eval_time: 2m
        alertname: BowlineNotPolling
        exp_alerts:
          - exp_labels: {severity: critical, job: bowline, instance: feed}
            exp_annotations:
              summary: "The application of feed does not poll, or its worker is stuck."
              runbook: docs/operate/MONITORING.md#bowlinenotpolling
      - {eval_time: 3m, alertname: BowlineNotPolling, exp_alerts: []}

  - name: the link goes down
    interval: 15s
    input_series:
      - series: 'bowline_device_link_up{job="bowline",instance="feed"}'
        values: 1 0 1 1 0x3 1
    alert_rule_test:
      - {eval_time: 1m15s, alertname: BowlineLinkDown, exp_alerts: []}
      - eval_time: 1m30s
        alertname: BowlineLinkDown
        exp_alerts:
          - exp_labels: {severity: critical, job: bowline, instance: feed}
            exp_annotations:
              summary: "The network link of feed is down."
              runbook: docs/operate/MONITORING.md#bowlinelinkdown
      - {eval_time: 2m, alertname: BowlineLinkDown, exp_alerts: []}

  - name: a bond has only one member left
    interval: 15s
    input_series:
      - {series: 'bowline_bond_member_up{job="bowline",instance="feed",device="af_xdp:eth0"}', values: 1 0 1 1 0x3 1}
      - {series: 'bowline_bond_member_up{job="bowline",instance="feed",device="af_xdp:eth1"}', values: 1x8}
    alert_rule_test:
      - {eval_time: 1m15s, alertname: BowlineBondMemberDown, exp_alerts: []}
      - eval_time: 1m30s
        alertname: BowlineBondMemberDown
        exp_alerts:
          - exp_labels: {severity: warning, job: bowline, instance: feed, device: "af_xdp:eth0"}
            exp_annotations:
              summary: "The member af_xdp:eth0 of the bond of feed has no link."
              runbook: docs/operate/MONITORING.md#bowlinebondmemberdown
      - {eval_time: 2m, alertname: BowlineBondMemberDown, exp_alerts: []}

  - name: a bond has a dead path
    interval: 15s
    input_series:
      - {series: 'bowline_bond_member_path_down{job="bowline",instance="feed",device="af_xdp:eth0"}', values: 0 1 0 0 1x3 0}
      - {series: 'bowline_bond_member_path_down{job="bowline",instance="feed",device="af_xdp:eth1"}', values: 0x8}
    alert_rule_test:
      - {eval_time: 1m15s, alertname: BowlineBondPathDown, exp_alerts: []}
      - eval_time: 1m30s
        alertname: BowlineBondPathDown
        exp_alerts:
          - exp_labels: {severity: warning, job: bowline, instance: feed, device: "af_xdp:eth0"}
            exp_annotations:
              summary: "The member af_xdp:eth0 of the bond of feed fails its probes."
              runbook: docs/operate/MONITORING.md#bowlinebondpathdown
      - {eval_time: 2m, alertname: BowlineBondPathDown, exp_alerts: []}

  - name: etcd is away
    interval: 15s
    input_series:
      - series: 'bowline_etcd_connected{job="bowline",instance="feed"}'
        values: 1x3 0x23 1
      - {series: 'bowline_etcd_revision{job="bowline",instance="feed"}', values: 7x30}
      - {series: 'bowline_etcd_connected{job="bowline",instance="without-etcd"}', values: 0x30}
      - {series: 'bowline_etcd_revision{job="bowline",instance="without-etcd"}', values: 0x30}
      - {series: 'bowline_etcd_failures_total{job="bowline",instance="without-etcd"}', values: 0x30}
    alert_rule_test:
      - {eval_time: 5m45s, alertname: BowlineEtcdDisconnected, exp_alerts: []}
      - eval_time: 6m
        alertname: BowlineEtcdDisconnected
        exp_alerts:
          - exp_labels: {severity: warning, job: bowline, instance: feed}
            exp_annotations:
              summary: "feed gets no updates from etcd."
              runbook: docs/operate/MONITORING.md#bowlineetcddisconnected
      - {eval_time: 7m, alertname: BowlineEtcdDisconnected, exp_alerts: []}

  - name: a node has never reached etcd
    interval: 15s
    input_series:
      - {series: 'bowline_etcd_connected{job="bowline",instance="feed"}', values: 0x30}
      - {series: 'bowline_etcd_revision{job="bowline",instance="feed"}', values: 0x30}
      - {series: 'bowline_etcd_failures_total{job="bowline",instance="feed"}', values: 1+1x30}
    alert_rule_test:
      - eval_time: 5m
        alertname: BowlineEtcdDisconnected
        exp_alerts:
          - exp_labels: {severity: warning, job: bowline, instance: feed}
            exp_annotations:
              summary: "feed gets no updates from etcd."
              runbook: docs/operate/MONITORING.md#bowlineetcddisconnected

  - name: a peer goes down, another restarts, and a third was never up
    interval: 15s
    input_series:
      - series: 'bowline_peer_up{job="bowline",instance="feed",peer="risk"}'
        values: 1x3 0x80
      - series: 'bowline_peer_up{job="bowline",instance="feed",peer="screen"}'
        values: 1x3 0 0 1x80
      - series: 'bowline_peer_up{job="bowline",instance="feed",peer="spare"}'
        values: 0x80
      - series: 'bowline_peer_up{job="bowline",instance="feed",peer="ops"}'
        values: 1x3 0x80
      - series: 'bowline_peer_stopped{job="bowline",instance="feed",peer="ops"}'
        values: 0x3 1x80
    alert_rule_test:
      - {eval_time: 1m45s, alertname: BowlinePeerDown, exp_alerts: []}
      - eval_time: 2m
        alertname: BowlinePeerDown
        exp_alerts:
          - exp_labels: {severity: warning, job: bowline, instance: feed, peer: risk}
            exp_annotations:
              summary: "feed has lost its peer risk."
              runbook: docs/operate/MONITORING.md#bowlinepeerdown
      - {eval_time: 16m, alertname: BowlinePeerDown, exp_alerts: []}

  - name: three peers shut down cleanly, of which only one has been up for an hour
    interval: 1m
    input_series:
      - {series: 'bowline_peer_up{job="bowline",instance="feed",peer="risk"}', values: 1x69 0x20}
      - {series: 'bowline_peer_stopped{job="bowline",instance="feed",peer="risk"}', values: 0x69 1x20}
      - {series: 'bowline_peer_up{job="bowline",instance="feed",peer="ops"}', values: 1x19 0x39 1x9 0x20}
      - {series: 'bowline_peer_stopped{job="bowline",instance="feed",peer="ops"}', values: 0x19 1x39 0x9 1x20}
      - {series: 'bowline_peer_up{job="bowline",instance="feed",peer="intern"}', values: _x40 1x29 0x20}
      - {series: 'bowline_peer_stopped{job="bowline",instance="feed",peer="intern"}', values: _x40 0x29 1x20}
    alert_rule_test:
      - {eval_time: 25m, alertname: BowlinePeerDown, exp_alerts: []}
      - eval_time: 72m
        alertname: BowlinePeerDown
        exp_alerts:
          - exp_labels: {severity: warning, job: bowline, instance: feed, peer: risk}
            exp_annotations:
              summary: "feed has lost its peer risk."
              runbook: docs/operate/MONITORING.md#bowlinepeerdown
      - {eval_time: 86m, alertname: BowlinePeerDown, exp_alerts: []}

  - name: a peer does not read; a full window and a peer that is down are no stall
    interval: 15s
    input_series:
      - series: 'bowline_peer_up{job="bowline",instance="feed",peer="risk"}'
        values: 1x15
      - series: 'bowline_peer_stalled{job="bowline",instance="feed",peer="risk",reason="peer_not_reading"}'
        values: 0x3 1x7 0
      - series: 'bowline_peer_stalled{job="bowline",instance="feed",peer="risk",reason="window"}'
        values: 1x15
      - series: 'bowline_peer_up{job="bowline",instance="feed",peer="spare"}'
        values: 0x15
      - series: 'bowline_peer_stalled{job="bowline",instance="feed",peer="spare",reason="no_answer"}'
        values: 1x15
    alert_rule_test:
      - {eval_time: 1m45s, alertname: BowlinePeerStalled, exp_alerts: []}
      - eval_time: 2m
        alertname: BowlinePeerStalled
        exp_alerts:
          - exp_labels: {severity: warning, job: bowline, instance: feed, peer: risk, reason: peer_not_reading}
            exp_annotations:
              summary: "feed cannot send to risk: peer_not_reading."
              runbook: docs/operate/MONITORING.md#bowlinepeerstalled
      - {eval_time: 3m, alertname: BowlinePeerStalled, exp_alerts: []}

  - name: 2% of the packets are lost; 0.5% and a single packet of a quiet peer are tolerated
    interval: 15s
    input_series:
      - series: 'bowline_peer_sent_packets_total{job="bowline",instance="feed",peer="risk"}'
        values: 0+1000x40
      - series: 'bowline_peer_lost_packets_total{job="bowline",instance="feed",peer="risk"}'
        values: 0+20x40
      - series: 'bowline_peer_sent_packets_total{job="bowline",instance="feed",peer="screen"}'
        values: 0+1000x40
      - series: 'bowline_peer_lost_packets_total{job="bowline",instance="feed",peer="screen"}'
        values: 0+5x40
      - series: 'bowline_peer_sent_packets_total{job="bowline",instance="feed",peer="quiet"}'
        values: 0+1x40
      - series: 'bowline_peer_lost_packets_total{job="bowline",instance="feed",peer="quiet"}'
        values: 0 1x15 2x15 3x8
    alert_rule_test:
      - {eval_time: 5m, alertname: BowlinePacketLoss, exp_alerts: []}
      - eval_time: 7m
        alertname: BowlinePacketLoss
        exp_alerts:
          - exp_labels: {severity: warning, job: bowline, instance: feed, peer: risk}
            exp_annotations:
              summary: "More than 1% of the packets from feed to risk are lost."
              runbook: docs/operate/MONITORING.md#bowlinepacketloss

  - name: a subscriber handles nothing; one that is behind but reads, and one without messages, are fine
    interval: 15s
    input_series:
      - series: 'bowline_answering{job="bowline",instance="feed"}'
        values: 1x20
      - series: 'bowline_overall_subscriber_topics{job="bowline",instance="feed",peer="risk"}'
        values: 3x20
      - series: 'bowline_overall_subscriber_max_lag_messages{job="bowline",instance="feed",peer="risk"}'
        values: 0x4 10+10x10 0x4
      - series: 'bowline_overall_subscriber_handled_messages{job="bowline",instance="feed",peer="risk"}'
        values: 0+10x4 40x10 160+10x4
      - series: 'bowline_overall_subscriber_topics{job="bowline",instance="feed",peer="slow"}'
        values: 3x20
      - series: 'bowline_overall_subscriber_max_lag_messages{job="bowline",instance="feed",peer="slow"}'
        values: 500x20
      - series: 'bowline_overall_subscriber_handled_messages{job="bowline",instance="feed",peer="slow"}'
        values: 0+10x20
      - series: 'bowline_overall_subscriber_topics{job="bowline",instance="feed",peer="idle"}'
        values: 1x20
      - series: 'bowline_overall_subscriber_max_lag_messages{job="bowline",instance="feed",peer="idle"}'
        values: 0x20
      - series: 'bowline_overall_subscriber_handled_messages{job="bowline",instance="feed",peer="idle"}'
        values: 7x20
    alert_rule_test:
      - {eval_time: 2m30s, alertname: BowlineSubscriberStopped, exp_alerts: []}
      - eval_time: 3m15s
        alertname: BowlineSubscriberStopped
        exp_alerts:
          - exp_labels: {severity: critical, job: bowline, instance: feed, peer: risk}
            exp_annotations:
              summary: "risk has stopped reading the topics of feed."
              runbook: docs/operate/MONITORING.md#bowlinesubscriberstopped
      - {eval_time: 4m, alertname: BowlineSubscriberStopped, exp_alerts: []}

  - name: a subscriber disappears, and another restarts quickly
    interval: 15s
    input_series:
      - series: 'bowline_answering{job="bowline",instance="feed"}'
        values: 1x80
      - series: 'bowline_overall_subscriber_topics{job="bowline",instance="feed",peer="risk"}'
        values: 3x3 stale
      - series: 'bowline_overall_subscriber_max_lag_messages{job="bowline",instance="feed",peer="risk"}'
        values: 0x3 stale
      - series: 'bowline_overall_subscriber_handled_messages{job="bowline",instance="feed",peer="risk"}'
        values: 0+10x3 stale
      - series: 'bowline_overall_subscriber_topics{job="bowline",instance="feed",peer="screen"}'
        values: 3x3 stale _ 3x80
      - series: 'bowline_overall_subscriber_max_lag_messages{job="bowline",instance="feed",peer="screen"}'
        values: 0x3 stale _ 0x80
      - series: 'bowline_overall_subscriber_handled_messages{job="bowline",instance="feed",peer="screen"}'
        values: 0+10x3 stale _ 60+10x80
    alert_rule_test:
      - {eval_time: 1m45s, alertname: BowlineSubscriberStopped, exp_alerts: []}
      - eval_time: 2m
        alertname: BowlineSubscriberStopped
        exp_alerts:
          - exp_labels: {severity: critical, job: bowline, instance: feed, peer: risk}
            exp_annotations:
              summary: "risk has stopped reading the topics of feed."
              runbook: docs/operate/MONITORING.md#bowlinesubscriberstopped
      - eval_time: 15m
        alertname: BowlineSubscriberStopped
        exp_alerts:
          - exp_labels: {severity: critical, job: bowline, instance: feed, peer: risk}
            exp_annotations:
              summary: "risk has stopped reading the topics of feed."
              runbook: docs/operate/MONITORING.md#bowlinesubscriberstopped
      - {eval_time: 16m, alertname: BowlineSubscriberStopped, exp_alerts: []}

  - name: the subscriber is not blamed when the publisher does not poll
    interval: 15s
    input_series:
      - series: 'bowline_answering{job="bowline",instance="feed"}'
        values: 0x20
      - series: 'bowline_overall_subscriber_topics{job="bowline",instance="feed",peer="risk"}'
        values: 3x20
      - series: 'bowline_overall_subscriber_max_lag_messages{job="bowline",instance="feed",peer="risk"}'
        values: 10x20
      - series: 'bowline_overall_subscriber_handled_messages{job="bowline",instance="feed",peer="risk"}'
        values: 40x20
    alert_rule_test:
      - {eval_time: 4m, alertname: BowlineSubscriberStopped, exp_alerts: []}

  - name: the subscriber is not blamed when the publisher is down
    interval: 15s
    input_series:
      - series: 'bowline_answering{job="bowline",instance="feed"}'
        values: 1x3 stale
      - series: 'bowline_overall_subscriber_topics{job="bowline",instance="feed",peer="risk"}'
        values: 3x3 stale
      - series: 'bowline_overall_subscriber_max_lag_messages{job="bowline",instance="feed",peer="risk"}'
        values: 0x3 stale
      - series: 'bowline_overall_subscriber_handled_messages{job="bowline",instance="feed",peer="risk"}'
        values: 0+10x3 stale
    alert_rule_test:
      - {eval_time: 4m, alertname: BowlineSubscriberStopped, exp_alerts: []}

  - name: a subscriber stays far behind, and another catches up
    interval: 15s
    input_series:
      - series: 'bowline_overall_subscriber_max_lag_messages{job="bowline",instance="feed",peer="risk"}'
        values: 0x3 10001x11 10000
      - series: 'bowline_overall_subscriber_max_lag_messages{job="bowline",instance="feed",peer="screen"}'
        values: 50000x5 0x12
    alert_rule_test:
      - {eval_time: 2m45s, alertname: BowlineSubscriberLagging, exp_alerts: []}
      - eval_time: 3m
        alertname: BowlineSubscriberLagging
        exp_alerts:
          - exp_labels: {severity: warning, job: bowline, instance: feed, peer: risk}
            exp_annotations:
              summary: "risk is more than 10,000 messages behind on a topic of feed."
              runbook: docs/operate/MONITORING.md#bowlinesubscriberlagging
      - {eval_time: 4m, alertname: BowlineSubscriberLagging, exp_alerts: []}

  - name: back-pressure goes on, after a burst that is tolerated
    interval: 15s
    input_series:
      - series: 'bowline_overall_topic_back_pressured_total{job="bowline",instance="feed"}'
        values: 0 50x14 60+10x15 210x10
    alert_rule_test:
      - {eval_time: 2m15s, alertname: BowlinePublisherBackPressured, exp_alerts: []}
      - {eval_time: 5m45s, alertname: BowlinePublisherBackPressured, exp_alerts: []}
      - eval_time: 6m
        alertname: BowlinePublisherBackPressured
        exp_alerts:
          - exp_labels: {severity: warning, job: bowline, instance: feed}
            exp_annotations:
              summary: "A subscriber or the journal keeps feed from publishing."
              runbook: docs/operate/MONITORING.md#bowlinepublisherbackpressured
      - {eval_time: 9m, alertname: BowlinePublisherBackPressured, exp_alerts: []}

  - name: messages are missed, and a restart is no new gap
    interval: 15s
    input_series:
      - series: 'bowline_overall_feed_messages_missed_total{job="bowline",instance="feed"}'
        values: 0x3 40x27 0x8
    alert_rule_test:
      - {eval_time: 45s, alertname: BowlineMessagesMissed, exp_alerts: []}
      - eval_time: 1m
        alertname: BowlineMessagesMissed
        exp_alerts:
          - exp_labels: {severity: warning, job: bowline, instance: feed}
            exp_annotations:
              summary: "feed has missed messages of a topic."
              runbook: docs/operate/MONITORING.md#bowlinemessagesmissed
      - {eval_time: 7m, alertname: BowlineMessagesMissed, exp_alerts: []}
      - {eval_time: 9m, alertname: BowlineMessagesMissed, exp_alerts: []}

  - name: the disk is full
    interval: 15s
    input_series:
      - series: 'bowline_overall_journal_full_topics{job="bowline",instance="feed"}'
        values: 0 1 0 0 2x3 0
    alert_rule_test:
      - {eval_time: 1m15s, alertname: BowlineJournalFull, exp_alerts: []}
      - eval_time: 1m30s
        alertname: BowlineJournalFull
        exp_alerts:
          - exp_labels: {severity: critical, job: bowline, instance: feed}
            exp_annotations:
              summary: "The journal of feed has no room on its disk."
              runbook: docs/operate/MONITORING.md#bowlinejournalfull
      - {eval_time: 2m, alertname: BowlineJournalFull, exp_alerts: []}

  - name: a journal fails
    interval: 15s
    input_series:
      - series: 'bowline_overall_journal_failed_topics{job="bowline",instance="feed"}'
        values: 0x3 1x3 0
    alert_rule_test:
      - {eval_time: 45s, alertname: BowlineJournalFailed, exp_alerts: []}
      - eval_time: 1m
        alertname: BowlineJournalFailed
        exp_alerts:
          - exp_labels: {severity: critical, job: bowline, instance: feed}
            exp_annotations:
              summary: "An error has ended the journal of a topic of feed."
              runbook: docs/operate/MONITORING.md#bowlinejournalfailed
      - {eval_time: 2m, alertname: BowlineJournalFailed, exp_alerts: []}

  - name: syncs are slow; a full disk and a failure have their own alerts
    interval: 15s
    input_series:
      - series: 'bowline_overall_journal_max_sync_lag_seconds{job="bowline",instance="feed"}'
        values: 0.01x3 8x20
      - series: 'bowline_overall_journal_full_topics{job="bowline",instance="feed"}'
        values: 0x11 1x3 0x8
      - series: 'bowline_overall_journal_failed_topics{job="bowline",instance="feed"}'
        values: 0x15 1x8
    alert_rule_test:
      - {eval_time: 1m45s, alertname: BowlineJournalSlow, exp_alerts: []}
      - eval_time: 2m
        alertname: BowlineJournalSlow
        exp_alerts:
          - exp_labels: {severity: warning, job: bowline, instance: feed}
            exp_annotations:
              summary: "Messages of feed wait more than 5 seconds to be synced."
              runbook: docs/operate/MONITORING.md#bowlinejournalslow
      - {eval_time: 3m, alertname: BowlineJournalSlow, exp_alerts: []}
      - {eval_time: 5m30s, alertname: BowlineJournalSlow, exp_alerts: []}

  - name: a replay finds damage
    interval: 15s
    input_series:
      - series: 'bowline_overall_journal_read_errors_total{job="bowline",instance="feed"}'
        values: 0x3 1x70
    alert_rule_test:
      - {eval_time: 45s, alertname: BowlineJournalReadErrors, exp_alerts: []}
      - eval_time: 1m
        alertname: BowlineJournalReadErrors
        exp_alerts:
          - exp_labels: {severity: warning, job: bowline, instance: feed}
            exp_annotations:
              summary: "A replay could not read the journal of feed."
              runbook: docs/operate/MONITORING.md#bowlinejournalreaderrors
      - {eval_time: 17m, alertname: BowlineJournalReadErrors, exp_alerts: []}

  - name: BowlineReplicaNoLeader
    interval: 15s
    input_series:
      - series: 'bowline_replica_has_leader{job="bowline",instance="r1",topic="orders"}'
        values: 1x3 0x8
    alert_rule_test:
      - {eval_time: 1m, alertname: BowlineReplicaNoLeader, exp_alerts: []}
      - eval_time: 1m30s
        alertname: BowlineReplicaNoLeader
        exp_alerts:
          - exp_labels: {severity: critical, job: bowline, instance: r1, topic: orders}
            exp_annotations:
              summary: "r1 hears no leader of orders."
              runbook: docs/operate/MONITORING.md#bowlinereplicanoleader

  - name: BowlineSubmissionsDropped
    interval: 15s
    input_series:
      - series: 'bowline_submitter_dropped_messages_total{job="bowline",instance="gateway",topic="orders"}'
        values: 0+3x40
    alert_rule_test:
      - {eval_time: 4m, alertname: BowlineSubmissionsDropped, exp_alerts: []}
      - eval_time: 6m
        alertname: BowlineSubmissionsDropped
        exp_alerts:
          - exp_labels: {severity: warning, job: bowline, instance: gateway, topic: orders}
            exp_annotations:
              summary: "Submissions of gateway to orders keep being dropped."
              runbook: docs/operate/MONITORING.md#bowlinesubmissionsdropped

  - name: BowlineResultsMissing, counted before the first scrape and later
    interval: 15s
    input_series:
      - {series: 'bowline_submitter_results_missing_total{job="bowline",instance="r1",topic="reports"}', values: 1x100}
      - {series: 'bowline_submitter_results_missing_total{job="bowline",instance="r2",topic="reports"}', values: 0x80 1x20}
    alert_rule_test:
      - eval_time: 1m
        alertname: BowlineResultsMissing
        exp_alerts:
          - exp_labels: {severity: critical, job: bowline, instance: r1, topic: reports}
            exp_annotations:
              summary: "reports may lack results of the service on r1."
              runbook: docs/operate/MONITORING.md#bowlineresultsmissing
      - {eval_time: 18m, alertname: BowlineResultsMissing, exp_alerts: []}
      - eval_time: 22m
        alertname: BowlineResultsMissing
        exp_alerts:
          - exp_labels: {severity: critical, job: bowline, instance: r2, topic: reports}
            exp_annotations:
              summary: "reports may lack results of the service on r2."
              runbook: docs/operate/MONITORING.md#bowlineresultsmissing

  - name: BowlineResultsDiffer, counted before the first scrape and later
    interval: 15s
    input_series:
      - {series: 'bowline_submitter_results_differ_total{job="bowline",instance="r1",topic="reports"}', values: 1x100}
      - {series: 'bowline_submitter_results_differ_total{job="bowline",instance="r2",topic="reports"}', values: 0x80 1x20}
    alert_rule_test:
      - eval_time: 1m
        alertname: BowlineResultsDiffer
        exp_alerts:
          - exp_labels: {severity: critical, job: bowline, instance: r1, topic: reports}
            exp_annotations:
              summary: "The service on r1 and another instance disagree in reports."
              runbook: docs/operate/MONITORING.md#bowlineresultsdiffer
      - {eval_time: 18m, alertname: BowlineResultsDiffer, exp_alerts: []}
      - eval_time: 22m
        alertname: BowlineResultsDiffer
        exp_alerts:
          - exp_labels: {severity: critical, job: bowline, instance: r2, topic: reports}
            exp_annotations:
              summary: "The service on r2 and another instance disagree in reports."
              runbook: docs/operate/MONITORING.md#bowlineresultsdiffer

  - name: BowlineLeaderUnreachable
    interval: 15s
    input_series:
      - series: 'bowline_feed_has_leader{job="bowline",instance="audit",topic="orders"}'
        values: 0 1x2 0x4 1x4
      - series: 'bowline_submitter_has_leader{job="bowline",instance="gateway",topic="orders"}'
        values: 0 1x2 0x4 stale
    alert_rule_test:
      - {eval_time: 1m, alertname: BowlineLeaderUnreachable, exp_alerts: []}
      - eval_time: 1m30s
        alertname: BowlineLeaderUnreachable
        exp_alerts:
          - exp_labels: {severity: critical, job: bowline, instance: audit, topic: orders}
            exp_annotations:
              summary: "audit reaches no leader of orders."
              runbook: docs/operate/MONITORING.md#bowlineleaderunreachable
          - exp_labels: {severity: critical, job: bowline, instance: gateway, topic: orders}
            exp_annotations:
              summary: "gateway reaches no leader of orders."
              runbook: docs/operate/MONITORING.md#bowlineleaderunreachable
      - {eval_time: 2m30s, alertname: BowlineLeaderUnreachable, exp_alerts: []}

  - name: BowlineReplicaOutOfSync
    interval: 15s
    input_series:
      - series: 'bowline_replica_in_sync{job="bowline",instance="r1",topic="orders",replica="r2"}'
        values: 1x3 0x8
      - series: 'bowline_replica_leads{job="bowline",instance="r1",topic="orders"}'
        values: 1x12
    alert_rule_test:
      - {eval_time: 1m, alertname: BowlineReplicaOutOfSync, exp_alerts: []}
      - eval_time: 2m
        alertname: BowlineReplicaOutOfSync
        exp_alerts:
          - exp_labels: {severity: warning, job: bowline, instance: r1, topic: orders, replica: r2}
            exp_annotations:
              summary: "The replica r2 of orders is down or not in sync."
              runbook: docs/operate/MONITORING.md#bowlinereplicaoutofsync

  - name: BowlineReplicaSlow
    interval: 15s
    input_series:
      - series: 'bowline_replica_slow{job="bowline",instance="r1",topic="orders",replica="r2"}'
        values: 0x3 1x12
    alert_rule_test:
      - {eval_time: 2m, alertname: BowlineReplicaSlow, exp_alerts: []}
      - eval_time: 3m30s
        alertname: BowlineReplicaSlow
        exp_alerts:
          - exp_labels: {severity: warning, job: bowline, instance: r1, topic: orders, replica: r2}
            exp_annotations:
              summary: "Commits of orders keep waiting for the replica r2."
              runbook: docs/operate/MONITORING.md#bowlinereplicaslow

  - name: BowlineCommitsSlow
    interval: 15s
    input_series:
      - series: 'bowline_submitter_commit_seconds_sum{job="bowline",instance="gateway",topic="orders"}'
        values: 0+1x20 30+10x24
      - series: 'bowline_submitter_commit_seconds_count{job="bowline",instance="gateway",topic="orders"}'
        values: 0+100x45
    alert_rule_test:
      - {eval_time: 5m, alertname: BowlineCommitsSlow, exp_alerts: []}
      - eval_time: 11m
        alertname: BowlineCommitsSlow
        exp_alerts:
          - exp_labels: {severity: warning, job: bowline, instance: gateway, topic: orders}
            exp_annotations:
              summary: "Submissions of gateway to orders wait long for their commits."
              runbook: docs/operate/MONITORING.md#bowlinecommitsslow

  - name: BowlineFailoverAtRisk
    interval: 15s
    input_series:
      - series: 'bowline_failover_risks{job="bowline",instance="r1"}'
        values: 0x3 1x30
    alert_rule_test:
      - {eval_time: 5m, alertname: BowlineFailoverAtRisk, exp_alerts: []}
      - eval_time: 7m
        alertname: BowlineFailoverAtRisk
        exp_alerts:
          - exp_labels: {severity: warning, job: bowline, instance: r1}
            exp_annotations:
              summary: "The next failover may not reach etcd from r1."
              runbook: docs/operate/MONITORING.md#bowlinefailoveratrisk

  - name: BowlineReplicaError
    interval: 15s
    input_series:
      - series: 'bowline_replica_error{job="bowline",instance="r1",topic="orders"}'
        values: 0x3 1x8
    alert_rule_test:
      - {eval_time: 1m, alertname: BowlineReplicaError, exp_alerts: []}
      - eval_time: 1m30s
        alertname: BowlineReplicaError
        exp_alerts:
          - exp_labels: {severity: critical, job: bowline, instance: r1, topic: orders}
            exp_annotations:
              summary: "The replica of orders on r1 needs attention."
              runbook: docs/operate/MONITORING.md#bowlinereplicaerror

  - name: BowlineLeaderUnstable
    interval: 15s
    input_series:
      - series: 'bowline_replica_leader_changes_total{job="bowline",instance="r1",topic="orders"}'
        values: 1x3 2+2x8
    alert_rule_test:
      - {eval_time: 1m, alertname: BowlineLeaderUnstable, exp_alerts: []}
      - eval_time: 2m
        alertname: BowlineLeaderUnstable
        exp_alerts:
          - exp_labels: {severity: warning, job: bowline, instance: r1, topic: orders}
            exp_annotations:
              summary: "The leader of orders has changed more than five times in ten minutes."
              runbook: docs/operate/MONITORING.md#bowlineleaderunstable

  - name: BowlineIngestLineDead
    interval: 15s
    input_series:
      - {series: 'bowline_ingest_line_silence_seconds{job="bowline",instance="feed",topic="itch",line="a"}', values: 0x100}
      - {series: 'bowline_ingest_line_silence_seconds{job="bowline",instance="feed",topic="itch",line="b"}', values: 0+15x100}
      - series: 'bowline_ingest_line_silence_seconds{job="bowline",instance="feed",topic="only",line="c"}'
        values: 0x4 15+15x96
      - {series: 'bowline_ingest_line_packets_total{job="bowline",instance="feed",topic="only",line="c"}', values: 0+9x4 36x96}
    alert_rule_test:
      - {eval_time: 30s, alertname: BowlineIngestLineDead, exp_alerts: []}
      - eval_time: 2m
        alertname: BowlineIngestLineDead
        exp_alerts:
          - &dead_line
            exp_labels: {severity: warning, job: bowline, instance: feed, topic: itch, line: b}
            exp_annotations:
              summary: "feed hears nothing on the line b of itch."
              runbook: docs/operate/MONITORING.md#bowlineingestlinedead
          - exp_labels: {severity: warning, job: bowline, instance: feed, topic: only, line: c}
            exp_annotations:
              summary: "feed hears nothing on the line c of only."
              runbook: docs/operate/MONITORING.md#bowlineingestlinedead
      - eval_time: 20m
        alertname: BowlineIngestLineDead
        exp_alerts: [*dead_line]

  - name: BowlineIngestDeaf
    interval: 1m
    input_series:
      - {series: 'bowline_ingest_line_packets_total{instance="feed",topic="itch",line="a"}', values: 0x20}
      - {series: 'bowline_ingest_line_malformed_total{instance="feed",topic="itch",line="a"}', values: 0x20}
      - {series: 'bowline_ingest_topic_live{instance="feed",topic="itch"}', values: 1x20}
      - {series: 'bowline_ingest_line_packets_total{instance="feed",topic="night",line="a"}', values: 9x20}
      - {series: 'bowline_ingest_line_malformed_total{instance="feed",topic="night",line="a"}', values: 0x20}
      - {series: 'bowline_ingest_topic_live{instance="feed",topic="night"}', values: 1x20}
      - {series: 'bowline_ingest_line_packets_total{instance="feed",topic="capture",line="a"}', values: 0x20}
      - {series: 'bowline_ingest_line_malformed_total{instance="feed",topic="capture",line="a"}', values: 0x20}
      - {series: 'bowline_ingest_topic_live{instance="feed",topic="capture"}', values: 0x20}
    alert_rule_test:
      - {eval_time: 14m, alertname: BowlineIngestDeaf, exp_alerts: []}
      - eval_time: 16m
        alertname: BowlineIngestDeaf
        exp_alerts:
          - exp_labels: {severity: warning, instance: feed, topic: itch}
            exp_annotations:
              summary: "feed has never heard a line of itch."
              runbook: docs/operate/MONITORING.md#bowlineingestdeaf

  - name: BowlineIngestLastSource
    interval: 15s
    input_series:
      - {series: 'bowline_ingest_topic_sources_left{instance="desk",topic="itch"}', values: 2x4 1x8}
      - {series: 'bowline_ingest_topic_sources_left{instance="desk",topic="pitch"}', values: 3x4 2x8}
    alert_rule_test:
      - {eval_time: 1m, alertname: BowlineIngestLastSource, exp_alerts: []}
      - eval_time: 3m
        alertname: BowlineIngestLastSource
        exp_alerts:
          - exp_labels: {severity: warning, instance: desk, topic: itch}
            exp_annotations:
              summary: "desk has at most one working source for itch."
              runbook: docs/operate/MONITORING.md#bowlineingestlastsource

  - name: BowlineIngestGap
    interval: 15s
    input_series:
      - {series: 'bowline_ingest_topic_gaps_total{job="bowline",instance="feed",topic="itch"}', values: 0x4 1x8}
    alert_rule_test:
      - {eval_time: 1m, alertname: BowlineIngestGap, exp_alerts: []}
      - eval_time: 2m
        alertname: BowlineIngestGap
        exp_alerts:
          - exp_labels: {severity: critical, job: bowline, instance: feed, topic: itch}
            exp_annotations:
              summary: "No line has brought some of the exchange's messages for itch to feed."
              runbook: docs/operate/MONITORING.md#bowlineingestgap

  - name: ingests that have no series of their own
    interval: 1m
    input_series:
      - {series: 'bowline_omitted_ingest_gaps_total{topic="*",line="*"}', values: 0+1x20}
      - {series: 'bowline_omitted_ingests_deaf{topic="*",line="*"}', values: 1x20}
      - {series: 'bowline_omitted_ingest_dead_lines{topic="*",line="*"}', values: 1x20}
    promql_expr_test:
      - expr: count(ALERTS{alertstate="firing",alertname=~"BowlineIngest.*"})
        eval_time: 16m
        exp_samples: [{labels: '{}', value: 3}]

  - name: BowlineTableFilling
    interval: 1m
    input_series:
      - {series: 'bowline_table_used_entries{instance="r1",table="peer_slots"}', values: 79x3 80x3}
      - {series: 'bowline_table_limit_entries{instance="r1",table="peer_slots"}', values: 100x7}
    alert_rule_test:
      - {eval_time: 3m, alertname: BowlineTableFilling, exp_alerts: []}
      - eval_time: 6m
        alertname: BowlineTableFilling
        exp_alerts:
          - exp_labels: {severity: warning, instance: r1, table: peer_slots}
            exp_annotations:
              summary: "The table peer_slots of r1 is at least 80% full."
              runbook: docs/operate/MONITORING.md#bowlinetablefilling

  - name: BowlineTableFilling for configured peers
    interval: 1m
    input_series:
      - {series: 'bowline_table_used_entries{instance="r1",table="configured_peers"}', values: 112x3 113x3}
      - {series: 'bowline_table_limit_entries{instance="r1",table="configured_peers"}', values: 116x7}
    alert_rule_test:
      - {eval_time: 3m, alertname: BowlineTableFilling, exp_alerts: []}
      - eval_time: 6m
        alertname: BowlineTableFilling
        exp_alerts:
          - exp_labels: {severity: warning, instance: r1, table: configured_peers}
            exp_annotations:
              summary: "The table configured_peers of r1 is at least 80% full."
              runbook: docs/operate/MONITORING.md#bowlinetablefilling
