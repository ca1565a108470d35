// Reads the annotation by which an administrator moves a copy. It describes a state, no copy on
// FROM, so it needs no acknowledgement and is harmless once that state is reached. Pure.
import { ANNOTATIONS } from "#api/meta/index.ts";
import type { VolumeMove } from "#api/rawstor/v1alpha1/index.ts";

import type { Copies } from "../copies-plan.ts";
import type { Place } from "../placement.ts";
import { activeCopies, type Wish } from "./move.ts";

/** The wishes of the annotation, or what status says if there are none. */
export interface Request {
  readonly from?: string;
  readonly wishes: readonly Wish[];
  readonly report?: VolumeMove;
}

/** Parses FROM or FROM:TO, and wishes to move every stripe's copy off FROM. */
export function parseRequest(
  value: string,
  maps: readonly Copies[],
  places: readonly Place[],
): Request {
  const names = value.split(":");
  const [from = "", to] = names;
  const unknown = names.find((name) => !places.some(({ target }) => target === name));
  if (unknown !== undefined || names.length > 2 || from === to) {
    const why = unknown === undefined ? "" : `; there is no OstTarget "${unknown.slice(0, 253)}"`;
    const message = `annotation ${ANNOTATIONS.moveCopy}: use FROM or FROM:TO, the names of two different OstTargets${why}`;
    return { wishes: [], report: { summary: "Request: invalid", message } };
  }
  const allows = ({ target }: Place): boolean => to === undefined || target === to;
  const wishes = maps
    .filter((map) => activeCopies(map).some(({ target }) => target === from))
    .map((map): Wish => ({ reason: "Request", map, from, allows }));
  if (wishes.length > 0) return { from, wishes };
  const message = `no copy is on ${from}; remove the annotation ${ANNOTATIONS.moveCopy}`;
  return { from, wishes, report: { summary: "Request: done", message } };
}
