// A simulated target: it admits objects up to its capacity, and reports only when asked to.
import { OST_TARGET } from "#api/rawstor/v1alpha1/index.ts";
import type { KubeObject } from "#controllers/runtime/index.ts";
import type { FakeApiServer } from "#controllers/runtime/testing/index.ts";

/** The size of a copy's object, and the room that it reserves for snapshots. */
export interface SimObject {
  readonly sizeBytes: number;
  readonly reservedBytes: number;
}

/** One disk with its OstTarget. Its name is HOST-ANYTHING. */
export class Disk {
  readonly name: string;
  readonly capacityBytes: number;
  /** The objects by the id of their map. */
  readonly objects = new Map<string, SimObject>();
  isDown = false;
  readonly #server: FakeApiServer;
  #reported: { isDown: boolean; usedBytes: number; since: string } | undefined;

  constructor(server: FakeApiServer, name: string, capacityBytes: number) {
    this.#server = server;
    this.name = name;
    this.capacityBytes = capacityBytes;
    this.configure({});
  }

  get usedBytes(): number {
    return [...this.objects.values()].reduce((sum, one) => sum + bytesOf(one), 0);
  }

  /** Applies the OstTarget with these further fields. */
  configure(more: object): void {
    const spec = { nodeName: hostOf(this.name), path: "/disk", ...more };
    const head = { apiVersion: "rawstor.io/v1alpha1", kind: "OstTarget" };
    const target = { ...head, metadata: { name: this.name }, spec };
    this.#server.userApply(OST_TARGET, target as KubeObject);
  }

  /** Creates or enlarges an object. Returns the refusal in the words of a real target, if any. */
  store(id: string, object: SimObject): string | undefined {
    const known = this.objects.get(id);
    const moreBytes = bytesOf(object) - (known === undefined ? 0 : bytesOf(known));
    const freeBytes = this.capacityBytes - this.usedBytes;
    if (moreBytes > freeBytes) {
      const verb = known?.sizeBytes === object.sizeBytes ? "must be reserved" : "wanted";
      return `${this.name}: object ${id}: ${moreBytes} bytes ${verb}, ${freeBytes} are free`;
    }
    this.objects.set(id, object);
    return undefined;
  }

  report(nowMs: number): void {
    const { isDown, usedBytes, capacityBytes: totalBytes, name } = this;
    const last = this.#reported;
    if (last?.isDown === isDown && last.usedBytes === usedBytes) return;
    const lastTransitionTime = last?.isDown === isDown ? last.since : new Date(nowMs).toISOString();
    this.#reported = { isDown, usedBytes, since: lastTransitionTime };
    const ready = { type: "Ready", status: isDown ? "False" : "True", reason: "Observed" };
    const status = {
      address: `${name}:7777`,
      incarnation: name,
      capacity: { totalBytes, usedBytes, availableBytes: totalBytes - usedBytes },
      conditions: [{ ...ready, lastTransitionTime }],
    };
    this.#server.userPatch(OST_TARGET, { namespace: "", name }, { status }, "status", "ost");
  }
}

/** The node of a disk. */
export function hostOf(name: string): string {
  return name.replace(/-.*/, "");
}

/** The room that an object takes. */
export function bytesOf({ sizeBytes, reservedBytes }: SimObject): number {
  return sizeBytes + reservedBytes;
}
