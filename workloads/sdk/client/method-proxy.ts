// A proxy that has a method of every name, for the client and for calls between classes.

/** Names that JavaScript looks up on any value; a proxy that had `then` would be awaited. */
const NO_METHODS: ReadonlySet<string> = new Set(["then", "toJSON"]);

/** Returns an object whose members `make` creates when they are read. */
export function methodsBy(make: (name: string) => unknown): object {
  return new Proxy(
    {},
    {
      get: (target, name): unknown =>
        typeof name === "symbol" || name in target || NO_METHODS.has(name)
          ? Reflect.get(target, name)
          : make(name),
    },
  );
}
