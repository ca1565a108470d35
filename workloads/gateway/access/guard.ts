// The one place that decides whether a call may proceed: it identifies the caller, evaluates the
// rule, applies the rate limit and writes the audit log. It sees a class only as a `ClassPolicy`.
import type { Logger } from "#api/base/index.ts";
import { Method } from "#api/gen/oaas-stream_pb.ts";
import { parseId } from "#api/workload/oaas/classes/object-ids.ts";
import { ANONYMOUS } from "#api/workload/oaas/access/principal.ts";
import { REASON_ROWS, type Reason } from "#api/workload/reasons.ts";
import { packageOf } from "#workloads/core/grid/call-metadata/index.ts";
import type { CallFault } from "#workloads/core/net/rest/index.ts";

import type { TokenVerifier } from "../identity/tokens.ts";
import type { ClassRoute } from "../routing/class-route.ts";
import { Audit, type AuditedCall } from "./audit.ts";
import type { Authenticated, Identity, Presented } from "./authenticate.ts";
import { authenticate, isFromPackage } from "./authenticate.ts";
import { networkOf, TrustedProxies } from "./client-address.ts";
import { isInspection, isInvocation, METHOD_RULES } from "./operations.ts";
import type { Pass } from "./pass.ts";
import type { ClassPolicy, ClassRules } from "./policy.ts";
import { RateLimits } from "./rate-limits.ts";
import { viewOf, type ClassView } from "./visibility.ts";

/** The operation that a client requests on a class. */
export interface Intent {
  readonly method: Method;
  /** The object id as the request gives it; empty if it names none. */
  readonly object: string;
  /** The function as the request names it. Empty for raw state and for the default function. */
  readonly fn: string;
  /** The id of a stored call, for the audit log. */
  readonly storedCall?: string | undefined;
  /**
   * True when a running watch is checked again. That uses no rate-limit token, and only a refusal
   * is audited.
   */
  readonly isRecheck?: boolean;
}

/** The credentials and the source address of a request. */
export interface Origin extends Presented {
  /** The IP address of the connection's other end; empty if it is unknown. */
  readonly peerAddress: string;
}

/** The guard's decision. `open`: the class has no rules, or does not exist. */
export type Admission =
  | { readonly kind: "open" }
  | Pass
  | { readonly kind: "refused"; readonly fault: CallFault };

type Refusal = Extract<Admission, { kind: "refused" }>;

/** The dependencies of the guard. */
export interface GuardOptions {
  readonly log: Logger;
  /** Verifies tokens. Without it, only API keys and classes are identified. */
  readonly tokens?: TokenVerifier | undefined;
  /** Replaces the identification of callers. Only `oaas dev` sets it. */
  readonly authenticate?: typeof authenticate;
  /** The id of a caller who sees the texts of system errors. Only `oaas dev` sets it. */
  readonly developerId?: string | undefined;
  /** The trusted proxies. Without them, X-Forwarded-For is ignored. */
  readonly proxies?: TrustedProxies;
  /** Called for every refusal. */
  readonly onRefusal?: (policy: ClassPolicy, reason: Reason) => void;
}

/** A prime, so that neighbouring addresses get different names. */
const CLIENT_NAMES = 65_521;
const OPEN: Admission = { kind: "open" };

/** Admits or refuses the calls of one gateway. */
export class Guard {
  readonly audit: Audit;
  readonly #options: GuardOptions;
  readonly #proxies: TrustedProxies;
  readonly #limitsByCaller = new RateLimits();
  /**
   * These buckets are separate, so that calls from many addresses cannot evict the buckets of
   * identified callers.
   */
  readonly #limitsByAddress = new RateLimits();

  constructor(options: GuardOptions) {
    this.#options = options;
    this.#proxies = options.proxies ?? new TrustedProxies([]);
    this.audit = new Audit(options.log, options.developerId);
  }

  /** Decides on one call. Synchronous unless a token's signature must be checked. */
  admit(
    policy: ClassPolicy | undefined,
    intent: Intent,
    presented: Origin,
  ): Admission | Promise<Admission> {
    if (policy === undefined) return OPEN;
    const { rules } = policy;
    const { isRecheck = false } = intent;
    if (rules === undefined) {
      if (isRecheck) return OPEN;
      if (policy.rateLimit === undefined || isFromPackage(policy, presented.caller)) return OPEN;
      const address = this.#addressOf(presented);
      return this.#overLimit({ ...intent, policy, callerId: "", address }) ?? OPEN;
    }
    const decide = (who: Authenticated): Admission => {
      const { method, object, storedCall } = intent;
      const fn = intent.fn === "" && isInvocation(method) ? policy.defaultFunction : intent.fn;
      const callerId = who.kind === "refused" ? "" : (who.principal?.id ?? "");
      const address = this.#addressOf(presented);
      const call = { policy, method, object, fn, storedCall, callerId, address };
      if (who.kind === "refused") return this.#refuse(call, who.reason, who.message);
      if (who.kind !== "inside") return this.#admitOutside(rules, call, who, isRecheck);
      if (rules.auditAll && !isRecheck) this.audit.allowed(call, presented.caller?.cls);
      return { kind: "passed", policy, header: who.header };
    };
    const who = (this.#options.authenticate ?? authenticate)(
      policy,
      presented,
      this.#options.tokens,
    );
    return "then" in who ? who.then(decide) : decide(who);
  }

  /**
   * Decides which parts of a package's classes the reader of its OpenAPI document may see. Refuses
   * a reader who may see none. The rate limit and the audit log count the document as one call.
   */
  async admitReader(
    classes: readonly [ClassRoute, ...ClassRoute[]],
    presented: Origin,
  ): Promise<Refusal | { readonly kind: "shown"; readonly views: readonly ClassView[] }> {
    const { authenticate: identify = authenticate, tokens } = this.#options;
    const views: ClassView[] = [];
    const [policy] = classes;
    const call = {
      policy,
      method: Method.UNSPECIFIED,
      object: "",
      fn: "openapi.json",
      callerId: "",
      address: this.#addressOf(presented),
    };
    for (const route of classes) {
      const who = route.rules && (await identify(route, presented, tokens));
      if (who?.kind === "refused") return this.#refuse(call, who.reason, who.message);
      call.callerId = who?.principal?.id ?? call.callerId;
      const view = viewOf(route, who?.principal);
      if (view !== undefined) views.push(view);
    }
    if (views.length === 0) {
      const { callerId } = call;
      const whom = callerId === "" ? "an anonymous caller" : `caller "${callerId}"`;
      const message = `no rule of package "${packageOf(policy.cls)}" lets ${whom} read or call`;
      return this.#refuse(call, callerId === "" ? "UNAUTHENTICATED" : "ACCESS_DENIED", message);
    }
    const limited = this.#overLimit(call);
    if (limited !== undefined) return limited;
    if (policy.rules?.auditAll === true) this.audit.allowed(call, undefined);
    return { kind: "shown", views };
  }

  #admitOutside(
    rules: ClassRules,
    named: AuditedCall,
    who: Identity,
    isRecheck: boolean,
  ): Admission {
    const { policy, method, fn, callerId, address } = named;
    const id = named.object === "" ? undefined : parseId(policy.objectIds, named.object);
    // Not audited: runners send an invalid id to learn whether the target of a send exists.
    if (id?.kind === "invalid") return refusal("INVALID_OBJECT_ID", id.message);
    const object = id?.id ?? "";
    const call = object === named.object ? named : { ...named, object };
    const rule = METHOD_RULES[method] ?? "never";
    if (rule === "never" || rule === "public") {
      return this.#refuse(call, "ACCESS_DENIED", "no rule of a class admits this operation");
    }
    const facts = {
      caller: who.principal,
      object: { id: object, namespace: policy.namespace },
      request: { function: fn },
    };
    const own = rule === "call" ? rules.functions.get(fn) : undefined;
    const ofAnyObject = { ...facts, object: { namespace: policy.namespace } };
    // The right to one object is not enough to resume a class. Nor is it for an erasure, which
    // fires no trigger, deletes blobs and outlasts restores.
    const classWide: readonly Method[] = [Method.RESUME_CALLS, Method.ERASE, Method.RELEASE];
    const isOfClass = classWide.includes(method);
    const problem = (own ?? rules[rule])(isOfClass ? ofAnyObject : facts);
    if (problem !== undefined) {
      const name = own === undefined ? `allow.${rule}` : `allow of function "${fn}"`;
      const whom = callerId === "" ? "an anonymous caller" : `caller "${callerId}"`;
      const message = `${name} of class "${policy.cls}" refuses ${whom}: ${problem}`;
      return this.#refuse(call, callerId === "" ? "UNAUTHENTICATED" : "ACCESS_DENIED", message);
    }
    // Only admitted calls take a token, so refused ones cannot drain a shared bucket.
    const limited = isRecheck ? undefined : this.#overLimit(call);
    if (limited !== undefined) return limited;
    if ((rules.auditAll || rule === "write") && !isRecheck) this.audit.allowed(call, undefined);
    const maySeeState = method !== Method.MERGE || rules.read(facts) === undefined;
    const maySeeCallValues = isInspection(method) ? mayReadAndWrite(rules, facts) : undefined;
    const mayQuery = method === Method.LIST_OBJECTS && rules.read(ofAnyObject) === undefined;
    const { expiresAtMs = Infinity } = who;
    const isClass = who.kind === "class";
    return {
      kind: "passed",
      policy,
      // Access to raw state runs no function, so its frames need not carry the claims.
      header: rule === "call" ? who.header : ANONYMOUS,
      outside: {
        callerId,
        address,
        isClass,
        isNeighbour: isClass && who.principal?.namespace === policy.namespace,
        rule,
        object,
        fn,
        maySeeState,
        maySeeCallValues,
        mayQuery,
        expiresAtMs,
      },
    };
  }

  /**
   * A short name for the client at this address. Many addresses have the same name, and then share
   * their turns.
   */
  clientOf(peerAddress: string, forwardedFor: string | undefined): string {
    const network = networkOf(this.#proxies.clientOf(peerAddress, forwardedFor));
    let hash = 0;
    for (let at = 0; at < network.length; at += 1) {
      hash = (hash * 263 + network.charCodeAt(at)) % CLIENT_NAMES;
    }
    return String(hash);
  }

  #addressOf({ peerAddress, header }: Origin): string {
    return this.#proxies.clientOf(peerAddress, header("x-forwarded-for"));
  }

  /**
   * Takes a token from the bucket of the caller, or of an anonymous caller's address. Returns the
   * refusal if the bucket is empty.
   */
  #overLimit(call: AuditedCall): Refusal | undefined {
    const { rateLimit, namespace, cls } = call.policy;
    if (rateLimit === undefined) return undefined;
    const name = packageOf(cls);
    const isAnonymous = call.callerId === "";
    const limits = isAnonymous ? this.#limitsByAddress : this.#limitsByCaller;
    const key = `${namespace}/${name} ${isAnonymous ? networkOf(call.address) : call.callerId}`;
    if (limits.take(key, rateLimit, performance.now())) return undefined;
    const limit = `${rateLimit.perSecond} calls per second, ${rateLimit.burst} at once`;
    return this.#refuse(call, "RATE_LIMITED", `rateLimit of package "${name}" allows ${limit}`);
  }

  #refuse(call: AuditedCall, reason: Reason, message: string): Refusal {
    const refused = refusal(reason, message);
    this.audit.refused(call, refused.fault);
    this.#options.onRefusal?.(call.policy, reason);
    return refused;
  }
}

/** A listing of a class has calls of many objects, so the rules are evaluated for each. */
function mayReadAndWrite(rules: ClassRules, facts: Parameters<ClassRules["read"]>[0]) {
  return (id: string): boolean => {
    const ofObject = { ...facts, object: { ...facts.object, id } };
    return rules.write(ofObject) === undefined && rules.read(ofObject) === undefined;
  };
}

function refusal(reason: Reason, message: string): Refusal {
  return { kind: "refused", fault: { code: REASON_ROWS[reason].code, reason, message } };
}
