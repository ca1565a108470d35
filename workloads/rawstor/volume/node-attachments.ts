// What a node tells mds about its attachments while it does not have their volumes open.
import { attachmentOf } from "#api/workload/volume-attachment.ts";
import type { NodeChange } from "#api/workload/volume-attachment.ts";

import { RawstorError } from "../errors.ts";
import { MdsClient } from "./mds-client.ts";
import { dialMds } from "./mds-dial.ts";
import type { OpenVolumeOptions } from "./open-volume.ts";

/** Where mds is, and which node calls. */
export type NodeAttachmentsOptions = Pick<
  OpenVolumeOptions,
  "mds" | "node" | "tokenFile" | "tlsFolder"
>;

/** Each call is harmless to repeat, and rejects if mds is unavailable or too old to know it. */
export class NodeAttachments {
  readonly #options: NodeAttachmentsOptions;

  constructor(options: NodeAttachmentsOptions) {
    this.#options = options;
  }

  /** The numbers of the driver's attachments by volume id; those of pods are left out. */
  async list(): Promise<ReadonlyMap<string, number>> {
    const all = await this.#with("", (mds) => mds.attachments(this.#options.node));
    return new Map(
      [...all].flatMap(([id, { pod, number }]) => (pod === undefined ? [[id, number]] : [])),
    );
  }

  /** Ends the attachment with this number; without a number, the one that the driver has now. */
  async detach(volumeId: string, number?: number): Promise<void> {
    await this.#change(volumeId, number, (id) => ({ kind: "detach", ...id }));
  }

  /** Records why the mount has failed; `number` as for {@link detach}. */
  async fail(volumeId: string, number: number | undefined, message: string): Promise<void> {
    await this.#change(volumeId, number, (id) => ({ kind: "fail", ...id, message }));
  }

  #change(
    volumeId: string,
    known: number | undefined,
    changeOf: (id: { readonly node: string; readonly number: number }) => NodeChange,
  ): Promise<void> {
    const { node } = this.#options;
    return this.#with(volumeId, async (mds) => {
      const number = known ?? (await this.#numberIn(mds));
      if (number === undefined) return;
      const answer = await mds.change(changeOf({ node, number }));
      if (answer.kind === "refused" && answer.reason !== "Missing") {
        throw new RawstorError("RAWSTOR_REFUSED", answer.message);
      }
    });
  }

  async #numberIn(mds: MdsClient): Promise<number | undefined> {
    const view = await mds.get();
    const present = view && attachmentOf(view.spec);
    const isOurs = present?.node === this.#options.node && present.pod === undefined;
    return isOurs ? present.number : undefined;
  }

  async #with<T>(volumeId: string, use: (mds: MdsClient) => Promise<T>): Promise<T> {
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
