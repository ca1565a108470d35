// Runs the login plugin of a kubeconfig as kubectl does: with the user's terminal, so that device
// codes and prompts are seen, and with KUBERNETES_EXEC_INFO. The client library does neither.
import { readFileSync } from "node:fs";

import type { KubeConfig } from "@kubernetes/client-node";

import { errorMessage } from "#api/base/index.ts";
import { ExecPlugin, type ExecConfig } from "#controllers/runtime/client/exec-plugin.ts";

import { Problem } from "../problem.ts";
import { fieldsOf, listOf, pathOf, textOf, type Entry, type Fields } from "./kubeconfig-fields.ts";

const CLUSTER_EXTENSION = "client.authentication.k8s.io/exec";

/** Lets the user's plugin, if there is one, authenticate the requests of `config`. */
export function addLogin(config: KubeConfig, user: Entry, cluster: Entry): void {
  const { token, username, certData, certFile } = config.getCurrentUser() ?? {};
  // As in kubectl, credentials in the file take precedence.
  if (!user.fields["exec"] || [token, username, certData, certFile].some(Boolean)) return;
  const clock = { nowMs: () => Date.now(), monotonicMs: () => performance.now() };
  const plugin = new ExecPlugin(execConfig(user, cluster), clock);
  config.addAuthenticator({
    isAuthProvider: () => true,
    applyAuthentication: async (_user, options) => {
      const given = await plugin.current().catch((cause: unknown) => {
        const text = `the login for context "${config.getCurrentContext()}" failed`;
        const advice = "log in to the cluster, or choose another one with --context";
        throw new Problem(`${text}: ${errorMessage(cause)}`, advice, { cause });
      });
      if (given.key !== undefined)
        Object.assign(options, { cert: given.certificate, key: given.key });
      if (given.token === undefined) return;
      Object.assign((options.headers ??= {}), { Authorization: `Bearer ${given.token}` });
    },
  });
}

function execConfig({ fields, directory }: Entry, cluster: Entry): ExecConfig {
  const exec = fieldsOf(fields["exec"]);
  const [command, apiVersion] = [textOf(exec["command"]), textOf(exec["apiVersion"])];
  if (command === undefined || apiVersion === undefined) {
    throw new Error("exec needs command and apiVersion");
  }
  const isInteractive = exec["interactiveMode"] !== "Never" && process.stdin.isTTY === true;
  if (exec["interactiveMode"] === "Always" && !isInteractive) {
    throw new Error(`${command} needs a terminal (interactiveMode: Always)`);
  }
  return {
    apiVersion,
    command,
    directory,
    args: listOf(exec["args"]).map(String),
    env: listOf(exec["env"])
      .map(fieldsOf)
      .map(({ name, value }) => ({ name: textOf(name) ?? "", value: textOf(value) ?? "" })),
    terminal: { isInteractive, installHint: textOf(exec["installHint"]) },
    ...(exec["provideClusterInfo"] === true ? { cluster: clusterInfo(cluster) } : {}),
  };
}

function clusterInfo(cluster: Entry): Fields {
  const { "certificate-authority": _file, extensions, ...fields } = cluster.fields;
  const file = pathOf(cluster, "certificate-authority");
  const extension = listOf(extensions)
    .map(fieldsOf)
    .find(({ name }) => name === CLUSTER_EXTENSION);
  return {
    ...(file === undefined ? {} : { "certificate-authority-data": readFileSync(file, "base64") }),
    ...fields,
    config: extension?.["extension"],
  };
}
