rule_files: [rules.yaml]
evaluation_interval: 1m

tests:
  - name: a third of the calls is slow for an hour, then none
    interval: 1m
    input_series:
      - series: oaas_function_calls_total{namespace="shop",class="shop.Cart",function="add",outcome="ok",pod="a"}
        values: 0+100x150
      - series: oaas_function_calls_total{namespace="shop",class="shop.Cart",function="add",outcome="function_error",pod="a"}
        values: 0+900x150
      - series: oaas_function_calls_total{namespace="shop",class="shop.Cart",function="add",outcome="system_error",pod="a"}
        values: 0x150
      - series: oaas_function_over_goal_total{namespace="shop",class="shop.Cart",function="add",pod="a"}
        values: 0+40x80 3200x70
    promql_expr_test:
      - expr: round(100 * oaas:function_slow:ratio_rate1h)
        eval_time: 70m
        exp_samples:
          - labels: '{namespace="shop",class="shop.Cart",function="add"}'
            value: 40
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 70m
        exp_samples:
          - labels: '{alertname="OaasLatencyGoalMissed"}'
            value: 1
          - labels: '{alertname="OaasLatencyGoalMissedBadly"}'
            value: 1
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 95m
        exp_samples:
          - labels: '{alertname="OaasLatencyGoalMissed"}'
            value: 1

  - name: calls fail, but so few that nobody should be called
    interval: 1m
    input_series:
      - series: oaas_function_calls_total{namespace="shop",class="shop.Cart",outcome="ok"}
        values: 0x400
      - series: oaas_function_calls_total{namespace="shop",class="shop.Cart",outcome="system_error"}
        values: 0x100 1x100 2x100 3x100
    promql_expr_test:
      - expr: ALERTS
        eval_time: 101m

  - name: a send keeps failing through a change of the leader, is given up, and is removed
    interval: 1m
    input_series:
      - series: odgm_calls_failing{namespace="shop",collection="shop.Cart",pod="a"}
        values: 1x2 0x40
      - series: odgm_calls_failing{namespace="shop",collection="shop.Cart",pod="b"}
        values: 0x3 1x6 0x30
      - series: odgm_calls_dead{namespace="shop",collection="shop.Cart",pod="b"}
        values: 0x10 1x10 0x20
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - labels: '{alertname="OaasCallsKeepFailing"}'
            value: 1
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="OaasDeadLetters"}'
            value: 1
      - expr: ALERTS
        eval_time: 30m

  - name: a restore leaves calls paused
    interval: 1m
    input_series:
      - series: odgm_calls_paused{namespace="shop",collection="shop.Cart",pod="a"}
        values: 2x20 0x10
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 18m
        exp_samples:
          - labels: '{alertname="OaasCallsPaused"}'
            value: 1
      - expr: ALERTS
        eval_time: 30m

  - name: one call crashes, and its series begins at 1
    interval: 1m
    input_series:
      - series: oaas_function_crashes_total{namespace="shop",class="shop.Cart",function="add",cause="blocked"}
        values: 1x10 stale
    promql_expr_test:
      - expr: count by (alertname, function) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - labels: '{alertname="OaasCallsCrash",function="add"}'
            value: 1
      - expr: ALERTS
        eval_time: 13m

  - name: calls fail
    interval: 1m
    input_series:
      - series: oaas_function_calls_total{namespace="shop",class="shop.Cart",outcome="ok"}
        values: 0+95x100
      - series: oaas_function_calls_total{namespace="shop",class="shop.Cart",outcome="system_error"}
        values: 0+5x100
    promql_expr_test:
      - expr: count by (alertname, class) (ALERTS{alertstate="firing"})
        eval_time: 60m
        exp_samples:
          - labels: '{alertname="OaasCallsFail",class="shop.Cart"}'
            value: 1
          - labels: '{alertname="OaasCallsFailOften",class="shop.Cart"}'
            value: 1

  - name: not Ready for other reasons, while another replica of the operator takes over
    interval: 1m
    input_series:
      - series: oaas_condition{kind="OPackage",namespace="shop",name="shop",type="Ready",reason="Progressing",pod="a"}
        values: 0x10 _x30
      - series: oaas_condition{kind="OPackage",namespace="shop",name="shop",type="Ready",reason="Progressing",pod="b"}
        values: 0x12 _x30
      - series: oaas_condition{kind="OPackage",namespace="shop",name="shop",type="Ready",reason="Degraded",pod="b"}
        values: _x12 0x30
      - series: oaas_condition{kind="OPackage",namespace="shop",name="well",type="Ready",reason="Available",pod="b"}
        values: 1x50
      - series: rawstor_condition{kind="RawstorVolume",namespace="shop",name="v",type="Redundant",reason="Degraded",pod="c"}
        values: 0x50
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 14m
      - expr: count by (alertname, kind, name) (ALERTS{alertstate="firing"})
        eval_time: 16m
        exp_samples:
          - labels: '{alertname="OaasNotReady",kind="OPackage",name="shop"}'
            value: 1
          - labels: '{alertname="OaasRedundancyDegraded",kind="RawstorVolume",name="v"}'
            value: 1

  - name: a goal that is missed and then out of reach raises one alert, and an unproven one none
    interval: 1m
    input_series:
      - series: oaas_condition{kind="OPackage",namespace="shop",name="shop",type="NfrMet",reason="NotMet"}
        values: 0x8 stale
      - series: oaas_condition{kind="OPackage",namespace="shop",name="shop",type="NfrMet",reason="OutOfReach"}
        values: _x9 0x20
      - series: oaas_condition{kind="ClassRuntime",namespace="shop",name="shop-cart",type="NfrMet",reason="NotMet"}
        values: 0x30
      - series: oaas_condition{kind="OPackage",namespace="shop",name="idle",type="NfrMet",reason="Unproven"}
        values: 0x30
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 14m
      - expr: count by (alertname, name) (ALERTS{alertstate="firing"})
        eval_time: 16m
        exp_samples:
          - labels: '{alertname="OaasGoalNotMet",name="shop"}'
            value: 1

  - name: a full disk and a failed mount
    interval: 1m
    input_series:
      - series: rawstor_condition{kind="OstTarget",name="t",type="DiskFull",reason="StorageFull"}
        values: 1x5
      - series: rawstor_condition{kind="RawstorVolume",namespace="shop",name="v",type="DiskFull",reason="StorageFull"}
        values: 1x5
      - series: rawstor_condition{kind="RawstorVolume",namespace="shop",name="v",type="MountFailed",reason="MountFailed"}
        values: 1x5
    promql_expr_test:
      - expr: count by (alertname, name) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - labels: '{alertname="RawstorDiskFull",name="t"}'
            value: 1
          - labels: '{alertname="RawstorMountFailed",name="v"}'
            value: 1

  - name: a lasting overload, and one that lasts two minutes
    interval: 1m
    input_series:
      - series: oaas_function_shed_total{namespace="shop",class="shop.Cart",function="add"}
        values: 0+600x20
      - series: oaas_function_shed_total{namespace="shop",class="shop.Cart",function="pay"}
        values: 0+600x2 1200x18
    promql_expr_test:
      - expr: count by (alertname, function) (ALERTS{alertstate="firing"})
        eval_time: 13m
        exp_samples:
          - labels: '{alertname="OaasOverloaded",function="add"}'
            value: 1

  - name: a clock that is behind, and a correct one
    interval: 1m
    input_series:
      - series: odgm_clock_skew_seconds{namespace="shop",pod="a"}
        values: -3600x5
      - series: odgm_clock_skew_seconds{namespace="shop",pod="b"}
        values: 0x5
    promql_expr_test:
      - expr: count by (alertname, pod) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - labels: '{alertname="OaasClockSkewed",pod="a"}'
            value: 1

  - name: disks, replicas, certificates and operators
    interval: 1m
    input_series:
      - series: odgm_storage_used_bytes{namespace="shop",pod="a"}
        values: 80x100
      - series: odgm_storage_capacity_bytes{namespace="shop",pod="a"}
        values: 100x100
      - series: odgm_storage_full{namespace="shop",pod="b"}
        values: 1x100
      - series: rawstor_ost_used_bytes{namespace="rawstor-system",pod="o"}
        values: 10x100
      - series: rawstor_ost_available_bytes{namespace="rawstor-system",pod="o"}
        values: 5x100
      - series: rawstor_ost_capacity_bytes{namespace="rawstor-system",pod="o"}
        values: 100x100
      - series: rawstor_ost_damaged_blocks{namespace="rawstor-system",pod="o"}
        values: 3x100
      - series: rawstor_ost_damaged_blocks{namespace="rawstor-system",pod="mended"}
        values: 0x80 3x5 0x15
      - series: odgm_replica_lag_entries{namespace="shop",collection="shop.Cart",partition="0"}
        values: 20000x100
      - series: odgm_replica_lag_seconds{namespace="shop",collection="shop.Log",partition="0"}
        values: 90x100
      - series: oaas_authority_acknowledgement_deadline_timestamp_seconds{peer="edge"}
        values: 864000x100
      - series: oaas_authority_acknowledgement_deadline_timestamp_seconds{peer="briefly-away"}
        values: _x80 864000x20
      - series: oaas_certificate_expiry_timestamp_seconds{namespace="shop",pod="a"}
        values: 86400x100
      - series: leader_election_master_status{name="oaas-operator",pod="x"}
        values: 0x100
      - series: leader_election_master_status{name="rawstor-operator",pod="y"}
        values: 1x100
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 90m
        exp_samples:
          - labels: '{alertname="OaasAuthorityUnacknowledged"}'
            value: 1
          - labels: '{alertname="OaasCertificateExpires"}'
            value: 1
          - labels: '{alertname="OaasOperatorAway"}'
            value: 1
          - labels: '{alertname="OaasReplicaLags"}'
            value: 2
          - labels: '{alertname="OaasStorageFillsUp"}'
            value: 1
          - labels: '{alertname="OaasStorageFull"}'
            value: 1
          - labels: '{alertname="RawstorTargetDamaged"}'
            value: 1
          - labels: '{alertname="RawstorTargetFillsUp"}'
            value: 1

  - name: targets run, but no pod of rawstor-operator does
    interval: 1m
    input_series:
      - series: rawstor_ost_capacity_bytes{namespace="rawstor-system",pod="o"}
        values: 100x60
      - series: leader_election_master_status{name="rawstor-operator",pod="y"}
        values: 1x20 stale
    promql_expr_test:
      - expr: count by (alertname, name) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples: []
      - expr: count by (alertname, name) (ALERTS{alertstate="firing"})
        eval_time: 40m
        exp_samples:
          - labels: '{alertname="OaasOperatorAway",name="rawstor-operator"}'
            value: 1

  - name: one schedule has no good backup for hours, another has one every hour
    interval: 1m
    input_series:
      - series: oaas_backup_due_timestamp_seconds{namespace="shop",name="stuck",pod="a"}
        values: 600x150
      - series: oaas_backup_due_timestamp_seconds{namespace="shop",name="fine",pod="a"}
        values: 600x20 4200x59 7800x69
    promql_expr_test:
      - expr: count by (alertname, name) (ALERTS{alertstate="firing"})
        eval_time: 80m
        exp_samples: []
      - expr: count by (alertname, name) (ALERTS{alertstate="firing"})
        eval_time: 140m
        exp_samples:
          - labels: '{alertname="OaasBackupOverdue",name="stuck"}'
            value: 1

  - name: one claim's snapshots fail, one has a bad annotation, and one is seen late by a replica
    interval: 1m
    input_series:
      - series: rawstor_snapshot_due_timestamp_seconds{namespace="shop",persistentvolumeclaim="stuck",pod="a"}
        values: 3000x150
      - series: rawstor_snapshot_due_timestamp_seconds{namespace="shop",persistentvolumeclaim="bad",pod="a"}
        values: 0x150
      - series: rawstor_snapshot_due_timestamp_seconds{namespace="shop",persistentvolumeclaim="fine",pod="a"}
        values: 600x20 4200x59 7800x69
      - series: rawstor_snapshot_due_timestamp_seconds{namespace="shop",persistentvolumeclaim="fine",pod="b"}
        values: 600x150
      - series: rawstor_snapshot_schedules_checked_timestamp_seconds{pod="a"}
        values: 0+60x150
      - series: rawstor_snapshot_schedules_checked_timestamp_seconds{pod="b"}
        values: 0x150
    promql_expr_test:
      - expr: count by (alertname, persistentvolumeclaim) (ALERTS{alertstate="firing"})
        eval_time: 80m
        exp_samples:
          - labels: '{alertname="RawstorSnapshotOverdue",persistentvolumeclaim="bad"}'
            value: 1
      - expr: count by (alertname, persistentvolumeclaim) (ALERTS{alertstate="firing"})
        eval_time: 140m
        exp_samples:
          - labels: '{alertname="RawstorSnapshotOverdue",persistentvolumeclaim="bad"}'
            value: 1
          - labels: '{alertname="RawstorSnapshotOverdue",persistentvolumeclaim="stuck"}'
            value: 1

  - name: the last CSI controller goes away
    interval: 1m
    input_series:
      - series: rawstor_snapshot_schedules_checked_timestamp_seconds{pod="a"}
        values: 0+60x20 stale
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 80m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 100m
        exp_samples:
          - labels: '{alertname="RawstorSnapshotSchedulesUnchecked"}'
            value: 1

  - name: one site is cut off, two are behind, and one is silent for a moment
    interval: 1m
    input_series:
      - series: odgm_site_reachable{namespace="shop",collection="shop.Cart",environment="hub",peer_environment="cut",pod="a"}
        values: 0x20 1x20
      - series: odgm_site_lag_seconds{namespace="shop",collection="shop.Cart",environment="hub",peer_environment="cut",pod="a"}
        values: 0+60x20 0x20
      - series: odgm_site_reachable{namespace="shop",collection="shop.Cart",environment="hub",peer_environment="old",pod="a"}
        values: 1x40
      - series: odgm_site_generations_behind{namespace="shop",collection="shop.Cart",environment="hub",peer_environment="old",pod="a"}
        values: 2x20 0x20
      - series: odgm_site_reachable{namespace="shop",collection="shop.Cart",environment="hub",peer_environment="slow",pod="a"}
        values: 1x40
      - series: odgm_site_lag_seconds{namespace="shop",collection="shop.Cart",environment="hub",peer_environment="slow",pod="a"}
        values: 90x20 1x20
      - series: odgm_site_reachable{namespace="shop",collection="shop.Cart",environment="hub",peer_environment="fine",pod="a"}
        values: 1x15 0x3 1x20
      - series: odgm_site_reachable{namespace="shop",collection="shop.Cart",environment="hub",peer_environment="fine",pod="b"}
        values: 1x15 0x3 1x20
    promql_expr_test:
      - expr: count by (alertname, peer_environment) (ALERTS{alertstate="firing"})
        eval_time: 19m
        exp_samples:
          - labels: '{alertname="OaasSiteCutOff",peer_environment="cut"}'
            value: 1
          - labels: '{alertname="OaasSiteBehind",peer_environment="old"}'
            value: 1
          - labels: '{alertname="OaasSiteBehind",peer_environment="slow"}'
            value: 1
      - expr: ALERTS
        eval_time: 30m

  - name: S3 stores are down, full or failing for half an hour; one only has a bad gateway and bad clients
    interval: 1m
    input_series:
      - series: rawstor_condition{kind="S3Store",name="stopped",type="DataReady"}
        values: 0x30 1x30
      - series: rawstor_s3_index_up{store="silent",pod="a"}
        values: 0x30 1x30
      - series: rawstor_condition{kind="S3Store",name="fine",type="DataReady"}
        values: 1x10 0x2 1x47
      - series: rawstor_s3_index_up{store="fine",pod="a"}
        values: 0x60
      - series: rawstor_s3_index_up{store="fine",pod="b"}
        values: 1x60
      - series: rawstor_s3_requests_total{store="fine",status="404"}
        values: 0+100x60
      - series: rawstor_s3_requests_total{store="fine",status="501"}
        values: 0+100x60
      - series: rawstor_s3_requests_total{store="fine",status="503"}
        values: 0+1x60
      - series: rawstor_s3_requests_total{store="failing",status="200"}
        values: 0+100x60
      - series: rawstor_s3_requests_total{store="failing",status="503"}
        values: 0+10x30 300x29
      - series: rawstor_s3_space_short{store="full",pod="a"}
        values: 1x30 0x30
      - series: rawstor_s3_space_short{store="full",pod="b"}
        values: 0x60
      - series: rawstor_s3_writable{store="full",pod="a"}
        values: 1x60
      - series: rawstor_s3_writable{store="full",pod="b"}
        values: 0x30 1x30
      - series: rawstor_s3_damaged_objects{store="old"}
        values: 7x30 0x30
      - series: rawstor_s3_missing_segments{store="old"}
        values: 2x30 0x30
    promql_expr_test:
      - expr: count by (alertname, store) (ALERTS{alertstate="firing",alertname=~"RawstorS3.*"})
        eval_time: 4m
        exp_samples: []
      - expr: count by (alertname, store) (ALERTS{alertstate="firing",alertname=~"RawstorS3.*"})
        eval_time: 25m
        exp_samples:
          - labels: '{alertname="RawstorS3Down",store="stopped"}'
            value: 1
          - labels: '{alertname="RawstorS3Down",store="silent"}'
            value: 1
          - labels: '{alertname="RawstorS3RequestsFail",store="failing"}'
            value: 1
          - labels: '{alertname="RawstorS3SpaceShort",store="full"}'
            value: 1
          - labels: '{alertname="RawstorS3NotWritable",store="full"}'
            value: 1
          - labels: '{alertname="RawstorS3ObjectsDamaged",store="old"}'
            value: 1
          - labels: '{alertname="RawstorS3SegmentsMissing",store="old"}'
            value: 1
      - expr: count by (alertname, store) (ALERTS{alertstate="firing",alertname=~"RawstorS3.*"})
        eval_time: 50m
        exp_samples: []

  - name: sweeps and index backups of S3 stores stop; a new store and a busy one are well
    interval: 1m
    input_series:
      - series: rawstor_s3_last_scan_timestamp_seconds{store="stalled"}
        values: 600x300
      - series: rawstor_s3_last_scan_timestamp_seconds{store="failing"}
        values: 0+60x300
      - series: rawstor_s3_sweeps_failed_total{store="failing"}
        values: 0x120 0+1x179
      - series: rawstor_s3_sweeps_total{store="failing"}
        values: 5x300
      - series: rawstor_s3_last_scan_timestamp_seconds{store="fine"}
        values: 0x10 600+60x289
      - series: rawstor_s3_sweeps_failed_total{store="fine"}
        values: 0+1x300
      - series: rawstor_s3_sweeps_total{store="fine"}
        values: 0+1x300
      - series: rawstor_condition{kind="S3Store",name="none",type="BackedUp",reason="NoBackup"}
        values: 0x300
      - series: rawstor_condition{kind="S3Store",name="behind",type="Recoverable"}
        values: 1x100 0x199
      - series: rawstor_condition{kind="S3Store",name="refused",type="BackedUp",reason="RunFailed"}
        values: 0x300
      - series: rawstor_condition{kind="S3Store",name="fine",type="BackedUp"}
        values: 0x60 1x239
      - series: rawstor_s3_index_backup_timestamp_seconds{store="fine"}
        values: 3600x300
      - series: rawstor_condition{kind="S3Store",name="old",type="BackedUp"}
        values: 1x300
      - series: rawstor_s3_index_backup_timestamp_seconds{store="old"}
        values: -86400x300
    promql_expr_test:
      - expr: count by (alertname, store) (ALERTS{alertstate="firing",alertname=~"RawstorS3.*"})
        eval_time: 110m
        exp_samples: []
      - expr: count by (alertname, store) (ALERTS{alertstate="firing",alertname=~"RawstorS3.*"})
        eval_time: 280m
        exp_samples:
          - labels: '{alertname="RawstorS3SweeperStalled",store="stalled"}'
            value: 1
          - labels: '{alertname="RawstorS3SweeperStalled",store="failing"}'
            value: 1
          - labels: '{alertname="RawstorS3IndexBackupMissing",store="refused"}'
            value: 1
          - labels: '{alertname="RawstorS3NotRecoverable",store="behind"}'
            value: 1
          - labels: '{alertname="RawstorS3IndexBackupMissing",store="old"}'
            value: 1

  - name: a lost node raises one alert for an S3 store, and none for its segments
    interval: 1m
    input_series:
      - series: rawstor_condition{kind="S3Store",name="main",type="Redundant"}
        values: 0x30
      - series: rawstor_condition{kind="RawstorVolume",namespace="rawstor-s3",name="main-1",type="Redundant"}
        values: 0x30
    promql_expr_test:
      - expr: count by (alertname, kind) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="OaasRedundancyDegraded",kind="S3Store"}'
            value: 1

  - name: a disabled class raises no alert
    interval: 1m
    input_series:
      - series: oaas_condition{kind="OdgmCollection",namespace="shop",name="off",type="Ready",reason="Disabled"}
        values: 1x30
      - series: oaas_condition{kind="OdgmCollection",namespace="shop",name="off",type="FullyReplicated",reason="Disabled"}
        values: 0x30
      - series: oaas_condition{kind="OdgmGroup",namespace="shop",name="off",type="FullyReplicated",reason="Disabled"}
        values: 0x30
      - series: oaas_condition{kind="OdgmCollection",namespace="shop",name="on",type="FullyReplicated",reason="WaitingForData"}
        values: 0x30
    promql_expr_test:
      - expr: count by (alertname, name) (ALERTS)
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="OaasRedundancyDegraded",name="on"}'
            value: 1

  - name: crowded replicas raise one alert for each collection
    interval: 1m
    input_series:
      - series: oaas_condition{kind="OdgmCollection",namespace="shop",name="node",type="ReplicasApart",reason="SharedNode"}
        values: 0x30
      - series: oaas_condition{kind="OdgmCollection",namespace="shop",name="zone",type="ReplicasApart",reason="SharedDomain"}
        values: 0x30
      - series: oaas_condition{kind="OdgmCollection",namespace="shop",name="harmless",type="ReplicasApart",reason="SharedNode"}
        values: 1x30
      - series: oaas_condition{kind="OdgmCollection",namespace="shop",name="unknown",type="ReplicasApart",reason="WaitingForPods"}
        values: 0x30
      - series: oaas_condition{kind="OdgmCollection",namespace="rawstor-s3",name="main-index",type="ReplicasApart",reason="SharedNode"}
        values: 0x30
      - series: oaas_condition{kind="OPackage",namespace="shop",name="owner",type="ReplicasApart",reason="SharedNode"}
        values: 0x30
    promql_expr_test:
      - expr: count by (alertname, name) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="OaasReplicasCrowded",name="node"}'
            value: 1
          - labels: '{alertname="OaasReplicasCrowded",name="zone"}'
            value: 1
