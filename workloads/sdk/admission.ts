// Admits calls to a function of a protected class. Only the gateway evaluates the rules, so the
// function accepts only calls that come from a gateway or from a member of its own class. Other
// teams hold certificates of the same authority, so the signer's name is checked as well.
import { readFileSync } from "node:fs";

import { errorMessage, type Logger } from "#api/base/index.ts";
import { namespaceOfMember } from "#api/workload/oaas/classes/class-address.ts";
import type { CallerTrust } from "#api/workload/oaas/programs/function.ts";
import {
  NO_PRINCIPAL_MESSAGE,
  parsePrincipal,
  PRINCIPAL_HEADER,
} from "#api/workload/oaas/access/principal.ts";
import { REASON_ROWS, type Reason } from "#api/workload/reasons.ts";
import { CALLER_HEADER } from "#workloads/core/grid/call-metadata/index.ts";
import { systemClock } from "#workloads/platform/clock/index.ts";
import { type FailureFields, GrpcFailure } from "#workloads/platform/grpc/index.ts";
import type { SaidCaller } from "#workloads/platform/tls/index.ts";
import { CredentialReader, parseAuthorities } from "#workloads/platform/tls/index.ts";

import type { CallContext } from "./call-context.ts";
import { frozenCaller, type Caller } from "./caller.ts";

/** A call reads the file of the authorities again if the last read is older than this. */
const RELOAD_MS = 1_000;
const NO_AUTHORITIES = Buffer.alloc(0);

/** A class with rules, and the signers whose credentials its functions accept. */
export interface ClassTrust extends CallerTrust {
  /** Wire id "package.Class". */
  readonly class: string;
}

/**
 * Returns the caller of a call, or throws to refuse it. Returns undefined if the class has no
 * rules.
 */
export type Admit = (
  call: Pick<CallContext, "header">,
) => { readonly caller: Caller | undefined } | undefined;

/** Verifies the credential and the principal in the headers of each call. */
export class Admission {
  readonly #trust: ClassTrust;
  readonly #log: Logger;
  readonly #reader: CredentialReader;
  /**
   * The trusted CA certificates. NO_AUTHORITIES while their file is unusable; `#problem` then says
   * why.
   */
  #bundle: Buffer = NO_AUTHORITIES;
  #problem: string | undefined;
  #loadedAtMs = Number.NEGATIVE_INFINITY;

  constructor(trust: ClassTrust, log: Logger) {
    this.#trust = trust;
    this.#log = log;
    this.#reader = new CredentialReader(() => this.#bundle, systemClock);
    this.#reload();
  }

  /**
   * The caller of an admitted call; undefined if it is anonymous. Throws {@link GrpcFailure}:
   * UNAUTHENTICATED, RULES_PENDING without a principal, FUNCTION_UNAVAILABLE without authorities.
   */
  admit(call: Pick<CallContext, "header">): Caller | undefined {
    if (performance.now() - this.#loadedAtMs >= RELOAD_MS) this.#reload();
    if (this.#problem !== undefined) {
      throw refusal("FUNCTION_UNAVAILABLE", "the function cannot verify credentials; see its log");
    }
    const said = this.#reader.read(call.header(CALLER_HEADER) ?? "");
    if (said === undefined || !isOwnCredential(said, this.#trust)) {
      const message = `the class has rules, and the call has no valid ${CALLER_HEADER} for it`;
      throw refusal("UNAUTHENTICATED", `${message}: call it through the gateway`);
    }
    const header = call.header(PRINCIPAL_HEADER);
    if (header === undefined)
      throw refusal("RULES_PENDING", NO_PRINCIPAL_MESSAGE, { lacksPrincipal: true });
    const parsed = parsePrincipal(header);
    if (parsed.kind === "invalid") throw refusal("UNAUTHENTICATED", parsed.problem);
    return parsed.principal && frozenCaller(parsed.principal);
  }

  #reload(): void {
    const { caFile } = this.#trust;
    this.#loadedAtMs = performance.now();
    try {
      const bundle = readFileSync(caFile);
      if (this.#problem === undefined && bundle.length > 0 && bundle.equals(this.#bundle)) return;
      if (parseAuthorities(bundle).length === 0) throw new Error("it holds no certificate");
      this.#bundle = bundle;
      this.#problem = undefined;
      this.#log.info("authorities loaded", { caFile });
    } catch (cause: unknown) {
      const error = errorMessage(cause);
      if (error !== this.#problem) {
        this.#log.error("authorities are unreadable, so all calls are refused", { caFile, error });
      }
      this.#bundle = NO_AUTHORITIES;
      this.#problem = error;
    }
  }
}

/**
 * Whether a credential is valid for this class. A gateway signs for all namespaces, so its
 * credential must name one. The name of a member's certificate already contains its namespace.
 */
function isOwnCredential(said: SaidCaller, trust: ClassTrust): boolean {
  const signers = said.signers.filter((name) => trust.signers.includes(name));
  if (said.cls === `${trust.namespace}/${trust.class}`) return signers.length > 0;
  return (
    said.cls === trust.class && signers.some((name) => namespaceOfMember(name) === trust.namespace)
  );
}

function refusal(reason: Reason, message: string, details?: FailureFields["details"]): GrpcFailure {
  return new GrpcFailure(REASON_ROWS[reason].code, reason, message, { details });
}
