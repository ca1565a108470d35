/**
 * The environment of a program under test. It has none of the shell's settings, but keeps Node's
 * compile cache, which halves the CPU time of a start.
 */
export const PROGRAM_ENV: Readonly<NodeJS.ProcessEnv> = {
  PATH: process.env["PATH"],
  NODE_COMPILE_CACHE: process.env["NODE_COMPILE_CACHE"],
};
