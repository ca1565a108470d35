// The keys of one client (docs/design/s3.md). It begins with a key that is derived from
// the passphrase, which needs nothing stored. Methods that make a random key or a new wrapping only
// return its key check: the caller stores that and then adopts it, so no chunk gets a key that a
// crash could lose.
import { createHash } from "node:crypto";

import { SerialQueue } from "#workloads/platform/serial/index.ts";

import { createDataKey, wrapDataKey } from "../encryption/wrapped-key.ts";
import { RawstorError } from "../errors.ts";
import type { ChunkRoot } from "./chunk-cipher.ts";
import { formsOf, trimmed, type StorePassphrases } from "./passphrase-forms.ts";
import { chunkKeyOf, RootKeys, SALT_BYTES } from "./root-keys.ts";
import type { WrappedRoot } from "./wrapped-root.ts";
import { decodeWrappedRoot, encodeWrappedRoot, isWrapped, unwrapRoot } from "./wrapped-root.ts";

/**
 * How the passphrases relate to the adopted key check.
 *
 * - `no-previous`: there is no previous passphrase, or it equals the present one.
 * - `wrong`: neither opens it.
 * - `due`: only the previous one opens it.
 * - `staged`: the present one opens it, and its random key does not encrypt chunks yet.
 * - `changed`: the present one opens it.
 */
export type ChangeStage = "no-previous" | "wrong" | "due" | "staged" | "changed";

/** The keys that a key check gives. */
interface Opened {
  readonly check: string;
  /** Encrypts new chunks. */
  readonly writing: ChunkRoot;
  readonly root?: WrappedRoot;
  /** Absent if the store has had a random key from its start. */
  readonly derived?: RootKeys | undefined;
}

const ATTEMPTS_MAX = 64;
const STAGED_SALT_INPUT = Buffer.from("staged salt");

/** Calls may run concurrently. They reject as the function that reads the passphrases does. */
export class KeyRing {
  readonly #read: () => Promise<StorePassphrases>;
  readonly #adoptions = new SerialQueue();
  /** The results of `#openWith`, so that a repeated question costs no derivation. */
  readonly #attempts = new Map<string, Opened | undefined>();
  /** Only `adopt` replaces it, and never by a predecessor. */
  #held: Opened;

  private constructor(read: () => Promise<StorePassphrases>, held: Opened) {
    this.#read = read;
    this.#held = held;
  }

  /** `read` is called whenever a passphrase is needed. Throws RAWSTOR_KEY for an empty one. */
  static async open(read: () => Promise<StorePassphrases>): Promise<KeyRing> {
    const derived = new RootKeys(nonEmpty((await read()).present));
    const writing = await derived.create();
    return new KeyRing(read, { check: writing.check, writing, derived });
  }

  /** With the passphrase, this text gives all keys of the ring. */
  get check(): string {
    return this.#held.check;
  }

  /** The root key of new chunks. */
  get writing(): ChunkRoot {
    return this.#held.writing;
  }

  /** The derived root key with this salt, or the random one; undefined if the ring lacks it. */
  async rootKey(salt: Uint8Array | undefined): Promise<Uint8Array | undefined> {
    const { root, derived } = this.#held;
    return salt === undefined ? root?.key : (await derived?.withSalt(salt))?.key;
  }

  /**
   * Takes the keys of a check, or returns false. If the ring's own check has replaced that one, it
   * keeps its own. A new wrapping of its root key needs no passphrase.
   */
  async adopt(check: string): Promise<boolean> {
    if (check === this.check) return true;
    return this.#adoptions.run(async () => {
      if (check === this.check || (await replaces(this.#held, check))) return true;
      const opened = await this.#open(check);
      this.#held = opened ?? this.#held;
      return opened !== undefined;
    });
  }

  /** Whether the ring can open `check`, and it is a later form of the keys of `earlier`. */
  async isSuccessor(check: string, earlier: string): Promise<boolean> {
    const opened = await this.#open(check);
    return opened !== undefined && (await replaces(opened, earlier));
  }

  /** The key check for a store without chunks: that of the ring's random key, or of a new one. */
  async firstCheck(): Promise<string> {
    if (this.#held.root !== undefined) return this.check;
    return newCheck(nonEmpty((await this.#read()).present), undefined);
  }

  /** Whether a new ring would get these keys from the passphrases as they are now. */
  async canReopen(): Promise<boolean> {
    const given = await this.#read();
    return (
      given.present.byteLength > 0 && (await this.#openWithAny(this.check, given)) !== undefined
    );
  }

  async stage(): Promise<ChangeStage> {
    return this.#stageOf(this.#held, await this.#read());
  }

  /** The check that follows `check`; undefined unless the ring holds that one, at this stage. */
  async nextCheck(check: string, stage: "due" | "staged"): Promise<string | undefined> {
    const [held, passphrases] = [this.#held, await this.#read()];
    if (held.check !== check || (await this.#stageOf(held, passphrases)) !== stage)
      return undefined;
    const { root, derived } = held;
    if (root === undefined) return newCheck(passphrases.present, derived?.passphrase);
    const wrapped = await wrapDataKey(root.key, trimmed(passphrases.present));
    const staysStaged = stage === "due" && root.generation === 0;
    return encodeWrappedRoot({
      ...root,
      wrapped,
      generation: staysStaged ? 0 : root.generation + 1,
    });
  }

  async #stageOf({ check, root }: Opened, given: StorePassphrases): Promise<ChangeStage> {
    const { present, previous = present } = given;
    if (present.byteLength === 0) return "wrong";
    if (Buffer.compare(trimmed(present), trimmed(previous)) === 0) return "no-previous";
    if ((await this.#openWith(check, present)) !== undefined) {
      return root?.generation === 0 ? "staged" : "changed";
    }
    return (await this.#openWith(check, previous)) === undefined ? "wrong" : "due";
  }

  async #open(check: string): Promise<Opened | undefined> {
    const known = this.#held.root && decodeWrappedRoot(check, this.#held.root.key);
    if (known !== undefined) return keysOf(check, known);
    return this.#openWithAny(check, await this.#read());
  }

  async #openWithAny(check: string, given: StorePassphrases): Promise<Opened | undefined> {
    const { present, previous } = given;
    return (await this.#openWith(check, present)) ?? (previous && this.#openWith(check, previous));
  }

  async #openWith(check: string, passphrase: Uint8Array): Promise<Opened | undefined> {
    const name = `${createHash("sha256").update(passphrase).digest("hex")} ${check}`;
    if (this.#attempts.has(name)) return this.#attempts.get(name);
    const opened = await openCheck(check, passphrase);
    if (this.#attempts.size >= ATTEMPTS_MAX) this.#attempts.clear();
    this.#attempts.set(name, opened);
    return opened;
  }
}

function nonEmpty(passphrase: Uint8Array): Uint8Array {
  if (passphrase.byteLength > 0) return passphrase;
  throw new RawstorError("RAWSTOR_KEY", "the passphrase is empty: put one into its Secret");
}

async function newCheck(
  passphrase: Uint8Array,
  inherited: Uint8Array | undefined,
): Promise<string> {
  const { dataKey: key, wrappedKey: wrapped } = await createDataKey(trimmed(passphrase));
  const generation = inherited === undefined ? 1 : 0;
  return encodeWrappedRoot({ key, wrapped, inherited, generation });
}

async function openCheck(check: string, passphrase: Uint8Array): Promise<Opened | undefined> {
  if (isWrapped(check)) {
    const root = await unwrapRoot(check, passphrase);
    return root && keysOf(check, root);
  }
  for (const form of formsOf(passphrase)) {
    const derived = new RootKeys(form);
    const writing = await derived.withCheck(check);
    if (writing !== undefined) return { check, writing, derived };
  }
  return undefined;
}

async function keysOf(check: string, root: WrappedRoot): Promise<Opened> {
  const { key, generation, inherited } = root;
  const derived = inherited && new RootKeys(inherited);
  if (derived === undefined || generation > 0) return { check, root, derived, writing: { key } };
  // Any salt would do. With this one, all clients choose the same.
  const salt = chunkKeyOf(key, STAGED_SALT_INPUT).subarray(0, SALT_BYTES);
  return { check, root, derived, writing: await derived.withSalt(salt) };
}

async function replaces({ root, derived }: Opened, earlier: string): Promise<boolean> {
  if (root === undefined) return false;
  if (!isWrapped(earlier)) return (await derived?.withCheck(earlier)) !== undefined;
  return (decodeWrappedRoot(earlier, root.key)?.generation ?? Infinity) < root.generation;
}
