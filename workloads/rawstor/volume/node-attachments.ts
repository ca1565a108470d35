// Lets a node list, end or fail its volume attachments at mds without opening the volumes.
import { attachmentOf, type NodeChange } from "#api/workload/rawstor/volume/volume-attachment.ts";

import { RawstorError } from "../errors.ts";
import { MdsClient } from "./mds-client.ts";
import { dialMds } from "./mds-dial.ts";
import type { OpenVolumeOptions } from "./open-volume.ts";

/** The address of mds, the credentials for it, and the name of the calling node. */
export type NodeAttachmentsOptions = Pick<
  OpenVolumeOptions,
  "mds" | "node" | "tokenFile" | "tlsFolder"
>;

/**
 * The attachments of one node. Every call is idempotent, and rejects if mds is unreachable or too
 * old to support attachments.
 */
export class NodeAttachments {
  readonly #options: NodeAttachmentsOptions;

  constructor(options: NodeAttachmentsOptions) {
    this.#options = options;
  }

  /** Returns the CSI driver's attachment numbers by volume id, without attachments held by pods. */
  async list(): Promise<ReadonlyMap<string, number>> {
    const all = await this.#withMds("", (mds) => mds.attachments(this.#options.node));
    return new Map(
      [...all].flatMap(([id, { pod, number }]) => (pod === undefined ? [[id, number]] : [])),
    );
  }

  /** Ends the attachment `number`, or the CSI driver's present attachment if no number is given. */
  async detach(volumeId: string, number?: number): Promise<void> {
    await this.#change(volumeId, number, (id) => ({ kind: "detach", ...id }));
  }

  /** Records in the volume map why the mount has failed. `number` works as in {@link detach}. */
  async fail(volumeId: string, number: number | undefined, message: string): Promise<void> {
    await this.#change(volumeId, number, (id) => ({ kind: "fail", ...id, message }));
  }

  #change(
    volumeId: string,
    known: number | undefined,
    changeOf: (id: { readonly node: string; readonly number: number }) => NodeChange,
  ): Promise<void> {
    const { node } = this.#options;
    return this.#withMds(volumeId, async (mds) => {
      const number = known ?? (await this.#currentNumber(mds));
      if (number === undefined) return;
      const answer = await mds.change(changeOf({ node, number }));
      if (answer.kind === "refused" && answer.reason !== "Missing") {
        throw new RawstorError("RAWSTOR_REFUSED", answer.message);
      }
    });
  }

  async #currentNumber(mds: MdsClient): Promise<number | undefined> {
    const view = await mds.get();
    const present = view && attachmentOf(view.spec);
    const isOurs = present?.node === this.#options.node && present.pod === undefined;
    return isOurs ? present.number : undefined;
  }

  async #withMds<T>(volumeId: string, use: (mds: MdsClient) => Promise<T>): Promise<T> {
    const { mds: address, tlsFolder, tokenFile } = this.#options;
    const dial = await dialMds(address, tlsFolder);
    const token = tokenFile === undefined ? {} : { tokenFile };
    const mds = new MdsClient({ ...dial.target, ...token, volumeId, holder: "" });
    try {
      return await use(mds);
    } finally {
      mds.close();
      dial.close();
    }
  }
}
