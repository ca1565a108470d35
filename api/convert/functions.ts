// Upstream's functions: OFunction of Java and oaas-rs, and FunctionDeploymentSpec of a
// ClassRuntime.

import type {
  ContainerParts,
  EnvVar,
  FunctionSpec,
  KnativeProvision,
  Provision,
  Scale,
  Variable,
} from "../oaas/v1alpha1/index.ts";

import {
  constraints,
  INT32,
  nonEmpty,
  outputClassOf,
  PORT,
  present,
  requirements,
  resources,
} from "./parts.ts";
import { macroOf } from "./macros.ts";
import type { Field, Fields } from "./reader.ts";
import { entryOf } from "./source.ts";
import { FUNCTION_STATES, FUNCTION_TYPES, PULL_POLICIES } from "./words.ts";

/** The default ports of a function in upstream's templates. */
const DEPLOYMENT_PORT = 80;
const KNATIVE_PORT = 8080;

/**
 * Converts one function. If it names its package, that must be `packageName`. In oaas-rs, the
 * template of a deployment decides whether its functions run on Knative; `isKnative` gives that.
 */
export function convertFunction(
  field: Field,
  packageName: string | undefined,
  isKnative: (name: string) => boolean,
): FunctionSpec | undefined {
  const fields = field.fields();
  if (fields === undefined) return undefined;
  const name = functionName(fields, packageName);
  const kind = fields.get("function_type", "type")?.word(FUNCTION_TYPES) ?? "Task";
  const config = configOf(fields);
  const provisioned = provisionOf(fields, config.env, name !== undefined && isKnative(name));
  const qos = fields.get("requirements", "qos", "qos_requirement", "nfr_requirements");
  const spec = present<Omit<FunctionSpec, "name">>({
    type: kind === "Wasm" ? undefined : kind,
    description: fields.get("description")?.text(),
    variables: variablesOf(fields.get("variableDescriptions", "variable_descriptions")),
    outputClass: outputClassOf(fields.get("outputCls", "output_cls")),
    immutable: fields.get("immutable")?.boolean(),
    provision: provisioned?.provision,
    scale: provisioned?.scale,
    timeoutMs: config.timeout?.integer({ min: 1, max: 3_600_000 }),
    macro: macroOf(fields.get("macro")),
    requirements: requirements(qos),
    constraints: constraints(fields.get("constraints")),
    state: fields.get("state")?.word(FUNCTION_STATES),
  });
  fields.leave("this is status, which the operator writes", "status", "_rev");
  fields.leave("functions run in the environments of their class", "available_location");
  fields.done();
  if (kind === "Wasm") {
    return field.refuse("a WASM module runs inside upstream's data grid; make an image of it");
  }
  if (kind === "Task" && provisioned === undefined) {
    return field.refuse("has no image: provision_config.container_image or provision is needed");
  }
  return name === undefined ? undefined : { name, ...spec };
}

function functionName(fields: Fields, packageName: string | undefined): string | undefined {
  const field = fields.get("key", "name", "function_key") ?? fields.get("_key");
  const own = fields.get("pkg");
  const key = fields.get("_key");
  if (own !== undefined && packageName !== undefined && own.text() !== packageName) {
    own.refuse(`is not this package, ${packageName}`);
  }
  if (field === undefined) return fields.field.refuse("has no key or name");
  const text = field.text();
  if (text === undefined) return undefined;
  const keyText = key?.text();
  if (key !== undefined && keyText !== text && keyText !== `${packageName ?? ""}.${text}`) {
    key.refuse(`is not the key of ${text}`);
  }
  if (/^[A-Za-z_]([-A-Za-z0-9_.]*[A-Za-z0-9_])?$/.test(text) && text.length <= 128) return text;
  return field.refuse(`${JSON.stringify(text)} cannot be the name of a function`);
}

/**
 * Converts `config`, which is {timeout, env, custom} in Java and the environment variables
 * themselves in oaas-rs.
 */
function configOf(fields: Fields): {
  readonly timeout: Field | undefined;
  readonly env: readonly EnvVar[];
} {
  const config = fields.get("config");
  if (config?.source.kind !== "map") {
    config?.refuse("must be a map");
    return { timeout: undefined, env: [] };
  }
  const names = [...config.source.entries.keys()];
  const { entries } = config.source;
  const nested = ["env", "custom"].some((name) => entryOf(entries, name)?.kind === "map");
  const java =
    nested || (fields.has("name") && names.length === 1 && names[0]?.toLowerCase() === "timeout");
  if (!java) return { timeout: undefined, env: envOf(config) };
  const inner = config.fields();
  const env = mergedEnv(envOf(inner?.get("env")), envOf(inner?.get("custom")), config);
  const result = { timeout: inner?.get("timeout"), env };
  inner?.leave("functions get the request as it was sent", "offloadingMode");
  inner?.done();
  return result;
}

function envOf(field: Field | undefined): readonly EnvVar[] {
  return (field?.entries() ?? []).flatMap(([name, entry]) => {
    const value = entry.text();
    if (!/^[-._a-zA-Z][-._a-zA-Z0-9]*$/.test(name)) entry.refuse("is not a variable's name");
    return value === undefined ? [] : [{ name, value }];
  });
}

interface Provisioned {
  readonly provision: Provision;
  readonly scale: Scale | undefined;
}

function provisionOf(
  fields: Fields,
  env: readonly EnvVar[],
  isKnative: boolean,
): Provisioned | undefined {
  const flat = fields.get("provision_config");
  const nested = fields.get("provision");
  if (flat !== undefined && nested !== undefined) {
    nested.refuse("provision and provision_config say the same thing in two ways");
  }
  if (flat !== undefined) return flatProvision(flat, env, isKnative);
  const inner = nested?.fields();
  if (inner === undefined) return undefined;
  const knative = inner.get("knative")?.fields();
  const docker = inner.get("docker", "deployment")?.fields();
  const staticUrl = inner.get("staticUrl", "static_url");
  inner.done();
  const given = [knative, docker, staticUrl].filter((way) => way !== undefined);
  if (given.length > 1)
    return inner.field.refuse("knative, docker and staticUrl exclude each other");
  if (knative !== undefined) return knativeProvision(knative, env);
  if (docker !== undefined) return dockerProvision(docker, env);
  const url = staticUrl?.source.kind === "map" ? staticUrl.fields()?.get("url") : staticUrl;
  const text = url?.text();
  return text === undefined ? undefined : { provision: { staticUrl: text }, scale: undefined };
}

/** Converts the provision format of oaas-rs, which is one flat block. */
function flatProvision(
  field: Field,
  env: readonly EnvVar[],
  isKnative: boolean,
): Provisioned | undefined {
  const fields = field.fields();
  if (fields === undefined) return undefined;
  const image = fields.get("container_image")?.text();
  const wasm = fields.get("wasm_module_url");
  wasm?.refuse("a WASM module runs inside upstream's data grid; make an image of it");
  const http2 = fields.get("need_http2")?.boolean();
  const concurrency = fields.get("max_concurrency")?.integer(INT32);
  const max = fields.get("max_scale")?.integer({ min: 1, max: 1000 });
  const scale = present<Scale>({
    min: minScaleOf(fields.get("min_scale"), max),
    max,
    concurrency: concurrency === 0 ? undefined : concurrency,
  });
  const parts = present<Omit<ContainerParts, "image">>({
    port: portOf(fields.get("port"), env, isKnative ? KNATIVE_PORT : DEPLOYMENT_PORT),
    protocol: http2 === true ? "Grpc" : undefined,
    env: nonEmpty(env),
    resources: resources({
      requestCpu: fields.get("cpu_request"),
      requestMemory: fields.get("memory_request"),
      limitCpu: fields.get("cpu_limit"),
      limitMemory: fields.get("memory_limit"),
    }),
  });
  fields.done();
  if (image === undefined || image === "") return undefined;
  if (isKnative) {
    // Upstream keeps one pod by default.
    const limits = { minScale: scale.min ?? 1, maxScale: max, concurrency: scale.concurrency };
    const knative = { image, ...parts, ...present<Omit<KnativeProvision, "image">>(limits) };
    return { provision: { knative }, scale: undefined };
  }
  return {
    provision: { deployment: { image, ...parts } },
    scale: Object.keys(scale).length === 0 ? undefined : scale,
  };
}

function knativeProvision(fields: Fields, config: readonly EnvVar[]): Provisioned | undefined {
  const image = fields.get("image");
  const env = mergedEnv(envOf(fields.get("env")), config, fields.field);
  const maxScale = ifSet(fields.get("maxScale", "max_scale"))?.integer({ min: 0, max: 1000 });
  const knative = present<Omit<KnativeProvision, "image">>({
    minScale: minScaleOf(ifSet(fields.get("minScale", "min_scale")), maxScale),
    maxScale,
    concurrency: concurrencyOf(fields),
    port: ifSet(fields.get("port"), ["-1", "0"])?.integer(PORT),
    env: nonEmpty(env),
    imagePullPolicy: fields.get("pullPolicy", "pull_policy")?.word(PULL_POLICIES),
    resources: javaResources(fields),
  });
  fields.leave("Knative's own setting decides", "scaleDownDelay");
  fields.done();
  const text = image?.text();
  if (text === undefined) return fields.field.refuse("has no image");
  return { provision: { knative: { image: text, ...knative } }, scale: undefined };
}

/** Java writes -1 for an unset number in `knative`, and also 0 for an unset port. */
function ifSet(field: Field | undefined, unset: readonly string[] = ["-1"]): Field | undefined {
  return field?.source.kind === "scalar" && unset.includes(field.source.text) ? undefined : field;
}

/** Java has a limit and a target of calls per pod. Here one number is both. */
function concurrencyOf(fields: Fields): number | undefined {
  const limit = ifSet(fields.get("concurrency"))?.integer(INT32);
  const targetField = ifSet(fields.get("targetConcurrency"));
  const target = targetField?.integer(INT32);
  if (target === undefined || target === limit) return limit;
  if (limit !== undefined) targetField?.warn("left out: concurrency decides when pods are added");
  else targetField?.warn("becomes concurrency, beyond which Knative also queues calls");
  return limit ?? target;
}

/** Converts the minimum number of pods. A `max` of 0 means no limit. */
function minScaleOf(field: Field | undefined, max = 0): number | undefined {
  const min = field?.integer({ min: 0, max: 1000 });
  if (min === undefined || max === 0 || min <= max) return min;
  return field?.refuse(`${min} is above the maximum scale, ${max}`);
}

function dockerProvision(fields: Fields, config: readonly EnvVar[]): Provisioned | undefined {
  const image = fields.get("image")?.text();
  const env = mergedEnv(envOf(fields.get("env")), config, fields.field);
  const parts = present<Omit<ContainerParts, "image">>({
    port: portOf(fields.get("port"), env, DEPLOYMENT_PORT),
    env: nonEmpty(env),
    imagePullPolicy: fields.get("pullPolicy", "pull_policy")?.word(PULL_POLICIES),
    resources: javaResources(fields),
  });
  fields.done();
  if (image === undefined) return fields.field.refuse("has no image");
  return { provision: { deployment: { image, ...parts } }, scale: undefined };
}

/** Converts the CPU and memory of a Java provision, and warns that `http2` is left out. */
function javaResources(fields: Fields): ContainerParts["resources"] | undefined {
  fields.leave("set protocol of the provision instead, if it is not the default", "http2");
  return resources({
    requestCpu: fields.get("requestsCpu", "requests_cpu"),
    requestMemory: fields.get("requestsMemory", "requests_memory"),
    limitCpu: fields.get("cpu", "limitsCpu", "limits_cpu"),
    limitMemory: fields.get("memory", "limitsMemory", "limits_memory"),
  });
}

/** The function's port: the explicit one, else the value of HTTP_PORT, else `fallback`. */
function portOf(
  field: Field | undefined,
  env: readonly EnvVar[],
  fallback: number,
): number | undefined {
  if (field !== undefined) return field.integer(PORT);
  const told = env.find((variable) => variable.name === "HTTP_PORT")?.value ?? "";
  const port = /^[0-9]{1,5}$/.test(told) ? Number(told) : fallback;
  return port >= PORT.min && port <= PORT.max ? port : fallback;
}

function mergedEnv(
  own: readonly EnvVar[],
  config: readonly EnvVar[],
  field: Field,
): readonly EnvVar[] {
  for (const { name, value } of own) {
    const other = config.find((variable) => variable.name === name);
    if (other !== undefined && other.value !== value) {
      field.refuse(`variable ${name} has another value in config.env`);
    }
  }
  return [...own, ...config.filter(({ name }) => !own.some((variable) => variable.name === name))];
}

function variablesOf(field: Field | undefined): readonly Variable[] | undefined {
  if (field === undefined) return undefined;
  return nonEmpty(
    field.items().flatMap((item): readonly Variable[] => {
      if (item.source.kind === "scalar") {
        const name = item.text();
        return name === undefined ? [] : [{ name }];
      }
      const fields = item.fields();
      const name = fields?.get("name")?.text();
      const description = fields
        ?.get("description", "comment", "displayName", "display_name")
        ?.text();
      const required = fields?.get("required")?.boolean();
      fields?.done();
      if (name === undefined) {
        item.refuse("has no name");
        return [];
      }
      return [present<Variable>({ name, description, required })];
    }),
  );
}
