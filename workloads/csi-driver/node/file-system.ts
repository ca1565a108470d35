// Makes and checks the file systems of volumes. A volume may move to any node, so it gets only
// features that Linux 5.8 can mount, whichever version of the programs is in the image.
import { whileMarked } from "./device-content.ts";
import { FileSystemError, run } from "./programs.ts";

/** The supported file systems. */
export const FILE_SYSTEMS = ["ext4", "xfs"] as const;
/** One of {@link FILE_SYSTEMS}. */
export type FileSystem = (typeof FILE_SYSTEMS)[number];

/** mkfs.xfs refuses smaller devices. */
export const XFS_BYTES_MIN = 300 << 20;

/** Features that are too new, each with the first xfsprogs that knows its option. */
const XFS_FEATURES_OFF = [
  { since: [5, 10], option: ["-m", "bigtime=0,inobtcount=0"] },
  { since: [5, 19], option: ["-i", "nrext64=0"] },
  { since: [6, 10], option: ["-i", "exchange=0", "-n", "parent=0"] },
  { since: [6, 13], option: ["-m", "metadir=0"] },
] as const;

/** The options that turn new features off, given the output of `mkfs.xfs -V`. */
export function xfsFeatureOptions(version: string): readonly string[] {
  const [major, minor] = /(\d+)\.(\d+)/.exec(version)?.slice(1).map(Number) ?? [];
  if (major === undefined || minor === undefined) {
    throw new FileSystemError(`mkfs.xfs -V printed no version: ${version}`);
  }
  return XFS_FEATURES_OFF.filter(
    ({ since }) => major > since[0] || (major === since[0] && minor >= since[1]),
  ).flatMap(({ option }) => option);
}

/** Makes a file system on a blank device. */
export async function format(device: string, sizeBytes: number, type: FileSystem): Promise<void> {
  const options =
    type === "xfs"
      ? ["-f", "-K", ...xfsFeatureOptions((await run("mkfs.xfs", ["-V"])).stdout)]
      : ["-F", "-m", "0", "-E", "nodiscard"];
  await whileMarked(device, sizeBytes, () => run(`mkfs.${type}`, ["-q", ...options, device]));
}

/** Repairs the damage that a crash may leave. Rejects if manual repair is needed. */
export async function checkFileSystem(device: string, type: FileSystem): Promise<void> {
  // Mounting XFS replays its log. Any further repair of XFS is left to an administrator.
  if (type === "ext4") await run("e2fsck", ["-p", device], [0, 1]);
}
