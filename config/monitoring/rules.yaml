# Goals, and what an operator of the system must hear of. Latency goals are those of the packages: 95 of
# 100 calls within `latencyMs`. Of all calls 999 in 1000 shall not fail for a reason of ours.
# Short windows end an alert soon after its cause, long ones keep a moment from raising it.
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: oaas-operator
spec:
  groups:
    - name: oaas-functions
      rules:
        - record: oaas:function_calls:rate5m
          expr: sum by (namespace, class, function, outcome) (rate(oaas_function_calls_total[5m]))
        - record: oaas:function_slow:ratio_rate5m
          expr: |
            sum by (namespace, class, function) (rate(oaas_function_over_goal_total[5m]))
            /
            sum by (namespace, class, function) (rate(oaas_function_calls_total{outcome!="function_error"}[5m]))
        - record: oaas:function_slow:ratio_rate30m
          expr: |
            sum by (namespace, class, function) (rate(oaas_function_over_goal_total[30m]))
            /
            sum by (namespace, class, function) (rate(oaas_function_calls_total{outcome!="function_error"}[30m]))
        - record: oaas:function_slow:ratio_rate1h
          expr: |
            sum by (namespace, class, function) (rate(oaas_function_over_goal_total[1h]))
            /
            sum by (namespace, class, function) (rate(oaas_function_calls_total{outcome!="function_error"}[1h]))
        - record: oaas:function_slow:ratio_rate6h
          expr: |
            sum by (namespace, class, function) (rate(oaas_function_over_goal_total[6h]))
            /
            sum by (namespace, class, function) (rate(oaas_function_calls_total{outcome!="function_error"}[6h]))
        - record: oaas:function_failed:ratio_rate5m
          expr: |
            sum by (namespace, class, function) (rate(oaas_function_calls_total{outcome="system_error"}[5m]))
            /
            sum by (namespace, class, function) (rate(oaas_function_calls_total{outcome!="function_error"}[5m]))
        - record: oaas:function_failed:ratio_rate30m
          expr: |
            sum by (namespace, class, function) (rate(oaas_function_calls_total{outcome="system_error"}[30m]))
            /
            sum by (namespace, class, function) (rate(oaas_function_calls_total{outcome!="function_error"}[30m]))
        - record: oaas:function_failed:ratio_rate1h
          expr: |
            sum by (namespace, class, function) (rate(oaas_function_calls_total{outcome="system_error"}[1h]))
            /
            sum by (namespace, class, function) (rate(oaas_function_calls_total{outcome!="function_error"}[1h]))
        - record: oaas:function_failed:ratio_rate6h
          expr: |
            sum by (namespace, class, function) (rate(oaas_function_calls_total{outcome="system_error"}[6h]))
            /
            sum by (namespace, class, function) (rate(oaas_function_calls_total{outcome!="function_error"}[6h]))

    - name: oaas-goals
      rules:
        # A package repeats the condition of its runtimes, so only it alerts. The reason is no label
        # of the alert, because a change between the two must not restart the 15 minutes.
        - alert: OaasGoalNotMet
          expr: |
            max by (namespace, name) (oaas_condition{kind="OPackage",type="NfrMet",reason=~"NotMet|OutOfReach"}) == 0
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: "OPackage {{ $labels.namespace }}/{{ $labels.name }} misses a goal, or cannot reach it"
            description: "Its condition NfrMet names the deployment, the goal and the limit."
            runbook_url: docs/runbooks/goal-not-met.md
        - alert: OaasLatencyGoalMissedBadly
          expr: |
            oaas:function_slow:ratio_rate1h > 0.3
            and oaas:function_slow:ratio_rate5m > 0.3
            and on (namespace, class, function)
            sum by (namespace, class, function) (increase(oaas_function_calls_total[1h])) > 20
          for: 2m
          labels:
            severity: critical
          annotations:
            summary: "{{ $labels.class }}/{{ $labels.function }} in {{ $labels.namespace }} is much slower than its goal"
            description: "{{ $value | humanizePercentage }} of its calls took longer than their latency goal within an hour."
            runbook_url: docs/runbooks/slow-or-failing-calls.md
        - alert: OaasLatencyGoalMissed
          expr: |
            oaas:function_slow:ratio_rate6h > 0.05
            and oaas:function_slow:ratio_rate30m > 0.05
            and on (namespace, class, function)
            sum by (namespace, class, function) (increase(oaas_function_calls_total[6h])) > 20
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: "{{ $labels.class }}/{{ $labels.function }} in {{ $labels.namespace }} is slower than its goal"
            description: "{{ $value | humanizePercentage }} of its calls took longer than their latency goal within six hours; 5% may."
            runbook_url: docs/runbooks/slow-or-failing-calls.md
        - alert: OaasCallsFailOften
          expr: |
            oaas:function_failed:ratio_rate1h > 0.0144
            and oaas:function_failed:ratio_rate5m > 0.0144
            and on (namespace, class, function)
            sum by (namespace, class, function) (increase(oaas_function_calls_total[1h])) > 20
          for: 2m
          labels:
            severity: critical
          annotations:
            summary: "calls of {{ $labels.class }}/{{ $labels.function }} in {{ $labels.namespace }} fail"
            description: "{{ $value | humanizePercentage }} of its calls failed within an hour: an exception, no member, a timeout, an overload or a broken connection."
            runbook_url: docs/runbooks/slow-or-failing-calls.md
        - alert: OaasCallsFail
          expr: |
            oaas:function_failed:ratio_rate6h > 0.006
            and oaas:function_failed:ratio_rate30m > 0.006
            and on (namespace, class, function)
            sum by (namespace, class, function) (increase(oaas_function_calls_total[6h])) > 20
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: "some calls of {{ $labels.class }}/{{ $labels.function }} in {{ $labels.namespace }} fail"
            description: "{{ $value | humanizePercentage }} of its calls failed within six hours."
            runbook_url: docs/runbooks/slow-or-failing-calls.md
        # The window bridges a change of the leader, which would otherwise restart the wait.
        - alert: OaasCallsKeepFailing
          expr: |
            sum by (namespace, collection) (max_over_time(odgm_calls_failing[2m])) > 0
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: "stored calls of {{ $labels.collection }} in {{ $labels.namespace }} keep failing"
            description: "Durable calls, queued calls, sends, alarms or events have failed at least five times, and are still retried."
            runbook_url: docs/runbooks/failing-calls.md
        # A series ends ten minutes after its last crash.
        - alert: OaasCallsCrash
          expr: |
            sum by (namespace, class, function, cause) (oaas_function_crashes_total) > 0
          for: 1m
          labels:
            severity: warning
          annotations:
            summary: "a call of {{ $labels.class }}.{{ $labels.function }} in {{ $labels.namespace }} has crashed its process"
            description: "The cause is {{ $labels.cause }}. The log of the class names the object and the line."
            runbook_url: docs/runbooks/failing-calls.md
        - alert: OaasCallsPaused
          expr: |
            sum by (namespace, collection) (max_over_time(odgm_calls_paused[2m])) > 0
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: "the stored calls of {{ $labels.collection }} in {{ $labels.namespace }} are paused"
            description: "Since a restore, no send, alarm, workflow, trigger or timer of the class starts."
            runbook_url: docs/runbooks/failing-calls.md
        - alert: OaasDeadLetters
          expr: |
            sum by (namespace, collection) (max_over_time(odgm_calls_dead[2m])) > 0
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: "calls of {{ $labels.collection }} in {{ $labels.namespace }} were given up"
            description: "The class keeps dead letters, which run again only if you retry them."
            runbook_url: docs/runbooks/failing-calls.md

    - name: oaas-objects
      rules:
        - alert: OaasNotReady
          expr: |
            max by (kind, namespace, name) (oaas_condition{type="Ready"} or rawstor_condition{type="Ready"}) == 0
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: "{{ $labels.kind }} {{ $labels.namespace }}/{{ $labels.name }} is not Ready"
            description: "Its condition Ready has not been True for 15 minutes; its message says why."
            runbook_url: docs/runbooks/not-ready.md
        # An S3Store stands for its buckets and its segments, of which it can have thousands.
        # Packages and runtimes only repeat the condition of their collections.
        # A disabled class has no data pods by intent.
        - alert: OaasRedundancyDegraded
          expr: |
            max by (kind, namespace, name) (oaas_condition{type="FullyReplicated",kind!~"OPackage|ClassRuntime",reason!="Disabled"} or rawstor_condition{type="Redundant",kind!="S3Bucket",namespace!="rawstor-s3"}) == 0
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: "{{ $labels.kind }} {{ $labels.namespace }}/{{ $labels.name }} has fewer copies than it should"
            description: "Another disk or node that fails may make data unavailable, or lose it."
            runbook_url: docs/runbooks/degraded-redundancy.md
        # An S3Store reports a crowded index as degraded redundancy, unless its spec accepts that.
        - alert: OaasReplicasCrowded
          expr: |
            max by (kind, namespace, name) (oaas_condition{type="ReplicasApart",kind="OdgmCollection",reason=~"SharedNode|SharedDomain",namespace!="rawstor-s3"}) == 0
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: "{{ $labels.kind }} {{ $labels.namespace }}/{{ $labels.name }} depends on one node or zone"
            description: "So many replicas share it that its loss would stop the class. The condition ReplicasApart names the pods."
            runbook_url: docs/runbooks/crowded-replicas.md
        - alert: OaasReplicaLags
          expr: |
            max by (namespace, collection, partition) (odgm_replica_lag_entries) > 10000
            or max by (namespace, collection, partition) (odgm_replica_lag_seconds) > 60
          for: 10m
          labels:
            severity: warning
          annotations:
            summary: "a replica of partition {{ $labels.partition }} of {{ $labels.collection }} in {{ $labels.namespace }} is behind"
            description: "It lacks {{ $value | humanize }} entries (Raft), or has not heard from the others for that many seconds (Mst)."
            runbook_url: docs/runbooks/replica-lag.md
        - alert: OaasSiteCutOff
          expr: |
            max by (namespace, collection, environment, peer_environment) (odgm_site_reachable) == 0
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: "site {{ $labels.peer_environment }} of {{ $labels.collection }} in {{ $labels.namespace }} is cut off"
            description: "No data pod in {{ $labels.environment }} has had an answer from it for five minutes."
            runbook_url: docs/runbooks/site-cut-off.md
        - alert: OaasSiteBehind
          expr: |
            (
              min by (namespace, collection, environment, peer_environment) (odgm_site_generations_behind) > 0
              or max by (namespace, collection, environment, peer_environment) (odgm_site_lag_seconds) > 60
            )
            and max by (namespace, collection, environment, peer_environment) (odgm_site_reachable) == 1
          for: 10m
          labels:
            severity: warning
          annotations:
            summary: "site {{ $labels.peer_environment }} of {{ $labels.collection }} in {{ $labels.namespace }} is behind"
            description: "It answers {{ $labels.environment }}, but serves an older generation, or its Mst writes take more than a minute to arrive."
            runbook_url: docs/runbooks/site-cut-off.md
        - alert: OaasBackupOverdue
          expr: |
            time() - max by (namespace, name) (oaas_backup_due_timestamp_seconds) > 3600
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: "the last good backup of OdgmBackup {{ $labels.namespace }}/{{ $labels.name }} is too old"
            description: "A backup was due {{ $value | humanizeDuration }} ago, and none has succeeded since."
            runbook_url: docs/runbooks/backup-overdue.md
        - alert: RawstorSnapshotOverdue
          expr: |
            time() - max by (namespace, persistentvolumeclaim) (rawstor_snapshot_due_timestamp_seconds) > 3600
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: "claim {{ $labels.namespace }}/{{ $labels.persistentvolumeclaim }} lacks a scheduled snapshot"
            description: "Its snapshot is more than an hour late, or its schedule cannot be followed."
            runbook_url: docs/runbooks/snapshot-overdue.md
        # The range keeps the alert up for a day after the last controller has gone.
        - alert: RawstorSnapshotSchedulesUnchecked
          expr: |
            time() - max(max_over_time(rawstor_snapshot_schedules_checked_timestamp_seconds[1d])) > 3600
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: "no CSI controller checks the snapshot schedules"
            description: "No scheduled snapshots are taken, and overdue ones are not reported."
            runbook_url: docs/runbooks/snapshot-overdue.md

    - name: oaas-system
      rules:
        - alert: OaasStorageFillsUp
          expr: |
            max by (namespace, pod) (odgm_storage_used_bytes / odgm_storage_capacity_bytes) > 0.75
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: "the volume of {{ $labels.namespace }}/{{ $labels.pod }} is {{ $value | humanizePercentage }} full"
            description: "From 85% on the pod takes no new data."
            runbook_url: docs/runbooks/storage-full.md
        - alert: OaasStorageFull
          expr: |
            max by (namespace, pod) (odgm_storage_full) == 1
          for: 1m
          labels:
            severity: critical
          annotations:
            summary: "{{ $labels.namespace }}/{{ $labels.pod }} takes no new data"
            description: "Its volume is full; reads and deletes go on."
            runbook_url: docs/runbooks/storage-full.md
        - alert: OaasOverloaded
          expr: |
            sum by (namespace, class, function) (rate(oaas_function_shed_total[5m])) > 1
          for: 10m
          labels:
            severity: warning
          annotations:
            summary: "{{ $labels.function }} of {{ $labels.namespace }}/{{ $labels.class }} gets more calls than it can run"
            description: "{{ $value | humanize }} calls a second are given up before they run."
            runbook_url: docs/runbooks/overload.md
        - alert: OaasClockSkewed
          expr: |
            max by (namespace, pod) (abs(odgm_clock_skew_seconds)) > 0
          for: 1m
          labels:
            severity: warning
          annotations:
            summary: "the system clock of {{ $labels.namespace }}/{{ $labels.pod }} is off by {{ $value | humanizeDuration }}"
            description: "The clock of its node has stepped, or differs from those of the other data pods. Correct it before the pod restarts."
            runbook_url: docs/runbooks/clock-skew.md
        - alert: RawstorTargetFillsUp
          expr: |
            max by (namespace, pod) (rawstor_ost_used_bytes / rawstor_ost_capacity_bytes) > 0.9
            or max by (namespace, pod) (1 - rawstor_ost_available_bytes / rawstor_ost_capacity_bytes) > 0.9
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: "the disk of storage target {{ $labels.pod }} is {{ $value | humanizePercentage }} full"
            description: "Volumes that grow on it will get ENOSPC."
            runbook_url: docs/runbooks/storage-full.md
        - alert: RawstorDiskFull
          expr: |
            max by (name) (rawstor_condition{kind="OstTarget",type="DiskFull"}) == 1
          for: 1m
          labels:
            severity: critical
          annotations:
            summary: "the disk of OstTarget {{ $labels.name }} is full"
            description: "Writes to new blocks fail there, and its copies of volumes fall behind."
            runbook_url: docs/runbooks/storage-full.md
        - alert: RawstorMountFailed
          expr: |
            max by (namespace, name) (rawstor_condition{type="MountFailed"}) == 1
          for: 1m
          labels:
            severity: critical
          annotations:
            summary: "the mount of RawstorVolume {{ $labels.namespace }}/{{ $labels.name }} has failed"
            description: "Its pods get I/O errors until they are replaced."
            runbook_url: docs/runbooks/lost-volume.md
        - alert: RawstorTargetDamaged
          expr: |
            max by (namespace, pod) (rawstor_ost_damaged_blocks) > 0
          for: 1h
          labels:
            severity: warning
          annotations:
            summary: "storage target {{ $labels.pod }} has {{ $value }} damaged blocks"
            description: "They were not repaired from another copy."
            runbook_url: docs/runbooks/damaged-blocks.md
        - alert: OaasCertificateExpires
          expr: |
            min by (namespace, pod, secret) (oaas_certificate_expiry_timestamp_seconds) - time() < 5 * 86400
          for: 1h
          labels:
            severity: warning
          annotations:
            summary: "a certificate of {{ $labels.namespace }}/{{ $labels.pod }} ends in {{ $value | humanizeDuration }}"
            description: "Operators renew certificates long before; without a new one connections will be refused."
            runbook_url: docs/runbooks/certificates.md
        - alert: OaasAuthorityUnacknowledged
          expr: |
            min by (namespace, peer) (oaas_authority_acknowledgement_deadline_timestamp_seconds) - time()
          for: 1h
          labels:
            severity: warning
          annotations:
            summary: "the cluster of {{ $labels.peer }} has not acknowledged the new CA of this cluster"
            description: "The CA signs in {{ $value | humanizeDuration }} at the latest; a cluster without it then refuses new connections."
            runbook_url: docs/runbooks/unacknowledged-ca.md
        - alert: OaasOperatorAway
          expr: |
            max by (name) (leader_election_master_status{name=~"oaas-operator|rawstor-operator"}) == 0
            or max(oaas_gateway_operator_present) == 0
            or (absent(leader_election_master_status{name="rawstor-operator"}) and on () count(rawstor_ost_capacity_bytes))
          for: 10m
          labels:
            severity: critical
          annotations:
            summary: "no operator is at work"
            description: "What runs goes on; no change of a custom resource is carried out."
            runbook_url: docs/runbooks/operator-away.md

    - name: rawstor-s3
      rules:
        - alert: RawstorS3Down
          expr: |
            max by (store) (label_replace(rawstor_condition{kind="S3Store",type="DataReady"}, "store", "$1", "name", "(.*)")) == 0
            or max by (store) (rawstor_s3_index_up) == 0
          for: 5m
          labels:
            severity: critical
          annotations:
            summary: "S3Store {{ $labels.store }} serves no requests"
            description: "It has no ready gateway, or its index is empty or does not answer."
            runbook_url: docs/runbooks/s3-store.md
        - alert: RawstorS3RequestsFail
          expr: |
            sum by (store) (rate(rawstor_s3_requests_total{status=~"500|503"}[10m]))
            / sum by (store) (rate(rawstor_s3_requests_total[10m])) > 0.01
            and sum by (store) (increase(rawstor_s3_requests_total{status=~"500|503"}[10m])) > 5
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: "requests to S3Store {{ $labels.store }} fail"
            description: "{{ $value | humanizePercentage }} of its requests were answered with 500 or 503 within ten minutes."
            runbook_url: docs/runbooks/s3-store.md
        - alert: RawstorS3SpaceShort
          expr: |
            max by (store) (rawstor_s3_space_short) == 1
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: "the disks have no room for new segments of S3Store {{ $labels.store }}"
            description: "Uploads will be answered with 507 when the open segments are full."
            runbook_url: docs/runbooks/s3-store.md
        - alert: RawstorS3NotWritable
          expr: |
            min by (store) (rawstor_s3_writable) == 0
          for: 5m
          labels:
            severity: critical
          annotations:
            summary: "uploads to S3Store {{ $labels.store }} fail"
            description: "A gateway has no segment to write to and cannot create one; reads and deletes go on."
            runbook_url: docs/runbooks/s3-store.md
        - alert: RawstorS3SweeperStalled
          expr: |
            time() - max by (store) (rawstor_s3_last_scan_timestamp_seconds) > 3 * 3600
            or (
              sum by (store) (increase(rawstor_s3_sweeps_failed_total[3h])) > 1
              unless sum by (store) (increase(rawstor_s3_sweeps_total[3h])) > 0
            )
          for: 1h
          labels:
            severity: warning
          annotations:
            summary: "the sweeper of S3Store {{ $labels.store }} completes no sweep"
            description: "Deleted space does not return, objects do not expire, and usage is out of date."
            runbook_url: docs/runbooks/s3-store.md
        - alert: RawstorS3NotRecoverable
          expr: |
            max by (store) (label_replace(rawstor_condition{kind="S3Store",type="Recoverable",reason!="WaitingForData"}, "store", "$1", "name", "(.*)")) == 0
          for: 30m
          labels:
            severity: warning
          annotations:
            summary: "the journal of S3Store {{ $labels.store }} is incomplete"
            description: "Losing the index now would lose more than the last seconds."
            runbook_url: docs/runbooks/s3-store.md
        - alert: RawstorS3IndexBackupMissing
          expr: |
            max by (store) (label_replace(rawstor_condition{kind="S3Store",type="BackedUp",reason!="NoBackup"}, "store", "$1", "name", "(.*)")) == 0
            or time() - max by (store) (rawstor_s3_index_backup_timestamp_seconds) > 86400
          for: 2h
          labels:
            severity: warning
          annotations:
            summary: "the index of S3Store {{ $labels.store }} has no recent backup"
            description: "Its backups fail, or the last good one is older than a day. Deleted space does not return meanwhile."
            runbook_url: docs/runbooks/s3-store.md
        - alert: RawstorS3ObjectsDamaged
          expr: |
            max by (store) (rawstor_s3_damaged_objects) > 0
          for: 5m
          labels:
            severity: critical
          annotations:
            summary: "{{ $value }} objects of S3Store {{ $labels.store }} cannot be read"
            description: "Their S3Buckets name them in status.damage."
            runbook_url: docs/runbooks/s3-store.md
        - alert: RawstorS3SegmentsMissing
          expr: |
            max by (store) (rawstor_s3_missing_segments) > 0
          for: 5m
          labels:
            severity: critical
          annotations:
            summary: "{{ $value }} segments of S3Store {{ $labels.store }} do not exist"
            description: "The objects in them cannot be read."
            runbook_url: docs/runbooks/s3-store.md
