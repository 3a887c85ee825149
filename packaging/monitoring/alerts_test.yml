# What the alerts say to a day on which much goes wrong, and to a quiet one: promtool test rules alerts_test.yml
rule_files:
  - alerts.yml

evaluation_interval: 1m

tests:
  - name: two nodes report one loss and one stalled node, and an election is no outage
    interval: 1m
    input_series:
      - {series: 'chronik_cluster_problems{instance="a",cost="loss"}', values: "1x30"}
      - {series: 'chronik_cluster_problems{instance="b",cost="loss"}', values: "1x30"}
      - {series: 'chronik_cluster_problems{instance="a",cost="degraded"}', values: "1x30"}
      - {series: 'chronik_cluster_problems{instance="a",cost="outage"}', values: "0x19 1 0 1x8"}
      - {series: 'chronik_health_grade{instance="a",peer="1"}', values: "1x30"}
      - {series: 'chronik_health_grade{instance="a",peer="3"}', values: "4x30"}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="ChronikDataLost"}', value: 1}
          - {labels: '{alertname="ChronikNeedsAttention"}', value: 1}
          - {labels: '{alertname="ChronikNodeUnhealthy"}', value: 1}
      - expr: count by (alertname) (ALERTS{alertstate="firing",cost="outage"})
        eval_time: 25m
        exp_samples:
          - {labels: '{alertname="ChronikOutage"}', value: 1}

  - name: a CA expires before its certificates, one renewal is refused, and another one is only slow
    interval: 1m
    input_series:
      - {series: 'chronik_certificate_end_timestamp_seconds{instance="a",listener="peers"}', values: "9000000x60"}
      - {series: 'chronik_certificate_end_timestamp_seconds{instance="a",listener="peers:ca"}', values: "90000x60"}
      - {series: 'chronik_tls_renewal_refused{instance="a",listener="peers"}', values: "0 1x60"}
      - {series: 'chronik_tls_renewal_refused{instance="a",listener="admin"}', values: "0x8 1 1 0x50"}
    promql_expr_test:
      - expr: count by (alertname, listener) (ALERTS{alertstate="firing",listener!=""})
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="ChronikCertificateExpires",listener="peers:ca"}', value: 1}
          - {labels: '{alertname="ChronikCertificateRenewalRefused",listener="peers"}', value: 1}

  - name: a node is down, and with it the last replica of a partition
    interval: 1m
    input_series:
      - {series: 'up{job="chronik",instance="b"}', values: "1 1 0x60"}
      - {series: 'chronik_link_up{instance="a",peer="2"}', values: "1 1 0x60"}
      - {series: 'kafka_topic_partition_replicas{instance="my",topic="t",partition="0"}', values: "1x60"}
      - {series: 'kafka_topic_partition_replicas{instance="my",topic="t",partition="1"}', values: "1x60"}
      - {series: 'kafka_topic_partition_leader{instance="my",topic="t",partition="0"}', values: "1x60"}
      - {series: 'kafka_topic_partition_leader{instance="my",topic="t",partition="1"}', values: "2 2 stale"}
      - {series: 'kafka_cluster_partition_underminisr{instance="my",topic="t",partition="1"}', values: "0 0 1x60"}
      - {series: 'kafka_topic_partition_under_replicated_partition{instance="my",topic="t",partition="1"}', values: "0 0 1x60"}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="ChronikNodeDown"}', value: 1}
          - {labels: '{alertname="ChronikPeerUnreachable"}', value: 1}
          - {labels: '{alertname="ChronikPartitionsWithoutLeader"}', value: 1}
          - {labels: '{alertname="ChronikWritesRefused"}', value: 1}
      - expr: ALERTS{alertname="ChronikUnderReplicated",alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - {labels: 'ALERTS{alertname="ChronikUnderReplicated",alertstate="firing",instance="my",severity="warning"}', value: 1}

  - name: one group is slow, another one stands still, and a disk fills up
    interval: 1m
    input_series:
      - {series: 'kafka_consumergroup_lag_seconds{instance="my",consumergroup="slow",topic="t",partition="0"}', values: "0+60x60"}
      - {series: 'kafka_consumergroup_lag{instance="my",consumergroup="slow",topic="t",partition="0"}', values: "0+100x60"}
      - {series: 'kafka_consumergroup_current_offset{instance="my",consumergroup="slow",topic="t",partition="0"}', values: "0+10x60"}
      - {series: 'kafka_consumergroup_members{instance="my",consumergroup="slow"}', values: "1x60"}
      - {series: 'kafka_consumergroup_lag_seconds{instance="my",consumergroup="stuck",topic="t",partition="0"}', values: "5x60"}
      - {series: 'kafka_consumergroup_lag{instance="my",consumergroup="stuck",topic="t",partition="0"}', values: "3x60"}
      - {series: 'kafka_consumergroup_current_offset{instance="my",consumergroup="stuck",topic="t",partition="0"}', values: "7x60"}
      - {series: 'kafka_consumergroup_members{instance="my",consumergroup="stuck"}', values: "1x60"}
      - {series: 'kafka_consumergroup_lag{instance="my",consumergroup="gone",topic="t",partition="0"}', values: "3x60"}
      - {series: 'kafka_consumergroup_current_offset{instance="my",consumergroup="gone",topic="t",partition="0"}', values: "7x60"}
      - {series: 'kafka_consumergroup_members{instance="my",consumergroup="gone"}', values: "0x60"}
      - {series: 'chronik_disk_free_bytes{instance="a"}', values: "1000000-10000x60"}
      - {series: 'chronik_disk_full{instance="a"}', values: "0x60"}
      - {series: 'chronik_disk_free_bytes{instance="b"}', values: "1000000x60"}
      - {series: 'chronik_disk_full{instance="b"}', values: "0x60"}
    promql_expr_test:
      - expr: count by (alertname, consumergroup, instance) (ALERTS{alertstate="firing"})
        eval_time: 50m
        exp_samples:
          - {labels: '{alertname="ChronikGroupBehind",consumergroup="slow",instance="my"}', value: 1}
          - {labels: '{alertname="ChronikGroupStuck",consumergroup="stuck",instance="my"}', value: 1}
          - {labels: '{alertname="ChronikDiskFillsUp",instance="a"}', value: 1}

  - name: of four disks of a node, one fills up, one is slow, one has failed and one has lost a shard
    interval: 1m
    input_series:
      - {series: 'chronik_disk_free_bytes{instance="a"}', values: "300000x60"}
      - {series: 'chronik_disk_full{instance="a"}', values: "0x60"}
      - {series: 'chronik_dir_free_bytes{instance="a",dir="/1"}', values: "300000x60"}
      - {series: 'chronik_dir_full{instance="a",dir="/1"}', values: "0x60"}
      - {series: 'chronik_dir_failed{instance="a",dir="/1"}', values: "0x60"}
      - {series: 'chronik_dir_failed_shards{instance="a",dir="/1"}', values: "1x60"}
      - {series: 'chronik_dir_failed_shards{instance="a",dir="/2"}', values: "0x60"}
      - {series: 'chronik_dir_free_bytes{instance="a",dir="/2"}', values: "1000000-10000x60"}
      - {series: 'chronik_dir_full{instance="a",dir="/2"}', values: "0x60"}
      - {series: 'chronik_dir_wal_sync_seconds_bucket{instance="a",dir="/3",le="0.1"}', values: "0x60"}
      - {series: 'chronik_dir_wal_sync_seconds_bucket{instance="a",dir="/3",le="+Inf"}', values: "0+10x60"}
      - {series: 'chronik_dir_failed{instance="a",dir="/4"}', values: "1x60"}
    promql_expr_test:
      - expr: count by (alertname, dir) (ALERTS{alertstate="firing"})
        eval_time: 50m
        exp_samples:
          - {labels: '{alertname="ChronikDiskFillsUp",dir="/2"}', value: 1}
          - {labels: '{alertname="ChronikDiskSlow",dir="/3"}', value: 1}
          - {labels: '{alertname="ChronikDiskFailed",dir="/4"}', value: 1}
          - {labels: '{alertname="ChronikShardFailed",dir="/1"}', value: 1}

  - name: one node misses the deadline for erasure
    interval: 1m
    input_series:
      - {series: 'chronik_oldest_dead_bytes_age_seconds{instance="a"}', values: "3200+60x60"}
      - {series: 'chronik_oldest_dead_bytes_age_seconds{instance="b"}', values: "90000+60x60"}
      - {series: 'chronik_erase_after_seconds{instance="a"}', values: "3600x60"}
      - {series: 'chronik_erase_after_seconds{instance="b"}', values: "604800x60"}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="ChronikErasureLate",alertstate="firing"})
        eval_time: 50m
        exp_samples:
          - {labels: '{instance="a"}', value: 1}

  - name: a share group has a member, but has never read a partition
    interval: 1m
    input_series:
      - {series: 'kafka_consumergroup_lag{instance="my",consumergroup="workers",topic="t",partition="0"}', values: "200x60"}
      - {series: 'kafka_consumergroup_lag_seconds{instance="my",consumergroup="workers",topic="t",partition="0"}', values: "0+60x60"}
      - {series: 'kafka_consumergroup_current_offset{instance="my",consumergroup="workers",topic="t",partition="0"}', values: "-1x60"}
      - {series: 'kafka_consumergroup_members{instance="my",consumergroup="workers"}', values: "1x60"}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 50m
        exp_samples:
          - {labels: '{alertname="ChronikGroupBehind"}', value: 1}
          - {labels: '{alertname="ChronikGroupStuck"}', value: 1}

  - name: one node keeps its damage, another one has repaired it
    interval: 1m
    input_series:
      - {series: 'chronik_damaged_ranges{instance="a"}', values: "0 2x10"}
      - {series: 'chronik_damaged_ranges{instance="b"}', values: "0 2 0x9"}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="ChronikRecordsDamaged",instance="a"}', value: 1}

  - name: one node does not reach the bucket, another one has missed it once
    interval: 1m
    input_series:
      - {series: 'chronik_remote_up{instance="a"}', values: "1 0x60"}
      - {series: 'chronik_remote_up{instance="b"}', values: "1x13 0 0 1x45"}
      - {series: 'chronik_backup_failures_total{instance="a"}', values: "0+2x60"}
      - {series: 'chronik_backup_failures_total{instance="b"}', values: "0x13 1x47"}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="ChronikUploadsFail",instance="a"}', value: 1}
      - expr: count by (alertname, instance) (ALERTS{alertname="ChronikBackupsFail",alertstate="firing"})
        eval_time: 45m
        exp_samples:
          - {labels: '{alertname="ChronikBackupsFail",instance="a"}', value: 1}

  - name: backups and verifications stop in one cluster, move to another node in the next, and are off in the third
    interval: 1m
    input_series:
      - {series: 'chronik_backup_interval_seconds{job="stops",instance="a"}', values: "300x500"}
      - {series: 'chronik_backup_last_success_timestamp_seconds{job="stops",instance="a"}', values: "0+60x10 600x490"}
      - {series: 'chronik_backup_verify_interval_seconds{job="stops",instance="a"}', values: "3600x500"}
      - {series: 'chronik_backup_last_verification_timestamp_seconds{job="stops",instance="a"}', values: "0x500"}
      - {series: 'chronik_backup_interval_seconds{job="moves",instance="a"}', values: "300x500"}
      - {series: 'chronik_backup_last_success_timestamp_seconds{job="moves",instance="a"}', values: "0x500"}
      - {series: 'chronik_backup_last_success_timestamp_seconds{job="moves",instance="b"}', values: "0+60x500"}
      - {series: 'chronik_backup_verify_interval_seconds{job="moves",instance="a"}', values: "3600x500"}
      - {series: 'chronik_backup_last_verification_timestamp_seconds{job="moves",instance="b"}', values: "0+60x500"}
      - {series: 'chronik_backup_interval_seconds{job="off",instance="a"}', values: "0x500"}
      - {series: 'chronik_backup_last_success_timestamp_seconds{job="off",instance="a"}', values: "0x500"}
      - {series: 'chronik_backup_verify_interval_seconds{job="off",instance="a"}', values: "0x500"}
      - {series: 'chronik_backup_last_verification_timestamp_seconds{job="off",instance="a"}', values: "0x500"}
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 490m
        exp_samples:
          - {labels: '{alertname="ChronikBackupOld",job="stops"}', value: 1}
          - {labels: '{alertname="ChronikBackupVerificationOld",job="stops"}', value: 1}

  - name: a damaged segment stays, and a damaged chunk is replaced by the next backup
    interval: 1m
    input_series:
      - {series: 'chronik_backup_verification_failed{job="segment",instance="a"}', values: "0 1x40"}
      - {series: 'chronik_backup_verification_failed{job="segment",instance="b"}', values: "0 1x40"}
      - {series: 'chronik_backup_verification_failed{job="chunk",instance="a"}', values: "0 1x5 0x35"}
      - {series: 'chronik_backup_verification_failures_total{job="chunk",instance="a"}', values: "0 1x40"}
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="ChronikBackupDamaged",job="segment"}', value: 1}
          - {labels: '{alertname="ChronikBackupVerificationFailed",job="chunk"}', value: 1}

  - name: one node completes no scrub, another one catches up after a long stop
    interval: 1m
    input_series:
      - {series: 'chronik_scrub_overdue{instance="a"}', values: "1x90"}
      - {series: 'chronik_scrub_overdue{instance="b"}', values: "1x30 0x60"}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertname="ChronikScrubOverdue",alertstate="firing"})
        eval_time: 70m
        exp_samples:
          - {labels: '{alertname="ChronikScrubOverdue",instance="a"}', value: 1}

  - name: a repair stays blocked while the controller changes, and nobody attends to the cluster
    interval: 1m
    input_series:
      - {series: 'chronik_reconciler_obstacles{instance="a",kind="blocked"}', values: "1x6 stale"}
      - {series: 'chronik_reconciler_obstacles{instance="b",kind="blocked"}', values: "_x7 1x300"}
      - {series: 'chronik_reconciler_obstacles{instance="b",kind="disk"}', values: "1x300"}
      - {series: 'chronik_reconciler_failed_nodes{instance="b"}', values: "1x300"}
      - {series: 'chronik_reconciler_remaining_bytes{instance="b"}', values: "5000+10x300"}
      - {series: 'chronik_reconciler_racks_at_risk{instance="b"}', values: "1x300"}
      - {series: 'chronik_reconciler_nodes{instance="b",state="maintenance"}', values: "1x300"}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 11m
        exp_samples:
          - {labels: '{alertname="ChronikNodeFailed"}', value: 1}
          - {labels: '{alertname="ChronikMovesBlocked"}', value: 1}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 250m
        exp_samples:
          - {labels: '{alertname="ChronikNodeFailed"}', value: 1}
          - {labels: '{alertname="ChronikMovesBlocked"}', value: 1}
          - {labels: '{alertname="ChronikDisksStayFull"}', value: 1}
          - {labels: '{alertname="ChronikMovesStalled"}', value: 1}
          - {labels: '{alertname="ChronikRackAtRisk"}', value: 1}
          - {labels: '{alertname="ChronikLongMaintenance"}', value: 1}

  - name: a backlog of compaction grows and then shrinks, and that of sorting never grows
    interval: 1m
    input_series:
      - {series: 'chronik_backlog_growing{instance="a",work="compaction"}', values: "1x15 0x15"}
      - {series: 'chronik_backlog_growing{instance="a",work="sorting"}', values: "0x30"}
    promql_expr_test:
      - expr: count by (alertname, work) (ALERTS{alertstate="firing"})
        eval_time: 12m
        exp_samples:
          - {labels: '{alertname="ChronikBacklogGrows",work="compaction"}', value: 1}
      - expr: count by (alertname, work) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples: []

  - name: groups fill a node, and are deleted
    interval: 1m
    input_series:
      - {series: 'chronik_capacity_near_limit_ratio{instance="a",setting="limits.state_memory",resource="groups",user="report-*"}', values: "0.95x5 stale"}
    promql_expr_test:
      - expr: count by (alertname, user) (ALERTS{alertstate="firing"})
        eval_time: 4m
        exp_samples:
          - {labels: '{alertname="ChronikNearCapacity",user="report-*"}', value: 1}
      - expr: count by (alertname, user) (ALERTS{alertstate="firing"})
        eval_time: 8m
        exp_samples: []

  - name: one registry refuses writes, and another has only restarted
    interval: 1m
    input_series:
      - {series: 'chronik_registry_ready{instance="a"}', values: "0x10"}
      - {series: 'chronik_registry_ready{instance="b"}', values: "1x8 0x1"}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="ChronikRegistryNotReady",instance="a"}', value: 1}

  - name: a transaction stays open, while its partition gets another leader, until it is aborted
    interval: 1m
    input_series:
      - {series: 'chronik_oldest_open_transaction_age_seconds{instance="a"}', values: "0+60x7 0x7"}
      - {series: 'chronik_oldest_open_transaction_age_seconds{instance="b"}', values: "0x7 480+60x3 0x3"}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 8m
        exp_samples:
          - {labels: '{alertname="ChronikTransactionOpen"}', value: 1}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 13m
        exp_samples: []

  - name: a source is cut off, a mirror lacks only offsets, one has stopped, one misses a topic, and one recovers
    interval: 1m
    input_series:
      - {series: 'chronik_mirror_last_success_age_seconds{instance="a",mirror="cut",part="records"}', values: "1+60x30"}
      - {series: 'chronik_mirror_last_success_age_seconds{instance="b",mirror="cut",part="records"}', values: "2+60x30"}
      - {series: 'chronik_mirror_lag_records{instance="a",mirror="cut",topic="t"}', values: "0x30"}
      - {series: 'chronik_mirror_problems{instance="a",mirror="cut"}', values: "0 1x30"}
      - {series: 'chronik_mirror_last_success_age_seconds{instance="a",mirror="offsets",part="records"}', values: "1x30"}
      - {series: 'chronik_mirror_last_success_age_seconds{instance="b",mirror="offsets",part="groups"}', values: "1+60x30"}
      - {series: 'chronik_mirror_partitions{instance="a",mirror="diverged",state="failed"}', values: "0 1x30"}
      - {series: 'chronik_mirror_partitions{instance="b",mirror="diverged",state="failed"}', values: "0 2x30"}
      - {series: 'chronik_mirror_problems{instance="a",mirror="diverged"}', values: "0 1x30"}
      - {series: 'chronik_mirror_last_success_age_seconds{instance="a",mirror="hidden",part="records"}', values: "1x30"}
      - {series: 'chronik_mirror_partitions{instance="a",mirror="hidden",state="failed"}', values: "0x30"}
      - {series: 'chronik_mirror_partitions{instance="a",mirror="hidden",state="current"}', values: "6x30"}
      - {series: 'chronik_mirror_problems{instance="a",mirror="hidden"}', values: "0x30"}
      - {series: 'chronik_mirror_problems{instance="b",mirror="hidden"}', values: "0 1x30"}
      - {series: 'chronik_mirror_last_success_age_seconds{instance="a",mirror="brief",part="records"}', values: "1x6 61+60x3 1x20"}
      - {series: 'chronik_mirror_problems{instance="a",mirror="brief"}', values: "0x6 1x3 0x20"}
    promql_expr_test:
      - expr: count by (alertname, mirror, part) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="ChronikMirrorBehind",mirror="cut",part="records"}', value: 1}
          - {labels: '{alertname="ChronikMirrorBehind",mirror="offsets",part="groups"}', value: 1}
          - {labels: '{alertname="ChronikMirrorStopped",mirror="diverged"}', value: 1}
          - {labels: '{alertname="ChronikMirrorProblems",mirror="hidden"}', value: 1}
    alert_rule_test:
      - alertname: ChronikMirrorStopped
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: critical, mirror: diverged}
            exp_annotations:
              summary: "3 partitions of mirror diverged have stopped"
              description: "They do not go on by themselves, and the source may have lost records. `chronik-server mirror status --partitions` names the cause."
              runbook_url: https://github.com/chronik-go/chronik/blob/main/docs/operate/mirrors.md#a-partition-has-stopped

  - name: all is well
    interval: 1m
    input_series:
      - {series: 'chronik_oldest_open_transaction_age_seconds{instance="a"}', values: "45x60"}
      - {series: 'chronik_reconciler_remaining_bytes{instance="b"}', values: "9000-100x60"}
      - {series: 'chronik_reconciler_remaining_bytes{job="idle"}', values: "0x60"}
      - {series: 'chronik_reconciler_obstacles{instance="b",kind="blocked"}', values: "0x60"}
      - {series: 'chronik_reconciler_nodes{instance="b",state="maintenance"}', values: "0x10 1x20 0x30"}
      - {series: 'up{job="chronik",instance="a"}', values: "1x60"}
      - {series: 'chronik_link_up{instance="a",peer="2"}', values: "1x60"}
      - {series: 'chronik_disk_full{instance="a"}', values: "0x60"}
      - {series: 'chronik_disk_free_bytes{instance="a"}', values: "1000000x60"}
      - {series: 'chronik_actor_failures_total{instance="a",kind="conn"}', values: "3x60"}
      - {series: 'chronik_certificate_end_timestamp_seconds{instance="a",listener="tls"}', values: "9000000x60"}
      - {series: 'kafka_topic_partition_replicas{instance="my",topic="t",partition="0"}', values: "1x60"}
      - {series: 'kafka_topic_partition_leader{instance="my",topic="t",partition="0"}', values: "1x60"}
      - {series: 'kafka_consumergroup_lag{instance="my",consumergroup="g",topic="t",partition="1"}', values: "-1x60"}
      - {series: 'kafka_consumergroup_current_offset{instance="my",consumergroup="g",topic="t",partition="1"}', values: "-1x60"}
      - {series: 'kafka_consumergroup_members{instance="my",consumergroup="g"}', values: "1x60"}
      - {series: 'kafka_consumergroup_lag{instance="my",consumergroup="g",topic="transactions",partition="0"}', values: "1x60"}
      - {series: 'kafka_consumergroup_lag_seconds{instance="my",consumergroup="g",topic="transactions",partition="0"}', values: "0x60"}
      - {series: 'kafka_consumergroup_current_offset{instance="my",consumergroup="g",topic="transactions",partition="0"}', values: "8x60"}
      - {series: 'kafka_consumergroups_left_out{instance="my",broker="1"}', values: "0x60"}
    promql_expr_test:
      - expr: ALERTS
        eval_time: 50m
        exp_samples: []
