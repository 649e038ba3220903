# Prometheus alert rules for ShardedKv. A critical alert should page someone; a warning needs attention the same day.
groups:
  - name: shardedkv-service
    rules:
      - alert: SkvNoNodeAnswers
        expr: absent(shardedkv_group_has_leader unless on (node) shardedkv_node_readonly == 1)
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Prometheus receives no metrics from any voting node of the store."
          description: >-
            Start the nodes. If `skv health` shows that they are serving, make their HTTP ports reachable from
            Prometheus.

      - alert: SkvGroupWithoutLeader
        expr: max by (group) (shardedkv_group_has_leader unless on (node) shardedkv_node_readonly == 1) < 1
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.group }} has no leader: its shards are not served."
          description: >-
            A majority of the group's replicas are down or cannot reach each other. `skv status` shows their nodes.
            Start the nodes that are down, and check the network between them. Do not start any node with an empty data
            directory until the group has a leader again.

      - alert: SkvRequestsFail
        expr: |
          sum(rate(shardedkv_request_duration_seconds_count{outcome=~"busy|no-room|unavailable|unknown"}[5m]))
            > 0.01 * sum(rate(shardedkv_request_duration_seconds_count[5m]))
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "{{ $value | humanize }} requests per second are failing, more than 1% of all requests."
          description: >-
            Check "Requests by outcome" on the dashboard. For no-room, free up disk space. For busy, send fewer
            concurrent requests or add nodes. For unavailable and unknown, start the nodes that `skv health` reports as
            down.

      - alert: SkvClientsRefused
        expr: rate(shardedkv_http_refused_total[2m]) > 0.1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.node }} lacks memory or connections for {{ $value | humanize }} requests per second."
          description: >-
            Compare shardedkv_http_connections and shardedkv_memory_clients_bytes with their limits. Find the client
            that uses them up, or give the node more memory and file descriptors.

      - alert: SkvRequestsSlow
        expr: |
          histogram_quantile(0.99, sum by (le) (rate(shardedkv_request_duration_seconds_bucket{kind!~"get-many|put-many|restore|scan"}[5m]))) > 0.5
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The 99th percentile of request latency is {{ $value | humanizeDuration }}."
          description: >-
            Check the Raft log's sync time and the nodes' CPU usage. If the disk is slow, use a faster or dedicated one.
            If the CPUs are busy, add nodes.

  - name: shardedkv-nodes
    rules:
      # A node that is down cannot say that it is read-only, so this goes by what it said last.
      - alert: SkvNodeDown
        expr: up{job="skv"} == 0 unless on (job, instance) last_over_time(shardedkv_node_readonly[15d]) == 1
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} is not responding; its groups may not tolerate another node failure."
          description: >-
            Start the node; its log says why it stopped. If its disk is lost, start it with an empty data directory. If
            its machine is lost, start it on another machine under the same name.

      # A pod that is pending has no address, so Prometheus has no target for it and SkvNodeDown stays silent.
      - alert: SkvNodeMissing
        expr: count by (peer) (shardedkv_peer_missing > 0)
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} nodes cannot reach {{ $labels.peer }}."
          description: >-
            Start the node. If its pod is pending, `kubectl describe pod` says why; each pod needs a machine of its own.
            If it is running, check the network between the nodes.

      - alert: SkvReadOnlyNodeMissing
        expr: count by (peer) (shardedkv_readonly_missing > 0)
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} nodes cannot reach the read-only node {{ $labels.peer }}."
          description: >-
            The cluster works without it, but its copy of the data is getting out of date. Start the node, or check the
            network. If it will not come back, remove it with `skv drain`.

      - alert: SkvReadOnlyNodeBehind
        expr: max by (peer) (shardedkv_readonly_lag_seconds) > 60 unless on (peer) shardedkv_readonly_missing > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The read-only node {{ $labels.peer }} is {{ $value | humanizeDuration }} behind."
          description: >-
            Its eventual reads return old values, and a recovery from it would lose the writes that it lacks. A new node
            catches up by itself. Otherwise check its disk, and the bandwidth between it and the leaders.

      - alert: SkvLinkBroken
        expr: count by (peer) (shardedkv_peer_relayed > 0)
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} nodes reach {{ $labels.peer }} only through other nodes."
          description: >-
            Check the network between the nodes; `skv health` names the link. Until it is repaired, the loss of a node
            that relays the traffic can stop groups.

      - alert: SkvNodeRestarts
        expr: resets(shardedkv_log_batches_total[1h]) > 3
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.node }} restarted {{ $value }} times in the last hour."
          description: >-
            The last log lines before each start say why the node stopped. If they give no reason, the operating system
            probably killed it for lack of memory: give it more.

      - alert: SkvReplicaDown
        expr: |
          max_over_time(shardedkv_replicas_down{reason!~"JournalRefused|StoreRefused"}[5m]) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} replicas on {{ $labels.node }} have stopped: {{ $labels.reason }}."
          description: >-
            The node's log says what to do, and `skv status` shows the affected groups. For JournalNotSynced or
            JournalDamaged, check the disk, stop the node and run `skv repair`. A store that is damaged, differs from
            the others or is behind is fetched again automatically.

      - alert: SkvReplicaRestarts
        expr: increase(shardedkv_replica_restarts_total[1h]) > 5
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "The replica of {{ $labels.group }} on {{ $labels.node }} keeps restarting."
          description: >-
            Writes to its disk or to its Raft log's database are failing; the node's log says which and why. Free up
            disk space, or fix the problem that the log names.

      - alert: SkvLeadersChange
        expr: max by (group) (increase(shardedkv_group_leader_changes_total[15m])) > 5
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.group }} changed its leader {{ $value | humanize }} times in the last 15 minutes."
          description: >-
            Nodes are losing contact with each other for half a second or more. Check the network between them, CPU
            contention from other processes, and the Raft log's sync time.

      - alert: SkvSnapshotsRepeat
        expr: sum by (group) (increase(shardedkv_snapshots_made_total[1h])) > 10
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.group }} keeps creating snapshots because a replica cannot catch up."
          description: >-
            While a snapshot is being fetched, the group writes more than its log retains. Raise
            sharded-kv.replica.compaction.held-bytes-max on its nodes, or reduce the write rate until the replica has
            caught up.

  - name: shardedkv-disks
    rules:
      - alert: SkvDiskFull
        expr: shardedkv_writes_refused > 0
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "The disk of {{ $labels.node }} has too little free space for writes."
          description: >-
            Free up space or enlarge the disk; the node then recovers automatically. A group refuses writes once a
            majority of its nodes have full disks.

      - alert: SkvDiskFills
        expr: predict_linear(shardedkv_disk_free_bytes[1h], 4 * 3600) < 0
        for: 15m
        labels:
          severity: critical
        annotations:
          summary: "At the current rate, the disk of {{ $labels.node }} will be full within four hours."
          description: >-
            Enlarge the disk, delete files that do not belong to the store, or reduce the writes that are filling it.
            Adding nodes reduces the data on each node.

      - alert: SkvLogStopped
        expr: shardedkv_log_failed > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The Raft log of {{ $labels.node }} has stopped after a disk error."
          description: >-
            Stop the node, check its disk and run `skv repair`. If the disk is faulty, start the node with a new, empty
            one; it then copies its replicas from the other nodes.

      - alert: SkvSyncsSlow
        expr: rate(shardedkv_log_sync_time_seconds_total[5m]) / rate(shardedkv_log_batches_total[5m]) > 0.1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Raft log syncs on {{ $labels.node }} take {{ $value | humanizeDuration }} on average."
          description: >-
            Every write waits for a sync. Give the node a dedicated or faster disk.

      - alert: SkvDataDamaged
        expr: increase(shardedkv_stores_withdrawn_total[1d]) > 0 or increase(shardedkv_scrub_findings_total[1d]) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The store of {{ $labels.group }} on {{ $labels.node }} was damaged."
          description: >-
            The node fetches the store again from another replica. Check the node's disk and memory, and replace them if
            this happens again. Run `skv drain` first to move the node's replicas elsewhere.

      - alert: SkvCertificateExpiring
        expr: shardedkv_certificate_expiry_timestamp_seconds - time() < 30 * 86400
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "A TLS certificate of {{ $labels.node }} expires in {{ $value | humanizeDuration }}."
          description: >-
            Once it has expired, the node cannot connect to the others or start. `skv health` names the certificate.
            Overwrite its file with a renewed one; no restart is needed.

      # A node that has just started may not know the newest one. A cluster that has none yet reports 0.
      - alert: SkvBackupTooOld
        expr: >-
          time() - max(shardedkv_backup_last_success_timestamp_seconds)
          > 2 * max(shardedkv_backup_interval_seconds)
        for: 30m
        labels:
          severity: critical
        annotations:
          summary: "The newest restore point is more than two backup intervals old."
          description: >-
            Scheduled backups fail, or take longer than their interval. The log of the meta group's leader gives the
            cause. Check the target's free space and credentials, and that all nodes reach it.

      - alert: SkvScrubBehind
        expr: time() - shardedkv_scrub_last_pass_timestamp_seconds > 7 * 86400
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.group }} on {{ $labels.node }} was last scrubbed {{ $value | humanizeDuration }} ago."
          description: >-
            Damage to this store could go unnoticed. Raise sharded-kv.store.scrub.bytes-per-second, or reduce the node's
            load.

      # The applications that run reminders and projections report these metrics, so scrape them too.
      - alert: SkvRemindersOverdue
        expr: max by (queue) (shardedkv_reminders_overdue_seconds) > 60
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The reminders of {{ $labels.queue }} are {{ $value | humanizeDuration }} late."
          description: >-
            Their receiver is too slow, or no member delivers them. Look at 'skv reminders' and at the applications'
            logs.

      - alert: SkvRemindersFailed
        expr: max by (queue) (shardedkv_reminders_failed) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} reminders of {{ $labels.queue }} have used up their attempts."
          description: >-
            'skv reminders' shows their errors. Remove the cause and run 'skv retry-reminders', or delete them with
            'skv cancel-reminder'.

      - alert: SkvProjectionFailing
        expr: max by (journal, projection) (shardedkv_projection_failing unless shardedkv_projection_paused == 1) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The projection {{ $labels.projection }} is stopped by an error."
          description: >-
            'skv projections' and the applications' logs name the cause. Deploy a handler that deals with the event.

      - alert: SkvProjectionBehind
        expr: max by (journal, projection) (shardedkv_projection_lag_seconds) > 300
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "The projection {{ $labels.projection }} is {{ $value | humanizeDuration }} behind."
          description: >-
            Unless it is paused or being rebuilt, its handler fails, hangs or is too slow. Look at 'skv projections'.
