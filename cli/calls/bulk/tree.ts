// Reads a workflow with its open waits and children, for the command line and the console.
//
// A child can belong to another class with other rules, so the client asks for each one itself.
// A workflow can have a thousand children, so only the top of a large tree is read.
import { errorMessage } from "#api/base/index.ts";
import type { CallChild, CallDetail, CallWait } from "#api/workload/oaas/calls/call-inspection.ts";

/** The most branches of one call, and of the whole tree. Each costs at most one request. */
const BRANCHES_MAX = { ofCall: 10, ofTree: 50 };

/** Reads a child. Resolves to undefined if its target has not stored it. */
export type ShowChild = (child: CallChild) => Promise<CallDetail | undefined>;

/** What a call waits for. Only {@link readTree} changes it. */
export interface CallTree {
  branches: readonly Branch[];
  /** The number of further open waits. */
  omitted: number;
}

/** One open wait. That of a nested call has the child, or the reason why it cannot be read. */
export interface Branch extends CallTree {
  readonly wait: CallWait;
  readonly call?: CallDetail | undefined;
  readonly problem?: string;
}

/** The open waits of a call. Older pods report only one. */
export function waitsOf({ waits, wait }: CallDetail): readonly CallWait[] {
  return waits ?? (wait === undefined ? [] : [wait]);
}

/** Whether the tree of a call tells more than its field `wait`. */
export function hasTree({ waits = [], wait }: CallDetail): boolean {
  return waits.length > (wait === undefined ? 0 : 1) || waits.some(({ child }) => child);
}

/** Reads the tree level by level. A child that cannot be read does not hide the others. */
export async function readTree(root: CallDetail, show: ShowChild): Promise<CallTree> {
  const tree = { call: root, branches: [], omitted: 0 };
  const queue: (CallTree & Pick<Branch, "call">)[] = [tree];
  for (const node of queue) {
    const waits = node.call === undefined ? [] : waitsOf(node.call);
    const room = Math.min(BRANCHES_MAX.ofCall, BRANCHES_MAX.ofTree - (queue.length - 1));
    // A deadline must not disappear behind the children that it limits.
    const shown = waits
      .toSorted((a, b) => Number(a.kind === "call") - Number(b.kind === "call"))
      .slice(0, room);
    node.branches = await Promise.all(shown.map((wait) => readBranch(wait, show)));
    node.omitted = waits.length - shown.length;
    queue.push(...node.branches);
  }
  return tree;
}

async function readBranch(wait: CallWait, show: ShowChild): Promise<Branch> {
  const leaf = { wait, branches: [], omitted: 0 };
  try {
    return { ...leaf, call: wait.child && (await show(wait.child)) };
  } catch (cause: unknown) {
    return { ...leaf, problem: errorMessage(cause) };
  }
}
