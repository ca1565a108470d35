// Draws an edit of a script and the deploy that follows it, and says which of them must park no call.
import type { Author } from "./author.ts";
import type { Deploy, Script, ScriptPlan, Statement } from "./script.ts";
import { statementsOf } from "./script.ts";

const WORKFLOW_EDITS = [
  "reorder keys",
  "extend argument",
  "add read",
  "add step",
  "add step",
  "add call",
  "add child",
  "remove step",
  "remove call",
  "rename step",
  "rename step",
  "rename wait",
  "reuse name",
] as const;
const DURABLE_EDITS = ["reorder keys", "extend argument"] as const;
/** The edits after which a record may fit another task, or a task may repeat a removed one. */
const DOUBTFUL_EDITS = [
  "add twin",
  "add twin",
  "add equal call",
  "remove call",
  "extend argument",
  "rename and move step",
  "move step into call",
] as const;
const DOUBTFUL_DURABLE_EDITS = ["add twin", "extend argument"] as const;
type Edit = (typeof WORKFLOW_EDITS | typeof DOUBTFUL_EDITS)[number];

/** Writes the new code of one place, given the new and the old statements. */
type Wrap = (next: Script, old: Script) => Script;
const unmarked: Wrap = (next) => next;

/** The deploys of a seed: an edit, and perhaps its revert or a marker that is added afterwards. */
export function deploysOf(
  author: Author,
  { script, method }: Pick<ScriptPlan, "script" | "method">,
  isDoubtful: boolean,
): readonly Deploy[] {
  const isFlow = method === "flow";
  const [ofFlows, ofJobs] = isDoubtful
    ? [DOUBTFUL_EDITS, DOUBTFUL_DURABLE_EDITS]
    : [WORKFLOW_EDITS, DURABLE_EDITS];
  const edits: readonly Edit[] = isFlow ? ofFlows : ofJobs;
  const edit = author.pick(edits.filter((one) => placesOf(script, one).length > 0));
  const place = author.pick(placesOf(script, edit));
  const added = additionOf(author, edit, place);
  // The marker has the name of the step that it guards.
  const marked: Wrap = (...branches) => [{ kind: "changed", id: -added.id, branches }];
  const write = (wrap: Wrap): Script => edited(script, { edit, place, added, wrap });
  const when = isFlow ? author.pick(["rest", "rest", "busy", "mixed"]) : "busy";
  const isAtRest = when === "rest";
  const needsNoCare = edit === "reorder keys" || edit === "add read";
  const isMarked =
    isFlow && !needsNoCare && edit !== "reuse name" && !isDoubtful && author.chance(0.35);
  const first: Deploy = {
    edit: isMarked ? `${edit}, marked` : edit,
    script: write(isMarked ? marked : unmarked),
    when,
    isSafe: needsNoCare || isMarked || (edit === "remove step" && isAtRest),
  };
  if (author.chance(0.35)) return [first];
  const isAddedStep = edit === "add step" && !isMarked && isAtRest;
  if (isAddedStep && author.chance(0.4)) {
    return [first, { edit: "mark", script: write(marked), when, isSafe: true }];
  }
  const isSafe = isAddedStep || edit === "reorder keys" || (edit === "add read" && isAtRest);
  return [first, { edit: "revert", script, when, isSafe }];
}

function additionOf(author: Author, edit: Edit, place: Statement): Statement {
  if (edit === "add equal call") return { ...place, id: author.nextId() };
  if (edit === "add twin" && place.kind !== "child" && "item" in place)
    return { ...author.call(place.kind), object: place.object };
  if (edit === "move step into call") return { ...author.call(), replaces: place.id };
  if (edit === "add read") return author.call("read");
  if (edit === "add child") return author.child([author.call(), author.longWait()]);
  if (edit !== "add call") return author.step();
  return author.call(author.pick(["ordinary", "durable", "send"]));
}

/** The statements at which the edit can be made. */
function placesOf(script: Script, edit: Edit): readonly Statement[] {
  const all = statementsOf(script);
  // A branch that becomes faster or slower can change the outcome of its group.
  const contested = statementsOf(all.filter(isContest).flatMap((one) => one.branches.flat()));
  const calm = all.filter((one) => !contested.includes(one));
  const isWriting = (one: Statement): boolean => "item" in one && one.kind !== "read";
  switch (edit) {
    case "reorder keys":
    case "extend argument":
      return all.filter(isWriting);
    case "add read":
    case "add step":
    case "add call":
    case "add child":
      return calm;
    case "remove step":
      return calm.filter(({ kind }) => kind === "step");
    case "remove call":
      return calm.filter(isWriting);
    case "add twin":
      return calm.filter((one) => isWriting(one) && one.kind !== "child");
    case "add equal call":
      return script.filter(({ kind }) => kind === "ordinary" || kind === "durable");
    case "rename step":
      return all.filter(({ kind }) => kind === "step");
    case "rename wait":
      return all.filter((one) => "signal" in one);
    case "reuse name":
      return script.filter(({ kind }) => kind === "step");
    case "rename and move step":
    case "move step into call":
      return script
        .slice(0, script.findIndex((one) => "signal" in one) + 1)
        .filter(({ kind }) => kind === "step");
  }
}

function isContest(one: Statement): one is Statement & { readonly branches: readonly Script[] } {
  if (one.kind === "race" || one.kind === "any") return true;
  return one.kind === "all" && one.branches.flat().some(({ kind }) => kind === "refuse");
}

function edited(
  script: Script,
  { edit, place, added, wrap }: { edit: Edit; place: Statement; added: Statement; wrap: Wrap },
): Script {
  const at = (next: Script): Script => rewrite(script, (one) => (one === place ? next : undefined));
  const named = (one: Statement, name: string): Statement =>
    "name" in one ? { ...one, name } : one;
  switch (edit) {
    case "reorder keys":
    case "extend argument": {
      const argument = edit === "reorder keys" ? "reordered" : "extended";
      // Equal calls stay equal, like the calls of one line in a loop.
      return rewrite(script, (one) =>
        "item" in one && "item" in place && one.item === place.item
          ? wrap([{ ...one, argument }], [one])
          : undefined,
      );
    }
    case "add read":
    case "add step":
    case "add call":
    case "add child":
    case "add twin":
      return at([...wrap([added], []), place]);
    case "remove step":
    case "remove call":
      return at(wrap([], [place]));
    case "rename step":
    case "rename wait":
      return at(wrap([named(place, `renamed-${place.id}`)], [place]));
    case "reuse name":
      return [...at([]), named(added, String(place.id))];
    case "add equal call":
      return [added, ...script];
    case "rename and move step":
      return [...at([]), named(place, `renamed-${place.id}`)];
    case "move step into call":
      return [...at([]), added];
  }
}

/** Replaces the statements for which `change` returns others. */
function rewrite(script: Script, change: (one: Statement) => Script | undefined): Script {
  const enter = (one: Statement): Statement => {
    if ("body" in one) return { ...one, body: rewrite(one.body, change) };
    if (!("branches" in one)) return one;
    return { ...one, branches: one.branches.map((branch) => rewrite(branch, change)) };
  };
  return script.flatMap((one) => change(one) ?? [enter(one)]);
}
