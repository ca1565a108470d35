// The health and metrics port of every workload: /healthz, /readyz, /metrics over plain HTTP.
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import type { Server as TlsServer } from "node:https";
import type { AddressInfo } from "node:net";

import type { Registry } from "prom-client";

import { errorReasons, hostToBind, type Logger } from "#api/base/index.ts";
import { RULES_PATH, type RulesReport } from "#api/workload/oaas/access/class-access.ts";
import { USE_PATH, type UseReporter } from "#api/workload/oaas/programs/function-use.ts";
import { RUNS_PATH, type RunsReport } from "#api/workload/oaas/programs/gateway-runs.ts";

import { limitHttpServer } from "../incoming/index.ts";

/** Maximum connections, far more than all probes, scrapers and operators need. */
const CONNECTIONS_MAX = 1_000;

/** The options of the health port. A check returns undefined if it passes, else the reason. */
export interface HealthServerOptions {
  readonly listen: { readonly host: string; readonly port: number };
  readonly registry: Registry;
  readonly log: Logger;
  /** The liveness check of the process. If absent, the process always counts as live. */
  readonly live?: () => string | undefined;
  /** Checks whether the program serves its ports. By default, `live` is used. */
  readonly ready?: () => string | undefined;
  /** Set by a program that calls functions, to report their use. */
  readonly functionUse?: UseReporter;
  /** Set by a gateway. Returns undefined until it has a routing table. */
  readonly rules?: () => RulesReport | undefined;
  /** Set by a gateway, to report its calls of stateless functions. */
  readonly runs?: () => RunsReport;
}

/** A listening health server. */
export interface HealthServer {
  readonly port: number;
  close(): Promise<void>;
}

/** The response of a page. */
export interface Page {
  readonly status: number;
  readonly type: string;
  readonly body: string;
}

/** A page of plain text. */
export function textPage(status: number, body: string): Page {
  return { status, type: "text/plain", body };
}

/**
 * Serves small pages, over plain HTTP unless a server is given. Listens, or throws the system's
 * error (EADDRINUSE and so on). Port 0 picks a free one.
 */
export async function servePages(
  { listen, log }: Pick<HealthServerOptions, "listen" | "log">,
  pageOf: (request: IncomingMessage) => Promise<Page>,
  server: Server | TlsServer = createServer(),
): Promise<HealthServer> {
  // The servers with TLS are admin ports, which require a client certificate.
  limitHttpServer(server, {
    connectionsMax: CONNECTIONS_MAX,
    isOpen: !("setSecureContext" in server),
  });
  server.on("request", (request: IncomingMessage, response: ServerResponse) => {
    if (request.socket.destroyed) return;
    const answer = async (): Promise<void> => {
      const { status, type, body } = await pageOf(request);
      response.writeHead(status, { "content-type": type }).end(body);
    };
    answer().catch((cause: unknown) => {
      log.error("health request failed", { error: errorReasons(cause) });
      response.destroy();
    });
  });
  await new Promise<void>((resolve, reject) => {
    server.once("error", reject);
    server.listen(listen.port, hostToBind(listen.host), () => {
      server.off("error", reject);
      resolve();
    });
  });
  return {
    port: (server.address() as AddressInfo).port,
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        server.closeAllConnections();
      }),
  };
}

/** Serves {@link HealthServerOptions}. It listens and throws like {@link servePages}. */
export function startHealthServer(options: HealthServerOptions): Promise<HealthServer> {
  const { registry, live, ready = live } = options;
  return servePages(options, async ({ method, url }) => {
    if (method !== "GET" && method !== "HEAD") return textPage(405, "method not allowed\n");
    switch (url?.split("?", 1)[0]) {
      case "/health":
      case "/healthz":
        return checkPage(live?.(), "ok");
      case "/readyz":
        return checkPage(ready?.(), "ready");
      case "/metrics":
        return metricsPage(registry);
      case USE_PATH:
        return usePage(options.functionUse, url ?? "");
      case RULES_PATH:
        return rulesPage(options.rules);
      case RUNS_PATH:
        return runsPage(options.runs);
      default:
        return textPage(404, "not found\n");
    }
  });
}

/** The metrics page that Prometheus scrapes. */
export async function metricsPage(registry: Registry): Promise<Page> {
  return { status: 200, type: registry.contentType, body: await registry.metrics() };
}

async function usePage(reporter: UseReporter | undefined, url: string): Promise<Page> {
  if (reporter === undefined) return textPage(404, "not found\n");
  const seen = new URLSearchParams(url.slice(USE_PATH.length)).get("seen");
  const report = await reporter.report(seen === null ? undefined : Number(seen));
  return { status: 200, type: "application/json", body: JSON.stringify(report) };
}

function rulesPage(rules: HealthServerOptions["rules"]): Page {
  if (rules === undefined) return textPage(404, "not found\n");
  const report = rules();
  if (report === undefined) return textPage(503, "no routing table was loaded yet\n");
  return { status: 200, type: "application/json", body: JSON.stringify(report) };
}

function runsPage(runs: HealthServerOptions["runs"]): Page {
  if (runs === undefined) return textPage(404, "not found\n");
  return { status: 200, type: "application/json", body: JSON.stringify(runs()) };
}

function checkPage(problem: string | undefined, well: string): Page {
  return problem === undefined ? textPage(200, well) : textPage(503, `${problem}\n`);
}
