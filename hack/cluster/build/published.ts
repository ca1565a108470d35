// The programs that are compiled from published Go modules against one set of dependencies. Each
// module names other versions of client-go or of a package below it, and Go would compile each
// version separately. With one go.mod for all, its cache serves every program after the first.
import { COREDNS_VERSION } from "../versions.ts";

/** A program whose main package is `cmd/NAME` of a published Go module. */
export interface PublishedProgram {
  readonly name: string;
  readonly module: string;
  readonly version: string;
}

/** The published modules of external-snapshotter; the nested one holds the CRDs. */
export const EXTERNAL_SNAPSHOTTER = {
  module: "github.com/kubernetes-csi/external-snapshotter/v8",
  nestedModule: "github.com/kubernetes-csi/external-snapshotter/client/v8",
  version: "v8.6.0",
} as const;

/** The provisioner, whose go.mod decides the version of Go and of every Kubernetes module. */
export const PROVISIONER: PublishedProgram = {
  name: "csi-provisioner",
  module: "github.com/kubernetes-csi/external-provisioner/v6",
  version: "v6.4.1",
};

/** The controller that a cluster runs once, for the snapshots of all its CSI drivers. */
export const SNAPSHOT_CONTROLLER = programOfSnapshotter("snapshot-controller");

/** The sidecar that turns VolumeSnapshots into calls of the CSI driver. */
export const SNAPSHOTTER = programOfSnapshotter("csi-snapshotter");

/** The sidecars that `config/csi/controller.yaml` names, in the same versions. */
export const SIDECARS: readonly PublishedProgram[] = [
  PROVISIONER,
  {
    name: "csi-resizer",
    module: "github.com/kubernetes-csi/external-resizer/v2",
    version: "v2.3.1",
  },
  SNAPSHOTTER,
];

/** The conformance suite of CSI drivers. */
export const CSI_SANITY: PublishedProgram = {
  name: "csi-sanity",
  module: "github.com/kubernetes-csi/csi-test/v5",
  version: "v5.6.0",
};

/** The module of the cluster's DNS server. */
export const COREDNS = { module: "github.com/coredns/coredns", version: COREDNS_VERSION } as const;

function programOfSnapshotter(name: string): PublishedProgram {
  const { module, version } = EXTERNAL_SNAPSHOTTER;
  return { name, module, version };
}

/**
 * Renders the go.mod that all these programs share. `provisioner` is the text of the go.mod of the
 * {@link PROVISIONER}. Its replace lines are copied, because Go ignores those of a dependency.
 */
export function renderSharedGoMod(provisioner: string): string {
  const lines = provisioner.split("\n").filter((line) => /^(go|replace k8s\.io\/\S+) /.test(line));
  const required = [COREDNS, CSI_SANITY, ...SIDECARS].map(
    ({ module, version }) => `require ${module} ${version}`,
  );
  return ["module oaas.local/published", ...lines, ...required, ""].join("\n");
}
