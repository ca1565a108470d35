/** The version of the programs. Images have no package.json, so a test keeps the two equal. */
export const VERSION = "0.4.0";
