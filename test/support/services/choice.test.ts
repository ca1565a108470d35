import { describe, expect, it } from "@jest/globals";

import { chooseSource, type Command, type HostFacts } from "./choice.ts";
import type { ServiceName } from "./model.ts";

function host(options: {
  commands?: readonly Command[];
  cached?: readonly ServiceName[];
}): HostFacts {
  return {
    commands: new Set(options.commands),
    cached: new Set(options.cached),
  };
}

const NAMES: readonly ServiceName[] = ["etcd", "prometheus"];

describe("chooseSource", () => {
  it.each(NAMES)("prefers the cached %s", (name) => {
    const all = host({ cached: NAMES, commands: ["go", "prometheus"] });
    expect(chooseSource(name, all)).toEqual({ kind: "cached" });
  });

  it.each([
    { name: "etcd", commands: ["go"], want: { kind: "go-module" } },
    { name: "prometheus", commands: ["apt-get", "dpkg-deb"], want: { kind: "debian-package" } },
    {
      name: "prometheus",
      commands: ["apt-get", "dpkg-deb", "prometheus"],
      want: { kind: "in-path", command: "prometheus" },
    },
  ] as const)("$name with $commands: $want.kind", ({ name, commands, want }) => {
    expect(chooseSource(name, host({ commands }))).toEqual(want);
  });

  it("does not take an etcd of unknown version from PATH", () => {
    expect(chooseSource("etcd", host({ commands: ["etcd"] }))).toMatchObject({
      kind: "unavailable",
    });
  });

  it.each(NAMES)("says what %s needs on a machine with nothing", (name) => {
    expect(chooseSource(name, host({}))).toEqual({
      kind: "unavailable",
      message: expect.stringContaining(name === "etcd" ? "Go" : "PATH"),
    });
  });
});
