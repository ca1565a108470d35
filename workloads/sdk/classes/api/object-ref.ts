// Names one object: class, partition and id.
import { parseReference } from "#api/workload/oaas/classes/object-ids.ts";

import { OaaSError } from "../errors.ts";

const PARTITION_MAX = 0xffff_ffff;

/** The name of an object; its text is "class/partition/id". */
export class ObjectRef {
  /** Wire id "package.Class". */
  readonly cls: string;
  /** 0 where the grid finds the partition by the id. */
  readonly partition: number;
  readonly id: string;

  private constructor(cls: string, partition: number, id: string) {
    this.cls = cls;
    this.partition = partition;
    this.id = id;
    Object.freeze(this);
  }

  /** Throws {@link OaaSError} for a part that cannot be one. */
  static from(cls: string, partition: number, id: string): ObjectRef {
    if (cls === "" || cls.includes("/")) {
      throw new OaaSError(`class ${JSON.stringify(cls)}: must not be empty or contain "/"`);
    }
    if (id === "") throw new OaaSError("object id must not be empty");
    // Encoding would replace half a character, and two ids would name one object.
    if (/\p{Surrogate}/u.test(id)) {
      throw new OaaSError(`object id ${JSON.stringify(id)}: must be valid Unicode text`);
    }
    if (!Number.isInteger(partition) || partition < 0 || partition > PARTITION_MAX) {
      throw new OaaSError(`partition ${partition}: must be a whole number from 0 to 4294967295`);
    }
    return new ObjectRef(cls, partition, id);
  }

  /**
   * Reads "class/partition/id"; everything after the second slash is the id. Throws
   * {@link OaaSError} for anything else.
   */
  static parse(text: string): ObjectRef {
    const parts = parseReference(text);
    if (parts === undefined) {
      throw new OaaSError(`${JSON.stringify(text)}: an object is named "class/partition/id"`);
    }
    return ObjectRef.from(parts.cls, parts.partition, parts.id);
  }

  /** Whether both name the same object. */
  equals(other: ObjectRef): boolean {
    return this.toString() === other.toString();
  }

  toString(): string {
    return `${this.cls}/${this.partition}/${this.id}`;
  }

  toJSON(): string {
    return this.toString();
  }
}
