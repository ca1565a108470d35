// Ordinary mistakes in manifests, each with its correction and the place where it shows.

/** The parts of a package that differ from one which works; an undefined field is left out. */
export interface Parts {
  readonly spec?: object;
  readonly cls?: object;
  /** Gives the class code, with these settings. */
  readonly code?: object;
  readonly deployment?: object;
}

/** An object of another kind, written by hand. */
export interface Other {
  readonly kind: "ClassRuntime" | "OdgmCollection";
  readonly spec: object;
}

/** One mistake. */
export interface Mistake {
  readonly name: string;
  /** "apply" if a server-side dry run refuses it, else the condition that reports it. */
  readonly at: "apply" | "Stalled" | "Ready" | "SpecWarning" | "StorageGrowing";
  /** What the message must contain. */
  readonly says: RegExp;
  readonly wrong: Parts | Other;
  /** The correcting commit. Default: the package without changes. */
  readonly right?: Parts | Other;
  /** The mistake is an edit of the right manifest, while that runs. */
  readonly isEdit?: true;
}

/** The StorageClass that has volumes. */
export const DISKS = "local-disks";

const SOURCE = `import { method, OaaSObject } from "oaas";
export default class Note extends OaaSObject {
  count = 0;
  @method()
  add() {
    return (this.count += 1);
  }
}`;

/** The manifest of a row. A package has edition 2, as `oaas init` and the samples write it. */
export function manifestOf(name: string, given: Parts | Other): object {
  const head = { apiVersion: "oaas.io/v1alpha1", metadata: { name } };
  if ("kind" in given) return { ...head, ...given };
  const code = given.code && { source: SOURCE, ...given.code };
  const cls = { name: "Note", objectIds: "Exact", storage: { size: "128Mi" }, code, ...given.cls };
  const deployment = { name: "note", class: "Note", replicas: 1, deletionPolicy: "Delete" };
  const deployments = [{ ...deployment, ...given.deployment }];
  const spec = { edition: 2, durableCalls: "Hold", classes: [cls], deployments, ...given.spec };
  return { ...head, kind: "OPackage", spec };
}

/** The two commits of a mistake in one value. */
function commits<T>(
  place: (value: T) => Parts | Other,
  wrong: T,
  right: T,
): Pick<Mistake, "wrong" | "right"> {
  return { wrong: place(wrong), right: place(right) };
}

const inDeployment = (deployment: object): Parts => ({ deployment });
const inClass = (cls: object): Parts => ({ cls });
const inCode = (code: object): Parts => ({ code });
const inData = (dataResources: object): Parts => ({ deployment: { dataResources } });
const onDisks = (storage: object): Parts =>
  inClass({ storage: { size: "128Mi", class: DISKS, ...storage } });

const GET = { name: "get", type: "Builtin" };
const READS = { name: "get", immutable: true };

function bound(fn: object, binding: object): Parts {
  return { spec: { functions: [fn] }, cls: { functions: [binding] } };
}

function withStep(step: object, code?: object): Parts {
  const macro = { name: "order", type: "Macro", macro: { steps: [{ name: "first", ...step }] } };
  const cls = { functions: [READS, { name: "order", concurrency: "Shared" }] };
  return { spec: { functions: [GET, macro] }, cls, ...(code && { code }) };
}

function withTrigger(target: { readonly function: string; readonly class?: string }): Parts {
  const source = { key: "title", events: ["Created"] };
  const triggers = [{ name: "titled", source, target: { object: "$source", ...target } }];
  return { code: {}, cls: { functions: [{ name: target.function }], triggers } };
}

function withTimer(schedule: string): Parts {
  const timers = [{ name: "nightly", schedule, target: { object: "a", function: "get" } }];
  return { spec: { functions: [GET] }, cls: { functions: [READS], timers } };
}

function likes(consistency: string): Other {
  const spec = { collection: "hand.Likes", shardType: "Mst", replicas: 2 };
  return { kind: "OdgmCollection", spec: { ...spec, resolvedClass: { consistency } } };
}

function tags(requirements: object): Other {
  return { kind: "ClassRuntime", spec: { class: "hand.Tags", requirements } };
}

/** Mistakes with YAML and with the names of fields. */
const SPELLING: readonly Mistake[] = [
  {
    name: "replica for replicas",
    at: "apply",
    says: /deployments\[name="note"\]\.replica: field not declared/,
    wrong: inDeployment({ replica: 1 }),
  },
  {
    name: "storage under the deployment instead of the class",
    at: "apply",
    says: /\.storage: field not declared/,
    wrong: inDeployment({ storage: { size: "128Mi" } }),
  },
  {
    name: "retain in lower case",
    at: "apply",
    says: /deletionPolicy: Unsupported value: "retain": supported values: "Retain"/,
    ...commits(inDeployment, { deletionPolicy: "retain" }, { deletionPolicy: "Retain" }),
  },
  {
    name: "a number in quotes",
    at: "apply",
    says: /replicas: expected numeric/,
    wrong: inDeployment({ replicas: "1" }),
  },
  {
    name: "an availability without quotes",
    at: "apply",
    says: /availability: expected string/,
    ...commits<unknown>(
      (availability) => inDeployment({ requirements: { availability } }),
      0.9,
      "0.9",
    ),
  },
  {
    name: "an availability in percent",
    at: "apply",
    says: /requirements\.availability in body should match/,
    ...commits((availability) => inDeployment({ requirements: { availability } }), "90", "0.9"),
  },
  {
    name: "a deployment with the class's name in upper case",
    at: "apply",
    says: /deployments\[0\]\.name in body should match/,
    wrong: inDeployment({ name: "Note" }),
  },
  {
    name: "a copied class that keeps its name",
    at: "apply",
    says: /classes: duplicate entries for key \[name="Note"\]/,
    wrong: { spec: { classes: [{ name: "Note" }, { name: "Note" }] } },
  },
];

/** Names of things that do not exist. */
const REFERENCES: readonly Mistake[] = [
  {
    name: "a misspelled class",
    at: "apply",
    says: /deployments\[note\]\.class: there is no such class in spec.classes; correct the name/,
    ...commits((cls) => ({ code: {}, deployment: { class: cls } }), "Ntoe", "Note"),
  },
  {
    name: "a misspelled parent",
    at: "Stalled",
    says: /classes\[0\]\.parents\[0\]: there is no class \S+\.Bsae/,
    wrong: inClass({ parents: ["Bsae"] }),
  },
  {
    name: "a binding of a misspelled function",
    at: "Stalled",
    says: /classes\[0\]\.functions\[0\]\.name: there is no function gte/,
    ...commits((name) => bound(GET, { ...READS, name }), "gte", "get"),
  },
  {
    name: "an unknown built-in function",
    at: "Stalled",
    says: /functions\[0\]\.name: .* new, get, update, delete/,
    ...commits((name) => bound({ ...GET, name }, { ...READS, name }), "read", "get"),
  },
  {
    name: "a macro step on a misspelled class",
    at: "SpecWarning",
    says: /macro\.steps\[0\]\.target: there is no class \S+\.Ntoe; correct the name/,
    ...commits((target) => withStep({ function: "get", target }), "Ntoe/0/tea", "Note/0/tea"),
  },
  {
    name: "a macro step with a misspelled method",
    at: "SpecWarning",
    says: /macro\.steps\[0\]\.function: class \S+ has no function ad; correct the name/,
    ...commits((fn) => withStep({ function: fn, target: "$.self" }, {}), "ad", "add"),
  },
  {
    name: "a trigger on a misspelled class",
    at: "Stalled",
    says: /triggers\[0\]\.target\.class: there is no class \S+\.Ntoe/,
    ...commits((cls) => withTrigger({ class: cls, function: "add" }), "Ntoe", "Note"),
  },
  {
    name: "a trigger of a method that the code lacks",
    at: "SpecWarning",
    says: /classes\[0\]\.triggers\[0\]\.target\.function: class \S+ has no function plus; correct/,
    ...commits((fn) => withTrigger({ function: fn }), "plus", "add"),
  },
  {
    name: "a misspelled environment",
    at: "Stalled",
    says: /environments\[0\]: .*defualt/,
    ...commits((name) => inDeployment({ environments: [name] }), "defualt", "default"),
  },
];

/** Replicas and consistency. */
const REPLICATION: readonly Mistake[] = [
  {
    name: "Raft with two replicas",
    at: "apply",
    says: /deployments\[note\]\.replicas: Raft needs an odd count of replicas, such as 1, 3 or 5/,
    ...commits((replicas) => inDeployment({ shardType: "Raft", replicas }), 2, 3),
  },
  {
    name: "Mst with Strong",
    at: "apply",
    says: /deployments\[note\]\.shardType: Mst cannot give consistency Strong .* use Raft/,
    ...commits(
      (shardType) => ({ cls: { consistency: "Strong" }, deployment: { shardType } }),
      "Mst",
      "Raft",
    ),
  },
  {
    name: "Mst with Strong in a collection that is written by hand",
    at: "apply",
    says: /resolvedClass\.consistency: several Mst replicas cannot .* set consistency None/,
    ...commits(likes, "Strong", "None"),
  },
  {
    name: "more replicas of Basic",
    at: "apply",
    says: /replicas: .* Basic has one replica; set shardType Raft/,
    wrong: inDeployment({ shardType: "Basic", replicas: 3 }),
  },
  {
    name: "more replicas without a shard type",
    at: "apply",
    says: /deployments\[note\]: edition 2 needs shardType unless replicas is 1; set Raft/,
    wrong: inDeployment({ replicas: 3 }),
  },
  {
    name: "replicas 0 to pause a class",
    at: "apply",
    says: /replicas in body should be greater than or equal to 1/,
    wrong: inDeployment({ replicas: 0 }),
  },
  {
    name: "BoundedStaleness without its bound",
    at: "apply",
    says: /consistency BoundedStaleness needs stalenessBoundSeconds/,
    ...commits(
      (bound) => inClass({ consistency: "BoundedStaleness", stalenessBoundSeconds: bound }),
      undefined,
      5,
    ),
  },
  {
    name: "another shard type for existing data",
    at: "Stalled",
    says: /shardType: the existing data is Basic, .* set Basic/,
    wrong: inDeployment({ shardType: "Mst" }),
    isEdit: true,
  },
];

/** Sizes, memory and volumes. */
const RESOURCES: readonly Mistake[] = [
  {
    name: "512m of memory for data pods",
    at: "apply",
    says: /deployments\[note\]\.dataResources\.limits\.memory: must be at least 1Mi; write/,
    ...commits((memory) => inData({ limits: { memory } }), "512m", "512Mi"),
  },
  {
    name: "512m of memory for code",
    at: "apply",
    says: /classes\[Note\]\.code\.resources\.limits\.memory: must be at least 1Mi; write the unit/,
    ...commits((memory) => inCode({ resources: { limits: { memory } } }), "512m", "512Mi"),
  },
  {
    name: "a size of 128m",
    at: "apply",
    says: /classes\[Note\]\.storage\.size: must be at least 1Mi; write the unit/,
    wrong: inClass({ storage: { size: "128m" } }),
  },
  {
    name: "a size without a unit",
    at: "apply",
    says: /classes\[Note\]\.storage\.size: must be at least 1Mi; write the unit/,
    wrong: inClass({ storage: { size: 128 } }),
  },
  {
    name: "a size in GB",
    at: "apply",
    says: /storage\.size in body should match/,
    wrong: inClass({ storage: { size: "1GB" } }),
  },
  {
    name: "a request of data pods above its limit",
    at: "apply",
    says: /deployments\[note\]\.dataResources: a value in requests is more than its limit; lower/,
    ...commits(
      (memory) => inData({ requests: { memory }, limits: { memory: "512Mi" } }),
      "1Gi",
      "256Mi",
    ),
  },
  {
    name: "a request of 100 CPUs for 100m",
    at: "apply",
    says: /classes\[Note\]\.code\.resources: a value in requests is more than its limit; lower/,
    ...commits<unknown>(
      (cpu) => inCode({ resources: { requests: { cpu }, limits: { cpu: 1 } } }),
      100,
      "100m",
    ),
  },
  {
    name: "data in memory that is still persistent",
    at: "apply",
    says: /storage\.provider Memory needs persistent false/,
    ...commits(
      (persistent) => inClass({ persistent, storage: { provider: "Memory", size: "64Mi" } }),
      undefined,
      false,
    ),
  },
  {
    name: "a wrong StorageClass",
    at: "Ready",
    says: /StorageClass local-disk does not exist, .* correct the name/,
    ...commits(onDisks, { class: "local-disk" }, {}),
  },
  {
    name: "128Gi for 128Mi",
    at: "StorageGrowing",
    says: /128Gi/,
    ...commits(onDisks, { size: "128Gi" }, {}),
    isEdit: true,
  },
];

/** Functions, code and what starts them. */
const FUNCTIONS: readonly Mistake[] = [
  {
    name: "a function without provision",
    at: "apply",
    says: /provision: .* a Task needs provision: one of deployment, knative, staticUrl/,
    ...commits((type) => bound({ ...GET, type }, READS), undefined, "Builtin"),
  },
  {
    name: "code under a function instead of the class",
    at: "apply",
    says: /functions\[add\]\.provision\.code: remove this field\. .* write `classes\[\]\.code`/,
    wrong: { spec: { functions: [{ name: "add", provision: { code: { source: SOURCE } } }] } },
    right: inCode({}),
  },
  {
    name: "a new class with code but without a deployment",
    at: "apply",
    says: /classes\[Note\]: edition 2 needs an entry in deployments .* give it replicas/,
    wrong: { code: {}, spec: { deployments: undefined } },
    right: inCode({}),
  },
  {
    name: "a writing function without concurrency",
    at: "apply",
    says: /classes\[Note\]\.functions\[update\]: edition 2 needs concurrency; set Exclusive/,
    ...commits(
      (concurrency) => bound({ ...GET, name: "update" }, { name: "update", concurrency }),
      undefined,
      "Exclusive",
    ),
  },
  {
    name: "idleSeconds without min 0",
    at: "apply",
    says: /idleSeconds applies to scaling to zero: set min to 0/,
    ...commits((min) => inCode({ scale: { min, idleSeconds: 600 } }), undefined, 0),
  },
  {
    name: "a syntax error in the code",
    at: "Ready",
    says: /\.ts:3:\d+/,
    ...commits((source) => inCode({ source }), SOURCE.replace("count = 0", "count 0"), SOURCE),
  },
  {
    name: "a schedule with seconds",
    at: "apply",
    says: /timers\[0\]\.schedule in body should match/,
    ...commits(withTimer, "0 0 3 * * *", "0 3 * * *"),
  },
  {
    name: "a schedule with hour and minute swapped",
    at: "Stalled",
    says: /timers\[0\]\.schedule: "3 30 \* \* \*" is never due: give minute, hour/,
    ...commits(withTimer, "3 30 * * *", "30 3 * * *"),
  },
  {
    name: "= for == in a rule",
    at: "Stalled",
    says: /classes\[0\]\.allow\.call: /,
    ...commits((is) => inClass({ allow: { call: `caller.id ${is} object.id` } }), "=", "=="),
  },
  {
    name: "a package's locality in a ClassRuntime",
    at: "apply",
    says: /requirements\.locality: remove this field\. Not supported in ClassRuntime/,
    ...commits(tags, { locality: { regions: ["eu"] } }, {}),
  },
];

/** The whole table. */
export const MISTAKES: readonly Mistake[] = [
  ...SPELLING,
  ...REFERENCES,
  ...REPLICATION,
  ...RESOURCES,
  ...FUNCTIONS,
];
