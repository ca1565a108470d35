// The step with the hub's token and the clusters' CAs.
import { expect } from "@jest/globals";

import type { AuthorityState } from "#controllers/runtime/certificates/authority.ts";
import { decodeAuthority } from "#controllers/runtime/certificates/secret-data.ts";

import type { Site } from "../bed.ts";
import { environmentHas, joinSite } from "../join.ts";
import { MAILBOX, READING, until } from "../package.ts";
import { ageAuthority } from "../real/aged-authority.ts";
import type { Stage } from "../real/run.ts";
import { moveRelays } from "./network.ts";

const SECRET = "oaas-ca";
/** A third each for the acknowledgements, and for the new CA and the new leaves to reach pods. */
const ROTATION_MS = 150_000;

/**
 * edge-b withdraws the hub's token, so it cannot acknowledge the new CAs of the other two clusters.
 * With a new token, both rotations end, and new connections use the new CAs.
 *
 * `meanwhile` runs after the acknowledgements, while only time must pass. It has to repeat calls
 * that fail, because the shortened rotation may outrun the way of a certificate into a pod.
 */
export async function rotateTrust(stage: Stage, meanwhile: () => Promise<void>): Promise<void> {
  const { bed, scenario } = stage;
  const [hub, away] = [scenario.site("cloud"), scenario.site("edge-b")];
  const rotating = [hub, scenario.site("edge-a")];
  const system = away.kube.in("oaas-system");
  const subject = "jsonpath={.subjects[0].name}";
  const account = await system.run("get", "rolebinding", "oaas-hub", "-o", subject);
  await system.run("delete", "secret", account);
  await environmentHas(hub, away, { type: "Ready", status: "False", reason: "Forbidden" });
  await scenario.servesEverywhere([MAILBOX, READING]);
  await scenario.writesGoOn("token withdrawn");

  const nextPems = await Promise.all(rotating.map(beginRotation));
  const type = "AuthorityAcknowledged";
  for (const site of rotating) await environmentHas(site, site, { type, status: "False" });
  await joinSite(bed, hub, away);
  // A CA that signs at its deadline never gets this condition.
  for (const site of rotating) await environmentHas(site, site, { type, status: "True" });
  await meanwhile();
  for (const [at, site] of rotating.entries()) {
    await until(`the new CA to be the only one of ${site.name}`, async () => {
      const { current, next, previousPem } = await authorityOf(site);
      const found = [current.certificatePem, next?.certificatePem, previousPem];
      expect(found).toEqual([nextPems[at], undefined, undefined]);
    });
  }
  await scenario.writesGoOn("CAs rotated");
  // Open connections outlast their certificates, and this ends all of them.
  await moveRelays(stage);
}

/** Returns the certificate of the CA that the site's operator has made in response. */
async function beginRotation(site: Site): Promise<string | undefined> {
  const aged = await ageAuthority((await authorityOf(site)).current, ROTATION_MS);
  await site.kube.in("oaas-system").patch("secret", SECRET, { data: { "tls.crt": btoa(aged) } });
  await until(`a new CA at ${site.name}`, async () => (await authorityOf(site)).next !== undefined);
  return (await authorityOf(site)).next?.certificatePem;
}

async function authorityOf({ name, kube }: Site): Promise<AuthorityState> {
  const entries = Object.entries((await kube.in("oaas-system").get("secret", SECRET))?.data ?? {});
  const read = decodeAuthority(Object.fromEntries(entries.map(([key, text]) => [key, atob(text)])));
  if (read.kind !== "known") throw new Error(`the CA of ${name}: ${JSON.stringify(read)}`);
  return read.state;
}
