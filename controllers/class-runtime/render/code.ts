// Pods that run a class from its source. The source lies in an annotation of their template, so
// that each revision keeps its own: a pod that starts again after an edit runs what it ran before.
// For the same reason, the template of a bundle mounts immutable copies of its parts. A class with
// its own image runs there, with a copy of the runner that a first init container supplies.
import type { Container, Volume } from "kubernetes-types/core/v1.js";

import { ANNOTATIONS } from "#api/meta/index.ts";
import type { ClassCode, CodeBundle, CodeImage } from "#api/oaas/v1alpha1/index.ts";
import type { ContainerParts, ShardType } from "#api/oaas/v1alpha1/index.ts";
import { BUNDLE_PART_KEY, bundlePartFile } from "#api/workload/oaas/classes/bundle.ts";
import { FUNCTION_ENV } from "#api/workload/oaas/programs/function.ts";
import {
  bundleCheckArgs,
  imageCheckArgs,
  INSTALL_ARGS,
  INSTALLED_COMMAND,
  RUNNER_ENV,
  RUNNER_PATHS,
  runnerArgs,
} from "#api/workload/oaas/programs/runner.ts";
import { container, present, type PodInput } from "#controllers/objects/index.ts";

import type { ClassRuntimeDefaults } from "../plan.ts";
import { HASH_LABEL } from "../plan/replica-sets.ts";
import { CHECK_CONTAINER } from "../plan/reports.ts";

const SOURCE_VOLUME = "oaas-source";
/** The scratch volume for the compiled class. */
export const COMPILED_VOLUME = "oaas-compiled";
/** The scratch volume for the copy of the runner, in the pod of a class with its own image. */
export const RUNNER_VOLUME = "oaas-runner";
const INSTALL_CONTAINER = "install";
const SOURCE_FILE = "class.ts";
/** The gateway's Service declares this port as HTTP/2, so a service mesh keeps gRPC intact. */
const GATEWAY_PORT = 8080;
const REVISION_ENV = {
  name: FUNCTION_ENV.revision,
  valueFrom: { fieldRef: { fieldPath: `metadata.labels['${HASH_LABEL}']` } },
};

/** A bundle, with the names of the copies of its parts. */
export interface MountedBundle {
  readonly bundle: CodeBundle;
  readonly copies: readonly string[];
}

/** The image of a class, and the image from which its pods get the runner. */
export interface ImageSource {
  readonly image: CodeImage;
  readonly runnerImage: string;
}

/** Where a pod finds its class. A string is the text of the source. */
export type PodSource = string | MountedBundle | ImageSource;

type RunnerDefaults = Pick<ClassRuntimeDefaults, "runnerImage" | "imagePullSecrets">;

/** The serving container of a class's code; undefined without an image for it. */
export function codeParts(
  code: ClassCode,
  { runnerImage, imagePullSecrets = [] }: RunnerDefaults,
): ContainerParts | undefined {
  if (runnerImage === undefined) return undefined;
  const { source: _inTemplate, configMapKeyRef: __, bundle: ___, image, ...rest } = code;
  const own = (code.imagePullSecrets ?? []).map(({ name }) => name);
  const secrets = [...new Set([...imagePullSecrets, ...own])].map((name) => ({ name }));
  const runner = { name: RUNNER_VOLUME, mountPath: RUNNER_PATHS.installed, emptyDir: {} };
  const compiled = { name: COMPILED_VOLUME, mountPath: RUNNER_PATHS.compiled, emptyDir: {} };
  return {
    ...rest,
    image: image?.reference ?? runnerImage,
    ...(image === undefined ? {} : { command: INSTALLED_COMMAND }),
    args: runnerArgs("serve", SOURCE_FILE),
    env: [REVISION_ENV, ...(code.env ?? []).filter(({ name }) => name !== REVISION_ENV.name)],
    ...(secrets.length === 0 ? {} : { imagePullSecrets: secrets }),
    volumes: [...(code.volumes ?? []), compiled, ...(image === undefined ? [] : [runner])],
  };
}

/** The runner's environment variables, in addition to those of every function. */
export function runnerEnv(
  namespace: string,
  systemNamespace: string,
  shardType: ShardType | undefined,
): Readonly<Record<string, string>> {
  return {
    [RUNNER_ENV.gateway]: `gateway.${systemNamespace}.svc:${GATEWAY_PORT}`,
    [RUNNER_ENV.namespace]: namespace,
    // `check` then fails for code that Mst shards cannot serve, so such a pod never gets a call.
    // Other types are left out, so that a conversion from Basic to Raft restarts no pod.
    ...(shardType === "Mst" ? { [RUNNER_ENV.shardType]: shardType } : {}),
  };
}

/**
 * Containers and volumes of a function's pod: as given, or with a source or bundle, which an init
 * container compiles with the environment and mounts that the class will have.
 */
export function withSource(
  source: PodSource | undefined,
  serving: Container,
  volumes: readonly Volume[],
): Pick<PodInput, "annotations" | "containers" | "initContainers" | "volumes"> {
  if (source === undefined) return { containers: [serving], volumes };
  const isText = typeof source === "string";
  if (!isText && "image" in source) {
    return { initContainers: imageInitContainers(source, serving), containers: [serving], volumes };
  }
  const { image = "", env, envFrom, resources, volumeMounts } = serving;
  const mount = { name: SOURCE_VOLUME, mountPath: RUNNER_PATHS.source, readOnly: true };
  const check = container({
    name: CHECK_CONTAINER,
    image,
    args: isText ? runnerArgs("check", SOURCE_FILE) : bundleCheckArgs(source.bundle),
    ...present({ env, envFrom, resources }),
    volumeMounts: [...(volumeMounts ?? []), mount],
  });
  return {
    ...(isText ? { annotations: { [ANNOTATIONS.classSource]: source } } : {}),
    initContainers: [check],
    containers: [serving],
    volumes: [...volumes, isText ? annotationVolume() : bundleVolume(source)],
  };
}

function imageInitContainers(
  { image, runnerImage }: ImageSource,
  { env, envFrom, resources, volumeMounts }: Container,
): readonly Container[] {
  const install = container({
    name: INSTALL_CONTAINER,
    image: runnerImage,
    args: INSTALL_ARGS,
    // A ResourceQuota refuses a pod in which any container lacks them.
    resources,
    volumeMounts: [{ name: RUNNER_VOLUME, mountPath: RUNNER_PATHS.installed }],
  });
  const check = container({
    name: CHECK_CONTAINER,
    image: image.reference,
    command: INSTALLED_COMMAND,
    args: imageCheckArgs(image),
    ...present({ env, envFrom, resources, volumeMounts }),
  });
  return [install, check];
}

function annotationVolume(): Volume {
  const fieldPath = `metadata.annotations['${ANNOTATIONS.classSource}']`;
  const file = { path: SOURCE_FILE, fieldRef: { apiVersion: "v1", fieldPath } };
  return { name: SOURCE_VOLUME, downwardAPI: { items: [file] } };
}

function bundleVolume({ copies }: MountedBundle): Volume {
  const sources = copies.map((name, index) => ({
    configMap: { name, items: [{ key: BUNDLE_PART_KEY, path: bundlePartFile(index) }] },
  }));
  return { name: SOURCE_VOLUME, projected: { sources } };
}
