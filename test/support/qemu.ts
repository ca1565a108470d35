// QEMU's disk tools as clients of an NBD export. A suite that imports this file needs them.
import { hostRunner } from "#hack/cluster/run-host.ts";
import { ensureHostPrograms, QEMU_PROGRAMS } from "#hack/cluster/host-packages.ts";

/** The path of qemu-img on Debian and Ubuntu. */
export const QEMU_IMG = "/usr/bin/qemu-img";

/** Installs qemu-img and qemu-io unless they are there. */
export async function ensureQemu(): Promise<void> {
  await ensureHostPrograms(hostRunner, (line) => process.stderr.write(`${line}\n`), QEMU_PROGRAMS);
}

/** The arguments that load the pre-shared key in `folder`. */
export function keyArguments(folder: string): readonly string[] {
  return ["--object", `tls-creds-psk,id=key,endpoint=client,dir=${folder}`];
}

/** An export as an image of `--image-opts`, with the key of {@link keyArguments}. */
export function exportImage(host: string, port: number | string): string {
  return `driver=nbd,server.type=inet,server.host=${host},server.port=${port},tls-creds=key`;
}
