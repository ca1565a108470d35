// A client with many dirty regions is killed under load, and a new process resumes its attachment.
import { setTimeout as delay } from "node:timers/promises";

import { Driver, DriverEndedError } from "./driver.ts";
import { acceptedVersionOf } from "./ledger.ts";
import { burst, SteadyLoad } from "./load.ts";
import type { Result, Settings } from "./phase.ts";
import { secondsSince, Subject } from "./subject.ts";
import { verify } from "./verify.ts";

/** At 1 TiB this dirties twice as many checksum pages as a target keeps in its own memory. */
const BYTES_PER_DIRTYING_WRITE = 32 * 2 ** 20;
const LEAD_MS = 2_000;
const PROBES = 32;
const AIM_SECONDS = 10;
const TIMEOUT_MS = 30_000;

/** The time counts from the kill until the new client has answered reads, writes and a flush. */
export async function restart(settings: Settings): Promise<readonly Result[]> {
  const subject = await Subject.start(settings.sizeBytes, 2);
  const first = new Driver(subject.bed.mds);
  const count = settings.sizeBytes / BYTES_PER_DIRTYING_WRITE;
  await burst(subject, first.write, { depth: 32, count, forMs: Infinity });
  await subject.slowDown("full");
  const load = new SteadyLoad(subject, first.write);
  await delay(LEAD_MS);
  await Promise.all(subject.bed.targets.map(({ disk }) => disk.dropCache()));
  const killedAtMs = performance.now();
  await first.kill();
  const second = new Driver(subject.bed.mds, subject.bed.spec().attachment?.number);
  await load.stop().catch((cause: unknown) => {
    if (!(cause instanceof DriverEndedError)) throw cause;
  });
  const probing = probe(subject, second, count);
  const timeout = delay(settings.timeoutMs ?? TIMEOUT_MS, false);
  const isServing = await Promise.race([probing.then(() => true), timeout]);
  const seconds = secondsSince(killedAtMs);
  const figures = {
    seconds,
    isServing,
    states: subject.states,
    unacknowledgedWrites: subject.ledger.unsettled.size,
    ...(await subject.diskCounts()),
  };
  const aim = `serves within ${String(AIM_SECONDS)} s, with both replicas current`;
  const isMet = isServing && subject.isWhole && seconds <= AIM_SECONDS;
  await subject.speedUp();
  const wrongReads = await probing;
  const verified = await verify(subject);
  return [{ aim, isMet, figures, ...verified, lostBlocks: verified.lostBlocks + wrongReads }];
}

/** Uses blocks from among the last `count` written. Returns how many had wrong content. */
async function probe({ ledger }: Subject, driver: Driver, count: number): Promise<number> {
  const written = [...ledger.acknowledged.keys()].slice(-count);
  const blocks = written.filter((_, index) => index % (count / PROBES) === 0);
  const versions = await Promise.all(
    blocks.map(async (block) => {
      const bytes = await driver.call({ kind: "read", block });
      const version = acceptedVersionOf(block, bytes, ledger.expected);
      await ledger.write(driver.write, block);
      return version;
    }),
  );
  await driver.call({ kind: "flush" });
  return versions.filter((version) => version === undefined).length;
}
