// The types of environment variables that the gateway and odgm have in common.
import { parseHostPort, type HostPort } from "../../host-port.ts";

/** Reads variables, and collects their problems. An empty variable counts as unset. */
export class EnvReader {
  readonly problems: string[] = [];
  readonly #lookUp: (name: string) => string | undefined;
  readonly #prefix: string;

  /** Problems name each variable with `prefix` before it. */
  constructor(lookUp: (name: string) => string | undefined, prefix = "") {
    this.#lookUp = lookUp;
    this.#prefix = prefix;
  }

  text(name: string): string | undefined {
    const value = this.#lookUp(name);
    return value === "" ? undefined : value;
  }

  integer<Default extends number | undefined>(
    name: string,
    bounds: { min: number; max: number; otherwise: Default },
  ): number | Default {
    const text = this.text(name);
    if (text === undefined) return bounds.otherwise;
    const value = /^\d+$/.test(text) ? Number(text) : Number.NaN;
    if (value >= bounds.min && value <= bounds.max) return value;
    this.reject(name, text, `an integer from ${bounds.min} to ${bounds.max}`);
    return bounds.otherwise;
  }

  address(name: string): HostPort | undefined {
    const text = this.text(name);
    if (text === undefined) return undefined;
    const parsed = parseHostPort(text);
    if (parsed === undefined) this.reject(name, text, "HOST:PORT");
    return parsed;
  }

  /** Records that a variable has an invalid value. */
  reject(name: string, text: string, expected: string): void {
    this.problems.push(`${this.#prefix}${name}: "${text}" is not ${expected}`);
  }
}
