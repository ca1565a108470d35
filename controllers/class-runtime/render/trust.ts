// Gives the function pods of a class with rules the means to verify their callers: the CA bundle as
// a file, and the identities that may sign credentials. Neither depends on the text of the rules,
// so editing a rule or a key restarts no pod. The kubelet updates the file when the CA is renewed.

import type { Deployment, DeploymentSpec } from "kubernetes-types/apps/v1.js";
import type { Container, PodSpec } from "kubernetes-types/core/v1.js";

import { childName } from "#api/meta/index.ts";
import { effectiveClassRuntime, type ClassRuntime } from "#api/oaas/v1alpha1/index.ts";
import { FUNCTION_ENV, renderFunctionEnv } from "#api/workload/oaas/programs/function.ts";
import { collectionIdentity, gatewayIdentity } from "#api/workload/oaas/programs/odgm-names.ts";
import { configMap, type Rendered } from "#controllers/objects/index.ts";

import type { ObservedRuntime } from "../plan/observed.ts";
import { dataPodsName, nameOf, namespaceOf, runtimeLabels } from "./names.ts";

/** Key of the CA bundle in the runtime's ConfigMap. */
export const CA_KEY = "ca.crt";

const VOLUME = "oaas-caller-ca";
const FOLDER = "/var/run/oaas/caller-ca";
const { namespace: NAMESPACE, callerCaFile: CA_FILE, callerSigners: SIGNERS } = FUNCTION_ENV;

/** The name of the runtime's ConfigMap with the CA bundle. */
export function caMapName(runtime: ClassRuntime): string {
  return childName({
    childKind: "ConfigMap",
    namespace: namespaceOf(runtime),
    parentKind: "ClassRuntime",
    parentName: nameOf(runtime),
    childKey: "ca",
  });
}

/** Whether pods of this spec are configured to verify their callers. */
export function hasTrust(pod: PodSpec | undefined): boolean {
  return pod?.volumes?.some(({ name }) => name === VOLUME) ?? false;
}

/**
 * The objects of all functions, with the trust that the class has now. This is the last step of
 * rendering, so it also adds the trust to, or removes it from, the template of an older version
 * that a rollback or a sleeping function keeps.
 */
export function withTrust(
  objects: readonly Rendered[],
  { runtime, rules }: ObservedRuntime,
  systemNamespace: string,
): readonly Rendered[] {
  if (runtime.spec.resolvedClass?.allow === undefined) {
    return objects.map((object) => withPod(object, withoutTrust));
  }
  if (!objects.some((object) => podOf(object) !== undefined)) return objects;
  const { clusterUid = "", caBundle } = rules ?? {};
  const namespace = namespaceOf(runtime);
  const name = caMapName(runtime);
  const signers = signersOf(runtime, clusterUid, systemNamespace);
  const trust = { namespace, caFile: `${FOLDER}/${CA_KEY}`, signers };
  const env = renderFunctionEnv({ port: 0, trust });
  const data = caBundle === undefined ? {} : { [CA_KEY]: caBundle };
  return [
    configMap({ name, namespace, labels: runtimeLabels(runtime), data }),
    ...objects.map((object) => withPod(object, (pod) => addTrust(withoutTrust(pod), name, env))),
  ];
}

function signersOf(runtime: ClassRuntime, clusterUid: string, system: string): readonly string[] {
  const gateway = gatewayIdentity(clusterUid, system);
  if (effectiveClassRuntime(runtime.spec).collection === undefined) return [gateway];
  const key = { namespace: namespaceOf(runtime), name: dataPodsName(runtime) };
  return [gateway, collectionIdentity(clusterUid, key)];
}

/** The pod of a Deployment or of a Knative Service, which has it in the same place. */
function podOf(object: Rendered): PodSpec | undefined {
  return (object as Rendered<{ readonly spec?: Partial<DeploymentSpec> }>).spec?.template?.spec;
}

function withPod(object: Rendered, change: (pod: PodSpec) => PodSpec): Rendered {
  const { spec } = object as Rendered<Deployment>;
  const pod = podOf(object);
  if (pod === undefined) return object;
  const template = { ...spec?.template, spec: change(pod) };
  return { ...object, spec: { ...spec, template } } as Rendered<Deployment>;
}

/** These variables replace the user's. A pod does not start until the bundle has been written. */
function addTrust(pod: PodSpec, map: string, env: Readonly<Record<string, string>>): PodSpec {
  const names: readonly string[] = [CA_FILE, SIGNERS, NAMESPACE];
  const add = (container: Container): Container => ({
    ...container,
    env: [
      ...names.map((name) => ({ name, value: env[name] ?? "" })),
      ...(container.env ?? []).filter(({ name }) => !names.includes(name)),
    ],
    volumeMounts: [
      ...(container.volumeMounts ?? []),
      { name: VOLUME, mountPath: FOLDER, readOnly: true },
    ],
  });
  const volume = { name: VOLUME, configMap: { name: map, items: [{ key: CA_KEY, path: CA_KEY }] } };
  return { ...pod, containers: pod.containers.map(add), volumes: [...(pod.volumes ?? []), volume] };
}

/** The namespace variable stays, because the runner needs it without rules, too. */
function withoutTrust(pod: PodSpec): PodSpec {
  if (!hasTrust(pod)) return pod;
  const remove = (container: Container): Container => ({
    ...container,
    env: (container.env ?? []).filter(({ name }) => name !== CA_FILE && name !== SIGNERS),
    volumeMounts: (container.volumeMounts ?? []).filter(({ name }) => name !== VOLUME),
  });
  const volumes = (pod.volumes ?? []).filter(({ name }) => name !== VOLUME);
  return { ...pod, containers: pod.containers.map(remove), volumes };
}
