import type { KindId } from "#api/meta/index.ts";

import { admit } from "../webhooks/admit.ts";
import type { Admission, Step, Webhook } from "../webhooks/define.ts";
import { admissionsOf, resourceOf, STEPS } from "../webhooks/define.ts";
import { hasExemptNamespaces, webhookNameOf } from "../webhooks/manifests.ts";
import type { Stored } from "./fake-storage.ts";
import { FakeVersions } from "./fake-versions.ts";
import { frozen } from "./json.ts";
import { StatusError } from "./status-error.ts";

/** The error of a write that a webhook refused, or on which one failed. */
export class WebhookRefusal extends StatusError {}

interface Request {
  readonly kind: KindId;
  readonly subresource: string;
  readonly manager: string;
}

/**
 * Runs an operator's webhook functions on the fake server's writes, with the field manager as the
 * user. Unlike a real server, it refuses an object that a conversion would damage.
 */
export class FakeWebhooks {
  readonly versions: FakeVersions;
  /** Called when a function throws, or a conversion loses data. */
  onBug: (message: string) => void = () => undefined;
  readonly #steps: readonly (readonly [Step, Admission])[];

  constructor(kinds: readonly KindId[] = [], webhooks: readonly Webhook[] = []) {
    this.versions = new FakeVersions(kinds, webhooks);
    this.#steps = STEPS.flatMap((step) =>
      admissionsOf(webhooks, step).map((one) => [step, one] as const),
    );
  }

  /** Returns the state to store; no manager owns its defaults. Throws {@link WebhookRefusal}. */
  review(request: Request, next: Stored, live: Stored | undefined): Stored {
    const { kind, subresource, manager } = request;
    let { object } = next;
    this.#checkConversions(kind, object);
    for (const [step, admission] of subresource === "" ? this.#steps : []) {
      if (resourceOf(admission.kind) !== resourceOf(kind) || isExempt(kind, next)) continue;
      const { denial, object: result } = admit(
        admission,
        step,
        this.versions.objectAs(admission.kind, object),
        {
          old: live && this.versions.objectAs(admission.kind, live.object),
          user: { name: manager, groups: [] },
        },
      );
      if (denial !== undefined) {
        if (denial.code === 500) this.onBug(denial.message);
        const message = `admission webhook "${webhookNameOf(step, admission.kind)}" denied the request: ${denial.message}`;
        throw new WebhookRefusal(denial.code, denial.reason, message, denial.details);
      }
      if (step === "validate") continue;
      const defaulted = frozen(result) as Stored["object"];
      this.#checkConversions(admission.kind, defaulted);
      object = this.versions.objectAs(kind, defaulted);
    }
    return object === next.object ? next : { ...next, object };
  }

  #checkConversions(kind: KindId, object: Stored["object"]): void {
    const fault = this.versions.faultOf(kind, object);
    if (fault === undefined) return;
    this.onBug(fault);
    throw new WebhookRefusal(500, "InternalError", fault);
  }
}

function isExempt(kind: KindId, { object: { metadata } }: Stored): boolean {
  const namespace = kind.kind === "Namespace" ? metadata.name : metadata.namespace;
  return hasExemptNamespaces(kind) && namespace === "kube-system";
}
