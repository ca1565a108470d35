// The protocol between the keeper and the driver: JSON over HTTP on a Unix socket of the node.
//
// | request | answer |
// |---|---|
// | GET /held | 200, a list of Held |
// | PUT /held, a Held | 204 once the keeper has its own copy of the descriptor |
// | DELETE /held?name=NAME | 204 once it has closed it, or had none |

/** A descriptor of /dev/fuse through which a volume is served. */
export interface Held {
  /** The kernel's name of the loop device. */
  readonly name: string;
  /** The process that has the descriptor, and the descriptor's number in that process. */
  readonly pid: number;
  readonly fd: number;
  /** The block device, such as /dev/loop0. */
  readonly path: string;
  readonly volumeId: string;
  /** The volume's CSI context, which says where its data is. */
  readonly context: Readonly<Record<string, string>>;
  /** The number of the attachment in the volume's map. Absent if none, or from an older driver. */
  readonly attachmentNumber?: number;
  /**
   * The key of an encrypted volume, so that the next driver needs no Secret. Keepers of all
   * releases hold it in memory like any other field. It must never reach a log or a disk.
   */
  readonly dataKey?: string | undefined;
  /** True if the process had answered every request when it released the volume. */
  readonly isIdle?: boolean;
  /** Why the volume has failed. It may lack acknowledged writes, so no driver may resume it. */
  readonly failure?: string | undefined;
}

/** The path of the keeper's only HTTP resource. */
export const HELD_PATH = "/held";
/** Maximum size of a request body, far above that of any volume context. */
export const HELD_BYTES_MAX = 64 * 1024;

/** Parses `text` as a {@link Held}. Throws if it is invalid. */
export function parseHeld(text: string): Held {
  const value: unknown = JSON.parse(text);
  if (!isHeld(value)) throw new Error("want name, pid, fd, path, volumeId and context");
  return value;
}

function isHeld(value: unknown): value is Held {
  if (typeof value !== "object" || value === null) return false;
  const { name, pid, fd, path, volumeId, context } = value as Record<string, unknown>;
  const texts = [name, path, volumeId].every((text) => typeof text === "string" && text !== "");
  const numbers = [pid, fd].every((number) => Number.isSafeInteger(number));
  return texts && numbers && typeof context === "object" && context !== null;
}
