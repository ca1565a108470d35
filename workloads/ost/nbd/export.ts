// The export of one volume: attaches it to this pod, serves it over NBD, and detaches it again.
import { readFile } from "node:fs/promises";
import { setTimeout as delay } from "node:timers/promises";

import { errorMessage, type Logger } from "#api/base/index.ts";
import type { NodeAttachmentsOptions, OpenedVolume } from "#workloads/rawstor/index.ts";
import { NodeAttachments, openVolume } from "#workloads/rawstor/index.ts";

import { NbdServer, type NbdServerOptions } from "./server.ts";

/** Settings of an export. */
export interface ExportConfig extends NodeAttachmentsOptions {
  readonly volumeId: string;
  /** NAMESPACE/NAME of this pod, which the attachment records. */
  readonly pod: string;
  readonly name: string;
  readonly readOnly: boolean;
  readonly requireClientName: boolean;
  /** The file of pre-shared keys, with lines of the form USER:HEX. */
  readonly pskFile: string;
  readonly listen: NbdServerOptions["listen"];
}

const RETRY_MS = 1000;
/**
 * The timeout for opening the volume. It is short enough for an attempt to end within the pod's
 * grace period.
 */
const OPEN_MS = 15_000;
const KEY_LINE = /^([^:\s]{1,64}):((?:[0-9a-fA-F]{2}){16,64})$/;

/** The keys of a file in the format of QEMU and GnuTLS. Its errors never quote the file. */
export async function readKeys(file: string): Promise<ReadonlyMap<string, Uint8Array>> {
  const lines = (await readFile(file, "utf8")).split(/\r?\n/).filter((line) => line !== "");
  const keys = lines.map((line) => KEY_LINE.exec(line));
  if (keys.length === 0 || keys.includes(null)) {
    throw new Error(`${file}: each line must be USER:KEY, with a key of 32 to 128 hex digits`);
  }
  return new Map(keys.map((one) => [one?.[1] ?? "", Buffer.from(one?.[2] ?? "", "hex")]));
}

/** Runs the export of a volume from its start to its end. */
export class VolumeExport {
  readonly #config: ExportConfig;
  readonly #log: Logger;
  #serving: { readonly device: OpenedVolume; readonly server: NbdServer } | undefined;
  #obstacle = "the volume is being opened";
  #isStopping = false;

  constructor(config: ExportConfig, log: Logger) {
    this.#config = config;
    this.#log = log;
  }

  /** Why the pod is not ready. An export that refuses clients is ready, so that it can say why. */
  get notReady(): string | undefined {
    const health = this.#serving?.device.health;
    if (health === undefined) return this.#obstacle;
    return health.kind === "failed" ? health.reason : undefined;
  }

  /**
   * Serves until {@link stop}, then flushes and detaches. Throws if the volume has failed, but only
   * after its client has left, so that the client gets errors rather than a broken connection.
   */
  async run(): Promise<void> {
    const { pskFile, listen, name, readOnly: isReadOnly, volumeId } = this.#config;
    const keys = await readKeys(pskFile);
    const device = await this.#open();
    if (device === undefined) return;
    try {
      const log = this.#log;
      const rules = { isReadOnly, requiresClientName: this.#config.requireClientName };
      const record = device.exportRecord;
      const server = await NbdServer.start({ listen, device, record, name, ...rules, keys, log });
      this.#serving = { device, server };
      log.info("serving", { port: server.port, sizeBytes: device.sizeBytes, isReadOnly });
      const isOver = (): boolean => device.health.kind === "failed" && server.clientCount === 0;
      while (!this.#isStopping && !isOver()) await delay(100);
      await server.close();
      const { health } = device;
      if (health.kind === "failed") throw new Error(`the volume has failed: ${health.reason}`);
    } finally {
      await device.close();
      // If this fails, the operator revokes the attachment once the pod has gone.
      await new NodeAttachments(this.#config)
        .detach(volumeId, device.attachmentNumber)
        .catch((cause: unknown) => this.#log.warn("cannot detach", { error: errorMessage(cause) }));
    }
  }

  /** Makes {@link run} end. */
  stop(): void {
    this.#isStopping = true;
  }

  /**
   * Opens the volume, and waits while a claim's node has it or its copies are unreachable. Returns
   * undefined if the export is stopped.
   */
  async #open(): Promise<OpenedVolume | undefined> {
    const attach = { kind: "new", pod: this.#config.pod } as const;
    const limits = { timeoutMs: OPEN_MS, requestTimeoutMs: Infinity };
    while (!this.#isStopping) {
      try {
        return await openVolume({ ...this.#config, ...limits, attach });
      } catch (cause: unknown) {
        const error = errorMessage(cause);
        if (error !== this.#obstacle) this.#log.warn("cannot open the volume yet", { error });
        this.#obstacle = error;
        await delay(RETRY_MS);
      }
    }
    return undefined;
  }
}
