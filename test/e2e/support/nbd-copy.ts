// A pod with qemu-img copies an image into a striped volume over NBD, and compares the two again
// after the export's pod has been replaced.
import { expect } from "@jest/globals";

import { ensureQemu, exportImage, keyArguments, QEMU_IMG } from "#test/support/qemu.ts";

import { eventually, waitCondition, type Kube } from "./kube.ts";
import { loadToolImage } from "./tool-image.ts";
import type { World } from "./world.ts";

const MINUTES_3 = 180_000;
const VOLUME = { kind: "rawstorvolume", name: "exported" };
const CLIENT = "qemu";
const MIB = 8;

/** Runs the check and removes its objects. Needs room for two copies of 8Mi. */
export async function copyOverNbd({ cluster, kube }: World): Promise<void> {
  await ensureQemu();
  const image = await loadToolImage(cluster, { name: "qemu-img", programs: [QEMU_IMG] });
  const system = kube.in("rawstor-system");
  const spec = {
    size: `${MIB}Mi`,
    policy: { chunkSize: "1Mi", distribution: { targets: 2 } },
    export: { nbd: { requireClientName: true } },
    deletionPolicy: "Delete",
  };
  const head = { apiVersion: "rawstor.io/v1alpha1", kind: "RawstorVolume" };
  await kube.apply(JSON.stringify({ ...head, metadata: { name: VOLUME.name }, spec }));
  try {
    const { endpoint, exportSecret, volumeId } = await exported(kube);
    await kube.apply(JSON.stringify(clientPod(image, String(exportSecret))));
    await kube.run("wait", `pod/${CLIENT}`, "--for=condition=Ready", "--timeout=180s");
    const [host = "", port = ""] = String(endpoint).split(":");
    const target = `${exportImage(host, port)},export=/${CLIENT}`;
    const run = (...command: readonly string[]) => kube.run("exec", CLIENT, "--", ...command);
    // A connection that begins while kube-proxy updates the Service stays routed to no pod, and
    // the kernel retries it for two minutes. So each attempt has its own limit.
    const qemu = (verb: string, ...args: readonly string[]) =>
      eventually(`qemu-img ${verb}`, 90_000, () =>
        run("timeout", "20", QEMU_IMG, verb, ...keyArguments("/psk"), ...args),
      );
    await run("dd", "if=/dev/urandom", "of=/tmp/image", "bs=1M", `count=${MIB}`);
    await qemu("convert", "-n", "-f", "raw", "/tmp/image", "--target-image-opts", target);

    const pod = `nbd-${String(volumeId)}-0`;
    const attachment = async () =>
      (await kube.get("rawstormap", String(volumeId)))?.spec?.["attachment"];
    const before = await attachment();
    // The client was listed in the map before it was admitted.
    expect((await kube.get("rawstormap", String(volumeId)))?.spec?.["export"]).toHaveProperty(
      "clientsRevision",
    );
    expect(before).toMatchObject({ pod: `rawstor-system/${pod}` });
    await system.run("delete", "pod", pod, "--timeout=60s");
    await exported(kube);
    const source = "driver=file,filename=/tmp/image";
    expect(await qemu("compare", "--image-opts", source, target)).toContain("identical");
    expect(await attachment()).not.toEqual(before);
  } finally {
    await kube.run("delete", "pod", CLIENT, "--ignore-not-found", "--timeout=60s");
    await kube.run("delete", VOLUME.kind, VOLUME.name, "--timeout=120s");
  }
  await eventually("the export's objects and keys to go", MINUTES_3, async () => {
    const left = [
      await system.run("get", "pods,services,serviceaccounts,secrets", "-o", "name"),
      await kube.run("get", "secrets", "-o", "name"),
    ];
    return left.join().includes("nbd-") ? undefined : true;
  });
}

async function exported(kube: Kube): Promise<Readonly<Record<string, unknown>>> {
  const isExported = { type: "Exported", status: "True" };
  return (await waitCondition(kube, VOLUME, isExported, MINUTES_3)).status ?? {};
}

function clientPod(image: string, secretName: string): object {
  const volumeMounts = [{ name: "psk", mountPath: "/psk" }];
  return {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name: CLIENT },
    spec: {
      terminationGracePeriodSeconds: 0,
      containers: [{ name: CLIENT, image, command: ["sleep", "3600"], volumeMounts }],
      volumes: [{ name: "psk", secret: { secretName } }],
    },
  };
}
