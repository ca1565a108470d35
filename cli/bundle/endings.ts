// The files that a relative import may mean, in the order in which esbuild tries them.

const IMPLIED_ENDINGS = [".ts", ".js", ".json", "/index.ts", "/index.js"];

/** The file extension may be omitted, and TypeScript lets "./a.js" refer to a.ts. */
export function candidatesOf(path: string): readonly string[] {
  if (/\.m?js$/.test(path)) return [path, path.replace(/js$/, "ts")];
  if (/\.(m?ts|json)$/.test(path)) return [path];
  return [path, ...IMPLIED_ENDINGS.map((ending) => path + ending)];
}
