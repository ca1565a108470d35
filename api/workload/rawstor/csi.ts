// The contract between the manifests in config/csi and the csi-driver image: names, paths,
// parameters and the keys of a volume's context.

/**
 * Name of the driver, used in the CSIDriver, in StorageClasses and for its kubelet plugin folder.
 */
export const CSI_DRIVER_NAME = "csi.rawstor.io";

/** Folders and sockets on a node. */
export const csiPaths = {
  /** The kubelet's default folder. The driver's folder is `plugins/DRIVER-NAME` below it. */
  kubelet: "/var/lib/kubelet",
  /** The socket, within the driver's folder, on which the driver serves CSI. */
  socket: "csi.sock",
  /** The socket, within the driver's folder, on which the keeper serves the driver. */
  keeperSocket: "keeper.sock",
} as const;

/** Parameters of a StorageClass. */
export const csiParameters = {
  /** Copies of each volume, 1 to 8. */
  copies: "copies",
  /** The failure domain that no two copies share: Target, Host, Rack or Zone. */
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

/** The annotations of a claim that schedule its snapshots. */
export const scheduleAnnotations = {
  /** Five fields of cron, or a macro such as `@daily`. */
  schedule: "rawstor.io/snapshot-schedule",
  /** How many Ready snapshots are kept. */
  keep: "rawstor.io/snapshot-keep",
  /** The time zone of the schedule. UTC by default. */
  timeZone: "rawstor.io/snapshot-time-zone",
} as const;

/** On a VolumeSnapshot that its schedule may delete: the uid of the claim. */
export const SCHEDULED_FOR_LABEL = "rawstor.io/scheduled-for";

/**
 * The topology that every node reports, since all nodes reach every volume. csi-provisioner needs
 * one to report free capacity to the scheduler; without a key it keeps deleting its own objects.
 */
export const CSI_TOPOLOGY = { "topology.rawstor.io/volumes": "reachable" } as const;

/**
 * How long reads and writes wait for an absent driver, for example during its replacement. After
 * that the keeper process releases the volumes, so that they fail with I/O errors instead of
 * hanging forever.
 */
export const CSI_ABSENCE_SECONDS = 600;
