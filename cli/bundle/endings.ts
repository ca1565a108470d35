// The files that a relative import may mean.

const IMPLIED_ENDINGS = [".ts", ".js", ".json", "/index.ts", "/index.js"];
const JSX_ENDINGS = [".tsx", ".jsx", "/index.tsx", "/index.jsx"];

/** The file extension may be omitted, and TypeScript lets "./a.js" refer to a.ts. */
export function candidatesOf(path: string): readonly string[] {
  if (/\.m?js$/.test(path)) return [path, path.replace(/js$/, "ts"), path.replace(/js$/, "tsx")];
  if (/\.(m?ts|[jt]sx|json)$/.test(path)) return [path];
  return [path, ...[...IMPLIED_ENDINGS, ...JSX_ENDINGS].map((ending) => path + ending)];
}
