# promtool test rules alerts.test.yaml
# Each test lists all alerts that fire at one time. A series 'a+bxn' starts at a and rises by b each minute, n times.
rule_files: [alerts.yaml]
evaluation_interval: 1m

tests:
  - name: a healthy cluster under load, one of whose nodes is restarted, has no alerts
    interval: 1m
    input_series:
      - &led { series: 'shardedkv_group_has_leader{group="g1",node="n1"}', values: '1x180' }
      - { series: 'shardedkv_group_has_leader{group="g1",node="n2"}', values: '1x20 0 1x160' }
      - { series: 'up{job="skv",instance="n1:8081"}', values: '1x180' }
      - { series: 'up{job="skv",instance="n2:8082"}', values: '1x20 0 1x160' }
      - { series: 'shardedkv_log_batches_total{node="n2"}', values: '0+600x20 0+600x160' }
      - { series: 'shardedkv_log_sync_time_seconds_total{node="n2"}', values: '0+3x20 0+3x160' }
      - { series: 'shardedkv_request_duration_seconds_count{node="n1",kind="put",outcome="ok"}', values: '0+6000x180' }
      - { series: 'shardedkv_request_duration_seconds_count{node="n1",kind="put",outcome="unavailable"}', values: '0x20 30x160' }
      - { series: 'shardedkv_request_duration_seconds_bucket{node="n1",kind="put",le="0.5"}', values: '0+6000x180' }
      - { series: 'shardedkv_request_duration_seconds_bucket{node="n1",kind="put",le="+Inf"}', values: '0+6000x180' }
      - { series: 'shardedkv_group_leader_changes_total{group="g1",node="n1"}', values: '0x20 2x160' }
      - { series: 'shardedkv_replica_restarts_total{group="g1",node="n1"}', values: '0x180' }
      - { series: 'shardedkv_snapshots_made_total{group="g1",node="n1"}', values: '0x20 1x160' }
      - { series: 'shardedkv_writes_refused{node="n1"}', values: '0x180' }
      - { series: 'shardedkv_log_failed{node="n1"}', values: '0x180' }
      - { series: 'shardedkv_disk_free_bytes{node="n1"}', values: '1e12-1e6x180' }
      - { series: 'shardedkv_stores_withdrawn_total{group="g1",node="n1"}', values: '0x180' }
      - { series: 'shardedkv_scrub_findings_total{group="g1",node="n1"}', values: '0x180' }
      - { series: 'shardedkv_scrub_last_pass_timestamp_seconds{group="g1",node="n1"}', values: '0+60x180' }
    promql_expr_test:
      - { eval_time: 15m, expr: &firing 'count by (alertname) (ALERTS{alertstate="firing"})', exp_samples: [] }
      - { eval_time: 21m, expr: *firing, exp_samples: [] }
      - { eval_time: 30m, expr: *firing, exp_samples: [] }
      - { eval_time: 3h, expr: *firing, exp_samples: [] }

  - name: no node is running
    interval: 1m
    input_series:
      - { series: 'shardedkv_group_has_leader{group="g1",node="n1"}', values: '1x5 stale' }
    promql_expr_test:
      - { eval_time: 5m, expr: *firing, exp_samples: [] }
      - { eval_time: 8m, expr: *firing, exp_samples: [{ labels: '{alertname="SkvNoNodeAnswers"}', value: 1 }] }

  - name: a group has a leader as long as one of its replicas knows one
    interval: 1m
    input_series:
      - { series: 'shardedkv_group_has_leader{group="g1",node="n1"}', values: '1x5 0x20' }
      - { series: 'shardedkv_group_has_leader{group="g1",node="n2"}', values: '1x10 0x20' }
      - { series: 'shardedkv_group_has_leader{group="g2",node="n1"}', values: '1x30' }
    promql_expr_test:
      - { eval_time: 10m, expr: *firing, exp_samples: [] }
      - { eval_time: 13m, expr: *firing, exp_samples: [{ labels: '{alertname="SkvGroupWithoutLeader"}', value: 1 }] }
    alert_rule_test:
      - eval_time: 13m
        alertname: SkvGroupWithoutLeader
        exp_alerts:
          - exp_labels: { severity: critical, group: g1 }
            exp_annotations:
              summary: "g1 has no leader: its shards are not served."
              description: >-
                A majority of the group's replicas are down or cannot reach each other. `skv status` shows their nodes.
                Start the nodes that are down, and check the network between them. Do not start any node with an empty
                data directory until the group has a leader again.

  - name: more than 1% of requests fail; requests that the store rejects by its own rules do not count
    interval: 1m
    input_series:
      - *led
      - { series: 'shardedkv_request_duration_seconds_count{kind="put",outcome="ok"}', values: '0+6000x60' }
      - { series: 'shardedkv_request_duration_seconds_count{kind="cas",outcome="condition-failed"}', values: '0+600x60' }
      - { series: 'shardedkv_request_duration_seconds_count{kind="put",outcome="no-room"}', values: '0+6x20 120+120x40' }
    promql_expr_test:
      - { eval_time: 20m, expr: *firing, exp_samples: [] }
      - { eval_time: 30m, expr: *firing, exp_samples: [{ labels: '{alertname="SkvRequestsFail"}', value: 1 }] }

  - name: slow requests; scans do not count
    interval: 1m
    input_series:
      - *led
      - { series: 'shardedkv_request_duration_seconds_bucket{kind="scan",le="0.5"}', values: '0x60' }
      - { series: 'shardedkv_request_duration_seconds_bucket{kind="scan",le="1"}', values: '0+600x60' }
      - { series: 'shardedkv_request_duration_seconds_bucket{kind="scan",le="+Inf"}', values: '0+600x60' }
      - { series: 'shardedkv_request_duration_seconds_bucket{kind="put",le="0.5"}', values: '0+600x20 12000+580x40' }
      - { series: 'shardedkv_request_duration_seconds_bucket{kind="put",le="1"}', values: '0+600x60' }
      - { series: 'shardedkv_request_duration_seconds_bucket{kind="put",le="+Inf"}', values: '0+600x60' }
    promql_expr_test:
      - { eval_time: 20m, expr: *firing, exp_samples: [] }
      - { eval_time: 45m, expr: *firing, exp_samples: [{ labels: '{alertname="SkvRequestsSlow"}', value: 1 }] }

  - name: a node is down; another job's target does not count
    interval: 1m
    input_series:
      - *led
      - { series: 'up{job="skv",instance="n2:8082"}', values: '1x5 0x10' }
      - { series: 'up{job="other",instance="n2:9100"}', values: '0x20' }
    promql_expr_test:
      - { eval_time: 5m, expr: *firing, exp_samples: [] }
      - { eval_time: 9m, expr: *firing, exp_samples: [{ labels: '{alertname="SkvNodeDown"}', value: 1 }] }

  - name: a pod is restarted, and later stays pending, so that it is no target
    interval: 1m
    input_series:
      - *led
      - { series: 'up{job="skv",pod="skv-2"}', values: '1x10 stale' }
      - { series: 'shardedkv_peer_missing{node="skv-0",peer="skv-1"}', values: '0x20' }
      - { series: 'shardedkv_peer_missing{node="skv-0",peer="skv-2"}', values: '0x3 1 0x5 1x10' }
      - { series: 'shardedkv_peer_missing{node="skv-1",peer="skv-2"}', values: '0x3 1 0x5 1x10' }
    promql_expr_test:
      - { eval_time: 4m, expr: *firing, exp_samples: [] }
      - { eval_time: 10m, expr: *firing, exp_samples: [] }
      - { eval_time: 14m, expr: *firing, exp_samples: [{ labels: '{alertname="SkvNodeMissing"}', value: 1 }] }

  - name: a read-only node is restarted, and later stays down, which pages nobody
    interval: 1m
    input_series:
      - *led
      - { series: 'up{job="skv",instance="n4:8084"}', values: '1x3 0 1x5 0x60' }
      - { series: 'shardedkv_node_readonly{job="skv",instance="n4:8084",node="n4"}', values: '1x3 stale 1x5 stale' }
      - { series: 'shardedkv_readonly_missing{node="n1",peer="n4"}', values: '0x3 1 0x5 1x60' }
      - { series: 'shardedkv_readonly_lag_seconds{node="n1",peer="n4"}', values: '0x10 0+60x60' }
    promql_expr_test:
      - { eval_time: 14m, expr: *firing, exp_samples: [] }
      - { eval_time: 1h, expr: *firing, exp_samples: [{ labels: '{alertname="SkvReadOnlyNodeMissing"}', value: 1 }] }

  - name: a read-only node is connected, but falls behind
    interval: 1m
    input_series:
      - *led
      - { series: 'shardedkv_readonly_missing{node="n1",peer="n4"}', values: '0x30' }
      - { series: 'shardedkv_readonly_lag_seconds{node="n1",peer="n4"}', values: '0x3 90 0x5 0+30x20' }
    promql_expr_test:
      - { eval_time: 12m, expr: *firing, exp_samples: [] }
      - { eval_time: 25m, expr: *firing, exp_samples: [{ labels: '{alertname="SkvReadOnlyNodeBehind"}', value: 1 }] }

  - name: a read-only node that remembers a leader hides neither its loss nor that of all voting nodes
    interval: 1m
    input_series:
      - { series: 'shardedkv_group_has_leader{group="g1",node="n1"}', values: '1x5 0x5 stale' }
      - { series: 'shardedkv_group_has_leader{group="g1",node="n4"}', values: '1x20' }
      - { series: 'shardedkv_node_readonly{node="n1"}', values: '0x11 stale' }
      - { series: 'shardedkv_node_readonly{node="n4"}', values: '1x20' }
    promql_expr_test:
      - { eval_time: 9m, expr: *firing, exp_samples: [{ labels: '{alertname="SkvGroupWithoutLeader"}', value: 1 }] }
      - { eval_time: 16m, expr: *firing, exp_samples: [{ labels: '{alertname="SkvNoNodeAnswers"}', value: 1 }] }

  - name: a link is relayed for a moment, and later stays broken
    interval: 1m
    input_series:
      - *led
      - { series: 'shardedkv_peer_relayed{node="skv-0",peer="skv-1"}', values: '0x3 1 0x5 1x10' }
    promql_expr_test:
      - { eval_time: 10m, expr: *firing, exp_samples: [] }
      - { eval_time: 18m, expr: *firing, exp_samples: [{ labels: '{alertname="SkvLinkBroken"}', value: 1 }] }

  - name: a node keeps restarting
    interval: 1m
    input_series:
      - *led
      - { series: 'shardedkv_log_batches_total{node="n1"}', values: '9+1x5 8+1x5 7+1x5 6+1x5 5+1x5' }
    promql_expr_test:
      - { eval_time: 20m, expr: *firing, exp_samples: [] }
      - { eval_time: 26m, expr: *firing, exp_samples: [{ labels: '{alertname="SkvNodeRestarts"}', value: 1 }] }

  - name: a replica is down; one whose disk refuses writes restarts automatically
    interval: 1m
    input_series:
      - *led
      - { series: 'shardedkv_replicas_down{node="n1",reason="JournalRefused"}', values: '1x30' }
      - { series: 'shardedkv_replicas_down{node="n1",reason="StoreRefused"}', values: '1x30' }
      - { series: 'shardedkv_replicas_down{node="n1",reason="JournalNotSynced"}', values: '_x10 3 stale' }
    promql_expr_test:
      - { eval_time: 10m, expr: *firing, exp_samples: [] }
      - { eval_time: 14m, expr: *firing, exp_samples: [{ labels: '{alertname="SkvReplicaDown"}', value: 1 }] }

  - name: a replica keeps restarting
    interval: 1m
    input_series:
      - *led
      - { series: 'shardedkv_replica_restarts_total{group="g1",node="n1"}', values: '0x10 1x10 2+2x20' }
    promql_expr_test:
      - { eval_time: 20m, expr: *firing, exp_samples: [] }
      - { eval_time: 30m, expr: *firing, exp_samples: [{ labels: '{alertname="SkvReplicaRestarts"}', value: 1 }] }

  - name: the leader keeps changing; one election is seen by every node
    interval: 1m
    input_series:
      - *led
      - { series: 'shardedkv_group_leader_changes_total{group="g1",node="n1"}', values: '0x10 3x10 3+1x20' }
      - { series: 'shardedkv_group_leader_changes_total{group="g1",node="n2"}', values: '0x10 3x10 3+1x20' }
    promql_expr_test:
      - { eval_time: 15m, expr: *firing, exp_samples: [] }
      - { eval_time: 35m, expr: *firing, exp_samples: [{ labels: '{alertname="SkvLeadersChange"}', value: 1 }] }

  - name: a replica that never catches up; a new one needs a snapshot
    interval: 1m
    input_series:
      - *led
      - { series: 'shardedkv_snapshots_made_total{group="g1",node="n1"}', values: '0x10 2x10 2+1x40' }
    promql_expr_test:
      - { eval_time: 20m, expr: *firing, exp_samples: [] }
      - { eval_time: 50m, expr: *firing, exp_samples: [{ labels: '{alertname="SkvSnapshotsRepeat"}', value: 1 }] }

  - name: a disk is full
    interval: 1m
    input_series:
      - *led
      - { series: 'shardedkv_writes_refused{node="n1"}', values: '0x10 1x10' }
    promql_expr_test:
      - { eval_time: 10m, expr: *firing, exp_samples: [] }
      - { eval_time: 13m, expr: *firing, exp_samples: [{ labels: '{alertname="SkvDiskFull"}', value: 1 }] }

  - name: a disk that lasts for ten hours, and one that lasts for three
    interval: 1m
    input_series:
      - *led
      - { series: 'shardedkv_disk_free_bytes{node="n1"}', values: '600e9-1e9x130' }
      - { series: 'shardedkv_disk_free_bytes{node="n2"}', values: '600e9x60 600e9-3e9x70' }
    promql_expr_test:
      - { eval_time: 60m, expr: *firing, exp_samples: [] }
      - { eval_time: 130m, expr: *firing, exp_samples: [{ labels: '{alertname="SkvDiskFills"}', value: 1 }] }

  - name: a log that stopped
    interval: 1m
    input_series:
      - *led
      - { series: 'shardedkv_log_failed{node="n1"}', values: '0x10 1x10' }
    promql_expr_test:
      - { eval_time: 10m, expr: *firing, exp_samples: [] }
      - { eval_time: 13m, expr: *firing, exp_samples: [{ labels: '{alertname="SkvLogStopped"}', value: 1 }] }

  - name: a certificate whose last 30 days begin after ten minutes, and which is renewed after 100; the time begins at 0
    interval: 1m
    input_series:
      - *led
      - { series: 'shardedkv_certificate_expiry_timestamp_seconds{node="n1"}', values: '2592600x100 31536000x20' }
    promql_expr_test:
      - { eval_time: 65m, expr: *firing, exp_samples: [] }
      - { eval_time: 80m, expr: *firing, exp_samples: [{ labels: '{alertname="SkvCertificateExpiring"}', value: 1 }] }
      - { eval_time: 110m, expr: *firing, exp_samples: [] }

  - name: backups every ten minutes that stop, and go on at another node after 100 minutes
    interval: 1m
    input_series:
      - *led
      - { series: 'shardedkv_backup_interval_seconds{node="n1"}', values: '600x120' }
      - { series: 'shardedkv_backup_last_success_timestamp_seconds{node="n1"}', values: '60x120' }
      - { series: 'shardedkv_backup_last_success_timestamp_seconds{node="n2"}', values: '0x100 6000x20' }
    promql_expr_test:
      - { eval_time: 45m, expr: *firing, exp_samples: [] }
      - { eval_time: 60m, expr: *firing, exp_samples: [{ labels: '{alertname="SkvBackupTooOld"}', value: 1 }] }
      - { eval_time: 110m, expr: *firing, exp_samples: [] }

  - name: a slow disk
    interval: 1m
    input_series:
      - *led
      - { series: 'shardedkv_log_batches_total{node="n1"}', values: '0+60x60' }
      - { series: 'shardedkv_log_sync_time_seconds_total{node="n1"}', values: '0+3x20 60+12x40' }
    promql_expr_test:
      - { eval_time: 20m, expr: *firing, exp_samples: [] }
      - { eval_time: 45m, expr: *firing, exp_samples: [{ labels: '{alertname="SkvSyncsSlow"}', value: 1 }] }

  - name: damage, found by the scrub or when it was read
    interval: 1m
    input_series:
      - *led
      - { series: 'shardedkv_scrub_findings_total{group="g1",node="n1"}', values: '0x10 1x30' }
      - { series: 'shardedkv_stores_withdrawn_total{group="g2",node="n1"}', values: '0x20 1x20' }
    promql_expr_test:
      - { eval_time: 10m, expr: *firing, exp_samples: [] }
      - { eval_time: 13m, expr: *firing, exp_samples: [{ labels: '{alertname="SkvDataDamaged"}', value: 1 }] }
      - { eval_time: 23m, expr: *firing, exp_samples: [{ labels: '{alertname="SkvDataDamaged"}', value: 2 }] }

  - name: a store that was not scrubbed for more than a week; the time begins at 0
    interval: 1m
    input_series:
      - *led
      - { series: 'shardedkv_scrub_last_pass_timestamp_seconds{group="g1",node="n1"}', values: '-603600x100' }
    promql_expr_test:
      - { eval_time: 70m, expr: *firing, exp_samples: [] }
      - { eval_time: 90m, expr: *firing, exp_samples: [{ labels: '{alertname="SkvScrubBehind"}', value: 1 }] }

  - name: a node refuses a short burst of clients, and later refuses them for minutes
    interval: 1m
    input_series:
      - *led
      - { series: 'shardedkv_http_refused_total{node="n1"}', values: '0x5 900x14 900+60x20' }
    promql_expr_test:
      - { eval_time: 11m, expr: *firing, exp_samples: [] }
      - { eval_time: 30m, expr: *firing, exp_samples: [{ labels: '{alertname="SkvClientsRefused"}', value: 1 }] }

  - name: reminders are late and then fail; a projection fails, and falls behind while it is paused
    interval: 1m
    input_series:
      - *led
      - { series: 'shardedkv_reminders_overdue_seconds{queue="q",node="n1"}', values: '1x9 90x9 0x60' }
      - { series: 'shardedkv_reminders_failed{queue="q",node="n1"}', values: '0x19 3x9 0x50' }
      - { series: 'shardedkv_projection_failing{projection="p",node="n1"}', values: '0x29 1x50' }
      - { series: 'shardedkv_projection_paused{projection="p",node="n1"}', values: '0x39 1x40' }
      - { series: 'shardedkv_projection_lag_seconds{projection="p",node="n1"}', values: '0x29 0+60x50' }
    promql_expr_test:
      - { eval_time: 9m, expr: *firing, exp_samples: [] }
      - { eval_time: 18m, expr: *firing, exp_samples: [{ labels: '{alertname="SkvRemindersOverdue"}', value: 1 }] }
      - { eval_time: 28m, expr: *firing, exp_samples: [{ labels: '{alertname="SkvRemindersFailed"}', value: 1 }] }
      - { eval_time: 38m, expr: *firing, exp_samples: [{ labels: '{alertname="SkvProjectionFailing"}', value: 1 }] }
      - { eval_time: 60m, expr: *firing, exp_samples: [{ labels: '{alertname="SkvProjectionBehind"}', value: 1 }] }
