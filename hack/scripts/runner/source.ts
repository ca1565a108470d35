// Finds the imports, exports and paths in a source file. Regular expressions suffice, because
// oxfmt gives all sources one form, and a parser would take ten times as long.

/** An `import`, `import()` or `export ... from` that exists at run time. */
export interface Import {
  readonly specifier: string;
  readonly isReexport: boolean;
  /**
   * Maps each name in this file to its name in the imported module. Absent if the whole module is
   * imported.
   */
  readonly names?: ReadonlyMap<string, string>;
}

/** The facts about a source file that the dependency graph needs. */
export interface Source {
  /** The file's imports of modules in this repository. */
  readonly imports: readonly Import[];
  /** The values that the file defines and exports. */
  readonly exports: ReadonlySet<string>;
  /** Strings that could be paths. */
  readonly paths: readonly string[];
  /** Whether the file loads or starts the TypeScript compiler, or a tool that is built on it. */
  readonly usesCompiler: boolean;
}

const IMPORT = /^(import|export)\s+(?:([^;"]*?)\s+from\s+)?"([^"\n]+)";/gm;
const LAZY_IMPORT = /\bimport\("([#.][^"\n]+)"\)/g;
const EXPORT = /^export (?:async |abstract )?(?:function\*?|const|let|class) (\w+)/gm;
/** One string, or several in a row as in `join(ROOT, "bin", "oaas.mjs")`. */
const PATH = /"[\w.#/-]+"(?:,\s*"[\w./-]+")*/g;
/** A constant that holds a path, and a template that begins with a constant. */
const CONSTANT = /^const (\w+) = "([\w./-]+)";/gm;
const TEMPLATE = /`\$\{(\w+)\}([\w./-]+)`/g;
/** A page whose commands are run by test/e2e/support/runbook.ts. */
const PAGE = /\bopen(Runbook|Guide)\(\s*"([\w-]+)"/g;
const COMPILER = /from "(typescript|typedoc|ts-json-schema-generator)";|\btsc"/;

/** Imports of types are left out: a change of types alone is the compiler's to check. */
export function parseSource(text: string): Source {
  const imports = [...text.matchAll(IMPORT)].flatMap(([, verb, clause = "", specifier = ""]) => {
    if (clause.startsWith("type ") || !/^[#.]/.test(specifier)) return [];
    const whole: Import = { specifier, isReexport: verb === "export" };
    return [clause.startsWith("{") ? { ...whole, names: parseNames(clause) } : whole];
  });
  const lazy = [...text.matchAll(LAZY_IMPORT)].map(([, specifier = ""]) => ({
    specifier,
    isReexport: false,
  }));
  const paths = (text.replace(IMPORT, "").replace(LAZY_IMPORT, "").match(PATH) ?? []).flatMap(
    (strings) => {
      const parts = strings.replace(/["\s]/g, "").split(",");
      return [parts.join("/"), ...parts.filter((part) => /\w[./]\w/.test(part))];
    },
  );
  const exports = new Set([...text.matchAll(EXPORT)].map(([, name = ""]) => name));
  return {
    imports: [...imports, ...lazy],
    exports,
    paths: [...paths.filter((path) => /\w/.test(path)), ...builtPaths(text)],
    usesCompiler: COMPILER.test(text),
  };
}

function builtPaths(text: string): readonly string[] {
  const constants = new Map([...text.matchAll(CONSTANT)].map(([, name, path]) => [name, path]));
  const templates = [...text.matchAll(TEMPLATE)].flatMap(([, name, rest = ""]) => {
    const start = constants.get(name);
    return start === undefined ? [] : [start + rest];
  });
  const pages = [...text.matchAll(PAGE)].map(
    ([, kind = "", name = ""]) => `docs/${kind.toLowerCase()}s/${name}.md`,
  );
  return [...templates, ...pages];
}

function parseNames(clause: string): ReadonlyMap<string, string> {
  const entries = clause.replace(/[{}]/g, "").split(",");
  const values = entries.map((one) => one.trim()).filter((one) => !/^(type |$)/.test(one));
  return new Map(
    values.map((value) => {
      const [original = "", alias = original] = value.split(" as ");
      return [alias, original];
    }),
  );
}
