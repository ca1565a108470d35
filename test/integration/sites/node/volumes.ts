// The volumes and the environment of a pod, as folders and values for its processes.
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync } from "node:fs";
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import type {
  Container,
  EnvVarSource,
  PersistentVolume,
  Pod,
  Volume,
} from "kubernetes-types/core/v1.js";

import {
  KINDS,
  type KubeObject,
  type Live,
  type ObjectKey,
  type Reader,
} from "#controllers/runtime/index.ts";

type Files = ReadonlyMap<string, Buffer>;

/**
 * Brings the volumes up to date and returns their folders by name; undefined while a required
 * source is missing. The folder of a claim belongs to the claim, so it outlives the pod.
 */
export function syncVolumes(
  pod: Live<Pod>,
  reader: Reader,
  base: string,
): ReadonlyMap<string, string> | undefined {
  const { namespace = "", uid } = pod.metadata;
  const folders = new Map<string, string>();
  for (const volume of pod.spec?.volumes ?? []) {
    const name = volume.persistentVolumeClaim?.claimName;
    const owner = name === undefined ? uid : boundClaimUid(reader, { namespace, name });
    const files = filesOf(volume, pod, reader);
    if (owner === undefined || files === undefined) return undefined;
    const folder = join(base, owner, volume.name);
    mkdirSync(folder, { recursive: true });
    if (files !== "writable") project(files, folder);
    folders.set(volume.name, folder);
  }
  return folders;
}

function boundClaimUid(reader: Reader, key: ObjectKey): string | undefined {
  const claim = reader.get(KINDS.PersistentVolumeClaim, key);
  return claim?.status?.phase === "Bound" ? claim.metadata.uid : undefined;
}

/** The volumes that a provisioner would make now. A missing StorageClass has no provisioner. */
export function missingVolumes(reader: Reader): readonly (PersistentVolume & KubeObject)[] {
  return reader.list(KINDS.PersistentVolumeClaim).flatMap(({ metadata, spec = {} }) => {
    const { namespace = "", name, uid } = metadata;
    const { storageClassName = "", accessModes = [], resources } = spec;
    const storageClass = reader.get(KINDS.StorageClass, { namespace: "", name: storageClassName });
    if (spec.volumeName !== undefined) return [];
    if (storageClassName !== "" && storageClass === undefined) return [];
    return {
      apiVersion: "v1",
      kind: "PersistentVolume",
      metadata: { name: `pvc-${uid}` },
      spec: {
        storageClassName,
        accessModes,
        capacity: resources?.requests ?? {},
        claimRef: { namespace, name, uid },
        hostPath: { path: `/volumes/${uid}` },
      },
    } as const;
  });
}

function filesOf(volume: Volume, pod: Live<Pod>, reader: Reader): Files | "writable" | undefined {
  const { namespace = "" } = pod.metadata;
  const { secret, configMap, downwardAPI } = volume;
  const decode = (data: object = {}, encoding: BufferEncoding = "utf8"): Files =>
    new Map(Object.entries(data).map(([key, text]) => [key, Buffer.from(`${text}`, encoding)]));
  if (secret !== undefined) {
    const found = reader.get(KINDS.Secret, { namespace, name: secret.secretName ?? "" });
    return found !== undefined || secret.optional ? decode(found?.data, "base64") : undefined;
  }
  if (configMap !== undefined) {
    const found = reader.get(KINDS.ConfigMap, { namespace, name: configMap.name ?? "" });
    return found !== undefined || configMap.optional ? decode(found?.data) : undefined;
  }
  if (downwardAPI === undefined) return "writable";
  const items = downwardAPI.items ?? [];
  return new Map(
    items.map(({ path, fieldRef }) => [path, Buffer.from(fieldOf(pod, fieldRef?.fieldPath))]),
  );
}

function project(files: Files, folder: string): void {
  for (const name of readdirSync(folder)) if (!files.has(name)) rmSync(join(folder, name));
  for (const [name, data] of files) {
    const path = join(folder, name);
    if (existsSync(path) && readFileSync(path).equals(data)) continue;
    writeFileSync(`${folder}.part`, data);
    renameSync(`${folder}.part`, path);
  }
}

function fieldOf({ metadata }: Live<Pod>, path = ""): string {
  const [, field, key = ""] = /^metadata\.(\w+)(?:\['(.+)'\])?$/.exec(path) ?? [];
  const { name, namespace, uid, labels, annotations } = metadata;
  const fields = { name, namespace, uid, labels: labels?.[key], annotations: annotations?.[key] };
  const value = Object.entries(fields).find(([one]) => one === field)?.[1];
  if (value === undefined) throw new Error(`pod ${name} has no field ${path}`);
  return value;
}

/** Returns undefined if the source is an optional key that does not exist. */
function valueOf(pod: Live<Pod>, source: EnvVarSource, reader: Reader): string | undefined {
  const { fieldRef, configMapKeyRef } = source;
  if (fieldRef !== undefined) return fieldOf(pod, fieldRef.fieldPath);
  const { namespace = "", name: podName } = pod.metadata;
  if (configMapKeyRef === undefined) {
    throw new Error(`pod ${podName}: this node does not support ${JSON.stringify(source)}`);
  }
  const { name = "", key, optional = false } = configMapKeyRef;
  const value = reader.get(KINDS.ConfigMap, { namespace, name })?.data?.[key];
  if (value !== undefined || optional) return value;
  throw new Error(`pod ${podName} needs the key ${key} of ConfigMap ${name}`);
}

/** Arguments and environment of a container, with its mount paths replaced by the folders. */
export function commandOf(
  pod: Live<Pod>,
  { args = [], env = [], volumeMounts = [] }: Container,
  folders: ReadonlyMap<string, string>,
  reader: Reader,
): { readonly args: readonly string[]; readonly env: NodeJS.ProcessEnv } {
  const mounts = new Map(volumeMounts.map(({ name, mountPath }) => [mountPath, folders.get(name)]));
  const paths = new RegExp(`(?<=^|=)(${[...mounts.keys()].join("|")})(?=/|$)`);
  const locate = (text: string): string => text.replace(paths, (path) => mounts.get(path) ?? path);
  const values = env.map(({ name, value = "", valueFrom }): [string, string | undefined] => [
    name,
    valueFrom === undefined ? locate(value) : valueOf(pod, valueFrom, reader),
  ]);
  return { args: args.map(locate), env: Object.fromEntries(values) };
}
