// Executes the commands of the volume protocol, after the client has proved its key.
import { randomInt } from "node:crypto";

import type { FillToken, VolumeCommand, VolumeRequest } from "#workloads/core/rawstor/ost/index.ts";
import {
  CHECKSUMS_RANGE_BYTES_MAX,
  decodeBody,
  decodeRegions,
  ID_ZERO,
  parseCheckpoint,
  parseInstall,
  parseObjectBody,
  parseObjectId,
} from "#workloads/core/rawstor/ost/index.ts";

import { OstError } from "../errors.ts";
import { serveLayers } from "../layers/commands.ts";
import type { StoredObject } from "../store/object.ts";
import type { Answer } from "./answers.ts";
import {
  assertBlocks,
  assertOffset,
  assertRegion,
  assertWithin,
  bytes,
  checksumsIn,
  DAMAGED_LISTED_MAX,
  done,
  invalid,
  json,
  valid,
} from "./answers.ts";
import type { VolumeClient, Volumes } from "./volumes.ts";

type Answered = Answer | Promise<Answer>;

/** Commands that need no epoch. */
const withoutEpoch = new Set<VolumeCommand>(["install", "record", "space", "release"]);

/**
 * Commands that change no content and may take long. Their epoch is checked when they start, but a
 * new epoch does not wait for them, because all of the client's I/O waits for that epoch.
 */
const slowAndHarmless = new Set<VolumeCommand>(["flush", "checksums", "data-regions"]);

/** Throws OstError, FencedError or FilesError, or rejects with them. */
export function serveVolume(
  volumes: Volumes,
  client: VolumeClient,
  request: VolumeRequest,
): Answered {
  const { volume } = client;
  if (volume === ID_ZERO) return serveAdministrator(volumes, request);
  if (withoutEpoch.has(request.command)) return serveVolumeItself(volumes, client, request);
  if (request.command.startsWith("layer-")) return serveLayers(volumes, volume, request);
  if (slowAndHarmless.has(request.command)) {
    void volumes.run(volume, request.epoch, () => undefined);
    return serveObject(volumes, client, request);
  }
  return volumes.run(volume, request.epoch, () => serveObject(volumes, client, request));
}

async function serveAdministrator(volumes: Volumes, request: VolumeRequest): Promise<Answer> {
  if (request.command === "space") return json(await volumes.space());
  if (request.command !== "volumes") {
    throw new OstError("OST_DENIED", `an administrator's session serves no ${request.command}`);
  }
  const { after } = decodeBody(request.payload);
  const id = typeof after === "string" ? parseObjectId(after) : ID_ZERO;
  if (id === undefined) throw new OstError("OST_INVALID", "after: not a UUID");
  return json(volumes.page(id));
}

async function serveVolumeItself(
  volumes: Volumes,
  { volume }: VolumeClient,
  request: VolumeRequest,
): Promise<Answer> {
  switch (request.command) {
    case "install": {
      const { map } = valid(parseInstall(request.payload));
      await volumes.install(volume, request.epoch, map);
      return done;
    }
    case "release":
      await volumes.release(volume, request.epoch, valid(parseObjectBody(request.payload)).id);
      return done;
    case "space":
      return json(await volumes.space());
    default:
      return json(volumes.record(volume));
  }
}

function serveObject(volumes: Volumes, client: VolumeClient, request: VolumeRequest): Answered {
  const { volume } = client;
  switch (request.command) {
    case "allocate": {
      const { id, sizeBytes } = valid(parseObjectBody(request.payload));
      return volumes.allocate(client, id, sizeBytes).then(() => done);
    }
    case "resize": {
      const { id, sizeBytes } = valid(parseObjectBody(request.payload));
      return volumes.resize(volume, id, sizeBytes).then(() => done);
    }
    case "open": {
      const object = volumes.find(volume, valid(parseObjectBody(request.payload)).id);
      const damaged = object.damagedBlocks(request.offset).slice(0, DAMAGED_LISTED_MAX);
      const body = { sizeBytes: object.sizeBytes, damaged };
      const checkpoints = object.owned?.checkpoints.ids;
      return { ...json({ ...body, checkpoints }), result: object.handle };
    }
    default:
      return serveBytes(volumes.byHandle(volume, request.object), request);
  }
}

function serveBytes(object: StoredObject, request: VolumeRequest): Answered {
  const { command, offset, lengthBytes, payload, sync } = request;
  const token = request.token as FillToken;
  switch (command) {
    case "read": {
      assertOffset(offset);
      const read = object.read(offset, lengthBytes);
      return read instanceof Promise ? read.then(bytesRead) : bytesRead(read);
    }
    case "write":
      assertWithin(object, offset, payload.byteLength);
      return after(object.write(offset, payload, { sync, hash: request.hash }));
    case "discard":
      assertWithin(object, offset, lengthBytes);
      return after(object.discard(offset, lengthBytes, sync));
    case "flush":
      return after(object.flush());
    case "checksums":
      assertBlocks(object, offset, lengthBytes);
      if (lengthBytes > CHECKSUMS_RANGE_BYTES_MAX) throw invalid("length: above 1 GiB");
      return object.checksums(offset, lengthBytes).then((hashes) => bytes(hashes.buffer));
    case "data-regions":
      assertRegion(object, offset);
      return object.dataRegions(offset).then(json);
    case "fill":
      assertBlocks(object, offset, payload.byteLength);
      return after(object.fill(token, offset, payload));
    case "mark-damaged": {
      const checksums = checksumsIn(object, offset, payload);
      return after(object.markDamaged(offset, checksums, token === 0 ? undefined : token));
    }
    default:
      return serveMarks(object, request);
  }
}

function serveMarks(object: StoredObject, request: VolumeRequest): Answered {
  const { marks, checkpoints } = object.owned ?? {};
  switch (request.command) {
    case "dirty":
      return bytes(marks?.bitmap() ?? new Uint8Array(0));
    case "clean":
      return after(object.clean(decodeRegions(request.payload)));
    case "checkpoint":
      return after(checkpoints?.take(valid(parseCheckpoint(request.payload)).id));
    case "changed": {
      const { id } = valid(parseCheckpoint(request.payload));
      const changed = checkpoints?.changedSince(id);
      if (changed === undefined) throw new OstError("OST_RELEASED", `no checkpoint ${id}`);
      return bytes(changed);
    }
    case "fill-start": {
      // The token is random, so that a token of an earlier run of the process does not match.
      const token = randomInt(1, 2 ** 31);
      object.startFill(token as FillToken);
      return { result: token };
    }
    case "fill-end":
      object.endFill(request.token as FillToken);
      return done;
    default:
      throw new OstError("OST_DENIED", `${request.command}: not in this session`);
  }
}

function bytesRead(read: { readonly payload: Uint8Array; readonly hash: bigint }): Answer {
  return { result: read.payload.byteLength, payload: read.payload, hash: read.hash };
}

function after(change: undefined | Promise<void>): Answered {
  return change === undefined ? done : change.then(() => done);
}
