// Chooses the source of a service: an installed program, or else one that can be made from a
// published package. It does no I/O, so that the choice can be tested for any machine.
import type { ServiceName } from "./model.ts";

/** Programs that decide the choice. */
export type Command = "go" | "apt-get" | "dpkg-deb" | "etcd" | "prometheus";

/** The facts about this machine that decide where a service comes from. */
export interface HostFacts {
  /** The commands that were found in PATH. */
  readonly commands: ReadonlySet<Command>;
  /** Services whose program lies in the caches folder already. */
  readonly cached: ReadonlySet<ServiceName>;
}

/** The source of a service's program. `unavailable` names the software to install. */
export type ServiceSource =
  | { readonly kind: "in-path"; readonly command: Command }
  | { readonly kind: "cached" }
  | { readonly kind: "go-module" }
  | { readonly kind: "debian-package" }
  | { readonly kind: "unavailable"; readonly message: string };

/** The best source of this service. */
export function chooseSource(name: ServiceName, host: HostFacts): ServiceSource {
  if (host.cached.has(name)) return { kind: "cached" };
  switch (name) {
    case "etcd":
      // An etcd in PATH may be a distribution's 3.4, which lacks what the cluster relies on.
      if (host.commands.has("go")) return { kind: "go-module" };
      return unavailable("etcd needs Go to build it");
    case "prometheus":
      if (host.commands.has("prometheus")) return { kind: "in-path", command: "prometheus" };
      if (host.commands.has("apt-get") && host.commands.has("dpkg-deb")) {
        return { kind: "debian-package" };
      }
      return unavailable("Prometheus needs a `prometheus` in PATH, or Debian's packages");
  }
}

function unavailable(message: string): ServiceSource {
  return { kind: "unavailable", message };
}
