// Tests the selection of suites on the real source tree.
import { describe, expect, it } from "@jest/globals";

import { discoverImages } from "#hack/images/discover.ts";
import { SUITES } from "#test/simulation/run/suite.ts";

import {
  E2E_ALIASES,
  E2E_SUITES,
  IMAGE_FOLDERS,
  needNoCluster,
  sharedImagesOf,
  suitesNamedBy,
} from "./e2e-suites.ts";
import { COMPUTED_USES, FALSE_PATHS, Graph } from "./graph.ts";
import { USED_BY_ALL } from "./inputs.ts";
import { failuresOfUnmet, NEED_MARKERS, withoutUnmet, type Unmet } from "./needs.ts";
import type { Form } from "./options.ts";
import type { Entry } from "./record.ts";
import { listLines } from "./report.ts";
import { forecast, runSeconds } from "./schedule.ts";
import { selectSuites, type Selection } from "./select.ts";
import { ALL_STEPS } from "./steps.ts";
import { FORMAT_SUITES, STORED_FORMATS } from "./stored-formats.ts";
import type { Suite } from "./suite.ts";
import { listSuites, QUICK_CONFORMANCE } from "./suites.ts";
import { isWithin, readTree, ROOT } from "./tree.ts";

const tree = readTree();
const graph = new Graph(tree);
const suites = listSuites(tree.files, 5_000_000);

function select(
  form: Form,
  changed: readonly string[] | "everything" = [],
  steps: readonly string[] = ALL_STEPS,
): Selection {
  const evidence = { changed, graph, runStartMs: 1, entryOf: () => ({}), inputsOf: () => "" };
  return selectSuites(suites, { form, steps }, evidence);
}

function concernedBy(file: string): readonly string[] {
  return names(select("changed", [file]).selected.filter(({ reason }) => reason.includes(file)));
}

function names(some: readonly { readonly name: string }[]): readonly string[] {
  return some.map(({ name }) => name);
}

describe("a change of one file", () => {
  it.each([
    {
      what: "the Raft core",
      file: "workloads/core/grid/raft/leader.ts",
      selects: ["e2e/grid", "sim-odgm", "mutants-odgm", "conformance/odgm/replication/raft"],
      spares: ["e2e/claim", "e2e/upgrade", "sim-volume", "sim-operators", "mutants-operators"],
    },
    {
      what: "the store",
      file: "workloads/platform/kv/engine.ts",
      selects: ["e2e/grid", "sim-odgm", "conformance/kv/power", "conformance/odgm/storage/crash"],
      spares: ["e2e/handover", "sim-volume", "conformance/ost/crash"],
    },
    {
      what: "the volume machine",
      file: "workloads/core/rawstor/volume/machine.ts",
      selects: ["e2e/claim", "e2e/handover", "sim-volume", "mutants-volume"],
      spares: ["e2e/grid", "sim-odgm", "mutants-odgm", "conformance/odgm/replication/raft"],
    },
    {
      what: "FUSE",
      file: "workloads/core/rawstor/fuse/request.ts",
      selects: ["e2e/stock-kernel", "e2e/claim", "integration/csi/sanity"],
      spares: ["e2e/grid", "e2e/ost-target", "sim-volume"],
    },
    {
      what: "a stored format",
      file: "workloads/core/grid/store/record.ts",
      selects: ["e2e/upgrade", "e2e/grid", "conformance/odgm/releases/other-release"],
      spares: ["e2e/argocd", "sim-operators"],
    },
    {
      what: "the command oaas, which tests start by path",
      file: "cli/main.ts",
      selects: ["e2e/oaas", "conformance/runner/dev"],
      spares: ["e2e/grid"],
    },
    {
      what: "the page of an example",
      file: "examples/chat/page/sign-in.ts",
      selects: ["e2e/restarts", "guides/examples/chat", "guides/examples/projects"],
      spares: ["e2e/grid", "guides/first-class"],
    },
    {
      what: "the tests of an example",
      file: "examples/agent/agent.test.ts",
      selects: ["guides/examples/projects"],
      spares: ["e2e/applications"],
    },
    {
      what: "a page of the manual",
      file: "docs/glossary.md",
      selects: ["docs"],
      spares: ["e2e/grid", "sim-odgm"],
    },
    {
      what: "the lock file of the site's tool",
      file: "hack/docs-site/vitepress/package-lock.json",
      selects: ["docs"],
      spares: ["e2e/grid"],
    },
  ])("in $what selects $selects", ({ file, selects, spares }) => {
    expect(tree.files).toContain(file);
    const concerned = concernedBy(file);
    expect(concerned).toEqual(expect.arrayContaining(selects));
    expect(names(suites).filter((name) => !concerned.includes(name))).toEqual(
      expect.arrayContaining(spares),
    );
  });

  it("in a stored format runs the upgrade suite whatever the budget", () => {
    const { selected } = select("changed", ["workloads/core/grid/store/record.ts"]);
    const run = names(forecast(selected, 60).run);
    expect(run).toContain("e2e/upgrade");
    expect(run).not.toContain("e2e/grid");
  });

  it("in an e2e test concerns only that test", () => {
    expect(concernedBy("test/e2e/goals.test.ts")).toEqual(["e2e/goals"]);
  });

  it("in the lock file concerns every suite that a change can", () => {
    const all = names(suites.filter(({ tier }) => tier === "regular" || tier === "long"));
    expect(concernedBy("package-lock.json").toSorted()).toEqual(all.toSorted());
  });
});

describe("the forms", () => {
  it.each(["quick", "changed", "all", "steps"] as const)("%s accounts for every suite", (form) => {
    const { selected, skips } = select(form, "everything");
    const { run, skips: cut } = forecast(selected, 30 * 60);
    expect(names([...run, ...cut, ...skips]).toSorted()).toEqual(names(suites).toSorted());
  });

  it("quick has seeds of each simulation and one e2e, and takes a small part of all", () => {
    const { selected } = select("quick");
    const seeds = selected.filter(({ step }) => step.startsWith("sim-"));
    expect(seeds).toHaveLength(Object.keys(SUITES).length);
    expect(names(selected.filter(({ step }) => step === "e2e"))).toEqual(["e2e/quickstart"]);
    expect(runSeconds(selected)).toBeLessThan(runSeconds(suites) / 10);
  });

  it("changed runs the quick suites, simulation and the data of former releases in any budget", () => {
    const compat = names(suites).filter((name) => name.startsWith("conformance/compat/"));
    const want = [...names(select("quick").selected), "simulation", ...compat];
    expect(names(forecast(select("changed").selected, 0).run).toSorted()).toEqual(want.toSorted());
  });

  it("changed reaches every suite in repeated runs, although each run outdates every pass", () => {
    const lastRun = new Map<string, number>();
    const entryOf = ({ name }: Suite): Entry => ({ unprovenSinceMs: lastRun.get(name) ?? 0 });
    const missing = (): readonly string[] =>
      names(suites.filter(({ name, tier }) => tier !== "random" && !lastRun.has(name)));
    const budgetSeconds = runSeconds(suites) / 4;
    for (let run = 1; run <= 7 && missing().length > 0; run += 1) {
      const evidence = { changed: [], graph, runStartMs: run, entryOf, inputsOf: () => "" };
      const { selected } = selectSuites(suites, { form: "changed", steps: ALL_STEPS }, evidence);
      const plan = forecast(selected, budgetSeconds);
      expect(plan.seconds).toBeLessThanOrEqual(budgetSeconds);
      for (const { name } of plan.run) lastRun.set(name, run);
    }
    expect(missing()).toEqual([]);
  });

  it("changed gives the budget to the suites that the change concerns, and names those it cuts", () => {
    const selection = select("changed", ["workloads/csi-driver/node/growth.ts"]);
    const { selected, concerned } = selection;
    const optional = names(selected.filter(({ isRequired }) => !isRequired));
    expect(optional.slice(0, concerned.length)).toEqual(concerned);
    const cut = names(forecast(selected, 30 * 60).skips).filter((name) => concerned.includes(name));
    expect(cut).not.toEqual([]);
    const [heading, list] = listLines(selection, 30 * 60).slice(-3);
    expect(heading).toMatch(/^incomplete: /);
    expect(list?.trim().split(", ").toSorted()).toEqual(cut.toSorted());
    expect(listLines(selection, runSeconds(suites) / 2).join()).not.toContain("incomplete");
  });

  it("changed keeps its budget with an empty record when every file has changed", () => {
    const { selected } = select("changed", tree.files);
    const required = selected.filter(({ isRequired }) => isRequired);
    expect(names(required)).toContain("e2e/upgrade");
    // CI is to end within 65 minutes, and must also install and build the programs of the cluster.
    expect(forecast(required, 0).seconds).toBeLessThanOrEqual(50 * 60);
    expect(forecast(selected, 50 * 60).seconds).toBeLessThanOrEqual(50 * 60);
  });

  it("all skips nothing and draws new seeds for every simulation", () => {
    const { selected, skips } = select("all");
    expect(skips).toEqual([]);
    const drawn = selected.flatMap(({ command }) =>
      command.kind === "node" && command.args.includes("--start=5000000") ? [command.args[1]] : [],
    );
    expect(drawn.toSorted()).toEqual(Object.keys(SUITES).toSorted());
  });

  it("--only runs a whole step although nothing has changed", () => {
    const { selected } = select("steps", [], ["spec-edits", "sim-odgm"]);
    const want = ["sim-odgm/quick", "sim-odgm", "sim-odgm/sites/quick", "sim-odgm/sites"];
    expect(names(selected)).toEqual([...want, "conformance/mutation/mutation"]);
  });
});

describe("a machine that lacks something", () => {
  const skipped = (unmet: Unmet): readonly string[] =>
    names(withoutUnmet(select("all").selected, unmet, graph).skips);

  it("skips the suites that need it, and no others", () => {
    const onCluster = E2E_SUITES.filter(({ cluster }) => cluster !== "none");
    expect(skipped({ cluster: "" })).toEqual(onCluster.map(({ name }) => `e2e/${name}`));
    expect(skipped({ go: "" })).toContain("conformance/http2/h2spec");
    expect(skipped({ strace: "" })).toContain("conformance/kv/power");
    expect(skipped({ strace: "" })).toContain("conformance/ost/faults");
    expect(skipped({ debian: "" })).toEqual(["integration/images/arm64/arm64", "e2e/stock-kernel"]);
    expect(skipped({ chromium: "" })).toEqual([]);
  });

  it("runs every quick suite without the git history", () => {
    expect(withoutUnmet(select("quick").selected, { history: "" }, graph).skips).toEqual([]);
  });

  it("fails only in CI, and not for its platform", () => {
    expect(failuresOfUnmet({ cluster: "", go: "" }, true)).toHaveLength(2);
    expect(failuresOfUnmet({ cluster: "", go: "" }, false)).toEqual([]);
    expect(failuresOfUnmet({ debian: "" }, true)).toEqual([]);
  });
});

describe("the tables", () => {
  it("name files and folders that exist", () => {
    const places = [
      ...suites.flatMap(({ about, harness = [], system = [], unused = [] }) => [
        ...about,
        ...harness,
        ...system,
        ...unused,
      ]),
      ...Object.entries(COMPUTED_USES).flat(2),
      ...Object.entries(FALSE_PATHS).flat(2),
      ...Object.keys(NEED_MARKERS),
      ...STORED_FORMATS,
      ...FORMAT_SUITES,
      ...QUICK_CONFORMANCE,
      ...USED_BY_ALL,
    ];
    const exists = (place: string): boolean => tree.files.some((file) => isWithin(file, [place]));
    expect([...new Set(places)].filter((place) => !exists(place))).toEqual([]);
  });

  it("have an entry for every e2e file", () => {
    const files = tree.files.filter((file) => /^test\/e2e\/.*\.test\.ts$/.test(file));
    expect(E2E_SUITES.map(({ name }) => `test/e2e/${name}.test.ts`).toSorted()).toEqual(files);
  });

  it("lead from the name of a merged suite to one that exists", () => {
    expect(names(E2E_SUITES)).toEqual(expect.arrayContaining([...E2E_ALIASES.values()]));
    expect(names(E2E_SUITES).filter((name) => E2E_ALIASES.has(name))).toEqual([]);
  });

  it("have the folder of every image", async () => {
    const found = (await discoverImages(ROOT)).map(({ name, folder }) => [name, folder]);
    expect(IMAGE_FOLDERS).toEqual(Object.fromEntries(found));
  });

  it("give every test file under test/ to one suite, or to a whole Jest project", () => {
    const files = tree.files.filter((file) => /^test\/.*\.test\.ts$/.test(file));
    const inProjects = ["test/support", "test/bench", "test/simulation"];
    const run = suites.flatMap(
      ({ command }) => (command.kind === "jest" ? command.file : []) ?? [],
    );
    expect(run.toSorted()).toEqual(files.filter((file) => !isWithin(file, inProjects)));
  });
});

it.each([
  [["release"], true],
  [["test/e2e/release.test.ts"], true],
  [["release", "-t", "loses"], false],
  [["release", "-t=loses"], true],
  [["stock-kernel"], true],
  [["release", "grid"], false],
  [["all"], false],
  [[], false],
])("npm run e2e -- %j needs no shared cluster: %s", (args, isSo) => {
  expect(needNoCluster(args)).toBe(isSo);
});

it.each([
  { args: ["quickstart"], has: "fn-echo", lacks: ["csi-driver", "ost", "s3"] },
  { args: ["claim", "s3"], has: "csi-driver", lacks: ["odgm", "s3"] },
  { args: ["grid", "-t", "dies"], has: "csi-driver", lacks: ["s3"] },
  { args: ["all"], has: "csi-driver", lacks: ["embedded"] },
  { args: [], has: "runner", lacks: ["embedded"] },
])("npm run e2e -- $args loads $has, and none of $lacks", ({ args, has, lacks }) => {
  const images = sharedImagesOf(suitesNamedBy(args));
  expect(images).toEqual(expect.arrayContaining(["operator-oaas", "gateway", "mds", has]));
  expect(images.filter((image) => lacks.includes(image))).toEqual([]);
});
