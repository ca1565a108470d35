// Intended breaches of tidy's rules, each with its reason. An entry that matches nothing fails.
import type { TidyException } from "./model.ts";

/** The files that match texts other than the project's errors, and what those texts are. */
const OTHER_TEXTS: Readonly<Record<string, string>> = {
  "cli/bundle/advice.ts": "the messages are esbuild's",
  "cli/calls/zenoh.ts": "the warning is Node's",
  "cli/cluster/connection.ts":
    "the messages are those of the API server and of the WebSocket library",
  "cli/dev/class-process.ts":
    "it reads a log event, whose name is a constant that it shares with the child",
  "cli/test-platform/platform.ts":
    "it leaves out the lines that an error already quotes, in any wording",
  "controllers/objects/diagnostics/pod-trouble.ts":
    "the messages are those of Kubernetes' admission",
  "controllers/ost-target/plan/device.ts": "the event is the kubelet's",
  "controllers/runtime/apply/apply-set.ts": "the messages are those of Kubernetes' admission",
  "controllers/runtime/client/errors.ts": "the message is the API server's",
  "controllers/runtime/conditions/lint.ts": "it checks the spelling of a reason, which is a code",
  "controllers/s3/status/refusal.ts": "the message is the API server's",
  "operators/oaas/grpc/plain-words.ts": "the message is that of grpc-js",
  "operators/rawstor/target-port.ts": "the event is the kubelet's",
  "workloads/sdk/classes/host/workflow/combinators.ts": "ECMAScript defines the text of a built-in",
  "workloads/runner/module-folder.ts": "the text is the fixed start of a bundle with files",
};

/** The accepted breaches, sorted by path. */
export const EXCEPTIONS: readonly TidyException[] = [
  ...Object.entries(OTHER_TEXTS).map(([path, reason]) => ({
    rule: "messages" as const,
    path,
    reason,
  })),
  {
    rule: "packages",
    path: "cli/test-platform/container.ts",
    reason: "testcontainers is an optional peer of the npm package, and is imported on demand",
  },
  {
    rule: "twice",
    path: "workloads/rawstor/retry.ts",
    reason: "the console has its own pause: it shares only api, which has no timers",
  },
  {
    rule: "twice",
    path: "controllers/environment/observe.ts",
    reason: "each kind declares what it watches, and may not import another kind",
  },
  {
    rule: "twice",
    path: "controllers/opackage/observe.ts",
    reason: "each kind declares what it watches, and may not import another kind",
  },
  {
    rule: "twice",
    path: "controllers/rawstor-volume/indexes.ts",
    reason: "each kind declares what it watches, and may not import another kind",
  },
  {
    rule: "process-env",
    path: "controllers/runtime/client/exec-plugin.ts",
    reason:
      "a credential plugin gets our environment and more; on a command line all could read it",
  },
  {
    rule: "exports",
    path: "examples/shop/account.ts",
    reason: "the file is the first example of the README, word for word",
  },
  {
    rule: "opening",
    path: "examples/shop/account.ts",
    reason: "the file is the first example of the README, word for word",
  },
  {
    rule: "cycles",
    path: "examples/shop/cart.ts",
    reason: "Cart and Order call each other, for which each imports only the other's type",
  },
  {
    rule: "twice",
    path: "workloads/platform/clock/index.ts",
    reason: "the planes share no code but the contract, and the port of it is in api/base",
  },
  {
    rule: "packages",
    path: "workloads/sdk/zenoh/remote-api.ts",
    reason: "zenoh-ts is an optional peer of the npm package, and only oaas/zenoh imports it",
  },
];
