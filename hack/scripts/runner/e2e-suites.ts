// The files of test/e2e, most important first. Each one runs much of the system, so it declares
// the code that it is about, and the images that it starts.
import { basename } from "node:path";

/** The folder of each image. */
export const IMAGE_FOLDERS = {
  "csi-driver": "workloads/csi-driver",
  embedded: "cli/embedded",
  "fn-counter": "workloads/sdk/samples/counter",
  "fn-echo": "workloads/sdk/samples/echo",
  "fn-random": "workloads/sdk/samples/random",
  gateway: "workloads/gateway",
  mds: "workloads/mds",
  odgm: "workloads/odgm",
  "operator-oaas": "operators/oaas",
  "operator-rawstor": "operators/rawstor",
  ost: "workloads/ost",
  runner: "workloads/runner",
  s3: "workloads/s3",
} as const;

/** The name of an image of this repository. */
export type Image = keyof typeof IMAGE_FOLDERS;

/** One file, `test/e2e/NAME.test.ts`. */
export interface E2eSuite {
  readonly name: string;
  /** Entry points and folders. A change to them, or to anything they import, selects the suite. */
  readonly about: readonly string[];
  /**
   * The images that the suite starts or depends on; their programs are among its inputs. It fails
   * if it starts another one.
   */
  readonly images: readonly Image[];
  /** `own`: it starts its own clusters. `none`: it needs none. Absent: it uses the shared one. */
  readonly cluster?: "own" | "none";
  /** The suite judges latencies or probes under load, so no second lane may run beside it. */
  readonly needsAllCores?: true;
}

const ODGM = "workloads/odgm/main.ts";
const GATEWAY = "workloads/gateway/main.ts";
const OST = "workloads/ost/main.ts";
const DRIVER = "workloads/csi-driver/main.ts";
const OPERATOR = ["operators/oaas", "config/operators"];
const GRID = [ODGM, GATEWAY, "controllers/odgm-collection"];
const BACKUPS = ["controllers/odgm-backup", "workloads/odgm/backup"];
const CLAIMS = [DRIVER, OST, "workloads/mds", "operators/rawstor", "config/csi", "config/mds"];
const RUNBOOKS = [
  "docs/runbooks/member-lost-its-data.md",
  "docs/runbooks/restore-after-namespace-deletion.md",
];
const TUTORIAL = "docs/guides/first-package.md";
const CLASSES = ["workloads/runner", "workloads/sdk/classes"];

/**
 * The Deployments of a whole installation. On the shared cluster, those of Rawstor are idle beside
 * a suite of classes, and those of OaaS beside a suite of volumes. `quickstart` declares them all,
 * so every run proves that they start.
 */
const PLATFORM: readonly Image[] = ["operator-oaas", "gateway", "operator-rawstor", "mds"];
const DATA: readonly Image[] = ["operator-oaas", "gateway", "odgm"];
const FUNCTIONS: readonly Image[] = [...DATA, "fn-counter", "fn-echo", "fn-random"];
const CODE: readonly Image[] = [...DATA, "runner"];
const TARGETS: readonly Image[] = ["operator-rawstor", "mds", "ost"];
const VOLUMES: readonly Image[] = [...TARGETS, "csi-driver"];
const BUCKETS: readonly Image[] = [...DATA, ...TARGETS, "s3"];
const EVERY_IMAGE = Object.keys(IMAGE_FOLDERS) as readonly Image[];

/** The short suites. The first one is part of every run. */
export const SHORT_E2E: readonly E2eSuite[] = [
  {
    name: "quickstart",
    images: [...PLATFORM, ...FUNCTIONS, ...CODE],
    about: [...OPERATOR, ...GRID, "README.md", TUTORIAL],
  },
  { name: "mst", images: DATA, about: GRID },
  { name: "drift", images: FUNCTIONS, about: OPERATOR },
  { name: "operator", images: FUNCTIONS, about: [...OPERATOR, "hack/operator"] },
  { name: "trouble", images: FUNCTIONS, about: OPERATOR },
];

/** The long suites that show that no data is lost. */
export const GUARDING_DATA: readonly E2eSuite[] = [
  { name: "handover", images: VOLUMES, about: CLAIMS },
  { name: "backup", images: CODE, about: BACKUPS },
  // A change to a stored format also selects this suite.
  {
    name: "upgrade",
    images: [...FUNCTIONS, ...CODE, ...TARGETS],
    about: ["config/operators", "docs/guides/upgrade.md"],
    cluster: "own",
    needsAllCores: true,
  },
  {
    name: "growth",
    images: DATA,
    about: ["workloads/odgm/convert", "controllers/odgm-collection"],
  },
  { name: "grid", images: DATA, about: [...GRID, "docs/runbooks/crowded-replicas.md"] },
  { name: "shared-pods", images: DATA, about: [...GRID, "controllers/opackage"] },
  {
    name: "claim",
    images: VOLUMES,
    about: [...CLAIMS, "docs/guides/volumes.md", "config/optional/snapshots"],
  },
  {
    name: "s3",
    images: BUCKETS,
    about: [
      "workloads/s3/main.ts",
      "controllers/s3",
      "config/optional/s3",
      "docs/runbooks/deleted-s3-objects.md",
      "docs/runbooks/lost-s3-index.md",
    ],
    cluster: "own",
  },
  {
    name: "s3-recovery",
    images: BUCKETS,
    about: [
      "workloads/s3/journal",
      "workloads/mds/reconstruct",
      "controllers/s3",
      "docs/runbooks/lost-maps.md",
      "docs/runbooks/lost-s3-index.md",
    ],
    cluster: "own",
  },
  { name: "disaster", images: CODE, about: BACKUPS },
  { name: "restore", images: [...PLATFORM, ...CODE], about: BACKUPS, cluster: "own" },
  {
    name: "claim-database",
    images: VOLUMES,
    about: [...CLAIMS, "docs/runbooks/wrong-disk.md"],
  },
  {
    name: "snapshots",
    images: VOLUMES,
    about: [...CLAIMS, "config/optional/snapshots"],
  },
  {
    name: "rebalance",
    images: VOLUMES,
    about: [...CLAIMS, "config/optional/snapshots"],
  },
  {
    name: "ost-target",
    images: [...TARGETS, ...FUNCTIONS],
    about: [OST, "controllers/ost-target"],
  },
  {
    name: "deletion",
    images: FUNCTIONS,
    about: [...OPERATOR, ...RUNBOOKS],
  },
];

const OTHERS: readonly E2eSuite[] = [
  {
    name: "identity",
    images: CODE,
    about: [GATEWAY, "workloads/odgm/serve", ...CLASSES],
  },
  {
    name: "applications",
    images: CODE,
    about: ["examples/shop", "workloads/sdk/client", ...CLASSES, ...GRID],
  },
  {
    name: "restarts",
    images: [...CODE, "fn-echo"],
    about: ["examples/chat", "workloads/sdk/client", "operators/oaas/zero", ...CLASSES, ...GRID],
  },
  {
    name: "live",
    images: CODE,
    about: [
      "examples/chat",
      "examples/document",
      "workloads/sdk/client",
      "workloads/sdk/react",
      "workloads/gateway/socket",
      "workloads/gateway/watch",
      "workloads/odgm/watch",
      "docs/guides/proxies.md",
    ],
  },
  {
    name: "bad-days",
    images: CODE,
    about: [
      ...CLASSES,
      "workloads/odgm/invoke",
      "controllers/class-runtime",
      "operators/oaas/goals",
      "cli/calls",
      "config/argocd/health",
      "docs/runbooks/bad-deploy.md",
    ],
  },
  {
    name: "locked-down",
    images: [...CODE, ...VOLUMES, "s3"],
    about: [
      ...OPERATOR,
      ...GRID,
      ...CLASSES,
      "hack/release",
      "config/optional/egress",
      "docs/guides/proxies.md",
    ],
    cluster: "own",
  },
  {
    name: "denied-egress",
    images: FUNCTIONS,
    about: [...OPERATOR, ODGM],
  },
  {
    name: "workflows",
    images: CODE,
    about: ["workloads/odgm/invoke", "workloads/gateway/watch", ...CLASSES],
  },
  { name: "class-suite", images: CODE, about: CLASSES },
  {
    name: "model",
    images: DATA,
    about: [
      "hack/convert",
      "controllers/opackage",
      "workloads/odgm/invoke",
      "docs/guides/packages.md",
    ],
  },
  {
    name: "oaas",
    images: CODE,
    about: ["cli/cluster", "cli/calls", "bin"],
  },
  {
    name: "console",
    images: [...CODE, ...TARGETS],
    about: ["cli/console", "console", "hack/console"],
  },
  { name: "calls", images: FUNCTIONS, about: [GATEWAY, "workloads/odgm/invoke"] },
  {
    name: "code",
    images: CODE,
    about: [...CLASSES, "controllers/class-runtime/render"],
  },
  {
    name: "class-image",
    images: CODE,
    about: [
      "cli/bundle",
      "workloads/runner/program.ts",
      "controllers/class-runtime/render/code.ts",
    ],
  },
  {
    name: "zenoh",
    images: CODE,
    about: [
      "workloads/odgm/serve/zenoh",
      "workloads/sdk/zenoh",
      "cli/calls/zenoh.ts",
      "config/optional/zenoh",
      "hack/release/chart/zenoh.ts",
    ],
  },
  {
    name: "python",
    images: DATA,
    about: ["config/samples/python", "controllers/class-runtime/plan/python-sdk.ts"],
  },
  {
    name: "tenants",
    images: [...DATA, "fn-counter"],
    about: [...OPERATOR, "workloads/gateway/routing"],
  },
  { name: "environments", images: DATA, about: [...OPERATOR, ...GRID] },
  {
    name: "outage",
    images: FUNCTIONS,
    about: [...OPERATOR, "config/overlays/local"],
  },
  {
    name: "scale-to-zero",
    images: [...CODE, "fn-echo"],
    about: ["operators/oaas/zero", GATEWAY],
  },
  {
    name: "knative",
    images: [...PLATFORM, ...DATA, "fn-counter", "fn-echo"],
    about: ["controllers/class-runtime", "workloads/platform/functions", "workloads/sdk/run.ts"],
    cluster: "own",
  },
  {
    name: "goals",
    images: [...DATA, "fn-echo"],
    needsAllCores: true,
    about: [
      "operators/oaas/goals",
      "operators/oaas/zero",
      "controllers/class-runtime",
      "controllers/opackage/status/goals.ts",
      "config/argocd/health",
    ],
  },
  {
    name: "release",
    images: EVERY_IMAGE,
    about: ["hack/release", "hack/images/push"],
    cluster: "own",
  },
  {
    name: "argocd",
    images: [...PLATFORM, ...FUNCTIONS, ...CODE],
    about: ["config/argocd", "docs/guides/argocd.md", TUTORIAL],
    cluster: "own",
  },
  {
    name: "sites",
    images: CODE,
    about: [...OPERATOR, ...GRID, "config/optional/relay", "docs/guides/sites.md"],
    cluster: "own",
    needsAllCores: true,
  },
  {
    name: "velero",
    images: VOLUMES,
    about: ["hack/cluster/build/velero.ts", "docs/guides/snapshots.md"],
  },
  { name: "stock-kernel", images: [], about: [DRIVER], cluster: "none" },
];

/** All e2e suites, in order. */
export const E2E_SUITES: readonly E2eSuite[] = [...SHORT_E2E, ...GUARDING_DATA, ...OTHERS];

/** Names that released versions gave to suites, and the suites that have their checks. */
export const E2E_ALIASES: ReadonlyMap<string, string> = new Map([
  ["raft", "grid"],
  ["spread", "grid"],
  ["claim-sanity", "claim"],
  ["stripes", "claim-database"],
  ["full-disks", "snapshots"],
]);

/** The entry of a test file. A file without one depends on every file, and may start any image. */
export function e2eSuiteOf(file: string): E2eSuite {
  const name = basename(file, ".test.ts");
  const suite = E2E_SUITES.find((one) => one.name === name);
  return suite ?? { name, images: EVERY_IMAGE, about: [] };
}

/** The images that the shared cluster needs for those of these suites that use it. */
export function sharedImagesOf(suites: readonly E2eSuite[]): readonly Image[] {
  const shared = suites.filter(({ cluster }) => cluster === undefined);
  return [...new Set([...PLATFORM, ...shared.flatMap(({ images }) => images)])];
}

/** The suites that these arguments of `npm run e2e` may run; all, unless each word names some. */
export function suitesNamedBy(args: readonly string[]): readonly E2eSuite[] {
  const named = args.map((arg) =>
    E2E_SUITES.filter(({ name }) => `test/e2e/${name}.test.ts`.includes(arg)),
  );
  const isPlain = !args.some((arg) => arg === "all" || arg.startsWith("-"));
  return isPlain && named.length > 0 && named.every(({ length }) => length > 0)
    ? named.flat()
    : E2E_SUITES;
}

/** Whether these arguments of `npm run e2e` name only tests that do not use the shared cluster. */
export function needNoCluster(args: readonly string[]): boolean {
  return nameOnly(args, ({ cluster }) => cluster !== undefined);
}

/** Whether these arguments name only tests that need none of the programs of a cluster. */
export function areStandalone(args: readonly string[]): boolean {
  return nameOnly(args, ({ cluster }) => cluster === "none");
}

function nameOnly(args: readonly string[], isWanted: (suite: E2eSuite) => boolean): boolean {
  const wanted = E2E_SUITES.filter(isWanted).map(({ name }) => name);
  const paths = args.filter((arg) => !arg.startsWith("-"));
  const names = paths.map((path) => basename(path, ".test.ts"));
  return names.length > 0 && names.every((name) => wanted.includes(name));
}
