type Headers = Readonly<Record<string, string>>;

/**
 * One key-value entry (list member) of the W3C header tracestate, which functions forward with
 * every call that they make.
 */
export class TraceMember {
  readonly #name: string;
  readonly #pattern: RegExp;

  /** `value` is a regular expression, without groups, that matches the entry's values. */
  constructor(name: string, value: string) {
    this.#name = name;
    this.#pattern = new RegExp(`(?:^|,)\\s*${name}=(${value})\\s*(?=,|$)`);
  }

  /** Returns the member's value in the tracestate header; undefined if it is absent. */
  read(headers: Headers): string | undefined {
    const state = headers["tracestate"];
    return state?.includes(this.#name) === true ? this.#pattern.exec(state)?.[1] : undefined;
  }

  /** Returns the headers with this value as the first member of tracestate. */
  write(headers: Headers, value: string): Headers {
    const others = this.#others(headers);
    const member = `${this.#name}=${value}`;
    return { ...headers, tracestate: others === "" ? member : `${member},${others}` };
  }

  /** Returns the headers without this member of tracestate. */
  remove(headers: Headers): Headers {
    if (headers["tracestate"] === undefined) return headers;
    const { tracestate: _, ...rest } = headers;
    const others = this.#others(headers);
    return others === "" ? rest : { ...rest, tracestate: others };
  }

  #others(headers: Headers): string {
    const state = headers["tracestate"] ?? "";
    const others = state.includes(this.#name) ? state.replace(this.#pattern, "") : state;
    const rest = others.trimStart();
    return rest.startsWith(",") ? rest.slice(1) : others;
  }
}
