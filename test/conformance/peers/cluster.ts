// One cluster's part of the trust between clusters: a CA like the one its operator creates, and
// folders like its mounted TLS Secrets.
import { mkdirSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { collectionIdentity, gatewayIdentity } from "#api/workload/oaas/programs/odgm-names.ts";
import { encodePeers, PEERS_FILE, type Peer } from "#api/workload/oaas/programs/peers.ts";
import { encodeRelayTargets } from "#api/workload/oaas/programs/relay.ts";
import type { KeyPair } from "#controllers/runtime/certificates/authority.ts";
import {
  createAuthority,
  defaultAuthorityPolicy,
  issueLeaf,
} from "#controllers/runtime/certificates/authority.ts";
import { operatorIdentity } from "#controllers/odgm-collection/plan/san.ts";
import { openTlsFolder, silentLogger, type TlsFolder } from "#workloads/platform/index.ts";

import { startProgram, type Program } from "../gateway/support/process.ts";
import { scratch } from "../odgm/support/odgm-process.ts";

/** The OdgmCollection of every site. */
export const COLLECTION_KEY = { namespace: "shop", name: "cart" } as const;

/** The CA and the Secrets of one cluster. */
export class TestCluster {
  readonly uid: string;
  readonly authority: KeyPair;
  /** URI names of its programs. */
  readonly member: string;
  readonly gateway: string;
  readonly operator: string;
  readonly #home = scratch();
  readonly #secrets: string[] = [];
  readonly #folders: TlsFolder[] = [];
  #peers: readonly Peer[] = [];

  private constructor(uid: string, authority: KeyPair) {
    this.uid = uid;
    this.authority = authority;
    this.member = collectionIdentity(uid, COLLECTION_KEY);
    this.gateway = gatewayIdentity(uid);
    this.operator = operatorIdentity(uid);
  }

  static async make(uid: string): Promise<TestCluster> {
    return new TestCluster(uid, await createAuthority(defaultAuthorityPolicy, Date.now()));
  }

  get peers(): readonly Peer[] {
    return this.#peers;
  }

  /** This cluster as an entry in another one's peers document. */
  asPeer(more: Partial<Peer> = {}): Peer {
    return {
      cluster: this.uid,
      namespace: "oaas-system",
      caBundle: this.authority.certificatePem,
      relay: "",
      isHub: false,
      isRevoked: false,
      ...more,
    };
  }

  /** A new folder with a certificate of this name, by default signed by the cluster's own CA. */
  async secret(identity: string, signer = this.authority): Promise<string> {
    const path = join(this.#home, String(this.#secrets.length));
    this.#secrets.push(path);
    mkdirSync(path);
    const leaf = await issueLeaf(signer, identity, defaultAuthorityPolicy, Date.now());
    writeFileSync(join(path, "ca.crt"), this.authority.certificatePem);
    writeFileSync(join(path, "tls.crt"), leaf.certificatePem);
    writeFileSync(join(path, "tls.key"), leaf.privateKeyPem);
    replaceFile(join(path, PEERS_FILE), encodePeers(this.#peers));
    return path;
  }

  /** Like `secret`, but opens the folder for a client or server in this process. */
  async open(identity: string, signer = this.authority): Promise<TlsFolder> {
    // `setPeers` refreshes it; a poll at the same time could bring the earlier document back.
    const options = { log: silentLogger, pollMs: 3_600_000 };
    const folder = await openTlsFolder(await this.secret(identity, signer), options);
    this.#folders.push(folder);
    return folder;
  }

  /** Rewrites the peers document. Open folders have it afterwards, other processes soon. */
  async setPeers(peers: readonly Peer[]): Promise<void> {
    this.#peers = peers;
    for (const path of this.#secrets) replaceFile(join(path, PEERS_FILE), encodePeers(peers));
    await Promise.all(this.#folders.map((folder) => folder.refresh()));
  }

  close(): void {
    for (const folder of this.#folders) folder.close();
  }
}

/** Replaces a file in one step, as the kubelet does. */
export function replaceFile(path: string, text: string): void {
  writeFileSync(`${path}.new`, text);
  renameSync(`${path}.new`, path);
}

/** The gateway program as a relay. */
export interface RelayProgram extends Program {
  readonly port: number;
  /** Rewrites the relay's address list, which the relay soon rereads. */
  list(addresses: readonly string[], cluster?: string): void;
  /** Returns the value of one series in the relay's metrics. */
  metric(series: string): Promise<number>;
}

/** Starts a relay on loopback, by default on a free port. */
export async function startRelayProgram(
  addresses: readonly string[],
  listenPort = 0,
): Promise<RelayProgram> {
  const file = join(scratch(), "targets");
  const list = (next: readonly string[], cluster?: string): void =>
    replaceFile(file, encodeRelayTargets(next, cluster));
  list(addresses);
  const listen = ["--listen", `127.0.0.1:${listenPort}`, "--health-listen", "127.0.0.1:0"];
  const args = ["--relay-targets", file, ...listen];
  const program = await startProgram("gateway", args, "relay serves");
  const metric = async (series: string): Promise<number> => {
    const url = `http://127.0.0.1:${Number(program.fields["healthPort"])}/metrics`;
    const lines = (await (await fetch(url)).text()).split("\n");
    return Number(lines.find((line) => line.startsWith(`${series} `))?.slice(series.length));
  };
  return { ...program, port: Number(program.fields["port"]), list, metric };
}
