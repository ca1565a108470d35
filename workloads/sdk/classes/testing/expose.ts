// Node cannot parse decorators, so unit tests apply them by hand, in TypeScript's experimental
// form.
import { method, type MethodOptions } from "../api/decorators.ts";

/** Puts `@method(options)` on these methods. */
export function expose(
  target: new () => object,
  methods: Readonly<Record<string, MethodOptions>>,
): void {
  const prototype = target.prototype as object;
  for (const [name, options] of Object.entries(methods)) {
    method(options)(prototype, name, Object.getOwnPropertyDescriptor(prototype, name));
  }
}
