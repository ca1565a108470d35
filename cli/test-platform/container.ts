// Starts the image of the embedded program through testcontainers. The test process is attached to
// the container's input, as with `docker run --interactive --rm`, so Docker removes the container
// of a killed test even where the reaper of testcontainers is turned off.
import { once } from "node:events";
import { existsSync } from "node:fs";
import { realpath } from "node:fs/promises";
import { createServer, type AddressInfo } from "node:net";
import { isAbsolute, join, posix, relative, sep } from "node:path";
import { PassThrough } from "node:stream";

import type * as Testcontainers from "testcontainers";

import { errorMessage } from "#api/base/index.ts";

import { StartError, type ContainerOptions, type Launch, type Launched } from "./launch.ts";
import { own, type OwnedProgram } from "./owned-program.ts";

type Library = typeof Testcontainers;
type Engine = Testcontainers.ContainerRuntimeClient;

const DEFAULT_IMAGE = "oaas-operator.local/embedded:dev";
const MOUNT = "/project";
const GATEWAY_PORT = 8080;
const LOOPBACK = "127.0.0.1";
const WITHOUT_CONTAINER = 'or leave out the option "container"';
/** Docker's answers for a container that is gone, and for one that it is already removing. */
const REMOVED_STATUSES: readonly unknown[] = [404, 409];

/** Starts the platform in a container. Throws StartError, and then leaves no container. */
export async function launchContainer(
  launch: Launch,
  options: ContainerOptions,
): Promise<Launched> {
  const { source, folder } = await mountOf(launch.folder, options.mount);
  const { library, engine } = await findEngine();
  const image = options.image ?? process.env["OAAS_IMAGE"] ?? DEFAULT_IMAGE;
  const { host: engineHost } = engine.info.containerRuntime;
  const host = engineHost === "localhost" ? LOOPBACK : engineHost;
  // The URLs of files are signed with their port, so it must be the same inside and outside.
  const filesPorts = existsSync(join(launch.folder, "oaas.yaml")) ? [await freePort()] : [];
  let program: OwnedProgram | undefined;
  const container = attachedContainer(library, image, host === LOOPBACK, async (id) => {
    program = await attach(engine, id, launch.print);
  })
    .withBindMounts([{ source, target: MOUNT, mode: "ro" }])
    .withEnvironment(launch.env)
    .withExposedPorts(GATEWAY_PORT, ...filesPorts.map((port) => ({ container: port, host: port })))
    .withCommand([
      ...["--owned", `--folder=${folder}`, `--allow-host=${host}`],
      ...filesPorts.map((port) => `--files-port=${port}`),
    ]);
  // The image's own user may not be allowed to read the project.
  if (process.getuid !== undefined) container.withUser(`${process.getuid()}:${process.getgid?.()}`);
  const started = await container.start().catch(async (cause: unknown) => {
    await program?.remove();
    const advice =
      program === undefined
        ? '\n  name the image "embedded" of your registry in container.image or OAAS_IMAGE, or ' +
          'build it in oaas-operator with "npm run images -- embedded --load docker"'
        : "";
    throw new StartError(`the image ${image} does not start: ${errorMessage(cause)}${advice}`, {
      cause,
    });
  });
  if (program === undefined) throw new StartError("testcontainers has not reported the container");
  const { stop } = await own(program);
  return { url: `http://${host}:${started.getMappedPort(GATEWAY_PORT)}`, stop };
}

/** The folder to mount, and the project's path in the container. */
async function mountOf(
  project: string,
  mount: string | URL = project,
): Promise<{ readonly source: string; readonly folder: string }> {
  const source = await realpath(mount).catch((cause: unknown) => {
    throw new StartError(`container.mount cannot be read: ${errorMessage(cause)}`, { cause });
  });
  const path = relative(source, project);
  if (isAbsolute(path) || path.split(sep)[0] === "..") {
    throw new StartError(`container.mount is ${source}, which does not contain the project`);
  }
  return { source, folder: posix.join(MOUNT, ...path.split(sep)) };
}

async function findEngine(): Promise<{ readonly library: Library; readonly engine: Engine }> {
  const library = await import("testcontainers").catch((cause: unknown) => {
    const advice = `run "npm install --save-dev testcontainers", ${WITHOUT_CONTAINER}`;
    const problem = `a container needs the package testcontainers: ${errorMessage(cause)}`;
    throw new StartError(`${problem}\n  ${advice}`, { cause });
  });
  const engine = await library.getContainerRuntimeClient().catch((cause: unknown) => {
    const advice = `start Docker or set DOCKER_HOST, ${WITHOUT_CONTAINER}`;
    throw new StartError(`Docker is not reachable: ${errorMessage(cause)}\n  ${advice}`, { cause });
  });
  return { library, engine };
}

/** A container that ends with its input. `onCreated` runs before it starts. */
function attachedContainer(
  library: Library,
  image: string,
  isLocal: boolean,
  onCreated: (id: string) => Promise<void>,
): Testcontainers.GenericContainer {
  class Attached extends library.GenericContainer {
    protected override beforeContainerCreated(): Promise<void> {
      Object.assign(this.createOpts, { OpenStdin: true, StdinOnce: true });
      this.hostConfig.AutoRemove = true;
      // A caller can claim to be any user, so other machines should not reach the ports.
      const ports = this.hostConfig.PortBindings as Record<string, { HostIp?: string }[]>;
      if (isLocal) for (const binding of Object.values(ports).flat()) binding.HostIp = LOOPBACK;
      return Promise.resolve();
    }

    protected override containerCreated(id: string): Promise<void> {
      return onCreated(id);
    }
  }
  // The program reports by itself when it is ready.
  class NoWait extends library.StartupCheckStrategy {
    override checkStartupState(): Promise<"SUCCESS"> {
      return Promise.resolve("SUCCESS");
    }
  }
  return new Attached(image).withWaitStrategy(new NoWait());
}

async function attach(engine: Engine, id: string, print: Launch["print"]): Promise<OwnedProgram> {
  const container = engine.container.getById(id);
  const input = await container.attach({
    hijack: true,
    stream: true,
    stdin: true,
    stdout: true,
    stderr: true,
  });
  const outputs = [new PassThrough(), new PassThrough()] as const;
  engine.container.dockerode.modem.demuxStream(input, ...outputs);
  input.once("close", () => outputs.forEach((output) => output.end()));
  const remove = async (): Promise<void> => {
    await container.remove({ force: true }).catch(unlessRemoved);
    await container.wait({ condition: "removed" }).catch(unlessRemoved);
  };
  return { input, outputs, print, remove };
}

function unlessRemoved(cause: { readonly statusCode?: unknown } & Error): void {
  if (!REMOVED_STATUSES.includes(cause.statusCode)) throw cause;
}

async function freePort(): Promise<number> {
  const server = createServer().listen(0, LOOPBACK);
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  await once(server.close(), "close");
  return port;
}
