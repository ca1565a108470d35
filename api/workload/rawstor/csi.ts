// What the manifests in config/csi promise the csi-driver image and what the image promises back:
// names, paths, parameters and the keys of a volume's context.

/** Name of the driver: in CSIDriver, StorageClass, and of its folder below the kubelet's. */
export const CSI_DRIVER_NAME = "csi.rawstor.io";

/** Folders and sockets on a node. */
export const csiPaths = {
  /** The kubelet's default folder. The driver's folder is `plugins/DRIVER-NAME` below it. */
  kubelet: "/var/lib/kubelet",
  /** Below the folder: where the driver answers CSI. */
  socket: "csi.sock",
  /** Below the folder: where the keeper answers the driver. */
  keeperSocket: "keeper.sock",
} as const;

/** Parameters of a StorageClass. */
export const csiParameters = {
  /** Copies of each volume, 1 to 8. */
  copies: "copies",
  /** What no two copies share: Target, Host, Rack or Zone. */
  failureDomain: "failureDomain",
  /** The OstTargets that may be used, as a label selector such as `disk=ssd`. All by default. */
  selector: "selector",
  /** Preferred: a copy moves to the node that uses the volume. None by default. */
  locality: "locality",
  /** Whole, or the size of the chunks that are spread over several targets, such as 4Mi. */
  chunkSize: "chunkSize",
  /** Stripes of each volume, up to 32; 0 lets the operator choose. Above 1 it needs chunkSize. */
  targets: "targets",
  /** "true": volumes are encrypted with the passphrase in the class's node-stage Secret. */
  encrypted: "encrypted",
  /** Limit of each volume's operations per second. */
  iops: "iops",
  /** Limit of each volume's bytes per second, such as 100Mi. */
  bytesPerSecond: "bytesPerSecond",
  /** The rate of rebuilds, as a quantity. */
  healingBytesPerSecond: "healingBytesPerSecond",
  /**
   * `ost://IP:PORT`: volumes are objects of this one target, made through the published protocol,
   * without RawstorVolume and without copies.
   */
  location: "location",
} as const;

/**
 * The topology that every node reports: all of them reach every volume. csi-provisioner wants one
 * to tell the scheduler of free storage; without a key it deletes its own objects again and again.
 */
export const CSI_TOPOLOGY = { "topology.rawstor.io/volumes": "reachable" } as const;

/**
 * How long reads and writes wait for a driver that is away, being replaced for example. After that
 * the keeper lets the volumes go, and they fail with I/O errors instead of hanging for ever.
 */
export const CSI_ABSENCE_SECONDS = 600;
