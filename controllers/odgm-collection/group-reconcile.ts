// Declaration of the OdgmGroup controller for the framework.
import type { Pod } from "kubernetes-types/core/v1.js";

import { assertNever } from "#api/base/index.ts";
import { FIELD_MANAGERS, LABELS } from "#api/meta/index.ts";
import type { OdgmCollection, OdgmGroup } from "#api/oaas/v1alpha1/index.ts";
import type { AnyController, RemoteClusters } from "#controllers/runtime/index.ts";
import { defineController, KINDS, NO_REMOTES, watch } from "#controllers/runtime/index.ts";

import { GROUP_SERVED, GROUP_UNSERVED } from "./fields.ts";
import type { GroupPorts } from "./group-observe.ts";
import { GROUP, groupsOfCollection, groupsOfPod, observeOdgmGroup } from "./group-observe.ts";
import { NO_MEMBERS, type GroupPort } from "./group-port.ts";
import { COLLECTION } from "./observe.ts";
import type { ObservedGroup } from "./plan/group/observed.ts";
import { planGroup, type GroupCall, type GroupPlan } from "./plan/group/plan.ts";
import { COMPONENT } from "./render.ts";
import { electionGraceMs } from "./status/elections.ts";
import { computeGroupStatus, type GroupFields } from "./status/group.ts";

/** The settings and ports of the OdgmGroup controller. */
export interface GroupSettings {
  /** The UID of this cluster. */
  readonly clusterUid: string;
  /** The port to the members; absent if the controller is only listed or switched off. */
  readonly members?: GroupPort | undefined;
  readonly remotes?: RemoteClusters | undefined;
  /** Routes to hosts outside of the namespace are `external` by default. */
  readonly restrictFunctionUrls?: boolean | undefined;
}

function makeGroupCall(call: GroupCall, port: GroupPort): Promise<void> {
  switch (call.kind) {
    case "propose":
      return port.propose(call.target, call.expected, call.spec);
    case "adopt":
      return port.adopt(call.target, call.spec);
    case "apply":
      return port.apply(call.target, call.spec, call.votersLost);
    default:
      return assertNever(call);
  }
}

/** The calls do not depend on each other, so an unresponsive site delays none of the others. */
async function act(calls: readonly GroupCall[], { members }: GroupPorts): Promise<void> {
  const made = calls.map((call) => makeGroupCall(call, members));
  await Promise.allSettled(made);
  await Promise.all(made);
}

/**
 * The controller of OdgmGroup. It creates no objects: the OPackage controller tells each site its
 * number.
 */
export function odgmGroupController({
  clusterUid,
  members = NO_MEMBERS,
  remotes = NO_REMOTES,
  restrictFunctionUrls,
}: GroupSettings): AnyController {
  const fieldManager = FIELD_MANAGERS.odgmGroup;
  const remote = remotes.open({ fieldManager, watches: [{ kind: COLLECTION }] });
  return defineController<
    OdgmGroup,
    ObservedGroup,
    GroupPlan,
    GroupFields,
    GroupCall,
    GroupPorts,
    undefined
  >({
    name: "odgm-group",
    kind: GROUP,
    fieldManager,
    children: [],
    watches: [
      watch<OdgmCollection>({ kind: COLLECTION, wakes: groupsOfCollection }),
      watch<Pod>({
        kind: KINDS.Pod,
        labelSelector: `${LABELS.component}=${COMPONENT}`,
        wakes: groupsOfPod,
      }),
    ],
    sources: [remote, { start: (wake) => members.start(wake) }],
    permissions: [],
    served: GROUP_SERVED,
    unserved: GROUP_UNSERVED,
    statusRecords: ["sites"],
    port: { members, remote, clusterUid },
    defaults: undefined,
    observe: (key, reader, ports) => observeOdgmGroup(key, reader, ports, { restrictFunctionUrls }),
    plan: planGroup,
    render: (_observed, { refusal }) => (refusal === undefined ? [] : { refused: refusal }),
    calls: ({ calls }) => calls,
    keepsReady: true,
    act,
    computeStatus: (_observed, plan, outcome) =>
      computeGroupStatus(plan, outcome.kind === "refused" ? outcome.refusal : undefined),
    statusGraceMs: ({ group, members }, { groups }) =>
      electionGraceMs(group.status, groups, members),
  });
}
