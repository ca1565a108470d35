// A pod writes a different text to an encrypted claim and to a plain one. The targets' disks must
// hold the plain text, which shows that the search works, and neither the other nor the passphrase.
// The passphrase is then changed under the running pod, whose successor has only the new one.
import { expect } from "@jest/globals";

import { claimOf, claimUser } from "./claim-user.ts";
import { applyClass } from "./claims.ts";
import { onNode } from "./faults.ts";
import { eventually, waitCondition, type Kube } from "./kube.ts";
import type { TargetDisk } from "./targets.ts";
import { loadToolImage } from "./tool-image.ts";
import type { World } from "./world.ts";

const MINUTES_3 = 180_000;
const CLASS = "rawstor-encrypted";
const PASSPHRASE = "correct horse battery staple";
const SIZE = "12Mi";
const USERS = [
  { name: "sealed", type: CLASS },
  { name: "open", type: "rawstor" },
];

const textOf = (name: string): string => `a-text-of-the-${name}-claim`;

/** Runs the check and removes its objects. Needs room for four copies of 12Mi. */
export async function checkEncryptedClaim(
  world: World,
  disks: readonly TargetDisk[],
): Promise<void> {
  const { cluster, kube } = world;
  const image = await loadToolImage(cluster, { name: "shell", programs: [] });
  await kube.run(
    "create",
    "secret",
    "generic",
    "data-sealed-0",
    `--from-literal=key=${PASSPHRASE}`,
  );
  await applyClass(kube, CLASS, {
    encrypted: "true",
    iops: "5000",
    "csi.storage.k8s.io/node-stage-secret-name": "${pvc.name}",
    "csi.storage.k8s.io/node-stage-secret-namespace": "${pvc.namespace}",
  });
  const logged = (name: string, line: string) =>
    eventually(`pod ${name}-0 to say ${line}`, MINUTES_3, async () =>
      (await kube.run("logs", `${name}-0`)).includes(line) ? true : undefined,
    );
  try {
    for (const { name, type } of USERS) {
      const write = `echo ${textOf(name)} | dd of=/data/file conv=fsync && echo written`;
      const script = `if [ -e /data/file ]; then cat /data/file; else ${write}; fi; sleep 3600`;
      await kube.apply(claimOf(name, SIZE, undefined, type));
      await kube.apply(JSON.stringify(claimUser({ name, image, script, size: SIZE })));
    }
    for (const { name } of USERS) await logged(name, "written");
    expect(await disksWith(world, disks, textOf("open"))).toBe(2);
    expect(await disksWith(world, disks, textOf("sealed"))).toBe(0);
    expect(await disksWith(world, disks, PASSPHRASE)).toBe(0);
    expect(await disksWith(world, disks, "wrappedKey")).toBe(2);
    const policies = (await kube.list("rawstorvolumes")).map(({ spec }) => spec?.["policy"]);
    expect(policies).toContainEqual({ encryption: { secretRef: { name: "data-sealed-0" } } });

    await changePassphrase(kube, "data-sealed-0");
    await kube.run("delete", "pod", "sealed-0", "--timeout=60s");
    await logged("sealed", textOf("sealed"));
  } finally {
    await kube.run("delete", "statefulsets,persistentvolumeclaims", "--all", "--timeout=120s");
    await kube.run("delete", "storageclass", CLASS);
  }
  await eventually("both volumes to go", MINUTES_3, async () =>
    (await kube.list("rawstorvolumes")).length === 0 ? true : undefined,
  );
}

/** Follows the steps of the guide, and leaves only the new passphrase in the Secret. */
async function changePassphrase(kube: Kube, secret: string): Promise<void> {
  const patch = (kind: string, name: string, body: object) =>
    kube.run("patch", kind, name, "--type=merge", "-p", JSON.stringify(body));
  const volumes = await kube.list("rawstorvolumes");
  const found = volumes.find(({ spec }) => JSON.stringify(spec).includes(secret));
  const volume = { kind: "rawstorvolume", name: found?.metadata.name ?? "" };
  await patch("secret", secret, { stringData: { key: "another one", "key.previous": PASSPHRASE } });
  await kube.run(
    "create",
    "role",
    secret,
    "--verb=get",
    "--resource=secrets",
    `--resource-name=${secret}`,
  );
  const account = "--serviceaccount=rawstor-system:rawstor-mds";
  await kube.run("create", "rolebinding", secret, `--role=${secret}`, account);
  await patch(volume.kind, volume.name, { spec: { passphraseChange: "first" } });
  await waitCondition(kube, volume, { type: "PassphraseChanged", status: "True" }, MINUTES_3);
  await patch("secret", secret, { data: { "key.previous": null } });
  await kube.run("delete", "role,rolebinding", secret);
}

/** How many disks have a file with this text. */
async function disksWith(
  world: World,
  disks: readonly TargetDisk[],
  text: string,
): Promise<number> {
  const script = 'if grep -rqF "$1" "$2"; then echo found; fi';
  const answers = await Promise.all(
    disks.map(({ nodeName, path }) => onNode(world, nodeName, "sh", "-c", script, "-", text, path)),
  );
  return answers.filter((answer) => answer.includes("found")).length;
}
