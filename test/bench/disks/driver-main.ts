// A client in a process of its own, which attaches the volume as the CSI driver does.
//   driver-main.ts MDS VOLUME [ATTACHMENT_TO_RESUME]
import { errorMessage } from "#api/base/index.ts";
import { openVolume } from "#workloads/rawstor/index.ts";

import type { DriverAnswer, DriverCall } from "./driver.ts";
import { BLOCK_BYTES, contentOf } from "./ledger.ts";

const [mds = "", volumeId = "", resumed] = process.argv.slice(2);
const attach =
  resumed === undefined
    ? ({ kind: "new" } as const)
    : ({ kind: "resume", number: Number(resumed) } as const);
const opening = openVolume({ mds, volumeId, node: "t0", attach, timeoutMs: 600_000 });

async function serve(call: DriverCall): Promise<Uint8Array | undefined> {
  const volume = await opening;
  if (call.kind === "read") return volume.read(call.block * BLOCK_BYTES, BLOCK_BYTES);
  if (call.kind === "flush") await volume.flush();
  else await volume.write(call.block * BLOCK_BYTES, contentOf(call.block, call.version));
  return undefined;
}

const answer = (message: DriverAnswer): void => void process.send?.(message);
process.on("message", ([id, call]: readonly [number, DriverCall]) => {
  serve(call).then(
    (bytes) => answer({ id, bytes }),
    (cause: unknown) => answer({ id, error: errorMessage(cause) }),
  );
});
process.on("disconnect", () => process.exit(0));
