// The caller's identity when a function calls another one. The caller of a function gives it a
// credential that names the class whose function it is, signed with its own certificate; the
// function hands it on with its calls.
//
//   class "/" end in milliseconds | certificate, DER | signature     each base64url, joined by "."
import { sign, X509Certificate } from "node:crypto";

import type { Clock } from "#api/base/index.ts";

import { CredentialReader, type SaidCaller } from "./caller-reader.ts";
import { uriNames } from "./identity.ts";
import type { TlsFolder, TlsMaterial } from "./folder.ts";

/** Lifetime of a credential, and the longest timeout that a function may have. */
const VALID_MS = 3_600_000;
/** A credential is reused only this long, so that it lasts through a long call. */
const REUSE_MS = 60_000;

/** One certificate, and the credentials that it has signed, by class. */
interface Signer {
  readonly material: TlsMaterial;
  readonly der: Buffer;
  readonly names: readonly string[];
  readonly issued: Map<string, { readonly text: string; readonly renewMs: number }>;
}

/** Issues and reads credentials. */
export class CallerCredentials {
  readonly #folder: Pick<TlsFolder, "current">;
  readonly #clock: Pick<Clock, "nowMs">;
  readonly #reader: CredentialReader;
  /** Replaced when the certificate is renewed, because a credential ends with its certificate. */
  #signer: Signer | undefined;

  constructor(folder: Pick<TlsFolder, "current">, clock: Pick<Clock, "nowMs">) {
    this.#folder = folder;
    this.#clock = clock;
    this.#reader = new CredentialReader(() => folder.current().ca, clock);
  }

  /** Issues the credential for a function of this class. */
  issue(cls: string): string {
    const nowMs = this.#clock.nowMs();
    const { material, der, issued } = this.#currentSigner();
    const known = issued.get(cls);
    if (known !== undefined && known.renewMs > nowMs) return known.text;
    const said = Buffer.from(`${cls}/${nowMs + VALID_MS}`);
    const parts = [said, der, sign("sha256", said, material.privateKey)];
    const text = parts.map((part) => part.toString("base64url")).join(".");
    issued.set(cls, { text, renewMs: nowMs + REUSE_MS });
    return text;
  }

  /**
   * Returns the caller that the credential identifies, or undefined if it is untrusted or expired.
   */
  read(text: string): SaidCaller | undefined {
    return this.#reader.read(text);
  }

  /** URI names of our own certificate. */
  get names(): readonly string[] {
    return this.#currentSigner().names;
  }

  #currentSigner(): Signer {
    const material = this.#folder.current();
    if (this.#signer?.material.certificate !== material.certificate) {
      const { raw, subjectAltName } = new X509Certificate(material.certificate);
      this.#signer = { material, der: raw, names: uriNames(subjectAltName), issued: new Map() };
    }
    return this.#signer;
  }
}
