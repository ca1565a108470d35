/** Under `npm run mutants`, the programs load the mutant too. */
const MUTANT: Readonly<NodeJS.ProcessEnv> =
  process.env["OAAS_MUTANT"] === undefined
    ? {}
    : {
        OAAS_MUTANT: process.env["OAAS_MUTANT"],
        NODE_OPTIONS: `--import=${new URL("../../hack/mutants/hook.mjs", import.meta.url).href}`,
      };

/**
 * The environment of a program under test. It has none of the shell's settings, but keeps Node's
 * compile cache, which halves the CPU time of a start.
 */
export const PROGRAM_ENV: Readonly<NodeJS.ProcessEnv> = {
  PATH: process.env["PATH"],
  NODE_COMPILE_CACHE: process.env["NODE_COMPILE_CACHE"],
  ...MUTANT,
};
