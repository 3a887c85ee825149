# Alerts for a cluster that Prometheus scrapes as in prometheus.yml.
groups:
  # These cover all that `cluster status` lists. Every node has that list, so the rules drop the instance.
  - name: chronik-problems
    rules:
      - alert: ChronikOutage
        expr: max without (instance, pod) (chronik_cluster_problems{cost="outage"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} problems keep clients from being served"
          description: "`chronik-server cluster status` names each cause and its remedy."
          runbook_url: https://github.com/chronik-go/chronik/blob/main/docs/reference/status.md#problems

      - alert: ChronikDataLost
        expr: max without (instance, pod) (chronik_cluster_problems{cost="loss"}) > 0
        labels: {severity: critical}
        annotations:
          summary: "Data may have been lost"
          description: "`chronik-server cluster status` says which. `chronik-server cluster acknowledge` ends this alert."
          runbook_url: https://github.com/chronik-go/chronik/blob/main/docs/reference/status.md#reports-of-loss

      - alert: ChronikNeedsAttention
        expr: max without (instance, pod) (chronik_cluster_problems{cost=~"degraded|attention"}) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The cluster has {{ $value }} problems of the cost {{ $labels.cost }}"
          description: "`chronik-server cluster status` names each cause and its remedy."
          runbook_url: https://github.com/chronik-go/chronik/blob/main/docs/reference/status.md#problems

      - alert: ChronikNodeUnhealthy
        expr: max without (instance, pod) (chronik_health_grade) >= 3
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.peer }} is impaired or stalled"
          description: "`chronik-server cluster status` names each cause and its remedy."
          runbook_url: https://github.com/chronik-go/chronik/blob/main/docs/operate/troubleshooting.md#a-node-is-not-ready

  - name: chronik-nodes
    rules:
      - alert: ChronikNodeDown
        expr: up{job="chronik"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          description: "See whether the node runs, and start it. Its log says why it has stopped."
          runbook_url: https://github.com/chronik-go/chronik/blob/main/docs/operate/troubleshooting.md#a-node-does-not-start

      - alert: ChronikPeerUnreachable
        expr: chronik_link_up == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot reach node {{ $labels.peer }}"
          description: "See whether that node runs, and whether its Raft port is open to the others. `chronik-server cluster status` names the error."
          runbook_url: https://github.com/chronik-go/chronik/blob/main/docs/operate/troubleshooting.md#a-node-is-down-or-partitions-are-offline

      - alert: ChronikDiskFull
        expr: chronik_disk_full == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} refuses records: a disk is full"
          description: "Free or add disk space, or shorten the retention of large topics. Records are taken again as soon as there is space."
          runbook_url: https://github.com/chronik-go/chronik/blob/main/docs/operate/troubleshooting.md#the-disk-is-full

      - alert: ChronikDiskFailed
        expr: chronik_dir_failed == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.dir }} of {{ $labels.instance }} is offline"
          description: "Its replicas are offline. `chronik-server disk list` names the error. Mount or replace the disk."
          runbook_url: https://github.com/chronik-go/chronik/blob/main/docs/operate/disks.md#a-disk-fails

      - alert: ChronikShardFailed
        expr: chronik_dir_failed_shards > 0
        labels: {severity: critical}
        annotations:
          summary: "A shard in {{ $labels.dir }} of {{ $labels.instance }} is offline"
          description: "`chronik-server cluster status` names it, and says whether its replicas are copied again."
          runbook_url: https://github.com/chronik-go/chronik/blob/main/docs/reference/integrity.md#damage-that-is-found-at-the-start

      - alert: ChronikRecordsDamaged
        expr: chronik_damaged_ranges > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has damaged records that it could not fetch again"
          description: "Consumers stop at these offsets. `chronik-server cluster status` names them. Check its disk."
          runbook_url: https://github.com/chronik-go/chronik/blob/main/docs/operate/troubleshooting.md#data-is-damaged

      - alert: ChronikUploadsFail
        expr: chronik_remote_up == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot upload records to its bucket"
          description: "They stay on its disk meanwhile, whatever retention says. `chronik-server cluster status` names the cause."
          runbook_url: https://github.com/chronik-go/chronik/blob/main/docs/reference/tiered-storage.md#when-something-is-wrong

      - alert: ChronikScrubOverdue
        expr: chronik_scrub_overdue == 1
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has not read all of its data for two scrub intervals"
          description: "Damage may stay unnoticed until the other replicas are gone. Read cluster status, or raise storage.scrub_rate."
          runbook_url: https://github.com/chronik-go/chronik/blob/main/docs/reference/integrity.md#scrubbing

      - alert: ChronikBackupsFail
        expr: increase(chronik_backup_failures_total[5m]) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot write backups to its bucket"
          description: "A restore would bring back older topics, users and committed offsets. The log of the node names the cause."
          runbook_url: https://github.com/chronik-go/chronik/blob/main/docs/reference/backups.md#verify-and-monitor-backups

      - alert: ChronikBackupOld
        expr: time() - max without (instance, pod) (chronik_backup_last_success_timestamp_seconds) > 3 * max without (instance, pod) (chronik_backup_interval_seconds > 0) + 60
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "No complete backup has been written for three backup intervals"
          description: "A restore would lose all that has changed since. `chronik-server cluster status` names the cause."
          runbook_url: https://github.com/chronik-go/chronik/blob/main/docs/reference/backups.md#verify-and-monitor-backups

      - alert: ChronikBackupDamaged
        expr: max without (instance, pod) (chronik_backup_verification_failed) == 1
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: "The newest backup does not restore whole, or cannot be verified"
          description: "`chronik-server cluster status` names the objects. The next backup replaces damaged chunks, but no tiered segments."
          runbook_url: https://github.com/chronik-go/chronik/blob/main/docs/reference/backups.md#verify-and-monitor-backups

      - alert: ChronikBackupVerificationFailed
        expr: increase(chronik_backup_verification_failures_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "A verification at {{ $labels.instance }} has failed"
          description: "Older backups stay damaged after the next one has replaced the chunks. Read the log, and check the bucket's lifecycle rules."
          runbook_url: https://github.com/chronik-go/chronik/blob/main/docs/reference/backups.md#verify-and-monitor-backups

      - alert: ChronikBackupVerificationOld
        expr: time() - max without (instance, pod) (chronik_backup_last_verification_timestamp_seconds) > 2 * max without (instance, pod) (chronik_backup_verify_interval_seconds > 0)
        for: 6h
        labels: {severity: warning}
        annotations:
          summary: "No backup has been verified for two verification intervals"
          description: "Damage in the bucket stays unnoticed. Run `chronik-server backup verify`, or lower remote.verify_bytes if verifications do not finish."
          runbook_url: https://github.com/chronik-go/chronik/blob/main/docs/reference/backups.md#verify-and-monitor-backups

      - alert: ChronikDiskFillsUp
        expr: (predict_linear(chronik_dir_free_bytes[1h], 6 * 3600) < 0 and chronik_dir_full == 0) or on (instance) (predict_linear(chronik_disk_free_bytes[1h], 6 * 3600) < 0 and chronik_disk_full == 0 unless on (instance) chronik_dir_full)
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "A disk of {{ $labels.instance }} will be full within six hours"
          description: "{{ $value | humanize1024 }}B would be missing by then. Shorten the retention of the topics that grow, or add disk space."
          runbook_url: https://github.com/chronik-go/chronik/blob/main/docs/operate/troubleshooting.md#the-disk-is-full

      - alert: ChronikErasureLate
        expr: chronik_oldest_dead_bytes_age_seconds > chronik_erase_after_seconds
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} may hold records that were deleted {{ $value | humanizeDuration }} ago"
          description: "The status of the cluster names the cause."
          runbook_url: https://github.com/chronik-go/chronik/blob/main/docs/reference/erasure.md#what-delays-erasure

      - alert: ChronikDiskSlow
        expr: histogram_quantile(0.99, sum by (instance, dir, le) (rate(chronik_dir_wal_sync_seconds_bucket[5m]))) > 0.05 or on (instance) histogram_quantile(0.99, sum by (instance, le) (rate(chronik_wal_sync_seconds_bucket[5m]))) > 0.05
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} waits {{ $value | humanizeDuration }} for a disk"
          description: "Every write waits for this fsync latency. See what else uses the disk, and whether it fails."
          runbook_url: https://github.com/chronik-go/chronik/blob/main/docs/operate/troubleshooting.md#writes-or-reads-are-slow

      - alert: ChronikPartFailed
        expr: sum by (instance, kind) (increase(chronik_actor_failures_total[15m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "An actor on {{ $labels.instance }} has failed and was restarted: {{ $labels.kind }}"
          description: "The node has continued to serve clients. Report the fault, with the stack from the node's log."
          runbook_url: https://github.com/chronik-go/chronik/blob/main/docs/operate/troubleshooting.md#report-a-bug

      - alert: ChronikPartSlow
        expr: sum by (instance, kind) (increase(chronik_actor_slow_total[15m])) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "An actor on {{ $labels.instance }} takes too long: {{ $labels.kind }}"
          description: "The node's log says what it was doing. Mostly the disk is slow, or the machine has too little CPU time."
          runbook_url: https://github.com/chronik-go/chronik/blob/main/docs/operate/troubleshooting.md#writes-or-reads-are-slow

      - alert: ChronikCompactionFails
        expr: increase(chronik_compactions_failed_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot compact a log"
          description: "The node's log says which, and why. Until that is fixed the log only grows."
          runbook_url: https://github.com/chronik-go/chronik/blob/main/docs/operate/troubleshooting.md#a-compacted-topic-keeps-growing

      - alert: ChronikCertificateExpires
        expr: chronik_certificate_end_timestamp_seconds - time() < 7 * 86400
        labels: {severity: warning}
        annotations:
          summary: "A certificate of {{ $labels.listener }} on {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          description: "GET /admin/status names the certificate and its file. Listeners and peers take a new file without a restart."
          runbook_url: https://github.com/chronik-go/chronik/blob/main/docs/reference/tls.md#expiry

      - alert: ChronikCertificateRenewalRefused
        expr: chronik_tls_renewal_refused == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The changed certificate files of {{ $labels.listener }} on {{ $labels.instance }} cannot be used"
          description: "The earlier ones stay in use, and cluster status says why. Correct the files before the node restarts."
          runbook_url: https://github.com/chronik-go/chronik/blob/main/docs/reference/tls.md#renewal

  - name: chronik-partitions
    rules:
      - alert: ChronikPartitionsWithoutLeader
        expr: count by (instance) (kafka_topic_partition_replicas unless on (instance, topic, partition) kafka_topic_partition_leader) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} partitions of {{ $labels.instance }} have no leader"
          description: "They can be neither written nor read. Too many of their replicas are down: start those nodes."
          runbook_url: https://github.com/chronik-go/chronik/blob/main/docs/operate/troubleshooting.md#a-node-is-down-or-partitions-are-offline

      - alert: ChronikWritesRefused
        expr: sum by (instance) (kafka_cluster_partition_underminisr) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} partitions of {{ $labels.instance }} refuse writes with acks=all"
          description: "The ISR is smaller than min.insync.replicas. Start the nodes that are down, or wait until they have caught up."
          runbook_url: https://github.com/chronik-go/chronik/blob/main/docs/operate/troubleshooting.md#a-node-is-down-or-partitions-are-offline

      - alert: ChronikUnderReplicated
        expr: sum by (instance) (kafka_topic_partition_under_replicated_partition) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} partitions of {{ $labels.instance }} are under-replicated"
          description: "A node is down or still catching up. `chronik-server cluster status` names the partitions."
          runbook_url: https://github.com/chronik-go/chronik/blob/main/docs/operate/troubleshooting.md#a-node-is-down-or-partitions-are-offline

  # Only the controller has these series. The rules drop its instance, so that an alert outlasts a failover.
  - name: chronik-reconciler
    rules:
      - alert: ChronikNodeFailed
        expr: max without (instance, pod) (chronik_reconciler_failed_nodes) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} nodes have failed"
          description: "Their replicas are replaced where other nodes can take them. Start the nodes, or remove them with `chronik-server cluster remove-node`."
          runbook_url: https://github.com/chronik-go/chronik/blob/main/docs/operate/troubleshooting.md#a-node-is-down-or-partitions-are-offline

      - alert: ChronikMovesBlocked
        expr: max without (instance, pod) (chronik_reconciler_obstacles{kind="blocked"}) > 0
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "A repair or the removal of a node is blocked"
          description: "`chronik-server cluster plan` names the obstacle."
          runbook_url: https://github.com/chronik-go/chronik/blob/main/docs/operate/troubleshooting.md#a-repair-or-a-removal-makes-no-progress

      - alert: ChronikDisksStayFull
        expr: max without (instance, pod) (chronik_reconciler_obstacles{kind="disk"}) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} disks stay above reconciler.disk_percent"
          description: "No other node has room for their replicas. Add a node or disk space, or shorten the retention."
          runbook_url: https://github.com/chronik-go/chronik/blob/main/docs/operate/troubleshooting.md#the-disk-is-full

      - alert: ChronikBacklogGrows
        expr: chronik_backlog_growing > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The backlog of {{ $labels.work }} on {{ $labels.instance }} keeps growing"
          description: "It has grown for half an hour. `chronik-server cluster status` names the cause."
          runbook_url: https://github.com/chronik-go/chronik/blob/main/docs/operate/troubleshooting.md#a-backlog-keeps-growing

      - alert: ChronikNearCapacity
        expr: chronik_capacity_near_limit_ratio > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is near {{ $labels.setting }}, most of all for {{ $labels.resource }} of {{ $labels.user }}"
          description: "At the limit, new ones are refused. `chronik-server cluster status` names the largest users."
          runbook_url: https://github.com/chronik-go/chronik/blob/main/docs/operate/troubleshooting.md#a-node-is-at-its-capacity

      - alert: ChronikMovesStalled
        expr: max without (instance, pod) (chronik_reconciler_remaining_bytes) >= (max without (instance, pod) (chronik_reconciler_remaining_bytes offset 15m) > 0)
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "Moves of replicas make no progress"
          description: "The bytes left do not decrease. See `chronik-server cluster plan`, and raise or remove reconciler.move_rate if it is set."
          runbook_url: https://github.com/chronik-go/chronik/blob/main/docs/operate/troubleshooting.md#a-repair-or-a-removal-makes-no-progress

      - alert: ChronikRackAtRisk
        expr: max without (instance, pod) (chronik_reconciler_racks_at_risk) > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} racks are single points of failure"
          description: "`chronik-server cluster status` names them and says what helps."
          runbook_url: https://github.com/chronik-go/chronik/blob/main/docs/operate/clusters.md#spread-nodes-over-racks

      - alert: ChronikLongMaintenance
        expr: max without (instance, pod) (chronik_reconciler_nodes{state="maintenance"}) > 0
        for: 4h
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} nodes are still in maintenance"
          description: "They are not repaired if they fail. End that with `chronik-server cluster maintenance off`."
          runbook_url: https://github.com/chronik-go/chronik/blob/main/docs/operate/clusters.md#take-a-node-down-for-maintenance

      - alert: ChronikRegistryNotReady
        expr: chronik_registry_ready == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The schema registry of {{ $labels.instance }} accepts no schemas"
          description: "It cannot read the topic _schemas, or could give out an id twice. `chronik-server cluster status` names the cause."
          runbook_url: https://github.com/chronik-go/chronik/blob/main/docs/reference/schema-registry.md#when-writes-are-refused

  # Each node reports the partitions that it leads, and the controller the other parts. The rules use the age and not
  # chronik_mirror_lag_records, which stands still while the source is unreachable.
  - name: chronik-mirrors
    rules:
      # Set the limit, here and in ChronikMirrorProblems, to what a failover may lose.
      - alert: ChronikMirrorBehind
        expr: max without (instance, pod) (chronik_mirror_last_success_age_seconds) > 60
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The {{ $labels.part }} of mirror {{ $labels.mirror }} are {{ $value | humanizeDuration }} behind"
          description: "A failover would lose what has changed since. `chronik-server mirror status` says whether the mirror is paused, too slow, or cannot reach its source."
          runbook_url: https://github.com/chronik-go/chronik/blob/main/docs/operate/mirrors.md#read-the-status

      - alert: ChronikMirrorStopped
        expr: sum without (instance, pod, state) (chronik_mirror_partitions{state="failed"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} partitions of mirror {{ $labels.mirror }} have stopped"
          description: "They do not go on by themselves, and the source may have lost records. `chronik-server mirror status --partitions` names the cause."
          runbook_url: https://github.com/chronik-go/chronik/blob/main/docs/operate/mirrors.md#a-partition-has-stopped

      - alert: ChronikMirrorProblems
        # It is silent while one of the two rules above has the cause.
        expr: max without (instance, pod) (chronik_mirror_problems) > 0 unless max without (instance, pod, part) (chronik_mirror_last_success_age_seconds) > 60 unless sum without (instance, pod, state) (chronik_mirror_partitions{state="failed"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Mirror {{ $labels.mirror }} is not ready for a failover"
          description: "A topic or an ACL may be missing in the standby. `chronik-server mirror status` names each problem."
          runbook_url: https://github.com/chronik-go/chronik/blob/main/docs/operate/mirrors.md#read-the-status

  - name: chronik-transactions
    rules:
      # Raise the limit if producers keep transactions open for longer on purpose, as Flink does between checkpoints.
      - alert: ChronikTransactionOpen
        expr: max without (instance, pod) (chronik_oldest_open_transaction_age_seconds) > 300
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "A transaction has been open for {{ $value | humanizeDuration }}"
          description: "Consumers with read_committed cannot read past it. `chronik-server transaction list` names it and its producer."
          runbook_url: https://github.com/chronik-go/chronik/blob/main/docs/use/transactions.md#an-open-transaction-blocks-consumers

  # The kafka_consumergroup_* series cover classic, consumer, streams and share groups.
  - name: chronik-groups
    rules:
      - alert: ChronikGroupBehind
        expr: max by (instance, consumergroup, topic) (kafka_consumergroup_lag_seconds) > 600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Group {{ $labels.consumergroup }} is {{ $value | humanizeDuration }} behind in {{ $labels.topic }}"
          description: "Its consumers are slower than the producers, or some have stopped. See whether they run, and add members if there are fewer than partitions or if it is a share group."
          runbook_url: https://github.com/chronik-go/chronik/blob/main/docs/use/groups.md#why-a-group-is-stuck

      - alert: ChronikGroupStuck
        # Behind the last record of a transaction comes a marker, which many clients do not commit: it counts as lag,
        # but has no age.
        expr: kafka_consumergroup_lag > 0 unless kafka_consumergroup_lag_seconds == 0 and delta(kafka_consumergroup_current_offset[15m]) == 0 and on (instance, consumergroup) kafka_consumergroup_members > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Group {{ $labels.consumergroup }} reads nothing of partition {{ $labels.partition }} of {{ $labels.topic }}"
          description: "It has members, {{ $value }} records wait, and its offset has not advanced for a while. Often one record fails again and again: see the log of the consumer."
          runbook_url: https://github.com/chronik-go/chronik/blob/main/docs/use/groups.md#why-a-group-is-stuck

      - alert: ChronikLagUnknown
        expr: kafka_consumergroups_left_out > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.broker }} does not know the lag of {{ $value }} groups"
          description: "A partition that they read has no leader, a node does not answer in time, or the groups have read more partitions than one page can show."
          runbook_url: https://github.com/chronik-go/chronik/blob/main/docs/reference/metrics.md#lag
