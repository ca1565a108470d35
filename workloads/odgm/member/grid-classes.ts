import type { CollectionSpec, Grid } from "#api/gen/oaas-admin_pb.ts";

import { ServedCollection, type CollectionHost } from "./collection.ts";
import { PositionEraser } from "./position-eraser.ts";

/** A class of a grid as this member holds it. */
export interface HeldClass {
  readonly position: number;
  readonly collection: ServedCollection;
  readonly withoutZenoh: boolean;
}

/** The classes that one member of a grid holds, including resting ones. */
export class GridClasses {
  readonly #host: CollectionHost;
  readonly #eraser: PositionEraser;
  #held: readonly HeldClass[] = [];

  constructor(host: CollectionHost) {
    this.#host = host;
    this.#eraser = new PositionEraser(host);
  }

  /** The classes that this member holds, sorted by position. */
  get held(): readonly HeldClass[] {
    return this.#held;
  }

  /** Opens, updates and closes classes to match a generation that is checked and durable. */
  apply(grid: Grid): void {
    const before = new Map(this.#held.map(({ position, collection }) => [position, collection]));
    this.#held = grid.classes.flatMap(({ position, spec, withoutZenoh }): readonly HeldClass[] => {
      if (spec === undefined || this.#namesAnotherStore(spec)) return [];
      const known = before.get(position);
      before.delete(position);
      if (known !== undefined && known.spec.generation < spec.generation) known.apply(spec);
      const collection = known ?? new ServedCollection(this.#host, position, spec);
      return [{ position, collection, withoutZenoh }];
    });
    for (const deleted of before.values()) deleted.close();
    void this.#eraser.erase(grid);
  }

  /** Stops erasing. The member closes the collections. */
  close(): Promise<void> {
    return this.#eraser.close();
  }

  /**
   * True while the class still expects the store that this one has replaced. Serving it would
   * present an empty store as its data.
   */
  #namesAnotherStore({ members }: CollectionSpec): boolean {
    const { ordinal, incarnation } = this.#host;
    return members.some((one) => one.ordinal === ordinal && one.incarnation !== incarnation);
  }
}
