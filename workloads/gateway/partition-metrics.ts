// Estimates the calls of each partition, and how much they concentrate on single objects, from a
// sample of the calls. A call outside the sample costs one decrement. The operator decides from
// these series whether more partitions can help.
import type { Registry } from "prom-client";

import type { Hasher } from "#api/base/index.ts";
import { parseId } from "#api/workload/oaas/classes/object-ids.ts";
import { slotOf } from "#workloads/core/grid/slots/index.ts";
import { addMeasured } from "#workloads/platform/metrics/index.ts";

import type { ClassRoute } from "./routing/class-route.ts";
import type { CallSubject } from "./routing/resolve.ts";

/** On average, one of this many calls is sampled. */
const STRIDE = 16;

interface PartitionSeries {
  readonly labels: Readonly<Record<"namespace" | "class" | "partition", string>>;
  calls: number;
  sameObjectCalls: number;
  /** The object of the partition's last sampled call. */
  lastId: string | undefined;
}

/** The series of the partitions of Hashed classes. They end when their class leaves the table. */
export class PartitionMetrics {
  readonly #hash: Hasher;
  readonly #random: () => number;
  /** The series, indexed by namespace and class, then by partition. */
  #classes = new Map<string, Map<number, PartitionSeries>>();
  #routes: () => Iterable<ClassRoute> = () => [];
  /**
   * The number of calls until the next sample. It is random, so that a periodic pattern of calls
   * cannot bias the sample.
   */
  #countdown = 1;

  constructor(registry: Registry, hash: Hasher, random: () => number) {
    this.#hash = hash;
    this.#random = random;
    const add = (name: string, help: string, key: "calls" | "sameObjectCalls"): void =>
      addMeasured(registry, { name, type: "counter", help }, () =>
        this.#all().map((series) => ({ labels: series.labels, value: series[key] })),
      );
    add("oaas_partition_calls_total", "Calls of objects by partition, from a sample", "calls");
    add(
      "oaas_partition_same_object_calls_total",
      "Those whose object was also that of the partition's previous sample",
      "sameObjectCalls",
    );
  }

  /** Sets the source of the classes that keep their series. */
  watch(routes: () => Iterable<ClassRoute>): void {
    this.#routes = routes;
  }

  /** Counts a call of this class. */
  count(route: ClassRoute, call: Pick<CallSubject, "object" | "fn">): void {
    this.#countdown -= 1;
    if (this.#countdown > 0) return;
    this.#countdown = 1 + Math.floor(this.#random() * (2 * STRIDE - 1));
    if (route.slots === undefined || route.functions.get(call.fn)?.stateless === true) return;
    const object = parseId(route.objectIds, call.object);
    if (object.kind === "invalid") return;
    const series = this.#series(route, route.slots[slotOf(this.#hash, object.id)] ?? 0);
    series.calls += STRIDE;
    if (series.lastId === object.id) series.sameObjectCalls += STRIDE;
    series.lastId = object.id;
  }

  #series(route: ClassRoute, partition: number): PartitionSeries {
    const partitions = this.#classes.get(keyOf(route)) ?? new Map<number, PartitionSeries>();
    this.#classes.set(keyOf(route), partitions);
    const labels = { namespace: route.namespace, class: route.cls, partition: String(partition) };
    const series = partitions.get(partition) ?? {
      labels,
      calls: 0,
      sameObjectCalls: 0,
      lastId: undefined,
    };
    partitions.set(partition, series);
    return series;
  }

  #all(): readonly PartitionSeries[] {
    const keys = new Set([...this.#routes()].map(keyOf));
    this.#classes = new Map([...this.#classes].filter(([key]) => keys.has(key)));
    return [...this.#classes.values()].flatMap((partitions) => [...partitions.values()]);
  }
}

function keyOf({ namespace, cls }: ClassRoute): string {
  return `${namespace}/${cls}`;
}
