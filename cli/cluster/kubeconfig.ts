// Reads kubeconfig files by kubectl's rules: the first file that defines a name or the current
// context wins, missing files are ignored, and paths are relative to their own file. The client
// library merges differently, so it gets only the chosen context.
import { existsSync, readFileSync } from "node:fs";
import { homedir } from "node:os";
import { delimiter, dirname, join, resolve } from "node:path";

import { KubeConfig } from "@kubernetes/client-node";
import { parse } from "yaml";

import { errorMessage } from "#api/base/index.ts";

import { command } from "../command.ts";
import { Problem } from "../problem.ts";
import { fieldsOf, listOf, pathOf, textOf, type Entry, type Fields } from "./kubeconfig-fields.ts";
import { addLogin } from "./login.ts";
import { proxyFor } from "./proxy.ts";

/** The cluster that a command works with. */
export interface Cluster {
  readonly config: KubeConfig;
  readonly context: string;
  /** Undefined if the context names none. */
  readonly namespace: string | undefined;
  /** True if there is no kubeconfig, so that the pod's service account is used. */
  readonly isInPod: boolean;
}

interface KubeconfigFile {
  readonly path: string;
  readonly document: Fields;
}

type Kind = "cluster" | "context" | "user";

/** Opens a context, by default the current one. Throws Problem if it leads to no cluster. */
export function openCluster(
  context: string | undefined,
  env: NodeJS.ProcessEnv = process.env,
): Cluster {
  const listed = (env["KUBECONFIG"] ?? "").split(delimiter).filter((path) => path !== "");
  const paths = listed.length > 0 ? listed : [join(homedir(), ".kube", "config")];
  const files = paths.filter((path) => existsSync(path)).map(readFile);
  const config = new KubeConfig();
  if (files.length > 0) loadContext(config, files, context, env);
  else if (context === undefined && env["KUBERNETES_SERVICE_HOST"]) config.loadFromCluster();
  else throw new Problem(`there is no kubeconfig at ${paths.join(", ")}`, setUpAdvice());
  const name = config.getCurrentContext();
  const namespace = config.getContextObject(name)?.namespace;
  return { config, context: name, namespace, isInPod: files.length === 0 };
}

function setUpAdvice(): string {
  return `set KUBECONFIG, or serve the classes on this machine: ${command("dev")}`;
}

function readFile(path: string): KubeconfigFile {
  try {
    // Error messages must not quote the file, because it holds credentials.
    return { path, document: fieldsOf(parse(readFileSync(path, "utf8"), { prettyErrors: false })) };
  } catch (cause: unknown) {
    const text = `the kubeconfig ${path} cannot be read: ${errorMessage(cause)}`;
    throw new Problem(text, "correct the file, or take it out of KUBECONFIG", { cause });
  }
}

function loadContext(
  config: KubeConfig,
  files: readonly KubeconfigFile[],
  wanted: string | undefined,
  env: NodeJS.ProcessEnv,
): void {
  const name =
    wanted ?? files.flatMap(({ document }) => textOf(document["current-context"]) ?? [])[0];
  const contexts = merge(files, "context");
  const context = name === undefined ? undefined : contexts.get(name)?.fields;
  if (name === undefined || context === undefined) {
    const missing = name === undefined ? "current context" : `context "${name}"`;
    const advice = `choose one with --context: ${[...contexts.keys()].join(", ")}`;
    throw new Problem(
      `the kubeconfig has no ${missing}`,
      contexts.size > 0 ? advice : setUpAdvice(),
    );
  }
  const referred = (kind: Kind): Entry => {
    const key = textOf(context[kind]) ?? "";
    const entry = merge(files, kind).get(key);
    if (entry !== undefined) return entry;
    if (kind === "user" && key === "") return { fields: {}, directory: "" };
    const text = `context "${name}" names the ${kind} "${key}", which the kubeconfig does not have`;
    throw new Problem(text, "add its file to KUBECONFIG, or choose another one with --context");
  };
  const cluster = referred("cluster");
  const user = isPlainHttp(cluster) ? { fields: {}, directory: "" } : referred("user");
  warnOfImpersonation(name, user);
  try {
    const document = {
      "current-context": name,
      contexts: [
        { name, context: { cluster: name, user: name, namespace: textOf(context["namespace"]) } },
      ],
      clusters: [{ name, cluster: clusterFields(cluster, env) }],
      users: [{ name, user: userFields(user) }],
    };
    config.loadFromString(JSON.stringify(document));
    addLogin(config, user, cluster);
  } catch (cause: unknown) {
    const text = `context "${name}" cannot be used: ${errorMessage(cause)}`;
    throw new Problem(text, "correct the kubeconfig", { cause });
  }
}

/** The client library sends only `as`, so the request may have fewer rights than with kubectl. */
function warnOfImpersonation(context: string, { fields }: Entry): void {
  const unsent = ["as-groups", "as-uid", "as-user-extra"].filter((key) => Boolean(fields[key]));
  if (unsent.length === 0) return;
  const text = `only "as" is used for impersonation, not ${unsent.join(", ")}`;
  process.stderr.write(`warning: context "${context}": ${text}\n`);
}

function merge(files: readonly KubeconfigFile[], kind: Kind): ReadonlyMap<string, Entry> {
  const entries = new Map<string, Entry>();
  for (const { path, document } of files) {
    for (const item of listOf(document[`${kind}s`])) {
      const { name, [kind]: fields } = fieldsOf(item);
      const key = textOf(name) ?? "";
      if (entries.has(key)) continue;
      entries.set(key, { fields: fieldsOf(fields), directory: dirname(resolve(path)) });
    }
  }
  return entries;
}

/** A server without TLS, such as `kubectl proxy`, gets no credentials unless the file opts in. */
function isPlainHttp({ fields }: Entry): boolean {
  const isHttp = textOf(fields["server"])?.startsWith("http:") === true;
  return isHttp && fields["insecure-skip-tls-verify"] !== true;
}

function clusterFields(cluster: Entry, env: NodeJS.ProcessEnv): Fields {
  const { fields } = cluster;
  const server = textOf(fields["server"]) ?? "";
  if (!URL.canParse(server)) throw new Error(`its server "${server}" is not a URL`);
  return {
    ...fields,
    // The client library refuses http: without this flag.
    ...(isPlainHttp(cluster) ? { "insecure-skip-tls-verify": true } : {}),
    "certificate-authority": pathOf(cluster, "certificate-authority"),
    "proxy-url": textOf(fields["proxy-url"]) ?? proxyFor(new URL(server), env),
  };
}

function userFields(user: Entry): Fields {
  const tokenFile = pathOf(user, "tokenFile");
  return {
    ...user.fields,
    "client-certificate": pathOf(user, "client-certificate"),
    "client-key": pathOf(user, "client-key"),
    token: tokenFile === undefined ? user.fields["token"] : readFileSync(tokenFile, "utf8").trim(),
    // Plugins are run by login.ts.
    exec: undefined,
  };
}
