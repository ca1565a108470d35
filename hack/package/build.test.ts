import { describe, expect, it } from "@jest/globals";

import { packedManifest, PackageError, unreachedDeclarations } from "./build.ts";
import { PLATFORM } from "./platform.ts";

const ROOT_MANIFEST = {
  version: "1.2.3",
  license: "Apache-2.0",
  engines: { node: ">=20" },
  exports: { "./runtime": "./controllers/runtime/index.ts" },
  dependencies: { undici: "8.0.0", "@scope/thing": "1.0.0", unused: "9.9.9" },
  devDependencies: { "kubernetes-types": "1.30.0", jest: "30.0.0", testcontainers: "12.0.0" },
};

describe("the manifest of the package", () => {
  it("leads entries and imports between units to JavaScript and declarations", () => {
    const packed = packedManifest(ROOT_MANIFEST, [], PLATFORM);
    expect(packed).toMatchObject({
      version: "1.2.3",
      exports: {
        "./runtime": {
          types: "./controllers/runtime/index.d.ts",
          default: "./controllers/runtime/index.js",
        },
      },
      imports: { "#api/*.ts": "./api/*.js" },
    });
  });

  it("depends on what is imported, in our versions, and on nothing else", () => {
    const specifiers = [
      ...["undici", "undici/lib/dispatcher/agent.js", "@scope/thing/deep", "node:fs"],
      ...["./near.js", "#api/meta/index.ts", "kubernetes-types/core/v1.js"],
    ];
    expect(packedManifest(ROOT_MANIFEST, specifiers, PLATFORM)).toMatchObject({
      dependencies: { "@scope/thing": "1.0.0", "kubernetes-types": "1.30.0", undici: "8.0.0" },
    });
    const { dependencies } = packedManifest(ROOT_MANIFEST, specifiers, PLATFORM) as {
      readonly dependencies: object;
    };
    expect(Object.keys(dependencies)).toHaveLength(3);
  });

  it("leaves the installation of testcontainers to the user", () => {
    const packed = packedManifest(ROOT_MANIFEST, ["testcontainers"], PLATFORM);
    expect(packed).toHaveProperty("dependencies", {});
    expect(packed).toMatchObject({
      peerDependencies: { testcontainers: "^12.0.0" },
      peerDependenciesMeta: { testcontainers: { optional: true } },
    });
  });

  it("is refused if an import is no dependency of ours", () => {
    expect(() => packedManifest(ROOT_MANIFEST, ["left-pad"], PLATFORM)).toThrow(
      new PackageError("left-pad is imported, but no dependency"),
    );
  });
});

it("leaves out the declarations that only an implementation imports", () => {
  const files = new Map([
    ["sdk/index.d.ts", 'export * as a from "./a.ts";'],
    ["sdk/index.js", 'import "./inner.js";'],
    ["sdk/a.d.ts", 'export declare const a: import("#api/b.ts").B;'],
    ["api/b.d.ts", 'import "../sdk/a.js";'],
    ["sdk/inner.d.ts", 'import "./a.ts";'],
  ]);
  expect(unreachedDeclarations(files, ["sdk/index.ts"])).toEqual(["sdk/inner.d.ts"]);
});
