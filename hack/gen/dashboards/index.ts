import { readdir } from "node:fs/promises";
import { join } from "node:path";

import { repositoryRoot, settle, type Generator } from "../generator.ts";
import { grafanaJson } from "./model.ts";
import { DASHBOARDS } from "./pages.ts";

const FOLDER = "config/monitoring/dashboards";

/**
 * Writes the dashboards of config/monitoring.
 */
export const dashboards: Generator = {
  name: "dashboards",
  describe: `hack/gen/dashboards/pages.ts -> ${FOLDER}/`,
  async run({ check }) {
    const files = Object.entries(DASHBOARDS).map(([name, dashboard]) => {
      const content = `${JSON.stringify(grafanaJson(dashboard), undefined, 2)}\n`;
      return { path: `${FOLDER}/${name}.json`, content };
    });
    const present = await readdir(join(repositoryRoot, FOLDER));
    return settle(
      files,
      present.map((name) => `${FOLDER}/${name}`),
      check,
    );
  },
};
