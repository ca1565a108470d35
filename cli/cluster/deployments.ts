// Objects belong to a deployment. These checks compare the deployments that run with those of the
// new package, so that `oaas deploy` can stop before it erases objects or half renames a class.
import { ApiException, CustomObjectsApi, type KubeConfig } from "@kubernetes/client-node";

import { LABELS, labelValue } from "#api/meta/index.ts";
import type { ClassRuntime, DeletionPolicy } from "#api/oaas/v1alpha1/index.ts";
import {
  CLASS_RUNTIME,
  DEFAULT_ENVIRONMENT,
  effectiveMembers,
  parseClassRef,
  wireClassId,
} from "#api/oaas/v1alpha1/index.ts";
import { withCode } from "#controllers/opackage/plan/code.ts";

import { keepingAdvice, RENAME_GUIDE } from "../generated-names.ts";
import { Problem } from "../problem.ts";
import { OAAS_API, type PackageObject } from "./package-object.ts";

/** A deployment, with the wire id of its class. */
export interface Deployed {
  readonly name: string;
  readonly cls: string;
  readonly deletionPolicy: DeletionPolicy | undefined;
  /** The environment of a running deployment that has only this site. */
  readonly home?: string | undefined;
  /** The environments that the spec lists for it. */
  readonly listed?: readonly string[];
}

/** A class whose objects a deploy erases. */
export interface Erasure {
  readonly cls: string;
  /** The environment that its deployment leaves; undefined if the deployment is removed. */
  readonly leaves: string | undefined;
}

/** The ClassRuntimes that have these labels. Throws ApiException. */
export async function listRuntimes(
  config: KubeConfig,
  namespace: string,
  labelSelector: string,
): Promise<readonly ClassRuntime[]> {
  const query = { ...OAAS_API, plural: CLASS_RUNTIME.plural, namespace, labelSelector };
  const list: unknown = await config
    .makeApiClient(CustomObjectsApi)
    .listNamespacedCustomObject(query);
  return (list as { readonly items: readonly ClassRuntime[] }).items;
}

/**
 * The deployments that run, according to the package's ClassRuntimes. They differ from its spec
 * while the operator refuses that spec. The spec stands in for runtimes that cannot be read.
 */
export async function runningDeployments(
  config: KubeConfig,
  live: PackageObject | undefined,
): Promise<readonly Deployed[]> {
  if (live === undefined) return [];
  const { name = "", namespace = "default" } = live.metadata ?? {};
  const runtimes = await listRuntimes(
    config,
    namespace,
    `${LABELS.package}=${labelValue(name)}`,
  ).catch((cause: unknown) => {
    if (cause instanceof ApiException && [403, 404].includes(cause.code)) return undefined;
    throw cause;
  });
  if (runtimes === undefined) return deploymentsOf(live);
  const written = deploymentsOf(live);
  const local = runtimes
    .filter(({ metadata }) => metadata.deletionTimestamp === undefined)
    .map(({ metadata, spec }) => ({
      name: metadata.labels?.[LABELS.instance] ?? "",
      cls: spec.class,
      // A runtime says Retain under any policy, because only its package decides.
      deletionPolicy: written.find(
        ({ name, cls }) => name === metadata.labels?.[LABELS.instance] && cls === spec.class,
      )?.deletionPolicy,
      home: spec.collection?.group ? undefined : (spec.environment ?? DEFAULT_ENVIRONMENT),
    }));
  const remote = written.filter((one) =>
    live.status?.remoteRuntimes?.some(({ deployment }) => deployment === one.name),
  );
  return [...new Map([...remote, ...local].map((one) => [one.name, one])).values()];
}

/** The classes whose objects are erased when `next` is applied. */
export function erasuresOf(running: readonly Deployed[], next: PackageObject): readonly Erasure[] {
  const wanted = deploymentsOf(next);
  return running
    .filter(({ deletionPolicy }) => deletionPolicy === "Delete")
    .flatMap(({ name, cls, home }): readonly Erasure[] => {
      const kept = wanted.find((one) => one.name === name);
      if (kept === undefined) return [{ cls, leaves: undefined }];
      const { listed = [] } = kept;
      const stays = home === undefined || listed.length === 0 || listed.includes(home);
      return stays ? [] : [{ cls, leaves: home }];
    });
}

/**
 * Throws Problem if `next` gives a deployment another class, or a class with code another
 * deployment. The operator refuses both, but only after the package has been changed.
 */
export function refuseHalfRenames(running: readonly Deployed[], next: PackageObject): void {
  const wanted = deploymentsOf(next);
  for (const old of running) {
    const sameName = wanted.find(({ name }) => name === old.name);
    if (sameName !== undefined && sameName.cls !== old.cls) {
      throw new Problem(
        `deployment ${old.name} has the objects of ${old.cls}, so it cannot serve ${sameName.cls}`,
        `${keepingAdvice(classNameOf(old))}; to start without them, give the deployment ` +
          "another name",
      );
    }
    const successor = wanted.find(
      ({ name, cls }) => cls === old.cls && !running.some((one) => one.name === name),
    );
    if (sameName === undefined && successor !== undefined && hasCode(next, successor)) {
      throw new Problem(
        `the objects of ${old.cls} belong to deployment ${old.name}, ` +
          `so it cannot be renamed to ${successor.name}`,
        `keep { name: ${old.name}, class: ${classNameOf(old)} } in spec.deployments ` +
          `(${RENAME_GUIDE})`,
      );
    }
  }
}

/** The deployments of the spec, including the implicit ones of classes with code. */
export function deploymentsOf({ metadata, spec = {} }: PackageObject): readonly Deployed[] {
  return (withCode(spec).deployments ?? []).map((deployment) => ({
    name: deployment.name,
    cls: wireClassId(parseClassRef(deployment.class, metadata?.name ?? "")),
    deletionPolicy: deployment.deletionPolicy,
    listed: effectiveMembers(deployment).map(({ environment }) => environment),
  }));
}

function classNameOf({ cls }: Deployed): string {
  return cls.slice(cls.lastIndexOf(".") + 1);
}

function hasCode({ metadata, spec }: PackageObject, { cls }: Deployed): boolean {
  return (spec?.classes ?? []).some(
    ({ name, code }) => code !== undefined && `${metadata?.name}.${name}` === cls,
  );
}
