// Which files a file uses at run time: the modules that it imports, and the programs and data that
// it names by path. A name that is imported through an `index.ts` leads to the file that defines
// it, not to everything that the index exports. A kustomization uses what it renders.
import { posix } from "node:path";

import { withoutComments } from "./comments.ts";
import { parseSource, type Import, type Source } from "./source.ts";
import { isWithin, type Tree } from "./tree.ts";

const CODE = /\.(tsx?|mjs)$/;
/** Documentation and unit tests do not count as part of a folder, except the tests of examples. */
const NOT_SHIPPED = /\.md$|^(?!examples\/).*\.test\.ts$|\/(testing|testdata)\//;

const KUSTOMIZATION = "kustomization.yaml";

/** The folders of the programs that have an image for clusters. */
const PROGRAMS = [
  ...["csi-driver", "gateway", "mds", "odgm", "ost", "runner", "s3"].map(
    (name) => `workloads/${name}`,
  ),
  ...["operators/oaas", "operators/rawstor", "workloads/sdk/samples"],
];

/** Files that start or bundle programs by a computed path, which the patterns cannot see. */
export const COMPUTED_USES: Readonly<Record<string, readonly string[]>> = {
  "bin/start.mjs": ["cli/main.ts"],
  "test/integration/scripts/convert.test.ts": ["hack/convert/main.ts"],
  "test/integration/scripts/convert-etcd.test.ts": ["hack/convert/main.ts", "crds"],
  "test/integration/scripts/workload.test.ts": ["hack/bootstrap.mjs", "hack/scripts/workload.ts"],
  "test/guides/examples/project.ts": [
    "examples",
    "workloads/sdk/client",
    "workloads/sdk/react",
    "workloads/sdk/ai",
  ],
  "test/integration/images/help.test.ts": [...PROGRAMS, "cli/embedded"],
  "test/integration/images/push.test.ts": PROGRAMS,
  "test/integration/test-platform/platform.test.ts": ["cli/embedded", "crds"],
  "hack/scripts/embedded/launch.ts": ["examples/shop"],
  "test/integration/volumes/claims.test.ts": ["config", "crds"],
  "test/e2e/support/model/probe-image.ts": ["test/e2e/support/model/probe"],
  "test/e2e/support/sites/scenario.ts": ["docs/runbooks/lost-hub.md", "docs/runbooks/lost-site.md"],
  "test/e2e/support/sites/join.ts": ["bin/oaas.mjs"],
  "test/e2e/s3.test.ts": ["config/overlays/local-s3"],
  "test/e2e/s3-recovery.test.ts": ["config/overlays/local-s3"],
  "hack/scripts/deploy/deploy.ts": ["config/overlays/local"],
  "hack/scripts/start/start-cluster.ts": ["config/overlays/local-s3", "config/samples"],
  "hack/scripts/down.ts": ["config/samples"],
  "hack/release/config.ts": ["config", "crds"],
  "hack/console/build.ts": ["console"],
  "test/guides/first-operator.test.ts": ["hack/package/main.ts"],
  "hack/package/framework.ts": [
    ...["controllers/runtime", "controllers/runtime/testing/index.ts"],
    ...["hack/gen/crd-main.ts", "hack/operator"],
  ],
  "hack/package/main.ts": [
    ...["bin", "cli", "workloads/sdk/classes", "hack/gen/crd-main.ts", "hack/operator"],
    "workloads/sdk/functions.ts",
    ...["workloads/sdk/ai", "workloads/sdk/react", "workloads/sdk/zenoh"],
    ...["controllers/runtime", "controllers/runtime/testing/index.ts", "controllers/compat"],
  ],
  "test/conformance/gateway/support/process.ts": [
    "workloads/gateway/main.ts",
    "workloads/odgm/main.ts",
  ],
};

/** Strings in a file that look like paths of this tree, but do not stand for all that is there. */
export const FALSE_PATHS: Readonly<Record<string, readonly string[]>> = {
  // These belong to another release, to Knative and to a container.
  "test/support/release-at.ts": ["hack/bootstrap.mjs", "hack/images/main.ts"],
  "hack/cluster/build/knative.ts": ["config"],
  "test/e2e/support/locked-down/nginx.ts": ["config"],
  // Their callers choose the images, the overlay and the samples.
  "hack/images/discover.ts": ["operators", "workloads", "cli"],
  "hack/scripts/deploy/deploy.ts": ["config/overlays", "config/samples"],
};

/** The direct dependencies of a file. */
interface Uses {
  readonly files: readonly string[];
  /** Those of `files` that it names by path, and so may read as text. */
  readonly named: readonly string[];
  /** Files that only re-export a used name. Their own change counts; their other imports do not. */
  readonly indexes: readonly string[];
}

/** Reads each file at most once, and only when a search reaches it. */
export class Graph {
  readonly #tree: Tree;
  readonly #present: ReadonlySet<string>;
  readonly #known: ReadonlySet<string>;
  /** Every file at any depth below a folder. */
  readonly #folders = new Map<string, string[]>();
  readonly #uses = new Map<string, Uses>();
  readonly #sources = new Map<string, Source>();

  /** `changed` may name deleted files, which still count as part of their folder. */
  constructor(tree: Tree, changed: readonly string[] = []) {
    this.#tree = tree;
    this.#present = new Set(tree.files);
    this.#known = new Set([...tree.files, ...changed]);
    for (const file of this.#known) {
      for (let folder = posix.dirname(file); folder !== "."; folder = posix.dirname(folder)) {
        const files = this.#folders.get(folder) ?? [];
        files.push(file);
        this.#folders.set(folder, files);
      }
    }
  }

  /**
   * Returns these files and folders with all their dependencies. `follows` filters the added files.
   */
  reach(places: readonly string[], follows: (file: string) => boolean = () => true): Set<string> {
    const reached = new Set(places.flatMap((place) => this.#expand(place)));
    const indexes = new Set<string>();
    // The loop also visits the files that it adds.
    for (const file of reached) {
      const uses = this.uses(file);
      for (const used of uses.files) if (follows(used)) reached.add(used);
      for (const index of uses.indexes) if (follows(index)) indexes.add(index);
    }
    return new Set([...reached, ...indexes]);
  }

  uses(file: string): Uses {
    const uses = this.#uses.get(file) ?? this.#findUses(file);
    this.#uses.set(file, uses);
    return uses;
  }

  /** The strings in a source file that could be paths or names of programs. */
  names(file: string): readonly string[] {
    return this.#source(file).paths;
  }

  /** Whether the file compiles or documents sources, so that their comments matter. */
  readsSources(file: string): boolean {
    return this.#source(file).usesCompiler;
  }

  #findUses(file: string): Uses {
    if (posix.basename(file) === KUSTOMIZATION) {
      return { files: this.#resourcesOf(file), named: [], indexes: [] };
    }
    const { imports, paths } = this.#source(file);
    const named = paths
      .flatMap((path) => this.#resolvePath(file, path))
      .filter((one) => !isWithin(one, FALSE_PATHS[file] ?? []));
    const chains = imports.flatMap((one) => this.#chainsOf(file, one));
    const files = [
      ...chains.flatMap((chain) => chain.slice(-1)),
      ...named,
      ...(COMPUTED_USES[file] ?? []).flatMap((place) => this.#expand(place)),
    ];
    const indexes = chains.flatMap((chain) => chain.slice(0, -1));
    return { files: [...new Set(files)], named, indexes: [...new Set(indexes)] };
  }

  /** The files and other kustomizations that a kustomization names, under whichever key. */
  #resourcesOf(file: string): readonly string[] {
    const text = withoutComments(file, this.#tree.read(file)).toString();
    const paths = (text.match(/[\w./-]+/g) ?? []).map((word) => resolveImport(file, word));
    return paths
      .flatMap((path) => [path, posix.join(path, KUSTOMIZATION)])
      .filter((path) => this.#known.has(path));
  }

  /** One chain for each imported name. A name that cannot be traced uses the whole module. */
  #chainsOf(file: string, { specifier, names }: Import): readonly (readonly string[])[] {
    const target = resolveImport(file, specifier);
    if (names === undefined) return [[target]];
    return [...names.values()].map((name) => this.#trace(target, name) ?? [target]);
  }

  /** The files that re-export the name, and last the one that defines it. */
  #trace(file: string, name: string): readonly string[] | undefined {
    const { imports, exports } = this.#source(file);
    if (exports.has(name)) return [file];
    for (const { specifier, isReexport, names } of imports) {
      const original = names === undefined ? name : names.get(name);
      if (!isReexport || original === undefined) continue;
      const chain = this.#trace(resolveImport(file, specifier), original);
      if (chain !== undefined) return [file, ...chain];
    }
    return undefined;
  }

  #source(file: string): Source {
    const known = this.#sources.get(file);
    if (known !== undefined) return known;
    const isCode = CODE.test(file) && this.#present.has(file);
    const source = parseSource(isCode ? this.#tree.read(file).toString() : "");
    this.#sources.set(file, source);
    return source;
  }

  #expand(place: string): readonly string[] {
    if (this.#known.has(place)) return [place];
    return (this.#folders.get(place) ?? []).filter((file) => !NOT_SHIPPED.test(file));
  }

  /**
   * A path is tried beside the file and below the root. A false match only selects an extra suite.
   */
  #resolvePath(file: string, name: string): readonly string[] {
    const isProduct = !/^(test|hack)\//.test(file);
    // The product names pages in its messages, and reads none.
    if (isProduct && name.startsWith("docs/")) return [];
    return [resolveImport(file, name), posix.normalize(name)].flatMap((path) => {
      if (this.#known.has(path)) return [path];
      // The command oaas names its programs without an extension, which differs in the package.
      if (path.endsWith("/main") && this.#known.has(`${path}.ts`)) return [`${path}.ts`];
      // A folder that a test or tool names counts as its data files: manifests, archives, Go
      // sources.
      if (isProduct) return [];
      const files = this.#folders.get(path.replace(/\/$/, "")) ?? [];
      return files.filter((one) => !CODE.test(one) && !one.endsWith(".md"));
    });
  }
}

function resolveImport(file: string, specifier: string): string {
  if (specifier.startsWith("#")) return specifier.slice(1);
  return posix.join(posix.dirname(file), specifier);
}
