// The functions of a generation as one member sees them. A member calls only the functions of its
// own site; a call of one that is disabled there goes to a site that runs it.
import type {
  CollectionFunction,
  CollectionMember,
  CollectionSpec,
} from "#api/gen/oaas-admin_pb.ts";
import { siteFunctionsOf } from "#api/workload/oaas/programs/odgm-sites.ts";

type SiteSpec = Pick<CollectionSpec, "sites" | "functions">;

/** The functions of one generation on one member. */
export class SiteFunctions {
  readonly #spec: SiteSpec;
  readonly #byName = new Map<string, CollectionFunction>();
  /** Names of the functions that some sites run and others do not. */
  readonly #partial = new Set<string>();

  constructor(spec: SiteSpec, ordinal: number) {
    this.#spec = spec;
    for (const fn of siteFunctionsOf(spec, ordinal)) this.#byName.set(fn.name, fn);
    for (const fn of spec.sites.flatMap(({ functions }) => functions)) {
      const runsIt = ({ name, disabled }: CollectionFunction): boolean =>
        name === fn.name && !disabled;
      if (fn.disabled || spec.sites.every(({ functions }) => functions.some(runsIt))) continue;
      this.#partial.add(fn.name);
      // The call is checked here, so it needs the binding, but never the URL of another site.
      const isOwn = this.#byName.get(fn.name)?.disabled === false;
      if (!isOwn) this.#byName.set(fn.name, { ...fn, url: "", standby: false, disabled: true });
    }
  }

  /** All bindings. */
  get all(): readonly CollectionFunction[] {
    return [...this.#byName.values()];
  }

  /** The binding with this name; for an empty name, the default function. */
  find(name: string): CollectionFunction | undefined {
    if (name !== "") return this.#byName.get(name);
    return this.all.find(({ defaultRoute }) => defaultRoute);
  }

  /** Whether some sites run the function and others do not. */
  isPartial(name: string): boolean {
    return this.#partial.has(name);
  }

  /** The members whose site runs the function, in the same order but with standby sites last. */
  runners(name: string, members: readonly CollectionMember[]): readonly CollectionMember[] {
    if (!this.isPartial(name)) return members;
    const bindingAt = ({ ordinal }: CollectionMember): CollectionFunction | undefined =>
      siteFunctionsOf(this.#spec, ordinal).find((fn) => fn.name === name);
    const running = members.filter((member) => bindingAt(member)?.disabled === false);
    const rankOf = (member: CollectionMember): number => Number(bindingAt(member)?.standby);
    return running.toSorted((a, b) => rankOf(a) - rankOf(b));
  }
}
