// The generations of fixed members. No operator and no meta group exists: each member computes them
// from its configuration and the roster (roster.ts), and so all arrive at the same ones.
import { createHash } from "node:crypto";

import { create } from "@bufbuild/protobuf";

import { CollectionSpecSchema, type CollectionSpec } from "#api/gen/oaas-admin_pb.ts";

import type { Roster } from "./roster.ts";
import { contentDigest } from "./spec.ts";

/** One entry of ODGM_MEMBERS. Lists of them are sorted by id; the index is its *position*. */
export interface FixedNode {
  readonly id: string;
  /** The host:port of the node's link. */
  readonly address: string;
}

/** A collection and where its replicas are. */
export interface PlacedCollection {
  /** The spec without members and partitions. Active groups name member ids (position plus 1). */
  readonly content: CollectionSpec;
  /** For each partition the positions of its replicas, the primary first. */
  readonly holders: readonly (readonly number[])[];
}

/** Upstream's placement: replica j of partition i is on member (i + j) modulo their count. */
export function spreadReplicas(counts: {
  readonly partitions: number;
  readonly replicas: number;
  readonly members: number;
}): PlacedCollection["holders"] {
  return Array.from({ length: counts.partitions }, (_, partition) =>
    Array.from({ length: counts.replicas }, (_, at) => (partition + at) % counts.members),
  );
}

/**
 * Describes all settings that determine where data is placed. The lines are stored, so their
 * wording must not change.
 */
export function layoutOf(
  nodes: readonly FixedNode[],
  collections: readonly PlacedCollection[],
): readonly string[] {
  const lines = collections.map(({ content, holders }) => {
    const replicas = [...new Set(holders.map(({ length }) => length))].join("/");
    const placement = digestOf(JSON.stringify(holders)).slice(0, 12);
    const shape = `${holders.length} partitions, ${replicas} replicas, placement ${placement}`;
    return `collection ${content.collection}: ${content.shardType}, ${shape}`;
  });
  return [`members ${nodes.map(({ id }) => id).join(",")}`, ...lines];
}

/** The digest of routes and options. The order of routes in the JSON does not count. */
export function settingsDigestOf(collections: readonly PlacedCollection[]): string {
  const digests = collections.map(({ content }) => {
    const functions = content.functions.toSorted((a, b) => (a.name < b.name ? -1 : 1));
    return contentDigest({ ...content, functions });
  });
  return digestOf(digests.join());
}

/**
 * Computes the generation of a collection under this roster. Its number is 1, plus one for each
 * replaced store.
 */
export function fixedSpecOf(
  { content, holders }: PlacedCollection,
  nodes: readonly FixedNode[],
  roster: Roster,
): CollectionSpec {
  const replacements = roster.reduce((sum, history) => sum + history.length - 1, 0);
  // The only replica of a partition has no group to join: its replacement founds a new one.
  const foundersOf = (positions: readonly number[]): string[] =>
    positions.map((position) => roster[position]?.at(positions.length === 1 ? -1 : 0) ?? "");
  const placed = create(CollectionSpecSchema, {
    members: nodes.map(({ address }, position) => ({
      id: BigInt(position + 1),
      ordinal: ordinalOf(nodes, position),
      incarnation: roster[position]?.at(-1) ?? "",
      linkAddress: address,
    })),
    partitions: holders.map((positions, partition) => ({
      partition,
      members: positions.map((position) => BigInt(position + 1)),
      founded: 1n,
      founders: content.shardType === "Raft" ? foundersOf(positions) : [],
    })),
  });
  const { members, partitions } = placed;
  return { ...content, generation: BigInt(1 + replacements), members, partitions };
}

/**
 * Messages name members by ordinal, so the ordinal equals the node id if all ids are small numbers.
 */
export function ordinalOf(nodes: readonly FixedNode[], position: number): number {
  const areNumbers = nodes.every(({ id }) => /^(0|[1-9]\d{0,8})$/.test(id));
  return areNumbers ? Number(nodes[position]?.id) : position;
}

function digestOf(text: string): string {
  return createHash("sha256").update(text).digest("hex");
}
