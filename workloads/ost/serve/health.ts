// HTTP for the kubelet, the operator and Prometheus: /healthz, /readyz, /status, /metrics.
// A target without certificates also serves /closed here; one with them does so in admin.ts.
import type { IncomingMessage } from "node:http";

import type { Logger } from "#api/base/index.ts";
import { ostHealthPaths, type OstEndpoint, type OstStatus } from "#api/workload/rawstor/ost.ts";
import type { HealthServer, Page } from "#workloads/platform/http/index.ts";
import { metricsPage, servePages, textPage } from "#workloads/platform/http/index.ts";

import type { AllocationGate } from "../disk/allocation-gate.ts";
import type { OstMetrics } from "../metrics.ts";

/** Where to listen, and the sources of the answers. */
export interface HealthOptions {
  readonly listen: OstEndpoint;
  readonly metrics: OstMetrics;
  readonly logger: Logger;
  /** Returns why the target takes no connections or writes; undefined if it does. */
  readonly notReady: () => string | undefined;
  /** Returns a notice to add to the answer of a ready target, if any. */
  readonly notice: () => string | undefined;
  /** Returns the target's status; undefined before the disk is open. */
  readonly status: () => Promise<OstStatus | undefined>;
  /** Returns the allocation gate; undefined unless the disk is open. */
  readonly allocationGate: () => AllocationGate | undefined;
  /** The port on which `/closed` is served with mutual TLS; present only if it needs TLS. */
  readonly adminPort?: number | undefined;
}

/** Starts the health server. Throws the system's error if it cannot listen. */
export function startHealth(options: HealthOptions): Promise<HealthServer> {
  const { listen, logger: log } = options;
  return servePages({ listen, log }, (request) => pageOf(options, request));
}

const text = (status: number, line: string): Page => textPage(status, `${line}\n`);

async function pageOf(options: HealthOptions, request: IncomingMessage): Promise<Page> {
  const { method = "", url = "" } = request;
  const [path = "", query = ""] = url.split("?", 2);
  if (path === ostHealthPaths.closed) {
    const { adminPort } = options;
    if (adminPort !== undefined) return text(403, `${path} needs mutual TLS on port ${adminPort}`);
    return closedPage(options, method, new URLSearchParams(query));
  }
  if (method === "GET" || method === "HEAD") return page(options, path);
  return text(405, "method not allowed");
}

/** The name of a gate's holder, long enough for a uid and a time. */
const HOLDER = /^[\w:.@-]{1,100}$/;

/** See {@link ostHealthPaths}. */
export async function closedPage(
  { allocationGate: find, logger }: Pick<HealthOptions, "allocationGate" | "logger">,
  method: string,
  query: URLSearchParams,
): Promise<Page> {
  if (method !== "PUT" && method !== "DELETE") return text(405, "PUT or DELETE");
  const holder = query.get("for") ?? "";
  if (!HOLDER.test(holder)) return text(400, "?for=HOLDER is missing or malformed");
  const allocationGate = find();
  if (allocationGate === undefined) return text(503, "the disk is not open");
  if (method === "PUT") {
    await allocationGate.close(holder);
    logger.warn("closed for new objects", { closedFor: holder });
  } else {
    const { closedFor } = allocationGate;
    if (!(await allocationGate.open(holder)))
      return text(409, `closed for ${allocationGate.closedFor ?? ""}`);
    if (closedFor !== undefined) logger.info("open for new objects", { closedFor });
  }
  return textPage(204, "");
}

async function page(options: HealthOptions, path: string): Promise<Page> {
  switch (path) {
    case ostHealthPaths.live:
      return text(200, "ok");
    case ostHealthPaths.ready: {
      const problem = options.notReady();
      if (problem !== undefined) return text(503, problem);
      const notice = options.notice();
      return text(200, notice === undefined ? "ready" : `ready; ${notice}`);
    }
    case ostHealthPaths.status: {
      const status = await options.status();
      if (status === undefined) return text(503, "the disk is not open yet");
      const body = JSON.stringify({ ...status, adminPort: options.adminPort });
      return { status: 200, type: "application/json", body: `${body}\n` };
    }
    case ostHealthPaths.metrics:
      return metricsPage(options.metrics.registry);
    default:
      return text(404, "not found");
  }
}
