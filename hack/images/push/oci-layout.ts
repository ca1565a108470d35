// An OCI image layout: a folder of blobs named by their digests, and an index.json that names the
// images. Layers are compressed once and stay between pushes. Source: OCI image specification 1.0.
import { createReadStream, createWriteStream } from "node:fs";
import { createHash } from "node:crypto";
import { mkdir, readdir, readFile, rename, rm, stat, utimes, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { createGzip } from "node:zlib";

import type { ArchivedImage } from "../archive.ts";
import { writeAtomic, type StoredLayer } from "../base-layer.ts";
import { digestOf } from "../layer.ts";
import { ARCHITECTURE_NAMES, type Architecture } from "./architecture.ts";

/** A reference to a blob. */
export interface Descriptor {
  readonly mediaType: string;
  readonly digest: string;
  readonly size: number;
  readonly platform?: { readonly architecture: Architecture; readonly os: "linux" };
  readonly annotations?: Readonly<Record<string, string>>;
}

/** The same image for several architectures. */
export interface LayoutImage {
  readonly name: string;
  readonly platforms: ReadonlyMap<Architecture, ArchivedImage>;
}

/** Digests of an image in the layout. */
export interface ImageDigests {
  readonly name: string;
  /** The digest of the image index, to which a tag points. */
  readonly digest: string;
  /** The digest of each architecture's manifest. */
  readonly platforms: Readonly<Partial<Record<Architecture, string>>>;
}

const TYPES = {
  index: "application/vnd.oci.image.index.v1+json",
  manifest: "application/vnd.oci.image.manifest.v1+json",
  config: "application/vnd.oci.image.config.v1+json",
  layer: "application/vnd.oci.image.layer.v1.tar+gzip",
} as const;
const NAME = "org.opencontainers.image.ref.name";
const HEX_DIGITS = 64;
/** Blobs that no push has used for this long are removed. */
const BLOB_AGE_MS = 24 * 3_600_000;

/**
 * Writes a layout with exactly these images to `folder`; each is found there under its name. Equal
 * images give equal digests. Only one process may write to a folder at a time.
 */
export async function writeLayout(options: {
  readonly folder: string;
  readonly bases: ReadonlyMap<Architecture, StoredLayer>;
  readonly images: readonly LayoutImage[];
}): Promise<readonly ImageDigests[]> {
  const layout = new Layout(options.folder);
  await layout.open();
  const bases = new Map<Architecture, Descriptor>();
  for (const [architecture, base] of options.bases) {
    bases.set(architecture, await layout.addLayer(base.digest, () => createReadStream(base.path)));
  }
  const digests: ImageDigests[] = [];
  const named: Descriptor[] = [];
  for (const { name, platforms } of options.images) {
    const manifests: Descriptor[] = [];
    for (const architecture of ARCHITECTURE_NAMES) {
      const [image, base] = [platforms.get(architecture), bases.get(architecture)];
      if (image === undefined || base === undefined) continue;
      const manifest = await layout.addImage(image, base);
      manifests.push({ ...manifest, platform: { architecture, os: "linux" } });
    }
    const index = await layout.addJson(TYPES.index, {
      schemaVersion: 2,
      mediaType: TYPES.index,
      manifests,
    });
    named.push({ ...index, annotations: { [NAME]: name } });
    const byArchitecture = manifests.map(({ platform, digest }) => [
      platform?.architecture,
      digest,
    ]);
    digests.push({ name, digest: index.digest, platforms: Object.fromEntries(byArchitecture) });
  }
  await layout.close(named);
  return digests;
}

class Layout {
  readonly #folder: string;

  constructor(folder: string) {
    this.#folder = folder;
  }

  async open(): Promise<void> {
    await mkdir(join(this.#folder, "blobs", "sha256"), { recursive: true });
    // This folder maps the digest of each uncompressed layer to its compressed blob.
    await mkdir(join(this.#folder, "compressed"), { recursive: true });
  }

  async addImage(image: ArchivedImage, base: Descriptor): Promise<Descriptor> {
    const app = await this.addLayer(image.appDigest, () => Readable.from([image.app]));
    return await this.addJson(TYPES.manifest, {
      schemaVersion: 2,
      mediaType: TYPES.manifest,
      config: await this.#addBytes(TYPES.config, image.config.json),
      layers: [base, app],
    });
  }

  async addJson(mediaType: string, value: unknown): Promise<Descriptor> {
    return await this.#addBytes(mediaType, Buffer.from(JSON.stringify(value)));
  }

  async addLayer(digest: string, open: () => Readable): Promise<Descriptor> {
    const record = join(this.#folder, "compressed", hexOf(digest));
    const known = await this.#readRecord(record);
    const descriptor = known ?? (await this.#compress(open()));
    await writeFile(record, descriptor.digest);
    return descriptor;
  }

  /** Writes index.json, and removes old blobs. */
  async close(manifests: readonly Descriptor[]): Promise<void> {
    const index = { schemaVersion: 2, mediaType: TYPES.index, manifests };
    const version = { imageLayoutVersion: "1.0.0" };
    await writeAtomic(join(this.#folder, "oci-layout"), Buffer.from(JSON.stringify(version)));
    await writeAtomic(join(this.#folder, "index.json"), Buffer.from(JSON.stringify(index)));
    for (const part of [join("blobs", "sha256"), "compressed"]) {
      for (const name of await readdir(join(this.#folder, part))) {
        const path = join(this.#folder, part, name);
        if (Date.now() - (await stat(path)).mtimeMs > BLOB_AGE_MS) await rm(path);
      }
    }
  }

  async #addBytes(mediaType: string, data: Buffer): Promise<Descriptor> {
    const digest = digestOf(data);
    await writeAtomic(this.#blob(digest), data);
    return { mediaType, digest, size: data.byteLength };
  }

  async #compress(source: Readable): Promise<Descriptor> {
    const part = join(this.#folder, "blobs", "sha256", "part");
    const hash = createHash("sha256");
    let size = 0;
    await pipeline(
      source,
      createGzip(),
      async function* (chunks: AsyncIterable<Buffer>) {
        for await (const chunk of chunks) {
          hash.update(chunk);
          size += chunk.byteLength;
          yield chunk;
        }
      },
      createWriteStream(part),
    );
    const digest = `sha256:${hash.digest("hex")}`;
    await rename(part, this.#blob(digest));
    return { mediaType: TYPES.layer, digest, size };
  }

  async #readRecord(record: string): Promise<Descriptor | undefined> {
    try {
      const digest = await readFile(record, "utf8");
      if (digest.length !== "sha256:".length + HEX_DIGITS) return undefined;
      const now = new Date();
      await utimes(this.#blob(digest), now, now);
      return { mediaType: TYPES.layer, digest, size: (await stat(this.#blob(digest))).size };
    } catch (cause) {
      if ((cause as NodeJS.ErrnoException).code === "ENOENT") return undefined;
      throw cause;
    }
  }

  #blob(digest: string): string {
    return join(this.#folder, "blobs", "sha256", hexOf(digest));
  }
}

function hexOf(digest: string): string {
  return digest.slice("sha256:".length);
}
