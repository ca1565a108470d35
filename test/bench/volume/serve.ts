// A volume in a process of its own, as it has one on a node. Started by main.ts:
//   node serve.ts FOLDER BYTES COPIES [PASSPHRASE]
// prints the path of the block device, and ends with its stdin.
import { mkdir } from "node:fs/promises";

import { LocalVolume } from "#test/support/local-volume.ts";

const [folder = "", sizeBytes, copies, passphrase] = process.argv.slice(2);
await mkdir(folder, { recursive: true });
const volume = await LocalVolume.start({
  folder,
  copies: Number(copies),
  sizeBytes: Number(sizeBytes),
  passphrase,
});
console.log(volume.path);
process.stdin.resume().once("end", () => void volume.stop());
