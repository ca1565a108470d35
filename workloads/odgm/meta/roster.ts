// How fixed members agree on which stores hold the data. The *roster* lists for each member the
// incarnations of the stores that it has had. Raft and Mst know replicas by incarnation only, so a
// store that is not in the roster has no vote and is asked for nothing.
//
// Each entry has one author, so rosters merge without a vote: the longer history wins.
// - The first member founds the roster, once every member has answered that it has none.
// - A new store appends itself to its member's history, once an administrator has named the store
//   that it replaces and every member has answered.
// - A store serves only after another member has recorded it, so that its loss is noticed.

/** For each position the incarnations of that member's stores, the current one last. */
export type Roster = readonly (readonly string[])[];

/** The state that a member reports about itself; see the message `Greeting`. */
export interface MemberView {
  readonly node: string;
  readonly incarnation: string;
  readonly layout: readonly string[];
  readonly settingsDigest: string;
  /** Empty until the member has joined. */
  readonly roster: Roster;
}

/** The view of the local member, which makes the decision. */
export interface OwnView extends MemberView {
  readonly position: number;
  readonly isConfirmed: boolean;
  readonly isServing: boolean;
  /** The incarnation that the administrator has declared lost, if any. */
  readonly replaces: string | undefined;
}

/** The result of greeting one member's address. */
export type Answer =
  | { readonly kind: "view"; readonly view: MemberView }
  | { readonly kind: "none"; readonly node: string; readonly why: string };

/** The action of a member after one round of greetings. */
export type RosterStep =
  /** The member records the roster, and serves if it is confirmed. */
  | {
      readonly kind: "member";
      readonly roster: Roster;
      readonly isConfirmed: boolean;
      readonly warnings: readonly string[];
    }
  /** The member does not serve yet, and needs no intervention. */
  | { readonly kind: "waiting"; readonly message: string }
  /** The member does not serve until an administrator has corrected a configuration or a store. */
  | { readonly kind: "differs" | "lost" | "foreign"; readonly message: string };

/** `answers` has one entry per position, including the member's own. */
export function planRoster(own: OwnView, answers: readonly Answer[]): RosterStep {
  const peers = answers.flatMap((answer, position) =>
    answer.kind === "view" && position !== own.position ? [answer.view] : [],
  );
  if (own.roster.length > 0) return planJoined(own, peers);
  const holders = peers.filter((peer) => peer.roster.length > 0 && hasLayout(peer, own));
  const known = holders.find(({ roster }) => roster[own.position]?.includes(own.incarnation));
  if (known !== undefined) return planJoined({ ...own, roster: known.roster }, peers);
  const differences = peers.flatMap((peer) => layoutWarning(own, peer) ?? []);
  if (differences.length > 0) return { kind: "differs", message: differences.join("; ") };
  return holders.length > 0
    ? planReplacement(own, answers, holders)
    : planFounding(own, answers, peers);
}

/** The first line in which two layouts differ, as [ours, theirs]; undefined if they are equal. */
export function layoutDifference(
  ours: readonly string[],
  theirs: readonly string[],
): readonly [string, string] | undefined {
  for (let at = 0; at < Math.max(ours.length, theirs.length); at += 1) {
    if (ours[at] !== theirs[at]) return [quoted(ours[at]), quoted(theirs[at])];
  }
  return undefined;
}

function planJoined(own: OwnView, peers: readonly MemberView[]): RosterStep {
  const joined = peers.filter(({ roster }) => roster.length > 0);
  const allies = joined.filter((peer) => areRelated(peer.roster, own.roster));
  const strangers = joined.filter((peer) => !allies.includes(peer));
  const roster = merged([own, ...allies]);
  const current = roster[own.position]?.at(-1);
  if (current !== own.incarnation) {
    const message = `this store (${own.incarnation}) was replaced by ${current}: use that folder`;
    return { kind: "foreign", message };
  }
  // In a tie, a serving member keeps serving, and a starting member does not begin to serve.
  if (strangers.length > allies.length + (own.isServing ? 1 : 0)) {
    const nodes = strangers.map(({ node }) => node).join(", ");
    const message = `this store and that of node ${nodes} belong to different clusters`;
    return { kind: "foreign", message: `${message}: check the data folders and ODGM_MEMBERS` };
  }
  const isConfirmed =
    own.isConfirmed ||
    roster.length === 1 ||
    allies.some((peer) => peer.roster[own.position]?.includes(own.incarnation));
  const warnings = peers.flatMap((peer) => peerWarning({ ...own, roster }, peer) ?? []);
  return { kind: "member", roster, isConfirmed, warnings };
}

function planFounding(
  own: OwnView,
  answers: readonly Answer[],
  peers: readonly MemberView[],
): RosterStep {
  const differences = peers.flatMap((peer) => settingsWarning(own, peer) ?? []);
  if (differences.length > 0) return { kind: "differs", message: differences.join("; ") };
  const missing = missingAnswers(own, answers);
  if (missing !== undefined) {
    return { kind: "waiting", message: `an empty store waits for all members: ${missing}` };
  }
  if (own.position > 0) {
    return { kind: "waiting", message: `waiting for node ${peers[0]?.node} to found the cluster` };
  }
  const roster = [own, ...peers].map(({ incarnation }) => [incarnation]);
  return { kind: "member", roster, isConfirmed: peers.length === 0, warnings: [] };
}

function planReplacement(
  own: OwnView,
  answers: readonly Answer[],
  holders: readonly MemberView[],
): RosterStep {
  if (!holders.every((one) => holders.every(({ roster }) => areRelated(one.roster, roster)))) {
    return { kind: "differs", message: "the other members belong to different clusters" };
  }
  const before = merged(holders);
  const history = before[own.position] ?? [];
  const lost = history.at(-1);
  if (own.replaces !== lost) {
    const message =
      `this store is empty, but node ${own.node} had the store ${lost}: start it with that ` +
      `folder or, if the folder is lost for good, with ODGM_REPLACE_STORE=${lost}`;
    return { kind: "lost", message };
  }
  const missing = missingAnswers(own, answers);
  if (missing !== undefined) {
    return { kind: "waiting", message: `a replacement waits for all members: ${missing}` };
  }
  const roster = before.with(own.position, [...history, own.incarnation]);
  return { kind: "member", roster, isConfirmed: false, warnings: [] };
}

/** The member's own address counts too: of two processes with one id, only one answers there. */
function missingAnswers(own: OwnView, answers: readonly Answer[]): string | undefined {
  const missing = answers.flatMap((answer, position) => {
    if (answer.kind === "none") return [`node ${answer.node}: ${answer.why}`];
    const isOther = position === own.position && answer.view.incarnation !== own.incarnation;
    return isOther ? [`another process answers as node ${own.node}`] : [];
  });
  return missing.length === 0 ? undefined : missing.join("; ");
}

function peerWarning(own: OwnView, peer: MemberView): string | undefined {
  if (!hasLayout(peer, own)) return layoutWarning(own, peer);
  const isForeign = peer.roster.length > 0 && !areRelated(peer.roster, own.roster);
  if (isForeign) return `the store of node ${peer.node} belongs to another cluster`;
  if (!own.roster.some((history) => history.at(-1) === peer.incarnation)) {
    return `node ${peer.node} runs without its store, and serves nothing`;
  }
  return settingsWarning(own, peer);
}

function layoutWarning(own: MemberView, peer: MemberView): string | undefined {
  const difference = layoutDifference(own.layout, peer.layout);
  if (difference === undefined) return undefined;
  const [ours, theirs] = difference;
  return `the configuration differs: node ${own.node} has ${ours}, node ${peer.node} has ${theirs}`;
}

function settingsWarning(own: MemberView, peer: MemberView): string | undefined {
  if (own.settingsDigest === peer.settingsDigest) return undefined;
  return `node ${peer.node} has other options or invocations in ODGM_COLLECTION`;
}

function hasLayout(peer: MemberView, own: MemberView): boolean {
  return layoutDifference(own.layout, peer.layout) === undefined;
}

/** True if, for every member, one of the two histories begins with the other. */
function areRelated(one: Roster, other: Roster): boolean {
  if (one.length !== other.length) return false;
  return one.every((history, position) =>
    history.every((incarnation, at) => (other[position]?.[at] ?? incarnation) === incarnation),
  );
}

/** The longest history of each member, from related rosters. */
function merged(views: readonly MemberView[]): Roster {
  return views
    .map(({ roster }) => roster)
    .reduce((all, roster) =>
      all.map((history, position) => {
        const other = roster[position] ?? [];
        return other.length > history.length ? other : history;
      }),
    );
}

function quoted(line: string | undefined): string {
  return line === undefined ? "no further collection" : `"${line}"`;
}
