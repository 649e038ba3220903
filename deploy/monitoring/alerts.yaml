# Prometheus' alert rules for ShardedKv. critical: wake somebody. warning: look at it today.
groups:
  - name: shardedkv-service
    rules:
      - alert: SkvNoNodeAnswers
        expr: absent(shardedkv_group_has_leader)
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: No node of the store answers Prometheus.
          description: >-
            Start the nodes. If `skv health` says that they serve, open their HTTP ports to Prometheus.

      - alert: SkvGroupWithoutLeader
        expr: max by (group) (shardedkv_group_has_leader) < 1
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.group }} has no leader: its shards are not served."
          description: >-
            Most of its replicas are down, or do not reach each other. `skv status` names their nodes: start those that are down, and open their ports to each other. Start no node with
            an empty data directory meanwhile.

      - alert: SkvRequestsFail
        expr: |
          sum(rate(shardedkv_request_duration_seconds_count{outcome=~"busy|no-room|unavailable|unknown"}[5m]))
            > 0.01 * sum(rate(shardedkv_request_duration_seconds_count[5m]))
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "{{ $value | humanize }} requests a second fail, more than 1 % of all."
          description: >-
            See the dashboard's requests by outcome. no-room: make room on the disks. busy: send fewer requests at a time, or add nodes. unavailable and unknown: start what `skv health` misses.

      - alert: SkvClientsRefused
        expr: rate(shardedkv_http_refused_total[2m]) > 0.1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.node }} has no memory or connections for {{ $value | humanize }} requests a second."
          description: >-
            Compare shardedkv_http_connections and shardedkv_memory_clients_bytes with their limits. Find the client that takes them, or give the node more memory and file descriptors.

      - alert: SkvRequestsSlow
        expr: |
          histogram_quantile(0.99, sum by (le) (rate(shardedkv_request_duration_seconds_bucket{kind!~"get-many|put-many|restore|scan"}[5m]))) > 0.5
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "One request of a hundred takes longer than {{ $value | humanizeDuration }}."
          description: >-
            Look at the time of log syncs and at the nodes' processors: a slow disk wants another one or fewer neighbours, busy processors want more nodes.

  - name: shardedkv-nodes
    rules:
      - alert: SkvNodeDown
        expr: up{job="skv"} == 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} does not answer: its groups may not bear the loss of another node."
          description: >-
            Start the node; its log says why it ended. If its disk is lost, start it with an empty data directory, and if its machine is, on another one under its old name.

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

      - alert: SkvNodeRestarts
        expr: resets(shardedkv_log_batches_total[1h]) > 3
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.node }} was started {{ $value }} times within an hour."
          description: >-
            The last lines of its log before each start say why it ended. If there are none, the system ended it: give it more memory.

      - alert: SkvReplicaDown
        expr: |
          max_over_time(shardedkv_replicas_down{reason!~"JournalRefused|StoreRefused"}[5m]) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} replicas of {{ $labels.node }} have ended: {{ $labels.reason }}."
          description: >-
            The node's log names the remedy; `skv status` shows the groups. Check the disk of a node with JournalNotSynced or JournalDamaged, stop the node and run `skv repair`. Stores that
            are damaged, differ or are behind are fetched anew by themselves.

      - alert: SkvReplicaRestarts
        expr: increase(shardedkv_replica_restarts_total[1h]) > 5
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "The replica of {{ $labels.group }} on {{ $labels.node }} begins again and again."
          description: >-
            Its disk or its journal's database refuses writes; the node's log says which and why. Make room or repair what it names.

      - alert: SkvLeadersChange
        expr: max by (group) (increase(shardedkv_group_leader_changes_total[15m])) > 5
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.group }} has had {{ $value | humanize }} new leaders within a quarter of an hour."
          description: >-
            Nodes do not hear each other for half a second at a time. Look at the network between them, at processors that others use, and at the time of log syncs.

      - alert: SkvSnapshotsRepeat
        expr: sum by (group) (increase(shardedkv_snapshots_made_total[1h])) > 10
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.group }} makes one snapshot after the other, and a replica does not catch up."
          description: >-
            The group writes more than it keeps while a snapshot is fetched: raise sharded-kv.replica.compaction.held-bytes-max on its nodes, or write less until the replica is there.

  - name: shardedkv-disks
    rules:
      - alert: SkvDiskFull
        expr: shardedkv_writes_refused > 0
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "The disk of {{ $labels.node }} has no room for writes."
          description: >-
            Make room, or enlarge the disk: the node goes on by itself. Once a majority of a group's nodes is full, its writes are refused.

      - alert: SkvDiskFills
        expr: predict_linear(shardedkv_disk_free_bytes[1h], 4 * 3600) < 0
        for: 15m
        labels:
          severity: critical
        annotations:
          summary: "The disk of {{ $labels.node }} is full within four hours if it goes on like this."
          description: >-
            Enlarge the disk, delete what is not the store's, or take the load away that fills it. More nodes hold less each.

      - alert: SkvLogStopped
        expr: shardedkv_log_failed > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The log of {{ $labels.node }} has stopped after an error of its disk."
          description: >-
            Stop the node, check its disk and run `skv repair`. If the disk is bad, start the node with a new, empty one: the others send it its replicas.

      - alert: SkvSyncsSlow
        expr: rate(shardedkv_log_sync_time_seconds_total[5m]) / rate(shardedkv_log_batches_total[5m]) > 0.1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "A sync of the log of {{ $labels.node }} takes {{ $value | humanizeDuration }}."
          description: >-
            Every write waits for one. Give the node a disk of its own, or a faster one.

      - alert: SkvDataDamaged
        expr: increase(shardedkv_stores_withdrawn_total[1d]) > 0 or increase(shardedkv_scrub_findings_total[1d]) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The store of {{ $labels.group }} on {{ $labels.node }} was damaged."
          description: >-
            The node fetches it anew from the group. Check its disk and memory, and replace them if it happens again: `skv drain` empties the node first.

      - alert: SkvCertificateExpiring
        expr: shardedkv_certificate_expiry_timestamp_seconds - time() < 30 * 86400
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "A TLS certificate of {{ $labels.node }} expires in {{ $value | humanizeDuration }}."
          description: >-
            Once it has expired, the node cannot connect to the others or start. `skv health` names the certificate. Overwrite its file with a renewed one; no restart is needed.

      - alert: SkvScrubBehind
        expr: time() - shardedkv_scrub_last_pass_timestamp_seconds > 7 * 86400
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "The store of {{ $labels.group }} on {{ $labels.node }} was last read through {{ $value | humanizeDuration }} ago."
          description: >-
            Damage would be found late. Raise sharded-kv.store.scrub.bytes-per-second, or give the node less to do.
