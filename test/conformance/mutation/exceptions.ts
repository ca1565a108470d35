// Facts about properties that the schema does not state. An entry that is not needed fails the
// test.

type ByProperty<T> = Readonly<Record<string, Readonly<Record<string, T>>>>;

const RULES = ['caller.id == "a"', 'caller.id == "b"'];
const LINKED = ["Note", "Page"];

/** Meaningful values for properties where an arbitrary legal string would refer to nothing. */
export const VALUES: ByProperty<readonly unknown[]> = {
  Issuer: {
    caBundle: ["-----BEGIN CERTIFICATE-----\nAA==", "-----BEGIN CERTIFICATE-----\nAQ=="],
  },
  OPackage: {
    "classes[].allow.call": RULES,
    "classes[].allow.read": RULES,
    "classes[].allow.write": RULES,
    "classes[].functions[].allow": RULES,
    "classes[].functions[].condition": ['object.id != ""', 'object.id == ""'],
    "classes[].functions[].function": ["greet", "nowhere"],
    "classes[].functions[].outputClass": LINKED,
    "classes[].keys[].default": ['"YQ=="', '"Yg=="'],
    "classes[].name": ["Priced", "Other"],
    "classes[].parents": [["base.Owned"], []],
    "classes[].references[].class": LINKED,
    "classes[].timers[].target.class": ["Counter", "Log"],
    "classes[].timers[].target.function": ["echo", "random"],
    "classes[].triggers[].source.function": ["counter", "random"],
    "classes[].triggers[].target.class": ["Counter", "Log"],
    "classes[].triggers[].target.function": ["echo", "random"],
    "dependencies[].name": ["base", "nowhere"],
    "deployments[].availableEnvironments": [["edge-1"], ["edge-2"]],
    "deployments[].class": ["Cart", "Priced"],
    "deployments[].environments": [["edge-1"], ["edge-2"]],
    "deployments[].members[].environment": ["edge-1", "edge-2"],
    "deployments[].members[].maxShards": [64, 128],
    "deployments[].members[].disabledFunctions": [["describe-cart"], ["cart.add"]],
    "deployments[].members[].standbyFunctions": [["describe-cart"], ["cart.add"]],
    "deployments[].partitions": [8, 16],
    "deployments[].requirements.locality.regions": [["eu"], ["us"]],
    "deployments[].requirements.locality.zones": [["eu-1"], ["us-1"]],
    "classes[].storage.size": ["5Gi", "6Gi"],
    "functions[].macro.steps[].dependsOn": [[], ["nowhere"]],
    "functions[].outputClass": LINKED,
  },
  ClassRuntime: {
    "collection.nodes": [4, 5],
    "collection.partitions": [8, 9],
    "constraints.maxReplicas": [8, 9],
    disabledFunctions: [["audit"], ["plain"]],
    environment: ["edge-1", "edge-2"],
    "functions[].macro.steps[].dependsOn": [[], ["nowhere"]],
    "functions[].outputClass": LINKED,
    "resolvedClass.allow.call": RULES,
    "resolvedClass.allow.read": RULES,
    "resolvedClass.allow.write": RULES,
    "resolvedClass.functions[].allow": RULES,
    "resolvedClass.functions[].outputClass": LINKED,
    "resolvedClass.functions[].function": ["cart.add", "audit"],
    standbyFunctions: [["cart.add"], ["plain"]],
  },
  OdgmCollection: {
    nodes: [4, 5],
    "resolvedClass.allow.call": RULES,
    "resolvedClass.allow.read": RULES,
    "resolvedClass.allow.write": RULES,
    "resolvedClass.functions[].allow": RULES,
    "resolvedClass.functions[].outputClass": LINKED,
  },
  OdgmBackup: {
    classes: [["shop.notes"], ["shop.prices"]],
    collections: [["notes"], ["prices"]],
    // Neither schedule is due while the test runs.
    schedule: ["0 3 29 2 *", "0 4 29 2 *"],
    timeZone: ["Asia/Tokyo", "Europe/Berlin"],
  },
  OdgmRestore: {
    backup: ["nightly", "weekly"],
    classes: [["shop.notes"], ["shop.prices"]],
    history: ["0123456789ab", "unrecorded"],
    "objects[].class": ["shop.notes", "shop.prices"],
    collections: [["notes"], ["prices"]],
  },
  OstTarget: {
    path: ["/var/lib/rawstor/disks/a", "/var/lib/rawstor/disks/b"],
  },
};

const FOR_PEOPLE = "for people";
const PACE = "paces changes that follow from measurements";

/** Properties that have no visible effect, each with the reason why that is correct. */
export const SILENT: ByProperty<string> = {
  Environment: { gatewayAddress: "shown only by packages with several sites" },
  Issuer: {
    allowHttp: "only decides which url the API server accepts",
    caBundle: "only decides which server certificate is trusted",
    forwardClaims: "reaches only the gateways, in the routing table",
    proxyFromEnvironment: "only decides how the provider is reached",
    proxyUrl: "only decides how the provider is reached",
  },
  OPackage: {
    author: FOR_PEOPLE,
    "deployments[].members[].allPartitions": "true of the only member in any case",
    "deployments[].members[].id": "numbers members; it counts only with several",
    description: FOR_PEOPLE,
    edition: "only decides which specs the API server accepts",
    tags: FOR_PEOPLE,
    version: FOR_PEOPLE,
  },
  ClassRuntime: {
    durableCalls: "counts once a pod reports a durable method",
    "enforcement.cooldownSeconds": PACE,
    "enforcement.maxDeltaPercent": PACE,
    "enforcement.reserve": "counts once calls have been measured, or for new data",
    "enforcement.stabilitySeconds": PACE,
    "functions[].description": FOR_PEOPLE,
    "functions[].variables[].description": FOR_PEOPLE,
    "functions[].variables[].name": "counts only if the variable is required",
  },
  OstTarget: {
    formatDevice: "counts only until the target first runs; then every device is protected",
    maintenance: "counts when volumes are placed, or have a copy on the target",
    weight: "counts when volumes are placed",
  },
  RawstorVolume: {
    "policy.redundancy.minCopies": "counts when a volume that has copies loses one",
  },
};

const NEVER_LOWERED = "a plan never lowers the number of data pods";
const SINCE_WHEN = "the generation says since when a member has held its replica";

/** Properties whose former value stays in effect after their removal, each with the reason. */
export const REMEMBERED: ByProperty<string> = {
  OPackage: {
    "deployments[].members[].template": NEVER_LOWERED,
    "deployments[].environments": "what is placed stays where it is",
    "deployments[].partitions": "partitions that hold data stay",
    "deployments[].replicas": SINCE_WHEN,
    "functions[].scale.min": "the count of an autoscaler is kept",
  },
  ClassRuntime: {
    "collection.partitions": "partitions that hold data stay",
    "collection.replicas": SINCE_WHEN,
  },
  OdgmCollection: {
    nodes: "replicas that have gone are named to the sessions that wrote to them",
    replicas: SINCE_WHEN,
  },
  OdgmBackup: {
    schedule: "a backup without a schedule runs at once, and the finished Job is kept",
  },
};

/** Properties that take effect only once, so each value is tried on a new object. */
export const CHOSEN_ONCE: ByProperty<string> = {
  OPackage: {
    "classes[].partitioning": "a collection keeps it, by a rule of its own kind",
    "classes[].storage.class": "bound claims keep their StorageClass",
    "deployments[].availableEnvironments": "what is placed stays where it is",
    "deployments[].grid": "objects move only by backup and restore",
    "deployments[].requirements.locality.regions": "what is placed stays where it is",
    "deployments[].requirements.locality.zones": "what is placed stays where it is",
  },
  OdgmCollection: {
    callFormat: "data never returns to a lower format",
    defaultObjectIds: "only new data takes it",
  },
  Environment: {
    region: "what is placed stays where it is",
    zone: "what is placed stays where it is",
  },
};

const AMONG_SITES = "it chooses among sites; the tests in controllers/opackage have those";

/** Properties that need an OdgmGroup, which is not played. Only their invalid values are tried. */
export const NEEDS_GROUP: ByProperty<string> = {
  OPackage: {
    "deployments[].assignments[].owners": AMONG_SITES,
    "deployments[].assignments[].primary": AMONG_SITES,
  },
};

const BEHIND_GATEWAYS = "it needs gateways that answer; the tests in controllers/s3 have those";

/** Kinds that the simulated world does not reconcile. Only their invalid values are tried. */
export const NOT_PLAYED: Readonly<Record<string, string>> = {
  OdgmGroup: "its fields show in members of several clusters; test/simulation/sites has those",
  S3Store: BEHIND_GATEWAYS,
  S3Bucket: BEHIND_GATEWAYS,
  S3Key: BEHIND_GATEWAYS,
};
