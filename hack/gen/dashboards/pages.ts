// The dashboards of config/monitoring: one class, Rawstor's disks, an S3 store, and the operators.
import type { Dashboard } from "./model.ts";

const OF_CLASS = 'namespace="$namespace",class="$class"';
const OF_DATA = 'namespace="$namespace",collection="$class"';
const OF_TARGET = 'pod=~"$pod"';
const OF_STORE = 'store="$store"';
const OF_GOALS = 'kind="OPackage",type="NfrMet"';
const RATE = "[$__rate_interval]";

const classPage: Dashboard = {
  uid: "oaas-class",
  title: "OaaS: one class",
  variables: [
    { name: "namespace", from: "oaas_function_calls_total" },
    { name: "class", from: 'oaas_function_calls_total{namespace="$namespace"}' },
  ],
  panels: [
    {
      title: "Calls",
      about: "By function; the one without a name is data: Get, Set and so on.",
      unit: "reqps",
      queries: [
        [`sum by (function) (rate(oaas_function_calls_total{${OF_CLASS}}${RATE}))`, "{{function}}"],
      ],
    },
    {
      title: "Calls that fail",
      about: "function_error: the function's own answer. system_error: no answer of a function.",
      unit: "reqps",
      queries: [
        [
          "sum by (function, outcome) " +
            `(rate(oaas_function_calls_total{${OF_CLASS},outcome!="ok"}${RATE}))`,
          "{{function}} {{outcome}}",
        ],
      ],
    },
    {
      title: "Failures by version",
      about: "Includes background work, of which each call counts once.",
      unit: "reqps",
      queries: [
        [
          "sum by (function, revision) " +
            `(rate(oaas_function_runs_total{${OF_CLASS},outcome="failed"}${RATE}))`,
          "{{function}} {{revision}}",
        ],
      ],
    },
    {
      title: "Time of 95 of 100 calls",
      about: "Of calls that went well.",
      unit: "s",
      queries: [
        [
          "histogram_quantile(0.95, sum by (le, function) " +
            `(rate(oaas_function_duration_seconds_bucket{${OF_CLASS}}${RATE})))`,
          "{{function}}",
        ],
      ],
    },
    {
      title: "Calls over their latency goal",
      about: "The goal is met while this is below 5%. Functions without a goal are not shown.",
      unit: "percentunit",
      queries: [
        [
          `sum by (function) (rate(oaas_function_over_goal_total{${OF_CLASS}}${RATE})) / ` +
            "sum by (function) " +
            `(rate(oaas_function_calls_total{${OF_CLASS},outcome!="function_error"}${RATE}))`,
          "{{function}}",
        ],
      ],
    },
    {
      title: "Calls that run",
      unit: "short",
      queries: [[`sum by (function) (oaas_function_in_flight{${OF_CLASS}})`, "{{function}}"]],
    },
    {
      title: "Objects",
      unit: "short",
      queries: [[`max by (partition) (odgm_objects{${OF_DATA}})`, "partition {{partition}}"]],
    },
    {
      title: "Volumes of the data pods",
      about: "From 85% on a pod takes no new data.",
      unit: "percentunit",
      queries: [
        [
          "odgm_storage_used_bytes / odgm_storage_capacity_bytes " +
            `and on (namespace, pod) odgm_objects{${OF_DATA}}`,
          "{{pod}}",
        ],
      ],
    },
    {
      title: "Replicas behind",
      about: "Entries that the replica lacks which is farthest behind (Raft).",
      unit: "short",
      queries: [
        [`max by (partition) (odgm_replica_lag_entries{${OF_DATA}})`, "partition {{partition}}"],
      ],
    },
  ],
};

const targetPage: Dashboard = {
  uid: "rawstor-target",
  title: "Rawstor: storage targets",
  variables: [{ name: "pod", from: "rawstor_ost_capacity_bytes" }],
  panels: [
    {
      title: "Space in use",
      unit: "percentunit",
      queries: [
        [
          `rawstor_ost_used_bytes{${OF_TARGET}} / rawstor_ost_capacity_bytes{${OF_TARGET}}`,
          "{{pod}}",
        ],
      ],
    },
    {
      title: "Free space of the file system",
      unit: "bytes",
      queries: [[`rawstor_ost_available_bytes{${OF_TARGET}}`, "{{pod}}"]],
    },
    {
      title: "Data read and written",
      unit: "Bps",
      queries: [
        [`rate(rawstor_ost_payload_bytes_total{${OF_TARGET}}${RATE})`, "{{pod}} {{direction}}"],
      ],
    },
    {
      title: "Requests",
      unit: "reqps",
      queries: [
        [
          `sum by (pod, result) (rate(rawstor_ost_requests_total{${OF_TARGET}}${RATE}))`,
          "{{pod}} {{result}}",
        ],
      ],
    },
    {
      title: "Time of 99 of 100 syncs",
      unit: "s",
      queries: [
        [
          "histogram_quantile(0.99, sum by (le, pod) " +
            `(rate(rawstor_ost_sync_seconds_bucket{${OF_TARGET}}${RATE})))`,
          "{{pod}}",
        ],
      ],
    },
    {
      title: "Damage",
      about: "Damaged blocks and reads of them; 1 for a disk that failed a sync.",
      unit: "short",
      queries: [
        [`increase(rawstor_ost_damaged_reads_total{${OF_TARGET}}[1h])`, "{{pod}} reads in 1 h"],
        [`rawstor_ost_damaged_blocks{${OF_TARGET}}`, "{{pod}} blocks"],
        [`rawstor_ost_failed{${OF_TARGET}}`, "{{pod}} failed"],
      ],
    },
    {
      title: "Connections",
      unit: "short",
      queries: [[`rawstor_ost_connections{${OF_TARGET}}`, "{{pod}}"]],
    },
    {
      title: "Volumes with fewer copies than they should have",
      unit: "short",
      queries: [
        ['count(max by (name) (rawstor_condition{type="Redundant"}) == 0) or vector(0)', "volumes"],
      ],
    },
  ],
};

const s3Page: Dashboard = {
  uid: "rawstor-s3-store",
  title: "Rawstor: one S3 store",
  variables: [{ name: "store", from: "rawstor_s3_index_up" }],
  panels: [
    {
      title: "Requests",
      unit: "reqps",
      queries: [
        [`sum by (status) (rate(rawstor_s3_requests_total{${OF_STORE}}${RATE}))`, "{{status}}"],
      ],
    },
    {
      title: "95th percentile of durations",
      about: "A duration includes the transfer of the body.",
      unit: "s",
      queries: [
        [
          "histogram_quantile(0.95, sum by (le, operation) " +
            `(rate(rawstor_s3_request_duration_seconds_bucket{${OF_STORE}}${RATE})))`,
          "{{operation}}",
        ],
      ],
    },
    {
      title: "Throughput",
      unit: "Bps",
      queries: [
        [
          `sum by (direction) (rate(rawstor_s3_body_bytes_total{${OF_STORE}}${RATE}))`,
          "{{direction}}",
        ],
      ],
    },
    {
      title: "Space",
      about: "One copy, as of the last scan.",
      unit: "bytes",
      queries: [
        [`max(rawstor_s3_segment_bytes{${OF_STORE}})`, "segments"],
        [`max(rawstor_s3_live_bytes{${OF_STORE}})`, "in use"],
        [`max(rawstor_s3_reclaimable_bytes{${OF_STORE}})`, "waiting for deletion"],
      ],
    },
    {
      title: "Size of the index",
      unit: "short",
      queries: [
        [`max(rawstor_s3_index_entries{${OF_STORE}})`, "entries"],
        [`max(rawstor_s3_objects{${OF_STORE}})`, "objects"],
      ],
    },
    {
      title: "Age of the last scan and index backup",
      unit: "s",
      queries: [
        [`time() - max(rawstor_s3_last_scan_timestamp_seconds{${OF_STORE}} > 0)`, "scan"],
        [`time() - max(rawstor_s3_index_backup_timestamp_seconds{${OF_STORE}})`, "backup"],
      ],
    },
  ],
};

const operatorsPage: Dashboard = {
  uid: "oaas-operators",
  title: "OaaS and Rawstor: operators",
  variables: [],
  panels: [
    {
      title: "Objects that are not Ready",
      unit: "short",
      queries: [
        [
          "count by (kind) (max by (kind, namespace, name) " +
            '(oaas_condition{type="Ready"} or rawstor_condition{type="Ready"}) == 0)',
          "{{kind}}",
        ],
      ],
    },
    {
      title: "Goals of packages",
      about: "Packages with goals, by the reason of NfrMet. Those that miss one are also named.",
      unit: "short",
      queries: [
        [
          `count by (reason) (group by (namespace, name, reason) (oaas_condition{${OF_GOALS}}))`,
          "{{reason}}",
        ],
        [
          "group by (namespace, name, reason) " +
            `(oaas_condition{${OF_GOALS},reason=~"NotMet|OutOfReach"})`,
          "{{namespace}}/{{name}}: {{reason}}",
        ],
      ],
    },
    {
      title: "Which replica leads",
      unit: "short",
      queries: [
        ['leader_election_master_status{name=~"oaas-operator|rawstor-operator"}', "{{pod}}"],
      ],
    },
    {
      title: "Passes",
      about: "One pass brings one object to what it shall be.",
      unit: "ops",
      queries: [
        [
          `sum by (controller, result) (rate(controller_runtime_reconcile_total${RATE}))`,
          "{{controller}} {{result}}",
        ],
      ],
    },
    {
      title: "Time of 95 of 100 passes",
      unit: "s",
      queries: [
        [
          "histogram_quantile(0.95, sum by (le, controller) " +
            `(rate(controller_runtime_reconcile_time_seconds_bucket${RATE})))`,
          "{{controller}}",
        ],
      ],
    },
    {
      title: "Objects that wait for a pass",
      unit: "short",
      queries: [["sum by (controller) (workqueue_depth)", "{{controller}}"]],
    },
    {
      title: "Requests to the API server",
      unit: "reqps",
      queries: [
        [`sum by (method, code) (rate(rest_client_requests_total${RATE}))`, "{{method}} {{code}}"],
      ],
    },
    {
      title: "Memory",
      unit: "bytes",
      queries: [
        ["process_resident_memory_bytes and on (pod) leader_election_master_status", "{{pod}}"],
      ],
    },
    {
      title: "Days until certificates end",
      about: "Renewed when a third of their time is left.",
      unit: "d",
      queries: [
        [
          "(min by (pod, secret) (oaas_certificate_expiry_timestamp_seconds) - time()) / 86400",
          "{{pod}} {{secret}}",
        ],
      ],
    },
  ],
};

/** All dashboards, by file name. */
export const DASHBOARDS: Readonly<Record<string, Dashboard>> = {
  class: classPage,
  operators: operatorsPage,
  "s3-store": s3Page,
  "storage-target": targetPage,
};
