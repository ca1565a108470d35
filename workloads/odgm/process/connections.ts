// Decides which connections a data pod checks, and makes the connection attempts.
import { connect } from "node:net";

import { ConnectionTarget, type CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import {
  checkedAddressOf,
  CONNECTION_CHECKS,
} from "#api/workload/oaas/programs/connection-checks.ts";
import { formatHostPort, parseHostPort, type HostPort } from "#api/workload/host-port.ts";
import type { OdgmConfig } from "#api/workload/oaas/programs/odgm.ts";
import { siteFunctionsOf, siteNumberOf } from "#api/workload/oaas/programs/odgm-sites.ts";
import { LOOKUP } from "#workloads/platform/http2/shared-lookup.ts";

import { nodeTime } from "../base/timers.ts";
import type { CheckedTarget, TryConnection } from "../member/connection-checks.ts";
import { ConnectionChecks } from "../member/connection-checks.ts";
import type { Member } from "../member/member.ts";

/** Starts the checks of a member in a pod. No other program has an operator to report to. */
export function checkConnections(member: Member, config: OdgmConfig): ConnectionChecks | undefined {
  if (config.role.kind !== "member" || config.isInPod !== true) return undefined;
  const { ordinal } = config.role;
  const gateway = config.isPrivate === true ? undefined : config.gateway;
  let spec = member.appliedSpec;
  let targets = checkedTargetsOf(spec, ordinal, gateway);
  const current = (): readonly CheckedTarget[] => {
    if (member.appliedSpec?.generation === spec?.generation) return targets;
    spec = member.appliedSpec;
    targets = checkedTargetsOf(spec, ordinal, gateway);
    return targets;
  };
  return new ConnectionChecks(nodeTime, current, tryConnection);
}

/** The gateway, the peers in the member's own site, and the functions that the operator runs. */
export function checkedTargetsOf(
  served: CollectionSpec | undefined,
  ordinal: number,
  gateway: HostPort | undefined,
): readonly CheckedTarget[] {
  const members = served?.members ?? [];
  const classes = served?.grid?.classes.map(({ spec }) => spec) ?? [served];
  const functions = classes.flatMap((spec) =>
    spec === undefined || spec.resting || spec.disabled ? [] : siteFunctionsOf(spec, ordinal),
  );
  const targets: CheckedTarget[] = members
    .filter((one) => one.ordinal !== ordinal && siteNumberOf(one.ordinal) === siteNumberOf(ordinal))
    .map(({ linkAddress }) => ({ target: ConnectionTarget.DATA_POD, address: linkAddress }));
  if (gateway !== undefined) {
    targets.push({ target: ConnectionTarget.GATEWAY, address: formatHostPort(gateway) });
  }
  const byAddress = new Map<string, CheckedTarget>();
  for (const { url, disabled, external, wakeTimeoutMs } of functions) {
    const address = disabled || external ? undefined : checkedAddressOf(url);
    if (address === undefined) continue;
    const maySleep = wakeTimeoutMs > 0;
    byAddress.set(address, { target: ConnectionTarget.FUNCTION, address, maySleep });
  }
  return [...targets, ...byAddress.values()];
}

/** One TCP handshake. The error is a code such as ECONNREFUSED, ENOTFOUND or ETIMEDOUT. */
export const tryConnection: TryConnection = (address, done) => {
  const at = parseHostPort(address);
  if (at === undefined) return queueMicrotask(() => done("EINVAL"));
  let error: string | undefined = "ETIMEDOUT";
  const socket = connect({ host: at.host, port: at.port, lookup: LOOKUP }).unref();
  socket.setTimeout(CONNECTION_CHECKS.timeoutMs, () => socket.destroy());
  socket.once("connect", () => {
    error = undefined;
    socket.destroy();
  });
  socket.on("error", (cause: NodeJS.ErrnoException) => (error = cause.code ?? cause.message));
  socket.once("close", () => done(error));
};
