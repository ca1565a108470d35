// The routes of the admin API (api/workload/s3/s3-admin.ts), for a caller that is already admitted.
import { s3AdminPaths, type S3StoreReport } from "#api/workload/s3/s3-admin.ts";
import type { Page } from "#workloads/platform/http/index.ts";

import { IndexError } from "../index/port.ts";
import type { Readiness } from "../readiness.ts";
import type { RunningStore } from "../running-store.ts";
import { StoreError } from "../store/index.ts";
import {
  countDamagedObjects,
  readBackups,
  readDamage,
  readSweepReport,
  recordBackups,
} from "../sweeper/index.ts";
import { BadRequest, parseBody } from "./bodies.ts";

/** The parts of the store that the routes use. */
export interface Administered extends Pick<
  RunningStore,
  "index" | "store" | "journal" | "passphrase"
> {
  readonly secretOf: (accessKeyId: string) => string;
  /** Without it, the gateway always counts as ready. */
  readonly readiness?: Pick<Readiness, "problem">;
}

/** A request with its whole body. */
export interface AdminRequest {
  readonly method: string;
  readonly url: string;
  readonly body: string;
}

const NAMED = /^(\/v1\/[a-z]+)(?:\/([\w.-]{1,128}))?$/;
/** Calls to the index are repeated for 20 s, but the operator waits only 15 s for the status. */
const STATUS_SECONDS = 10;
const DONE: Page = { status: 204, type: "application/json", body: "" };

function json(value: object, status = 200): Page {
  return { status, type: "application/json", body: JSON.stringify(value) };
}

/** An answer with the body S3AdminError. */
export function adminError(status: number, message: string): Page {
  return json({ message }, status);
}

/** Answers a request of the admin API. Throws only for a bug. */
export async function adminPage(target: Administered, request: AdminRequest): Promise<Page> {
  try {
    return await route(target, request);
  } catch (cause: unknown) {
    if (cause instanceof BadRequest) return adminError(400, cause.message);
    if (cause instanceof StoreError || cause instanceof IndexError) {
      return adminError(503, cause.message);
    }
    throw cause;
  }
}

async function route(target: Administered, { method, url, body }: AdminRequest): Promise<Page> {
  const { admin } = target.store;
  const [path = "", query = ""] = url.split("?", 2);
  const [, base = "", name = ""] = NAMED.exec(path) ?? [];
  switch (`${method} ${base}${name === "" ? "" : "/"}`) {
    case `GET ${s3AdminPaths.gateway}`:
      return json({ problem: target.readiness?.problem });
    case `GET ${s3AdminPaths.status}`:
      return json(await timelyReportOf(target));
    case `POST ${s3AdminPaths.initialize}`:
      if ((await admin.initialize()) === "done") return DONE;
      return adminError(409, "the index is empty although segments exist; restore it");
    case `POST ${s3AdminPaths.recover}`:
      if (target.journal === undefined) throw new BadRequest("this store has no journal");
      void target.journal.recover(parseBody("recovery", body));
      return DONE;
    case `PUT ${s3AdminPaths.backups}`:
      await recordBackups(target.index, parseBody("backups", body));
      return DONE;
    case `GET ${s3AdminPaths.buckets}/`:
      return await bucketPage(target, name, query);
    case `PUT ${s3AdminPaths.buckets}/`:
      return bucketChange(await admin.putBucket(name, parseBody("bucket", body)));
    case `DELETE ${s3AdminPaths.buckets}/`: {
      const owner = new URLSearchParams(query).get("owner");
      if (owner === null) throw new BadRequest("the query needs owner=NAMESPACE");
      return bucketChange(await admin.deleteBucket(name, owner));
    }
    case `GET ${s3AdminPaths.keys}`:
      return json({ accessKeyIds: await admin.listKeys() });
    case `GET ${s3AdminPaths.keys}/`: {
      const settings = await admin.getKey(name);
      if (settings === undefined) return adminError(404, "no such key");
      return json({ settings, secretAccessKey: target.secretOf(name) });
    }
    case `PUT ${s3AdminPaths.keys}/`:
      await admin.putKey(name, parseBody("key", body));
      return DONE;
    case `DELETE ${s3AdminPaths.keys}/`:
      await admin.deleteKey(name);
      return DONE;
    default:
      // The status is not 404, which tells the operator that a bucket or key does not exist.
      throw new BadRequest("no such route");
  }
}

async function bucketPage(target: Administered, name: string, query: string): Promise<Page> {
  const page = Number(new URLSearchParams(query).get("damagePage") ?? 1);
  if (!Number.isSafeInteger(page) || page < 1) throw new BadRequest("damagePage counts from 1");
  const bucket = await target.store.admin.getBucket(name);
  if (bucket === undefined) return adminError(404, "no such bucket");
  return json({ ...bucket, damage: await readDamage(target.index, bucket.id, page) });
}

function bucketChange(outcome: "done" | "other-owner"): Page {
  return outcome === "done" ? DONE : adminError(409, "another namespace owns the bucket's name");
}

async function timelyReportOf(target: Administered): Promise<S3StoreReport> {
  const message = `it has been silent for ${STATUS_SECONDS} s; the gateways' log says why`;
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<S3StoreReport>((resolve) => {
    timer = setTimeout(() => resolve({ index: "Unavailable", message }), STATUS_SECONDS * 1000);
  });
  return await Promise.race([reportOf(target), late]).finally(() => clearTimeout(timer));
}

async function reportOf({
  index,
  journal,
  passphrase,
  store,
}: Administered): Promise<S3StoreReport> {
  const status = await store.admin.status();
  const recovery = status.index === "Empty" ? await journal?.recoveryReport() : undefined;
  if (status.index !== "Ready") return { ...status, ...(recovery && { recovery }) };
  const [backups, scan, damaged, writeProblem, isSecretWrong, publicBuckets] = await Promise.all([
    readBackups(index),
    readSweepReport(index),
    countDamagedObjects(index),
    store.admin.anyWriteProblem(),
    store.admin.isSecretWrong(),
    store.admin.listPublicBuckets(),
  ]);
  const passphraseChange = passphrase?.report();
  return {
    index: "Ready",
    ...(writeProblem !== undefined && { writeProblem }),
    ...(isSecretWrong && { isSecretWrong }),
    ...(passphraseChange && { passphraseChange }),
    ...(backups && { backups }),
    ...(scan && { scan }),
    ...(journal && { journal: await journal.report() }),
    ...(damaged.objects > 0 && { damagedObjects: damaged.objects }),
    ...(damaged.unavailable > 0 && { unavailableObjects: damaged.unavailable }),
    ...(publicBuckets.length > 0 && { publicBuckets }),
  };
}
