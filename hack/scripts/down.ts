// `npm run down`: removes everything that `npm start` made and nothing else.
import { Command, Option } from "commander";
import { errorMessage } from "#api/base/index.ts";
import { chooseEngine, localClusters, type Cluster } from "#hack/cluster/index.ts";
import { withClusterOptions, type ClusterOptions } from "#hack/cluster/options.ts";
import { engineObstacle } from "./deploy/cluster-obstacle.ts";
import { readSample, renderSystem, SAMPLES } from "./deploy/deploy.ts";
import { embeddedNames, removeEmbedded } from "./embedded/control.ts";

interface DownOptions extends ClusterOptions {
  readonly all?: boolean;
  readonly embedded?: boolean;
}

function say(line: string): void {
  process.stderr.write(`down: ${line}\n`);
}

async function down(options: DownOptions): Promise<void> {
  const names = embeddedNames().filter((name) => options.all === true || name === options.name);
  for (const name of options.engine === undefined ? names : []) {
    await removeEmbedded(name);
    say(`embedded platform ${name} is gone`);
  }
  if (options.embedded !== true) await removeClusters(options);
}

async function removeClusters(options: DownOptions): Promise<void> {
  const engine = await chooseEngine({ ...options, say });
  if (engine.name === "kubeconfig") {
    const cluster = await engine.find(options);
    if (cluster !== undefined) await uninstall(cluster);
    return;
  }
  const names = options.all === true ? localClusters() : [options.name];
  const isUsable = options.engine !== undefined || engineObstacle(engine.name) === undefined;
  // A control plane without nodes needs no privileges, so it can exist on any Linux machine.
  for (const name of names.filter((one) => isUsable || localClusters().includes(one))) {
    await engine.down({ name });
    say(`cluster ${name} is gone`);
  }
}

/** Removes our objects from a cluster that we do not own. The CRDs and other namespaces stay. */
async function uninstall(cluster: Cluster): Promise<void> {
  const remove = ["delete", "--ignore-not-found", "--wait", "--timeout=180s", "-f", "-"];
  // Delete the samples first, while the operator that cleans up after them still runs.
  for (const name of SAMPLES) await cluster.kubectl(remove, { input: readSample(name) });
  await cluster.kubectl(remove, { input: await renderSystem(cluster, []) });
  say("samples, operators and gateway are gone; the kinds (CRDs) stay");
}

const command = withClusterOptions(new Command("npm run down --"))
  .description("removes everything that npm start made")
  .option("--all", "every local cluster of this user, and every embedded platform of this clone")
  .addOption(new Option("--embedded", "only the embedded platform").conflicts("engine"))
  .action(down);

try {
  await command.parseAsync();
} catch (cause) {
  say(errorMessage(cause));
  process.exitCode = 1;
}
