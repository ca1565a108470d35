// A protected class from its source on real programs: a gateway, a runner, and data pods that hold
// its partitions. Callers are the holders of API keys.
import { hash } from "node:crypto";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";

import { stop as stopEsbuild } from "esbuild";

import { RaftRole } from "#api/gen/oaas-admin_pb.ts";
import type { IndexDefinition } from "#api/oaas/v1alpha1/index.ts";
import { renderFunctionEnv } from "#api/workload/oaas/programs/function.ts";
import { RUNNER_ENV } from "#api/workload/oaas/programs/runner.ts";
import { freePorts } from "#test/support/free-ports.ts";
import { waitUntil } from "#test/support/wait.ts";
import { checkSource } from "#workloads/runner/check.ts";

import { COLLECTION, GATEWAY, Grid, MEMBER, options } from "../../odgm/support/members.ts";
import { clearAll, scratch } from "../../odgm/support/odgm-process.ts";
import { startGatewayProgram, startProgram, type GatewayProgram, type Program } from "./process.ts";
import { hashedClass, writeRoutes, type ClassInit, type Issuers } from "./routes.ts";
import { serverCertificate } from "./server-certificate.ts";

const SOURCE = `import { method, OaaSError, OaaSObject } from "oaas";

export default class Room extends OaaSObject {
  count = 0;

  @method()
  add() {
    return (this.count += 1);
  }

  @method({ readonly: true })
  total() {
    if (this.count < 0) throw new OaaSError("closed");
    return this.count;
  }

  @method({ readonly: true })
  large() {
    return [this.count, "x".repeat(1_000_000)];
  }

  @method({ readonly: true })
  mine() {
    return this.count === 0 ? "nobody" : this.caller?.id + " " + this.count;
  }
}
`;
const ROOM: WatchedClass = { source: SOURCE, readonly: ["total", "large", "mine"] };
const RUNNER = join(import.meta.dirname, "../../../../workloads/runner/main.ts");

/** The class of a bed. Its one method that writes is `add`. */
export interface WatchedClass {
  readonly source: string;
  readonly readonly: readonly string[];
  /** Further readonly methods, which are stateless. */
  readonly stateless?: readonly string[];
  readonly indexes?: readonly IndexDefinition[];
  /** Default 1. */
  readonly partitions?: number;
}

/** The names of the API keys. */
export const USERS: readonly string[] = Array.from({ length: 10 }, (_, at) => `user${at}`);
/** The origin whose pages may call. */
export const ORIGIN = "https://page.example";

/** The API key of a user. */
export function keyOf(user: string): string {
  return `oaas_${user.padEnd(43, "k")}`;
}

/** The path of an object. */
export function pathOf(object: string): string {
  return `/api/class/${COLLECTION}/objects/${object}`;
}

/** The gateway, runner and data pods of the test. A restarted program keeps its ports. */
export class WatchBed {
  grid!: Grid;
  gateway!: GatewayProgram;
  runner!: Program;
  /** The certificate of the gateway's TLS port. */
  ca = "";
  /** Further classes of the routing table. */
  otherClasses: readonly ClassInit[] = [];
  issuers: Issuers = [];
  /** Further flags of the gateway. */
  flags: readonly string[] = [];
  readonly #folder = scratch();
  readonly #class: WatchedClass;
  #ports: readonly number[] = [];

  constructor(cls = ROOM) {
    this.#class = cls;
  }

  /** Starts a Basic shard on one member, or a Raft group on three. */
  async start(shardType: "Basic" | "Raft"): Promise<void> {
    const folder = this.#folder;
    await checkSource(this.#class.source, "room.ts", join(folder, "class.mjs"));
    await stopEsbuild();
    const { cert, key } = await serverCertificate();
    this.ca = cert;
    await writeFile(join(folder, "tls.crt"), cert);
    await writeFile(join(folder, "tls.key"), key);
    this.#ports = await freePorts(2);
    const grid = (this.grid = await Grid.make());
    await Promise.all((shardType === "Raft" ? [0, 1, 2] : [0]).map((at) => grid.start(at)));
    grid.pods.sort((one, two) => one.ordinal - two.ordinal);
    const founders = [...(await grid.format())];
    const members = grid.spec(1).members.map((member) => {
      return { ...member, incarnation: founders[member.ordinal] ?? "" };
    });
    const group = shardType === "Raft" ? { founded: 1n, founders } : {};
    const { partitions = 1, indexes } = this.#class;
    const spec = grid.spec(partitions, {
      members,
      shardType,
      functions: this.#functions,
      // Like every class with code, this class lets its methods read from a follower.
      resolvedClassJson: JSON.stringify({ allow: {}, consistency: "ReadYourWrites", indexes }),
      partitions: Array.from({ length: partitions }, (_, partition) => {
        return { partition, members: members.map(({ id }) => id), ...group };
      }),
    });
    await grid.rollOut(0n, spec);
    await this.publish(USERS);
    await Promise.all([this.startGateway(), this.startRunner(0)]);
  }

  get #functions() {
    const url = `http://127.0.0.1:${this.#ports[0]}`;
    return [
      { name: "add", url, concurrency: "Exclusive" },
      ...this.#class.readonly.map((name) => ({ name, url, immutable: true })),
      ...(this.#class.stateless ?? []).map((name) => ({
        name,
        url,
        immutable: true,
        stateless: true,
      })),
    ];
  }

  /** Writes the routing table, with the keys of these users. */
  async publish(users: readonly string[]): Promise<void> {
    const { partitions = 1 } = this.#class;
    const { members, slots } = this.grid.spec(partitions);
    const replicas = members.map(({ id, linkAddress }) => ({ member: id, linkAddress }));
    const link = members[0]?.linkAddress ?? "";
    const apiKeys = users.map((name) => ({ name, sha256: hash("sha256", keyOf(name)) }));
    const route = hashedClass(COLLECTION, [link, link], {
      partitions,
      slots: slots.map(({ first, last, partition }) => ({ first, last, partition })),
      routing: Array.from({ length: partitions }, () => ({
        data: { linkAddress: link },
        replicas,
      })),
      namespace: "shop",
      linkIdentity: MEMBER,
      shardType: members.length > 1 ? "Raft" : "Basic",
      functions: this.#functions,
      origins: [ORIGIN],
      protection: { call: 'caller.id != ""', write: 'caller.id != ""', apiKeys },
    });
    await writeRoutes(
      join(this.#folder, "routes.json"),
      [route, ...this.otherClasses],
      this.issuers,
    );
  }

  /** `main` names another build of the gateway. */
  async startGateway(main?: string): Promise<void> {
    this.gateway = await this.startGatewayAt(this.#ports[1] ?? 0, main);
  }

  /** Starts a gateway on this port, or on a free one for 0. The caller stops it. */
  async startGatewayAt(port: number, main?: string): Promise<GatewayProgram> {
    return await startGatewayProgram(
      [
        ...["--listen", `127.0.0.1:${port}`, "--tls-listen", "127.0.0.1:0"],
        ...["--server-cert-dir", this.#folder, "--routes", join(this.#folder, "routes.json")],
        ...["--public-listen", "127.0.0.1:0", "--tls-dir", this.grid.tlsDir(GATEWAY)],
        ...this.flags,
      ],
      {},
      main,
    );
  }

  /** Starts the runner, which reads its objects at this member. */
  async startRunner(ordinal: number): Promise<void> {
    const caFile = join(this.grid.tlsDir(MEMBER), "ca.crt");
    const config = {
      host: "127.0.0.1",
      port: this.#ports[0] ?? 0,
      class: COLLECTION,
      odgmService: this.grid.pod(ordinal).odgm.at("grpc"),
      trust: { namespace: "shop", caFile, signers: [GATEWAY, MEMBER] },
    };
    const env = {
      ...renderFunctionEnv(config),
      [RUNNER_ENV.gateway]: `127.0.0.1:${this.#ports[1]}`,
    };
    const args = ["serve", this.#folder];
    this.runner = await startProgram("runner", args, "functions are served", env, RUNNER);
  }

  /** Restarts a member on its previous ports. */
  async restartMember(ordinal: number): Promise<void> {
    const { odgm } = this.grid.pod(ordinal);
    const listen = ["--listen", odgm.at("grpc"), "--link-listen", odgm.at("link")];
    await this.grid.start(ordinal, listen);
  }

  /** The ordinal of the Raft leader, once there is one. */
  async leader(): Promise<number> {
    let found: number | undefined;
    const isFound = async (): Promise<boolean> => {
      for (const { ordinal, admin } of this.grid.pods) {
        const status = await admin.getStatus({}, options);
        if (status.shards[0]?.raft?.role === RaftRole.LEADER) found = ordinal;
      }
      return found !== undefined;
    };
    await waitUntil(isFound, { what: "a leader", deadlineMs: 30_000 });
    return found ?? 0;
  }

  /** A request as the first user. Throws unless it succeeds; returns its body. */
  async send(method: string, path: string, body?: string): Promise<string> {
    const headers = { authorization: `Bearer ${keyOf("user0")}` };
    const response = await fetch(this.gateway.url + path, { method, headers, body: body ?? null });
    const text = await response.text();
    if (!response.ok) throw new Error(`${method} ${path}: ${response.status} ${text}`);
    return text;
  }

  /** Calls `add`; returns the new count. */
  async add(object: string): Promise<number> {
    return Number(await this.send("POST", `${pathOf(object)}/invokes/add`));
  }

  /** The sum of the gateway's series with this name, or of the one with this name and labels. */
  async metric(series: string): Promise<number> {
    const text = await (await fetch(`${this.gateway.healthUrl}/metrics`)).text();
    const lines = text.split("\n").filter((line) => /^[ {]/.test(line.replace(series, "")));
    return lines.reduce((sum, line) => sum + Number(line.split(" ").at(-1)), 0);
  }

  async close(): Promise<void> {
    await Promise.all([this.gateway.kill(), this.runner.kill()]);
    this.grid.close();
    await clearAll();
  }
}
