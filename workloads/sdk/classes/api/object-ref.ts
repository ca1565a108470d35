// The address of an object: class, partition and id.
import { parseReference } from "#api/workload/oaas/classes/object-ids.ts";

import { OaaSError } from "../errors.ts";

const PARTITION_MAX = 0xffff_ffff;

/**
 * The address of an object, written as "class/partition/id". An instance is immutable.
 *
 * @example
 * ```ts
 * import { ObjectRef } from "oaas";
 *
 * const cart = ObjectRef.from("shop.Cart", 0, "anna");
 * console.log(cart.equals(ObjectRef.parse("shop.Cart/0/anna"))); // true
 * ```
 */
export class ObjectRef {
  /** The class, as "package.Class". */
  readonly cls: string;
  /** The partition. Use 0 unless the class has Explicit partitioning. */
  readonly partition: number;
  /** The id of the object within its class. */
  readonly id: string;

  private constructor(cls: string, partition: number, id: string) {
    this.cls = cls;
    this.partition = partition;
    this.id = id;
    Object.freeze(this);
  }

  /**
   * Builds an address. Throws {@link OaaSError} if the class is empty or contains "/", if the id is
   * empty or not valid Unicode, or if the partition is not an unsigned 32-bit integer.
   */
  static from(cls: string, partition: number, id: string): ObjectRef {
    if (cls === "" || cls.includes("/")) {
      throw new OaaSError(`class ${JSON.stringify(cls)}: must not be empty or contain "/"`);
    }
    if (id === "") throw new OaaSError("object id must not be empty");
    // UTF-8 encoding replaces a lone surrogate, so two different ids would name one object.
    if (/\p{Surrogate}/u.test(id)) {
      throw new OaaSError(`object id ${JSON.stringify(id)}: must be valid Unicode text`);
    }
    if (!Number.isInteger(partition) || partition < 0 || partition > PARTITION_MAX) {
      throw new OaaSError(`partition ${partition}: must be a whole number from 0 to 4294967295`);
    }
    return new ObjectRef(cls, partition, id);
  }

  /**
   * Parses "class/partition/id"; everything after the second slash is the id. Throws
   * {@link OaaSError} for any other text.
   */
  static parse(text: string): ObjectRef {
    const parts = parseReference(text);
    if (parts === undefined) {
      throw new OaaSError(`${JSON.stringify(text)}: an object is named "class/partition/id"`);
    }
    return ObjectRef.from(parts.cls, parts.partition, parts.id);
  }

  /** Returns whether class, partition and id are exactly the same in both addresses. */
  equals(other: ObjectRef): boolean {
    return this.toString() === other.toString();
  }

  /** Returns "class/partition/id". */
  toString(): string {
    return `${this.cls}/${this.partition}/${this.id}`;
  }

  /** Returns the same text as `toString`, so an address becomes a string in JSON. */
  toJSON(): string {
    return this.toString();
  }
}
