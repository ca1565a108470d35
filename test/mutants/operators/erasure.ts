// Deliberate bugs in the safeguards of deletion (docs/design/deletion.md).
import type { Killer, Mutant } from "#hack/mutants/model.ts";

const PLAN = "controllers/objects/erasure/plan.ts";
const STAMPS = "controllers/objects/erasure/stamps.ts";
const PACKAGE = "controllers/opackage/plan/erasure.ts";
const COLLECTION = "controllers/odgm-collection";
const UPKEEP = `${COLLECTION}/plan/upkeep.ts`;
const GRID_STAMPS = `${COLLECTION}/plan/grid/stamps.ts`;

function scenario(test: string): readonly Killer[] {
  return [{ file: "test/simulation/operators/scenarios/erasure.test.ts", test }];
}

function inGrid(test: string): readonly Killer[] {
  return [{ file: `${COLLECTION}/plan/grid/grid.test.ts`, test }];
}

function atSites(test: string): readonly Killer[] {
  return [{ file: "controllers/opackage/sites.test.ts", test: `deletion under Delete ${test}` }];
}

const AFTER_UPGRADE = "is safe after an upgrade, although it is suspended and has no pods";

const OF_ALL_ROOTS: readonly Mutant[] = [
  {
    id: "marked-from-cache",
    breaks: "data is marked by a cached spec, although the user has set Retain",
    file: PLAN,
    find: "[confirmWrite(root.object), mark, ...rest]",
    replace: "[mark, ...rest]",
    killers: scenario("a package heeds a Retain that its cache does not show"),
  },
  {
    id: "orphan-finalizer-ignored",
    breaks: "a deletion with orphans erases, if the garbage collector is late",
    file: PLAN,
    find: ' || finalizers.includes("orphan")',
    replace: "",
    killers: scenario(
      "a package keeps its data while the garbage collector has yet to orphan its children",
    ),
  },
  {
    id: "released-child-erased",
    breaks: "a deletion with orphans erases, if the operator is late",
    file: PLAN,
    find: "  return chainOf(root, data, stamp).every(",
    replace: "  return [].every(",
    killers: scenario("a package keeps its data if it is deleted with orphans"),
  },
  {
    id: "grid-erased-with-kept-class",
    breaks: "the volumes of a grid go although a class is retained",
    file: PLAN,
    find: " && doomed.length === unmarked.length",
    replace: "",
    killers: scenario("a grid keeps a resting class when its package is deleted"),
  },
  {
    id: "grid-volume-released-with-kept-class",
    breaks: "the volumes of a grid go with its namespace although a class is retained",
    file: PLAN,
    find: "doomedStamps(root, data, stamps).length === stamps.length",
    replace: "doomedStamps(root, data, stamps).length > 0",
    killers: scenario("a grid keeps a resting class when its namespace is deleted"),
  },
  {
    id: "rebound-volume-erased",
    breaks: "a volume is erased that an administrator has bound to another claim",
    file: PLAN,
    find: "...own.flatMap(releaseWrites)",
    replace: "...volumes.flatMap(releaseWrites)",
    killers: scenario("an erasure leaves a volume that was bound to another claim"),
  },
  {
    id: "earlier-volume-erased",
    breaks: "a marked record erases the retained volume of an earlier record",
    file: PLAN,
    find: "record === undefined || stampsOf(volume)",
    replace: "true || stampsOf(volume)",
    killers: scenario("a grid leaves the volume of an earlier record, which has a retained class"),
  },
  {
    id: "marked-before-pods-go",
    breaks: "data is marked while its StatefulSet exists",
    file: PLAN,
    find: "planUsers(root, data, doomed) ?? ",
    replace: "",
    killers: scenario("an erasure says what it waits for"),
  },
  {
    id: "mark-survives-rollback",
    breaks: "data is erased that an older operator has served after the mark",
    file: STAMPS,
    find: " && own.uid === record?.metadata?.labels?.[LABELS.oaasOwnerUid]",
    replace: "",
    killers: scenario("a package keeps marked data that an older operator has served again"),
  },
  {
    id: "child-is-root",
    breaks: "the data of a package is stamped for its ClassRuntime",
    file: `${COLLECTION}/observe-stamps.ts`,
    find: "root: parentOf(runtime)?.uid ?? parent.uid",
    replace: "root: parent.uid",
    killers: scenario("a package erases its data under Delete"),
  },
  {
    id: "edit-lost-with-finalizer",
    breaks: "an edit that comes while the finalizer is removed is never applied",
    file: "controllers/runtime/controller/driver.ts",
    find: "pass.live.metadata.generation !== generation",
    replace: "false",
    killers: scenario("an erasure misses no edit that comes while the finalizer is being removed"),
  },
  {
    id: "retain-of-root-ignored",
    breaks: "a hand-written object erases whenever it has the finalizer",
    file: "controllers/erasure/finalizer.ts",
    find: "condemns: () => saysDelete(object)",
    replace: "condemns: () => true",
    killers: scenario(
      "a ClassRuntime waits for the operator under Delete, and heeds a Retain until then",
    ),
  },
];

const OF_PACKAGES: readonly Mutant[] = [
  {
    id: "stale-erasable-counts",
    breaks: "a removal erases although a spec with Retain came between",
    file: PACKAGE,
    find: "(edits === 0 || edits === 1)",
    replace: "edits >= 0",
    killers: scenario(
      "a removed deployment is kept, and named in an Event, if Retain came just before",
    ),
  },
  {
    id: "refused-deployment-erasable",
    breaks: "reverting a refused commit erases retained data",
    file: PACKAGE,
    find: ".filter((key) => mayExist(observed, key));",
    replace: ";",
    killers: scenario(
      "a removed deployment stays retained through a refused commit with Delete, and its revert",
    ),
  },
  {
    id: "any-collection-is-a-grid",
    breaks: "a removal erases every collection of the package that names no deployment",
    file: PACKAGE,
    find: "isGrid && ",
    replace: "",
    killers: scenario("a removed deployment takes no other collection of the package with it"),
  },
  {
    id: "rename-not-vetoed",
    breaks: "a deployment that is renamed and set to Retain at once is erased",
    file: PACKAGE,
    find: "name === key.deployment || id === key.class",
    replace: "name === key.deployment",
    killers: scenario(
      "a removed deployment is kept if the same commit retains its class under another name",
    ),
  },
  {
    id: "reused-name-erases",
    breaks: "the Delete of a deployment erases another class that had its name",
    file: PACKAGE,
    find: "one.name === key.deployment && one.id === key.class && isAllowed",
    replace: "one.name === key.deployment && isAllowed",
    killers: scenario(
      "a removed deployment is kept if its name passes to another class before the package is deleted",
    ),
  },
  {
    id: "site-erased-from-cache",
    breaks: "a site gets Delete by a cached spec, although the user has set Retain",
    file: "controllers/opackage/plan/calls.ts",
    find: "[...local, ...guard, ...remote]",
    replace: "[...local, ...remote]",
    killers: atSites("heeds a Retain that the hub's cache does not show"),
  },
  {
    id: "site-deleted-unconfirmed",
    breaks: "a runtime is deleted before its site has added the finalizer",
    file: "controllers/opackage/plan/retention.ts",
    find: "    if (status?.observedGeneration !== metadata.generation) return true;\n",
    replace: "",
    killers: atSites("of a package waits until a site that was away has it"),
  },
  {
    id: "halted-package-keeps-copies",
    breaks: "the children of a suspended package keep the Delete of an older operator",
    file: "controllers/opackage/reconcile.ts",
    find: "    urgentCalls: planUpkeep,\n",
    replace: "",
    killers: scenario(`a package ${AFTER_UPGRADE}`),
  },
];

const OF_COLLECTIONS: readonly Mutant[] = [
  {
    id: "volume-not-retained",
    breaks: "volumes go with their claims",
    file: UPKEEP,
    find: 'if (policy === "Retain") return stampWrites',
    replace: 'if (policy !== "Recycle") return stampWrites',
    killers: scenario(
      "a package retains its volumes if Retain comes just before the namespace is deleted",
    ),
  },
  {
    id: "older-volume-stamped",
    breaks: "a restored volume that an older operator has retained is erased with another class",
    file: UPKEEP,
    find: "stamp === undefined ? isNew :",
    replace: "stamp === undefined ||",
    killers: scenario("a grid keeps a restored volume with other data, with stamps: false"),
  },
  {
    id: "foreign-volume-stamped",
    breaks: "a restored volume loses the stamp of its retained class",
    file: UPKEEP,
    find: "isOurs ? unmarked : undefined",
    replace: "unmarked",
    killers: scenario("a grid keeps a restored volume with other data, with stamps: true"),
  },
  {
    id: "formatted-before-retained",
    breaks: "a store is formatted on a volume that would go with its claim",
    file: `${COLLECTION}/plan/members.ts`,
    find: "    if (awaitsVolume(observed, target.ordinal)) return {};\n",
    replace: "",
    killers: scenario("an erasure formats no store before its volume is retained"),
  },
  {
    id: "claims-stay-owned",
    breaks: "after an upgrade, claims without pods still go with their StatefulSet",
    file: UPKEEP,
    find: "[...freed, ...(isDeleting",
    replace: "[...(isDeleting",
    killers: scenario(`an OdgmCollection ${AFTER_UPGRADE}`),
  },
  {
    id: "volumes-retained-too-late",
    breaks: "the first pass after an upgrade retains no volume",
    file: UPKEEP,
    find: ", isIndependent: true",
    replace: "",
    killers: scenario("one pass after an upgrade protects a claim without a pod"),
  },
  {
    id: "record-stays-owned",
    breaks: "after an upgrade, the record of a suspended collection still goes with it",
    file: UPKEEP,
    find: "keepWrites(record, collection.metadata.uid)",
    replace: "[]",
    killers: scenario(`an OdgmCollection ${AFTER_UPGRADE}`),
  },
  {
    id: "late-pass-retains-again",
    breaks: "a pass that began before an erasure retains the released volume again",
    file: `${COLLECTION}/reconcile.ts`,
    find: " || observed.collection.metadata.uid !== uid",
    replace: "",
    killers: scenario("an erasure is not undone by a pass that was waiting for the members"),
  },
  {
    id: "marked-record-adopted",
    breaks: "a class that returns during its erasure serves the condemned data",
    file: `${COLLECTION}/render.ts`,
    find: "  if (isCondemned(stores?.record)) return { held: ERASING };\n",
    replace: "",
    killers: scenario("a package starts empty if it returns during its erasure"),
  },
  {
    id: "grid-stamped-unseen",
    breaks: "a grid is stamped without its resting classes while no member answers",
    file: GRID_STAMPS,
    find: "  if (!isKnown && stampsOf(observed.stores?.record).length === 0) return undefined;\n",
    replace: "",
    killers: inGrid("the stamps of a grid are not begun while no member tells the classes"),
  },
  {
    id: "class-admitted-unlisted",
    breaks: "a grid admits a class that its stamps do not list",
    file: `${COLLECTION}/plan/grid/entries.ts`,
    find: " && isListed(grid, self);",
    replace: ";",
    killers: inGrid("the generation of a grid admits no class that its record does not list"),
  },
  {
    id: "class-mark-survives-rollback",
    breaks: "a grid drops a marked class that an older operator has served again",
    file: GRID_STAMPS,
    find: " && stamp.uid === owner,",
    replace: ",",
    killers: inGrid("the generation of a grid heeds no mark of another owner"),
  },
];

/** The mutants of deletion. */
export const ERASURE_MUTANTS: readonly Mutant[] = [
  ...OF_ALL_ROOTS,
  ...OF_PACKAGES,
  ...OF_COLLECTIONS,
];
