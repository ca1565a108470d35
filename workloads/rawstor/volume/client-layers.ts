// Puts encryption and limits on top of the open stripes of a volume: qos(encryption(stripes)).
import { XTS_BLOCK_BYTES } from "#workloads/platform/xts/index.ts";

import type { RemoteDevice } from "../block-device.ts";
import { EncryptedDevice } from "../encryption/encrypted-device.ts";
import type { Unlocker } from "../encryption/unlock.ts";
import { LimitedDevice } from "../qos/limited-device.ts";
import type { OpenedStripes } from "../stripes/open-stripes.ts";
import { systemTime } from "../system-time.ts";

/** The facts that the user of an encrypted volume needs; both are absent for a plain volume. */
export interface EncryptionFacts {
  /**
   * A write of less than this size must read first, so a block device should use it as its sector
   * size.
   */
  readonly sectorBytes?: number;
  /**
   * Returns the data key, which opens the volume again without the Secret. The key must never reach
   * a log or a disk.
   */
  readonly dataKey?: () => string;
}

/** The device for the user. If the key does not fit, it closes the stripes and throws. */
export async function withClientLayers(
  { device, stripes: [first], attachmentNumber }: OpenedStripes,
  unlocker: Unlocker,
): Promise<LimitedDevice & EncryptionFacts & Pick<OpenedStripes, "attachmentNumber">> {
  const limited = (below: RemoteDevice) =>
    Object.assign(new LimitedDevice(below, () => first.spec.qos, systemTime), { attachmentNumber });
  try {
    const key = await unlocker.unlock(first);
    if (key === undefined) return limited(device);
    return Object.assign(limited(new EncryptedDevice(device, key)), {
      sectorBytes: XTS_BLOCK_BYTES,
      dataKey: () => Buffer.from(key).toString("base64"),
    });
  } catch (cause: unknown) {
    await device.close();
    throw cause;
  }
}
